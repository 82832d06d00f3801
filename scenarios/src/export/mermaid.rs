//! Mermaid: a sequence diagram of messages, with notes for roles and faults. Mermaid reads at most 50,000 characters: of a longer
//! run it gets the causal past of what a failed check reports, else the beginning.

use super::{Exported, Run};
use crate::past::past;
use sim_core::lists::{CollectVec as _, Order as _};
use sim_core::sorted::SortedSet;
use sim_core::trace::Line;

/// The most characters that Mermaid reads.
const ROOM: usize = 50_000;

pub(super) fn write(run: &Run<'_>) -> Exported {
    let whole = diagram(run, run.lines.iter());
    if whole.chars().count() <= ROOM {
        return Exported { text: whole, left_out: None };
    }
    // What a failed check reports, and as much of its causal past as fits.
    let blamed = past(run.loaded, run.seed, None).ok().and_then(|causes| causes.last().map(|line| line.id));
    let end = blamed.map_or(0, |id| run.lines.partition_point(|line| line.id <= id));
    let lines = if end > 0 { influences(&run.lines[..end]) } else { run.lines.iter().collect_vec() };
    let part = |count: usize| if end > 0 { &lines[lines.len() - count..] } else { &lines[..count] };
    let (mut fits, mut too_many) = (0, lines.len() + 1);
    while fits + 1 < too_many {
        let middle = fits.midpoint(too_many);
        let is_short = diagram(run, part(middle).iter().copied()).chars().count() <= ROOM;
        *if is_short { &mut fits } else { &mut too_many } = middle;
    }
    let text = diagram(run, part(fits).iter().copied());
    let at = |line: Option<&&Line>| line.map_or(0.0, |line| line.at.as_secs_f64());
    let (from, to) = (at(part(fits).first()), at(part(fits).last()));
    let what = if end > 0 { "what led to the result of a failed check, " } else { "" };
    let left_out = format!(
        "Mermaid reads {ROOM} characters, so the diagram shows {what}{from:.6} s to {to:.6} s; choose another part with --from and \
         --until"
    );
    Exported { text, left_out: Some(left_out) }
}

/// The lines that may have influenced the last one: its causes, what happened before at the same places, and so on. Faults are for
/// all.
fn influences(lines: &[Line]) -> Vec<&Line> {
    let (mut causes, mut places) = (SortedSet::new(), SortedSet::new());
    causes.extend(lines.last().map(|line| line.id));
    let mut past = Vec::new();
    for line in lines.iter().rev() {
        let is_fault = matches!(line.what, "fault" | "heal");
        let is_past = causes.contains(&line.id) || places.contains(line.who.as_str());
        if is_past && !is_fault {
            causes.extend(line.cause);
            places.insert(line.who.as_str());
        }
        if is_past || is_fault {
            past.push(line);
        }
    }
    past.reverse();
    past
}

fn diagram<'l>(run: &Run<'_>, lines: impl Iterator<Item = &'l Line> + Clone) -> String {
    let all: Vec<String> = run.record().nodes.iter().map(|node| node.name.clone()).collect_vec();
    let alias = |name: &str| match all.iter().position(|own| own == name) {
        Some(place) => format!("n{place}"),
        None => name.to_string(),
    };
    let mut seen: Vec<&str> = Vec::new();
    for line in lines.clone().filter(|line| is_shown(line)) {
        seen.extend([line.who.as_str(), line.peer.as_str()].into_iter().filter(|name| !name.is_empty()));
    }
    let mut text = String::from("sequenceDiagram\n");
    let nodes = all.iter().map(String::as_str).filter(|name| seen.contains(name));
    let mut people: Vec<&str> = nodes.collect_vec();
    seen.retain(|name| !people.contains(name));
    seen.order();
    seen.dedup();
    people.extend(seen);
    for name in &people {
        text.push_str(&format!("  participant {} as {}\n", alias(name), plain(name)));
    }
    let (Some(first), Some(last)) = (people.first(), people.last()) else { return text };
    let over = if first == last { alias(first) } else { format!("{},{}", alias(first), alias(last)) };
    for line in lines.filter(|line| is_shown(line)) {
        let (who, peer, told) = (alias(&line.who), alias(&line.peer), plain(&line.text));
        text.push_str(&match line.what {
            "message" | "request" => format!("  {peer}->>{who}: {told}\n"),
            "drop" => format!("  {peer}-x{who}: {told}\n"),
            "fault" | "heal" => {
                format!("  Note over {over}: {:.6} s {} {told}\n", line.at.as_secs_f64(), line.what)
            }
            what => {
                format!("  Note over {who}: {:.6} s {}\n", line.at.as_secs_f64(), said(what, &told))
            }
        });
    }
    text
}

fn said(what: &str, told: &str) -> String {
    if matches!(what, "status" | "mark") {
        told.to_string()
    } else {
        format!("{what} {told}").trim_end().into()
    }
}

fn is_shown(line: &Line) -> bool {
    let is_note = matches!(line.what, "status" | "mark" | "crash" | "halted" | "pause" | "resume" | "up");
    matches!(line.what, "message" | "request" | "drop" | "fault" | "heal") || is_note
}

/// A text without what ends a statement or begins a code there.
fn plain(text: &str) -> String {
    text.chars().map(|c| if matches!(c, ';' | '#' | '\n' | '\r' | '%') { ' ' } else { c }).collect()
}
