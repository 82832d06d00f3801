//! Words where operations fail.

use checks::findings::Kind;
use sim_core::types::number::counted;

use crate::explain::case::Case;
use crate::explain::findings::{Ending, Failing};
use crate::explain::index::{Index, Line, actors_of, peers_of};
use crate::explain::wording::Sentence;
use crate::explain::wording::phrases::{
    any_of, at, because, call, during, gap, glossed, goes_down, kinds, names, share, so_far, trigger,
};
use crate::explain::wording::reports::remark;

pub fn word(case: &Case<'_>, finding: &Failing<'_>) -> Sentence {
    let run = case.run;
    match *finding {
        Failing::Outage { from, until, is_over } => {
            let end = if is_over { "" } else { ", the end of the trace" };
            let text = format!("no further operation succeeds until {}{end}", at(until.at));
            Sentence::new(Kind::Outage, text, &[from, until])
        }
        Failing::AtMarks(ref marks) => {
            let text = format!("{} reports {}", any_of(&actors_of(marks)), glossed(run, marks));
            failed(case, marks, &format!("{text}, as at {}{}", at(marks[0].at), trigger(run, marks[0])))
        }
        Failing::AtLosses(ref losses) => {
            let link = format!("from {} to {}", any_of(&peers_of(losses)), any_of(&actors_of(losses)));
            failed(
                case,
                losses,
                &format!("a message of kind {} {link} is lost: {}", kinds(losses), because(losses[0])),
            )
        }
        Failing::AtClients(ref begins) => failed(case, begins, "no request reaches a node"),
        Failing::AtNodes { ref arrivals, ending, mark } => at_nodes(case, arrivals, ending, mark),
        Failing::SkippedCall { operation, answer, begin, ref usual } => {
            let mut text = format!("{} answers {} without any call", answer.who, call(run, operation));
            text += &format!(" to {}, which most successful operations make", names(peers_of(usual)));
            Sentence::new(Kind::Message, text, &[answer, begin]).citing(usual).dated()
        }
        Failing::Crossing { mark, notice, sent, last } => crossing(run, mark, notice, sent, last),
        Failing::Unheeded { mark, ref later } => {
            let mut sentence = remark(run, mark);
            sentence.add(
                format!(". Messages keep arriving there, and it reports {} {}", later[0], during(later)),
                later,
            );
            sentence
        }
        Failing::HotKeys { ref keys, used, count, line } => {
            let all = counted(case.subject.operations.len() as u64, "failed operation");
            let hot = names(keys.iter().map(|key| format!("x{key}")));
            let text = format!("{count} of the {all} have {} of the {used} keys in use ({hot})", keys.len());
            Sentence::new(Kind::FailedOperations, text, &[line])
        }
        Failing::Interrupted { operation, begin, down, last, next } => {
            let mut text = format!("{} in the middle of {}", goes_down(case, down), call(run, operation));
            text += &format!(": it has sent {last} to {}", last.peer);
            let mut sentence = Sentence::new(Kind::Wait, text, &[down, last, begin]);
            if let Some(answer) = run.answer(last) {
                sentence.add(format!(", which answers {answer}"), &[answer]);
            }
            match next {
                Some(next) => {
                    sentence.add(format!(". Its next message about it is {next} at {}", at(next.at)), &[next])
                }
                None => sentence.text += &format!(". It does not send the value again{}", so_far(run)),
            }
            sentence
        }
        Failing::KeyRecovers { key, down, back, success } => {
            let mut text = format!("{} is back at {}", down.who, at(back.at));
            text += &format!(", and the first new operation on x{key} succeeds at {}", at(success.at));
            Sentence::new(Kind::Wait, text, &[down, back, success])
        }
    }
}

/// Words what happens at `points`, one in each of some failed operations.
fn failed(case: &Case<'_>, points: &[&Line], what: &str) -> Sentence {
    let text = format!("In {}, {what}", share(case, points.len(), "failed operation"));
    Sentence::new(Kind::FailedOperations, text, points)
}

fn at_nodes(case: &Case<'_>, arrivals: &[&Line], ending: Ending<'_>, mark: Option<&Line>) -> Sentence {
    let first = arrivals[0];
    let mut sentence = failed(
        case,
        arrivals,
        &format!("the failure leads back to {}. In the first, ", any_of(&actors_of(arrivals))),
    );
    match ending {
        Ending::Answer(answer) => {
            // The trace has the outcome of a process's reply, and not its message.
            let is_quote = !answer.is_reply() || !case.run.has_processes();
            let said = if is_quote { answer.to_string() } else { "with an error".into() };
            sentence.add(format!("{} answers {said} after {}", answer.who, gap(first, answer)), &[answer]);
        }
        Ending::Silence(end) => {
            let text = format!(
                "the operation ends {} after its request has arrived there, and has waited for {} in vain",
                gap(first, end),
                first.who
            );
            sentence.add(text, &[end]);
        }
    }
    if let Some(mark) = mark {
        sentence.add(format!("; {} reports {}", mark.who, glossed(case.run, &[mark])), &[mark]);
    }
    sentence
}

fn crossing(run: &Index<'_>, mark: &Line, notice: &Line, sent: &Line, last: Option<&Line>) -> Sentence {
    let caller = &sent.who;
    let mut sentence = remark(run, mark);
    if let Some(last) = last {
        sentence.text += &format!(", {} after the last message from {caller}", gap(last, mark));
    }
    let text =
        format!(". Its {notice} reaches {caller} {} after that node has sent {sent}", gap(sent, notice));
    sentence.add(text + ": the two messages cross", &[notice, sent]);
    sentence.citing(last.as_slice())
}
