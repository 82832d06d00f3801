// Generated from the Rust types. Do not edit; run `SQUALL_UPDATE_GOLDEN=1 cargo test --workspace --lib typescript`.

/**
 * Metadata that interprets a recording's texts, such as message kinds and log entries.
 */
export type Annotations = {
/**
 * The label of each message kind that has one.
 */
labels: { [key in string]: string },
/**
 * The request's kind for each kind of reply.
 */
requests: { [key in string]: string }, entries: { [key in number]: Entry },
/**
 * The indexes of the log entries that the run's violation is about.
 */
violated_entries: Array<number>, facts: Facts,
/**
 * The `--set` path and the value of each arrival rate of clients, in operations per second.
 */
rates: Array<[string, string]>, };

export type Entry = {
/**
 * The text without the check mark of a committed entry.
 */
content: string, term: number | null, };

/**
 * Events in columnar form. Times and line numbers are delta-encoded to keep them small. A peer is encoded as 0 for
 * none, i + 1 for node i, and −(i + 1) for client i.
 */
export type Events = {
/**
 * The event's line number in the run's trace, minus that of the previous event.
 */
line: Array<number>,
/**
 * Nanoseconds since the previous event. For the first event, since the start of the run.
 */
at: Array<number>,
/**
 * The event's kind as named in the trace, as an index into `Recording::texts`.
 */
what: Array<number>,
/**
 * The node or client at which the event happened.
 */
who: Array<number>,
/**
 * The other peer of a message, request or reply.
 */
peer: Array<number>,
/**
 * Distance back to the event that caused this one, in events. 0 if there is none.
 */
cause: Array<number>,
/**
 * A short label, such as a message kind, role, mark or outcome, as an index into `Recording::texts`.
 */
word: Array<number>,
/**
 * The event's content, as an index into `Recording::texts`. Empty if it would repeat the content of its cause.
 */
text: Array<number>,
/**
 * A number whose meaning depends on the event's kind:
 * - Operation, attempt, request or reply: the operation's position in the history, from 1.
 * - Fault: its position in the record's faults, from 1.
 * - Sent message: its sequence number among the messages of that kind on that link, from 1.
 * - Status change: the epoch.
 */
number: Array<number>,
/**
 * For a sent message: 1 plus the nanoseconds until its first arrival, or 0 if it never arrived.
 */
arrived: Array<number>, };

/**
 * The facts of all nodes over time.
 */
export type Facts = {
/**
 * The kind and key of each track's fact.
 */
slots: Array<[string, string]>,
/**
 * JSON documents. A track's value is 1 plus an index into this table.
 */
values: Array<string>, nodes: Array<Array<Track>>, };

/**
 * A node's name and zone.
 */
export type NodeInfo = {
/**
 * The node's name in the scenario, such as `n0`.
 */
name: string,
/**
 * The node's zone, as `region/zone`. Empty without a topology.
 */
place: string, };

/**
 * The events and node states of a time range of a run.
 */
export type Recording = {
/**
 * Start of the recorded range, inclusive.
 */
from: number,
/**
 * End of the recorded range, inclusive.
 */
until: number,
/**
 * True if the event limit cut the recording short at `until`.
 */
is_cut: boolean,
/**
 * String table that the columns index into. Entry 0 is the empty string.
 */
texts: Array<string>,
/**
 * The events, in order.
 */
events: Events,
/**
 * The state fields that nodes report, as (name, item). A multi-valued field has one entry per item, such as
 * (`members`, `n2`); a single-valued field has an empty item.
 */
fields: Array<[string, string]>,
/**
 * Names of the state fields whose changes are key events in a replay.
 */
headlines: Array<string>,
/**
 * For each node, the history of each of its state fields.
 */
nodes: Array<Array<Track>>,
/**
 * Counts of the messages sent before `from`: (sender, receiver, kind, count). Peers are encoded as in `Events`,
 * and the kind is an index into `texts`.
 */
sent_before: Array<[number, number, number, number]>, };

/**
 * The history of one state field of one node.
 */
export type Track = {
/**
 * Index into [`Recording::fields`](super::Recording::fields).
 */
field: number,
/**
 * The events at which the value changed, delta-encoded.
 */
at: Array<number>,
/**
 * The new value at each change, as an index into the string table. 0 if the field disappeared.
 */
value: Array<number>, };
