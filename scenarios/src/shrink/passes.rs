//! Shrinking passes. Each takes a failing scenario and returns a smaller scenario that still fails, or `None`.

use sim_core::change::Change;
use sim_core::client::load::Load;
use sim_core::client::script::Scripted;
use sim_core::fault::{Crash, Fault, PlannedFault, Target, Trigger};
use sim_core::lists::{CollectVec as _, Order as _};
use sim_core::random::distribution::Distribution;
use sim_core::time::Span;
use sim_core::units::Ratio;

use super::explicit;
use super::fewer::{STRETCHES_MAX, fewer};
use super::numbers::smaller_numbers;
use crate::failure::Judge;
use crate::hunt::holds_under_any_faults;
use crate::panics;
use crate::parallel;
use crate::schema::{CheckSpec, Expect, RunSpec, Scenario};
use crate::text::write::{at, at_mut, fields, tree, without};
use crate::text::{Kind, Node, read_node};

/// A shrinking pass. Returns a smaller scenario that still fails, or `None`.
pub(super) type Pass = fn(&Judge<'_>, &Scenario) -> Option<Scenario>;

/// Passes to run first, because they make all later runs faster.
pub(super) const FIRST: &[Pass] = &[shorter];

/// Passes that remove whole entries, ordered so that each saves the most work for the next.
pub(super) const COARSE: &[Pass] = &[shorter, fewer_faults, fewer_operations, fewer_losses];

/// Passes that simplify the remaining entries.
pub(super) const FINE: &[Pass] =
    &[fewer_clients, smaller_numbers, weaker_faults, fewer_settings, rounder_times];

/// The only fine pass that can reduce the number of operations or faults needed.
pub(super) const SETTINGS: &[Pass] = &[smaller_numbers];

/// Returns the maximum number of chunks for delta debugging. Slower runs get fewer.
fn stretches(judge: &Judge<'_>) -> u64 {
    judge.tries(STRETCHES_MAX).max(8)
}

/// Returns the first candidate, in order, that reproduces the failure.
fn first(judge: &Judge<'_>, candidates: Vec<Scenario>) -> Option<Scenario> {
    parallel::first(candidates, |candidate| judge.fails(candidate))
}

/// Removes all checks except the failing check, and sets the scenario to expect its failure.
pub(super) fn only_check(judge: &Judge<'_>, scenario: &Scenario) -> Option<Scenario> {
    let mut smaller = scenario.clone();
    smaller.shows.retain(|check| check.name() == judge.wanted.check);
    if judge.wanted.check == panics::CHECK {
        // A scenario cannot expect a panic. Keep only safety checks, which must pass in the shrunk run once the panic
        // is fixed.
        smaller.checks.retain(holds_under_any_faults);
        smaller.expect = Expect::Holds;
    } else {
        smaller.checks.retain(|check| check.name() == judge.wanted.check);
        smaller.expect =
            Expect::Violates { check: judge.wanted.check.clone(), share: (Ratio::ONE, Ratio::ONE) };
    }
    (smaller != *scenario).then_some(smaller).filter(|smaller| judge.fails(smaller))
}

/// Ends the run soon after the failure occurs. If the failure has no specific time, tries fractions of the run's
/// length.
fn shorter(judge: &Judge<'_>, scenario: &Scenario) -> Option<Scenario> {
    if judge.is_figure {
        return until_judged(judge, scenario);
    }
    let end = scenario.run.schedule().end_at;
    let ends: Vec<Span> = match judge.proven(scenario) {
        Some(at) => {
            let steps = [Span::secs(1), Span::ms(100), Span::ms(10), Span::ms(1)];
            steps.map(|step| Span((at.0 / step.0 + 1) * step.0)).to_vec()
        }
        None => (1..8).map(|halvings| Span(end.0 >> halvings)).collect_vec(),
    };
    let mut candidates = Vec::new();
    for until in ends.into_iter().filter(|until| *until < end && *until > Span::ZERO) {
        let mut smaller = scenario.clone();
        let run = &mut smaller.run;
        if until <= run.duration {
            (run.duration, run.settle, run.calm, run.drain) = (until, Span::ZERO, Span::ZERO, Span::ZERO);
        } else {
            // The cutoff is after the faults heal, so the remainder becomes recovery time.
            let rest = Span(until.0 - run.duration.0);
            (run.settle, run.calm, run.drain) = (rest, Span::ZERO, Span::ZERO);
        }
        candidates.push(smaller);
    }
    // Try the shortest first.
    candidates.reverse();
    let whole = |run: &mut RunSpec| (run.settle, run.drain) = (Span::ZERO, Span::ZERO);
    let mut plain = scenario.clone();
    whole(&mut plain.run);
    if plain != *scenario {
        candidates.push(plain);
    }
    first(judge, candidates)
}

/// For a `Share` check, cuts off the run shortly after the time window that it covers.
fn until_judged(judge: &Judge<'_>, scenario: &Scenario) -> Option<Scenario> {
    let own = scenario.checks.iter().find(|check| check.name() == judge.wanted.check);
    let Some(CheckSpec::Share { until, .. }) = own else { return None };
    // Leave time for the window's last operations to complete.
    let end = *until + Span(until.0 / 4);
    let mut smaller = scenario.clone();
    let run = &mut smaller.run;
    (run.duration, run.settle, run.calm, run.drain) = (end, Span::ZERO, Span::ZERO, Span::ZERO);
    (end < scenario.run.duration).then_some(smaller).filter(|smaller| judge.fails(smaller))
}

/// Removes unneeded faults, then splits the rest into single injections and removes those that are unneeded.
fn fewer_faults(judge: &Judge<'_>, scenario: &Scenario) -> Option<Scenario> {
    let with = |faults: &[PlannedFault]| Scenario { faults: faults.to_vec(), ..scenario.clone() };
    let mut lines = scenario.faults.clone();
    // Pin the fault ids, so that removing one fault does not change the random streams of the others.
    for (place, line) in lines.iter_mut().enumerate() {
        line.id.get_or_insert(place as u32);
    }
    let mut smaller = with(&fewer(lines, stretches(judge), &|lines| judge.fails(&with(lines))));
    if !smaller.faults.is_empty() {
        let strikes = explicit::strikes(&smaller, &judge.observed(&smaller).0);
        if judge.fails(&with(&strikes)) {
            let struck = strikes.len();
            let strikes = fewer(strikes, stretches(judge), &|lines| judge.fails(&with(lines)));
            // An event trigger explains more than a fixed time, so keep it unless splitting removed an injection.
            let is_told = smaller.faults.iter().any(|line| line.when.has_cause());
            if strikes.len() < struck || !is_told {
                smaller = with(&strikes);
            }
        }
    }
    (smaller.faults != scenario.faults).then_some(smaller)
}

/// Converts the clients' operations to a script and removes those that the failure does not need.
fn fewer_operations(judge: &Judge<'_>, scenario: &Scenario) -> Option<Scenario> {
    if judge.is_figure {
        return None;
    }
    let with = |operations: &[(usize, Scripted)]| explicit::asking(scenario, operations);
    let all = match explicit::script(&scenario.clients) {
        Some(all) => all,
        None => {
            let all = explicit::operations(scenario, &judge.observed(scenario).0);
            told(judge, scenario, &all).into_iter().find(|few| judge.fails(&with(few))).unwrap_or(all)
        }
    };
    if !judge.fails(&with(&all)) {
        return None;
    }
    let smaller = with(&fewer(all, stretches(judge), &|operations| judge.fails(&with(operations))));
    (smaller.clients != scenario.clients).then_some(smaller)
}

/// Returns two subsets of operations that often suffice: those in the violation's witness, and all operations on the
/// same keys.
fn told(judge: &Judge<'_>, scenario: &Scenario, all: &[(usize, Scripted)]) -> Vec<Vec<(usize, Scripted)>> {
    let named = judge.witnessed(scenario);
    let named: Vec<&(usize, Scripted)> = named.iter().filter_map(|place| all.get(*place)).collect_vec();
    let is_like = |own: &&(usize, Scripted)| named.iter().any(|(_, other)| other.key == own.1.key);
    let alike = all.iter().filter(is_like).cloned().collect_vec();
    let lists = [named.iter().map(|own| (*own).clone()).collect_vec(), alike];
    lists.into_iter().filter(|few: &Vec<_>| !few.is_empty() && few.len() < all.len()).collect_vec()
}

/// Makes the links reliable, except for the individual message faults that the failure needs.
fn fewer_losses(judge: &Judge<'_>, scenario: &Scenario) -> Option<Scenario> {
    let reliable = explicit::reliable(scenario);
    let with = |changes: &[Change]| Scenario { changes: changes.to_vec(), ..reliable.clone() };
    let noted = if reliable == *scenario { Vec::new() } else { judge.observed(scenario).1 };
    let all = scenario.changes.iter().cloned().chain(noted).collect_vec();
    if all.is_empty() && reliable == *scenario || !judge.fails(&with(&all)) {
        return None;
    }
    let smaller = with(&fewer(all, stretches(judge), &|changes| judge.fails(&with(changes))));
    (smaller != *scenario).then_some(smaller)
}

/// Removes idle clients and simplifies the workload and retry settings of the rest.
fn fewer_clients(judge: &Judge<'_>, scenario: &Scenario) -> Option<Scenario> {
    explicit::script(&scenario.clients)?;
    let mut smaller = scenario.clone();
    for place in (0..scenario.clients.len()).rev() {
        for simplify in explicit::SIMPLER {
            let mut candidate = smaller.clone();
            match candidate.clients.get_mut(place) {
                Some(group) if group.load == Load::Script(Vec::new()) => {
                    drop(candidate.clients.remove(place))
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

/// Weakens each fault in turn: a milder crash, fewer targets or a shorter duration.
fn weaker_faults(judge: &Judge<'_>, scenario: &Scenario) -> Option<Scenario> {
    let mut smaller = scenario.clone();
    for place in 0..scenario.faults.len() {
        while let Some(weaker) = first(judge, weaker(&smaller, place)) {
            smaller = weaker;
        }
    }
    (smaller != *scenario).then_some(smaller)
}

/// Returns the scenarios in which the fault at index `place` is one step weaker.
fn weaker(scenario: &Scenario, place: usize) -> Vec<Scenario> {
    let line = &scenario.faults[place];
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
            let rest = nodes.iter().enumerate().filter(|(own, _)| *own != one).map(|(_, name)| name.clone());
            PlannedFault { target: Target::Nodes(rest.collect_vec()), ..line.clone() }
        }));
    }
    if let Some(Distribution::Fixed(span)) = &line.lasts
        && *span > Span::ms(1)
    {
        let half = Some(Distribution::Fixed(Span(span.0 / 2)));
        lines.push(PlannedFault { lasts: half, ..line.clone() });
    }
    let with = |line| {
        let mut scenario = scenario.clone();
        scenario.faults[place] = line;
        scenario
    };
    lines.into_iter().map(with).collect_vec()
}

/// Returns the name of the top-level scenario field that contains `path`.
fn part_of<'n>(root: &'n Node, path: &[usize]) -> &'n str {
    match (path.first(), &root.kind) {
        (Some(place), Kind::Record(_, fields)) => fields[*place].0.text.as_str(),
        _ => "",
    }
}

/// Resets optional settings to their defaults and replaces distributions with their means, as long as the scenario
/// still fails.
fn fewer_settings(judge: &Judge<'_>, scenario: &Scenario) -> Option<Scenario> {
    let (mut root, mut smaller) = (tree(&scenario.to_brief_text())?, scenario.clone());
    // Keep fields that explain the failure, even if it would reproduce without them.
    let tells = |root: &Node, path: &[usize]| {
        let Some((place, above)) = path.split_last() else { return false };
        let Some(Kind::Record(_, fields)) = at(root, above).map(|node| &node.kind) else { return false };
        let is_step = fields.iter().any(|(name, _)| name.text == "at");
        let name = fields[*place].0.text.as_str();
        // Changing the checks or the network would demonstrate something else. So would removing the model's bug, which
        // may be in any setting other than a time.
        let top = part_of(root, path);
        if top == "model" && !at(root, path).is_some_and(is_time) {
            return true;
        }
        if ["checks", "expect", "network"].contains(&top)
            || (judge.is_figure && ["clients", "run"].contains(&top))
        {
            return true;
        }
        // Without `stop`, the run would continue past the failure.
        ["target", "stop"].contains(&name)
            || is_step && ["operation", "key", "value", "client"].contains(&name)
    };
    for path in fields(&root) {
        if at(&root, &path).is_none() {
            continue;
        }
        let mut candidates = if tells(&root, &path) { Vec::new() } else { vec![without(&root, &path)] };
        candidates.extend(averaged(&root, &path));
        let fitting = candidates.into_iter().filter_map(|tree| Some((read_node(&tree)?, tree)));
        let found = parallel::first(fitting.collect_vec(), |(own, _)| judge.fails(own));
        if let Some((scenario, tree)) = found {
            (smaller, root) = (scenario, tree);
        }
    }
    (smaller != *scenario).then_some(smaller)
}

/// Returns whether a value is a duration or a distribution of durations.
fn is_time(node: &Node) -> bool {
    match &node.kind {
        Kind::Text(text) => text.parse::<Span>().is_ok(),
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
    *at_mut(&mut root, path)? = Node { place: of.place, kind: Kind::Text(mean.to_string()) };
    Some(root)
}

/// Rounds the times of faults and operations as coarsely as the failure allows.
fn rounder_times(judge: &Judge<'_>, scenario: &Scenario) -> Option<Scenario> {
    let mut smaller = scenario.clone();
    let steps = [Span::secs(1), Span::ms(100), Span::ms(10), Span::ms(1), Span(100_000), Span(10_000)];
    let round = |at: Span, step: Span| Span((at.0 + step.0 / 2) / step.0 * step.0);
    let mut attempt = |change: &dyn Fn(&mut Scenario, Span)| {
        let candidates = steps.iter().map(|step| {
            let mut candidate = smaller.clone();
            change(&mut candidate, *step);
            candidate
        });
        // Stop at the first step that changes nothing: the time is already that round.
        let candidates: Vec<Scenario> =
            candidates.take_while(|candidate| *candidate != smaller).collect_vec();
        if let Some(found) = first(judge, candidates) {
            smaller = found;
        }
    };
    for place in 0..scenario.faults.len() {
        attempt(&|scenario, step| {
            if let Trigger::At(at) = &mut scenario.faults[place].when {
                *at = round(*at, step);
            }
        });
        attempt(&|scenario, step| {
            if let Some(Distribution::Fixed(span)) = &mut scenario.faults[place].lasts {
                *span = round(*span, step).max(step);
            }
        });
    }
    let operations = explicit::script(&scenario.clients).unwrap_or_default();
    // Skip long scripts. Nobody reads them in full, and each operation would cost several runs.
    for number in 0..if operations.len() > 40 { 0 } else { operations.len() } {
        attempt(&|scenario, step| {
            let mut all = explicit::script(&scenario.clients).unwrap_or_default();
            if let Some((_, own)) = all.get_mut(number) {
                own.at = round(own.at, step);
            }
            all.order_by_key(|(_, step)| step.at);
            *scenario = explicit::asking(scenario, &all);
        });
    }
    (smaller != *scenario).then_some(smaller)
}
