//! Formats an exploration for the terminal and for its page.

use std::borrow::Cow;
use std::collections::BTreeSet;

use checks::metric::failure_rate::FailureRate;
use checks::metric::is_per_client;
use checks::stats::proportion::Proportion;
use scenarios::catalog::main_metrics::MainMetrics;
use scenarios::explore::tally::{CheckTally, EXAMPLES, Tally};
use scenarios::explore::{Exploration, SeedRun};
use scenarios::format::schema::Expect;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::replay::command;
use sim_core::types::number::{counted, mean_with_interval};

use crate::terminal::block::Block;
use crate::terminal::phrases;
use crate::terminal::screen::Screen;
use crate::terminal::summary::metrics::shows_zero;
use crate::terminal::table::Column::{Left, Right};
use crate::terminal::table::Table;

/// Number of metrics that a summary fills up to, if the scenario has fewer main ones.
const METRICS_MIN: usize = 5;

/// Selects the failed runs to list, sorted by seed. Each check's first failure has priority, so that common failures do
/// not hide rare ones.
fn failures_to_list(result: &Exploration, all: bool) -> Vec<Cow<'_, SeedRun>> {
    if all {
        return result.runs.notable().filter(|run| run.is_failure()).collect();
    }
    let Tally { first_of_kind, first_repeats, .. } = &result.tally;
    let shown = first_of_kind.iter().chain(first_repeats).take(EXAMPLES.max(first_of_kind.len()));
    let mut shown = Vec::from_iter(shown.map(Cow::Borrowed));
    shown.sort_by_key(|run| run.seed);
    shown
}

/// Returns the numbers of runs that failed or are undecided, with the first of them.
pub fn verdicts(loaded: &ValidScenario, result: &Exploration, all: bool) -> Screen {
    let Tally { open, without_faults, .. } = result.tally;
    let counts = [(open - without_faults, "undecided"), (without_faults, "with an untested fault")];
    let undecided_runs: String = counts
        .iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, what)| format!(", {count} {what}"))
        .collect();
    let expected = match result.verdict() {
        "unknown" if result.as_expected && !result.stopped => "no verdict: the scenario has no checks".into(),
        "unknown" if loaded.expects() == Expect::Holds => "no verdict".into(),
        _ => loaded.expectation(result.as_expected),
    };
    let mut answer = vec![format!(
        "{}: {} runs, {} failed{undecided_runs} ({expected})",
        loaded.name,
        result.runs.count(),
        result.failed()
    )];

    let decided = Proportion { hits: 0, runs: result.runs.count() - open };
    if result.verdict() == "pass" && decided.runs > 0 && loaded.scenario.all_checks().next().is_some() {
        answer.push(format!("  the failure rate is {}, with 95% confidence", decided.bounds()));
    }
    answer.extend(result.unexpected.iter().map(|reason| format!("  {reason}")));
    answer.extend(result.stopped.then(|| "stopped early: the results cover only the finished runs".into()));
    let evidence = failures(loaded, result, all)
        + hidden(result)
        + at_limits(result)
        + result.undecided(&loaded.scenario).iter().map(|line| format!("  {line}\n")).collect::<String>()
        + result.properties.summary();
    let caveats = result.caveat_sentences(&loaded.scenario);
    let mut screen = Screen { answer, evidence: vec![evidence], caveats, next: Vec::new() };
    if let Some(seed) = loaded.seed.filter(|seed| !result.has_seed(*seed)) {
        screen.caveats.push(format!("the saved run has seed {seed}, which is not among these"));
        screen.suggest_run("saved run", "run", loaded, seed);
    }
    screen
}

/// Formats the rate of each check that fails, among the runs in which it has a verdict.
fn failure_rates(result: &Exploration) -> Vec<String> {
    let rate = |name: &String| {
        let CheckTally { failed: hits, undecided } = result.tally.of_check(name);
        let runs = result.runs.count() - result.tally.panics - undecided;
        format!("{} fails in {}", FailureRate::Check(name).subject(), Proportion { hits, runs })
    };
    result.shares.keys().map(rate).collect()
}

fn failures(loaded: &ValidScenario, result: &Exploration, all: bool) -> Block {
    let listed = failures_to_list(result, all);
    let lines = |run: &Cow<SeedRun>| {
        let reasons =
            Vec::from_iter(run.failures().iter().map(|(check, detail)| format!("{check}: {detail}")));
        let again = command("run", &loaded.name, &loaded.overrides, run.seed);
        Block::from(format!("  seed {}: {}\n", run.seed, reasons.join("; "))) + Block::command(again)
    };
    let more = result.failed() - listed.len() as u64;
    let more = (more > 0).then(|| format!("  … and {more} more; use --json for the full list\n").into());
    listed.iter().map(lines).chain(more).collect()
}

/// Formats the first run of each failure that an earlier one has hidden.
fn hidden(result: &Exploration) -> Block {
    let mut known = BTreeSet::new();
    let first = result.hidden.iter().filter(|failure| known.insert(&failure.id));
    first
        .map(|own| {
            Block::from(format!("  seed {}, later: {}: {}\n", own.seed, own.check, own.detail))
                + Block::command(own.replay.clone())
        })
        .collect()
}

/// Returns the verdicts, and the distributions of the main metrics or of `all`.
pub fn summary(loaded: &ValidScenario, result: &Exploration, all: bool) -> Screen {
    let mut screen = verdicts(loaded, result, all);
    let rates = failure_rates(result);
    if rates.is_empty() {
        screen.evidence.push(table(loaded, result, all));
    } else {
        // The failing seeds come last, beside the commands that explain them.
        let failures = Block::from(screen.answer.join("\n") + "\n") + Block::from_iter(screen.evidence);
        screen.answer = rates;
        screen.evidence = vec![table(loaded, result, all), failures];
    }
    let plain = result.marks.iter().filter(|(name, _)| loaded.scenario.model.property(name).is_none());
    let marks: Vec<String> = plain.map(|(name, count)| format!("{name} {count}")).collect();
    if all && !marks.is_empty() {
        let (behaviours, chance) = result.behaviours();
        let behaviours = phrases::behaviours(behaviours, chance, result.runs.count(), "seed");
        screen.evidence.push(format!("marks  {}\n{behaviours}", marks.join(", ")).into());
    }
    screen
}

/// Lists the seeds whose runs stopped at a resource limit.
fn at_limits(result: &Exploration) -> String {
    let Tally { limited, first_limited, .. } = &result.tally;
    let line = |(seed, reason): &(u64, String)| format!("  seed {seed}: UNKNOWN, {reason}\n");
    let more = limited - first_limited.len() as u64;
    let more = if more > 0 { format!("  … and {more} more ended early\n") } else { String::new() };
    first_limited.iter().map(line).collect::<String>() + &more
}

/// Formats the table of metric distributions, omitting per-client metrics and metrics that are always zero.
fn table(loaded: &ValidScenario, result: &Exploration, all: bool) -> Block {
    let main = MainMetrics::of(loaded);
    let (zero, other): (Vec<_>, Vec<_>) = result.metrics.iter().partition(|(name, s)| {
        s.min == 0.0
            && s.max == 0.0
            && !main.is_requested(name)
            && !shows_zero(name, result.unbounded.contains_key(*name))
    });
    let (clients, mut shown): (Vec<_>, Vec<_>) = other.into_iter().partition(|(name, _)| is_per_client(name));
    let mut note = phrases::omitted_note(0, zero.len(), clients.len());
    if !all {
        shown.sort_by_key(|(name, _)| main.rank(name).unwrap_or(usize::MAX));
        shown.truncate(shown.iter().filter(|(name, _)| main.rank(name).is_some()).count().max(METRICS_MIN));
        note = format!("  ({} of {})", shown.len(), counted(result.metrics.len() as u64, "metric"));
    }
    if shown.is_empty() {
        return Block::default();
    }
    let mut table = Table::new(0, &[Left(0), Right(8)]);
    table.head(["metric", "mean ± 95%", "min", "p50", "p90", "p99", "max"]);
    let mut bounds = String::new();
    for (name, own) in shown {
        if let Some(runs) = result.unbounded.get(name) {
            bounds += &format!("{name} is only a lower bound in {runs} of {}\n", counted(own.runs, "run"));
        }
        let quantiles =
            [own.min, own.p50, own.p90, own.p99, own.max].map(|value| phrases::quantile(value, own.ci95));
        table.row([name, &mean_with_interval(own.mean, own.ci95, own.runs)].into_iter().chain(&quantiles));
    }
    Block::from(table) + (bounds + &note)
}
