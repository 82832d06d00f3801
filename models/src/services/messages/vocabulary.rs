//! The vocabulary of the service model: the names of its node roles, marks (named events in a run's record) and message
//! kinds.

use sim_core::__private::{count, join};

use super::store::WORDS as ALL;
use crate::interface::Vocabulary;

/// The complete vocabulary, including that of the embedded databases.
pub(in crate::services) const WORDS: Vocabulary =
    Vocabulary { roles: &ROLES, marks: &MARKS, messages: &MESSAGES };
const ROLES: [&str; count(ALL, 0)] = join(ALL, 0);
const MARKS: [&str; count(ALL, 1)] = join(ALL, 1);
const MESSAGES: [&str; count(ALL, 2)] = join(ALL, 2);

/// The vocabulary without the databases. The marks include the name of each unsuccessful outcome of a user's call.
pub(in crate::services) const GRAPH_VOCABULARY: Vocabulary = Vocabulary {
    roles: &["empty", "idle", "leaving", "rollback", "rollout", "serving", "starting", "unready"],
    marks: &[
        "async dropped",
        "async failed",
        "breaker closed",
        "breaker opened",
        "cache early",
        "cache hit",
        "cache miss",
        "call error",
        "call overloaded",
        "call refused",
        "call reset",
        "call timeout",
        "called off",
        "coalesced",
        "cold start",
        "compensation failed",
        "connect timeout",
        "connection closed",
        "connection failed",
        "connection opened",
        "connection reset",
        "cut off",
        "dead letter",
        "deadlock",
        "degraded",
        "delivered",
        "deploy: down",
        "deploy: drains",
        "deploy: lingers",
        "deploy: up",
        "dropped from queue",
        "dropped unserved",
        "effect",
        "effect refused",
        "effect repeated",
        "effect skipped",
        "effect undone",
        "eviction refused",
        "failed",
        "fatal",
        "fell back",
        "fenced off",
        "hedged",
        "init failed",
        "instance back",
        "instance leaves",
        "instance left out",
        "instance ready",
        "instance starts",
        "instance stops",
        "instance unready",
        "instances evicted",
        "job failed",
        "job item",
        "job run",
        "job skipped",
        "late answer",
        "limited",
        "liveness failed",
        "lock acquired",
        "lock busy",
        "lock full",
        "lock lost",
        "lock timeout",
        "lock wait",
        "machine back",
        "machine unreachable",
        "no instance",
        "no spare machine",
        "nothing to undo",
        "out of memory",
        "pause",
        "ping timeout",
        "pool full",
        "pool timeout",
        "pool wait",
        "process crashed",
        "query cancelled",
        "redelivered",
        "refused",
        "rejected",
        "reset",
        "restart delayed",
        "retry budget empty",
        "rolled back",
        "rollout begins",
        "rollout ends",
        "saga aborted",
        "saga compensated",
        "saga completed",
        "scaled down",
        "scaled up",
        "short-circuited",
        "stale write",
        "startup failed",
        "statement timeout",
        "stopped",
        "taken back",
        "throttled",
        "timeout",
        "too many connections",
        "topic full",
        "turned away",
        "worker restarted",
        "write failed",
        "write lost",
    ],
    messages: &[
        "ask",
        "begun",
        "call",
        "cancel",
        "closed",
        "connect",
        "connected",
        "granted",
        "health",
        "probe",
        "report",
        "return",
        "scale",
        "status",
        "told",
        "twin",
    ],
};

#[cfg(test)]
mod tests {
    use super::{GRAPH_VOCABULARY, WORDS};
    use crate::services::policy::Outcome;

    #[test]
    fn every_mark_in_the_sources_is_listed() {
        let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR"));
        let mut paths = ["src/services/runtime", "src/services/node", "../sim-core/src/policy/stack/mod.rs"]
            .map(|path| root.join(path))
            .to_vec();
        let mut found = 0;
        while let Some(path) = paths.pop() {
            let Ok(source) = std::fs::read_to_string(&path) else {
                paths.extend(path.read_dir().unwrap().map(|entry| entry.unwrap().path()));
                continue;
            };
            // Collect the string literals between each `mark(` and the end of its statement.
            for after in source.split("mark(").skip(1).chain(source.split("Mark(").skip(1)) {
                let statement = after.split(';').next().unwrap_or("");
                for word in statement.split('"').skip(1).step_by(2).filter(|word| !word.starts_with('{')) {
                    assert!(WORDS.marks.contains(&word), "\"{word}\" is marked and not listed");
                    found += 1;
                }
            }
        }
        assert!(found > 20, "{found} marks found in the sources");
        for outcome in Outcome::ALL.into_iter().filter(|outcome| *outcome != Outcome::Ok) {
            assert!(WORDS.marks.contains(&outcome.word()), "{outcome:?}");
        }
        assert!(GRAPH_VOCABULARY.marks.is_sorted() && GRAPH_VOCABULARY.messages.is_sorted());
    }
}
