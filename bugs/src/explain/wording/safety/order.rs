//! Words what takes effect twice, or in the wrong order.

use checks::findings::Kind;
use sim_core::SimDuration;

use crate::explain::case::Case;
use crate::explain::findings::Order;
use crate::explain::index::{Index, Line};
use crate::explain::trail::Trail;
use crate::explain::wording::Sentence;
use crate::explain::wording::phrases::{at, call, during, if_lost, names, span};

pub fn word(case: &Case<'_>, finding: &Order<'_>) -> Sentence {
    let run = case.run;
    match *finding {
        Order::Duplicate { first, again } => {
            let mut sentence = duplicate(first, again);
            if let Some(newer) = run.overtaker_of(again) {
                sentence.add(format!(", after the newer {newer}"), &[newer]);
            }
            sentence.text += &reaction(run, again);
            sentence
        }
        Order::Duplicates { first, again, ref all } => {
            let mut sentence = duplicate(first, again);
            sentence.add(format!(". Duplicates arrive {}", during(all)), all);
            sentence
        }
        Order::LateMessage { late, overtaker } => {
            let mut text = format!("{late} from {} reaches {} late, at {}", late.peer, late.who, at(late.at));
            text += &format!(": after {overtaker} from {}, which was sent later", overtaker.peer);
            Sentence::new(Kind::LateMessage, text + &reaction(run, late), &[late, overtaker])
        }
        Order::LateWrite { old, new, first, last, arrival } => {
            let mut text = format!("During {}, {} sends {first}", call(run, old.operation), first.who);
            text += &format!(" to {} at {}{}", first.peer, at(first.at), if_lost(run, first));
            if first != last {
                text += &format!(". It sends the same again at {}", at(last.at));
            }
            text += &format!(
                ". It arrives at {}, after that write has ended at {}",
                at(arrival.at),
                at(old.end.at)
            );
            text += &format!(" and the newer {} at {}", call(run, new.operation), at(new.end.at));
            Sentence::new(Kind::LateMessage, text, &[arrival, first, last, old.end, new.end])
        }
        Order::Retry { write, first, again, acknowledged } => retry(run, write, [first, again], acknowledged),
        Order::Clocks { own, theirs, ahead_ns, apart_ns } => clocks(run, own, theirs, ahead_ns, apart_ns),
        Order::ConcurrentWrites { lost, kept, ref lines } => {
            let text = format!(
                "{} and {} are concurrent: each begins before the other ends. \
                 Both are acknowledged, but a later read returns only the second",
                call(run, lost),
                call(run, kept)
            );
            Sentence::new(Kind::WriteOrder, text, lines)
        }
    }
}

fn duplicate(first: &Line, again: &Line) -> Sentence {
    let mut text = format!("{} handles {again} from {} twice", again.who, again.peer);
    text += &format!(". The duplicate arrives at {}", at(again.at));
    Sentence::new(Kind::Duplicate, text, &[again, first])
}

fn reaction(run: &Index<'_>, step: &Line) -> String {
    let writes = step.writes.then(|| "writes to its disk".to_string());
    let reports = run.marks(step).first().map(|mark| format!("reports {mark}"));
    let acts = Vec::from_iter(writes.into_iter().chain(reports));
    if acts.is_empty() {
        String::new()
    } else {
        format!(". {} still acts on it: it {}", step.who, names(acts))
    }
}

fn retry(
    run: &Index<'_>,
    write: &Trail<'_>,
    [first, again]: [&Line; 2],
    acknowledged: [bool; 2],
) -> Sentence {
    let fate = if acknowledged[0] {
        "acknowledges it, but the reply does not arrive before the retry"
    } else {
        "does not answer"
    };
    let mut text = format!("{} sends {} again", first.peer, call(run, write.operation));
    text += &format!(". {} gets it at {} and {fate}", first.who, at(first.at));
    text += &format!(". {} gets the retry at {}", again.who, at(again.at));
    if acknowledged[1] {
        text += " and acknowledges it";
    }
    Sentence::new(Kind::Retry, text, &[again, first, write.end])
}

fn clocks(run: &Index<'_>, own: &Line, theirs: &Line, ahead_ns: i64, apart_ns: i64) -> Sentence {
    let (side, truly, seemingly) =
        if ahead_ns > 0 { ("behind", "after", "earlier") } else { ("ahead of", "before", "later") };
    let length = |ns: i64| span(SimDuration(ns.unsigned_abs()));
    let gets = |request: &Line| {
        let operation = request.operation.map(|index| call(run, index as usize));
        format!("{} gets {}", request.who, operation.unwrap_or_default())
    };
    let mut text = format!("The clock of {} is {} {side} that of {}", own.who, length(ahead_ns), theirs.who);
    text += &format!(". {} {} {truly} {}", gets(own), length(apart_ns), gets(theirs));
    text += &format!(", but by their clocks it is {seemingly}");
    Sentence::new(Kind::WriteOrder, text, &[own, theirs])
}
