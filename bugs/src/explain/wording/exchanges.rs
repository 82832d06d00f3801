//! Words the messages by which a node serves operations.

use checks::findings::Kind;
use sim_core::SimDuration;
use sim_core::types::number::counted;

use super::Sentence;
use super::phrases::{at, call, from_each, if_lost, kinds, names, outcome, quoted, replies, titled};
use super::reports::remark;
use crate::explain::case::Case;
use crate::explain::findings::{Exchange, Pass, Served};
use crate::explain::index::{Index, Line, Lines, Service, peers_of};

/// Maximum number of characters for the messages of one operation, unless the two most telling have more.
const TURNS_MAX: usize = 360;
/// A part of an exchange has a time of its own after a longer gap.
const GAP_MAX: SimDuration = SimDuration::ms(20);

pub fn word(case: &Case<'_>, finding: &Exchange<'_>) -> Sentence {
    let run = case.run;
    match finding {
        Exchange::Served(own) => served(run, own),
        Exchange::Remark { mark, answer } => {
            let mut sentence = remark(run, mark);
            sentence.add(format!(", and replies {answer}"), &[answer]);
            sentence
        }
        Exchange::RepeatedCall { first, answer, again } => {
            let mut text = format!("{} receives {first} from {} at {}", first.who, first.peer, at(first.at));
            text += &format!(", and sends {answer} to {}{}", answer.peer, if_lost(run, answer));
            text +=
                &format!(". {} receives {again} from {} at {} again", again.who, again.peer, at(again.at));
            Sentence::new(Kind::Retry, text, &[first, answer, again])
        }
        Exchange::RepeatedRelay { operation, passes } => repeated_relay(run, *operation, passes),
        Exchange::Gossip { first, later } => {
            let text = format!("{} sends {first} to {}", first.who, first.peer);
            let mut sentence = Sentence::new(Kind::Message, text, &[first]);
            for (input, sent) in later {
                if let Some(input) = input {
                    sentence
                        .add(format!("; receives {input} from {} at {}", input.peer, at(input.at)), &[input]);
                }
                sentence.add(format!("; sends {sent} to {} at {}", sent.peer, at(sent.at)), &[sent]);
            }
            sentence
        }
    }
}

fn repeated_relay(run: &Index<'_>, operation: usize, passes: &[Pass<'_>; 2]) -> Sentence {
    let [first, again] = [passes[0].sent, passes[1].sent];
    let second = if again.text == first.text { "the same again".into() } else { again.to_string() };
    let mut text = format!("For {}, {} sends {first}", call(run, operation), first.who);
    text += &format!(" to {} at {}, and {second}", first.peer, at(first.at));
    text += &format!(" to {} at {}. Both arrive", again.peer, at(again.at));
    let mut sentence = Sentence::new(Kind::Retry, text, &[first, again]);
    for (pass, which) in passes.iter().zip(["first", "second"]) {
        if let Some(sent) = pass.reaction {
            let sending = format!("{} sends {sent} to {} at {}", sent.who, sent.peer, at(sent.at));
            sentence.add(format!(". On the {which}, {sending}{}", if_lost(run, sent)), &[sent]);
        }
    }
    sentence
}

/// One thing that a server does, with the lines that show it.
struct Part<'a> {
    line: &'a Line,
    act: String,
    /// What follows the act and its time.
    rest: String,
    cited: Lines<'a>,
}

fn served(run: &Index<'_>, served: &Served<'_>) -> Sentence {
    let mut parts = Vec::new();
    let mut length = 0;
    let mut omitted = Vec::new();
    for group in &served.turns {
        let part = turn(run, group, served.reply);
        length += part.act.len() + part.rest.len();
        // The same message once more, with the same fate, says nothing new.
        let is_repeat =
            parts.iter().any(|own: &Part<'_>| own.line.name == part.line.name && own.rest == part.rest);
        if !is_repeat && (length <= TURNS_MAX || parts.len() < 2) {
            parts.push(part);
        } else {
            omitted.extend(group);
        }
    }
    let log = |line| Part { line, act: format!("logs {line}"), rest: String::new(), cited: Vec::new() };
    parts.extend(served.logs.iter().copied().map(log));
    let shown = Vec::from_iter(parts.iter().flat_map(|part| part.cited.first()).copied());
    parts.extend(served.reply.map(|reply| reply_of(run, served, reply, &shown)));
    parts.sort_by_key(|part| part.line.id);

    let request = served.request;
    let through = |relay: Service<'_>| format!(" through {} as {}", relay.request.who, quoted(request.name));
    let through = served.relay.map(through).unwrap_or_default();
    let text = format!("{} gets {}{through}, and then", titled(run, request), call(run, served.operation));
    let mut sentence = Sentence::new(Kind::Exchange, text, &[request]).dated();
    let mut previous = request.at;
    let mut separator = " ";
    for Part { line, act, rest, cited } in parts {
        let when =
            if line.at.since(previous) > GAP_MAX { format!(" at {}", at(line.at)) } else { String::new() };
        sentence.add(format!("{separator}{act}{when}{rest}"), &[line]);
        sentence.add("", &cited);
        previous = cited.first().map_or(line.at, |end| end.at);
        separator = "; ";
    }
    if served.is_silent {
        let silence = if served.relay.is_some() { "no other message" } else { "no message to another node" };
        sentence.text += &format!("{separator}sends {silence} meanwhile");
    }
    if !omitted.is_empty() {
        sentence.text +=
            &format!("; {} of kind {} omitted", counted(omitted.len() as u64, "message"), kinds(&omitted));
    }
    sentence.citing(&Vec::from_iter(served.relay.iter().flat_map(|relay| [relay.request, relay.reply])))
}

/// Words the first of the messages that one handler sends to several nodes, and names the receivers of the others.
/// An answer that follows the server's `reply` has had no part in it.
fn turn<'a>(run: &'a Index<'_>, group: &[&'a Line], reply: Option<&Line>) -> Part<'a> {
    let line = group[0];
    let is_late =
        |answer: &Line| run.has_programs() && reply.is_some_and(|reply| line < reply && reply < answer);
    let (mut rest, end) =
        if run.answer(line).is_some_and(is_late) { (String::new(), line) } else { outcome(run, line) };
    let (lost, others): (Lines<'_>, Lines<'_>) = group[1..].iter().partition(|sent| run.loss(sent).is_some());
    if !others.is_empty() {
        rest += &format!("; sends one to {} too", names(peers_of(&others)));
    }
    if !lost.is_empty() {
        rest += &format!("; sends one to {} in vain", names(peers_of(&lost)));
    }
    Part { line, act: format!("sends {line} to {}", line.peer), rest, cited: [&[end], &group[1..]].concat() }
}

/// `shown` are the answers that the sentence has quoted.
fn reply_of<'a>(run: &Index<'_>, served: &Served<'a>, line: &'a Line, shown: &[&Line]) -> Part<'a> {
    // The message to a relay only has what the client gets.
    let act = match served.relay.filter(|_| line.is_send()) {
        Some(relay) => replies(run, relay.reply),
        None => format!("{} to {}", replies(run, line), line.peer),
    };
    let mut rest = String::new();
    let mut cited = Vec::new();
    if served.triggers.iter().all(|own| run.cause(own).is_some_and(|sent| !shown.contains(&sent))) {
        cited.clone_from(&served.triggers);
    }
    if !cited.is_empty() {
        // Squall cannot tell which input of a shared step leads to the reply.
        let link = if run.inputs_of(line).len() > 1 { "in a step that handles" } else { "on" };
        rest += &format!(" {link} {}", from_each(run, &cited));
    }
    rest += &if_lost(run, line);
    // After a single message, the sentence already says who has answered.
    if !served.answers.is_empty() && served.turns.iter().any(|group| group.len() > 1) {
        rest += &format!(", after it has heard from {}", names(peers_of(&served.answers)));
        cited.extend(&served.answers);
    }
    Part { line, act, rest, cited }
}
