//! Gives the items of the checklist their moments and their lengths.

use scenarios::format::schema::Scenario;
use sim_core::faults::intervention::Change;
use sim_core::faults::{Fault, PlannedFault, Trigger, TriggerCondition};
use sim_core::{Crash, Distribution, PartitionShape, Rng, SimDuration, Target};

use super::{Action, GroupAction, Item, Length, LinkAction};
use crate::hunt::draws::{duration, rounded};
use crate::hunt::faults::aims::Aims;
use crate::hunt::faults::stretch::stretch;
use crate::hunt::permissions::{KILL, POWER_LOSS, Permissions};
use crate::hunt::settings::Fixed;
use crate::hunt::survey::{Activity, Occasion, Survey};
use crate::hunt::system::{System, ends_by_itself, faults_from, hop};
use crate::hunt::trial::Trial;

/// A long fault outlasts the usual timeout of 30 s, if the nodes hide theirs. It outlasts no timer beyond the maximum.
const HIDDEN_TIMEOUT: SimDuration = SimDuration::secs(35);
const LONG_MAX: SimDuration = SimDuration::secs(70);
/// Maximum number of kills in a row.
const FLAPS_MAX: u64 = 12;

pub struct Placer<'a> {
    pub system: System,
    pub survey: &'a Survey,
    pub permissions: &'a Permissions,
    pub aims: &'a Aims,
    pub fixed: &'a Fixed,
    /// The length of the fault phase, before any stretch.
    pub span: SimDuration,
}

impl Placer<'_> {
    /// Adds each item at an occasion of the surveyed run. With `overlaps`, each follows the one before at once instead.
    pub fn place_all(&self, items: &[Item], overlaps: bool, trial: &mut Trial, rng: &mut Rng) {
        let mut placed = Vec::from_iter(items.iter().map(|item| (item, self.occasion(item, rng))));
        placed.sort_by_key(|(_, occasion)| occasion.map(|occasion| occasion.at));
        let (from, end) = (faults_from(&trial.scenario), trial.scenario.run.duration);
        let mut next = None;
        for (item, occasion) in placed {
            let own = occasion
                .map_or_else(|| from + rounded(self.span.times(0.5 * rng.unit())), |occasion| occasion.at);
            let shift =
                if ends_by_itself(&trial.scenario) { 0 } else { trial.scenario.run.duration.0 - end.0 };
            let at = match next {
                Some(next) if overlaps => next,
                _ => (own + SimDuration(shift)).max(next.unwrap_or_default()),
            };
            let length = self.place(item, occasion, at, trial, rng);
            let gap = if overlaps && rng.chance(0.5) {
                length.times(rng.unit())
            } else {
                length + self.length(Length::Brief, rng)
            };
            next = Some(at + gap);
        }
    }

    /// Adds an item at a given time. The run stays the same until then.
    pub fn place_at(&self, item: &Item, at: SimDuration, trial: &mut Trial, rng: &mut Rng) {
        // The number of a message holds only in the surveyed run.
        let occasion = self.occasion(item, rng).map(|occasion| Occasion { number: 0, ..occasion });
        self.place(item, occasion, at + SimDuration(1), trial, rng);
    }

    fn occasion(&self, item: &Item, rng: &mut Rng) -> Option<Occasion> {
        let is_wanted = |peer, activity| match &item.action {
            Action::Group(group, action) if action.needs_sync() && self.survey.syncs(group) => {
                self.survey.group(peer) == group && activity == Activity::Syncs
            }
            Action::Group(group, _) => self.survey.group(peer) == group,
            Action::Link(link, _) => self.survey.link(peer, activity).as_ref() == Some(link),
            Action::KillAtLine(_) => false,
        };
        self.survey.draw(&is_wanted, rng)
    }

    /// Returns the length of the fault.
    fn place(
        &self,
        item: &Item,
        occasion: Option<Occasion>,
        at: SimDuration,
        trial: &mut Trial,
        rng: &mut Rng,
    ) -> SimDuration {
        let wanted = match item.action {
            Action::Group(_, GroupAction::Flap) => self.length(Length::Middle, rng).times(3.0),
            _ => self.length(item.length, rng),
        };
        let scenario = &mut trial.scenario;
        let at = at.min(SimDuration(scenario.run.duration.0.saturating_sub(1)));
        self.make_time(&item.action, (at, wanted), scenario);
        let length = wanted.min(SimDuration(scenario.run.duration.0 - at.0));
        match (&item.action, occasion) {
            (Action::Group(group, action), _) => {
                let node = occasion.map(|occasion| self.survey.name(occasion.peer));
                let one =
                    node.map_or_else(|| Target::OneOf(vec![group.clone()]), |node| Target::Nodes(vec![node]));
                let target =
                    if let GroupAction::All(_) = action { Target::Group(group.clone()) } else { one };
                let wait = if rng.chance(0.6) {
                    SimDuration::ZERO
                } else {
                    rounded(hop(scenario).times(2.0 * rng.unit()))
                };
                let at = match action {
                    // It must be in force when the sync begins.
                    GroupAction::Other(_) if action.needs_sync() => SimDuration(at.0.saturating_sub(1)),
                    _ => (at + wait + SimDuration(1))
                        .min(SimDuration(scenario.run.duration.0 - length.0).max(at)),
                };
                let end = scenario.run.duration;
                let mut lines = self.on_group(action, target, (at, length), hop(scenario), rng);
                lines.retain(|line| !matches!(line.when, Trigger::At(at) if at > end));
                lines.into_iter().for_each(|line| trial.add_fault(line));
            }
            (Action::Link(_, action), Some(occasion)) => self.on_link(*action, occasion, (at, length), trial),
            (Action::Link(..), None) => {}
            (Action::KillAtLine(line), _) => {
                let (event, from) = (TriggerCondition::Logs(line.clone()), faults_from(scenario));
                let when = Trigger::On { event, after: SimDuration::ZERO, skip: 0, times: 1, from };
                trial.add_fault(PlannedFault::new(when, Target::Cause, KILL).lasting(length));
            }
        }
        length
    }

    /// Lengthens the fault phase, so that the load goes on after a fault.
    fn make_time(&self, action: &Action, (at, length): (SimDuration, SimDuration), scenario: &mut Scenario) {
        if ends_by_itself(scenario) {
            stretch(scenario, self.fixed, at, length.times(2.0) + SimDuration::secs(1));
        } else if length > self.span.times(0.25) || at + length > scenario.run.duration {
            // After a silence, TCP waits up to as long again.
            let is_silent = matches!(
                action,
                Action::Group(
                    _,
                    GroupAction::One(Fault::Partition { .. } | Fault::Crash(Crash::LoseUnsynced))
                )
            );
            let factor = if is_silent && self.system.has_sockets() { 2.0 } else { 1.0 };
            stretch(scenario, self.fixed, at, length.times(factor));
        }
    }

    fn on_group(
        &self,
        action: &GroupAction,
        target: Target,
        (at, length): (SimDuration, SimDuration),
        hop: SimDuration,
        rng: &mut Rng,
    ) -> Vec<PlannedFault> {
        let once = |fault: Fault| PlannedFault::new(Trigger::At(at), target.clone(), fault).lasting(length);
        match action {
            GroupAction::One(fault) | GroupAction::All(fault) => vec![once(fault.clone())],
            GroupAction::Slow => {
                vec![PlannedFault { duration: None, ..once(Fault::Delay(Distribution::Fixed(length))) }]
            }
            GroupAction::CrashAtSync => vec![once(POWER_LOSS)],
            GroupAction::CrashTwice => {
                let life = self.length(if rng.chance(0.6) { Length::Brief } else { Length::Middle }, rng);
                let when =
                    Trigger::On { event: TriggerCondition::Boots, after: life, skip: 0, times: 1, from: at };
                vec![
                    once(if rng.chance(0.5) { KILL } else { POWER_LOSS }),
                    PlannedFault { when, ..once(POWER_LOSS) },
                ]
            }
            GroupAction::Interrupted => {
                let mut groups = self.permissions.groups.iter().filter(|group| group.may_be(&target));
                let may_stop = groups.all(|group| group.survives(&Fault::Restart));
                let stop = if may_stop && rng.chance(0.75) { POWER_LOSS } else { Fault::Pause };
                vec![once(stop), self.interruption(at + length, hop, rng)]
            }
            GroupAction::Flap => {
                let gap =
                    rounded(SimDuration(length.0 / (2 + rng.below(FLAPS_MAX - 1)))).max(SimDuration::ms(1));
                let first = once(if rng.chance(0.5) { KILL } else { POWER_LOSS })
                    .lasting(rounded(gap.times(0.1 + 0.4 * rng.unit())));
                let when = Trigger::Every {
                    gap: Distribution::Fixed(gap),
                    from: at,
                    until: Some(at + length.max(gap)),
                };
                vec![first.clone(), PlannedFault { when, ..first }]
            }
            GroupAction::Other(line) => {
                // The crash must hit the same node.
                let target = if matches!(line.target, Target::OneOf(_)) { &target } else { &line.target };
                let mut own = PlannedFault {
                    target: target.clone(),
                    min_running: line.min_running,
                    ..once(line.fault.clone())
                };
                own.duration = own.duration.filter(|_| !line.fault.is_momentary());
                // Only a new start shows what a failed sync or damage has done.
                let is_latent = own.fault.destroys_data() || matches!(own.fault, Fault::SyncFails(_));
                let crash = PlannedFault {
                    when: Trigger::At(at + length),
                    target: target.clone(),
                    ..once(POWER_LOSS)
                };
                [own].into_iter().chain(is_latent.then_some(crash)).collect()
            }
        }
    }

    /// Generates a fault that comes a few messages after a node is back.
    fn interruption(&self, back: SimDuration, hop: SimDuration, rng: &mut Rng) -> PlannedFault {
        let hop = hop.max(SimDuration::us(100));
        let when = Trigger::At(back + duration(hop.times(0.5), hop.times(32.0), rng));
        let has_network = self.permissions.groups.iter().any(|group| self.survey.has_peers(&group.name));
        let fault = if rng.chance(0.75) || !has_network {
            POWER_LOSS
        } else {
            Fault::partition(PartitionShape::Isolate)
        };
        PlannedFault::new(when, Target::One, fault).lasting(self.length(Length::Brief, rng).times(4.0))
    }

    fn on_link(
        &self,
        action: LinkAction,
        occasion: Occasion,
        (at, length): (SimDuration, SimDuration),
        trial: &mut Trial,
    ) {
        let Activity::Sends { to, kind, .. } = occasion.activity else {
            unreachable!("a link has only messages")
        };
        let (from, to) = (self.survey.name(occasion.peer), self.survey.name(to));
        let is_stream = self.system.is_stream(kind);
        let network = &trial.scenario.network;
        let may_overtake = !network.link.in_order && network.topology.is_none();
        if !is_stream && may_overtake && occasion.number > 0 {
            let (kind, number) = (kind.into(), occasion.number);
            return trial.add_change(match action {
                LinkAction::Hold | LinkAction::HoldEach => {
                    Change::Delay { from, to, kind, number, by: length }
                }
                LinkAction::Break => Change::Drop { from, to, kind, number },
                LinkAction::Repeat => Change::Duplicate { from, to, kind, number, after: length },
            });
        }
        let [has_sender, has_receiver] = [&from, &to].map(|node| self.permissions.group_of(node).is_some());
        let (node, fault) = match action {
            LinkAction::Break if is_stream => (to, Fault::Reset { from: Some(from) }),
            _ if is_stream && has_receiver && self.system == System::Servers => {
                (to, Fault::Hold { from: Some(from), port: None })
            }
            _ if has_sender && has_receiver && (is_stream || action == LinkAction::Break) => {
                (from, Fault::partition(PartitionShape::Outbound))
            }
            _ => (if has_sender { from } else { to }, Fault::Delay(Distribution::Fixed(length))),
        };
        let is_reset = matches!(fault, Fault::Reset { .. });
        let at = SimDuration(at.0.saturating_sub(1));
        let mut line = PlannedFault::new(Trigger::At(at), Target::Nodes(vec![node]), fault);
        if action == LinkAction::HoldEach {
            let gap =
                Distribution::Exponential { mean: rounded(length.times(0.5)).max(SimDuration::ms(100)) };
            line.when =
                Trigger::Every { gap, from: trial.repeats.max(faults_from(&trial.scenario)), until: None };
        }
        // A reset waits for its data.
        trial.add_fault(if is_reset { line } else { line.lasting(length) });
    }

    fn length(&self, length: Length, rng: &mut Rng) -> SimDuration {
        // A timer is up to twice as long as its rounded length.
        let timeout = self.aims.longest_timer(LONG_MAX.times(0.5)).times(2.2);
        let long = if self.system.hides_timers() {
            timeout.clamp(HIDDEN_TIMEOUT, LONG_MAX)
        } else {
            timeout.clamp(self.span.times(0.5), self.span.times(4.0))
        };
        let scale = long.min(HIDDEN_TIMEOUT).max(SimDuration::ms(1));
        match length {
            Length::Brief => duration(scale.times(1.0 / 1024.0), scale.times(1.0 / 48.0), rng),
            Length::Middle => duration(scale.times(1.0 / 48.0), scale.times(0.4), rng),
            Length::Long => rounded(long),
        }
    }
}
