//! The infection curve of a run: how far gossip had spread over time. It is reduced to 100 points so that the curves of
//! many runs can be stored and overlaid.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sim_core::Time;
use sim_core::records::{ProcessEvent, Record};

use super::first_hearings;

/// The kind of information that an infection curve tracks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SpreadKind {
    /// A single rumor, timed from when the first node heard it.
    Rumor,
    /// All updates together, each timed from its creation.
    Updates,
    /// All declarations of death together, each timed from the crash.
    Deaths,
}

/// An infection curve: the share of nodes reached over time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Curve {
    /// The kind of information that spreads.
    pub news: SpreadKind,
    /// Nanoseconds until 1%, 2%, … 100% of the possible deliveries had happened. Has fewer than 100 entries if the
    /// spread was incomplete.
    pub reached_ns: Vec<u64>,
}

impl Curve {
    /// Returns the curve of a run, or `None` if the run has no rumors, updates or detected crashes.
    #[must_use]
    pub fn from_record(record: &Record) -> Option<Curve> {
        let nodes = record.node_count as usize;
        let (news, mut ages, all) = if record.measures.contains_key(super::HEARD) {
            let heard = first_hearings(record);
            let start = heard.first()?.at;
            (
                SpreadKind::Rumor,
                heard.iter().map(|measure| measure.at.since(start).0).collect::<Vec<_>>(),
                nodes,
            )
        } else if record.measures.contains_key("applied") {
            let (ages, updates) = updates(record);
            (SpreadKind::Updates, ages, updates * nodes)
        } else {
            let (ages, crashes) = deaths(record)?;
            (SpreadKind::Deaths, ages, crashes * nodes.saturating_sub(1))
        };
        ages.sort_unstable();
        let index = |percent: usize| (all * percent).div_ceil(100).max(1) - 1;
        let reached_ns: Vec<_> = (1..=100).map_while(|percent| ages.get(index(percent)).copied()).collect();
        Some(Curve { news, reached_ns })
    }
}

/// Returns the age of each update on first delivery to each node, and the number of updates.
fn updates(record: &Record) -> (Vec<u64>, usize) {
    let list = record.measures.get("applied").map_or(&[][..], Vec::as_slice);
    let mut starts: BTreeMap<i64, Time> = BTreeMap::new();
    let mut seen = BTreeSet::new();
    let first = list.iter().filter(|measure| seen.insert((measure.value, measure.node)));
    let age =
        |measure: &sim_core::Measure| measure.at.since(*starts.entry(measure.value).or_insert(measure.at)).0;
    (first.map(age).collect::<Vec<_>>(), starts.len())
}

/// Returns the delay from each crash to each node's declaration of death, and the number of crashes.
fn deaths(record: &Record) -> Option<(Vec<u64>, usize)> {
    let list = record.measures.get("declared_dead")?;
    let (mut ages, mut crashes) = (Vec::new(), 0);
    for death in record
        .lives
        .iter()
        .filter(|change| matches!(change.life, ProcessEvent::Crashed | ProcessEvent::Halted))
    {
        let node = i64::from(death.node.raw());
        let back = |change: &&sim_core::records::ProcessChange| {
            change.node == death.node && change.at > death.at && change.life == ProcessEvent::Up
        };
        let until = record.lives.iter().find(back).map_or(Time::NEVER, |change| change.at);
        let mut declarers = BTreeSet::new();
        let during = list.iter().filter(|m| m.value == node && (death.at..until).contains(&m.at));
        ages.extend(during.filter(|m| declarers.insert(m.node)).map(|m| m.at.since(death.at).0));
        crashes += 1;
    }
    (crashes > 0).then_some((ages, crashes))
}

#[cfg(test)]
mod tests {
    use sim_core::records::{ProcessChange, ProcessEvent, Record};
    use sim_core::{Measure, Peer, Time};

    use super::{Curve, SpreadKind};

    fn record(declarers: &[(&str, u64, u32, i64)], nodes: u32) -> Record {
        let mut record = Record::default();
        record.ended = Time(1000);
        record.node_count = nodes;
        for &(name, at, node, value) in declarers {
            let measure = Measure { at: Time(at), node: Peer::node(node), value };
            record.measures.entry(name.into()).or_default().push(measure);
        }
        record
    }

    #[test]
    fn a_rumor_reaches_each_hundredth_when_so_many_have_heard() {
        let declarers = [("heard_round", 100, 0, 0), ("heard_round", 130, 1, 1), ("heard_round", 190, 2, 2)];
        // A node that hears the rumor again after a crash is not counted twice.
        let again = [("heard_round", 200, 1, 2)];
        let curve = Curve::from_record(&record(&[&declarers[..], &again].concat(), 4)).expect("a curve");
        assert_eq!((curve.news, curve.reached_ns.len()), (SpreadKind::Rumor, 75));
        assert_eq!([0, 24, 25, 49, 50, 74].map(|index| curve.reached_ns[index]), [0, 0, 30, 30, 90, 90]);
    }

    #[test]
    fn updates_are_laid_over_each_other_by_their_age() {
        let declarers =
            [("applied", 10, 0, 7), ("applied", 30, 1, 8), ("applied", 15, 1, 7), ("applied", 70, 0, 8)];
        let curve = Curve::from_record(&record(&declarers, 2)).expect("a curve");
        assert_eq!([0, 49, 50, 74, 75, 99].map(|index| curve.reached_ns[index]), [0, 0, 5, 5, 40, 40]);
    }

    #[test]
    fn deaths_spread_from_the_crash() {
        let mut record = record(&[("declared_dead", 250, 1, 0), ("declared_dead", 300, 2, 0)], 3);
        assert_eq!(Curve::from_record(&record), None, "nobody died");
        record.lives.push(ProcessChange { at: Time(200), node: Peer::node(0), life: ProcessEvent::Crashed });
        let curve = Curve::from_record(&record).expect("a curve");
        assert_eq!([0, 49, 50, 99].map(|index| curve.reached_ns[index]), [50, 50, 100, 100]);
    }
}
