//! Classifies the faults, interventions and clients that a viewer has added as a puzzle's moves, and words them.

use sim_core::clients::ClientConfig;
use sim_core::faults::intervention::Change;
use sim_core::faults::{Fault, PlannedFault, Trigger};
use sim_core::{Crash, Distribution, Load, PartitionShape, Routing, SimDuration, Target};

use crate::format::schema::Scenario;
use crate::format::schema::teaching::Move;
use crate::runner::driver;
use crate::runner::probe::Requests;

/// A list of a scenario that a viewer can append to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum List {
    Faults,
    Changes,
    Clients,
}

/// One item that a viewer has appended.
pub(super) struct Addition {
    pub list: List,
    /// The change as a command, without its time: "Crash n1".
    pub text: String,
    /// The moves that it can count as. Empty if it is none.
    pub moves: Vec<Move>,
    /// True if it only ends a fault that the viewer has added.
    pub is_free: bool,
    /// The time at which it takes effect, if the scenario states one.
    pub at: Option<SimDuration>,
    /// The ID of the fault that it adds or ends.
    pub fault: Option<u32>,
}

impl Addition {
    fn new(list: List, text: String, moves: &[Move]) -> Addition {
        Addition { list, text, moves: moves.to_vec(), is_free: false, at: None, fault: None }
    }
}

/// Returns the items that `scenario` has beyond `base`: faults, then interventions, then clients.
pub(super) fn additions(base: &Scenario, scenario: &Scenario) -> Vec<Addition> {
    let nodes = driver::names(scenario, scenario.model.get());
    let ids = scenario.fault_ids();
    let mut all = Vec::new();
    for (planned, id) in scenario.faults.iter().zip(&ids).skip(base.faults.len()) {
        all.push(Addition { fault: Some(*id), ..fault(planned, &nodes) });
    }
    let changes = scenario.interventions.iter().skip(base.interventions.len());
    all.extend(changes.map(|own| change(own, scenario, &ids, base.faults.len())));
    let mut requests = Requests::after(scenario, &base.clients);
    for added in scenario.clients.iter().skip(base.clients.len()) {
        all.push(client(added, &requests, &nodes));
        requests.push(added.clone());
    }
    all
}

fn fault(planned: &PlannedFault, nodes: &[String]) -> Addition {
    let targets = if let Target::Nodes(names) = &planned.target { names.as_slice() } else { &[] };
    let is_whole = |shape: &PartitionShape| planned.fault == Fault::partition(shape.clone());
    let (text, moves) = match (&planned.fault, targets) {
        (Fault::Crash(Crash::LoseUnsynced), [node]) => (format!("Crash {node}"), vec![Move::Crash]),
        (Fault::Restart, [node]) => (format!("Restart {node}"), vec![Move::Crash]),
        (Fault::Pause, [node]) => (format!("Pause {node}"), vec![Move::Pause]),
        (Fault::Partition { shape: shape @ PartitionShape::Isolate, .. }, [_, ..]) if is_whole(shape) => {
            (format!("Cut {} off from the other nodes", targets.join(", ")), vec![Move::Partition])
        }
        (Fault::Partition { shape: shape @ PartitionShape::Groups(groups), .. }, _) if is_whole(shape) => {
            split(groups, nodes)
        }
        (other, []) => (format!("Inject the fault {}", other.name()), Vec::new()),
        (other, _) => (format!("Inject the fault {} into {}", other.name(), targets.join(", ")), Vec::new()),
    };
    let at = if let Trigger::At(at) = planned.when { Some(at) } else { None };
    let plain = PlannedFault {
        id: planned.id,
        duration: planned.duration.clone().filter(|length| matches!(length, Distribution::Fixed(_))),
        ..PlannedFault::new(planned.when.clone(), planned.target.clone(), planned.fault.clone())
    };
    let is_plain = at.is_some() && *planned == plain;
    Addition { at, ..Addition::new(List::Faults, text, if is_plain { &moves } else { &[] }) }
}

/// Words and classifies a partition into named groups. With two nodes, it can be both a cut and a partition.
fn split(groups: &[Vec<String>], nodes: &[String]) -> (String, Vec<Move>) {
    let holds_all = nodes.iter().all(|node| groups.iter().flatten().any(|name| name == node));
    let mut moves = Vec::from_iter((groups.len() == 2 && holds_all).then_some(Move::Partition));
    if let [one, other] = groups
        && let ([one], [other]) = (one.as_slice(), other.as_slice())
    {
        moves.push(Move::Cut);
        return (format!("Cut the link between {one} and {other}"), moves);
    }
    let sides: Vec<String> = groups.iter().map(|group| group.join(", ")).collect();
    (format!("Split {}", sides.join(" from ")), moves)
}

/// `ids` are those of the scenario's faults, and `own_from` is the index of the viewer's first fault.
fn change(change: &Change, scenario: &Scenario, ids: &[u32], own_from: usize) -> Addition {
    let addition = |text, moves: &[Move]| Addition::new(List::Changes, text, moves);
    match change {
        Change::Drop { from, to, kind, number }
        | Change::Delay { from, to, kind, number, .. }
        | Change::Deliver { from, to, kind, number, .. }
        | Change::Duplicate { from, to, kind, number, .. } => {
            let terminology = scenario.model.get().terminology();
            let label = terminology.labels().find(|(own, _)| own == kind).map_or(kind.as_str(), |own| own.1);
            let text = format!("{} the {} {label} from {from} to {to}", change.name(), ordinal(*number));
            match change {
                Change::Drop { .. } => addition(text, &[Move::Drop]),
                Change::Delay { by, .. } => addition(format!("{text} by {by}"), &[Move::Delay]),
                _ => addition(text, &[]),
            }
        }
        Change::Timeout { node, at } => {
            Addition { at: Some(*at), ..addition(format!("Time {node} out"), &[Move::Timeout]) }
        }
        Change::End { fault, at } => {
            // The first fault with this id, so that a viewer's fault cannot borrow the id of the scenario's.
            let index = ids.iter().position(|id| id == fault);
            let text = index.map_or_else(|| change.to_string(), |index| ending(&scenario.faults[index]));
            let is_free = index.is_some_and(|index| index >= own_from);
            Addition { is_free, at: Some(*at), fault: Some(*fault), ..addition(text, &[Move::Heal]) }
        }
        Change::Reseed { from, .. } => Addition { at: Some(*from), ..addition(change.to_string(), &[]) },
    }
}

/// Words the early end of a fault.
fn ending(planned: &PlannedFault) -> String {
    let targets = match &planned.target {
        Target::Nodes(names) => names.join(", "),
        _ => "the node".into(),
    };
    match &planned.fault {
        Fault::Crash(_) => format!("Start {targets}"),
        Fault::Pause => format!("Resume {targets}"),
        Fault::Partition { shape: PartitionShape::Groups(groups), .. } if groups.concat().len() == 2 => {
            format!("Mend the link between {}", groups.concat().join(" and "))
        }
        Fault::Partition { .. } => "Heal the partition".into(),
        other => format!("End the fault {}", other.name()),
    }
}

/// A client is a read or a write only if it is exactly the client that this request adds to `before`.
fn client(client: &ClientConfig, before: &Requests<'_>, nodes: &[String]) -> Addition {
    let request = || {
        let Load::Script(steps) = &client.load else { return None };
        let (Routing::Node(index) | Routing::StickyFrom(index)) = client.routing else { return None };
        let (at, node) = (steps.first()?.at, nodes.get(index as usize)?);
        let line = before.override_of(client).ok()?;
        let is = |word: &str| before.override_for(&format!("{at} {node} {word}")).as_ref() == Ok(&line);
        // A service has the same client for a read and for a write.
        let kinds = [("read", Move::Read), ("write", Move::Write)];
        let (words, moves): (Vec<&str>, Vec<Move>) = kinds.into_iter().filter(|(word, _)| is(word)).unzip();
        let word = match words.as_slice() {
            [word] => word,
            [] if !is("") => return None,
            _ => "request",
        };
        Some(Addition {
            at: Some(at),
            ..Addition::new(List::Clients, format!("Send a {word} to {node}"), &moves)
        })
    };
    request().unwrap_or_else(|| Addition {
        at: Some(client.start),
        ..Addition::new(List::Clients, "Add a group of clients".into(), &[])
    })
}

fn ordinal(number: u64) -> String {
    let suffix = match (number % 10, number % 100) {
        (_, 11..=13) => "th",
        (1, _) => "st",
        (2, _) => "nd",
        (3, _) => "rd",
        _ => "th",
    };
    format!("{number}{suffix}")
}
