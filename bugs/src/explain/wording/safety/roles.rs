//! Words elections, and nodes that hold an exclusive role at the same time.

use checks::findings::Kind;

use crate::explain::case::Case;
use crate::explain::findings::{Handover, Role, Takeover};
use crate::explain::index::{Index, Line, peers_of};
use crate::explain::wording::Sentence;
use crate::explain::wording::phrases::{
    at, call, during, from_each, gap, goes_down, names, quoted, reading, role, titled, trigger,
};

pub fn word(case: &Case<'_>, finding: &Role<'_>) -> Sentence {
    let run = case.run;
    match *finding {
        Role::Rivals { operation, reply, own, other, end } => {
            let until = end.map_or("on".into(), |end| format!("to {}", at(end.at)));
            let mut text =
                format!("{} is {} and {} is {}", own.who, role(run, own), other.who, role(run, other));
            text += &format!(" at the same time, from {} {until}", at(own.at.max(other.at)));
            text += &format!(". {} has {} in progress then", reply.who, call(run, operation));
            text += &format!(", and replies at {}", at(reply.at));
            Sentence::new(Kind::TwoLeaders, text, &[reply, own, other]).citing(end.as_slice())
        }
        Role::Outdated { begin, takeover, reply, ref served } => {
            let mut text = format!("{} does not step down as {}", begin.who, role(run, begin));
            text += &format!(" when {} becomes {} at {}", takeover.who, role(run, takeover), at(takeover.at));
            text += &format!(". Both serve clients: {} replies {}", begin.who, during(served));
            Sentence::new(Kind::TwoLeaders, text, &[takeover, begin, reply]).citing(served)
        }
        Role::NewLeader { begin, request } => {
            let age = gap(begin, request);
            let text = format!(
                "{} has been {} for only {age} when it accepts {}",
                request.who,
                begin.name,
                reading(case)
            );
            Sentence::new(Kind::Role, text, &[request, begin])
        }
        Role::Elected { begin, ref votes } => {
            let mut text = format!(
                "{} has {} votes, with {}",
                begin.who,
                tally(run, begin, votes),
                names(peers_of(votes))
            );
            text += &format!(", and becomes {}", role(run, begin));
            Sentence::new(Kind::Role, text, &[begin]).citing(votes)
        }
        Role::Takeover(ref own) => takeover(run, own),
        Role::NewServer { start, reply } => {
            let event = match start.status() {
                Some(_) => format!("has become {}", role(run, start)),
                None => format!("has received {start} from {}", start.peer),
            };
            let text = format!(
                "{} answers {} just {} after it {event}",
                reply.who,
                reading(case),
                gap(start, reply)
            );
            Sentence::new(Kind::Role, text, &[reply, start])
        }
        Role::Handover(ref own) => handover(case, own),
    }
}

/// Returns `3 of 5` for a node and the senders of its votes.
fn tally(run: &Index<'_>, begin: &Line, votes: &[&Line]) -> String {
    format!("{} of {}", peers_of(votes).len() + 1, run.siblings(&begin.who).len() + 1)
}

fn takeover(run: &Index<'_>, takeover: &Takeover<'_>) -> Sentence {
    let Takeover { begin, ref triggers, asked, earlier_candidacy, is_tallied, log, .. } = *takeover;
    let text = match begin.status() {
        Some(_) if triggers.is_empty() => format!("{} becomes {}", begin.who, role(run, begin)),
        Some(_) => format!("{} becomes {} on {}", begin.who, role(run, begin), from_each(run, triggers)),
        None => format!("{} has received {}", begin.who, from_each(run, triggers)),
    };
    let mut sentence = Sentence::new(Kind::Role, text, &[takeover.start(), begin]).citing(triggers).dated();
    if is_tallied {
        sentence.text += &format!(": with itself, {} nodes", tally(run, begin, triggers));
    }
    if let Some(asked) = asked {
        // A program's timer has no name.
        let input = if run.has_processes() { String::new() } else { trigger(run, asked) };
        sentence.add(format!(", after it has sent {asked}{input}"), &[asked]);
    }
    if let Some(status) = earlier_candidacy {
        sentence.add(format!(" as {}", role(run, status)), &[status]);
    }
    if let Some(log) = log {
        let is_earlier =
            run.cause(log).is_some_and(|step| step < takeover.start() && begin.status().is_none());
        let when = if is_earlier { format!(" at {}", at(log.at)) } else { String::new() };
        sentence.add(format!(". It logs {log}{when}"), &[log]);
    }
    if begin.status().is_none() {
        sentence.text += &format!(". From {} on, it sends {}", at(begin.at), quoted(begin.name));
    }
    add_copy(&mut sentence, takeover);
    sentence
}

fn add_copy(sentence: &mut Sentence, takeover: &Takeover<'_>) {
    if let Some(copy) = takeover.copy {
        sentence.add(format!(". {} sends {copy} to {} at {}", copy.who, copy.peer, at(copy.at)), &[copy]);
    }
}

fn handover(case: &Case<'_>, handover: &Handover<'_>) -> Sentence {
    let run = case.run;
    let Handover {
        operation,
        acknowledgement,
        ref answers,
        premature,
        ref takeover,
        shared,
        down,
        unreached_by,
    } = *handover;
    let begin = takeover.begin;
    let leader = &begin.who;
    let text = format!("{} acknowledges {}", titled(run, acknowledgement), call(run, operation));
    let mut sentence = Sentence::new(Kind::Election, text, &[acknowledgement]);
    sentence.text += &format!(" at {}", at(acknowledgement.at));
    if let Some(answer) = answers.first() {
        let is_own = answer.who == acknowledgement.who;
        let receiver = if is_own { String::new() } else { format!("{} has received ", answer.who) };
        sentence.add(format!(", after {receiver}{}", from_each(run, answers)), answers);
    }
    if let Some(sent) = premature {
        let text = format!(". {} had sent {sent} to {} at {}", sent.who, sent.peer, at(sent.at));
        sentence.add(text + ", before that write began", &[sent]);
    }
    let step = match begin.status() {
        Some(_) => format!("becomes {}", role(run, begin)),
        None => format!("begins to send {}", quoted(begin.name)),
    };
    let Some(vote) = shared.and_then(|vote| run.cause(vote)) else {
        let triggers = &takeover.triggers;
        sentence.add(
            format!(". {leader} {step} at {}, after {}", at(begin.at), from_each(run, triggers)),
            triggers,
        );
        sentence.add(". No node is in both groups", &[begin]);
        return sentence;
    };
    if let Some(down) = down {
        sentence.add(format!(". {}", goes_down(case, down)), &[down]);
    }
    let order = if vote < acknowledgement { "Before that" } else { "Later" };
    sentence.add(format!(". {order}, at {}, {} sends {vote} to {leader}", at(vote.at), vote.who), &[vote]);
    if let Some(asked) = shared.and_then(|vote| run.question(vote)) {
        sentence.add(format!(" in answer to {asked}"), &[asked]);
    }
    sentence.add(format!(", and {leader} {step}"), &[begin]);
    // The common node may have refused.
    if let Some(deciding) = takeover.triggers.first().filter(|deciding| deciding.text != vote.text) {
        sentence.add(format!(" after {deciding} from {}", deciding.peer), &[deciding]);
    }
    if let Some(kind) = unreached_by.filter(|_| vote > acknowledgement) {
        sentence.text += &format!(". No {} sent since that write has reached {leader} by then", quoted(kind));
    }
    add_copy(&mut sentence, takeover);
    sentence
}
