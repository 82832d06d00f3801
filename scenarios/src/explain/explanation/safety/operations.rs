//! A write is executed twice or late, clocks reverse two operations, or two writes are concurrent.

use checks::__private::findings::Kind;
use sim_core::__private::Fault;
use sim_core::{ClockConfig, SimDuration, Time};

use crate::explain::explanation::index::{Event, Line};
use crate::explain::explanation::phrases::{at, span};
use crate::explain::explanation::story::Story;
use crate::explain::explanation::trail::Trail;
use crate::explain::explanation::trials::{Tested, remove_faults};

impl<'a> Story<'a> {
    /// Adds that a message of the write which a read returns arrived after that write had ended and a newer one had begun.
    pub(super) fn add_late_write(&mut self) -> Option<()> {
        let (run, old, new) =
            (self.run, self.witness(self.subject.origin)?, self.witness(self.subject.missed)?);
        let (begin, newer, read) = (old.accepted.first()?.0, new.request?, self.witness(self.subject.read)?);
        // A process sends in its own time, so the trace does not link its messages to a request.
        let is_own = |line: &&Line| {
            line.is_send()
                && (old.carriers.contains(line)
                    || line.who == begin.who && run.scenario.model.external().is_some())
        };
        let mut sends = Vec::from_iter(run.between(begin, old.end).iter().filter(is_own));
        let value = old.entry.operation.call.value()?.to_string();
        sends.sort_by_key(|sent| {
            !sent.text.split(|letter: char| !letter.is_alphanumeric()).any(|word| word == value)
        });
        let (first, last, arrival) =
            sends.into_iter().filter(|sent| sent.text.contains(&value)).take(16).find_map(|first| {
                let is_copy =
                    |line: &&Line| line.is_send() && line.link() == first.link() && line.text == first.text;
                let (last, arrival) = run
                    .between(first, read.end)
                    .iter()
                    .filter(is_copy)
                    .find_map(|copy| Some((copy, run.arrival(copy)?)))?;
                let is_asked = read.lines.iter().any(|line| line.who == arrival.who)
                    || run.scenario.model.external().is_some();
                (arrival > old.end && arrival > new.end && newer > first && arrival < read.end && is_asked)
                    .then_some((first, last, arrival))
            })?;
        let tested = run.loss(first).map_or(Tested::NOT, |loss| self.blame(loss));
        let mut text = format!(
            "During {}, {} sends {first} to {} at {}{}",
            old.call,
            first.who,
            first.peer,
            at(first.at),
            run.if_lost(first)
        );
        text.extend((first != last).then(|| format!(". It sends the same again at {}", at(last.at))));
        text +=
            &format!(". It arrives at {}, after that write has ended at {}", at(arrival.at), at(old.end.at));
        text += &format!(" and the newer {} at {}", new.call, at(new.end.at));
        self.cause(Kind::LateMessage, text, &[arrival, first, last, old.end, new.end]).proven(&tested);
        Some(())
    }

    /// Adds that nodes accepted two attempts of a write, if the failure needs retries.
    pub(super) fn add_repeated_request(&mut self) -> Option<()> {
        let is_shown_twice = |write: &&Trail<'_>| self.subject.repeated == Some(write.operation);
        let is_repeated = |write: &&Trail<'_>| {
            let replies = write.accepted.iter().filter(|(_, reply)| reply.is_some()).count();
            // A write that took effect twice does not explain why a read misses it.
            (replies > 1 || is_shown_twice(write))
                && self.subject.missed != Some(write.operation)
                && !write.is_read()
        };
        let write = self.witnesses.iter().filter(is_repeated).max_by_key(is_shown_twice)?;
        let [(first, reply), .., (again, second_reply)] = write.accepted[..] else { return None };
        // The old value of a retry can replace a newer one only if it arrives after that.
        let newer = self.witness(self.subject.missed).and_then(|newer| newer.request);
        if newer.is_some_and(|newer| !(first..again).contains(&newer))
            || self.run.cause(first) >= self.run.cause(again)
        {
            return None;
        }
        let tested = self.trials.with("Without retries", Time::ZERO, &|scenario| {
            scenario
                .clients
                .iter_mut()
                .filter(|group| !group.retry.is_absent())
                .for_each(|group| group.retry.attempts = 1);
        });
        let unanswered = match reply {
            _ if tested.fails() => return None,
            Some(_) => "acknowledges it, but the reply does not arrive before the retry",
            None => "does not answer",
        };
        let mut text = format!(
            "{} sends {} again. {} gets it at {} and {unanswered}",
            first.peer,
            write.call,
            first.who,
            at(first.at)
        );
        text += &format!(". {} gets the retry at {}", again.who, at(again.at));
        text.extend(second_reply.map(|_| " and acknowledges it"));
        self.cause(Kind::Retry, text, &[again, first, write.end]).proven(&tested);
        Some(())
    }

    /// Adds that the nodes that served two operations disagree about the time, if the failure needs wrong clocks.
    pub(super) fn add_clock_error(&mut self) -> Option<()> {
        let error = |request: &Line| {
            if let Event::Request { clock_error_ns, .. } = request.event { clock_error_ns } else { 0 }
        };
        let (write, other) =
            (self.witness(self.subject.missed)?, self.witness(self.subject.origin.or(self.subject.read))?);
        let (own, theirs) = (write.request?, other.request?);
        let (ahead_ns, apart_ns) =
            (error(theirs).saturating_sub(error(own)), own.at.0.wrapping_sub(theirs.at.0) as i64);
        // Only an error that reverses the order of the two requests is a candidate.
        if ahead_ns.signum() != apart_ns.signum() || ahead_ns.unsigned_abs() <= apart_ns.unsigned_abs() {
            return None;
        }
        let tested = self.trials.with("With correct clocks", Time::ZERO, &|scenario| {
            scenario.cluster.clock =
                ClockConfig { uncertainty: scenario.cluster.clock.uncertainty, ..ClockConfig::default() };
            remove_faults(scenario, |fault| {
                matches!(fault, Fault::ClockForward(_) | Fault::ClockBack(_) | Fault::ClockDrift { .. })
            });
        });
        let (side, truly, seemingly) =
            if ahead_ns > 0 { ("behind", "after", "earlier") } else { ("ahead of", "before", "later") };
        let [error, apart] = [ahead_ns, apart_ns].map(|ns| span(SimDuration(ns.unsigned_abs())));
        let text = format!(
            "The clock of {} is {error} {side} that of {}. {0} gets {} {apart} {truly} {1} gets {}, \
             but by their clocks it is {seemingly}",
            own.who, theirs.who, write.call, other.call
        );
        (!tested.fails()).then(|| _ = self.cause(Kind::WriteOrder, text, &[own, theirs]).proven(&tested))
    }

    /// Adds that the missed write was concurrent with the one that replaced it.
    pub(super) fn add_concurrent_writes(&mut self) -> Option<()> {
        let (lost, kept) = (self.witness(self.subject.missed)?, self.witness(self.subject.origin)?);
        // A read that overlaps with either write may return either value.
        let read = self
            .witness(self.subject.read)
            .filter(|read| read.lines[0] > lost.end && read.lines[0] > kept.end)?;
        let overlap =
            lost.lines[0] < kept.end && kept.lines[0] < lost.end && lost.entry.is_ok() && kept.entry.is_ok();
        let lines = [kept.request?, lost.request?, kept.end, lost.end, read.end];
        let text = format!(
            "{} and {} are concurrent: each begins before the other ends. \
             Both are acknowledged, but a later read returns only the second",
            lost.call, kept.call
        );
        (overlap && !self.is_explained()).then(|| _ = self.cause(Kind::WriteOrder, text, &lines))
    }
}
