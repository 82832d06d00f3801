//! Recorded arrival times: reads the CSV files that a scenario names, and writes the lists into a scenario's text.
//!
//! A list may have millions of times, so it passes through neither a syntax tree nor the RON serializer.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::Path;

use sim_core::types::describe::Shape;
use sim_core::{Load, SimDuration};

use crate::format::error::ScenarioError;
use crate::format::schema::Scenario;
use crate::format::teaching::scenario_document;
use crate::syntax::{Diagnostic, Document, Kind, Node};

/// From this time on, the text of a duration may read back as a neighbouring nanosecond.
const INEXACT_FROM: SimDuration = SimDuration(1 << 50);

/// Arrival times for one client group, read from a CSV file that the scenario references.
pub(super) struct Arrivals {
    /// Index of the client group.
    group: usize,
    /// The load that names the file.
    written: Load,
    /// Path of the file, for messages.
    file: String,
    /// The arrival times, sorted.
    instants: Vec<SimDuration>,
    /// Header of the CSV column that contains the times.
    heading: Option<String>,
    /// The date that counts as second 0.
    origin: Option<String>,
}

/// The layout of RON text.
#[derive(Clone, Copy)]
pub(super) enum Layout {
    /// No white space.
    Compact,
    /// One item on each line, indented by four spaces for each level.
    Pretty,
}

impl Arrivals {
    /// Reads the CSV files of arrival times that the scenario references.
    pub(super) fn read_all(name: &str, text: &str) -> Result<Vec<Arrivals>, Box<Diagnostic>> {
        let Some(document) = naming_files(name, text)? else { return Ok(Vec::new()) };
        let mut all = Vec::new();
        for (group, clients) in document.read::<Scenario>()?.clients.into_iter().enumerate() {
            let Load::ReplayCsv(file) = &clients.load else { continue };
            let beside = Path::new(name).parent().unwrap_or(Path::new("")).join(file);
            let file = beside.display().to_string();
            let found = files::read(&beside)
                .map_err(|reason| format!("cannot read {file}: {reason}"))
                .and_then(|csv| {
                    files::parse_arrival_times(&csv).map_err(|reason| format!("{file}, {reason}"))
                })
                .map_err(|reason| document.error_at(&format!("clients[{group}].load"), &reason, &[]))?;
            let mut instants: Vec<SimDuration> = found.values.into_iter().map(instant).collect();
            instants.sort_unstable();
            let (heading, origin) = (found.heading, found.origin);
            all.push(Arrivals { group, written: clients.load, file, instants, heading, origin });
        }
        Ok(all)
    }

    /// Replaces the load that names the file by the times, unless an override has replaced that load.
    pub(super) fn insert_into(&self, scenario: &mut Scenario) {
        if let Some(group) = scenario.clients.get_mut(self.group).filter(|group| group.load == self.written) {
            group.load = Load::Replay(self.instants.clone());
        }
    }

    /// Returns the scenario's text with the times in place of each load that names a file.
    pub(super) fn inlined(all: &[Arrivals], name: &str, text: &str) -> Result<String, Box<Diagnostic>> {
        let document = scenario_document(name, text, &[])?;
        let groups = document.root().field("clients").map_or(&[][..], Node::items);
        // Several groups may derive from one load.
        let loads: BTreeMap<_, _> = all
            .iter()
            .filter_map(|own| Some((groups.get(own.group)?.field("load")?.span, &own.instants)))
            .map(|(span, instants)| ((span.start, span.end), instants))
            .collect();
        let mut text = text.to_string();
        for ((start, end), instants) in loads.into_iter().rev() {
            let times: Vec<String> = instants.iter().map(|time| format!("\"{time}\"")).collect();
            text.replace_range(start..end, &format!("Replay([{}])", times.join(", ")));
        }
        Ok(text)
    }

    /// Returns a note that summarizes how the arrivals file was interpreted.
    pub(super) fn note(&self, end: SimDuration) -> String {
        let (file, count) = (&self.file, self.instants.len());
        let seconds = |instant: Option<&SimDuration>| instant.map_or(0.0, |instant| instant.as_secs_f64());
        let (first, last) = (seconds(self.instants.first()), seconds(self.instants.last()));
        let late = self.instants.iter().filter(|instant| **instant > end).count();
        let arrivals = if count == 1 { "arrival" } else { "arrivals" };
        let column = match &self.heading {
            Some(name) if name != "time" => format!(" (column \"{name}\")"),
            _ => String::new(),
        };
        let since = self.origin.as_ref().map_or(String::new(), |origin| format!(" after {origin}"));
        match late {
            0 => format!("{file}: {count} {arrivals}, {first} s to {last} s{since}{column}"),
            _ => format!(
                "{file}: {count} {arrivals}, {first} s to {last} s{since}{column}; {late} of them after the end of the run at {} s",
                end.as_secs_f64()
            ),
        }
    }
}

/// Rejects scenario text that names a file. Call it before parsing text from a page or a link, which must not read the
/// files of this machine. The `text` of a loaded scenario passes, because it contains the data of its files.
///
/// # Errors
/// The text names a file, or is malformed.
pub(crate) fn refuse_files(name: &str, text: &str) -> Result<(), ScenarioError> {
    let Some(document) = naming_files(name, text)? else { return Ok(()) };
    let clients = document.read::<Scenario>()?.clients;
    let Some(group) = clients.iter().position(|group| matches!(group.load, Load::ReplayCsv(_))) else {
        return Ok(());
    };
    let reason =
        "a scenario in a page or a link cannot read files; save it, and give its path to the command";
    Err(document.error_at(&format!("clients[{group}].load"), reason, &[]).into())
}

/// Parses scenario text, unless it certainly names no file.
fn naming_files(name: &str, text: &str) -> Result<Option<Document>, Box<Diagnostic>> {
    text.contains("ReplayCsv").then(|| scenario_document(name, text, &[])).transpose()
}

/// Converts seconds to the duration that the scenario's text will give, so that the text has the scenario's hash.
fn instant(seconds: f64) -> SimDuration {
    let exact = SimDuration::from_secs_f64(seconds);
    if exact < INEXACT_FROM { exact } else { exact.to_string().parse().unwrap_or(exact) }
}

/// Returns true if a client group replays more times than fit on a few lines.
pub(super) fn has_many_times(scenario: &Scenario) -> bool {
    scenario.clients.iter().any(|group| matches!(&group.load, Load::Replay(instants) if instants.len() > 100))
}

/// Returns the RON of `serialize(scenario)`. Calls `serialize` without the recorded arrivals, and writes those directly,
/// in the given layout.
pub(super) fn serialize_apart(
    scenario: &Scenario,
    layout: Layout,
    serialize: fn(&Scenario) -> String,
) -> String {
    let has_times = |load: &Load| matches!(load, Load::Replay(instants) if !instants.is_empty());
    if !scenario.clients.iter().any(|group| has_times(&group.load)) {
        return serialize(scenario);
    }
    let mut rest = scenario.clone();
    for group in rest.clients.iter_mut().filter(|group| has_times(&group.load)) {
        group.load = Load::Replay(Vec::new());
    }
    with_times(&serialize(&rest), scenario, layout).unwrap_or_else(|| serialize(scenario))
}

/// Writes the recorded arrivals of `scenario` in place of the empty lists in `text`.
fn with_times(text: &str, scenario: &Scenario, layout: Layout) -> Option<String> {
    let (before_item, after_list) = match layout {
        Layout::Compact => ("", ""),
        Layout::Pretty => ("\n                ", ",\n            "),
    };
    let document = Document::parse(text, "", Shape::NOTHING, &[]).ok()?;
    let Kind::List(nodes) = &document.root().field("clients")?.kind else { return None };
    let (mut whole, mut copied) = (String::new(), 0);
    for (group, node) in scenario.clients.iter().zip(nodes) {
        let Load::Replay(instants) = &group.load else { continue };
        let Some((last, others)) = instants.split_last() else { continue };
        let Kind::Tuple(_, lists) = &node.field("load")?.kind else { return None };
        let inside = lists.first()?.span.first().end;
        whole.reserve(text.len() + instants.len() * (before_item.len() + "\"1234.567891234s\",".len()));
        whole.push_str(&text[copied..inside]);
        for instant in others {
            whole.push_str(before_item);
            write!(whole, "\"{instant}\",").ok()?;
        }
        write!(whole, "{before_item}\"{last}\"{after_list}").ok()?;
        copied = inside;
    }
    Some(whole + &text[copied..])
}

#[cfg(test)]
mod tests {
    use sim_core::{Load, SimDuration};

    use super::{Layout, instant, serialize_apart};
    use crate::format::schema::Scenario;
    use crate::resolve::load;

    #[test]
    fn times_written_apart_give_the_text_of_the_serializer() {
        let mut scenario = load("solo/restart", &[]).expect("a scenario").scenario;
        let group = scenario.clients[0].clone();
        for times in [vec![0, 7, 1_500, 2_500_000_000], vec![], vec![250_000_000]] {
            let mut group = group.clone();
            group.load = Load::Replay(times.into_iter().map(SimDuration).collect());
            scenario.clients.push(group);
        }
        for (layout, serialize) in [
            (Layout::Compact, Scenario::hashed_text as fn(&Scenario) -> String),
            (Layout::Pretty, Scenario::serialized),
        ] {
            assert_eq!(serialize_apart(&scenario, layout, serialize), serialize(&scenario));
        }
    }

    #[test]
    fn a_brief_text_keeps_many_times() {
        let mut scenario = load("solo/restart", &[]).expect("a scenario").scenario;
        scenario.clients[0].load = Load::Replay((0..500).map(|step| SimDuration(step * 1_234_567)).collect());
        let text = scenario.to_brief_text();
        assert!(text.len() < scenario.to_text().len(), "{text}");
        assert_eq!(Scenario::parse(&text, "brief").expect("a scenario"), scenario);
    }

    #[test]
    fn a_time_reads_back_from_its_text() {
        for seconds in (0..900).map(|step| f64::from(step * step) * 1.234_567_891) {
            assert_eq!(instant(seconds).to_string().parse(), Ok(instant(seconds)), "{seconds}");
        }
    }
}
