//! Tells where slow operations, and the slow work for a value, spend their time.

use sim_core::__private::{counted, whole};
use sim_core::{Peer, SimDuration, Time};

use super::journey::Journey;
use super::log::{Cargo, What, largest, median};
use super::operations::share;
use super::repetition::Known;
use super::story::{Part, Story, span, times};
use super::trail::Trail;
use crate::debug::explanation::steps;

impl Story<'_> {
    /// Adds the story of slow operations. Returns the interval in which faults matter.
    pub(super) fn tell_slowness(&mut self, slow: &[usize]) -> (Time, Time) {
        let (log, entries) = (self.log, &self.log.record.history.entries);
        let (trails, routine) = (self.trails(slow), self.routine_marks(slow));
        let gaps: Vec<(usize, usize)> = trails.iter().filter_map(|trail| trail.longest_gap(log)).collect();
        let starts: Vec<usize> = gaps.iter().map(|gap| gap.0).collect();
        let place = |start: usize| match log[start].what {
            What::Send | What::Attempt | What::Reply => log.hop(start),
            What::Drop(_) => (log.group(log[start].peer), log.group(log[start].who), "lost"),
            What::Sync => (log.group(log[start].who), 0, "sync"),
            _ => (log.group(log[start].who), 0, ""),
        };
        let mut known = Known::default();
        for kind in largest(log.tally(&starts, &place), 1) {
            known.nodes.extend(&kind.whos);
            let own = gaps.iter().filter(|gap| place(gap.0) == place(kind.first));
            let length = median(own.map(|(from, until)| log[*until].at.since(log[*from].at).0).collect());
            let usual = entries
                .iter()
                .filter(|entry| entry.is_ok())
                .map(|entry| entry.completed.since(entry.invoked).0);
            let (name, whos, peers) =
                (steps::quoted(log[kind.first].name), self.names(&kind.whos), self.names(&kind.peers));
            let place = match log[kind.first].what {
                What::Send | What::Attempt | What::Reply => {
                    format!("for the message {name} from {whos} to be handled by {peers}")
                }
                What::Drop(_) => format!("after the message {name} from {peers} to {whos} is lost"),
                What::Sync => format!("for a sync at {whos}"),
                _ => format!("at {whos}"),
            };
            let text = format!(
                "in {}, the longest wait is {place}: {} in the median. The median operation takes {} in all",
                share(kind.count, trails.len(), slow.len(), "slow operation"),
                span(SimDuration(length)),
                span(SimDuration(median(usual.collect()))),
            );
            self.add(Part::Cause, kind.first, text, &[]);
            if let Some(trail) =
                trails.iter().find(|trail| trail.longest_gap(log).is_some_and(|gap| gap.0 == kind.first))
            {
                self.tell_round_trips(trail);
                self.tell_example(trail, &routine);
            }
        }
        let range = log.between(self.subject.onset, self.subject.until);
        self.tell_overload(&range, &known);
        self.tell_losses(Part::Detail, &range);
        (entries[slow[0]].invoked, self.subject.until)
    }

    /// Adds the most frequent hop of an operation in which no single wait takes a third of the time.
    fn tell_round_trips(&mut self, trail: &Trail) {
        let log = self.log;
        let (begin, end) = (trail.events[0], trail.events[trail.events.len() - 1]);
        let longest = trail.longest_gap(log).map_or(0, |(from, until)| log[until].at.since(log[from].at).0);
        let sends = trail.select(log, &|event| matches!(event.what, What::Send | What::Attempt));
        let hop = largest(log.tally(&sends, &|send| log.hop(send)), 1).pop();
        if let Some(hop) = hop.filter(|hop| hop.count > 3 && longest * 3 < log[end].at.since(log[begin].at).0)
        {
            let text = format!(
                "no single wait dominates the {} of {}: {} {} to {} {}, over {}",
                self.gap(begin, end),
                self.call(trail.operation),
                self.they(&hop.whos, "send"),
                steps::quoted(log[hop.first].name),
                self.names(&hop.peers),
                times(hop.count),
                self.gap(hop.first, hop.last)
            );
            self.add(Part::Cause, hop.first, text, &[]);
        }
    }

    /// Adds where the value of an operation waits longest, and what the other nodes of that group do meanwhile. Returns
    /// the interval in which faults matter.
    pub(super) fn tell_slow_work(&mut self, operation: usize) -> (Time, Time) {
        let log = self.log;
        let Some(journey) = self.journey(operation) else { return (Time::ZERO, Time::NEVER) };
        let end = journey.done.first().copied().unwrap_or(log.events.len() - 1);
        let mut stops: Vec<usize> =
            journey.arrivals.iter().copied().filter(|arrival| *arrival < end).collect();
        stops.push(end);
        let longest = stops.windows(2).max_by_key(|pair| log[pair[1]].at.since(log[pair[0]].at));
        if let Some(&[from, until]) = longest {
            // The wait is at the node that passes the value on.
            let next =
                journey.sends.iter().copied().find(|send| log.arrival(*send) == Some(until)).unwrap_or(until);
            let node = log[next].who;
            let from =
                stops.iter().copied().rfind(|stop| *stop <= from && log[*stop].who == node).unwrap_or(from);
            self.tell_queue(&journey, node, from, next);
        }
        self.tell_outcome(operation, None);
        self.tell_hops(&journey);
        self.tell_overload(&log.between(self.subject.onset, log[end].at), &Known::default());
        (log[journey.trail.events[0]].at, log[end].at)
    }

    /// Adds that a value, which `node` received at `arrival`, waits until `next` passes it on.
    fn tell_queue(&mut self, journey: &Journey, node: Peer, arrival: usize, next: usize) {
        let log = self.log;
        let alike =
            log.select(arrival..next, &|event| event.what == log[next].what && event.name == log[next].name);
        let mut marks: Vec<usize> = alike.iter().copied().filter(|other| log[*other].who == node).collect();
        let mut text = format!(
            "{} waits {} at {}, from {} on",
            journey.name,
            self.gap(arrival, next),
            self.name(node),
            self.at(arrival)
        );
        let ahead = marks.len() as u64;
        marks.insert(0, arrival);
        marks.push(next);
        if let Some(pair) =
            marks.windows(2).max_by_key(|pair| log[pair[1]].at.since(log[pair[0]].at)).filter(|_| ahead > 0)
        {
            text += &format!(
                ". That node finishes {} first; one of them takes {}",
                counted(ahead, "other"),
                self.gap(pair[0], pair[1])
            );
        }
        self.add(Part::Cause, arrival, text, &[arrival]);
        let (siblings, kind) = (log.siblings(node), log[arrival].name);
        let brought = log.select(log.after(arrival).start..next, &|event| {
            event.what == What::Message && event.name == kind
        });
        let finish = |message: &usize| {
            let value = log.cargo_of(log.cause(*message)?).find(|cargo| matches!(cargo, Cargo::Value(_)))?;
            let later = &alike[alike.partition_point(|other| other < message)..];
            let done = later.iter().find(|other| {
                log[**other].who == log[*message].who && log.cargo_of(**other).any(|cargo| cargo == value)
            })?;
            Some(log[*done].at.since(log[*message].at).0)
        };
        let others: Vec<u64> = brought
            .iter()
            .filter(|message| siblings.contains(&log[**message].who))
            .filter_map(finish)
            .collect();
        if !others.is_empty() {
            let piled = brought.iter().filter(|message| log[**message].who == node).count() as u64;
            let text = format!(
                "meanwhile, {} {} later values, each in {} in the median. {} does not hand {} to them, and {} receives {} more",
                self.they(&siblings, "complete"),
                whole(others.len() as u64),
                span(SimDuration(median(others))),
                self.peer(arrival),
                journey.name,
                self.name(node),
                whole(piled),
            );
            self.add(Part::Cause, arrival, text, &[]);
        }
    }
}
