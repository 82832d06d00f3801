//! The groups of a system, and the faults that each must survive.
//!
//! Most programs keep their data in memory, and many servers in the operating system's cache. So a process must survive a
//! kill or a power loss only if its scenario says so. A model must survive both. Torn writes, failed syncs and full disks are
//! permitted where the scenario has them.

use scenarios::format::schema::Scenario;
use sim_core::faults::{Fault, PlannedFault, Trigger, TriggerCondition};
use sim_core::records::Record;
use sim_core::{Crash, Distribution, Peer, SimDuration, Target};

use super::system::System;

/// Number of times that one trigger restarts a server, and the mean time between two. A program starts faster.
pub(super) const RESTARTS_MAX: u32 = 3;
const RESTART_GAP_MIN: SimDuration = SimDuration::secs(3);
/// A fault that skips this many events is meant only as a permission.
const SKIP_ALL: u32 = 100_000;

pub(super) const KILL: Fault = Fault::Crash(Crash::KeepAll);
pub(super) const POWER_LOSS: Fault = Fault::Crash(Crash::LoseUnsynced);
const TORN_WRITE: Fault = Fault::Crash(Crash::Torn);
/// The ways to stop a node, from the mildest. A group that survives one survives those before it.
pub(super) const STOPS: [Fault; 4] = [Fault::Restart, KILL, POWER_LOSS, TORN_WRITE];

/// A group that faults can reach.
#[derive(Debug)]
pub(super) struct Group {
    pub(super) name: String,
    pub(super) nodes: Vec<String>,
    /// The number of [`STOPS`] that it survives.
    stops: usize,
    /// The number of nodes that each of the scenario's kills in this group leaves running.
    min_running: Option<u32>,
    /// Faults of the disk, and commands. Their triggers mean nothing.
    pub(super) others: Vec<PlannedFault>,
}

#[derive(Debug)]
pub(super) struct Permissions {
    system: System,
    pub(super) groups: Vec<Group>,
}

impl Group {
    pub(super) fn survives(&self, stop: &Fault) -> bool {
        STOPS[..self.stops].contains(stop)
    }

    /// Returns whether a target may choose a node of this group.
    pub(super) fn may_be(&self, target: &Target) -> bool {
        match target.pool() {
            Target::Nodes(nodes) => nodes.iter().any(|node| self.nodes.contains(node)),
            Target::Group(name) => *name == self.name,
            Target::OneOf(names) => names.contains(&self.name),
            _ => true,
        }
    }

    /// Permits a fault that the group lists.
    fn list(&mut self, fault: &Fault) {
        if let Some(rank) = rank(fault) {
            self.stops = self.stops.max(rank);
            return;
        }
        // Damage to further nodes could destroy all copies.
        let target = if fault.destroys_data() {
            Target::Nodes(self.nodes[..1].to_vec())
        } else {
            Target::OneOf(vec![self.name.clone()])
        };
        self.others.push(PlannedFault::new(Trigger::At(SimDuration::ZERO), target, fault.clone()));
    }

    /// Permits a fault that the scenario aims at the group.
    fn imply(&mut self, line: &PlannedFault, system: System) {
        let target = match &line.target {
            Target::Nodes(nodes) => {
                Target::Nodes(nodes.iter().filter(|node| self.nodes.contains(node)).cloned().collect())
            }
            Target::All | Target::Group(_) => Target::Group(self.name.clone()),
            Target::Role(_) | Target::NotRole(_) | Target::Zone(_) | Target::Among(..) => line.target.clone(),
            _ => Target::OneOf(vec![self.name.clone()]),
        };
        match &line.fault {
            // A program's files are real, so it loses none.
            Fault::Crash(Crash::LoseUnsynced | Crash::Torn) if system != System::Programs => {
                self.list(&line.fault)
            }
            Fault::Crash(_) | Fault::Restart => self.list(&KILL),
            _ if system == System::Programs => {}
            Fault::SyncFails(_) | Fault::DiskFull | Fault::Run(_) if line.target != Target::Cause => {
                self.others.push(PlannedFault { target, ..line.clone() })
            }
            _ if system != System::Servers => {}
            Fault::BitFlips(_) | Fault::Truncate(_) | Fault::Misdirect(_)
                if matches!(line.target, Target::Nodes(_)) && line.min_running == 0 =>
            {
                self.others.push(PlannedFault { target, ..line.clone() });
            }
            _ => {}
        }
    }
}

impl Permissions {
    /// `record` is that of the scenario's own run.
    pub(super) fn of(scenario: &Scenario, record: &Record) -> Permissions {
        let system = System::of(scenario);
        let exposed = scenario.model.user_nodes() as u32..record.own_nodes().min(record.nodes.len() as u32);
        let nodes = Vec::from_iter(exposed.map(Peer::node));
        let mut groups = Vec::new();
        for members in nodes.chunk_by(|a, b| record.group_of(*a) == record.group_of(*b)) {
            let mut group = Group {
                name: record.group_of(members[0]).into(),
                nodes: members.iter().map(|node| record.name_of(*node)).collect(),
                stops: 0,
                min_running: None,
                others: Vec::new(),
            };
            let lines = scenario.faults.iter().enumerate();
            let aimed = lines.filter(|(index, line)| {
                members.iter().any(|node| is_aimed_at(*node, (*index, line), record))
            });
            let kills =
                aimed.clone().filter(|(_, line)| matches!(line.fault, Fault::Crash(_) | Fault::Restart));
            group.min_running = kills.map(|(_, line)| line.min_running).min();
            match scenario.model.external().map(|model| model.survives(&group.name)) {
                Some(Some(listed)) => listed.iter().for_each(|fault| group.list(fault)),
                Some(None) => aimed.for_each(|(_, line)| group.imply(line, system)),
                None if members[0].index() as u32 + record.lasting_nodes >= record.own_nodes() => {}
                None => {
                    group.list(&POWER_LOSS);
                    aimed.for_each(|(_, line)| group.imply(line, system));
                }
            }
            groups.push(group);
        }
        Permissions { system, groups }
    }

    pub(super) fn has_kills(&self) -> bool {
        self.groups.iter().any(|group| group.survives(&KILL))
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = &String> {
        self.groups.iter().flat_map(|group| &group.nodes)
    }

    pub(super) fn group_of(&self, node: &str) -> Option<&Group> {
        self.groups.iter().find(|group| group.nodes.iter().any(|own| own == node))
    }

    /// Makes a stop of processes milder, or aims it at fewer nodes, until it is permitted. At last it is a pause.
    /// A power loss also tears writes where it may.
    pub(super) fn fit(&self, line: &mut PlannedFault) {
        let Some(rank) = rank(&line.fault) else { return };
        if !self.system.is_costly() {
            let crashed = self.groups.iter().filter(|group| group.may_be(&line.target) && group.stops > 0);
            if line.fault == POWER_LOSS
                && crashed.map(|group| group.survives(&TORN_WRITE)).min() == Some(true)
            {
                line.fault = TORN_WRITE;
            }
            return;
        }
        let stops = if line.fault == POWER_LOSS { &STOPS[..] } else { &STOPS[..rank] };
        let permitted =
            stops.iter().rev().find_map(|stop| Some((stop.clone(), self.narrowed(&line.target, stop)?)));
        let Some((stop, target)) = permitted else {
            line.fault = Fault::Pause;
            return;
        };
        line.min_running = self
            .groups
            .iter()
            .filter(|group| group.may_be(&target))
            .filter_map(|group| group.min_running)
            .max()
            .unwrap_or(0);
        (line.fault, line.target) = (stop, target);
        match &mut line.when {
            Trigger::On { times, .. } if self.system == System::Programs => {
                *times = (4 * RESTARTS_MAX).min(*times)
            }
            Trigger::On { times, .. } => *times = RESTARTS_MAX.min(*times),
            Trigger::Every { gap: Distribution::Exponential { mean }, .. } => {
                *mean = RESTART_GAP_MIN.max(*mean)
            }
            _ => {}
        }
    }

    /// Returns a target like `target`, among the groups that survive `stop`.
    fn narrowed(&self, target: &Target, stop: &Fault) -> Option<Target> {
        let open = Vec::from_iter(self.groups.iter().filter(|group| group.survives(stop)));
        let names = Vec::from_iter(open.iter().map(|group| group.name.clone()));
        let nodes = Vec::from_iter(open.iter().flat_map(|group| group.nodes.clone()));
        match target {
            _ if open.is_empty() => None,
            _ if open.len() == self.groups.len() => Some(target.clone()),
            Target::All => Some(Target::Nodes(nodes)),
            Target::Nodes(own) => own.iter().all(|node| nodes.contains(node)).then(|| target.clone()),
            Target::Group(own) => names.contains(own).then(|| target.clone()),
            Target::OneOf(own) => own.iter().all(|name| names.contains(name)).then(|| target.clone()),
            _ => Some(Target::OneOf(names)),
        }
    }
}

/// Returns the position of a fault among the [`STOPS`], from 1.
fn rank(fault: &Fault) -> Option<usize> {
    STOPS.iter().position(|stop| stop == fault).map(|index| index + 1)
}

/// Returns whether the scenario's fault at `index` is meant for `node`.
fn is_aimed_at(node: Peer, (index, line): (usize, &PlannedFault), record: &Record) -> bool {
    use TriggerCondition::{Becomes, Logs, Mark};
    let group = record.group_of(node);
    let place = record.nodes[node.index()].place.as_str();
    match line.target.pool() {
        Target::Nodes(names) => names.contains(&record.name_of(node)),
        Target::Group(name) => name == group,
        Target::OneOf(names) => names.iter().any(|name| name == group),
        Target::Zone(zone) => place == zone || place.split('/').next() == Some(zone),
        Target::Role(role) | Target::NotRole(role) if let Some((scope, _)) = role.rsplit_once('/') => {
            scope == group
        }
        Target::Role(role) => {
            record.statuses.iter().any(|status| status.node == node && status.role == *role)
        }
        Target::Cause | Target::Latest => {
            let is_only_group =
                (0..record.own_nodes()).all(|other| record.group_of(Peer::node(other)) == group);
            let mut injections = record.faults.iter().filter(|fault| fault.line == index).peekable();
            // A fault that has not fired says nothing about a group, unless it waits for an event that any node has.
            let is_general = match &line.when {
                Trigger::On { event: TriggerCondition::Boots | TriggerCondition::Crashes, .. } => true,
                Trigger::On { event: Logs(_) | Mark(_) | Becomes(_), .. } | Trigger::InOrder { .. } => false,
                Trigger::On { skip, .. } => *skip >= SKIP_ALL,
                _ => true,
            };
            is_only_group
                || is_general && injections.peek().is_none()
                || injections.any(|fault| fault.targets.contains(&node))
        }
        _ => true,
    }
}
