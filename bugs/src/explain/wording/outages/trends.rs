//! Words what repeats or grows while a run is unhealthy.

use checks::findings::Kind;
use sim_core::SimDuration;
use sim_core::types::number::{counted, whole};

use crate::explain::case::Case;
use crate::explain::findings::{Resend, Trend};
use crate::explain::index::{Index, Line, Lines, actors_of, first_and_last, peers_of};
use crate::explain::wording::Sentence;
use crate::explain::wording::phrases::{at, during, gap, names, quoted, so_far, span, they, times};

pub fn word(case: &Case<'_>, finding: &Trend<'_>) -> Sentence {
    let run = case.run;
    match finding {
        Trend::Exceeds { line, value } => {
            let text = format!(
                "{} at {} exceeds the bound for the first time: {value}",
                quoted(line.name),
                line.who
            );
            Sentence::new(Kind::Measure, text, &[line])
        }
        Trend::Resend(own) => resend(run, own),
        Trend::Load { now: (now, new_rate), before: (before, old_rate) } => {
            let mut text = format!("clients begin an operation {} ({new_rate:.1}/s)", during(now));
            text += &format!(", after {} ({old_rate:.1}/s)", during(before));
            Sentence::new(Kind::Measure, text, now).citing(before)
        }
        Trend::NewMarks(groups) => new_marks(run, groups),
        Trend::Gauge { peak, value, usual, healthy } => {
            let amount = |number: i64| {
                let number = number.max(0).cast_unsigned();
                if peak.name.ends_with("_ns") { span(SimDuration(number)) } else { whole(number) }
            };
            let mut text =
                format!("{} at {} grows from at most {}", quoted(peak.name), peak.who, amount(*usual));
            text += &format!(" before {} to {} at {}", at(*healthy), amount(*value), at(peak.at));
            Sentence::new(Kind::Measure, text, &[peak])
        }
    }
}

/// Returns `, 30 s after the last fault has ended` for a line that is a tenth of the run later than that.
fn after_faults(run: &Index<'_>, line: &Line) -> String {
    let since = run.healed().map(|healed| line.at.since(healed));
    let long = since.filter(|since| since.0 > run.record.ended.0 / 10);
    long.map_or_else(String::new, |since| format!(", {} after the last fault has ended", span(since)))
}

fn latest<'a>(groups: &[Lines<'a>]) -> &'a Line {
    groups.iter().map(|same| first_and_last(same).1).max_by_key(|last| last.id).expect("a trend has events")
}

fn resend(run: &Index<'_>, resend: &Resend<'_>) -> Sentence {
    let Resend { ref repeated, usual, has_ranges, fresh, is_stuck } = *resend;
    let worst = repeated.iter().max_by_key(|same| same.len()).expect("a resend has repeats");
    let all = repeated.concat();
    let last = latest(repeated);
    let noun = if run.has_values() { "value" } else { "request" };
    let what = if has_ranges {
        "records from the same position".into()
    } else {
        format!("the same {}", counted(repeated.len() as u64, noun))
    };
    let repeats = counted((all.len() - usual * repeated.len()) as u64, "repeat");
    let mut text =
        format!("{} {what} to {} again and again", they(&actors_of(&all), "send"), names(peers_of(&all)));
    text += &format!(": {repeats} until {}{}", at(last.at), after_faults(run, last));
    text += &format!(". The content of {} goes out {}", worst[0], times(worst.len()));
    let mut sentence = Sentence::new(Kind::Retry, text, worst).citing(&[last, fresh]);
    if let Some(answer) = run.answer(worst[0]).filter(|_| !has_ranges) {
        sentence.add(
            format!(". The first attempt gets the answer {answer} after {}", gap(worst[0], answer)),
            &[answer],
        );
    }
    if is_stuck {
        sentence.text += &format!(". After {}, this hop carries nothing new{}", at(fresh.at), so_far(run));
    }
    sentence
}

fn new_marks(run: &Index<'_>, groups: &[Lines<'_>]) -> Sentence {
    let first = groups[0][0];
    let last = latest(groups);
    let text = format!("From {} to {}{}", at(first.at), at(last.at), after_faults(run, last));
    let mut sentence = Sentence::new(Kind::Mark, text, &[first, last]);
    for (position, same) in groups.iter().enumerate() {
        let separator = if position == 0 { ", " } else { "; " };
        sentence.add(
            format!("{separator}{} {} {}", they(&actors_of(same), "report"), same[0], times(same.len())),
            same,
        );
    }
    sentence
}
