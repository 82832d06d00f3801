//! The nodes that store the values of the subject's operations, and those that lose them.

use std::collections::BTreeSet;

use checks::__private::findings::Kind;
use sim_core::{Call, SimDuration, Value};

use crate::explain::explanation::index::{Line, StateChange, is_nothing, whos};
use crate::explain::explanation::phrases::{at, names, shown, they};
use crate::explain::explanation::story::{Rank, Story};
use crate::explain::explanation::trail::Trail;

/// Time within which the same change on several nodes counts as one event.
const TOGETHER: SimDuration = SimDuration::ms(5);

impl<'a> Story<'a> {
    pub(super) fn add_stored(&mut self) {
        let (run, subject) = (self.run, self.subject);
        let changes =
            Vec::from_iter(run.states.changes.iter().filter(|change| change.field().name == "value"));
        if changes.is_empty() {
            let carriers =
                self.witness(subject.missed.or(subject.repeated)).map_or(&[][..], |write| &write.carriers);
            let is_new = |sent: &&Line| sent.at <= subject.until && !self.has(&[Kind::LostValue]);
            return self.add_sends(Rank::Event, &Vec::from_iter(carriers.iter().copied().filter(is_new)), 6);
        }
        self.add_holders(&changes);
        let values = self
            .witnesses
            .iter()
            .flat_map(|trail| trail.entry.operation.call.value().into_iter().chain(trail.entry.value()));
        let values = BTreeSet::from_iter(
            values.filter(|value| !matches!(value, Value::Nil | Value::List(_))).map(Value::to_string),
        );
        // A value is lost if nothing newer replaces it.
        let is_loss = |change: &StateChange| {
            let is_old = |old: &&StateChange| {
                old.line < change.line && old.node == change.node && old.after == change.after
            };
            match is_nothing(change.after.content()) || change.is_boot {
                true => values.contains(change.before.content()),
                false => values.contains(change.after.content()) && changes.iter().any(is_old),
            }
        };
        let is_in_time = |change: &&StateChange| {
            run.line(change.line).is_some_and(|line| (subject.since..=subject.until).contains(&line.at))
        };
        let relevant = changes
            .iter()
            .copied()
            .filter(is_in_time)
            .filter(|change| is_loss(change) || values.contains(change.after.content()));
        for group in alike(relevant).iter().rev() {
            if self.add_recovery(group, &changes).is_none() {
                self.add_changes(if is_loss(group[0]) { Rank::Key } else { Rank::Detail }, group);
            }
        }
    }

    /// Adds that a value is missing after a restart only for a while, on the read's server or else the group's first node.
    fn add_recovery(&mut self, group: &[&StateChange], changes: &[&StateChange]) -> Option<()> {
        let server = self.witness(self.subject.read).and_then(Trail::server);
        let loss = group.iter().find(|change| Some(&*change.node) == server).unwrap_or(&group[0]);
        let regain = changes.iter().find(|change| {
            change.line > loss.line && change.node == loss.node && change.after == loss.before
        })?;
        let (boot, back) = (self.run.line(loss.line)?, self.run.line(regain.line)?);
        let text = format!(
            "{} restarts, and does not show {} again until {}",
            loss.node,
            loss.naming(loss.before.content()),
            at(back.at)
        );
        (loss.is_boot && is_nothing(loss.after.content()))
            .then(|| _ = self.add(Rank::Key, Kind::State, text, &[boot, back]))
    }

    /// Adds that no node stored the missed write, or that those which needed it stored it late or never.
    fn add_holders(&mut self, changes: &[&StateChange]) -> Option<()> {
        let (run, write) = (self.run, self.witness(self.subject.missed)?);
        let (Call::Write(value), request) = (&write.entry.operation.call, write.request?) else {
            return None;
        };
        let (key, content) =
            (write.entry.operation.key.map_or("object".into(), |key| format!("x{key}")), value.to_string());
        // A node may show a value among its siblings.
        let has = |change: &&&StateChange| {
            change.after.item == key
                && change
                    .after
                    .content()
                    .split(|letter: char| !letter.is_alphanumeric())
                    .any(|word| word == content)
        };
        let gains = Vec::from_iter(changes.iter().filter(has).filter_map(|change| run.line(change.line)));
        let late = self.witness(self.subject.read).and_then(|read| {
            let (reply, step) = (read.reply?, run.cause(read.reply?)?);
            let gain = gains.iter().find(|gain| gain.who == reply.who && **gain > step)?;
            // A node that has applied the write before may have to apply it again after a restart.
            let has_applied = gains.iter().any(|gain| gain.who == reply.who && *gain < step);
            let last = changes.iter().rfind(|change| {
                change.node == reply.who && change.field().item == key && change.line < step.id
            });
            (!has_applied || last?.is_boot).then_some((reply, *gain, if has_applied { " again" } else { "" }))
        });
        if let Some((reply, gain, again)) = late {
            let text = format!(
                "{} applies {key} = {content}{again} only at {}, after it has answered the read",
                gain.who,
                at(gain.at)
            );
            self.cause(Kind::State, text, &[reply, gain]);
        } else if whos(&gains).len() < self.record.node_count.min(2) as usize {
            let who = gains.first().map_or("No node".into(), |gain| format!("Only {}", gain.who));
            let rank = if self.is_explained() { Rank::Key } else { Rank::Cause };
            self.add(
                rank,
                Kind::State,
                format!("{who} ever shows {key} = {content}{}", run.so_far()),
                &[request],
            )
            .citing(&gains);
        }
        Some(())
    }

    /// Adds one finding for the same change on several nodes.
    pub(super) fn add_changes(&mut self, rank: Rank, group: &[&StateChange]) {
        let (run, change) = (self.run, group[0]);
        let lines = Vec::from_iter(group.iter().filter_map(|change| run.line(change.line)));
        // Nodes that follow much later get a time of their own.
        let (together, later) =
            lines.split_at(lines.partition_point(|line| line.at.since(lines[0].at) < TOGETHER));
        let after = if group.iter().all(|other| other.after.is_committed) {
            &change.after.value
        } else {
            change.after.content()
        };
        let (nodes, before, now) = (whos(together), change.before.content(), change.naming(after));
        let mut text = match (is_nothing(before), is_nothing(change.after.content())) {
            (_, true) if change.is_boot => {
                format!("{} without {}", they(&nodes, "restart"), change.naming(before))
            }
            (_, true) => format!("{} {}", they(&nodes, "delete"), change.naming(before)),
            (false, false) if group.iter().all(|other| other.before.content() == before) => {
                format!("{}: {now}, no longer {}", names(nodes), shown(before))
            }
            _ => format!("{}: {now}", names(nodes)),
        };
        let reason = run.on(lines[0]);
        let is_told = change.is_boot && is_nothing(change.after.content());
        text.extend(
            (!is_told && rank <= Rank::Event && together.iter().all(|line| run.on(line) == reason))
                .then_some(reason),
        );
        if !later.is_empty() {
            text += &format!(
                "; then also {}",
                names(later.iter().map(|line| format!("{} at {}", line.who, at(line.at))))
            );
        }
        self.add(rank, Kind::State, text, &lines).dated();
    }
}

/// Groups the changes that have the same result on different nodes. Omits a group that only repeats earlier ones.
pub(super) fn alike<'c>(changes: impl Iterator<Item = &'c StateChange>) -> Vec<Vec<&'c StateChange>> {
    /// Number of the latest groups that a change may join.
    const OPEN_MAX: usize = 4;
    let result = |change: &'c StateChange| {
        let deleted = is_nothing(change.after.content()).then(|| change.before.content());
        (change.field().name, &change.field().item, change.after.content(), change.is_boot, deleted)
    };
    let (mut groups, mut seen) = (Vec::<Vec<&StateChange>>::new(), BTreeSet::new());
    for change in changes {
        let fits = |group: &&mut Vec<&'c StateChange>| {
            result(group[0]) == result(change) && group.iter().all(|other| other.node != change.node)
        };
        match groups.iter_mut().rev().take(OPEN_MAX).find(fits) {
            Some(group) => group.push(change),
            None => groups.push(vec![change]),
        }
    }
    groups.retain(|group| {
        group
            .iter()
            .filter(|change| seen.insert((change.node.id, change.before.content(), result(change))))
            .count()
            > 0
    });
    groups
}
