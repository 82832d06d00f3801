//! How the witness's operations end, and whether a write is executed twice or late, clocks reverse two operations, or two
//! writes are concurrent.

use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::detectors::reports;
use crate::explain::findings::Order;
use crate::explain::index::{Event, Line};
use crate::explain::trail::Trail;
use crate::explain::trials::{Edit, Experiment};

/// Maximum number of an old write's messages to follow.
const FOLLOWED_MAX: usize = 16;

/// How each operation ends, unless its reply is among the lines that are `told`.
pub fn outcomes<'a>(case: &Case<'a>, told: &[&Line]) -> Vec<Candidate<'a>> {
    let subject = case.subject;
    let write = case.witness(subject.missed.or(subject.repeated));
    let sought = write.and_then(|write| write.entry.operation.call.value());
    let is_told =
        |trail: &Trail<'_>| trail.entry.is_ok() && trail.reply.is_some_and(|reply| told.contains(&reply));
    let candidate = |trail: &Trail<'a>| {
        // The value that a read returns is in the read's own step.
        let rank = if subject.origin == Some(trail.operation) { Rank::Event } else { Rank::Key };
        let answers = if trail.entry.is_ok() && trail.relay.is_none() { trail.answers() } else { Vec::new() };
        reports::outcome_after(rank, trail, sought, answers)
    };
    case.witnesses.iter().rev().filter(|trail| !is_told(trail)).map(candidate).collect()
}

/// A message of the write which a read returns arrives after that write has ended and a newer one has begun.
pub fn late_write<'a>(case: &Case<'a>) -> Option<Candidate<'a>> {
    let run = case.run;
    let old = case.witness(case.subject.origin)?;
    let new = case.missed()?;
    let read = case.read()?;
    let (begin, _) = *old.accepted.first()?;
    let newer = new.request?;
    let value = old.entry.operation.call.value()?.to_string();
    // A server sends in its own time, so the trace does not link its messages to a request.
    let is_own = |line: &&Line| {
        let is_linked = old.carriers.contains(line) || line.who == begin.who && run.has_servers();
        line.is_send() && is_linked && line.text.contains(&value)
    };
    let mut sends = Vec::from_iter(run.between(begin, old.end).iter().filter(is_own));
    sends.sort_by_key(|sent| {
        !sent.text.split(|letter: char| !letter.is_alphanumeric()).any(|word| word == value)
    });
    sends.into_iter().take(FOLLOWED_MAX).find_map(|first| {
        let is_copy = |line: &&Line| line.is_send() && line.link() == first.link() && line.text == first.text;
        let mut copies = run.between(first, read.end).iter().filter(is_copy);
        let (last, arrival) = copies.find_map(|copy| Some((copy, run.arrival(copy)?)))?;
        let is_asked = run.has_servers() || read.lines.iter().any(|line| line.who == arrival.who);
        let is_late = arrival > old.end && arrival > new.end && newer > first && arrival < read.end;
        let finding = Order::LateWrite { old, new, first, last, arrival };
        (is_late && is_asked).then(|| Candidate::cause(finding).blaming(case, run.loss(first)))
    })
}

/// Nodes accept two attempts of a write.
pub fn repeated_request<'a>(case: &Case<'a>) -> Option<Candidate<'a>> {
    let subject = case.subject;
    let is_shown_twice = |write: &&Trail<'_>| subject.repeated == Some(write.operation);
    let is_repeated = |write: &&Trail<'_>| {
        let replies = write.accepted.iter().filter(|(_, reply)| reply.is_some()).count();
        // A write that took effect twice does not explain why a read misses it.
        (replies > 1 || is_shown_twice(write)) && subject.missed != Some(write.operation) && !write.is_read()
    };
    let write = case.witnesses.iter().filter(is_repeated).max_by_key(is_shown_twice)?;
    let [(first, reply), .., (again, second_reply)] = write.accepted[..] else { return None };
    // The old value of a retry can replace a newer one only if it arrives after that.
    let newer = case.missed().and_then(|newer| newer.request);
    if newer.is_some_and(|newer| !(first..again).contains(&newer))
        || case.run.cause(first) >= case.run.cause(again)
    {
        return None;
    }
    let finding =
        Order::Retry { write, first, again, acknowledged: [reply.is_some(), second_reply.is_some()] };
    Some(Candidate::cause(finding).decided_in(again).unless_refuted(Experiment::Try(Edit::NoRetries)))
}

/// The nodes that serve two operations disagree about the time by enough to reverse them.
pub fn clock_error<'a>(case: &Case<'a>) -> Option<Candidate<'a>> {
    let error_ns = |request: &Line| match request.event {
        Event::Request { clock_error_ns, .. } => Some(clock_error_ns),
        _ => None,
    };
    let own = case.missed()?.request?;
    let theirs = case.witness(case.subject.origin.or(case.subject.read))?.request?;
    let ahead_ns = error_ns(theirs)?.saturating_sub(error_ns(own)?);
    let apart_ns = own.at.0.wrapping_sub(theirs.at.0) as i64;
    let reverses =
        ahead_ns.signum() == apart_ns.signum() && ahead_ns.unsigned_abs() > apart_ns.unsigned_abs();
    let candidate = Candidate::cause(Order::Clocks { own, theirs, ahead_ns, apart_ns });
    reverses.then(|| candidate.unless_refuted(Experiment::Try(Edit::CorrectClocks)))
}

/// The missed write is concurrent with the one that replaces it.
pub fn concurrent_writes<'a>(case: &Case<'a>) -> Option<Candidate<'a>> {
    let lost = case.missed().filter(|lost| lost.entry.is_ok())?;
    let kept = case.witness(case.subject.origin).filter(|kept| kept.entry.is_ok())?;
    // A read that overlaps with either write may return either value.
    let read = case.read().filter(|read| read.lines[0] > lost.end && read.lines[0] > kept.end)?;
    let overlap = lost.lines[0] < kept.end && kept.lines[0] < lost.end;
    let lines = vec![kept.request?, lost.request?, kept.end, lost.end, read.end];
    overlap.then(|| {
        Candidate::cause(Order::ConcurrentWrites { lost: lost.operation, kept: kept.operation, lines })
    })
}
