//! A node comes back from a crash with less than it had.

use std::collections::BTreeMap;

use sim_core::records::ProcessEvent;
use sim_core::{Peer, Value};

use super::disturbances::damage_before;
use super::question_of;
use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::{Case, Outage};
use crate::explain::findings::{Crash, Report, Sign};
use crate::explain::index::{Event, Index, Line, Lines, group_by, peers_of};
use crate::explain::trail::Trail;
use crate::explain::trials::{Crashes, Experiment};

/// Maximum number of crashes to examine, from the latest, and to test one by one.
const EXAMINED_MAX: usize = 32;
const TESTED_MAX: usize = 3;
/// Maximum number of kinds of message that a story quotes on each side of a crash.
const KINDS_MAX: usize = 2;

/// The lines of one node before a crash, and from its restart on.
struct Lives<'a> {
    before: Lines<'a>,
    down: &'a Line,
    after: Lines<'a>,
}

struct Suspect<'a> {
    outage: Outage<'a>,
    boot: &'a Line,
    sign: Sign<'a>,
}

/// Alternatives: each node whose crash the failure may need alone, and then the likeliest among all crashes. Skips the
/// injections that are `told`.
pub fn forgotten_state<'a>(case: &Case<'a>, told: &[usize]) -> Vec<Candidate<'a>> {
    let crashes = case.crashes().into_iter().take(EXAMINED_MAX);
    let untold = crashes.filter(|outage| !told.contains(&outage.injection));
    let mut suspects = Vec::from_iter(untold.filter_map(|outage| suspect(case, outage)));
    suspects.sort_by_key(|suspect| weight(case, &suspect.sign));
    let pausing = |suspect: &Suspect<'a>, crashes| Experiment::Pausing {
        crashes,
        loses_unsynced: case.loses_unsynced(suspect.outage.down),
    };
    let mut found = Vec::new();
    for suspect in suspects.iter().take(TESTED_MAX) {
        let Outage { injection, down } = suspect.outage;
        found.push(candidate(suspect).needing(pausing(suspect, Crashes::OfNode(injection, down.who.id))));
    }
    // Other crashes may cause failures of their own. A trial on all of them cannot show that an untied sign matters,
    // unless they are one fault.
    if let Some(first) = suspects.first() {
        let injection = first.outage.injection;
        let line = |injection: usize| case.record.faults[injection].line;
        let is_one_fault = case.crashes().iter().all(|other| line(other.injection) == line(injection));
        found.push(if is_tied(case, &first.sign) {
            candidate(first).unless_refuted(pausing(first, Crashes::All))
        } else {
            candidate(first)
                .needing(pausing(first, if is_one_fault { Crashes::All } else { Crashes::Of(injection) }))
        });
    }
    found
}

/// What a program has last said before a crash, and what it says first after it. Each kind of message counts once.
pub fn last_and_first_words<'a>(case: &Case<'a>, down: &'a Line) -> Option<Candidate<'a>> {
    let Lives { before, after, .. } = lives(case, down)?;
    let firsts = |lines: &mut dyn Iterator<Item = &'a Line>| {
        let sends = Lines::from_iter(lines.filter(|line| line.is_send() && !case.run.passes_on(line)));
        Lines::from_iter(group_by(&sends, &|sent| sent.name).iter().take(KINDS_MAX).map(|same| same[0]))
    };
    let mut last = firsts(&mut before.into_iter().rev());
    let first = firsts(&mut after.iter().copied());
    last.reverse();
    (!last.is_empty() && !first.is_empty()).then(|| {
        Candidate::new(Rank::Key, Report::Lives { before: last, down, boot: after[0], after: first })
    })
}

fn candidate<'a>(Suspect { outage, boot, sign }: &Suspect<'a>) -> Candidate<'a> {
    let finding = Crash::Forgotten { down: outage.down, boot, sign: sign.clone() };
    let candidate = Candidate::cause(finding).resting_on([outage.injection]);
    match sign {
        Sign::SameAnswer { again, .. } | Sign::SameReply { again, .. } => candidate.decided_in(again),
        _ => candidate,
    }
}

/// Returns whether the trace alone ties a sign to the failure. A node may lose an epoch that nothing rests on.
fn is_tied(case: &Case<'_>, sign: &Sign<'_>) -> bool {
    sign.is_seen(case.run) && !matches!(sign, Sign::OlderEpoch { .. })
}

/// The lower, the likelier a sign explains the failure.
fn weight(case: &Case<'_>, sign: &Sign<'_>) -> u8 {
    match sign {
        Sign::Unwritten { .. } if is_tied(case, sign) => 0,
        Sign::SameAnswer { .. } => 1,
        Sign::SameReply { .. } => 2,
        Sign::OlderEpoch { .. } => 3,
        Sign::Holder { read: Some(_), .. } => 4,
        Sign::Unwritten { .. } => 5,
        Sign::Holder { .. } => 6,
    }
}

fn suspect<'a>(case: &Case<'a>, outage: Outage<'a>) -> Option<Suspect<'a>> {
    let lives = lives(case, outage.down)?;
    let boot = Some(lives.after[0]).filter(|boot| damage_before(case, boot).is_none())?;
    let signs = [
        unwritten_write(case, &lives),
        same_answer(case, &lives),
        older_epoch(case.run, &lives),
        same_reply(case, &lives),
        held_write(case, &lives),
    ];
    let sign = signs.into_iter().flatten().min_by_key(|sign| weight(case, sign))?;
    Some(Suspect { outage, boot, sign })
}

fn lives<'a>(case: &Case<'a>, down: &'a Line) -> Option<Lives<'a>> {
    let run = case.run;
    let boot = run.restart_after(down).filter(|boot| boot.at <= case.subject.until)?;
    let is_own = |line: &&Line| line.who == down.who;
    let earlier = run.before(down).iter().rev().filter(is_own);
    let mut before = Vec::from_iter(earlier.take_while(|line| line.event != Event::Life(ProcessEvent::Up)));
    before.reverse();
    let later = run.between(boot, case.past().last()?).iter().filter(is_own);
    Some(Lives { before, down, after: later.take_while(|line| !line.is_down()).collect() })
}

/// The node acknowledged the missed write, and was not seen to write or sync from then until the crash.
fn unwritten_write<'a>(case: &Case<'a>, Lives { before, down, .. }: &Lives<'a>) -> Option<Sign<'a>> {
    let run = case.run;
    let write = case.missed()?;
    let request = write.request.filter(|request| before.first() < Some(request))?;
    let reply = write.reply.filter(|reply| reply < down)?;
    // A real server's client may run on another node than the server that it calls.
    let callees = run.heard_by(&reply.who, run.between(request, reply));
    let is_server = if run.has_servers() && !callees.is_empty() {
        callees.contains(&*down.who)
    } else {
        reply.who == down.who
    };
    let has_written = before.iter().any(|line| *line >= request && line.writes);
    (is_server && !has_written).then_some(Sign::Unwritten { write })
}

/// Another program has sent the missed write to this one before the crash.
fn held_write<'a>(case: &Case<'a>, Lives { before, after, .. }: &Lives<'a>) -> Option<Sign<'a>> {
    let write = case.missed().filter(|_| case.run.has_programs())?;
    let brings =
        |line: &&&Line| line.is_arrival() && Some(&*line.who) != write.server() && before.contains(line);
    let arrival = write.effects.iter().chain(&write.chain).filter(brings).min_by_key(|line| line.id)?;
    let is_relay = write
        .relay
        .is_some_and(|relay| relay.request.who == arrival.who && case.run.cause(arrival) == write.reply);
    let read = case.read().filter(|read| read.reply.is_some_and(|reply| after.contains(&reply)));
    (!is_relay && Some(*arrival) > write.request).then_some(Sign::Holder { write, arrival, read })
}

/// The node gives the same reply to two of the witness's operations, one in each life.
fn same_reply<'a>(case: &Case<'a>, Lives { before, down, after }: &Lives<'a>) -> Option<Sign<'a>> {
    let has_result = |trail: &&Trail<'_>| {
        !trail.is_read()
            && trail.entry.value().is_some_and(|value| !matches!(value, Value::Nil | Value::Bool(_)))
    };
    let replies = || case.witnesses.iter().filter(has_result).filter_map(|trail| trail.reply);
    let again = replies().find(|reply| after.contains(reply))?;
    let first = replies().find(|reply| reply.who == again.who && reply < down && reply.text == again.text)?;
    Some(Sign::SameReply { first, again, last: before.iter().copied().rfind(|line| line.is_reply()) })
}

/// The node gave an answer to one node only, and gives the same answer to another after the restart.
fn same_answer<'a>(case: &Case<'a>, lives: &Lives<'a>) -> Option<Sign<'a>> {
    let run = case.run;
    let before = exclusive_sends(&lives.before);
    let after = exclusive_sends(&lives.after);
    let is_answer = |line: &Line| run.arrival(line).is_some() && question_of(run, line).is_some();
    let (first, again) = after
        .iter()
        .filter_map(|(text, again)| Some((*before.get(text)?, *again)))
        .filter(|(first, again)| first.peer != again.peer && is_answer(first) && is_answer(again))
        .filter(|(_, again)| run.arrival(again).is_some_and(|arrival| is_decisive(case, arrival)))
        .max_by_key(|(_, again)| again.id)?;
    (!is_shared_freely(run, again)).then_some(Sign::SameAnswer { first, again })
}

/// Returns the first send of each text that goes to only one node.
fn exclusive_sends<'a>(life: &[&'a Line]) -> BTreeMap<&'a str, &'a Line> {
    let sends = Vec::from_iter(life.iter().copied().filter(|line| line.is_send()));
    let groups = group_by(&sends, &|line| &*line.text).into_iter();
    groups.filter(|same| peers_of(same).len() == 1).map(|same| (&*same[0].text, same[0])).collect()
}

/// Returns whether the next status of an answer's receiver follows from such an answer. Without any status, it may.
fn is_decisive(case: &Case<'_>, arrival: &Line) -> bool {
    let is_status = |line: &&Line| line.who == arrival.who && line.status().is_some();
    let Some(next) = case.run.after(arrival).iter().find(is_status) else {
        return !case.past().iter().any(|line| is_status(&line));
    };
    // A node may store its new status before it reports it.
    case.run.causes(next).find(|line| line.is_arrival()).is_some_and(|step| step.text == arrival.text)
}

/// Returns whether any node gives one answer of this form to two nodes without a crash in between, as with a refusal.
fn is_shared_freely(run: &Index<'_>, answer: &Line) -> bool {
    let form = |line: &Line| line.text.replace(|letter: char| letter.is_ascii_digit(), "");
    let mut receivers: BTreeMap<Peer, BTreeMap<&str, Peer>> = BTreeMap::new();
    run.lines.iter().any(|line| {
        let own = receivers.entry(line.who.id).or_default();
        if line.event == Event::Boot {
            own.clear();
        }
        line.is_send()
            && line.name == answer.name
            && form(line) == form(answer)
            && *own.entry(&line.text).or_insert(line.peer.id) != line.peer.id
    })
}

/// The node reports a lower epoch after the restart than the one in which it had sent a message.
fn older_epoch<'a>(run: &'a Index<'a>, Lives { before, after, .. }: &Lives<'a>) -> Option<Sign<'a>> {
    let back = *after.iter().find(|line| line.status().is_some())?;
    let sends = || before.iter().copied().filter(|line| line.is_send());
    // A message that is still on its way also shows what its sender knew.
    let latest = [sends().rfind(|line| run.arrival(line).is_some()), sends().next_back()];
    latest.into_iter().flatten().find_map(|sent| {
        let shown = run.status_line(run.cause(sent)?)?;
        (back.status()?.epoch < shown.status()?.epoch).then_some(Sign::OlderEpoch { sent, shown, back })
    })
}
