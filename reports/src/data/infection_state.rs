//! Derives node states for gossip and membership protocols that report no roles: whether a node has heard a rumor, or
//! is suspected by a peer. The states come from measurements that the run records anyway, so they add no cost to runs
//! with millions of nodes.

use std::borrow::Cow;
use std::collections::BTreeMap;

use checks::metric::gossip::detection::suspicions;
use checks::metric::gossip::{HEARD, first_hearings};
use sim_core::records::Record;
use sim_core::{Peer, StatusChange, Time};

/// Returns the record's role changes in time order. If there are none, derives them from rumor or failure-detector
/// measures.
#[must_use]
pub fn statuses(record: &Record) -> Cow<'_, [StatusChange]> {
    if !record.statuses.is_empty() {
        return Cow::Borrowed(&record.statuses);
    }
    let mut found = Vec::new();
    let mut turn = |at: Time, node: Peer, role: &str| {
        found.push(StatusChange { at, node, role: role.into(), epoch: 0 });
    };
    if record.measures.contains_key(HEARD) {
        (0..record.node_count).for_each(|node| turn(Time::ZERO, Peer::node(node), "not heard"));
        first_hearings(record).iter().for_each(|heard| turn(heard.at, heard.node, "heard"));
    } else if record.measures.contains_key("watches") {
        (0..record.node_count).for_each(|node| turn(Time::ZERO, Peer::node(node), "trusted"));
        let mut changes: Vec<(Time, i64, i64)> = Vec::new();
        for suspicion in suspicions(record) {
            changes.extend([(suspicion.from, suspicion.of, 1), (suspicion.until, suspicion.of, -1)]);
        }
        changes.sort();
        let mut by: BTreeMap<i64, i64> = BTreeMap::new();
        for (at, of, change) in changes {
            let count = by.entry(of).or_default();
            let before = *count;
            *count += change;
            if (before == 0) != (*count == 0) {
                let role = if *count == 0 { "trusted" } else { "suspected by someone" };
                turn(at, Peer::node(of as u32), role);
            }
        }
    }
    found.sort_by_key(|change| change.at);
    Cow::Owned(found)
}

#[cfg(test)]
mod tests {
    use sim_core::records::Record;
    use sim_core::{Measure, Peer, Time};

    use super::statuses;

    #[test]
    fn a_member_is_suspected_as_long_as_anyone_suspects_it() {
        let mut record = Record::default();
        record.ended = Time(100);
        record.node_count = 3;
        for (name, at, by) in [
            ("watches", 0, 0),
            ("suspected", 10, 0),
            ("suspected", 20, 1),
            ("trusted", 30, 0),
            ("trusted", 40, 1),
        ] {
            let value = if name == "watches" { -1 } else { 2 };
            record.measures.entry(name.into()).or_default().push(Measure {
                at: Time(at),
                node: Peer::node(by),
                value,
            });
        }
        let changes: Vec<(u64, u32, String)> =
            statuses(&record).iter().map(|s| (s.at.0, s.node.raw(), s.role.clone())).collect();
        let later: Vec<_> = changes.into_iter().filter(|(at, ..)| *at > 0).collect();
        assert_eq!(later, [(10, 2, "suspected by someone".to_string()), (40, 2, "trusted".to_string())]);
    }
}
