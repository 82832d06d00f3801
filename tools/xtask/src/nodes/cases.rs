//! The correct programs, their tests, and the bugs of `programs/nodes/python/bugs.py`.

use Maelstrom::{Catches, Misses};

/// The verdict of Maelstrom cb7f072, with Jepsen 0.3.7 and Elle 0.2.2.
#[derive(Clone, Copy, PartialEq)]
pub enum Maelstrom {
    /// Some run of the same test would be invalid.
    Catches,
    Misses(&'static str),
}

/// A correct program, its test, and the bugs that are planted in it.
pub struct Case {
    pub program: &'static str,
    pub workload: &'static str,
    pub options: &'static str,
    /// The name of each bug, the check that it must fail, and what Maelstrom would say by its source.
    pub bugs: &'static [(&'static str, &'static str, Maelstrom)],
}

const PARTITIONS: &str = "--node-count 3 --time-limit 2 --rate 10 --nemesis partition --nemesis-interval 0.5";
const CONTENTION: &str =
    "--node-count 2 --time-limit 0.5 --rate 60 --concurrency 2n --latency 5 --key-count 2";
const TOTAL: &str = "--node-count 1 --time-limit 3 --rate 10 --availability total";

pub const CASES: &[Case] = &[
    Case {
        program: "starter/python/echo.py",
        workload: "echo",
        options: TOTAL,
        bugs: &[("fixed-reply-id", "answered", Catches), ("lower-case", "echoes", Catches)],
    },
    Case { program: "starter/go/bin/echo", workload: "echo", options: TOTAL, bugs: &[] },
    Case {
        program: "starter/python/unique_ids.py",
        workload: "unique-ids",
        options: "--node-count 1 --time-limit 0.5 --rate 100 --concurrency 4n",
        bugs: &[("clock-ids", "unique ids", Catches), ("short-ids", "unique ids", Catches)],
    },
    Case {
        program: "starter/python/unique_ids.py",
        workload: "unique-ids",
        options: "--node-count 1 --time-limit 8",
        bugs: &[("held-lock", "answered", Misses("`stats` needs one success"))],
    },
    Case {
        program: "starter/python/broadcast.py",
        workload: "broadcast",
        options: "--node-count 2 --time-limit 3 --rate 10 --nemesis one-way --nemesis-interval 0.5",
        bugs: &[(
            "trusts-heartbeats",
            "set full",
            Misses("its partitions cut both ways, which almost never shows it"),
        )],
    },
    Case {
        program: "starter/python/broadcast.py",
        workload: "broadcast",
        options: PARTITIONS,
        bugs: &[
            ("no-retry", "set full", Catches),
            ("thread-race", "set full", Catches),
            ("mute-nodes", "answered", Misses("`set-full` skips failed reads")),
            ("sentinel", "set full", Misses("`set-full` follows only added elements")),
        ],
    },
    Case { program: "starter/go/bin/broadcast", workload: "broadcast", options: PARTITIONS, bugs: &[] },
    Case {
        program: "nodes/python/g_set.py",
        workload: "g-set",
        options: PARTITIONS,
        bugs: &[("high-water-mark", "set full", Catches)],
    },
    Case {
        program: "starter/python/counter.py",
        workload: "g-counter",
        options: CONTENTION,
        bugs: &[
            ("stale-read", "final sum", Catches),
            ("blind-write", "final sum", Catches),
            ("minus-one", "final sum", Catches),
        ],
    },
    Case {
        program: "nodes/python/pn_counter.py",
        workload: "pn-counter",
        options: PARTITIONS,
        bugs: &[("shrinking-total", "final sum", Catches)],
    },
    Case {
        program: "starter/python/proxy_store.py",
        workload: "lin-kv",
        options: CONTENTION,
        bugs: &[
            ("weak-service", "linearizable", Catches),
            ("ignores-key", "linearizable", Misses("2n clients use one key")),
            ("cas-never-matches", "linearizable", Misses("Knossos drops failed operations")),
        ],
    },
    // In so short a test, faults can deny every write a majority. The next two do not require that one succeeds.
    Case {
        program: "starter/python/paxos_store.py",
        workload: "lin-kv",
        options: "--node-count 3 --time-limit 3 --rate 6 --latency 2 --nemesis kill --nemesis-interval 0.7 \
            --set checks=[Linearizable]",
        bugs: &[("amnesia", "linearizable", Misses("it kills no node"))],
    },
    Case {
        program: "starter/python/paxos_store.py",
        workload: "lin-kv",
        options: "--node-count 3 --time-limit 1.5 --rate 20 --concurrency 2n --latency 2 --nemesis loss \
            --nemesis-interval 0.7 --set checks=[Linearizable]",
        bugs: &[("definite-error", "linearizable", Catches)],
    },
    Case {
        program: "nodes/python/transactions.py",
        workload: "txn-list-append",
        options: CONTENTION,
        bugs: &[("no-isolation", "isolation", Catches)],
    },
    Case {
        program: "nodes/python/transactions.py",
        workload: "txn-rw-register",
        options: CONTENTION,
        bugs: &[],
    },
    Case {
        program: "nodes/python/kafka.py",
        workload: "kafka",
        options: CONTENTION,
        bugs: &[
            ("lost-update", "kafka logs", Catches),
            ("skips-first", "kafka logs", Catches),
            ("hides-last", "kafka logs", Catches),
            ("lists-log-end", "kafka logs", Misses("it drops the listed offsets")),
        ],
    },
    Case {
        program: "nodes/python/kafka.py",
        workload: "kafka",
        options: "--node-count 1 --time-limit 5 --rate 20 --key-count 4",
        bugs: &[
            ("keeps-first-commit", "kafka logs", Misses("it drops the listed offsets")),
            ("forgets-commits", "kafka logs", Misses("it drops the listed offsets")),
        ],
    },
    Case {
        program: "nodes/python/replicated.py",
        workload: "txn-rw-register",
        options: "--node-count 2 --time-limit 1 --rate 50 --nemesis partition --nemesis-interval 0.5 \
            --consistency-models read-committed --set checks+=Challenge",
        bugs: &[
            ("no-rollback", "isolation", Catches),
            ("zero-default", "isolation", Misses("Elle ignores a value without a writer")),
            ("no-replication", "challenge", Misses("the level allows it")),
        ],
    },
    Case {
        program: "nodes/python/replicated.py",
        workload: "txn-rw-register",
        options: "--node-count 1 --time-limit 1 --rate 300 --concurrency 3n --key-count 3 \
            --consistency-models read-uncommitted",
        bugs: &[("dirty-write", "isolation", Misses("it infers no order of blind writes"))],
    },
];
