//! `squall advise`: an architecture from requirements, with the evidence.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, ValueHint};
use scenarios::advise::words::{amount, consistency, time};
use scenarios::advise::{Advice, Needs, STARTER, Study};
use scenarios::campaign::Campaign;
use scenarios::plain::file_argument;
use scenarios::sim_core::lists::CollectVec as _;
use scenarios::{ScenarioError, program};

use crate::arguments::{Seeds, seeds};
use crate::campaign;
use crate::output::{self, Trouble, cannot};
use crate::progress::Meter;
use crate::stop::{self, on_ctrl_c};

/// Options of `advise`.
#[derive(Debug, Args)]
pub struct AdviseArgs {
    /// Requirements: consistency, load, nodes, regions, failures to survive. Without FILE, squall prints a file to start from
    #[arg(value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub file: Option<String>,
    /// Override a requirement, as in downtime=5s; repeatable
    #[arg(long = "set", value_name = "FIELD=VALUE", requires = "file")]
    pub set: Vec<String>,
    /// Number of seeds, starting at 1, or a range A..B that excludes B. A candidate must meet the requirements with each
    #[arg(long, value_name = "N|A..B", default_value = "20", value_parser = seeds)]
    pub seeds: Seeds,
    /// Number of parallel runs [default: number of processors]
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    pub jobs: usize,
    /// Write the candidates as scenarios to DIR, with a comparison of them for `squall compare`, and the result
    #[arg(long, value_name = "DIR", requires = "file", value_hint = ValueHint::DirPath)]
    pub out: Option<PathBuf>,
    /// Print one JSON document
    #[arg(long, requires = "file")]
    pub json: bool,
}

/// Recommends an architecture.
pub fn advise(args: &AdviseArgs) -> Result<ExitCode, Trouble> {
    let Some(file) = &args.file else {
        output::print(STARTER)?;
        say!("squall: save this text to a file, edit it, and run `{} advise FILE`", program());
        return Ok(ExitCode::SUCCESS);
    };
    let text =
        files::read(Path::new(file)).map_err(|why| ScenarioError::Unreadable { path: file.clone(), why })?;
    let study = Study::new(Needs::parse(&text, file, &args.set)?, args.seeds.from..args.seeds.until)?;
    if let Some(dir) = &args.out {
        refuse_edited(dir, &study.files()?)?;
    }
    let (count, until) = (study.plan.candidates.len(), args.seeds.until - 1);
    say!("squall: up to {count} candidates with seeds {} to {until}", args.seeds.from);
    let (stopping, meter) = (on_ctrl_c()?, Meter::new("runs"));
    let mut runs = Campaign::new(args.jobs, &meter, stopping);
    let (study, advice, worlds) = meter.follow(|| study.run(&mut runs));
    if let Some(dir) = &args.out {
        let result = (RESULT.to_string(), format!("{:#}\n", advice.to_json(&study)));
        let mut files = study.files()?.into_iter().chain([result]);
        files.try_for_each(|(name, text)| output::write_whole(&dir.join(name), text.as_bytes()))?;
    }
    if args.json {
        output::print_json(&advice.to_json(&study))?;
    } else {
        output::print(&summary(&study, &advice, args.out.as_deref()))?;
    }
    if let Some(code) = campaign::cut_short(&study.plan.candidates, &worlds) {
        return Ok(code);
    }
    let code = || ExitCode::from(u8::from(advice.choice.is_none()));
    Ok(if advice.stopped { stop::stopped_code() } else { code() })
}

/// The name of the result in the folder of `--out`.
const RESULT: &str = "advise.json";

/// Refuses a folder that has one of these files: somebody may have edited those of an earlier run.
fn refuse_edited(dir: &Path, files: &[(String, String)]) -> Result<(), Trouble> {
    output::make_dir(dir)?;
    let names = files.iter().map(|(name, _)| name.as_str()).chain([RESULT]);
    match names.map(|name| dir.join(name)).find(|path| path.exists()) {
        Some(there) => Err(cannot(format!("{}: this file exists; choose another --out", there.display()))),
        None => Ok(()),
    }
}

/// The recommendation, the evidence, why the others fail, and what would change the answer.
fn summary(study: &Study, advice: &Advice, out: Option<&Path>) -> String {
    let (mut text, runs) = (String::new(), advice.comparison.seeds.len());
    if runs == 0 {
        return "no seed has ended with every candidate: no result\n".into();
    }
    // Writing to a string does not fail.
    if advice.stopped {
        let _ = writeln!(
            text,
            "stopped early: the results cover only the seeds before the first unfinished one\n"
        );
    }
    let _ = match advice.choice {
        Some(best) => writeln!(
            text,
            "Choose {}: {}.\nOf the candidates that meet every requirement in all {runs} runs, it is the cheapest, and the \
             fastest of the cheapest.",
            advice.labels[best], study.designs[best].0.about
        ),
        None => {
            writeln!(text, "No candidate meets every requirement in all {runs} runs: none is recommended.")
        }
    };
    text.push_str(&table(advice));
    let unfit = advice.unfit(study);
    if !unfit.is_empty() {
        let lines: Vec<String> = unfit.iter().map(|line| output::wrapped(line, "  ")).collect_vec();
        let _ = writeln!(text, "\nRequirements that are not met:\n{}", lines.join("\n"));
    }
    if !advice.changes.is_empty() {
        let _ = writeln!(text, "\nRequirements that would change the answer:");
        for change in &advice.changes {
            let _ = writeln!(text, "{}", output::wrapped(&advice.change(study, change), "  "));
        }
    }
    let _ = match out {
        Some(dir) => {
            let path = file_argument(&dir.join("compare.ron").display().to_string());
            writeln!(text, "\nThe same comparison, to go on with: {} compare {path}", program())
        }
        None => writeln!(text, "\nFor the scenarios behind these figures, add --out DIR."),
    };
    text
}

fn table(advice: &Advice) -> String {
    let width = advice.labels.iter().map(|label| label.chars().count()).max().unwrap_or(0);
    let mut text = format!(
        "\n  {:<width$}  {:>9} {:>9}  {:>10}  {:>11}  {:<12}  {:>9}\n",
        "", "reads p99", "writes", "no service", "lost writes", "consistency", "cost/hour"
    );
    for (place, (label, own)) in advice.labels.iter().zip(&advice.evidence).enumerate() {
        let mark = match () {
            () if advice.choice == Some(place) => "*",
            () if own.misses.is_empty() => " ",
            () => "-",
        };
        let [reads, writes] = own.latency_ms.map(time);
        let lost = own.lost.map_or("–".into(), |lost| format!("{lost:.0}"));
        let _ = writeln!(
            text,
            "{mark} {label:<width$}  {reads:>9} {writes:>9}  {:>10}  {lost:>11}  {:<12}  {:>9}",
            time(own.outage_ms),
            consistency(own.consistency),
            amount(own.cost)
        );
    }
    text + "  * recommended, - does not meet the requirements. Latencies are means over runs, all else is the worst run.\n"
}

#[cfg(test)]
mod tests {
    use super::{Needs, STARTER, Study, summary};
    use scenarios::campaign::Worlds;

    #[test]
    fn without_a_finished_seed_nothing_is_said_of_candidates() {
        let needs = Needs::parse(STARTER, "starter.ron", &[]).unwrap_or_else(|why| panic!("{why}"));
        let study = Study::new(needs, 1..2).unwrap_or_else(|why| panic!("{why}"));
        let text = summary(&study, &study.judge(&Worlds::default(), true), None);
        assert_eq!(text, "no seed has ended with every candidate: no result\n");
    }
}
