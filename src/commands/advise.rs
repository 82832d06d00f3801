//! `squall advise`: recommends an architecture for a set of requirements, and prints the evidence.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, ValueHint};
use scenarios::format::build_id::program;
use scenarios::format::error::ScenarioError;
use scenarios::format::escape::file_argument;
use sim_core::types::number::counted;
use studies::advise::summary::{consistency_name, format_cost, format_ms};
use studies::advise::{
    Advice, Architecture, AuditResult, Findings, Requirements, STARTER, Study, Verification,
};
use studies::document::to_json;

use crate::cli::arguments::{Seeds, seeds};
use crate::cli::campaign;
use crate::cli::error::CliError;
use crate::cli::signals::{self, on_ctrl_c};
use crate::out_dir::folder::{self, Contents};
use crate::out_dir::{deferred_errors, tables};
use crate::terminal::progress::ProgressMeter;
use crate::terminal::screen::Screen;
use crate::terminal::table::Column::{Left, Right};
use crate::terminal::table::Table;
use crate::terminal::{self, phrases};

/// Options of `advise`.
#[derive(Debug, Args)]
pub struct AdviseArgs {
    /// Requirements file: consistency, load, nodes, regions, failures to survive. Without FILE, squall prints a
    /// template
    #[arg(value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub file: Option<String>,
    /// Override a requirement, as in downtime=5s; repeatable
    #[arg(long = "set", value_name = "FIELD=VALUE", requires = "file")]
    pub set: Vec<String>,
    /// Number of seeds, starting at 1, or a range A..B that excludes B. A candidate must meet the requirements with
    /// every seed
    #[arg(long, value_name = "N|A..B", default_value = "20", value_parser = seeds)]
    pub seeds: Seeds,
    /// Number of parallel runs [default: number of processors]
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    pub jobs: usize,
    /// Store finished runs, their table (runs.csv), the result, and each candidate's scenario and comparison files in
    /// DIR; an interrupted command resumes from there
    #[arg(long, value_name = "DIR", requires = "file", value_hint = ValueHint::DirPath)]
    pub out: Option<PathBuf>,
    /// Also print the products of every architecture, and the assumptions
    #[arg(long)]
    pub all: bool,
    /// Print one JSON document
    #[arg(long, requires = "file")]
    pub json: bool,
}

/// Runs `squall advise`.
pub fn advise(args: &AdviseArgs) -> Result<ExitCode, CliError> {
    let Some(file) = &args.file else {
        terminal::print(STARTER)?;
        say!("squall: save this text to a file, edit it, and run `{} advise FILE`", program());
        return Ok(ExitCode::SUCCESS);
    };
    let text = scenarios::format::input::read(file)
        .map_err(|reason| ScenarioError::Unreadable { path: file.clone(), why: reason })?;
    let study = Study::of(Requirements::parse(&text, file, &args.set)?, args.seeds.from..args.seeds.until)?;
    let (count, until) = (study.plan.candidates.len(), args.seeds.until - 1);
    say!("squall: up to {count} candidates with seeds {} to {until}", args.seeds.from);
    let (stopping, meter) = (on_ctrl_c()?, ProgressMeter::new("runs"));
    let folder = folder::open(args.out.as_deref(), Contents::Study("advise.json"))?;
    // Treat every stored run as part of this campaign, because the candidates needed are not known in advance.
    let mut campaign = campaign::open(folder.as_ref(), LOG, (args.jobs, &meter, stopping), |_| true)?;
    let findings = meter.follow(|| study.run(&mut campaign));
    let Findings { study, advice, runs, .. } = &findings;
    let document = to_json(&findings.document());
    let written = campaign::finish(&mut campaign, folder.as_ref(), |folder| {
        folder.write("advise.json", format!("{document:#}\n").as_bytes())?;
        tables::write_advice(folder.path(), study, runs);
        for (name, text) in study.all_files(advice)? {
            deferred_errors::defer(folder.write(&name, output::sealed("advise", &text).as_bytes()));
        }
        Ok(())
    });
    if args.json {
        terminal::print_json(&document)?;
    } else {
        let mut screen = summary(&findings, args.all);
        suggest(args, written, &mut screen);
        terminal::print(&screen.to_string())?;
    }
    if let Some(code) = campaign::report_incomplete(&study.plan.candidates, runs) {
        return Ok(code);
    }
    let code = || ExitCode::from(u8::from(advice.choice.is_none()));
    Ok(if advice.stopped { signals::stopped_code() } else { code() })
}

/// File name of the run log in the `--out` folder. `advise` has its own log because its runs take measurements that
/// other commands' runs do not.
const LOG: &str = "advise.jsonl";

/// Suggests how to rerun the scenarios behind the recommendation.
fn suggest(args: &AdviseArgs, written: Option<&Path>, screen: &mut Screen) {
    let command = |dir: &Path, name| {
        format!("{} compare {}", program(), file_argument(&dir.join(name).display().to_string()))
    };
    if let Some(dir) = written {
        screen.suggest("failures", command(dir, "compare.ron"));
        screen.suggest("load tests", command(dir, "compare-load.ron"));
    } else if args.out.is_none() {
        screen.suggest("scenarios", "add --out DIR");
    }
    if !args.all {
        screen.suggest("details", "add --all for the products and the assumptions");
    }
}

/// Formats the recommendation, the evidence, why other candidates fail, and which requirements would change the result.
fn summary(findings: &Findings, all: bool) -> Screen {
    let Findings { study, advice, ties, verifications, caveats, .. } = findings;
    let runs = advice.comparison.seeds.len();
    if runs == 0 {
        return Screen {
            answer: vec!["no result: no seed finished for all candidates".into()],
            ..Screen::default()
        };
    }
    let mut text = String::new();
    if advice.stopped {
        text.push_str("stopped early: the results cover only the seeds before the first unfinished one\n\n");
    }
    let all_runs = if runs == 1 { "a single run".to_string() } else { format!("all {runs} runs") };
    text.push_str(&match advice.choice {
        Some(best) => format!(
            "Choose {}: {}.\nOf the candidates that meet every requirement in {all_runs}, it is the cheapest, and none \
             at that cost is clearly faster.\nProducts: {}.\n",
            advice.labels[best],
            study.designs[best].0.about,
            study.designs[best].0.products.join("; ")
        ),
        None => format!("No candidate meets every requirement in {all_runs}: none is recommended.\n"),
    });
    for tie in ties {
        let (label, products) = (&advice.labels[*tie], study.designs[*tie].0.products.join("; "));
        text.push_str(&format!(
            "It ties with {label}, which costs as much and is about as fast. Products: {products}.\n"
        ));
    }
    let answer = vec![text];
    let mut text = table(advice);
    text.extend(verifications.iter().map(format_verification));
    if advice.choice.is_some() && findings.verification().is_none() {
        text.push_str("\nThe recommendation is not verified: the second reading did not finish.\n");
    }
    let changes = advice.changes.iter().map(|change| advice.describe_change(study, change)).collect();
    let products = |(architecture, _): &(Architecture, u32)| {
        format!("{}: {}", architecture.name, architecture.products.join("; "))
    };
    let mut products: Vec<String> = study.designs.iter().map(products).collect();
    products.dedup();
    let sections = [
        ("Requirements that are not met", advice.rejections(study)),
        ("Requirements that would change the answer", changes),
        ("Products that work this way (their timeouts differ from the simulated ones)", products),
        ("Assumptions", study.assumptions()),
    ];
    for (heading, lines) in sections.into_iter().take(if all { 4 } else { 2 }) {
        if !lines.is_empty() {
            let lines: Vec<String> = lines.iter().map(|line| item(line)).collect();
            text.push_str(&format!("\n{heading}:\n{}\n", lines.join("\n")));
        }
    }
    Screen { answer, evidence: vec![text.into()], caveats: caveats.sentences(), next: Vec::new() }
}

/// Formats a list item with a hanging indent.
fn item(line: &str) -> String {
    phrases::wrapped(line, "    ").replacen("  ", "", 1)
}

fn format_verification(found: &Verification) -> String {
    let heading = format!(
        "\n{} by a second reading of its histories, without the metrics: {} ({}, {})\n",
        if found.holds { "Verified" } else { "Rejected" },
        found.candidate,
        counted(found.runs, "run"),
        counted(found.operations, "operation"),
    );
    let mut table = Table::new(2, &[Left(4), Left(11), Left(15), Left(0)]);
    for AuditResult { requirement, found, required, holds, .. } in &found.readings {
        table.row([if *holds { "ok" } else { "FAIL" }, requirement, found, &format!("required: {required}")]);
    }
    heading + &table.render()
}

fn table(advice: &Advice) -> String {
    let mut table = Table::new(0, &[Left(0), Right(9), Right(8), Right(10), Right(11), Left(12), Right(9)]);
    table.row(["", "reads p99", "writes", "no service", "lost writes", "consistency", "cost/hour"]);
    for (index, (label, evidence)) in advice.labels.iter().zip(&advice.evidence).enumerate() {
        let mark = match () {
            () if advice.choice == Some(index) => "*",
            () if evidence.misses.is_empty() => " ",
            () => "-",
        };
        let [reads, writes] = evidence.latency_ms.map(format_ms);
        let lost = evidence.lost.map_or("–".into(), |lost| format!("{lost:.0}"));
        let consistency = consistency_name(evidence.consistency).to_string();
        table.row([
            format!("{mark} {label}"),
            reads,
            writes,
            format_ms(evidence.outage_ms),
            lost,
            consistency,
            format_cost(evidence.cost),
        ]);
    }
    format!("\n{}", table.render())
        + "  * recommended, - does not meet the requirements. Latencies are means over runs without a\n  failure; lost writes are those of the worst failure, and all else is the worst run.\n"
}

#[cfg(test)]
mod tests {
    use scenarios::campaigns::RunTable;

    use super::{Findings, Requirements, STARTER, Study, summary};

    #[test]
    fn without_a_finished_seed_nothing_is_said_of_candidates() {
        let needs =
            Requirements::parse(STARTER, "starter.ron", &[]).unwrap_or_else(|reason| panic!("{reason}"));
        let study = Study::of(needs, 1..2).unwrap_or_else(|reason| panic!("{reason}"));
        let advice = study.judge(&RunTable::default(), true);
        let text = summary(&Findings::new(study, advice, RunTable::default()), false).to_string();
        assert_eq!(text, "no result: no seed finished for all candidates\n");
    }
}
