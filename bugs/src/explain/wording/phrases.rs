//! The phrases that findings share.

use std::borrow::Cow;
use std::fmt::{self, Display};

use checks::consistency::workloads::effects::call_value;
use checks::findings;
use scenarios::format::escape::visible;
use sim_core::env::network::DropReason;
use sim_core::observers::recording::Field;
use sim_core::records::ProcessEvent;
use sim_core::types::number::{counted, duration, whole};
use sim_core::{Call, SimDuration, Time, Value};

use crate::explain::case::Case;
use crate::explain::index::{Event, Index, Line, Parties, first_and_last, group_by, peers_of};
use crate::explain::trail::Trail;

/// Maximum number of characters of a value, of a message, and of a log's line.
const VALUE_MAX: usize = 80;
const MESSAGE_MAX: usize = 110;
const LOG_MAX: usize = 160;
/// The same for a message that keeps the operation within it.
const CORES_MAX: usize = 96;
/// The lengths to which the longest words of a message are cut, until it has no more characters than a value.
const WORD_MAX: [usize; 3] = [64, 48, 32];

/// Quotes the line's text.
impl Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = visible(&self.text);
        if self.event == Event::Log {
            return write!(f, "\"{}\"", files::shortened(&text, LOG_MAX));
        }
        // One long field must not hide the others.
        let cut =
            |length| Vec::from_iter(text.split(' ').map(|word| files::shortened(word, length))).join(" ");
        let fitting = WORD_MAX.into_iter().map(cut).find(|version| version.chars().count() <= VALUE_MAX);
        let cores = Vec::from_iter(text.split(' ').map(core)).join(" ");
        let is_better =
            cores != text && fitting.as_deref() != Some(&text) && cores.chars().count() <= CORES_MAX;
        let fitting = if is_better { Some(cores) } else { fitting };
        let shortest = || Vec::from_iter(text.split(' ').map(outline)).join(" ");
        write!(f, "\"{}\"", files::shortened(&fitting.unwrap_or_else(shortest), MESSAGE_MAX))
    }
}

/// Keeps the first innermost object of a word, which is usually a client's operation: `value={…{"key":1,"value":2}…`.
fn core(word: &str) -> Cow<'_, str> {
    let inner = word.find('}').and_then(|end| Some((word.find('{')?, word[..end].rfind('{')?, end)));
    match inner {
        Some((first, start, end)) if first < start => {
            format!("{}…{}…", &word[..=first], &word[start..=end]).into()
        }
        _ => word.into(),
    }
}

/// Cuts a word as far as possible. The first characters of an object say nothing, so `entries=[{"op":…` is `entries=[…`.
fn outline(word: &str) -> String {
    let least = WORD_MAX[WORD_MAX.len() - 1];
    let object = word.find('{').filter(|_| word.len() > least);
    files::shortened(word, object.map_or(least, |start| word[..start].chars().count().clamp(1, least)))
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

/// Escapes and truncates a text.
pub fn shown(text: &str) -> String {
    files::shortened(&visible(text), VALUE_MAX)
}

pub fn quoted(text: &str) -> String {
    format!("\"{}\"", shown(text))
}

/// Quotes what Squall itself has put into a node's log.
pub fn noted(note: &str) -> String {
    format!("Squall notes \"{}\"", files::shortened(&visible(note), LOG_MAX))
}

/// Joins names as `n1, n2 and n4`.
pub fn names(all: impl IntoIterator<Item = impl Display>) -> String {
    findings::names(&Vec::from_iter(all))
}

/// Returns `n1`, or `one of n1 and n2`.
pub fn any_of(nodes: &Parties<'_>) -> String {
    if nodes.len() == 1 { names(nodes) } else { format!("one of {}", names(nodes)) }
}

/// Quotes the distinct names of marks or messages.
pub fn kinds(lines: &[&Line]) -> String {
    names(group_by(lines, &|line| line.name).iter().map(|group| quoted(group[0].name)))
}

/// Returns nodes and a verb that agrees with them: `n0 sends`, `n0 and n1 send`.
pub fn they(nodes: &Parties<'_>, verb: &str) -> String {
    match (nodes.len(), verb) {
        (1, "are") => format!("{} is", names(nodes)),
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

/// Returns `at 1.000 s`, or `12 times from 1.000 s to 2.000 s`.
pub fn during(lines: &[&Line]) -> String {
    match first_and_last(lines) {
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

/// Formats the fields of a node's state: `breakers db: open; workers: 3`.
pub fn settings(fields: &[Field]) -> String {
    let setting =
        |field: &Field| format!("{}: {}", format!("{} {}", field.name, field.item).trim_end(), field.value);
    Vec::from_iter(fields.iter().map(setting)).join("; ")
}

/// Quotes an operation.
pub fn call(run: &Index<'_>, operation: usize) -> String {
    quoted(&run.record.methods.describe(&run.record.history.entries[operation].operation))
}

/// Returns the words for an operation's value, or for the operation itself in a model that stores no values of clients.
pub fn item(run: &Index<'_>, operation: usize) -> String {
    let value = call_value(&run.record.history.entries[operation].operation.call);
    value.filter(|_| run.has_values()).map_or_else(|| call(run, operation), Value::to_string)
}

/// Says what a node tells a client: `replies "5"`, `acknowledges it`. The trace has the result, and not the message in
/// which a process has sent it, so that is no quotation.
pub fn replies(run: &Index<'_>, reply: &Line) -> String {
    let operation = reply.operation.map(|index| &run.record.history.entries[index as usize]);
    let is_done = matches!(reply.event, Event::Reply { is_done: true, .. });
    let Some(entry) = operation.filter(|_| is_done) else {
        let has_words = !run.has_processes() || !reply.is_reply();
        return if has_words { format!("replies {reply}") } else { "replies with an error".into() };
    };
    // A client may get the result of a later attempt.
    let is_last = || {
        reply
            .operation
            .and_then(|index| run.of_operation(index as usize).into_iter().rfind(|own| own.is_reply()))
            == Some(reply)
    };
    if matches!(entry.operation.call, Call::Cas { .. }) && run.has_processes() && !is_last() {
        return "replies".into();
    }
    let is_query =
        entry.operation.call.is_read_only() || matches!(entry.operation.call, Call::Dequeue | Call::Pop);
    match (&entry.operation.call, entry.value()) {
        (_, Some(Value::Nil)) if !is_query => "acknowledges it".into(),
        _ if !run.has_processes() => format!("replies {reply}"),
        (Call::Cas { .. }, Some(Value::Bool(true))) => "acknowledges it".into(),
        (Call::Cas { .. }, Some(Value::Bool(false))) => "refuses it".into(),
        (_, Some(Value::Nil)) => "returns no value".into(),
        _ if entry.is_ok() => format!("returns {}", shown(&reply.text)),
        _ => "replies".into(),
    }
}

/// Describes the input of a handler, with a leading space.
pub fn on(run: &Index<'_>, handler: &Line) -> String {
    match handler.event {
        Event::Message { .. } => format!(" on {handler} from {}{}", handler.peer, oddity(run, handler)),
        Event::Timer { .. } if handler.text.is_empty() || run.has_programs() => " on a timer".into(),
        Event::Timer { .. } => format!(" on its timer {handler}"),
        Event::Request { .. } => format!(" on a request of {}", handler.peer),
        Event::Boot if handler.at == Time::ZERO => " at its start".into(),
        Event::Boot => " as it restarts".into(),
        _ => String::new(),
    }
}

/// Like [`on`], but names a message as the player does if the model has a label for its kind.
pub fn on_labelled(run: &Index<'_>, handler: &Line) -> String {
    let label = run.terminology.labels().find(|(kind, _)| handler.is_arrival() && *kind == handler.name);
    match label {
        Some((_, label)) => format!(" on {}'s {label}{}", handler.peer, oddity(run, handler)),
        None => on(run, handler),
    }
}

fn oddity(run: &Index<'_>, arrival: &Line) -> String {
    if run.original_of(arrival).is_some() {
        return " (a duplicate)".into();
    }
    if run.overtaker_of(arrival).is_some() {
        return " (overtaken by a newer message)".into();
    }
    let old = run.cause(arrival).filter(|sent| arrival.at.since(sent.at) > SimDuration::ms(50));
    old.map_or_else(String::new, |sent| format!(" (sent at {})", at(sent.at)))
}

/// Quotes arrivals with their senders: `"yes" from n1 and n2, and "no" from n3`.
pub fn from_each(run: &Index<'_>, arrivals: &[&Line]) -> String {
    /// Maximum number of different texts.
    const TEXTS_MAX: usize = 2;
    let groups = group_by(arrivals, &|line| &*line.text);
    let part = |same: &Vec<&Line>| {
        let odd = same.iter().map(|arrival| oddity(run, arrival)).find(|note| !note.is_empty());
        let note = odd.filter(|_| peers_of(same).len() == 1).unwrap_or_default();
        format!("{} from {}{note}", same[0], names(peers_of(same)))
    };
    let mut parts = Vec::from_iter(groups.iter().take(TEXTS_MAX).map(part));
    if groups.len() > TEXTS_MAX {
        parts.push(format!("more from {}", names(peers_of(&groups[TEXTS_MAX..].concat()))));
    }
    parts.join(", and ")
}

/// Returns the words for the operation with the wrong result.
pub fn reading(case: &Case<'_>) -> &'static str {
    if case.read().is_none_or(Trail::is_read) { "the read" } else { "the compare-and-set" }
}

/// Like [`on`], for the handler of an effect.
pub fn trigger(run: &Index<'_>, effect: &Line) -> String {
    run.cause(effect).map_or_else(String::new, |handler| on(run, handler))
}

/// Returns `, and it is lost: …` for a message that is lost.
pub fn if_lost(run: &Index<'_>, sent: &Line) -> String {
    run.loss(sent).map_or_else(String::new, |loss| format!(", and it is lost: {}", because(loss)))
}

/// Describes the fate of a message: its loss, or the answer to it. Also returns the line of that.
pub fn outcome<'a>(run: &'a Index<'_>, sent: &'a Line) -> (String, &'a Line) {
    let Some(arrival) = run.arrival(sent).filter(|_| sent.is_call() || run.has_programs()) else {
        return (if_lost(run, sent), sent);
    };
    let Some(answer) = run.answer(sent) else {
        let silence = format!(", which never replies{}", so_far(run));
        return if run.is_unanswered(sent) { (silence, arrival) } else { (String::new(), sent) };
    };
    let delay = if answer.at > sent.at { format!(" after {}", gap(sent, answer)) } else { String::new() };
    let who = if answer.who == sent.peer { "which".into() } else { format!("and {}", answer.who) };
    let act = if run.is_declared_reply(sent, answer) { "replies" } else { "sends back" };
    (format!(", {who} {act} {answer}{delay}{}", if_lost(run, answer)), answer)
}

/// Quotes the distinct marks, each with the line that its node logs next or with its declared meaning.
pub fn glossed(run: &Index<'_>, marks: &[&Line]) -> String {
    names(group_by(marks, &|mark| mark.name).iter().map(|group| group[0]).map(|mark| {
        let log = run.after(mark).first().filter(|next| next.event == Event::Log).map(Line::to_string);
        let gloss = log.or(run.terminology.meaning_of(mark.name).map(String::from));
        gloss.map_or_else(|| mark.to_string(), |gloss| format!("{mark} ({gloss})"))
    }))
}

/// Returns `leader of term 3` for a status, or only its role if the model reports no epochs.
pub fn role(run: &Index<'_>, status: &Line) -> String {
    let epoch = status.status().map_or(0, |status| status.epoch);
    format!("{}{}", status.name, findings::of_epoch(run.record, epoch))
}

/// Returns `n0, as leader of term 3,` for the node of a handler.
pub fn titled(run: &Index<'_>, step: &Line) -> String {
    let title = run.status_line(step).map(|status| format!(", as {},", role(run, status)));
    format!("{}{}", step.who, title.unwrap_or_default())
}

/// Returns the words that limit a "never" to the traced part of a long run.
pub fn so_far(run: &Index<'_>) -> String {
    if run.is_cut { format!(" (traced until {})", at(run.last().at)) } else { String::new() }
}

/// Returns `n0 loses power at 1.000 s` for the end of a process, in the words of its fault.
pub fn goes_down(case: &Case<'_>, down: &Line) -> String {
    let is_crash = down.event == Event::Life(ProcessEvent::Crashed);
    let injection = case.faults_behind(down).first().copied().filter(|_| is_crash);
    let text = injection.and_then(|index| findings::fault_on(case.record, index, down.who.id));
    format!("{} at {}", text.unwrap_or(format!("{} stops", down.who)), at(down.at))
}

/// Returns `8 of the 9 failed operations`, or `80 of 100 sampled from the 900 failed operations`.
pub fn share(case: &Case<'_>, count: usize, noun: &str) -> String {
    let examined = case.witnesses.len();
    let all = case.subject.operations.len();
    if examined != all {
        format!("{count} of {examined} sampled from the {}", counted(all as u64, noun))
    } else if count != all {
        format!("{count} of the {}", counted(all as u64, noun))
    } else if all == 1 {
        format!("the only {noun}")
    } else {
        format!("all {}", counted(all as u64, noun))
    }
}
