//! The ways in which a scenario is made smaller. Each takes one that fails and answers one that fails too, or `None` if it found
//! nothing smaller.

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

/// A way to a smaller scenario.
pub(super) type Pass = fn(&Judge<'_>, &Scenario) -> Option<Scenario>;

/// What makes all later runs shorter.
pub(super) const FIRST: &[Pass] = &[shorter];

/// Those that take away whole lines, in the order in which they save the most work for the next.
pub(super) const COARSE: &[Pass] = &[shorter, fewer_faults, fewer_operations, fewer_losses];

/// Those that make simpler what is left.
pub(super) const FINE: &[Pass] =
    &[fewer_clients, smaller_numbers, weaker_faults, fewer_settings, rounder_times];

/// The only one of these that can make a story shorter.
pub(super) const SETTINGS: &[Pass] = &[smaller_numbers];

/// Into how many stretches lines are divided: of long runs, each is worth fewer.
fn stretches(judge: &Judge<'_>) -> u64 {
    judge.tries(STRETCHES_MAX).max(8)
}

/// The first candidate that fails, in their order.
fn first(judge: &Judge<'_>, candidates: Vec<Scenario>) -> Option<Scenario> {
    parallel::first(candidates, |candidate| judge.fails(candidate))
}

/// Only the check that fails is left, and expected to.
pub(super) fn only_check(judge: &Judge<'_>, scenario: &Scenario) -> Option<Scenario> {
    let mut smaller = scenario.clone();
    smaller.shows.retain(|check| check.name() == judge.wanted.check);
    if judge.wanted.check == panics::CHECK {
        // No scenario expects a panic. The checks that stay must pass in the small run once the panic is fixed.
        smaller.checks.retain(holds_under_any_faults);
        smaller.expect = Expect::Holds;
    } else {
        smaller.checks.retain(|check| check.name() == judge.wanted.check);
        smaller.expect =
            Expect::Violates { check: judge.wanted.check.clone(), share: (Ratio::ONE, Ratio::ONE) };
    }
    (smaller != *scenario).then_some(smaller).filter(|smaller| judge.fails(smaller))
}

/// The run ends as soon as the failure is proven; where a metric fails, no operation tells when, and shares of the time are tried.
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
            // The faults have healed before: what is left is time to settle.
            let rest = Span(until.0 - run.duration.0);
            (run.settle, run.calm, run.drain) = (rest, Span::ZERO, Span::ZERO);
        }
        candidates.push(smaller);
    }
    // The shortest first.
    candidates.reverse();
    let whole = |run: &mut RunSpec| (run.settle, run.drain) = (Span::ZERO, Span::ZERO);
    let mut plain = scenario.clone();
    whole(&mut plain.run);
    if plain != *scenario {
        candidates.push(plain);
    }
    first(judge, candidates)
}

/// What happens after the part of the run that a check judges goes.
fn until_judged(judge: &Judge<'_>, scenario: &Scenario) -> Option<Scenario> {
    let own = scenario.checks.iter().find(|check| check.name() == judge.wanted.check);
    let Some(CheckSpec::Share { until, .. }) = own else { return None };
    // Time for the last of these operations to end.
    let end = *until + Span(until.0 / 4);
    let mut smaller = scenario.clone();
    let run = &mut smaller.run;
    (run.duration, run.settle, run.calm, run.drain) = (end, Span::ZERO, Span::ZERO, Span::ZERO);
    (end < scenario.run.duration).then_some(smaller).filter(|smaller| judge.fails(smaller))
}

/// Fault lines that are not needed go; then each strike of the others is a line of its own, and may go too.
fn fewer_faults(judge: &Judge<'_>, scenario: &Scenario) -> Option<Scenario> {
    let with = |faults: &[PlannedFault]| Scenario { faults: faults.to_vec(), ..scenario.clone() };
    let mut lines = scenario.faults.clone();
    // Luck belongs to a line's identity, not to its place.
    for (place, line) in lines.iter_mut().enumerate() {
        line.id.get_or_insert(place as u32);
    }
    let mut smaller = with(&fewer(lines, stretches(judge), &|lines| judge.fails(&with(lines))));
    if !smaller.faults.is_empty() {
        let strikes = explicit::strikes(&smaller, &judge.observed(&smaller).0);
        if judge.fails(&with(&strikes)) {
            let struck = strikes.len();
            let strikes = fewer(strikes, stretches(judge), &|lines| judge.fails(&with(lines)));
            // A line that waits for an event says more than a time does, if all its strikes are needed.
            let is_told = smaller.faults.iter().any(|line| line.when.has_cause());
            if strikes.len() < struck || !is_told {
                smaller = with(&strikes);
            }
        }
    }
    (smaller.faults != scenario.faults).then_some(smaller)
}

/// What the clients asked, written down, and what of it is needed.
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

/// The operations that the violation names, and all on the same objects: often nothing else is needed.
fn told(judge: &Judge<'_>, scenario: &Scenario, all: &[(usize, Scripted)]) -> Vec<Vec<(usize, Scripted)>> {
    let named = judge.witnessed(scenario);
    let named: Vec<&(usize, Scripted)> = named.iter().filter_map(|place| all.get(*place)).collect_vec();
    let is_like = |own: &&(usize, Scripted)| named.iter().any(|(_, other)| other.key == own.1.key);
    let alike = all.iter().filter(is_like).cloned().collect_vec();
    let lists = [named.iter().map(|own| (*own).clone()).collect_vec(), alike];
    lists.into_iter().filter(|few: &Vec<_>| !few.is_empty() && few.len() < all.len()).collect_vec()
}

/// Links lose nothing but the messages that must be lost.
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

/// Clients that ask nothing go, and with them what their workload and retries do not need.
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

/// A fault that does less, or on fewer, or for a shorter time, each tried by itself.
fn weaker_faults(judge: &Judge<'_>, scenario: &Scenario) -> Option<Scenario> {
    let mut smaller = scenario.clone();
    for place in 0..scenario.faults.len() {
        while let Some(weaker) = first(judge, weaker(&smaller, place)) {
            smaller = weaker;
        }
    }
    (smaller != *scenario).then_some(smaller)
}

/// The next weaker forms of a fault line.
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

/// The field of the scenario that a place belongs to.
fn part_of<'n>(root: &'n Node, path: &[usize]) -> &'n str {
    match (path.first(), &root.kind) {
        (Some(place), Kind::Record(_, fields)) => fields[*place].0.text.as_str(),
        _ => "",
    }
}

/// Settings that may be left out are, and distributions become their means, wherever the failure stays.
fn fewer_settings(judge: &Judge<'_>, scenario: &Scenario) -> Option<Scenario> {
    let (mut root, mut smaller) = (tree(&scenario.to_brief_text())?, scenario.clone());
    // What tells the story stays, though the failure would too.
    let tells = |root: &Node, path: &[usize]| {
        let Some((place, above)) = path.split_last() else { return false };
        let Some(Kind::Record(_, fields)) = at(root, above).map(|node| &node.kind) else { return false };
        let is_step = fields.iter().any(|(name, _)| name.text == "at");
        let name = fields[*place].0.text.as_str();
        // Another check, or a network that takes no time, would be another story. So would a model without its mistake, which may
        // be any of its settings but a time.
        let top = part_of(root, path);
        if top == "model" && !at(root, path).is_some_and(is_time) {
            return true;
        }
        if ["checks", "expect", "network"].contains(&top)
            || (judge.is_figure && ["clients", "run"].contains(&top))
        {
            return true;
        }
        // Without `stop`, a run goes on after its story has ended.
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

/// Whether a value is a time or a distribution of times.
fn is_time(node: &Node) -> bool {
    match &node.kind {
        Kind::Text(text) => text.parse::<Span>().is_ok(),
        Kind::Quantity(_) => true,
        _ => read_node::<Distribution>(node).is_some(),
    }
}

/// A tree in which the distribution at this place is its mean.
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

/// Times are as round as the failure allows.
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
        // Those that change nothing are as round already.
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
    // Many operations are no story to be read, and each would cost a few runs.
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
