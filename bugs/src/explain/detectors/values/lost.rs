//! Finds where an acknowledged value is lost: who had it and went down, who never had it, and the hop that it never took.

use super::journey::Journey;
use super::routes::Route;
use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::detectors::reports;
use crate::explain::findings::{Harm, HolderDown, Lost, Succession};
use crate::explain::index::{Event, Index, Line, Lines, Party, ends, grouped, whos};

/// Maximum number of fields in the description of a node's state.
const FIELDS_MAX: usize = 4;

/// A consumer confirms the position of a record that it has never received, after these marks.
pub fn skip<'a>(run: &'a Index<'a>, journey: &Journey<'a>) -> Vec<Candidate<'a>> {
    let is_blind = |sent: &&&Line| journey.arrivals.iter().all(|arrival| arrival.who.group != sent.who.group);
    let Some(confirmation) = journey.confirmations.first().filter(is_blind) else { return Vec::new() };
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
    let mut marks = grouped(&trail.select(|line| line.is_mark() && line < earlier), &|mark| mark.name);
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
    let is_only =
        |arrival: &&&Line| replicates(&arrival.who) && run.siblings(&arrival.who).is_disjoint(&whos(&early));
    let only = *early.iter().rfind(is_only)?;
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
    let mut winners = grouped(&elections, &|line| line.who.id).into_iter().take(2);
    let (election, succession) =
        winners.find_map(|own| Some((own[0], succession(case, journey, own[0])?)))?;
    let is_telling = |mark: &&Line| !run.terminology.is_election_mark(mark.name) || mark.who != election.who;
    let telling = |link| Lines::from_iter(run.marks(link).into_iter().filter(is_telling));
    let marks =
        run.chain(election).into_iter().map(telling).find(|marks| !marks.is_empty()).unwrap_or_default();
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
    let holds = |last: &&Line| {
        last.is_arrival()
            || journey.trail.request == Some(last)
            || journey.sends.iter().any(|sent| sent.who == last.who)
    };
    let latest = grouped(&journey.arrivals, &|arrival| arrival.who.id).into_iter().map(|own| ends(&own).1);
    let harmed =
        Vec::from_iter(latest.filter(holds).filter_map(|arrival| Some((arrival, run.next_down(arrival)?))));
    let harms = harmed.iter().map(|(arrival, down)| (harm(case, journey, arrival, down), *arrival, *down));
    let (harm, arrival, down) = harms.min_by_key(|(harm, _, down)| (weight(harm), down.id))?;
    let is_plain = matches!(harm, Harm::NotPassed | Harm::Passed);
    let downs = harmed.iter().map(|(_, other)| *other);
    let finding = HolderDown {
        operation: journey.operation(),
        arrival,
        is_repeat: journey.arrivals.iter().any(|other| other.who == down.who && *other < arrival),
        down,
        harm,
        others: downs.filter(|other| *other != down && (is_plain || other.at == down.at)).collect(),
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
    let origin = |sent: &Line| run.cause(run.cause(run.cause(sent).filter(|step| step.is_timer())?)?);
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
    let onward = |handler: &&'a Line| run.arrival(run.effects(handler).find(|line| line.is_send())?);
    let mut handlers = std::iter::successors(Some(last), onward).skip(1).take(3);
    Some(reports::remark(Rank::Cause, handlers.find_map(|handler| run.marks(handler).pop())?))
}

/// The first hop that most values take and this one does not.
pub fn missing_hop<'a>(
    run: &Index<'_>,
    rank: Rank,
    journey: &Journey<'a>,
    routes: &[Route<'a>],
) -> Option<Candidate<'a>> {
    let all = || routes.iter().filter(|route| !route.has_ranges);
    let is_missing = |route: &&Route<'_>| {
        let (from, to, _) = route.hop;
        let flow =
            all().filter(|other| other.hop.0 == from || other.hop.1 == from).map(|other| other.sends.len());
        let takes =
            |sent: &&Line| sent.who.group == from && sent.peer.group == to && run.arrival(sent).is_some();
        from != to
            && route.sends.len() * 3 >= flow.fold(9, usize::max)
            && !journey.sends.iter().any(takes)
            && journey.arrivals.iter().any(|arrival| arrival.who.group == from)
    };
    let firsts = all().find(is_missing)?.sends.iter().map(|same| same[0]);
    let others = Some(Lines::from_iter(firsts.filter(|first| !journey.sends.contains(first))))
        .filter(|all| !all.is_empty())?;
    Some(Candidate::new(
        rank,
        Lost::MissingHop { operation: journey.operation(), last: journey.arrivals.last()?, others },
    ))
}
