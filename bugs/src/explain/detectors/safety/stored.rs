//! The nodes that store the values of the subject's operations, and those that lose them.

use std::collections::BTreeSet;

use sim_core::{Call, Value};

use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::findings::State;
use crate::explain::index::{StateChange, actors_of, is_nothing};
use crate::explain::trail::Trail;

/// Returns the changes to stored objects.
pub fn object_changes<'a>(case: &Case<'a>) -> Vec<&'a StateChange> {
    case.run.states.changes.iter().filter(|change| change.field().name == "value").collect()
}

/// One finding for the same change on several nodes.
pub fn changed(rank: Rank, group: Vec<&StateChange>) -> Candidate<'_> {
    Candidate::new(rank, State::Changes { group, has_trigger: rank <= Rank::Event })
}

/// Where the values of the witness are stored and lost, the latest first.
pub fn values<'a>(case: &Case<'a>, changes: &[&'a StateChange]) -> Vec<Candidate<'a>> {
    let of_trail =
        |trail: &Trail<'a>| trail.entry.operation.call.value().into_iter().chain(trail.entry.value());
    let single = case
        .witnesses
        .iter()
        .flat_map(of_trail)
        .filter(|value| !matches!(value, Value::Nil | Value::List(_)));
    let values = BTreeSet::from_iter(single.map(Value::to_string));
    // A value is lost if nothing newer replaces it.
    let is_loss = |change: &StateChange| {
        if is_nothing(change.after.content()) || change.is_boot {
            return values.contains(change.before.content());
        }
        let is_old = |old: &&StateChange| {
            old.line < change.line && old.node == change.node && old.after == change.after
        };
        values.contains(change.after.content()) && changes.iter().any(is_old)
    };
    let times = case.subject.since..=case.subject.until;
    let is_relevant = |change: &&StateChange| {
        case.run.line(change.line).is_some_and(|line| times.contains(&line.at))
            && (is_loss(change) || values.contains(change.after.content()))
    };
    let candidate = |group: Vec<&'a StateChange>| {
        let rank = if is_loss(group[0]) { Rank::Key } else { Rank::Detail };
        recovery(case, &group, changes).unwrap_or_else(|| changed(rank, group))
    };
    alike(changes.iter().copied().filter(is_relevant)).into_iter().rev().map(candidate).collect()
}

/// A value is missing after a restart only for a while, on the read's server or else the group's first node.
fn recovery<'a>(
    case: &Case<'a>,
    group: &[&'a StateChange],
    changes: &[&StateChange],
) -> Option<Candidate<'a>> {
    let server = case.read().and_then(Trail::server);
    let loss = *group.iter().find(|change| Some(&*change.node) == server).unwrap_or(&group[0]);
    if !loss.is_boot || !is_nothing(loss.after.content()) {
        return None;
    }
    let regains = |change: &&&StateChange| {
        change.line > loss.line && change.node == loss.node && change.after == loss.before
    };
    let back = case.run.line(changes.iter().find(regains)?.line)?;
    Some(Candidate::new(Rank::Key, State::Recovery { loss, boot: case.run.line(loss.line)?, back }))
}

/// The reader applies the missed write too late. Or else, with the rank `unshown`, hardly any node stores it.
pub fn holders<'a>(case: &Case<'a>, changes: &[&StateChange], unshown: Rank) -> Option<Candidate<'a>> {
    let run = case.run;
    let write = case.missed()?;
    let Call::Write(value) = &write.entry.operation.call else { return None };
    let request = write.request?;
    // These are the names by which a model shows an object and its value.
    let key = write.entry.operation.key.map_or("object".into(), |key| format!("x{key}"));
    let content = value.to_string();
    // A node may show a value among its siblings.
    let has = |change: &&&StateChange| {
        let mut words = change.after.content().split(|letter: char| !letter.is_alphanumeric());
        change.after.item == key && words.any(|word| word == content)
    };
    let gains = Vec::from_iter(changes.iter().filter(has).filter_map(|change| run.line(change.line)));
    if let Some(reply) = case.read().and_then(|read| read.reply)
        && let Some(step) = run.cause(reply)
        && let Some(gain) = gains.iter().find(|gain| gain.who == reply.who && **gain > step)
    {
        // A node that has applied the write before may have to apply it again after a restart.
        let is_again = gains.iter().any(|gain| gain.who == reply.who && *gain < step);
        let is_earlier = |change: &&&StateChange| {
            change.node == reply.who && change.field().item == key && change.line < step.id
        };
        if !is_again || changes.iter().rfind(is_earlier).is_some_and(|last| last.is_boot) {
            return Some(Candidate::cause(State::AppliedLate { key, value, reply, gain, is_again }));
        }
    }
    let is_rare = actors_of(&gains).len() < case.record.node_count.min(2) as usize;
    is_rare.then(|| Candidate::new(unshown, State::Unshown { key, value, request, gains }))
}

/// Groups the changes that have the same result on different nodes. Omits a group that only repeats earlier ones.
pub(super) fn alike<'c>(changes: impl Iterator<Item = &'c StateChange>) -> Vec<Vec<&'c StateChange>> {
    /// Number of the latest groups that a change may join.
    const OPEN_MAX: usize = 4;
    let result = |change: &'c StateChange| {
        let deleted = is_nothing(change.after.content()).then(|| change.before.content());
        (change.field().name, &change.field().item, change.after.content(), change.is_boot, deleted)
    };
    let mut groups: Vec<Vec<&StateChange>> = Vec::new();
    for change in changes {
        let fits = |group: &&mut Vec<&'c StateChange>| {
            result(group[0]) == result(change) && group.iter().all(|other| other.node != change.node)
        };
        match groups.iter_mut().rev().take(OPEN_MAX).find(fits) {
            Some(group) => group.push(change),
            None => groups.push(vec![change]),
        }
    }
    let mut seen = BTreeSet::new();
    groups.retain(|group| {
        let known = seen.len();
        seen.extend(group.iter().map(|change| (change.node.id, change.before.content(), result(change))));
        seen.len() > known
    });
    groups
}
