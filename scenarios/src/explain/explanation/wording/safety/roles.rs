//! Words elections, and nodes that hold an exclusive role at the same time.

use checks::__private::findings::Kind;

use crate::explain::explanation::case::Case;
use crate::explain::explanation::findings::{Role, Takeover};
use crate::explain::explanation::index::{Index, Line, peers};
use crate::explain::explanation::wording::Sentence;
use crate::explain::explanation::wording::phrases::{at, call, during, gap, names, quoted, role, trigger};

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
            let text =
                format!("{} has been {} for only {age} when it accepts the read", request.who, begin.name);
            Sentence::new(Kind::Role, text, &[request, begin])
        }
        Role::Elected { begin, ref votes } => {
            let mut text =
                format!("{} has {} votes, with {}", begin.who, tally(run, begin, votes), names(peers(votes)));
            text += &format!(", and becomes {}", role(run, begin));
            Sentence::new(Kind::Role, text, &[begin]).citing(votes)
        }
        Role::Takeover(ref own) => takeover(run, own),
    }
}

/// Returns `3 of 5` for a node and the senders of its votes.
fn tally(run: &Index<'_>, begin: &Line, votes: &[&Line]) -> String {
    format!("{} of {}", peers(votes).len() + 1, run.siblings(&begin.who).len() + 1)
}

fn takeover(run: &Index<'_>, takeover: &Takeover<'_>) -> Sentence {
    let Takeover { begin, ref triggers, asked, is_tallied, log } = *takeover;
    let text = match begin.status() {
        Some(_) => format!("{} becomes {}", begin.who, role(run, begin)),
        None => format!("{} begins to send {}", begin.who, quoted(begin.name)),
    };
    let mut sentence = Sentence::new(Kind::Role, text, &[begin]).dated();
    if let Some(last) = triggers.first() {
        sentence.add(format!(" on {last} from {}", names(peers(triggers))), triggers);
    }
    if is_tallied {
        sentence.text += &format!(": with itself, {} nodes", tally(run, begin, triggers));
    }
    if let Some(asked) = asked {
        // A program's timer has no name.
        let input = if run.has_processes() { String::new() } else { trigger(run, asked) };
        sentence.add(format!(", after it has sent {asked}{input}"), &[asked]);
    }
    if let Some(log) = log {
        sentence.add(format!(". It logs {log}"), &[log]);
    }
    sentence
}
