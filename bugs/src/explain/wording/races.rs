//! Words the races within an async node.

use checks::findings::Kind;
use sim_core::nodes::tasks::{TaskDelay, TaskEvent};

use super::Sentence;
use super::phrases::{at, gap, role, times};
use crate::explain::case::Case;
use crate::explain::findings::Race;
use crate::explain::index::{Index, Line};
use crate::explain::trials::{Edit, Made};

/// Maximum number of delays to name.
const NAMED_MAX: usize = 3;

pub fn word(case: &Case<'_>, finding: &Race<'_>, trials: &[&Made<'_>]) -> Sentence {
    let run = case.run;
    match finding {
        Race::Delays(first) => match trials.first().map(|made| &made.edit) {
            Some(Edit::TasksInOrder(needed)) => {
                delays(run, needed).unwrap_or_else(|| many_delays(run, first))
            }
            _ => many_delays(run, first),
        },
        Race::EarlyRequest { request, change } => {
            let event = change.status().map_or("starts".into(), |_| format!("becomes {}", role(run, change)));
            let text = format!("{} gets a request {} after it {event}", request.who, gap(change, request));
            Sentence::new(Kind::Race, text, &[request, change]).dated()
        }
        Race::Overlap { task, other, path, read, between, write } => {
            let text = format!(
                "{task} of {} reads {path} and then writes it, but {other} has written it in between",
                write.who
            );
            Sentence::new(Kind::Race, text, &[read, between, write]).dated()
        }
    }
}

fn many_delays(run: &Index<'_>, first: &Line) -> Sentence {
    let count = run.tasks.iter().filter(|(.., event)| matches!(event, TaskEvent::Delayed(_))).count();
    let text = format!("The scheduler delays tasks {}; `shrink` finds the delays that matter", times(count));
    Sentence::new(Kind::Race, text, &[first])
}

/// Words each of a few delays, with the tasks that run first because of it.
fn delays(run: &Index<'_>, needed: &[TaskDelay]) -> Option<Sentence> {
    let tasks = Vec::from_iter(run.task_lines());
    let mut sentence: Option<Sentence> = None;
    for delay in Some(needed).filter(|needed| needed.len() <= NAMED_MAX)? {
        let index =
            tasks.iter().position(|own| matches!(own.event, TaskEvent::Delayed(own) if own == delay))?;
        let delayed = tasks[index];
        let text = format!("{} of {} {}", delayed.task, delayed.line.who, delayed.event);
        let sentence = match &mut sentence {
            Some(sentence) => {
                sentence.add(format!(". At {}, {text}", at(delayed.line.at)), &[delayed.line]);
                sentence
            }
            none => none.insert(Sentence::new(Kind::Race, text, &[delayed.line]).dated()),
        };
        let own = tasks[index + 1..].iter().filter(|other| other.line.who == delayed.line.who);
        let meanwhile = own.take_while(|other| {
            other.task != delayed.task && other.line.at.since(delayed.line.at).0 <= 2 * delay.by.0
        });
        let ahead = meanwhile.filter(|other| *other.event == TaskEvent::Overtakes(delayed.task));
        for (position, other) in ahead.enumerate() {
            let task = other.task;
            let text =
                if position == 0 { format!(", so {task} runs first") } else { format!(", then {task}") };
            sentence.add(text, &[other.line]);
        }
    }
    sentence
}
