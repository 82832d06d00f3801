//! Words why a value takes effect twice, or after a later one.

use checks::findings::Kind;

use crate::explain::case::Case;
use crate::explain::findings::{FirstCopy, Repeat};
use crate::explain::index::{Line, first_and_last};
use crate::explain::wording::Sentence;
use crate::explain::wording::phrases::{at, gap, glossed, goes_down, if_lost, item, names, trigger};

pub fn word(case: &Case<'_>, finding: &Repeat<'_>) -> Sentence {
    let run = case.run;
    match *finding {
        Repeat::Overtaken { old, new, first, second } => {
            let old = item(run, old);
            let mut text = format!(
                "{} sends {old} to {} at {}{}",
                first.who,
                first.peer,
                at(first.at),
                if_lost(run, first)
            );
            text += &format!(". Before {old} has arrived, it sends {} at {}", item(run, new), at(second.at));
            Sentence::new(Kind::LateMessage, text + ", which arrives first", &[first, second])
        }
        Repeat::LateCopy { old, new, again, is_repeat, late, early } => {
            let old = item(run, old);
            let mut text = String::new();
            if is_repeat {
                text += &format!(
                    "{} sends {old} again at {}{}, so ",
                    again.who,
                    at(again.at),
                    trigger(run, again)
                );
            }
            text += &format!("{old} reaches {} {} after {}", late.who, gap(early, late), item(run, new));
            Sentence::new(Kind::LateMessage, text, &[again, late, early])
        }
        Repeat::Way { operation, begin, arrival, ref done } => {
            let mut text = format!("{}, which the client sent at {}", item(run, operation), at(begin.at));
            text += &format!(
                ", reaches {} at {} in {arrival} from {}",
                arrival.who,
                at(arrival.at),
                arrival.peer
            );
            if let Some(first) = done.first() {
                text += &format!(", and is handled there at {}", at(first.at));
            }
            Sentence::new(Kind::Message, text, &[arrival, begin]).citing(done)
        }
        Repeat::SentAgain { operation, first, again, down } => {
            let word = if again.who == first.who { "again" } else { "too" };
            let text = format!("{} sends {} {word}{}", again.who, item(run, operation), trigger(run, again));
            let mut sentence = Sentence::new(Kind::RepeatedValue, text, &[again, first]);
            let handler = run.cause(again).filter(|_| again.is_send());
            let marks = handler.map_or_else(Vec::new, |handler| run.marks(handler));
            if !marks.is_empty() {
                sentence.add(format!(", and reports {}", glossed(run, &marks)), &marks);
            }
            sentence.text += &format!(". This copy leaves for {} at {}", again.peer, at(again.at));
            sentence.text += &format!(", {} after the first", gap(first, again));
            if let Some(down) = down {
                sentence.add(format!(". In between, {}", goes_down(case, down)), &[down]);
            }
            sentence
        }
        Repeat::FirstCopy { operation, arrival, state } => first_copy(case, operation, arrival, state),
        Repeat::HandledTwice { operation, ref done } => {
            let each = names(done.iter().map(|done| format!("by {} at {}", done.who, at(done.at))));
            let text = format!("{} is handled {each}", item(run, operation));
            Sentence::new(Kind::RepeatedValue, text, &[first_and_last(done).1]).citing(done)
        }
    }
}

fn first_copy(case: &Case<'_>, operation: usize, arrival: &Line, state: FirstCopy<'_>) -> Sentence {
    let (fate, line) = match state {
        FirstCopy::InFlight(sent) => (
            format!(", only after the second copy has left and {} after it was sent", gap(sent, arrival)),
            sent,
        ),
        FirstCopy::Down(down) => {
            (format!(". {}, before a confirmation has arrived", goes_down(case, down)), down)
        }
        FirstCopy::InProgress(timer) => (format!(", and still works on it until {}", at(timer.at)), timer),
        FirstCopy::Answered(answer) => {
            (format!(", and sends {answer} at {}{}", at(answer.at), if_lost(case.run, answer)), answer)
        }
        FirstCopy::Held(again) => (", and is still up when the second copy leaves".into(), again),
    };
    let text = format!("{} receives {} at {}{fate}", arrival.who, item(case.run, operation), at(arrival.at));
    Sentence::new(Kind::RepeatedValue, text, &[arrival, line])
}
