//! The phrases that findings share.

use std::fmt::{self, Display};

use checks::__private::{findings, select_percentile};
use sim_core::__private::{DropReason, Field, duration, whole};
use sim_core::{SimDuration, Time};

use super::index::{Event, Index, Line, Parties, StateChange, ends, grouped};
use crate::format::escape::{shortened, visible};

/// Maximum number of characters of a message or a value, of one with long words or of a log's line, and of a word.
const QUOTED_MAX: usize = 80;
const LONG_MAX: usize = 200;
const WORD_MAX: usize = 64;

/// Quotes the line's text.
impl Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // One long field must not hide the others.
        let words = Vec::from_iter(self.text.split(' ').map(|word| shortened(word, WORD_MAX)));
        let is_long = self.event == Event::Log || words.iter().any(|word| word.len() > WORD_MAX / 4);
        write!(
            f,
            "\"{}\"",
            shortened(&visible(&words.join(" ")), if is_long { LONG_MAX } else { QUOTED_MAX })
        )
    }
}

/// Formats a time in seconds, such as `1.250 s`.
pub fn at(time: Time) -> String {
    format!("{:.3} s", time.as_secs_f64())
}

pub fn span(length: SimDuration) -> String {
    duration(length.0 as f64)
}

pub fn gap(from: &Line, until: &Line) -> String {
    span(until.at.since(from.at))
}

pub fn median(mut numbers: Vec<u64>) -> u64 {
    select_percentile(&mut numbers, 0.5).unwrap_or(0)
}

/// Escapes and truncates a text.
pub fn shown(text: &str) -> String {
    shortened(&visible(text), QUOTED_MAX).into_owned()
}

pub fn quoted(text: &str) -> String {
    format!("\"{}\"", shown(text))
}

/// Joins names as `n1, n2 and n4`.
pub fn names(all: impl IntoIterator<Item = impl Display>) -> String {
    findings::names(&Vec::from_iter(all))
}

/// Quotes the distinct names of marks or messages.
pub fn kinds(lines: &[&Line]) -> String {
    names(grouped(lines, &|line| line.name).iter().map(|group| quoted(group[0].name)))
}

/// Returns nodes and a verb that agrees with them: `n0 sends`, `n0 and n1 send`.
pub fn they(nodes: &Parties<'_>, verb: &str) -> String {
    match (nodes.len(), verb) {
        (1, "are") => format!("{} is", names(nodes)),
        (1, "do") => format!("{} does", names(nodes)),
        (1, _) => format!("{} {verb}s", names(nodes)),
        _ => format!("{} {verb}", names(nodes)),
    }
}

/// Returns `once`, `twice` or `1,200 times`.
pub fn times(count: usize) -> String {
    match count {
        1 => "once".into(),
        2 => "twice".into(),
        _ => format!("{} times", whole(count as u64)),
    }
}

pub fn counted(count: usize, noun: &str) -> String {
    sim_core::__private::counted(count as u64, noun)
}

/// Returns `at 1.000 s`, or `12 times from 1.000 s to 2.000 s`.
pub fn during(lines: &[&Line]) -> String {
    match ends(lines) {
        (first, last) if first.at == last.at => format!("at {}", at(first.at)),
        (first, last) => format!("{} from {} to {}", times(lines.len()), at(first.at), at(last.at)),
    }
}

/// Returns the reason for a loss.
pub fn because(loss: &Line) -> &'static str {
    match loss.event {
        Event::Lost(Some(DropReason::Blocked)) => "the network is split",
        Event::Lost(Some(DropReason::Lost | DropReason::ByChange)) => "the network drops it",
        Event::Lost(Some(DropReason::Overflow)) => "the link cannot carry it",
        Event::Lost(Some(DropReason::Corrupted)) => "the network corrupts it",
        _ => "the receiver is down",
    }
}

/// Formats a field of a node's state: `breakers db: open`.
pub fn setting(field: &Field) -> String {
    format!("{}: {}", format!("{} {}", field.name, field.item).trim_end(), field.value)
}

impl StateChange {
    /// Names the field with some content: `x3 = 7`, `log 4 = t2 empty` or `voted for n1`.
    pub fn naming(&self, content: &str) -> String {
        let (field, content) = (self.field(), shown(content));
        match (field.name, field.item.as_str()) {
            (name, "") => format!("{name} {content}"),
            ("value", "object") => format!("the object = {content}"),
            ("value", item) => format!("{item} = {content}"),
            (name, item) => format!("{name} {item} = {content}"),
        }
    }
}

impl Index<'_> {
    /// Describes the input of a handler, with a leading space.
    pub fn on(&self, handler: &Line) -> String {
        match handler.event {
            Event::Message { .. } => {
                let sent = self.cause(handler).filter(|sent| handler.at.since(sent.at) > SimDuration::ms(50));
                let oddity = match (self.original_of(handler), self.overtaker_of(handler), sent) {
                    (Some(_), ..) => " (a duplicate)".into(),
                    (_, Some(_), _) => " (overtaken by a newer message)".into(),
                    (.., Some(sent)) => format!(" (sent at {})", at(sent.at)),
                    _ => String::new(),
                };
                format!(" on {handler} from {}{oddity}", handler.peer)
            }
            Event::Timer { .. } if handler.text.is_empty() => " on a timer".into(),
            Event::Timer { .. } => format!(" on its timer {handler}"),
            Event::Request { .. } => format!(" on a request of {}", handler.peer),
            Event::Boot if handler.at == Time::ZERO => " at its start".into(),
            Event::Boot => " as it restarts".into(),
            _ => String::new(),
        }
    }

    /// Like [`Index::on`], for the handler of an effect.
    pub fn trigger(&self, effect: &Line) -> String {
        self.cause(effect).map_or_else(String::new, |handler| self.on(handler))
    }

    /// Returns `, and it is lost: …` for a message that is lost.
    pub fn if_lost(&self, sent: &Line) -> String {
        self.loss(sent).map_or_else(String::new, |loss| format!(", and it is lost: {}", because(loss)))
    }

    /// Describes the fate of a message: its loss, or the reply to a call. Also returns the line of that.
    pub fn outcome_of<'a>(&'a self, sent: &'a Line) -> (String, &'a Line) {
        match (self.arrival(sent).filter(|_| sent.is_call()), self.answer(sent)) {
            (Some(_), Some(answer)) => {
                let delay =
                    if answer.at > sent.at { format!(" after {}", gap(sent, answer)) } else { String::new() };
                let who =
                    if answer.who == sent.peer { "which".into() } else { format!("and {}", answer.who) };
                (format!(", {who} replies {answer}{delay}{}", self.if_lost(answer)), answer)
            }
            (Some(arrival), None) => (format!(", which never replies{}", self.so_far()), arrival),
            _ => (self.if_lost(sent), sent),
        }
    }

    /// Quotes the distinct marks, each with the line that its node logs next or with its declared meaning.
    pub fn glossed(&self, marks: &[&Line]) -> String {
        names(grouped(marks, &|mark| mark.name).iter().map(|group| group[0]).map(|mark| {
            let log = self.after(mark).first().filter(|next| next.event == Event::Log).map(Line::to_string);
            let gloss = log.or(self.terminology.meaning_of(mark.name).map(String::from));
            gloss.map_or_else(|| mark.to_string(), |gloss| format!("{mark} ({gloss})"))
        }))
    }

    /// Returns `leader of term 3` for a status, or only its role if the model reports no epochs.
    pub fn role(&self, status: &Line) -> String {
        let epoch = status.status().map_or(0, |status| status.epoch);
        format!("{}{}", status.name, findings::of_epoch(self.record, epoch))
    }

    /// Returns `n0, as leader of term 3,` for the node of a handler.
    pub fn titled(&self, step: &Line) -> String {
        let role = self.status_line(step).map(|status| format!(", as {},", self.role(status)));
        format!("{}{}", step.who, role.unwrap_or_default())
    }

    /// Returns the words that limit a "never" to the traced part of a long run.
    pub fn so_far(&self) -> String {
        if self.is_cut { format!(" (traced until {})", at(self.last().at)) } else { String::new() }
    }
}
