//! Groups the messages of one operation for an explanation, showing where its value went and what happened to its
//! attempts.

use sim_core::lists::CollectVec as _;
use sim_core::sorted::SortedSet;
use sim_core::time::Time;
use sim_core::trace::Line;

use super::seen::Seen;
use super::steps;

/// A group of same-kind messages that share a sender or a receiver and were all delivered, or all dropped for one
/// reason.
pub(super) struct Way<'a> {
    /// The first send in the group.
    pub(super) first: &'a Line,
    senders: Vec<&'a str>,
    /// Names of the receivers.
    peers: Vec<&'a str>,
    /// Reason that the messages were dropped, or `None` if they were not.
    lost: Option<String>,
    count: usize,
    last: Time,
    /// Ids of the lines at which the messages were delivered or dropped.
    pub(super) behind: Vec<u64>,
}

impl Way<'_> {
    /// Describes the group in a sentence. `what` replaces the message's text if given.
    pub(super) fn words(&self, what: Option<&str>) -> String {
        let text = what.map_or_else(|| steps::quoted(&self.first.text), steps::quoted);
        let times = if self.count > self.peers.len().max(self.senders.len()) {
            format!(", {} times until {}", self.count, steps::at(self.last))
        } else {
            String::new()
        };
        let lost = self.lost.as_ref().map_or(String::new(), |why| format!(", and it is lost: {why}"));
        let s = if self.senders.len() == 1 { "s" } else { "" };
        format!(
            "{} send{s} {text} to {}{times}{lost}",
            steps::names(&self.senders),
            steps::names(&self.peers)
        )
    }
}

/// Groups the sends in `sent` by message kind, shared endpoint and drop reason.
pub(super) fn ways<'a>(seen: &'a Seen, sent: impl Iterator<Item = &'a Line>) -> Vec<Way<'a>> {
    let mut ways: Vec<Way<'a>> = Vec::new();
    for line in sent {
        let fate = seen.fate(line.id);
        let lost = fate.and_then(|fate| seen.facts.why_lost(fate.id));
        let is_same = |own: &&mut Way<'_>| {
            let from_one = own.senders == [line.who.as_str()];
            let to_one = own.peers == [line.peer.as_str()];
            (from_one || to_one)
                && seen.facts.kind(own.first.id) == seen.facts.kind(line.id)
                && own.lost == lost
        };
        let behind = fate.map(|fate| fate.id);
        match ways.iter_mut().rev().find(is_same) {
            Some(way) => {
                (way.count, way.last) = (way.count + 1, line.at);
                let is_new = |known: &[&str], name: &String| !known.contains(&name.as_str());
                if is_new(&way.peers, &line.peer) || is_new(&way.senders, &line.who) {
                    way.behind.extend(behind);
                }
                if is_new(&way.peers, &line.peer) {
                    way.peers.push(&line.peer);
                }
                if is_new(&way.senders, &line.who) {
                    way.senders.push(&line.who);
                }
            }
            None => ways.push(Way {
                first: line,
                senders: vec![&line.who],
                peers: vec![&line.peer],
                lost,
                count: 1,
                last: line.at,
                behind: behind.into_iter().collect_vec(),
            }),
        }
    }
    ways
}

/// Returns the lines up to `until` that `line` caused, directly or transitively. Excludes `line` itself.
pub(super) fn following(seen: &Seen, line: u64, until: u64) -> Vec<&Line> {
    let mut found = SortedSet::from([line]);
    let later = seen.lines.iter().skip(line as usize).take_while(|own| own.id <= until);
    let own = later.filter(|own| {
        // Do not follow timers, whose later effects are unrelated.
        let follows = own.what != "arm" && own.cause.is_some_and(|cause| found.contains(&cause));
        follows && found.insert(own.id)
    });
    own.collect_vec()
}
