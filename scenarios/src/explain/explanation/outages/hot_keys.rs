//! Finds whether only the operations on a few keys fail, and which interrupted operation used such a key before.

use std::collections::BTreeMap;

use checks::__private::findings::Kind;
use sim_core::{Entry, Key};

use crate::explain::explanation::index::{Event, Line, grouped};
use crate::explain::explanation::phrases::{at, counted, names};
use crate::explain::explanation::story::{Rank, Story};
use crate::explain::explanation::trail::Trail;

/// Maximum number of operations before a crash among which an interrupted one is sought.
const CANDIDATES_MAX: usize = 30;

impl<'a> Story<'a> {
    pub(super) fn add_hot_keys(&mut self, example: &Trail<'a>) -> Option<()> {
        let (run, entries, failed) = (self.run, &self.record.history.entries, &self.subject.operations);
        // The uses and the failures of each key.
        let mut keys: BTreeMap<Key, (usize, usize)> = BTreeMap::new();
        for (index, entry) in entries.iter().enumerate().take(failed.last()? + 1).skip(failed[0]) {
            let (uses, failures) = keys.entry(entry.operation.key?).or_default();
            (*uses, *failures) = (*uses + 1, *failures + usize::from(failed.binary_search(&index).is_ok()));
        }
        let used = keys.len();
        keys.retain(|_, (uses, failures)| *failures >= 3 && *failures * 10 >= *uses * 8);
        let count = Some(keys.values().map(|(_, failures)| failures).sum::<usize>())
            .filter(|count| count * 2 > failed.len() && keys.len() * 3 <= used)?;
        let (all, hot) =
            (counted(failed.len(), "failed operation"), names(keys.keys().map(|key| format!("x{key}"))));
        let text = format!("{count} of the {all} have {} of the {used} keys in use ({hot})", keys.len());
        self.cause(Kind::FailedOperations, text, &example.lines[..1]);
        if let Some(down) = run.before(example.lines[0]).iter().rfind(|line| line.is_down()) {
            let is_hot = |entry: &Entry| {
                entry.invoked <= down.at && entry.operation.key.is_some_and(|key| keys.contains_key(&key))
            };
            let earlier = (0..example.operation).rev().filter(|index| is_hot(&entries[*index]));
            earlier
                .take(CANDIDATES_MAX)
                .find_map(|operation| self.add_interrupted(&Trail::of(run, operation)?, down));
        }
        Some(())
    }

    /// Adds that a node goes down after it has sent an operation's value, and sends it again only later or never.
    fn add_interrupted(&mut self, trail: &Trail<'a>, down: &'a Line) -> Option<()> {
        let (run, key) = (self.run, trail.entry.operation.key?);
        let (before, after): (Vec<&Line>, Vec<&Line>) =
            trail.carriers.iter().filter(|sent| sent.who == down.who).partition(|sent| **sent < down);
        let last =
            grouped(&before, &|sent| sent.name).pop().filter(|_| trail.end > down || !after.is_empty())?[0];
        let (answer, next) = (run.answer(last), after.first().copied());
        let mut text = format!(
            "{} in the middle of {}: it has sent {last} to {}",
            self.goes_down(down),
            trail.call,
            last.peer
        );
        text.extend(answer.map(|answer| format!(", which answers {answer}")));
        text += &next.map_or(format!(". It does not send the value again{}", run.so_far()), |next| {
            format!(". Its next message about it is {next} at {}", at(next.at))
        });
        self.cause(Kind::Wait, text, &[down, last, trail.lines[0]])
            .citing(answer.as_slice())
            .citing(next.as_slice());
        let is_new =
            |entry: &Entry| entry.operation.key == Some(key) && entry.invoked > down.at && entry.is_ok();
        let mut ends = run.after(down).iter().filter(|line| line.event == Event::Completed);
        let success = ends.find(|line| {
            line.operation.is_some_and(|index| is_new(&self.record.history.entries[index as usize]))
        });
        if let Some((back, success)) = self.restart_after(down).zip(success) {
            let text = format!(
                "{} is back at {}, and the first new operation on x{key} succeeds at {}",
                down.who,
                at(back.at),
                at(success.at)
            );
            self.add(
                if success > back { Rank::Cause } else { Rank::Detail },
                Kind::Wait,
                text,
                &[down, back, success],
            );
        }
        Some(())
    }
}
