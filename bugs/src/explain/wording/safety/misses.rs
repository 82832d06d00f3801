//! Words why a read lacks the missed write.

use checks::findings::Kind;
use sim_core::Value;

use crate::explain::case::Case;
use crate::explain::findings::Miss;
use crate::explain::index::{Index, Line, peers_of};
use crate::explain::trail::Trail;
use crate::explain::wording::Sentence;
use crate::explain::wording::phrases::{
    at, because, call, during, from_each, if_lost, kinds, names, quoted, reading, shown,
};

pub fn word(case: &Case<'_>, finding: &Miss<'_>) -> Sentence {
    let run = case.run;
    let write = case.missed().expect("a miss has its write");
    let missed = call(run, write.operation);
    match *finding {
        Miss::Lost { request, first, loss, ref row, reply } => {
            let mut sentence = lost(run, &missed, request, first, loss);
            if row.len() > 1 {
                let them = names(peers_of(row));
                sentence.text += &format!(
                    ". Every {} that it sends to {them} is lost, {}",
                    quoted(first.name),
                    during(row)
                );
            }
            if let Some(reply) = reply {
                sentence
                    .add(format!(". {} answers {} at {}", reply.who, reading(case), at(reply.at)), &[reply]);
            }
            sentence.citing(row)
        }
        Miss::CutOff { request, reply, ref losses } => {
            let mut text = format!("{} gets {missed} at {}", request.who, at(request.at));
            text += &format!(". No later message from {} reaches {}", names(peers_of(losses)), reply.who);
            text += &format!(" before it answers {} at {}", reading(case), at(reply.at));
            text += &format!(". One is lost at {}: {}", at(losses[0].at), because(losses[0]));
            Sentence::new(Kind::LostMessage, text, losses).citing(&[request, reply])
        }
        Miss::Late { reply, sent } => {
            let arrives = match run.arrival(sent) {
                Some(arrival) => format!("arrives only at {}", at(arrival.at)),
                None => "has not arrived by then".into(),
            };
            let sending = format!("{} sends {sent} to {} at {}", sent.who, sent.peer, at(sent.at));
            stale(
                case,
                reply,
                &format!(
                    " with a result that does not show {missed}. For that write, {sending}, which {arrives}"
                ),
                &[sent],
            )
        }
        Miss::Skipped { reply, ref onward } => {
            let sending =
                format!("{} sends {} only to {}", onward[0].who, kinds(onward), names(peers_of(onward)));
            stale(case, reply, &format!(". For {missed}, {sending}"), onward)
        }
        Miss::Ignored { reply, arrival } => {
            let (receipt, lines) = receipt(run, arrival);
            stale(
                case,
                reply,
                &format!(" with a result that does not show {missed}, although {receipt}"),
                &lines,
            )
        }
        Miss::OwnWrite { reply, acknowledgement } => {
            let text = format!(
                " with a result that does not show {missed}, although it acknowledged that write itself at {}",
                at(acknowledgement.at)
            );
            stale(case, reply, &text, &[acknowledgement])
        }
        Miss::EarlyRead { read, reply } => early_read(run, write, read, reply),
        Miss::Alone { ref trails, has_asked } => alone(run, trails, has_asked),
    }
}

fn lost(run: &Index<'_>, missed: &str, request: &Line, first: &Line, loss: &Line) -> Sentence {
    let text = if first > request {
        let sending = format!("{} sends {first} to {} at {}", first.who, first.peer, at(first.at));
        format!("For {missed}, {sending}{}", if_lost(run, first))
    } else {
        let losing = format!("its last {} to {} is lost: {}", quoted(first.name), first.peer, because(loss));
        format!("{} gets {missed} at {}, and {losing}", request.who, at(request.at))
    };
    Sentence::new(Kind::LostMessage, text, &[loss, first, request])
}

/// Words the arrival of a write's copy. If a later message has overtaken it, adds what the node has said to both.
fn receipt<'a>(run: &'a Index<'_>, arrival: &'a Line) -> (String, Vec<&'a Line>) {
    let mut text = format!("{} received {arrival} for that write at {}", arrival.who, at(arrival.at));
    let mut lines = vec![arrival];
    let Some(other) = run.overtaker_of(arrival).filter(|other| other.name == arrival.name) else {
        return (text, lines);
    };
    text += &format!(". This arrives after {other}, which was sent later");
    lines.push(other);
    let answer = |own: &'a Line| run.answer(run.cause(own)?);
    if let Some((first, second)) = answer(other).zip(answer(arrival)) {
        text += &format!(". To these, it sends back {first} and then {second}");
        lines.extend([first, second]);
    }
    (text, lines)
}

/// Words the wrong reply, then `why`, and then the answers on which the read rests.
fn stale(case: &Case<'_>, reply: &Line, why: &str, lines: &[&Line]) -> Sentence {
    let read = case.read().expect("a stale reply has its read");
    let text = format!("{} answers {} at {}{why}", reply.who, call(case.run, read.operation), at(reply.at));
    let requests = Vec::from_iter(case.missed().into_iter().chain([read]).filter_map(|trail| trail.request));
    let mut sentence = Sentence::new(Kind::MissedWrite, text, &[reply]).citing(lines).citing(&requests);
    let answers = read.answers();
    if !answers.is_empty() {
        sentence.add(
            format!(". Before its reply, {} receives {}", reply.who, from_each(case.run, &answers)),
            &answers,
        );
    }
    sentence
}

fn early_read(run: &Index<'_>, write: &Trail<'_>, read: &Trail<'_>, reply: &Line) -> Sentence {
    let state =
        if write.entry.is_ok() { "has no acknowledgement yet" } else { "never gets an acknowledgement" };
    let value = shown(&read.entry.value().map(ToString::to_string).unwrap_or_default());
    let mut text = format!("{} already returns {value} to a read at {}", reply.who, at(reply.at));
    text += &format!(", although the client of {} {state}", call(run, write.operation));
    Sentence::new(Kind::Operation, text, &[reply, write.lines[0]])
}

fn alone(run: &Index<'_>, trails: &[&Trail<'_>], has_asked: bool) -> Sentence {
    let mut parts = Vec::new();
    let mut replies = Vec::new();
    for (trail, reply) in trails.iter().filter_map(|trail| Some((trail, trail.reply?))) {
        let is_refusal = trail.entry.value() == Some(&Value::Bool(false));
        let verb = if trail.is_read() || is_refusal { "answers" } else { "acknowledges" };
        parts.push(format!("{} {verb} {} at {}", reply.who, call(run, trail.operation), at(reply.at)));
        replies.insert(0, reply);
    }
    let each = if parts.len() > 1 { ", each" } else { "" };
    let what = if has_asked { "a response" } else { "waiting for a message" };
    let text = format!("{}{each} without {what} from any other node", parts.join(", and "));
    Sentence::new(Kind::AnsweredAlone, text, &replies)
}
