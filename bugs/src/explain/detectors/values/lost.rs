//! Finds where an acknowledged value is lost: who had it and went down, who never had it, and the hop that it never took.

use super::journey::Journey;
use super::routes::Route;
use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::detectors::reports;
use crate::explain::findings::{Harm, HolderDown, Lost, Succession};
use crate::explain::index::{Event, Index, Line, Lines, Party, actors_of, first_and_last, group_by};

/// Maximum number of fields in the description of a node's state.
const FIELDS_MAX: usize = 4;
/// Maximum number of messages between a value's last arrival and the mark of a node that gives up on it.
const ANSWERS_MAX: usize = 3;

/// A node that goes down after the value's last arrival there.
struct Holder<'a> {
    arrival: &'a Line,
    down: &'a Line,
    harm: Harm<'a>,
}

/// A consumer confirms the position of a record that it has never received, after these marks.
pub fn skip<'a>(run: &'a Index<'a>, journey: &Journey<'a>) -> Vec<Candidate<'a>> {
    let Some(&confirmation) = journey.confirmations.first() else { return Vec::new() };
    let has_received = journey.arrivals.iter().any(|arrival| arrival.who.group == confirmation.who.group);
    if has_received {
        return Vec::new();
    }
    let since = run.between(journey.trail.lines[0], confirmation).iter().rev();
    let marks = Vec::from_iter(since.filter(|line| line.who == confirmation.who && run.is_rare(line)));
    let mut found = vec![Candidate::cause(Lost::Skipped { operation: journey.operation(), confirmation })];
    found.extend(reports::remarks(Rank::Cause, &marks, 2));
    found
}

/// A node acknowledges a retry without any work, and how the earlier attempt ended.
pub fn empty_acknowledgement<'a>(
    run: &'a Index<'a>,
    journey: &Journey<'a>,
    reply: &'a Line,
) -> Option<[Candidate<'a>; 2]> {
    let trail = journey.trail;
    let request =
        run.cause(reply).filter(|step| step.is_request() && !run.effects(step).any(Line::is_send))?;
    let earlier = trail.select(|line| line.is_reply() && line.who == reply.who && line < reply).pop()?;
    let earlier_marks = trail.select(|line| line.is_mark() && line < earlier);
    let mut marks = group_by(&earlier_marks, &|mark| mark.name);
    marks.truncate(2);
    let findings = [
        Lost::EmptyAcknowledgement { operation: trail.operation, request, reply },
        Lost::EarlierAnswer { reply: earlier, marks },
    ];
    Some(findings.map(Candidate::cause))
}

/// A value is acknowledged before it has reached a second node of a group that replicates values.
pub fn early_acknowledgement<'a>(
    run: &'a Index<'a>,
    journey: &Journey<'a>,
    reply: &'a Line,
    routes: &[Route<'a>],
) -> Option<Candidate<'a>> {
    let early = Vec::from_iter(journey.arrivals.iter().copied().filter(|arrival| *arrival < reply));
    let replicates =
        |node: &Party| routes.iter().any(|route| route.hop.0 == node.group && route.hop.1 == node.group);
    let holders = actors_of(&early);
    let is_only_holder = |node: &Party| replicates(node) && run.siblings(node).is_disjoint(&holders);
    let only = *early.iter().rfind(|arrival| is_only_holder(&arrival.who))?;
    let down = run.siblings(&only.who).into_iter().filter(|other| run.is_down(other, reply.at)).collect();
    Some(Candidate::cause(Lost::EarlyAcknowledgement { operation: journey.operation(), reply, only, down }))
}

/// The first node that takes over from the value's leader and lacks the value, and what the old leader then reports.
pub fn successor<'a>(case: &Case<'a>, journey: &Journey<'a>) -> Option<Vec<Candidate<'a>>> {
    let run = case.run;
    let first = *journey.arrivals.iter().find(|arrival| run.status_line(arrival).is_some_and(Line::leads))?;
    let takes_over =
        |line: &&Line| line.leads() && line.who != first.who && line.who.group == first.who.group;
    let elections = Vec::from_iter(run.after(first).iter().filter(takes_over));
    let by_winner = group_by(&elections, &|line| line.who.id);
    let mut first_wins = by_winner.iter().take(2).map(|wins| wins[0]);
    let (election, succession) = first_wins.find_map(|win| Some((win, succession(case, journey, win)?)))?;
    let marks = marks_behind(run, election);
    let mut found = vec![Candidate::cause(Lost::Successor {
        operation: journey.operation(),
        election,
        marks,
        succession,
    })];
    let discarded = run.after(election).iter().find(|line| line.who == first.who && run.is_rare(line));
    found.extend(discarded.map(|mark| reports::remark(Rank::Event, mark)));
    Some(found)
}

/// Returns the marks of the latest handler that has any and leads to an election, without the winner's routine ones.
fn marks_behind<'a>(run: &'a Index<'a>, election: &'a Line) -> Lines<'a> {
    for handler in run.chain(election) {
        let mut marks = run.marks(handler);
        marks.retain(|mark| !run.terminology.is_election_mark(mark.name) || mark.who != election.who);
        if !marks.is_empty() {
            return marks;
        }
    }
    Vec::new()
}

/// Returns why the winner of an election lacks the value, if that is so.
fn succession<'a>(case: &Case<'a>, journey: &Journey<'a>, election: &'a Line) -> Option<Succession<'a>> {
    let run = case.run;
    let Some(received) =
        journey.arrivals.iter().rfind(|arrival| **arrival < election && arrival.who == election.who)
    else {
        return Some(Succession::NeverReceived);
    };
    let mut since = run.between(received, run.cause(election)?).iter();
    let mark = since.rfind(|line| line.who == received.who && run.is_rare(line))?;
    let probes = run.probe(case.subject, mark.at, &[&mark.who]);
    let fields = probes.first().map_or(&[][..], |probe| probe.state.as_slice());
    let state = if fields.len() <= FIELDS_MAX { fields.to_vec() } else { Vec::new() };
    Some(Succession::Discarded { received, mark, state })
}

/// The node that goes down with the value in the most telling way, and does not receive it again.
pub fn holder_down<'a>(case: &Case<'a>, journey: &Journey<'a>) -> Option<Candidate<'a>> {
    let run = case.run;
    // A node that only redirects the client never holds the value.
    let holds_value = |arrival: &Line| {
        arrival.is_arrival()
            || journey.trail.request == Some(arrival)
            || journey.sends.iter().any(|sent| sent.who == arrival.who)
    };
    let mut holders = Vec::new();
    for arrivals in group_by(&journey.arrivals, &|arrival| arrival.who.id) {
        let (_, arrival) = first_and_last(&arrivals);
        if holds_value(arrival)
            && let Some(down) = run.next_down(arrival)
        {
            holders.push(Holder { arrival, down, harm: harm(case, journey, arrival, down) });
        }
    }
    let downs: Lines<'a> = holders.iter().map(|holder| holder.down).collect();
    let Holder { arrival, down, harm } =
        holders.into_iter().min_by_key(|holder| (weight(&holder.harm), holder.down.id))?;
    let is_plain = matches!(harm, Harm::NotPassed | Harm::Passed);
    let finding = HolderDown {
        operation: journey.operation(),
        arrival,
        is_repeat: journey.arrivals.iter().any(|other| other.who == down.who && *other < arrival),
        down,
        harm,
        others: downs
            .into_iter()
            .filter(|other| *other != down && (is_plain || other.at == down.at))
            .collect(),
        is_sent_again: journey.sends.iter().any(|sent| *sent > down),
    };
    Some(Candidate::cause(Lost::HolderDown(finding)).blaming(case, Some(down)).if_refuted(Rank::Detail))
}

/// The lower, the more telling a harm is.
fn weight(harm: &Harm<'_>) -> u8 {
    match harm {
        Harm::Confirmed(_) => 0,
        Harm::Pending(_) => 1,
        Harm::AllLost(_) => 2,
        Harm::Unsynced => 3,
        Harm::NotPassed => 4,
        Harm::Passed => 5,
    }
}

fn harm<'a>(case: &Case<'a>, journey: &Journey<'a>, arrival: &'a Line, down: &'a Line) -> Harm<'a> {
    let run = case.run;
    let own = journey.sends.iter().copied().filter(|sent| sent.who == down.who);
    let sent = Vec::from_iter(own.clone().filter(|sent| (arrival..down).contains(sent)));
    let is_pending = |arm: &&Line| match arm.event {
        Event::Arm { after, is_named } => is_named && run.fate(arm).is_none() && arm.at + after > down.at,
        _ => false,
    };
    let is_synced = |line: &Line| {
        matches!(line.event, Event::Synced(_)) && line.who == down.who && run.cause(line) > Some(arrival)
    };
    let is_handled = journey.done.iter().any(|done| done.who == down.who);
    if let Some(confirmed) = sent.iter().find(|sent| !is_handled && journey.confirmations.contains(sent)) {
        Harm::Confirmed(confirmed)
    } else if let Some(arm) =
        run.effects(arrival).find(is_pending).filter(|_| sent.is_empty() && starts_work(run, arrival))
    {
        Harm::Pending(arm)
    } else if !sent.is_empty() && sent.iter().all(|sent| run.loss(sent).is_some()) {
        Harm::AllLost(sent)
    } else if case.loses_unsynced(down) && !run.between(arrival, down).iter().any(is_synced) {
        Harm::Unsynced
    } else if own.count() == 0 {
        Harm::NotPassed
    } else {
        Harm::Passed
    }
}

/// Returns whether messages like the one at `arrival` lead, after a timer, to a message that carries a value.
fn starts_work(run: &Index<'_>, arrival: &Line) -> bool {
    let origin = |sent: &Line| {
        let timer = run.cause(sent).filter(|step| step.is_timer())?;
        let arm = run.cause(timer)?;
        run.cause(arm)
    };
    let loaded = run.lines.iter().filter(|line| line.is_send() && run.carries_a_value(line));
    loaded.filter_map(origin).any(|message| message.hop() == arrival.hop())
}

/// The value's last message is lost, and it is a call or its receiver never gets the value.
pub fn last_loss<'a>(case: &Case<'a>, journey: &Journey<'a>) -> Option<Candidate<'a>> {
    let sent = *journey.sends.last()?;
    let matters = sent.is_call() || journey.arrivals.iter().all(|arrival| arrival.who != sent.peer);
    let loss = case.run.loss(sent).filter(|_| matters)?;
    Some(
        Candidate::cause(Lost::LastMessage { operation: journey.operation(), sent })
            .blaming(case, Some(loss)),
    )
}

/// Returns the value's last arrival, if that node passes it to no other.
pub fn last_arrival<'a>(journey: &Journey<'a>) -> Option<&'a Line> {
    let last = *journey.arrivals.last().filter(|last| last.is_arrival())?;
    journey.sends.iter().all(|sent| *sent < last || sent.who != last.who).then_some(last)
}

/// The mark of a node that gives up on the value a few answers after its last arrival.
pub fn giving_up<'a>(run: &'a Index<'a>, last: &'a Line) -> Option<Candidate<'a>> {
    let mut handler = last;
    for _ in 0..ANSWERS_MAX {
        let sent = run.effects(handler).find(|line| line.is_send())?;
        handler = run.arrival(sent)?;
        if let Some(mark) = run.marks(handler).pop() {
            return Some(reports::remark(Rank::Cause, mark));
        }
    }
    None
}

/// The first hop that most values take and this one does not.
pub fn missing_hop<'a>(
    run: &Index<'_>,
    rank: Rank,
    journey: &Journey<'a>,
    routes: &[Route<'a>],
) -> Option<Candidate<'a>> {
    let routes: Vec<&Route<'a>> = routes.iter().filter(|route| !route.has_ranges).collect();
    let is_missing = |route: &Route<'_>| {
        let (from, to, _) = route.hop;
        let adjacent = routes.iter().filter(|other| other.hop.0 == from || other.hop.1 == from);
        let busiest = adjacent.map(|other| other.sends.len()).fold(9, usize::max);
        let is_common = route.sends.len() * 3 >= busiest;
        let takes_hop =
            |sent: &&Line| sent.who.group == from && sent.peer.group == to && run.arrival(sent).is_some();
        let reaches_start = journey.arrivals.iter().any(|arrival| arrival.who.group == from);
        from != to && is_common && reaches_start && !journey.sends.iter().any(takes_hop)
    };
    let missing = routes.iter().find(|route| is_missing(route))?;
    let first_copies = missing.sends.iter().map(|copies| copies[0]);
    let others: Lines<'a> = first_copies.filter(|first| !journey.sends.contains(first)).collect();
    if others.is_empty() {
        return None;
    }
    let last = journey.arrivals.last()?;
    Some(Candidate::new(rank, Lost::MissingHop { operation: journey.operation(), last, others }))
}
