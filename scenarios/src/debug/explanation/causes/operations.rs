//! Facts about the subject's operations: a request that was executed twice, clocks that disagree, and concurrent writes.

use sim_core::__private::duration;
use sim_core::{ClockConfig, Time};

use super::proof;
use crate::debug::explanation::explainer::Explainer;
use crate::debug::explanation::handling::Handling;
use crate::debug::explanation::index::{Event, Line};
use crate::debug::explanation::steps::at;

use crate::format::schema::Scenario;

impl<'a> Explainer<'a> {
    /// Adds that nodes accepted two attempts of a write, if the failure needs retries.
    pub(super) fn add_repeated_request(&mut self) {
        let is_repeated = |(index, handling): &&(usize, Handling<'_>)| {
            let replies = handling.accepted.iter().filter(|(_, reply)| reply.is_some()).count();
            let shows = replies > 1 || handling.accepted.len() > 1 && self.subject.repeated == Some(*index);
            // A write that took effect twice does not explain why a read misses it.
            shows && self.subject.missed != Some(*index) && !handling.entry.operation.call.is_read_only()
        };
        let repeated = self
            .handlings
            .iter()
            .filter(is_repeated)
            .max_by_key(|(index, _)| self.subject.repeated == Some(*index));
        let Some((_, write)) = repeated else { return };
        let [(first, reply), .., (again, second_reply)] = write.accepted[..] else { return };
        let once = |scenario: &mut Scenario| {
            scenario
                .clients
                .iter_mut()
                .filter(|group| !group.retry.is_absent())
                .for_each(|group| group.retry.attempts = 1);
        };
        // The old value of a retry can replace a newer one only if it arrives after that.
        let newer = self.handling(self.subject.missed).and_then(|newer| newer.request);
        if newer.is_some_and(|newer| !(first.id..again.id).contains(&newer.id)) {
            return;
        }
        let Some(proof) = proof(self.trials.with(Time::ZERO, &once), "Without retries") else { return };
        let unanswered = match reply {
            Some(reply) if self.run.fate(reply).is_none() => {
                "acknowledges it, but the reply does not arrive in time"
            }
            Some(_) => "acknowledges it late",
            None => "does not answer",
        };
        let ending = if second_reply.is_some() { " and acknowledges it" } else { "" };
        let text = format!(
            "{} sends {} twice. {} gets it at {} and {unanswered}. {} gets the retry at {}{ending}.{proof}",
            write.client,
            write.call,
            first.who,
            at(first.at),
            again.who,
            at(again.at)
        );
        self.add_mechanism(again, text, &[first, write.end]);
    }

    /// Adds that the nodes that served two operations disagree about the time, if the failure needs wrong clocks.
    pub(super) fn add_clock_error(&mut self) {
        let error = |request: &Line| {
            if let Event::Request { clock_error_ns, .. } = request.event { clock_error_ns } else { 0 }
        };
        let Some(write) = self.handling(self.subject.missed) else { return };
        let Some(other) = self.handling(self.subject.origin).or(self.handling(self.subject.read)) else {
            return;
        };
        let (Some(own), Some(theirs)) = (write.request, other.request) else { return };
        let ahead_ns = error(theirs).saturating_sub(error(own));
        // Only an error that reverses the order of the two requests is a candidate.
        let apart_ns = own.at.0.wrapping_sub(theirs.at.0) as i64;
        if ahead_ns.signum() != apart_ns.signum() || ahead_ns.unsigned_abs() <= apart_ns.unsigned_abs() {
            return;
        }
        let trials = self.trials;
        let steps: Vec<usize> = (0..self.record.faults.len())
            .filter(|index| trials.planned(*index).is_some_and(super::faults::changes_clock))
            .collect();
        let correct = |scenario: &mut Scenario| {
            scenario.cluster.clock =
                ClockConfig { uncertainty: scenario.cluster.clock.uncertainty, ..ClockConfig::default() };
            trials.remove(scenario, &steps);
        };
        let Some(proof) = proof(trials.with(Time::ZERO, &correct), "With correct clocks") else { return };
        let (side, truly, seemingly) =
            if ahead_ns > 0 { ("behind", "after", "earlier") } else { ("ahead of", "before", "later") };
        let text = format!(
            "The clock of {} is {} {side} that of {}. {0} gets {} {} {truly} {2} gets {}, but by their clocks it is {seemingly}.{proof}",
            own.who,
            duration(ahead_ns.unsigned_abs() as f64),
            theirs.who,
            write.call,
            duration(apart_ns.unsigned_abs() as f64),
            other.call
        );
        self.add_mechanism(own, text, &[theirs]);
    }

    /// Adds that the missed write was concurrent with the one that replaced it.
    pub(super) fn add_concurrent_writes(&mut self) {
        let (Some(lost), Some(kept)) =
            (self.handling(self.subject.missed), self.handling(self.subject.origin))
        else {
            return;
        };
        // A read that overlaps with either write may return either value.
        let is_settled = self
            .handling(self.subject.read)
            .is_some_and(|read| read.entry.invoked > lost.entry.completed.max(kept.entry.completed));
        let overlaps = is_settled
            && !self.is_explained
            && lost.entry.invoked < kept.entry.completed
            && kept.entry.invoked < lost.entry.completed;
        let Some(request) = kept.request.filter(|_| overlaps && lost.entry.is_ok() && kept.entry.is_ok())
        else {
            return;
        };
        let text = format!(
            "{} of {} and {} of {} are concurrent at {}: each begins before the other ends. Both are acknowledged, but a later read returns only the second.",
            lost.call,
            lost.client,
            kept.call,
            kept.client,
            at(request.at)
        );
        self.add_mechanism(request, text, lost.request.as_slice());
    }
}
