//! Shrinking passes. Each takes a failing scenario and returns a smaller scenario that still fails, or `None`.

use models::interface::external;
use scenarios::format::schema::{CheckSpec, Expect, RunSpec, Scenario};
use scenarios::runner::failure::oracle::FailureOracle;
use scenarios::runner::{panics, parallel};
use scenarios::syntax::write::{at, at_mut, fields, tree, without};
use scenarios::syntax::{Kind, Node, read_node};
use sim_core::clients::script::Scripted;
use sim_core::faults::intervention::Change;
use sim_core::faults::{Fault, PlannedFault, Trigger};
use sim_core::{Crash, Distribution, Load, SimDuration, Target};

use super::ddmin::{CHUNKS_MAX, ddmin};
use super::found::Found;
use super::materialize;
use super::numbers::smaller_numbers;
use super::task_order::{fewer_delays, no_delays};

/// A shrinking pass. Returns a smaller scenario that still fails, or `None`.
pub(super) type Pass = fn(&FailureOracle<'_>, &Scenario) -> Option<Scenario>;

/// Passes to run first, because they make all later runs faster.
pub(super) const FIRST: &[Pass] = &[only_check, shorter, no_delays];

/// Passes to run last, because the numbers in a list of delays change with almost any other edit.
pub(super) const LAST: &[Pass] = &[fewer_delays];

/// Passes that remove whole entries (faults, operations or lost messages). Those that save the most work for later
/// passes come first.
pub(super) const COARSE: &[Pass] = &[shorter, fewer_faults, fewer_operations, fewer_losses];

/// Passes that simplify the remaining entries.
pub(super) const FINE: &[Pass] =
    &[fewer_clients, fewer_retries, smaller_numbers, weaker_faults, fewer_settings, rounder_times];

/// The passes in `FINE` that take few runs.
pub(super) const FRUGAL: &[Pass] = &[fewer_clients, rounder_times];

/// The only pass in `FINE` that can reduce the number of operations or faults needed.
pub(super) const SETTINGS: &[Pass] = &[smaller_numbers];

/// Effort of one sweep of delta debugging, in events. Where a sweep would take more, the random walk is cheaper.
const SWEEP_EFFORT: u64 = 100_000;

/// Returns the maximum number of chunks for delta debugging. Slower runs get fewer.
fn max_chunks(judge: &FailureOracle<'_>) -> u64 {
    // The walk does little for an aggregate check.
    let chunks =
        if judge.is_aggregate { judge.run_budget(CHUNKS_MAX) } else { SWEEP_EFFORT / judge.size.max(1) };
    chunks.clamp(8, if judge.is_costly { 16 } else { CHUNKS_MAX })
}

/// Returns the first candidate, in order, that reproduces the failure.
fn first_failing(judge: &FailureOracle<'_>, candidates: Vec<Scenario>) -> Option<Scenario> {
    parallel::par_find_first(candidates, |candidate| judge.fails(candidate))
}

/// Removes all checks except the failing check, and the expectation.
fn only_check(judge: &FailureOracle<'_>, scenario: &Scenario) -> Option<Scenario> {
    let mut smaller = scenario.clone();
    smaller.demonstrates.retain(|check| check.name() == judge.target.check);
    if [panics::CHECK, external::CHECK].contains(&judge.target.check.as_str()) {
        // Keep only safety checks, which must pass in the shrunk run once the panic or the program is fixed.
        smaller.checks.retain(CheckSpec::holds_under_any_faults);
    } else {
        smaller.checks.retain(|check| check.name() == judge.target.check);
    }
    smaller.expect = Expect::Holds;
    (smaller != *scenario).then_some(smaller).filter(|smaller| judge.fails(smaller))
}

/// Ends the run soon after the failure occurs. If the failure has no specific time, tries fractions of the run's
/// length.
fn shorter(judge: &FailureOracle<'_>, scenario: &Scenario) -> Option<Scenario> {
    if judge.is_aggregate {
        return end_after_window(judge, scenario);
    }
    let end = scenario.run.schedule().end_at;
    let ends: Vec<SimDuration> = match judge.failure_time(scenario) {
        Some(at) => {
            let steps = [SimDuration::secs(1), SimDuration::ms(100), SimDuration::ms(10), SimDuration::ms(1)];
            steps.map(|step| SimDuration((at.0 / step.0 + 1) * step.0)).to_vec()
        }
        None => (1..8).map(|halvings| SimDuration(end.0 >> halvings)).collect::<Vec<_>>(),
    };
    let mut candidates = Vec::new();
    for until in ends.into_iter().filter(|until| *until < end && *until > SimDuration::ZERO) {
        let mut smaller = scenario.clone();
        let run = &mut smaller.run;
        if until <= run.duration {
            (run.duration, run.recovery, run.quiet_period, run.drain) =
                (until, SimDuration::ZERO, SimDuration::ZERO, SimDuration::ZERO);
        } else {
            // The cutoff is after the faults heal, so the remainder becomes recovery time.
            let rest = SimDuration(until.0 - run.duration.0);
            (run.recovery, run.quiet_period, run.drain) = (rest, SimDuration::ZERO, SimDuration::ZERO);
        }
        materialize::remove_late_faults(&mut smaller);
        candidates.push(smaller);
    }
    // Try the shortest first.
    candidates.reverse();
    let whole = |run: &mut RunSpec| (run.recovery, run.drain) = (SimDuration::ZERO, SimDuration::ZERO);
    let mut plain = scenario.clone();
    whole(&mut plain.run);
    if plain != *scenario {
        candidates.push(plain);
    }
    first_failing(judge, candidates)
}

/// For a `Share` check, cuts off the run shortly after the time window that it covers.
fn end_after_window(judge: &FailureOracle<'_>, scenario: &Scenario) -> Option<Scenario> {
    let target = scenario.checks.iter().find(|check| check.name() == judge.target.check);
    let Some(CheckSpec::Share { until, .. }) = target else { return None };
    // Leave time for the window's last operations to complete.
    let end = *until + SimDuration(until.0 / 4);
    let mut smaller = scenario.clone();
    let run = &mut smaller.run;
    (run.duration, run.recovery, run.quiet_period, run.drain) =
        (end, SimDuration::ZERO, SimDuration::ZERO, SimDuration::ZERO);
    materialize::remove_late_faults(&mut smaller);
    (end < scenario.run.duration).then_some(smaller).filter(|smaller| judge.fails(smaller))
}

/// Removes the faults that the failure does not need. Then replaces the remaining faults with one fault per injection,
/// and removes the unneeded ones again.
fn fewer_faults(judge: &FailureOracle<'_>, scenario: &Scenario) -> Option<Scenario> {
    let with = |faults: &[PlannedFault]| Scenario { faults: faults.to_vec(), ..scenario.clone() };
    let mut lines = scenario.faults.clone();
    materialize::pin_ids(&mut lines);
    let mut smaller = with(&ddmin(lines, max_chunks(judge), &|lines| judge.fails(&with(lines))));
    if !smaller.faults.is_empty() {
        let injections = materialize::injected_faults(&smaller, &judge.run_with_changes(&smaller).0);
        if judge.fails(&with(&injections)) {
            let injected = injections.len();
            let injections = ddmin(injections, max_chunks(judge), &|lines| judge.fails(&with(lines)));
            // An event trigger explains more than a fixed time, so switch to fixed times only if that removed an
            // injection.
            let has_trigger = smaller.faults.iter().any(|line| line.when.has_cause());
            if injections.len() < injected || !has_trigger {
                smaller = with(&injections);
            }
        }
    }
    (smaller.faults != scenario.faults).then_some(smaller)
}

/// Converts the clients' operations to a script and removes those that the failure does not need.
fn fewer_operations(judge: &FailureOracle<'_>, scenario: &Scenario) -> Option<Scenario> {
    if judge.is_aggregate {
        return None;
    }
    let with = |operations: &[(usize, Scripted)]| materialize::with_script(scenario, operations);
    let all = match materialize::script(&scenario.clients) {
        Some(all) => all,
        None => {
            let outcome = judge.outcome(scenario, judge.seed, judge.events_max)?;
            let all = materialize::operations(scenario, &outcome.record);
            witness_subsets(judge.witness_entries(&outcome), &all)
                .into_iter()
                .find(|few| judge.fails(&with(few)))
                .unwrap_or(all)
        }
    };
    if !judge.fails(&with(&all)) {
        return None;
    }
    let smaller = with(&ddmin(all, max_chunks(judge), &|operations| judge.fails(&with(operations))));
    (smaller.clients != scenario.clients).then_some(smaller)
}

/// Returns two subsets of operations that often suffice: those in the violation's witness, and all operations on the
/// same keys.
pub(super) fn witness_subsets(witness: &[usize], all: &[(usize, Scripted)]) -> Vec<Vec<(usize, Scripted)>> {
    let named: Vec<&(usize, Scripted)> = witness.iter().filter_map(|index| all.get(*index)).collect();
    let is_like =
        |operation: &&(usize, Scripted)| named.iter().any(|(_, other)| other.key == operation.1.key);
    let alike: Vec<_> = all.iter().filter(is_like).cloned().collect();
    let lists = [named.iter().map(|operation| (*operation).clone()).collect::<Vec<_>>(), alike];
    lists.into_iter().filter(|few: &Vec<_>| !few.is_empty() && few.len() < all.len()).collect()
}

/// Makes the links reliable, except for the individual message faults that the failure needs.
fn fewer_losses(judge: &FailureOracle<'_>, scenario: &Scenario) -> Option<Scenario> {
    let reliable = materialize::reliable(scenario);
    let with = |changes: &[Change]| Scenario { interventions: changes.to_vec(), ..reliable.clone() };
    let noted = if reliable == *scenario { Vec::new() } else { judge.run_with_changes(scenario).1 };
    let all: Vec<_> = scenario.interventions.iter().cloned().chain(noted).collect();
    if all.is_empty() && reliable == *scenario || !judge.fails(&with(&all)) {
        return None;
    }
    let smaller = with(&ddmin(all, max_chunks(judge), &|changes| judge.fails(&with(changes))));
    (smaller != *scenario).then_some(smaller)
}

/// Removes idle clients and simplifies the workload of the rest.
fn fewer_clients(judge: &FailureOracle<'_>, scenario: &Scenario) -> Option<Scenario> {
    materialize::script(&scenario.clients)?;
    let mut smaller = scenario.clone();
    for index in (0..scenario.clients.len()).rev() {
        for simplify in materialize::SIMPLIFICATIONS {
            let mut candidate = smaller.clone();
            match candidate.clients.get_mut(index) {
                Some(group) if group.load == Load::Script(Vec::new()) => {
                    drop(candidate.clients.remove(index))
                }
                Some(group) => simplify(group),
                None => {}
            }
            if candidate != smaller && judge.fails(&candidate) {
                smaller = candidate;
            }
        }
    }
    (smaller != *scenario).then_some(smaller)
}

/// Limits a group of scripted clients to one attempt if that shortens the run. Other groups keep their retries, with
/// which their operations can still succeed once the bug is fixed.
fn fewer_retries(judge: &FailureOracle<'_>, scenario: &Scenario) -> Option<Scenario> {
    materialize::script(&scenario.clients)?;
    let mut smaller = Found::of(judge, scenario.clone(), judge.seed)?;
    for group in (0..scenario.clients.len()).filter(|group| !scenario.clients[*group].retry.is_absent()) {
        let mut candidate = smaller.scenario.clone();
        candidate.clients[group].retry.attempts = 1;
        if let Some(found) =
            Found::of(judge, candidate, judge.seed).filter(|found| found.weight < smaller.weight)
        {
            smaller = found;
        }
    }
    (smaller.scenario != *scenario).then_some(smaller.scenario)
}

/// Weakens each fault in turn: a milder crash, fewer targets or a shorter duration.
fn weaker_faults(judge: &FailureOracle<'_>, scenario: &Scenario) -> Option<Scenario> {
    let mut smaller = scenario.clone();
    for index in 0..scenario.faults.len() {
        while let Some(weaker) = first_failing(judge, weaker(&smaller, index)) {
            smaller = weaker;
        }
    }
    (smaller != *scenario).then_some(smaller)
}

/// Returns the scenarios in which the fault at `index` is one step weaker.
fn weaker(scenario: &Scenario, index: usize) -> Vec<Scenario> {
    let line = &scenario.faults[index];
    let mut lines = Vec::new();
    let kinds = [Crash::KeepAll, Crash::LoseUnsynced, Crash::Torn, Crash::Wipe];
    if let Fault::Crash(how) = &line.fault {
        let milder = kinds.iter().take_while(|kind| *kind != how);
        lines.extend(milder.map(|kind| PlannedFault { fault: Fault::Crash(*kind), ..line.clone() }));
    }
    if let Target::Nodes(nodes) = &line.target
        && nodes.len() > 1
    {
        lines.extend((0..nodes.len()).map(|one| {
            let rest = nodes
                .iter()
                .enumerate()
                .filter(|(position, _)| *position != one)
                .map(|(_, name)| name.clone());
            PlannedFault { target: Target::Nodes(rest.collect()), ..line.clone() }
        }));
    }
    if let Some(Distribution::Fixed(span)) = &line.duration
        && *span > SimDuration::ms(1)
    {
        let half = Some(Distribution::Fixed(SimDuration(span.0 / 2)));
        lines.push(PlannedFault { duration: half, ..line.clone() });
    }
    let with = |line| {
        let mut scenario = scenario.clone();
        scenario.faults[index] = line;
        scenario
    };
    lines.into_iter().map(with).collect()
}

/// Returns the name of the top-level scenario field that contains `path`.
fn top_field<'n>(root: &'n Node, path: &[usize]) -> &'n str {
    match (path.first(), &root.kind) {
        (Some(index), Kind::Record(_, fields)) => fields[*index].0.text.as_str(),
        _ => "",
    }
}

/// Resets optional settings to their defaults and replaces distributions with their means, as long as the scenario
/// still fails.
fn fewer_settings(judge: &FailureOracle<'_>, scenario: &Scenario) -> Option<Scenario> {
    let (mut root, mut smaller) = (tree(&scenario.to_brief_text())?, scenario.clone());
    // Keep fields that explain the failure, even if it would reproduce without them.
    let is_essential = |root: &Node, path: &[usize]| {
        let Some((index, above)) = path.split_last() else { return false };
        let Some(Kind::Record(_, fields)) = at(root, above).map(|node| &node.kind) else { return false };
        let is_step = fields.iter().any(|(name, _)| name.text == "at");
        let name = fields[*index].0.text.as_str();
        // Keep the checks and the network, or the scenario would show a different failure. Also keep all model settings
        // except durations, because any of them may enable the bug.
        let top = top_field(root, path);
        if top == "model" && !at(root, path).is_some_and(is_time) {
            return true;
        }
        if ["description", "checks", "expect", "network", "runtime"].contains(&top)
            || (judge.is_aggregate && ["clients", "run"].contains(&top))
        {
            return true;
        }
        // Without `stop`, the run would continue past the failure. `fewer_retries` decides about `retry`.
        ["target", "stop", "retry", "timeout", "attempts"].contains(&name)
            || is_step && ["operation", "key", "value", "client"].contains(&name)
    };
    for path in fields(&root) {
        // Other timeouts can fail an aggregate check without any bug.
        if at(&root, &path).is_none() || (judge.is_aggregate && top_field(&root, &path) == "model") {
            continue;
        }
        let mut candidates =
            if is_essential(&root, &path) { Vec::new() } else { vec![without(&root, &path)] };
        candidates.extend(averaged(&root, &path));
        let fitting = candidates.into_iter().filter_map(|tree| Some((read_node(&tree)?, tree)));
        let found =
            parallel::par_find_first(fitting.collect::<Vec<_>>(), |(candidate, _)| judge.fails(candidate));
        if let Some((scenario, tree)) = found {
            (smaller, root) = (scenario, tree);
        }
    }
    (smaller != *scenario).then_some(smaller)
}

/// Returns whether a value is a duration or a distribution of durations.
fn is_time(node: &Node) -> bool {
    match &node.kind {
        Kind::Text(text) => text.parse::<SimDuration>().is_ok(),
        Kind::Quantity(_) => true,
        _ => read_node::<Distribution>(node).is_some(),
    }
}

/// Returns a copy of the syntax tree with the distribution at `path` replaced by its mean.
fn averaged(root: &Node, path: &[usize]) -> Option<Node> {
    let of = at(root, path)?;
    let name = of.name()?;
    let spread =
        ["Uniform", "Exponential", "Normal", "LogNormal", "Pareto", "Mixture", "Quantiles", "Shifted"];
    let mean = spread.contains(&name).then(|| read_node::<Distribution>(of))??.mean()?;
    let mut root = root.clone();
    *at_mut(&mut root, path)? = Node { span: of.span, kind: Kind::Text(mean.to_string()) };
    Some(root)
}

/// Rounds the times of faults and operations as coarsely as the failure allows.
fn rounder_times(judge: &FailureOracle<'_>, scenario: &Scenario) -> Option<Scenario> {
    let mut smaller = scenario.clone();
    let steps = [
        SimDuration::secs(1),
        SimDuration::ms(100),
        SimDuration::ms(10),
        SimDuration::ms(1),
        SimDuration(100_000),
        SimDuration(10_000),
    ];
    let round = |at: SimDuration, step: SimDuration| SimDuration((at.0 + step.0 / 2) / step.0 * step.0);
    let mut attempt = |change: &dyn Fn(&mut Scenario, SimDuration)| {
        let candidates = steps.iter().map(|step| {
            let mut candidate = smaller.clone();
            change(&mut candidate, *step);
            candidate
        });
        // Stop at the first step that changes nothing: the time is already that round.
        let candidates: Vec<Scenario> = candidates.take_while(|candidate| *candidate != smaller).collect();
        if let Some(found) = first_failing(judge, candidates) {
            smaller = found;
        }
    };
    for index in 0..scenario.faults.len() {
        attempt(&|scenario, step| {
            if let Trigger::At(at) | Trigger::On { after: at, .. } = &mut scenario.faults[index].when {
                *at = round(*at, step);
            }
        });
        attempt(&|scenario, step| {
            if let Some(Distribution::Fixed(span)) = &mut scenario.faults[index].duration {
                *span = round(*span, step).max(step);
            }
        });
    }
    let operations = materialize::script(&scenario.clients).unwrap_or_default();
    // Skip long scripts. Nobody reads them in full, and each operation would cost several runs.
    for number in 0..if operations.len() > 40 { 0 } else { operations.len() } {
        attempt(&|scenario, step| {
            let mut all = materialize::script(&scenario.clients).unwrap_or_default();
            if let Some((_, operation)) = all.get_mut(number) {
                operation.at = round(operation.at, step);
            }
            all.sort_by_key(|(_, step)| step.at);
            *scenario = materialize::with_script(scenario, &all);
        });
    }
    (smaller != *scenario).then_some(smaller)
}
