//! Detects a node that forgot its vote or promise in a restart before a violation.

use std::collections::BTreeSet;

use sim_core::records::recording::{Recording, Track};
use sim_core::records::terminology::Roles;
use sim_core::{Peer, Record, Time};

/// Finds a node that voted for one leader, restarted, and then voted for another leader of the same epoch. Considers
/// only the last epoch before the violation. Returns the time of the second vote and a description.
pub(super) fn forgotten_vote(record: &Record, recording: &Recording) -> Option<(Time, String)> {
    let violation = record.violation.as_ref()?;
    let roles = Roles::of(record);
    let elected = record
        .statuses
        .iter()
        .filter(|change| roles.class_of(&change.role).leads() && change.at <= violation.at);
    let epoch = elected.clone().next_back()?.epoch;
    let rivals = elected.filter(|change| change.epoch == epoch);
    let leaders: BTreeSet<String> = rivals.map(|change| record.name_of(change.node)).collect();
    let found = recording.nodes.iter().enumerate().flat_map(|(node, tracks)| {
        let votes = tracks.iter().filter_map(move |track| {
            let (name, _) = recording.fields.get_index(track.field as usize)?;
            recording.headlines.contains(name).then_some((node, name, track))
        });
        votes.collect::<Vec<_>>()
    });
    let changed = found.filter_map(|(node, name, track)| {
        let (event, before, after) = changed_vote(recording, track, &leaders)?;
        let at = Time(recording.events.at[..=event].iter().sum());
        let who = record.name_of(Peer::node(node as u32));
        (at <= violation.at)
            .then_some((at, format!("{who}: {name} {after}, though before its restart: {name} {before}")))
    });
    changed.max()
}

/// Finds the last event at which a state field names a different leader than it did before the node restarted. Returns
/// the event index and the old and new leader.
fn changed_vote<'a>(
    recording: &'a Recording,
    track: &Track,
    leaders: &BTreeSet<String>,
) -> Option<(usize, &'a str, &'a str)> {
    let (mut event, mut known, mut is_new, mut found) = (0, None, false, None);
    for (gap, value) in track.at.iter().zip(&track.value) {
        event += *gap as usize;
        is_new |= is_boot(recording, event);
        let value = recording.texts.get_index(*value as usize)?.as_str();
        if !leaders.contains(value) {
            continue;
        }
        if let Some(before) = known.filter(|before| is_new && *before != value) {
            found = Some((event, before, value));
        }
        (known, is_new) = (Some(value), false);
    }
    found
}

fn is_boot(recording: &Recording, event: usize) -> bool {
    let what = recording.events.what.get(event);
    what.and_then(|what| recording.texts.get_index(*what as usize)).is_some_and(|what| what == "boot")
}
