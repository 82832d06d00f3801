//! Detects vacuous passes: histories that give a check nothing to verify.
//!
//! A history without a successful read is trivially consistent, which says nothing about the system. The check then
//! reports unknown instead of pass. Checks that need reads made after the system has settled do not use this module:
//! they detect the lack of such reads themselves.

use sim_core::{Answer, Call, Entry, History, MicroOp, Outcome, Time, Value};

use crate::consistency::transactions::{Log, TxnOutcome};
use crate::consistency::weak::sessions::Guarantee;
use crate::intern::Table;
use crate::verdict::{Verdict, nothing_to_check};

/// Turns a pass into an unknown verdict if `missing` reports missing evidence. Returns other verdicts unchanged.
#[must_use]
pub fn unless_vacuous(verdict: Verdict, missing: impl FnOnce() -> Option<&'static str>) -> Verdict {
    match verdict {
        Verdict::Pass => missing().map_or(Verdict::Pass, |what| Verdict::Unknown(nothing_to_check(what))),
        other => other,
    }
}

/// Returns why a linearizability check would be vacuous, or `None` if it is not.
///
/// The check needs a reply that reveals the state, such as a read or a compare-and-set result. Plain writes alone are
/// always linearizable.
#[must_use]
pub fn linearizability_vacuity(history: &History) -> Option<&'static str> {
    let reads_state = |entry: &Entry| match &entry.operation.call {
        Call::Read | Call::Contains(_) | Call::Dequeue | Call::Pop | Call::Acquire => true,
        Call::Txn(steps) => steps.iter().any(|step| matches!(step, MicroOp::Read(..))),
        _ => false,
    };
    let reveals_state = |entry: &Entry| {
        entry.is_ok()
            && (reads_state(entry)
                || matches!(&entry.outcome, Outcome::Ok(Answer::Value(value)) if *value != Value::Nil))
    };
    let entries = &history.entries;
    if entries.iter().any(reveals_state) {
        None
    } else if entries.iter().any(reads_state) {
        Some("no operation that reads the state succeeded")
    } else if entries.iter().any(Entry::is_ok) {
        Some("no operation reads the state; add reads to the workload")
    } else {
        Some("no operation succeeded")
    }
}

/// Iterates over the successful operations that could see an earlier update of their key.
pub fn observations(history: &History) -> impl Iterator<Item = &Entry> + Clone {
    let mut updated: Table<_, ()> = Table::default();
    history.entries.iter().filter(|entry| !entry.is_failed()).filter(move |entry| {
        let key = entry.operation.key;
        let sees = may_see(entry) && (updated.contains_key(&key) || key.is_none() && !updated.is_empty());
        if !entry.operation.call.is_read_only() {
            updated.insert(key, ());
        }
        sees
    })
}

/// Returns whether an operation succeeded, and its reply can depend on the state.
fn may_see(entry: &Entry) -> bool {
    entry.is_ok() && !matches!(entry.operation.call, Call::Write(_) | Call::Delete)
}

/// Returns whether an operation from `at` on could see an update from before, which no write had replaced yet.
#[must_use]
pub fn sees_an_update_from_before(history: &History, at: Time) -> bool {
    let mut is_old: Table<_, bool> = Table::default();
    history.entries.iter().filter(|entry| entry.is_ok()).any(|entry| {
        let (key, call) = (entry.operation.key, &entry.operation.call);
        if entry.invoked >= at && may_see(entry) {
            return is_old.get(&key) == Some(&true) || key.is_none() && !is_old.is_empty();
        }
        if !call.is_read_only() {
            is_old.insert(key, entry.invoked < at);
        }
        false
    })
}

/// Returns, for each key index, whether the key may have been written. Reads of never-written keys always return the
/// initial state.
fn written(log: &Log<'_>) -> Vec<bool> {
    let mut written = vec![false; log.keys.len()];
    for (i, _) in log.numbered().filter(|(_, txn)| txn.end != TxnOutcome::Failed) {
        for (key, _) in log.steps(i).filter(|(_, step)| !matches!(step, MicroOp::Read(..))) {
            written[key as usize] = true;
        }
    }
    written
}

/// Returns why the check of a session guarantee would be vacuous, or `None` if it is not.
#[must_use]
pub fn session_vacuity(history: &History, guarantee: Guarantee) -> Option<&'static str> {
    let log = Log::new(history);
    let written = written(&log);
    // [has written, has read] flags, per (session, key) and per session. Reads of never-written keys do not count.
    let mut keys: Table<(u32, u32), [bool; 2]> = Table::default();
    let mut sessions: Table<u32, [bool; 2]> = Table::default();
    let (mut met, mut any_read) = (false, false);
    for (i, txn) in log.numbered().filter(|(_, txn)| txn.end != TxnOutcome::Failed) {
        for (key, step) in log.steps(i) {
            let is_read = matches!(step, MicroOp::Read(..));
            if is_read && (txn.end != TxnOutcome::Ok || !written[key as usize]) {
                continue;
            }
            any_read |= is_read;
            let key = keys.entry((txn.process, key)).or_default();
            let all = sessions.entry(txn.process).or_default();
            met |= match guarantee {
                Guarantee::ReadYourWrites => is_read && key[0],
                Guarantee::MonotonicReads => is_read && key[1],
                Guarantee::MonotonicWrites => !is_read && all[0],
                Guarantee::WritesFollowReads => !is_read && all[1],
            };
            if met && any_read {
                return None;
            }
            (key[usize::from(is_read)], all[usize::from(is_read)]) = (true, true);
        }
    }
    Some(match guarantee {
        Guarantee::ReadYourWrites => {
            "no session read a key after writing it; mix reads and writes on fewer keys"
        }
        Guarantee::MonotonicReads => {
            "no session read a written key twice; mix reads and writes on fewer keys"
        }
        Guarantee::MonotonicWrites => {
            "no session wrote twice, or no written key was read; mix reads and writes on fewer keys"
        }
        Guarantee::WritesFollowReads => {
            "no session wrote after it had read a written key; mix reads and writes on fewer keys"
        }
    })
}

/// Returns why a freshness check would be vacuous, or `None` if some read began after a completed write of its key.
#[must_use]
pub fn freshness_vacuity(history: &History) -> Option<&'static str> {
    let log = Log::new(history);
    let mut written = vec![u64::MAX; log.keys.len()];
    for (i, txn) in log.numbered().filter(|(_, txn)| txn.end == TxnOutcome::Ok) {
        for (key, _) in log.steps(i).filter(|(_, step)| !matches!(step, MicroOp::Read(..))) {
            written[key as usize] = written[key as usize].min(txn.completed);
        }
    }
    let late = log.numbered().filter(|(_, txn)| txn.end == TxnOutcome::Ok).any(|(i, txn)| {
        let mut steps = log.steps(i);
        steps.any(|(key, step)| matches!(step, MicroOp::Read(..)) && written[key as usize] < txn.invoked)
    });
    (!late).then_some("no read began after a completed write of its key; mix reads and writes on fewer keys")
}

#[cfg(test)]
mod tests {
    use sim_core::{Answer, Call, Entry, History, Key, Operation, Outcome, Reason, Time, Value};

    use super::{freshness_vacuity, linearizability_vacuity, session_vacuity, unless_vacuous};
    use crate::consistency::weak::sessions::ALL;
    use crate::verdict::{Verdict, Witness};

    /// Parses a sequential history. `0w` is a write by process 0, `1r` a read by process 1, and a leading `!` marks a
    /// failure.
    fn history(text: &str) -> History {
        let mut history = History::default();
        for (line, at) in text.split_whitespace().zip((0..).step_by(2)) {
            let what = line.trim_start_matches('!').as_bytes();
            let call = if what[1] == b'w' { Call::Write(Value::Int(at as i64)) } else { Call::Read };
            history.entries.push(Entry {
                process: u32::from(what[0] - b'0'),
                operation: Operation { key: Some(Key(0)), call },
                invoked: Time(at),
                invoked_index: at,
                completed: Time(at + 1),
                completed_index: at + 1,
                outcome: if line.starts_with('!') {
                    Outcome::Failed(Reason::Rejected)
                } else {
                    Outcome::Ok(Answer::Value(Value::Nil))
                },
                attempts: 1,
                answered_by: None,
            });
        }
        history
    }

    #[test]
    fn each_check_needs_its_own_evidence() {
        // Each flag says whether the history gives a check something to verify. The order is linearizability, the four
        // session guarantees, freshness.
        for (text, expected) in [
            ("", [false; 6]),
            ("!0w", [false; 6]),
            ("0w 0w 1w", [false; 6]),
            ("0w !0r", [false; 6]),
            ("0r", [true, false, false, false, false, false]),
            ("0w 0r", [true, true, false, false, false, true]),
            ("0r 0w", [true, false, false, false, true, false]),
            ("0w 1r 1r", [true, false, true, false, false, true]),
            ("0w 0w 1r", [true, false, false, true, false, true]),
        ] {
            let history = history(text);
            let mut found = vec![linearizability_vacuity(&history).is_none()];
            found.extend(ALL.map(|guarantee| session_vacuity(&history, guarantee).is_none()));
            found.push(freshness_vacuity(&history).is_none());
            assert_eq!(found, expected, "{text}");
        }
    }

    #[test]
    fn a_key_that_nobody_wrote_is_no_evidence() {
        let mut history = history("0w 0w 1r 1r 1w");
        for read in &mut history.entries[2..4] {
            read.operation.key = Some(Key(1));
        }
        assert_eq!(ALL.map(|guarantee| session_vacuity(&history, guarantee).is_none()), [false; 4]);
        history.entries[1].operation.key = Some(Key(1));
        assert_eq!(
            ALL.map(|guarantee| session_vacuity(&history, guarantee).is_none()),
            [false, true, true, true]
        );
    }

    #[test]
    fn only_a_pass_needs_evidence() {
        let fail = Verdict::Fail(Box::<Witness>::default());
        assert_eq!(unless_vacuous(fail.clone(), || Some("x")), fail);
        assert_eq!(unless_vacuous(Verdict::Pass, || None), Verdict::Pass);
        assert_eq!(
            unless_vacuous(Verdict::Pass, || Some("x")),
            Verdict::Unknown("nothing to check: x".into())
        );
    }
}
