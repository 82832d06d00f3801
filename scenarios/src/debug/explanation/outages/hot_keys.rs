//! Tells whether only the operations on a few keys fail, and which interrupted operation used such a key before.

use sim_core::__private::whole;
use sim_core::Key;

use super::log::What;
use super::story::{Part, Story};
use crate::debug::explanation::steps;

/// Maximum number of operations before a crash among which an interrupted one is sought.
const CANDIDATES_MAX: usize = 30;

impl Story<'_> {
    /// If the failed operations have few keys, adds them, and an operation on such a key that a crash interrupted.
    /// Returns whether it did.
    pub(super) fn tell_hot_keys(&mut self, failed: &[usize], example: usize) -> bool {
        let (log, entries) = (self.log, &self.log.record.history.entries);
        let keys_of = |indexes: &[usize]| -> Vec<u64> {
            let mut keys: Vec<u64> =
                indexes.iter().filter_map(|index| Some(entries[*index].operation.key?.0)).collect();
            keys.sort_unstable();
            keys
        };
        let (bad, all) =
            (keys_of(failed), keys_of(&(failed[0]..=failed[failed.len() - 1]).collect::<Vec<_>>()));
        let uses =
            |key: u64| all.partition_point(|other| *other <= key) - all.partition_point(|other| *other < key);
        let hot: Vec<&[u64]> = bad
            .chunk_by(|a, b| a == b)
            .filter(|same| same.len() >= 3 && same.len() * 10 >= uses(same[0]) * 8)
            .collect();
        let (count, keys) =
            (hot.iter().map(|same| same.len()).sum::<usize>(), all.chunk_by(|a, b| a == b).count());
        let Some((begin, _)) =
            log.operation(example).filter(|_| count * 2 > failed.len() && hot.len() * 3 <= keys)
        else {
            return false;
        };
        let names: Vec<String> = hot.iter().map(|same| format!("x{}", Key(same[0]))).collect();
        let text = format!(
            "{} of the {} failed operations have {} of the {} keys ({}). Operations on the other keys go on",
            whole(count as u64),
            whole(failed.len() as u64),
            hot.len(),
            whole(keys as u64),
            steps::names(&names)
        );
        self.add(Part::Cause, begin, text, &[]);
        let is_hot = |index: usize| {
            entries[index].operation.key.is_some_and(|key| hot.iter().any(|same| same[0] == key.0))
        };
        if let Some(down) = log.find_last(0..begin, &|event| event.what == What::Down) {
            let earlier =
                (0..example).rev().filter(|index| entries[*index].invoked <= log[down].at && is_hot(*index));
            _ = earlier.take(CANDIDATES_MAX).any(|operation| self.tell_interrupted(operation, down));
        }
        true
    }

    /// If the node that goes `down` has sent an operation's value, and does so again only after its restart or never, adds
    /// that. Returns whether it did.
    fn tell_interrupted(&mut self, operation: usize, down: usize) -> bool {
        let (log, node) = (self.log, self.log[down].who);
        let Some(own) = self.cargo_for(operation) else { return false };
        let sends = log
            .cargo
            .iter()
            .filter(|(send, cargo)| *cargo == own && log[*send].who == node)
            .map(|(send, _)| *send);
        let (before, after): (Vec<usize>, Vec<usize>) = sends.partition(|send| *send < down);
        let is_over = log.operation(operation).is_some_and(|(_, end)| end < down) && after.is_empty();
        let Some(last) = log.by_name(&before).pop().filter(|_| !is_over) else {
            return false;
        };
        let answer = log.arrival(last.first).and_then(|arrival| log.answer(arrival));
        let answer = answer.map_or_else(String::new, |answer| {
            format!(", and {} answers {}", self.who(answer), self.quote(answer))
        });
        let next = match after.first() {
            Some(next) => format!("Its next message about it is {} at {}", self.quote(*next), self.at(*next)),
            None => "It does not send the value again".into(),
        };
        let text = format!(
            "{} goes down at {} in the middle of {}: it has sent {} to {}{answer}. {next}",
            self.name(node),
            self.at(down),
            self.call(operation),
            self.quote(last.first),
            self.names(&last.peers),
        );
        self.add(Part::Cause, down, text, log.result(last.first).as_slice());
        let entries = &log.record.history.entries;
        let key = entries[operation].operation.key;
        let later = entries
            .iter()
            .filter(|entry| entry.operation.key == key && entry.invoked > log[down].at && entry.is_ok());
        let back = log.find(log.after(down), &|event| event.what == What::Boot && event.who == node);
        if let (Some(key), Some(success), Some(back)) = (key, later.map(|entry| entry.completed).min(), back)
        {
            let text = format!(
                "{} is back at {}, and the first new operation on x{key} succeeds at {}",
                self.name(node),
                self.at(back),
                steps::at(success)
            );
            self.add(if success >= log[back].at { Part::Cause } else { Part::Detail }, back, text, &[]);
        }
        true
    }
}
