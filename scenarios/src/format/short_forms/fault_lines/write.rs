//! Writes a fault as a line that reads back as the same fault.

use std::collections::BTreeSet;

use sim_core::faults::{Fault, FaultKind, PartitionShape, PlannedFault, Trigger};
use sim_core::records::Record;
use sim_core::{Distribution, Peer, Ratio, SimDuration, Target};

use super::cast::Cast;
use super::read::{self, LASTING, default_target};
use super::verbs::{self, SHAPES, name_in};
use super::whom::{self, PLAIN};
use crate::format::schema::Scenario;
use crate::syntax::write::on_one_line;
use crate::syntax::{Kind, Node, SourceSpan, distributions, read_node};

/// Most nodes that the line of an injection names.
const NAMED_MAX: usize = 12;

/// Writes the faults of one scenario.
pub struct FaultLines<'a> {
    scenario: &'a Scenario,
    cast: Cast,
}

/// A part of a line that an override such as `fault.amount=5x` replaces.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Part<'a> {
    Whom(&'a str),
    Amount(&'a str),
}

/// A line before its times.
struct Head {
    verb: &'static str,
    whom: String,
    /// The words of a partition that are neither its target nor its share.
    shape: String,
    amount: String,
}

impl<'a> FaultLines<'a> {
    #[must_use]
    pub fn of(scenario: &'a Scenario) -> FaultLines<'a> {
        FaultLines { scenario, cast: Cast::of(scenario) }
    }

    /// Returns the fault's line, or its long form if it has none.
    #[must_use]
    pub fn text(&self, fault: &PlannedFault) -> String {
        self.line(fault).unwrap_or_else(|| long_form(fault))
    }

    /// Returns `None` for a fault that only the long form can state.
    #[must_use]
    pub fn line(&self, fault: &PlannedFault) -> Option<String> {
        let line = joined(&self.head(fault)?, &times(fault)?);
        (read::line(&line, &self.cast).ok()? == *fault).then_some(line)
    }

    /// Returns the fault's line with another part.
    pub(crate) fn with(&self, fault: &PlannedFault, part: Part<'_>) -> Option<String> {
        self.line(fault)?;
        let head = match part {
            Part::Whom(whom) => Head { whom: whom.into(), ..self.head(fault)? },
            Part::Amount(share) if fault.fault.kind() == FaultKind::Partition => {
                Head { amount: format!("dropping {share}"), ..self.head(fault)? }
            }
            Part::Amount(amount) => Head { amount: amount.into(), ..self.head(fault)? },
        };
        Some(joined(&head, &times(fault)?))
    }

    /// Returns the fault that hits the nodes of an injection at its times, to the millisecond. Returns `None` for an
    /// intervention.
    #[must_use]
    pub fn of_injection(&self, index: usize, record: &Record) -> Option<PlannedFault> {
        let injection = &record.faults[index];
        let planned =
            self.scenario.faults.get(injection.line).filter(|own| injection.planned() == Some(&own.fault))?;
        let target = match &planned.target {
            _ if !planned.fault.needs_targets() => default_target(&planned.fault),
            Target::All | Target::Clients | Target::Group(_) | Target::Zone(_) => planned.target.clone(),
            _ if injection.targets.is_empty() => Target::One,
            _ if injection.targets.len() > NAMED_MAX => Target::Some(injection.targets.len() as u32),
            _ => Target::Nodes(injection.targets.iter().map(|node| record.name_of(*node)).collect()),
        };
        let rounded = |ns: u64| {
            if ns < 1_000_000 {
                SimDuration(ns)
            } else {
                SimDuration::ms(ns.saturating_add(500_000) / 1_000_000)
            }
        };
        let is_stated =
            |until: &sim_core::Time| *until > injection.at && until.0 != self.scenario.run.duration.0;
        let duration = injection
            .until
            .filter(is_stated)
            .map(|until| Distribution::Fixed(rounded(until.since(injection.at).0)));
        let latest = SimDuration(self.scenario.run.duration.0.saturating_sub(1));
        let when = Trigger::At(rounded(injection.at.0).min(latest));
        Some(PlannedFault {
            duration,
            ..PlannedFault::new(when, target, with_sides(&planned.fault, index, record))
        })
    }

    fn head(&self, planned: &PlannedFault) -> Option<Head> {
        let Fault::Partition { shape, clients, share, .. } = &planned.fault else {
            let (verb, amount) = verbs::write(&planned.fault)?;
            return Some(Head { verb, whom: self.whom(&planned.target)?, shape: String::new(), amount });
        };
        let sides =
            |groups: &[Vec<String>]| groups.iter().map(|side| side.join(" ")).collect::<Vec<_>>().join(" | ");
        let whom = match shape {
            PartitionShape::Groups(groups)
                if read::line(&format!("partition {}", sides(groups)), &self.cast).is_err() =>
            {
                format!("{} {}", read::PARTIAL, sides(groups))
            }
            PartitionShape::Groups(groups) => sides(groups),
            _ if !planned.fault.needs_targets() && planned.target == Target::One => String::new(),
            _ => self.whom(&planned.target)?,
        };
        let shape =
            Vec::from_iter(name_in(&SHAPES, shape).into_iter().chain(clients.then_some("with clients")))
                .join(" ");
        let amount = if *share == Ratio::ONE { String::new() } else { format!("dropping {share}") };
        Some(Head { verb: "partition", whom, shape, amount })
    }

    /// Returns the shortest words that mean the target.
    fn whom(&self, target: &Target) -> Option<String> {
        let is_main = |group: &String| group == whom::PLAIN_GROUP && self.cast.main_nodes.is_some();
        let main = self.cast.main_nodes.unwrap_or_default().trim_end_matches('s');
        let name = match target.pool() {
            Target::Group(group) if is_main(group) => main.into(),
            Target::OneOf(groups) if matches!(&groups[..], [group] if is_main(group)) => main.into(),
            Target::One => "1 node".into(),
            Target::Some(count) => format!("{count} nodes"),
            Target::Nodes(names) | Target::OneOf(names) => names.join(" "),
            Target::Role(name) | Target::NotRole(name) | Target::Group(name) | Target::Zone(name) => {
                name.clone()
            }
            plain => name_in(&PLAIN, plain)?.into(),
        };
        let count = match target {
            Target::Among(count, _) => count.to_string(),
            Target::OneOf(_) => "1".into(),
            Target::NotRole(_) => "not".into(),
            _ => "all".into(),
        };
        let is_noun = !self.cast.has_parts && !matches!(target.pool(), Target::Zone(_));
        let plural = if is_noun && matches!(target, Target::Among(2.., _)) { "s" } else { "" };
        let kinds = ["role", "group", "zone"].map(|kind| format!("{count} {kind} {name}"));
        let forms =
            [name.clone(), format!("{name}s"), format!("{count} {name}{plural}"), format!("node {name}")];
        let others = [format!("{count} node{plural}"), format!("any {name}")];
        forms.into_iter().chain(others).chain(kinds).find(|form| {
            let words: Vec<&str> = form.split(' ').collect();
            whom::read(&words, &self.cast).is_ok_and(|found| found.as_ref() == Some(target))
        })
    }
}

/// Replaces the random sides of a partition by those of the injection with this index.
fn with_sides(fault: &Fault, index: usize, record: &Record) -> Fault {
    let mut fault = fault.clone();
    if let Fault::Partition { shape: shape @ (PartitionShape::Halves | PartitionShape::Minority), .. } =
        &mut fault
        && let Some(sides) = record.parted.iter().find(|sides| sides.fault == index)
        && sides.groups.len() > 1
        && sides.groups.iter().all(|side| side.len() <= NAMED_MAX)
    {
        let names = |side: &Vec<Peer>| {
            side.iter()
                .copied()
                .collect::<BTreeSet<_>>()
                .into_iter()
                .map(|node| record.name_of(node))
                .collect()
        };
        *shape = PartitionShape::Groups(sides.groups.iter().map(names).collect());
    }
    fault
}

fn joined(Head { verb, whom, shape, amount }: &Head, times: &str) -> String {
    [verb, whom.as_str(), shape, amount, times]
        .into_iter()
        .filter(|part| !part.is_empty())
        .collect::<Vec<_>>()
        .join(" ")
}

fn times(planned: &PlannedFault) -> Option<String> {
    let mut text = match &planned.when {
        Trigger::At(at) => format!("at {at}"),
        Trigger::Every { gap, from, until } => {
            let start = match gap {
                _ if *from == SimDuration::ZERO => String::new(),
                Distribution::Fixed(gap) => format!(" from {}", from.saturating_add(*gap)),
                _ => format!(" from {from}"),
            };
            let end = until.map_or(String::new(), |until| format!(" until {until}"));
            format!("every {}{start}{end}", distributions::in_words(gap)?)
        }
        _ => return None,
    };
    match &planned.duration {
        Some(duration) => text += &format!(" for {}", distributions::in_words(duration)?),
        None if matches!(planned.when, Trigger::Every { .. }) && !planned.fault.is_momentary() => {
            text += &format!(" {LASTING}");
        }
        None => {}
    }
    Some(text)
}

/// Returns a fault as RON on one line, without its defaults.
pub(in super::super) fn long_form(fault: &PlannedFault) -> String {
    let mut root = Node::of(fault, SourceSpan { source: 0, start: 0, end: 0 });
    for path in crate::syntax::write::fields(&root) {
        let shorter = crate::syntax::write::without(&root, &path);
        if read_node::<PlannedFault>(&shorter).as_ref() == Some(fault) {
            root = shorter;
        }
    }
    on_one_line(&root)
}

/// Replaces each of the scenario's faults in its tree by its line, if it has one.
pub(in crate::format::short_forms) fn contract(scenario: &Scenario, root: &mut Node) {
    let Some(Node { kind: Kind::List(items), .. }) = root.field_mut("faults") else { return };
    let lines = FaultLines::of(scenario);
    for item in items {
        if let Some(line) = read_node(item).and_then(|fault| lines.line(&fault)) {
            item.kind = Kind::Text(line);
        }
    }
}
