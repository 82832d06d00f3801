//! Tells where an acknowledged value is lost: who had it and went down, who never had it, and the hop that it never took.

use std::collections::BTreeSet;

use sim_core::__private::counted;
use sim_core::{Peer, Time};

use super::journey::Journey;
use super::log::{NONE, What};
use super::routes::{Hop, hops};
use super::story::{Part, Story, times};
use crate::debug::explanation::steps;

/// How the end of a process affects a value that the node has received. The most telling comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Harm {
    /// The node has confirmed the value at this send, and has not handled it.
    Confirmed(usize),
    /// A timer that the node set on receipt, at this event, is pending.
    Working(usize),
    /// The node's attempts to pass the value on have all been lost.
    Sending,
    Unsynced,
    Unknown,
}

impl Story<'_> {
    /// Adds the reasons for which a value is missing. Returns the time after which faults no longer matter.
    pub(super) fn tell_loss(&mut self, journey: &Journey) -> Time {
        let (log, hops) = (self.log, hops(self.log));
        let is_ok = log.record.history.entries[journey.trail.operation].is_ok();
        let reply = journey.trail.chain.iter().copied().find(|link| log[*link].what == What::Reply);
        if let Some(reply) = reply.filter(|_| is_ok) {
            self.tell_empty_acknowledgement(journey, reply);
            self.tell_early_acknowledgement(journey, reply, &hops);
        }
        if !is_ok {
            let marks = journey.arrivals.iter().filter_map(|arrival| log.effects(*arrival, What::Mark).pop());
            for mark in log.by_name(&marks.collect::<Vec<_>>()).iter().take(2) {
                self.tell_marks_of(Part::Cause, mark.first);
            }
        }
        let skipped = self.tell_skip(journey);
        let replaced = self.tell_successors(journey);
        let harmed = self.tell_holders_down(journey);
        let last = skipped.max(replaced).max(harmed);
        if last.is_none() && is_ok {
            self.tell_last_holder(journey);
        }
        self.tell_missing_hop(journey, &hops);
        log[last.max(journey.trail.events.last().copied()).unwrap_or(0)].at
    }

    /// Adds a consumer that confirms the position of a record that it has never received. Returns the confirmation.
    fn tell_skip(&mut self, journey: &Journey) -> Option<usize> {
        let log = self.log;
        let &send = journey.confirmations.first()?;
        let node = log[send].who;
        if journey.arrivals.iter().any(|arrival| log.group(log[*arrival].who) == log.group(node)) {
            return None;
        }
        let text = format!(
            "{} skips {}: at {} it confirms a later position with {}, although no node of its group has received it",
            self.name(node),
            journey.name,
            self.at(send),
            self.quote(send)
        );
        self.add(Part::Cause, send, text, log.result(send).as_slice());
        let marks = log.select(journey.trail.events[0]..send, &|event| {
            event.what == What::Mark && event.who == node && self.is_rare(event.name)
        });
        log.by_name(&marks).iter().rev().take(2).for_each(|mark| self.tell_marks_of(Part::Cause, mark.last));
        Some(send)
    }

    /// Adds that a node acknowledges a retry without any work, and how the earlier attempts ended.
    fn tell_empty_acknowledgement(&mut self, journey: &Journey, reply: usize) {
        let log = self.log;
        let Some(request) = log.cause(reply).filter(|handler| log[*handler].what == What::Request) else {
            return;
        };
        let earlier =
            journey.trail.select(log, &|event| event.what == What::Reply && event.who == log[reply].who);
        let Some(&earlier) = earlier.iter().rfind(|other| **other < reply) else { return };
        if !log.effects(request, What::Send).is_empty() {
            return;
        }
        let marks = log.effects(request, What::Mark);
        let marks =
            if marks.is_empty() { String::new() } else { format!(" reports {},", self.quote_names(&marks)) };
        let text = format!(
            "at {}, {} receives a retry of {},{marks} acknowledges it at once, and sends it to no node",
            self.at(request),
            self.who(request),
            self.call(journey.trail.operation),
        );
        self.add(Part::Cause, request, text, &[request]);
        let mut marks = journey.trail.select(log, &|event| event.what == What::Mark);
        marks.retain(|mark| *mark < earlier);
        let reports = log.by_name(&marks);
        let reports: Vec<String> = reports
            .iter()
            .take(2)
            .map(|tally| format!("{} {}", self.they(&tally.whos, "report"), self.quote(tally.first)))
            .collect();
        let after =
            if reports.is_empty() { String::new() } else { format!(", after {}", reports.join(" and ")) };
        let text = format!(
            "at {}, {} answers the earlier attempt with {}{after}",
            self.at(earlier),
            self.who(earlier),
            self.quote(earlier)
        );
        self.add(Part::Cause, earlier, text, &[]);
    }

    /// Adds that a value is acknowledged before it has reached a second node of a group that replicates values.
    fn tell_early_acknowledgement(&mut self, journey: &Journey, reply: usize, hops: &[Hop]) {
        let log = self.log;
        let holders: BTreeSet<Peer> = journey
            .arrivals
            .iter()
            .filter(|arrival| **arrival < reply)
            .map(|arrival| log[*arrival].who)
            .collect();
        let replicates =
            |node: Peer| hops.iter().any(|hop| (hop.key.0, hop.key.1) == (log.group(node), log.group(node)));
        let handlers = journey
            .trail
            .chain
            .iter()
            .filter(|link| matches!(log[**link].what, What::Request | What::Message));
        let is_alone = |handler: &&usize| {
            let node = log[**handler].who;
            holders.contains(&node) && replicates(node) && log.siblings(node).is_disjoint(&holders)
        };
        let Some(&handler) = handlers.into_iter().find(is_alone) else { return };
        let (node, siblings) = (log[handler].who, log.siblings(log[handler].who));
        let down: BTreeSet<Peer> =
            siblings.iter().copied().filter(|other| log.is_down(*other, log[reply].at)).collect();
        let is_at_once = log.cause(reply) == Some(handler) && log[handler].what == What::Request;
        let text = format!(
            "{} is acknowledged at {}{}, while {} has the only copy: it has not reached {}{}",
            journey.name,
            self.at(reply),
            if is_at_once { ", in the step that receives it" } else { "" },
            self.name(node),
            self.names(&siblings),
            match down.len() {
                0 => String::new(),
                count if count == siblings.len() && count > 1 => ", which are down".into(),
                _ => format!(". {} down", self.they_are(&down)),
            }
        );
        self.add(Part::Cause, reply, text, &[handler]);
    }

    /// Classifies the end of a process at `down`, after the node received the value at `arrival`.
    fn harm(&self, journey: &Journey, arrival: usize, down: usize) -> Harm {
        let (log, node) = (self.log, self.log[arrival].who);
        let sent: Vec<usize> = journey
            .sends
            .iter()
            .copied()
            .filter(|send| (arrival..down).contains(send) && log[*send].who == node)
            .collect();

        let is_handled = journey.done.iter().any(|done| log[*done].who == node);
        let is_consumer = log.cause(arrival).is_some_and(|send| log.has_range(send));
        let is_pending = |arm: &usize| {
            log.result(*arm).is_none()
                && log[*arm].at.0.saturating_add(log[*arm].number.cast_unsigned()) > log[down].at.0
        };
        let is_synced = log
            .find(arrival..down, &|event| {
                event.what == What::Synced
                    && event.who == node
                    && event.cause != NONE
                    && event.cause as usize > arrival
            })
            .is_some();
        if let Some(confirmed) =
            sent.iter().find(|send| is_consumer && !is_handled && journey.confirmations.contains(send))
        {
            Harm::Confirmed(*confirmed)
        } else if let Some(arm) = log.effects(arrival, What::Arm).into_iter().find(|arm| {
            sent.is_empty() && is_pending(arm) && !log[*arm].name.is_empty() && self.starts_work(arrival)
        }) {
            Harm::Working(arm)
        } else if !sent.is_empty() && sent.iter().all(|send| log.arrival(*send).is_none()) {
            Harm::Sending
        } else if !is_synced && self.loses_unsynced(down) {
            Harm::Unsynced
        } else {
            Harm::Unknown
        }
    }

    /// Adds the nodes that go down with the value and do not receive it again. Returns the last such event.
    fn tell_holders_down(&mut self, journey: &Journey) -> Option<usize> {
        let log = self.log;
        let mut harmed: Vec<(Harm, usize, usize)> = Vec::new();
        for holder in log.by_node(&journey.arrivals) {
            let node = log[holder.last].who;
            // A node that only redirects the client never holds the value.
            let is_holder = log[holder.last].what == What::Message
                || journey.sends.iter().any(|send| log[*send].who == node)
                || journey.trail.chain.contains(&holder.last);
            if let Some(down) = log
                .find(log.after(holder.last), &|event| event.what == What::Down && event.who == node)
                .filter(|_| is_holder)
            {
                harmed.push((self.harm(journey, holder.last, down), holder.last, down));
            }
        }
        let &(harm, arrival, down) = harmed.iter().min()?;
        let alike: BTreeSet<usize> = harmed
            .iter()
            .filter(|other| other.0 == harm && (harm == Harm::Unknown || log[other.2].at == log[down].at))
            .map(|other| other.2)
            .collect();
        let text = self.describe_harm(journey, (harm, arrival, down), &alike);
        self.add(Part::Cause, down, text, &[arrival]);
        alike.last().copied()
    }

    /// Describes the end of a process at `down`, and the ends at `alike` that harm the value in the same way.
    fn describe_harm(
        &self,
        journey: &Journey,
        (harm, arrival, down): (Harm, usize, usize),
        alike: &BTreeSet<usize>,
    ) -> String {
        let log = self.log;
        let nodes: BTreeSet<Peer> = alike.iter().map(|down| log[*down].who).collect();
        let (name, node, at) = (&journey.name, self.who(down), self.at(down));
        let is_resent = journey.sends.iter().any(|send| *send > down);
        let never =
            if is_resent { String::new() } else { format!(". No node sends it again{}", self.so_far()) };
        match harm {
            Harm::Confirmed(send) => format!(
                "{node} receives {name} at {}, and confirms it with {} at {} before it has handled it. \
                 It goes down at {at}, still without having handled it{never}",
                self.at(arrival),
                self.quote(send),
                self.at(send)
            ),
            Harm::Working(arm) => format!(
                "{} delivers {name} to {node} at {}. That node sets the timer {} and goes down at {at}, before the timer \
 fires and before it has passed the value on{never}",
                self.peer(arrival),
                self.at(arrival),
                self.quote(arm)
            ),
            Harm::Sending => {
                let count = journey
                    .sends
                    .iter()
                    .filter(|send| **send < down && log[**send].who == log[down].who)
                    .count();
                format!(
                    "{node} tries to pass {name} on {}, and each message is lost. It goes down at {at}{never}",
                    times(count as u64)
                )
            }
            Harm::Unsynced => format!(
                "{} power at {at}, without a completed sync since {name} arrived there at {}{never}",
                self.they(&nodes, "lose"),
                self.at(arrival)
            ),
            Harm::Unknown if alike.len() == 1 => {
                let is_passed = journey.sends.iter().any(|send| log[*send].who == log[down].who);
                format!(
                    "{node} receives {name} from {} at {}, and goes down at {at}{}{}",
                    self.peer(arrival),
                    self.at(arrival),
                    if is_passed { "" } else { " before it has passed it on" },
                    if is_resent { ". It does not receive it again" } else { &never }
                )
            }
            Harm::Unknown => {
                let each: Vec<String> =
                    alike.iter().map(|down| format!("{} at {}", self.who(*down), self.at(*down))).collect();
                let each = steps::names(&each);
                format!("nodes that have received {name} go down, and do not receive it again: {each}")
            }
        }
    }

    /// Adds the first hop that most values take and this one does not.
    fn tell_missing_hop(&mut self, journey: &Journey, hops: &[Hop]) {
        let log = self.log;
        let taken = |hop: &Hop| {
            journey.sends.iter().any(|send| log.hop(*send) == hop.key && log.arrival(*send).is_some())
        };
        let reached =
            |group: u32| journey.arrivals.iter().any(|arrival| log.group(log[*arrival].who) == group);
        let inflow = |group: u32| {
            hops.iter()
                .filter(|hop| !hop.has_ranges && (hop.key.1 == group || hop.key.0 == group))
                .map(|hop| hop.sends.len())
                .max()
        };
        let is_usual = |hop: &&Hop| {
            !hop.has_ranges
                && hop.key.0 != hop.key.1
                && hop.sends.len() * 3 >= inflow(hop.key.0).unwrap_or(0).max(9)
        };
        let Some(hop) = hops.iter().filter(is_usual).find(|hop| reached(hop.key.0) && !taken(hop)) else {
            return;
        };
        let firsts: Vec<usize> = hop.sends.values().map(|sends| sends.first).collect();
        let Some(all) = log.summary(&firsts) else { return };
        let text = format!(
            "{} never gets from {} to {}{}. Messages like {} carry {} that way",
            journey.name,
            self.names(&all.whos),
            self.names(&all.peers),
            self.so_far(),
            self.quote(hop.first()),
            counted(all.count, "other")
        );
        let position = journey.arrivals.last().copied().unwrap_or(journey.trail.events[0]);
        self.add(if self.causes() < 2 { Part::Cause } else { Part::Detail }, position, text, &[]);
    }

    /// Adds the last node that receives the value, with the marks that it reports on receipt.
    fn tell_last_holder(&mut self, journey: &Journey) {
        let log = self.log;
        let Some(&arrival) = journey.arrivals.last().filter(|arrival| log[**arrival].what == What::Message)
        else {
            return;
        };
        let marks = log.effects(arrival, What::Mark);
        let marks =
            if marks.is_empty() { String::new() } else { format!(" reports {},", self.quote_names(&marks)) };
        let answer = log.answer(arrival).map_or_else(String::new, |answer| {
            let acknowledges = journey.trail.chain.contains(&answer)
                && log.record.history.entries[journey.trail.operation].is_ok();
            let effect = if acknowledges { ", which makes the operation succeed" } else { "" };
            format!(" answers {}{effect},", self.quote(answer))
        });
        let text = format!(
            "{} is the last node to receive {}, at {}: it{marks}{answer}{} passes it to no node{}",
            self.who(arrival),
            journey.name,
            self.at(arrival),
            if marks.is_empty() && answer.is_empty() { "" } else { " and" },
            self.so_far()
        );
        self.add(Part::Cause, arrival, text, &[arrival]);
        // The node that gives up on the value may be a few answers further.
        let onward = |handler: &usize| log.arrival(*log.effects(*handler, What::Send).first()?);
        let mut handlers = std::iter::successors(Some(arrival), onward).skip(1).take(3);
        let mark = handlers.find_map(|handler| log.effects(handler, What::Mark).pop());
        mark.into_iter().for_each(|mark| self.tell_marks_of(Part::Cause, mark));
    }

    /// Returns whether messages like the one at `arrival` lead, after a timer, to a message that carries a value.
    fn starts_work(&self, arrival: usize) -> bool {
        let log = self.log;
        let origin = |send: usize| {
            let timer = log.cause(send).filter(|handler| log[*handler].what == What::Timer)?;
            log.cause(log.cause(timer)?)
        };
        let kind = |message: usize| (log.group(log[message].who), log[message].name);
        log.cargo.iter().filter_map(|(send, _)| origin(*send)).any(|message| kind(message) == kind(arrival))
    }
}
