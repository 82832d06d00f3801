//! The model names that `squall check --model` accepts, with a one-line description of each.

/// The name and description of every model and consistency level.
pub const CATALOGUE: [(&str, &str); 44] = [
    (
        "register",
        "Linearizability of registers with read, write and compare-and-set; weaker ones by --consistency",
    ),
    ("multi-register", "Linearizability of registers read and written several at once"),
    ("key-value", "Linearizability of a map: read, write, compare-and-set, delete and append, by key"),
    ("set", "Linearizability of a set: insert, remove, contains, read"),
    ("queue", "Linearizability of a first-in, first-out queue"),
    ("stack", "Linearizability of a stack"),
    ("priority-queue", "Linearizability of a queue that gives out its least element"),
    ("counter", "Linearizability of a counter: add, read"),
    ("mutex", "Linearizability of a lock: acquire, release"),
    ("log", "Linearizability of a log: append, read"),
    ("linearizable", "A total order of all operations that respects real time; for registers"),
    (
        "sequential",
        "A total order of all operations that respects each process's order; other objects with --consistency",
    ),
    (
        "causal",
        "Causal convergence: reads see all causally earlier writes, and all agree on the order of writes",
    ),
    (
        "causal-memory",
        "Reads see all causally earlier writes; each process may order concurrent writes itself",
    ),
    ("read-atomic", "A transaction sees all or none of another's writes; for registers"),
    ("read-committed", "No read is older than what its transaction has seen before; for registers"),
    ("read-your-writes", "A read is no older than its session's own writes; for registers"),
    ("monotonic-reads", "A read is no older than what its session read before; for registers"),
    ("monotonic-writes", "A reader of a write also sees that session's earlier writes; for registers"),
    ("writes-follow-reads", "A reader of a write also sees what the writer had read; for registers"),
    ("serializable", "A serial order of the transactions exists, found by search"),
    ("strong-session-serializable", "The same, respecting each session"),
    ("strict-serializable", "The same, respecting real time"),
    ("snapshot-isolation", "Transactions read snapshots, and no concurrent two write the same key"),
    ("strong-session-snapshot-isolation", "The same, respecting each session"),
    ("strong-snapshot-isolation", "The same, respecting real time"),
    (
        "list-append",
        "Isolation of transactions that append to lists, as Elle infers it; --consistency, --anomalies",
    ),
    (
        "rw-register",
        "Isolation of transactions on registers, by inference and by search; --assume says what orders versions",
    ),
    ("delivery", "Each record appended to a log appears exactly once, and in order"),
    ("effects", "Each operation eventually takes effect everywhere or nowhere, and at most once"),
    ("set-full", "What became of each element added to a set: lost, stale, duplicated, never read"),
    ("bank", "Every read of all accounts sums to the same total, and none is overdrawn"),
    ("counter-bounds", "A counter's reads lie between what must have arrived and what can have"),
    ("long-fork", "No two reads see two writes in opposite orders"),
    ("write-skew", "No two transactions read what the other replaced"),
    ("convergence", "Reads that begin long enough after a key's last write agree"),
    (
        "staleness",
        "No answer misses more than --versions newer versions, or is out of date for longer than --age",
    ),
    ("durability", "No acknowledged write is gone once its key is quiet, nor any old one back"),
    (
        "updates",
        "Once its key is quiet, each acknowledged write is present, or replaced by a write that saw it",
    ),
    ("k-staleness", "No answer misses more than --versions newer versions"),
    ("t-staleness", "No answer was out of date for longer than --age"),
    ("lost-writes", "Another name of durability"),
    (
        "resurrected-writes",
        "No replaced or removed value is back once its key is quiet, nor any new one gone",
    ),
    ("lost-updates", "Another name of updates"),
];

#[cfg(test)]
mod tests {
    use super::CATALOGUE;
    use crate::query::{Bounds, Query, QueryArgs};

    #[test]
    fn each_can_be_asked() {
        for (model, _) in CATALOGUE {
            let stale = model.ends_with("staleness");
            let bounds = Bounds { versions: stale.then_some(1), ..Bounds::default() };
            let question = Query::new(&QueryArgs { model, bounds, ..QueryArgs::default() });
            assert!(question.is_ok(), "{model}: {question:?}");
        }
    }

    #[test]
    fn every_model_is_there() {
        for (_, model) in crate::consistency::linearizability::Model::NAMES {
            assert!(CATALOGUE.iter().any(|(name, _)| *name == model.name()), "{model}");
        }
    }
}
