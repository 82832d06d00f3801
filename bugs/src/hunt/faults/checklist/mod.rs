//! The faults that a person would try first: one list for each group, and one for each link between groups.

mod placing;

use std::collections::VecDeque;

use sim_core::faults::{Fault, PlannedFault};
use sim_core::{PartitionShape, Rng};

use super::aims::Aims;
use crate::hunt::draws::one_of;
use crate::hunt::permissions::{Group, KILL, POWER_LOSS, Permissions};
use crate::hunt::survey::{CLIENTS, Link, Survey};
use crate::hunt::system::System;
pub use placing::Placer;

/// Maximum number of items in one run.
const ITEMS_MAX: usize = 4;
/// Maximum number of lines of the logs with an item.
const LINES_MAX: usize = 4;

#[derive(Clone, Debug, PartialEq)]
pub(in crate::hunt) struct Item {
    action: Action,
    length: Length,
}

#[derive(Clone, Debug, PartialEq)]
enum Action {
    Group(String, GroupAction),
    Link(Link, LinkAction),
    /// Kills the server that logs a line with this template.
    KillAtLine(String),
}

#[derive(Clone, Debug, PartialEq)]
enum GroupAction {
    One(Fault),
    All(Fault),
    CrashAtSync,
    /// The same, and a power loss soon after the recovery.
    CrashTwice,
    /// Stops one node, and disturbs it or another while it catches up.
    Interrupted,
    /// Kills one node several times in a row.
    Flap,
    /// Delays the messages of one node for the rest of the fault phase.
    Slow,
    /// One of [`Group::others`].
    Other(Box<PlannedFault>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LinkAction {
    Hold,
    /// Holds one connection of a server after another, so that retries and later requests overtake them.
    HoldEach,
    /// Resets a connection, or drops a message.
    Break,
    /// Delivers a message again later.
    Repeat,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Length {
    Brief,
    /// About as long as one of the timeouts.
    Middle,
    /// Longer than all timeouts.
    Long,
}

#[derive(Debug)]
pub(in crate::hunt) struct Checklist {
    items: Vec<Item>,
    /// The items of each run that the first pass still needs.
    pub(in crate::hunt) pending: VecDeque<Vec<Item>>,
}

impl Item {
    pub(in crate::hunt) fn brief(self) -> Item {
        Item { length: Length::Brief, ..self }
    }
}

impl GroupAction {
    fn needs_sync(&self) -> bool {
        match self {
            GroupAction::Other(line) => matches!(line.fault, Fault::SyncFails(_) | Fault::DiskFull),
            _ => matches!(self, GroupAction::CrashAtSync | GroupAction::CrashTwice),
        }
    }
}

impl Checklist {
    pub(in crate::hunt) fn new(
        system: System,
        permissions: &Permissions,
        survey: &Survey,
        aims: &Aims,
    ) -> Checklist {
        let lines = aims.lines().take(if permissions.has_kills() { LINES_MAX } else { 0 });
        let items = Vec::from_iter(
            lines.map(|line| Item { action: Action::KillAtLine(line.clone()), length: Length::Brief }),
        );
        let mut checklist =
            Checklist { pending: items.chunks(ITEMS_MAX).map(<[Item]>::to_vec).collect(), items };
        checklist.extend(system, permissions, survey);
        checklist
    }

    /// Adds the items that a survey shows for the first time.
    pub(in crate::hunt) fn extend(&mut self, system: System, permissions: &Permissions, survey: &Survey) {
        let mut items = Vec::from_iter(permissions.groups.iter().flat_map(|group| of_group(group, survey)));
        items.extend(survey.links().into_iter().flat_map(|link| of_link(link, system, permissions)));
        items.retain(|item| !self.items.contains(item));
        Rng::from_key(survey.seed).shuffle(&mut items);
        let (long, brief): (Vec<Item>, Vec<Item>) =
            items.iter().cloned().partition(|item| item.length == Length::Long);
        let together = if system.is_costly() { ITEMS_MAX } else { 1 };
        self.pending.extend(brief.chunks(together).chain(long.chunks(1)).map(<[Item]>::to_vec));
        self.items.extend(items);
    }

    pub(in crate::hunt) fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    /// Draws the items of a run after the first pass.
    pub(in crate::hunt) fn draw(&self, rng: &mut Rng) -> Vec<Item> {
        // A recovery is short, so it takes many tries to hit one.
        if rng.chance(0.4) {
            let is_recovery =
                |item: &&Item| matches!(item.action, Action::Group(_, GroupAction::Interrupted));
            let recoveries = Vec::from_iter(self.items.iter().filter(is_recovery));
            return (1..ITEMS_MAX).filter_map(|_| one_of(&recoveries, rng).copied().cloned()).collect();
        }
        (0..=rng.below(ITEMS_MAX as u64)).filter_map(|_| self.draw_one(&|_| true, rng)).collect()
    }

    /// Draws an item for a group that `is_wanted` accepts, or for one of its links, with a new length.
    pub(in crate::hunt) fn draw_one(&self, is_wanted: &dyn Fn(&str) -> bool, rng: &mut Rng) -> Option<Item> {
        let wanted = Vec::from_iter(self.items.iter().filter(|item| match &item.action {
            Action::Group(group, _) => is_wanted(group),
            Action::Link(link, _) => is_wanted(&link.from) || is_wanted(&link.to),
            // `chaos` goes on with these.
            Action::KillAtLine(_) => false,
        }));
        let item = *one_of(&wanted, rng)?;
        // A long fault makes its run expensive.
        let length = if rng.chance(if item.length == Length::Long { 0.8 } else { 0.2 }) {
            Length::Middle
        } else {
            item.length
        };
        Some(Item { length, ..item.clone() })
    }
}

fn of_group(group: &Group, survey: &Survey) -> Vec<Item> {
    let mut items = Vec::new();
    let mut add =
        |action, length| items.push(Item { action: Action::Group(group.name.clone(), action), length });
    let stops = [KILL, POWER_LOSS].into_iter().filter(|stop| group.survives(stop));
    let partition = survey.has_peers(&group.name).then(|| Fault::partition(PartitionShape::Isolate));
    for fault in [Fault::Pause].into_iter().chain(partition).chain(stops) {
        add(GroupAction::One(fault.clone()), Length::Brief);
        add(GroupAction::One(fault), Length::Long);
    }
    if survey.has_links(&group.name) {
        add(GroupAction::Slow, Length::Brief);
    }
    add(GroupAction::Interrupted, Length::Middle);
    if group.survives(&Fault::Restart) {
        add(GroupAction::One(Fault::Restart), Length::Brief);
        add(GroupAction::One(Fault::Restart), Length::Long);
        add(GroupAction::Flap, Length::Brief);
    }
    if group.survives(&KILL) && survey.syncs(&group.name) {
        add(GroupAction::CrashAtSync, Length::Brief);
        add(GroupAction::CrashTwice, Length::Brief);
    }
    if group.survives(&Fault::Restart) && (group.nodes.len() > 1 || !group.survives(&KILL)) {
        add(GroupAction::All(POWER_LOSS), Length::Brief);
        add(GroupAction::All(KILL), Length::Long);
    }
    for line in &group.others {
        add(GroupAction::Other(Box::new(line.clone())), Length::Brief);
    }
    items
}

fn of_link(link: Link, system: System, permissions: &Permissions) -> Vec<Item> {
    let is_exposed = |name: &str| permissions.groups.iter().any(|group| group.name == name);
    let ends = [&link.from, &link.to];
    let is_inner = ends.iter().all(|end| is_exposed(end));
    let is_open = match system {
        // The client of a server runs on its node.
        System::Servers => ends.iter().any(|end| is_exposed(end)) && ends.iter().all(|end| *end != CLIENTS),
        // Maelstrom's clients get every message, and at once.
        System::Programs => ends.iter().all(|end| *end != CLIENTS),
        _ => ends.iter().any(|end| is_exposed(end)),
    };
    // Two clients of an async test never crash, so they need not reconnect.
    let may_break = system == System::Servers
        || permissions.groups.iter().any(|group| ends.contains(&&group.name) && group.survives(&KILL));
    let actions = [
        (LinkAction::Hold, Length::Brief, is_open),
        (LinkAction::Hold, Length::Long, is_open),
        (
            LinkAction::HoldEach,
            Length::Middle,
            is_open && system == System::Servers && link.is_stream && is_exposed(&link.to),
        ),
        (LinkAction::Break, Length::Brief, is_open && (!link.is_stream || is_exposed(&link.to) && may_break)),
        (LinkAction::Repeat, Length::Middle, is_inner && !system.has_sockets()),
    ];
    let possible = actions.into_iter().filter(|(.., is_possible)| *is_possible);
    possible.map(|(action, length, _)| Item { action: Action::Link(link.clone(), action), length }).collect()
}
