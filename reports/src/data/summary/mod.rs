//! Summarizes a run as one sentence, a few key moments, and the steps that the interactive player moves between.
//!
//! Pages, the terminal and the player all show this summary; none of them selects events itself. The causes of a
//! violation are not part of it: the player gets those from `squall diagnose`'s story.

mod moments;
mod replies;
mod sentence;
pub(crate) mod stalls;
mod steps;

use serde::Serialize;
use sim_core::__private::{FaultKind, Injection, Record, Recording, Roles};
use sim_core::{Peer, Time};

use crate::data::Run;
use crate::data::lanes::end_ns;
use crate::data::partitions::isolated_nodes;
use crate::draw::text::split_camel_case;

pub(crate) use steps::{Step, outcome_words, peer_code, steps, violated_at};

/// A short summary of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Story {
    /// The whole run in a sentence or two.
    pub sentence: String,
    /// Key moments, in time order.
    pub moments: Vec<Moment>,
}

/// A notable event in a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Moment {
    pub at: Time,
    /// Short description of the event.
    pub text: String,
    /// Category: `violation`, `operation`, `fault`, `heal`, `leader`, `answer` or `mark`.
    pub kind: &'static str,
}

/// Summarizes a run. `recording` supplies the times of marks (named events that the model reports), which the record
/// lacks.
#[must_use]
pub fn story(run: &Run<'_>, recording: Option<&Recording>) -> Story {
    Story { sentence: sentence::sentence(run), moments: moments::moments(run, recording) }
}

/// Formats a list of peers: `n0, n1 and n2`. A long list ends in "and N more".
fn names(record: &Record, peers: &[Peer]) -> String {
    format_list(peers, |peer| record.name_of(*peer))
}

fn format_list(peers: &[Peer], name: impl Fn(&Peer) -> String) -> String {
    const SHOWN: usize = 4;
    let mut all: Vec<String> = peers.iter().take(SHOWN).map(name).collect();
    if peers.len() > SHOWN {
        all.truncate(SHOWN - 1);
        all.push(format!("{} more", peers.len() + 1 - SHOWN));
    }
    match all.split_last() {
        Some((last, [])) => last.clone(),
        Some((last, rest)) => format!("{} and {last}", rest.join(", ")),
        None => String::new(),
    }
}

/// Returns the node's role at time `at`, if only one node at a time should hold that role, such as leader.
fn exclusive_role(record: &Record, node: Peer, at: Time) -> Option<&str> {
    let before = record.statuses.iter().take_while(|change| change.at <= at);
    let role = before.filter(|change| change.node == node).last()?.role.as_str();
    Roles::of(record).class_of(role).is_exclusive().then_some(role)
}

/// Describes the start of a fault: `the leader n4 is cut off`, `n1 crashes`.
fn describe_fault(record: &Record, index: usize, fault: &Injection) -> String {
    let titled = |peer: &Peer| match exclusive_role(record, *peer, fault.at) {
        Some(role) => format!("the {role} {}", record.name_of(*peer)),
        None => record.name_of(*peer),
    };
    let subject = |peers: &[Peer]| format_list(peers, titled);
    let verb = |one: &str, many: &str| if fault.targets.len() == 1 { one.to_string() } else { many.into() };
    if let Some([one, other]) = equal_sides(record, index) {
        let is = if one.len() == 1 { "is" } else { "are" };
        return format!("{} {is} cut off from {}", subject(&one), subject(&other));
    }
    let cut = isolated_nodes(record, end_ns(record)).into_iter().find(|cut| cut.fault == index);
    if let Some(cut) = cut.filter(|cut| !cut.nodes.is_empty()) {
        let nodes: Vec<Peer> = cut.nodes.iter().map(|node| Peer::node(*node as u32)).collect();
        let is = if nodes.len() == 1 { "is" } else { "are" };
        return format!("{} {is} cut off", subject(&nodes));
    }
    if let Some(clients) = isolated_clients(record, index) {
        let is = if clients.len() == 1 { "is" } else { "are" };
        return format!("{} {is} cut off", names(record, &clients));
    }
    match (&fault.fault, fault.targets.is_empty()) {
        (FaultKind::Crash, false) => format!("{} {}", subject(&fault.targets), verb("crashes", "crash")),
        (FaultKind::Pause, false) => format!("{} {} paused", subject(&fault.targets), verb("is", "are")),
        (FaultKind::Slow, false) => format!("{} {} slow", subject(&fault.targets), verb("is", "are")),
        (FaultKind::Errors, false) => {
            format!("{} {} errors", subject(&fault.targets), verb("returns", "return"))
        }
        // A one-way partition isolates no node, so use the fault's own description.
        (FaultKind::Partition, false) if fault.description().len() <= DETAIL_MAX => {
            fault.description().into_owned()
        }
        (FaultKind::Restart, false) => format!("{} {}", subject(&fault.targets), verb("restarts", "restart")),
        (FaultKind::Drop, _) => format!("{} is lost", fault.description()),
        (FaultKind::Delay, _) if fault.until == Some(fault.at) => format!("{} is late", fault.description()),
        (FaultKind::Deliver, _) => format!("{} is sent with a latency set by hand", fault.description()),
        (FaultKind::Timeout, _) => format!("the {} fires early", fault.description()),
        (FaultKind::Duplicate, _) if fault.until == Some(fault.at) => {
            format!("{} comes twice", fault.description())
        }
        (FaultKind::ClockForward, false) => format!("the clock of {} jumps forward", subject(&fault.targets)),
        (FaultKind::ClockBack, false) => format!("the clock of {} jumps back", subject(&fault.targets)),
        (other, false) => {
            format!("{} on {}", split_camel_case(other.name()).to_lowercase(), subject(&fault.targets))
        }
        (other, true) if fault.description().is_empty() => split_camel_case(other.name()).to_lowercase(),
        (other, true) => {
            format!("{}: {}", split_camel_case(other.name()).to_lowercase(), fault.description())
        }
    }
}

/// If a partition separates only clients from the cluster, returns those clients.
fn isolated_clients(record: &Record, index: usize) -> Option<Vec<Peer>> {
    let parted = record.parted.iter().find(|parted| parted.fault == index)?;
    let (clients, others): (Vec<_>, Vec<_>) =
        parted.groups.iter().partition(|group| group.iter().all(|peer| peer.is_client()));
    let clients: Vec<Peer> = clients.into_iter().flatten().copied().collect();
    (others.len() == 1 && !clients.is_empty()).then_some(clients)
}

/// If a partition has exactly two sides of equal size, returns their nodes. Neither side is then the minority.
fn equal_sides(record: &Record, index: usize) -> Option<[Vec<Peer>; 2]> {
    let parted = record.parted.iter().find(|parted| parted.fault == index)?;
    let nodes =
        |group: &Vec<Peer>| group.iter().copied().filter(|peer| !peer.is_client()).collect::<Vec<_>>();
    let sides: [Vec<Peer>; 2] = parted.groups.iter().map(nodes).collect::<Vec<_>>().try_into().ok()?;
    (!sides[0].is_empty() && sides[0].len() == sides[1].len()).then_some(sides)
}

/// Maximum length in bytes of a fault's `detail` text for use in a key moment.
const DETAIL_MAX: usize = 80;

/// Describes the end of a fault: `n1 starts again`, `partition ends`.
fn describe_fault_end(record: &Record, fault: &Injection) -> String {
    match (&fault.fault, fault.targets.as_slice()) {
        (FaultKind::Crash, [one]) => format!("{} starts again", record.name_of(*one)),
        (FaultKind::Crash, many) if !many.is_empty() => format!("{} start again", names(record, many)),
        (FaultKind::Slow, _) => "slowness ends".to_string(),
        _ => format!("{} ends", split_camel_case(fault.fault.name()).to_lowercase()),
    }
}
