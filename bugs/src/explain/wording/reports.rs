//! Words single events, and series of equal ones.

use checks::findings::{self, Kind};
use models::interface::exchanges::Logged;
use sim_core::types::number::counted;

use super::Sentence;
use super::phrases::{
    at, call, during, gap, glossed, goes_down, if_lost, names, noted, on, outcome, replies, they, titled,
    trigger,
};
use crate::explain::case::Case;
use crate::explain::findings::Report;
use crate::explain::index::{Index, Line, actors_of, peers_of};

pub fn word(case: &Case<'_>, finding: &Report<'_>) -> Sentence {
    let run = case.run;
    let message = |text, line| Sentence::new(Kind::Message, text, &[line]);
    match finding {
        Report::Fault { injection, line, counts_series } => {
            let mut sentence = fault(run, *injection, *line);
            let count = run.series(*injection).len();
            if *counts_series && count > 1 {
                sentence.text +=
                    &format!("; this fault is injected {} in all", counted(count as u64, "time"));
            }
            sentence
        }
        Report::Outcome { operation, lines, sought, answers } => {
            let text = findings::operation(run.record, *operation, *sought).text;
            let mut sentence = Sentence::new(Kind::Operation, text, lines);
            if !answers.is_empty() {
                sentence.add(format!(", after it has heard from {}", names(peers_of(answers))), answers);
            }
            sentence
        }
        Report::Attempts { operation, attempts, begin } => {
            let first = attempts[0];
            let fate =
                if attempts.len() > 1 { format!(", {}", during(attempts)) } else { if_lost(run, first) };
            let text = format!(
                "{} sends {} to {}{fate}",
                first.who,
                call(run, *operation),
                names(peers_of(attempts))
            );
            Sentence::new(Kind::Message, text, attempts).citing(&[begin])
        }
        Report::Reply(reply) => {
            message(format!("{} {} to {}", reply.who, replies(run, reply), reply.peer), reply)
        }
        Report::Marks(marks) => {
            let text =
                format!("{} {} {}", they(&actors_of(marks), "report"), glossed(run, marks), during(marks));
            Sentence::new(Kind::Mark, text, marks)
        }
        Report::Remark(mark) => remark(run, mark),
        Report::Sends(group) => sends(run, group),
        Report::Reaction(sent) => {
            let sender = run.cause(sent).map_or_else(|| sent.who.to_string(), |step| titled(run, step));
            message(format!("{sender} sends {sent} to {}{}", sent.peer, trigger(run, sent)), sent)
        }
        Report::Handler(step) => message(format!("{} acts{}", step.who, on(run, step)), step),
        Report::Receipt(line) => message(format!("{} receives {line} from {}", line.who, line.peer), line),
        Report::Log { line, handler } => log(run, line, *handler),
        Report::Traceback { mark, last } => {
            let words = match run.logged(last) {
                Logged::Note(note) => noted(note),
                _ => format!("logs {last}"),
            };
            Sentence::new(Kind::Mark, format!("{} reports {mark}, and {words}", mark.who), &[mark, last])
        }
        Report::Actions(group) => actions(run, group),
        Report::Restart(boot) => Sentence::new(Kind::Heal, format!("{} restarts", boot.who), &[boot]),
        Report::Lives { before, down, boot, after } => lives(case, before, down, boot, after),
        Report::Panic { is_alone } => panic(run, *is_alone),
        Report::Settings => {
            Sentence::new(Kind::Setting, "The failure depends on these settings".into(), &[&run.lines[0]])
        }
    }
}

/// Words an injection with its end. `line` is the id of its line in the trace.
pub fn fault(run: &Index<'_>, injection: usize, line: u64) -> Sentence {
    let own = &run.record.faults[injection];
    let mut text = findings::fault(run.record, injection).text;
    if let Some(until) = own.until.filter(|until| *until > own.at) {
        text += &format!(", until {}", at(until));
    }
    if let Some(sent) = run.message_of(injection) {
        text += &format!(": {sent}");
    }
    let who = own.targets.clone();
    Sentence {
        kind: Kind::Fault,
        at: own.at,
        who,
        text,
        events: vec![line],
        trials: Vec::new(),
        is_dated: true,
    }
}

/// Words the marks of the handler that reports `mark`, with its input.
pub fn remark(run: &Index<'_>, mark: &Line) -> Sentence {
    let handler = run.cause(mark).unwrap_or(mark);
    let marks = [vec![mark], run.marks(handler)].concat();
    let text = format!("{} reports {}{}", mark.who, glossed(run, &marks), on(run, handler));
    let mut sentence = Sentence::new(Kind::Mark, text, &marks).citing(&[handler]).dated();
    if let Some(arm) = run.cause(handler).filter(|_| handler.is_timer() && !handler.text.is_empty()) {
        sentence.add(format!(", which it set {} earlier{}", gap(arm, handler), trigger(run, arm)), &[arm]);
    }
    sentence
}

fn log(run: &Index<'_>, line: &Line, handler: Option<&Line>) -> Sentence {
    let text = match (run.logged(line), handler) {
        (Logged::Note(note), Some(_)) => format!("{} restarts, and {}", line.who, noted(note)),
        (_, Some(step)) => format!("{} logs {line}{}", line.who, on(run, step)),
        (_, None) => format!("{} logs {line}", line.who),
    };
    Sentence::new(Kind::Mark, text, &[line]).citing(handler.as_slice())
}

fn panic(run: &Index<'_>, is_alone: bool) -> Sentence {
    let violation = run.record.violation.as_ref().expect("a panic is a violation");
    let start = if is_alone { "Without an injected fault, " } else { "" };
    let text = format!("{start}{} panics: {}", run.record.name_of(violation.node), violation.detail);
    Sentence::new(Kind::Violation, text, &[run.last()])
}

fn sends(run: &Index<'_>, group: &[&Line]) -> Sentence {
    let first = group[0];
    let (fate, end) = outcome(run, first);
    let text = format!("{} sends {first} to {}{fate}", first.who, first.peer);
    let mut sentence = Sentence::new(Kind::Message, text, &[first, end]);
    let marks = run.arrival(first).map_or_else(Vec::new, |arrival| run.marks(arrival));
    if !marks.is_empty() {
        sentence.add(format!("; {} reports {}", first.peer, glossed(run, &marks)), &marks);
    }
    if let [_, .., last] = group {
        let more = &group[1..];
        let fate = if run.arrival(first).is_some() { "" } else { " in vain" };
        let sending = format!("{} {} more{fate}", they(&actors_of(more), "send"), more.len());
        let when = if more.len() == 1 { " at" } else { ", until" };
        sentence.add(format!(". {sending} to {}{when} {}", names(peers_of(more)), at(last.at)), more);
    }
    sentence
}

fn lives(case: &Case<'_>, before: &[&Line], down: &Line, boot: &Line, after: &[&Line]) -> Sentence {
    let sending = |sent: &&Line| format!("sends {sent} to {} at {}", sent.peer, at(sent.at));
    let [last, first] = [before, after].map(|sends| Vec::from_iter(sends.iter().map(sending)).join("; "));
    let mut text = format!("{} {last}. {}", down.who, goes_down(case, down));
    text += &format!(", and restarts at {}. It {first}", at(boot.at));
    Sentence::new(Kind::Message, text, before).citing(&[down, boot]).citing(after)
}

fn actions(run: &Index<'_>, group: &[&Line]) -> Sentence {
    let first = group[0];
    let mut text = format!("{} {}", first.who, run.terminology.action_of(first.name).unwrap_or_default());
    if group.len() > 1 {
        text += &format!(". That happens {}, on {}", during(group), names(actors_of(group)));
    }
    Sentence::new(Kind::Action, text, group).dated()
}
