//! Words what a crash or a pause does to a node.

use checks::findings::Kind;
use sim_core::faults::Fault;

use crate::explain::case::Case;
use crate::explain::findings::{Crash, EarlyAnswer, Sign};
use crate::explain::index::{Index, Line, actors_of};
use crate::explain::trials::{Crashes, Edit, Made, TrialResult};
use crate::explain::wording::Sentence;
use crate::explain::wording::phrases::{at, call, goes_down, names, role, shown, they};
use crate::explain::wording::reports::fault;

/// Maximum number of lost changes to name.
const NAMED_MAX: usize = 5;

pub fn word(case: &Case<'_>, finding: &Crash<'_>) -> Sentence {
    let run = case.run;
    match finding {
        Crash::Unsynced { early, others, later } => unsynced(case, early, others, later),
        Crash::Forgotten { down, boot, sign } => forgotten(case, down, boot, sign),
        Crash::DamagedDisk { injection, line, boot } => {
            let mut sentence = fault(run, *injection, *line);
            let text =
                format!(". {} restarts from that disk at {}, and does not halt", boot.who, at(boot.at));
            sentence.add(text, &[boot]);
            sentence
        }
        Crash::ActAfterPause { injection, line, act, served, rival } => {
            let mut sentence = fault(run, *injection, *line);
            let deed = match served {
                Some(operation) => format!("answers {} of", call(run, *operation)),
                None => format!("sends {act} to"),
            };
            sentence.add(format!(". Then {} {deed} {}", act.who, act.peer), &[act]);
            sentence.text +=
                ", before it has handled any message that another node has sent since the pause began";
            if let Some(rival) = rival {
                sentence.add(format!(". This arrives late, after {rival} from {}", rival.peer), &[rival]);
            }
            sentence
        }
        Crash::LostChanges { down, changes } => {
            let named = Vec::from_iter(changes.iter().take(NAMED_MAX).map(|line| &*line.text));
            let mut text = format!("{}, and {}", goes_down(case, down), named.join(". Also, "));
            if changes.len() > NAMED_MAX {
                text += &format!(". It took {} more", changes.len() - NAMED_MAX);
            }
            Sentence::new(Kind::UnsyncedWrite, text, &[down]).citing(changes)
        }
        Crash::FileSystem { name, down } => {
            Sentence::new(Kind::Setting, format!("The disk follows {name}"), &[down])
        }
    }
}

/// Says that a node does not keep its state, if three things show it: the node itself comes back with less, the failure
/// needs the crash of this very node, and it remains if the crash keeps all that was written.
pub fn conclusion(case: &Case<'_>, finding: &Crash<'_>, trials: &[&Made<'_>]) -> Option<String> {
    let Crash::Forgotten { down, sign, .. } = finding else { return None };
    let is_seen = sign.is_seen(case.run);
    let injection = match trials.first()?.edit {
        Edit::Soften(Crashes::OfNode(injection, _), _) => injection,
        Edit::Soften(Crashes::Of(injection), _) if case.record.faults[injection].targets.len() == 1 => {
            injection
        }
        _ => return None,
    };
    let keeps_writes = match trials.get(1) {
        Some(kept) => kept.result == TrialResult::Remains,
        None => case.run.planned(injection) == Some(&Fault::Crash(sim_core::Crash::KeepAll)),
    };
    (is_seen && keeps_writes)
        .then(|| format!(". So {} does not write this state, or does not read it back", down.who))
}

fn unsynced(case: &Case<'_>, early: &EarlyAnswer<'_>, others: &[&Line], later: &[&Line]) -> Sentence {
    let EarlyAnswer { down, write, answer, pending_sync } = *early;
    let state = if pending_sync.is_some() { "a sync pending" } else { "a write that it never synced" };
    let said = match answer.operation {
        Some(operation) => format!("acknowledged {}", call(case.run, operation as usize)),
        None => format!("sent {answer}"),
    };
    let text = format!(
        "{} with {state}, after it has {said} to {} at {}",
        goes_down(case, down),
        answer.peer,
        at(answer.at)
    );
    let mut sentence = Sentence::new(Kind::UnsyncedWrite, text, &[down, answer, write]);
    let wrote = if write.is_arrival() { format!("on {write}") } else { format!("at {}", at(write.at)) };
    sentence.add(format!(". What it wrote {wrote} is not durable yet"), pending_sync.as_slice());
    if !others.is_empty() {
        sentence.add(format!(". {} unsynced writes too", they(&actors_of(others), "lose")), others);
    }
    if !later.is_empty() {
        let times = names(later.iter().map(|down| at(down.at)));
        sentence.add(format!(". {} loses such a write again at {times}", down.who), later);
    }
    sentence
}

fn forgotten(case: &Case<'_>, down: &Line, boot: &Line, sign: &Sign<'_>) -> Sentence {
    let run = case.run;
    let node = &down.who;
    let restarts = format!("restarts at {}", at(boot.at));
    let mut sentence = Sentence::new(Kind::ForgottenState, String::new(), &[down, boot]);
    match *sign {
        Sign::SameAnswer { first, again } => {
            sentence.add(
                format!("{node} sends {first} to {} at {}, {restarts}", first.peer, at(first.at)),
                &[first],
            );
            sentence.add(format!(", and sends the same to {} at {}", again.peer, at(again.at)), &[again]);
            sentence.text += ". In the trace, no node gives such an answer to two nodes within one life";
        }
        Sign::SameReply { first, again, last } => {
            sentence.add(format!("{node} {} at {}", gives(run, first), at(first.at)), &[first]);
            let text =
                format!(". {}, {restarts}, and replies the same at {}", goes_down(case, down), at(again.at));
            sentence.add(text, &[again]);
            if let Some(last) = last {
                sentence
                    .add(format!(". In its last reply before the crash, it {}", gives(run, last)), &[last]);
            }
        }
        Sign::OlderEpoch { sent, shown, back } => {
            let text = format!("{node} comes back from a crash at {} with an older state", at(boot.at));
            sentence.add(format!("{text} than it had shown: as {}", role(run, back)), &[back]);
            sentence.add(
                format!(". As {}, it had sent {sent} to {}", role(run, shown), sent.peer),
                &[sent, shown],
            );
        }
        Sign::Unwritten { write } => {
            let lines = Vec::from_iter(write.request.into_iter().chain(write.reply));
            let reply = lines[lines.len() - 1];
            let text =
                format!("{} acknowledges {} at {}", reply.who, call(run, write.operation), at(reply.at));
            let unwritten =
                if run.shows_writes() { " before it has written anything to its disk" } else { "" };
            sentence.add(format!("{text}. {}{unwritten}, and {restarts}", goes_down(case, down)), &lines);
        }
        Sign::Holder { write, arrival, read } => {
            let text = format!(
                "For {}, {node} receives {arrival} from {}",
                call(run, write.operation),
                arrival.peer
            );
            sentence.add(
                format!("{text} at {}. {}, and {restarts}", at(arrival.at), goes_down(case, down)),
                &[arrival],
            );
            if let Some((read, reply)) = read.and_then(|read| Some((read, read.reply?))) {
                let text = format!(
                    ". It answers {} at {} with a result that does not show that write",
                    call(run, read.operation),
                    at(reply.at)
                );
                sentence.add(text, &[reply]);
            }
        }
    }
    sentence
}

/// Words the result in a reply. A process has sent it in a message of its own.
fn gives(run: &Index<'_>, reply: &Line) -> String {
    if run.has_processes() && reply.is_reply() {
        format!("returns {}", shown(&reply.text))
    } else {
        format!("replies {reply}")
    }
}
