//! Annotations that tell the player (the web page that replays a run) how to interpret a recording's texts, such as
//! message kinds and log entries.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::Serialize;

use super::Recording;
use super::facts::Facts;
use super::window::Used;
use crate::records::involved::Involved;
use crate::records::terminology::Terminology;
use crate::types::units::Rate;

/// Metadata that interprets a recording's texts, such as message kinds and log entries.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Annotations {
    /// The label of each message kind that has one.
    labels: BTreeMap<&'static str, &'static str>,
    /// The request's kind for each kind of reply.
    requests: BTreeMap<String, String>,
    entries: Entries,
    /// The indexes of the log entries that the run's violation is about.
    violated_entries: Vec<u64>,
    pub(super) facts: Facts,
    /// The `--set` path and the value of each arrival rate of clients, in operations per second.
    rates: Vec<(String, String)>,
}

/// The texts that are log entries, by their index in [`Recording::texts`].
pub(super) type Entries = BTreeMap<u32, Entry>;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct Entry {
    /// The text without the check mark of a committed entry.
    pub(super) content: String,
    pub(super) term: Option<u64>,
}

impl Annotations {
    pub(super) fn new(
        recording: &Recording,
        entries: Entries,
        terminology: &Terminology,
        involved: &Involved,
    ) -> Annotations {
        let mut words = recording.events.word.clone();
        words.sort_unstable();
        words.dedup();
        let words = words.into_iter().filter_map(|word| recording.texts.get_index(word as usize));
        let requests =
            words.filter_map(|kind| Some((kind.clone(), terminology.request_of(kind)?.to_string())));
        Annotations {
            labels: terminology.labels().collect(),
            requests: requests.collect(),
            entries,
            violated_entries: involved.entries.clone(),
            facts: Facts::default(),
            rates: Vec::new(),
        }
    }

    /// Returns the annotations of a range of events, which use `texts`.
    pub(super) fn window(&self, events: Range<usize>, texts: &Used) -> Annotations {
        let entry = |(new, old)| Some((new, self.entries.get(&(old as u32))?.clone()));
        Annotations {
            labels: self.labels.clone(),
            requests: self.requests.clone(),
            entries: (0..).zip(texts.iter()).filter_map(entry).collect(),
            violated_entries: self.violated_entries.clone(),
            facts: self.facts.window(events),
            rates: self.rates.clone(),
        }
    }

    /// Adds the arrival rate of a group of clients, which the player can change with the `--set` path `path`.
    #[doc(hidden)]
    pub fn add_rate(&mut self, path: String, rate: Rate) {
        self.rates.push((path, rate.get().to_string()));
    }
}
