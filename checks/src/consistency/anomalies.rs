//! Descriptions of the anomalies that checks report.

use super::transactions::Anomaly;
use super::transactions::order::Kind;

/// The anomalies that more time may end.
pub(crate) const LATE_WRITE: &str = "late write";
pub(crate) const LATE_EFFECT: &str = "late effect";
pub(crate) const SLOW_RECOVERY: &str = "slow recovery";
pub const NO_RECOVERY: &str = "no recovery";
pub(crate) const NO_COMMIT: &str = "no commit";
pub(crate) const LAGGING_FOLLOWER: &str = "lagging follower";
pub(crate) const SNAPSHOT_LOOP: &str = "snapshot loop";
pub(crate) const UNINFORMED_MEMBER: &str = "uninformed member";

/// Returns whether an anomaly says that the system is late, but has lost nothing.
#[must_use]
pub fn is_lateness(anomaly: &str) -> bool {
    [LATE_WRITE, LATE_EFFECT, SLOW_RECOVERY, NO_RECOVERY].contains(&anomaly)
        || [NO_COMMIT, LAGGING_FOLLOWER, SNAPSHOT_LOOP, UNINFORMED_MEMBER].contains(&anomaly)
}

/// Each anomaly name with its description. A cycle anomaly can also be reported with the suffix `-process` or
/// `-realtime`.
const ANOMALIES: &[(&str, &str)] = &[
    ("stale read", "a read missed a write that had completed before the read began"),
    (
        "new/old inversion",
        "a read returned an older value than an earlier read, while the newer value's write had not completed",
    ),
    ("phantom value", "a value was read that nobody had written"),
    ("aborted value", "a value was read whose write had failed"),
    ("value from the future", "a value was read before its write began"),
    ("taken twice", "one element of a queue or stack was handed out twice"),
    ("lost value", "a queue or stack was found empty while it had an element"),
    ("out of order", "an element was taken although another came first"),
    ("lock held twice", "two clients had one lock at the same time"),
    ("siblings", "one object showed several values at once"),
    ("lost update", "two changes began from the same value, and one of them is gone"),
    ("not linearizable", "no order of the operations fits both their answers and real time"),
    (
        "sequential consistency violation",
        "no order of the operations fits both their answers and the order of each client",
    ),
    ("causal memory violation", "a client's reads fit no order of the writes that respects happened-before"),
    ("causal consistency violation", "whichever writes win, a read misses a write that happened before it"),
    ("divergence", "replicas, or reads of them, still differ after writes have settled"),
    ("diverging reads", "reads still differ after the last write of a key has settled"),
    ("lost write", "an acknowledged write is gone, though nothing later replaced it"),
    (LATE_WRITE, "reads still miss an acknowledged write after it has settled, though a replica holds it"),
    ("resurrected write", "a value came back after a newer one had been read"),
    ("lost element", "an element that was added is gone"),
    ("stale element", "an element was missing from a read long after it had been added"),
    ("resurrected element", "an element came back after it had been removed"),
    ("phantom element", "an element was read that nobody had added"),
    ("duplicated element", "an element that was added once was read several times"),
    ("phantom record", "a record was consumed that nobody had produced"),
    (
        "reordered records",
        "records of one partition were consumed in another order than they have in the log",
    ),
    ("lost record", "an acknowledged record is in no log, or was never consumed"),
    ("duplicated record", "a record that was produced once is in the log, or was consumed, several times"),
    ("undue effect", "an operation that had failed took effect"),
    ("read your writes violation", "a client did not see a write of its own"),
    ("non-monotonic read", "a client read an older version after a newer one"),
    ("monotonic writes violation", "writes of one client were seen in another order than they were made"),
    ("writes follow reads violation", "a write was seen without what its client had read before it"),
    ("negative balance", "an account fell below zero, which was not allowed"),
    ("partial effect", "an operation took effect on only some of its targets"),
    ("lost effect", "an acknowledged operation took effect nowhere"),
    (
        LATE_EFFECT,
        "an acknowledged record missed its deadline: a consumer handled it later, or it still waits",
    ),
    ("repeated effect", "an operation took effect more than once"),
    ("deadlock", "requests wait for pools, locks or workers that only they themselves can free"),
    ("reordered effects", "operations took effect in a different order than requested"),
    ("phantom effect", "something took effect that nobody had asked for"),
    ("thin-air read", "a value was read that nobody had written"),
    ("aborted read", "a value was read whose transaction had aborted"),
    ("future-read", "a transaction read what a later step of its own wrote"),
    ("internal", "a transaction did not see its own earlier steps"),
    ("garbage-read", "a value was read that nobody had written"),
    ("incompatible-order", "two reads saw the elements of a list in incompatible orders"),
    ("cyclic-versions", "the versions of a key have no consistent order"),
    ("lost-update", "two transactions read one version of a key, and both replaced it"),
    ("write skew", "two transactions each read what the other changed, and neither saw the other's change"),
    ("long fork", "two transactions saw two independent writes in opposite orders"),
    ("missing balance", "a read of all accounts omitted an account"),
    ("unavailable", "fewer operations succeeded over the whole run than the check requires"),
    ("not live", "after the faults had ended, fewer operations succeeded than the check requires"),
    (NO_RECOVERY, "operations did not succeed again after the faults had ended"),
    (SLOW_RECOVERY, "operations succeeded again later than the check allows"),
    (
        NO_COMMIT,
        "a connected quorum had work or no leader, and committed nothing for longer than the check allows",
    ),
    (LAGGING_FOLLOWER, "a connected follower lacked a committed entry for longer than the check allows"),
    (
        SNAPSHOT_LOOP,
        "a follower installs snapshots, but the leader has always compacted the entries that follow them",
    ),
    (
        UNINFORMED_MEMBER,
        "a live member lacked a rumor, an update or the state of a member for longer than the check allows",
    ),
    ("slow", "operations took longer than the check allows"),
    ("unsteady", "answers became slower as the run went on, as under overload"),
    ("objective missed", "fewer operations were answered in time than the objective demands"),
    ("out of bounds", "a measured value lies outside the bounds of its check"),
    ("never reached", "an event that the check requires never occurred"),
    ("wrong echo", "a reply did not contain the payload of its request"),
    ("duplicate ID", "two operations received the same ID"),
    ("wrong final count", "a final read of a counter returned no possible sum of the additions"),
    ("inconsistent-offsets", "one offset of a log held different values"),
    ("duplicate", "a record that was sent once is at several offsets of its log"),
    ("lost-write", "no poll returned a committed record, although polls returned later ones"),
    ("precommitted-read", "a transaction polled a record that it had sent and not yet committed"),
    ("poll-skip", "a consumer skipped a record between two polls"),
    ("int-poll-skip", "a consumer skipped a record within one operation"),
    ("nonmonotonic-poll", "a poll began at or before the offset where the consumer's last poll ended"),
    ("int-nonmonotonic-poll", "the offsets that one operation polled did not increase"),
    ("nonmonotonic-send", "a producer's later send did not get a higher offset"),
    ("int-nonmonotonic-send", "the offsets of the sends of one transaction did not increase"),
    ("G0", "a cycle of writes that replace each other: dirty write"),
    ("G1a", "a transaction read what an aborted one had written"),
    ("G1b", "a transaction read a value that its writer replaced before it committed"),
    ("G1c", "a cycle of transactions that read or replaced each other's writes: circular information flow"),
    ("G-single", "a cycle with one read of a version that was replaced: read skew"),
    ("G-single-item", "a cycle with one read of a version that was replaced: read skew"),
    ("G-nonadjacent-item", "a cycle with several reads of replaced versions, no two of them in a row"),
    ("G2-item", "a cycle with reads of replaced versions in a row, as in write skew"),
    ("G2", "a cycle with reads of replaced versions"),
    ("dirty-update", "a committed write was built on one that had aborted"),
    ("duplicate-elements", "an element that was appended once is in a list twice"),
    ("empty-transaction-graph", "no transaction depends on another, so the history proves nothing"),
];

/// Returns the name and description of every anomaly that a built-in check reports.
pub fn all_anomalies() -> impl Iterator<Item = (&'static str, &'static str)> {
    ANOMALIES.iter().copied()
}

/// Returns the description of an anomaly, or `None` for an unknown name.
#[must_use]
pub fn describe_anomaly(name: &str) -> Option<String> {
    let find = |name: &str| ANOMALIES.iter().find(|(known, _)| *known == name).map(|(_, about)| *about);
    if let Some(about) = find(name) {
        return Some(about.to_string());
    }
    let (plain, kind) = Anomaly::parse(name).ok()?.ordering()?;
    let order = if kind == Kind::Process { "the order of each process" } else { "real time" };
    Some(format!("{}, where {order} is part of the cycle", find(plain.name())?))
}
