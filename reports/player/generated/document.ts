// Generated from the Rust types. Do not edit; run `SQUALL_UPDATE_GOLDEN=1 cargo test --workspace --lib typescript`.

export type Check = { name: string, verdict: string, detail: string, anomaly: string, headline: string, story: Array<string>,
/**
 * 1-based history indexes of the operations involved in the violation.
 */
operations: Array<number>,
/**
 * The objects that the violation's operations access, named as the player shows them in a node's state.
 */
objects: Array<string>,
/**
 * Time of the violation.
 */
at: number | null, };

export type Direction = "outbound" | "inbound";

export type Document = { schema: number, scenario: string, seed: number, about: string, replay: string, verdict: string, as_expected: boolean | null, ended: number, events: number, node_count: number,
/**
 * The number of nodes without the managed ones, which come last.
 */
own_nodes: number, nodes: import('./recording.ts').NodeInfo[], clients: Array<string>,
/**
 * The protocol's word for an epoch, such as "term" or "view".
 */
epoch: string, story: Story, steps: Array<Step>, faults: Array<FaultRow>, fault_lines: Array<number>,
/**
 * Time at which all faults heal.
 */
heals: number,
/**
 * Counts of `[succeeded, other]` operations per time bin, by invocation time.
 */
outcomes: Array<[number, number]>, traffic: Traffic, statuses: Statuses, lives: ProcessEvents, checks: Array<Check>, operations: Operations, recording: import('./recording.ts').Recording, annotations: import('./recording.ts').Annotations, };

export type FaultRow = { fault: string, detail: string,
/**
 * The fault's start and its end in words, if the recording reaches them.
 */
text: string | null, end_text: string | null, at: number, until: number | null,
/**
 * ID of the scenario's fault entry that caused this injection; `None` for a manual intervention.
 */
line: number | null, targets: Array<number>,
/**
 * The sides of a partition.
 */
groups: Array<Array<number>>,
/**
 * Nodes outside the partition's largest side.
 */
cut_off: Array<number>,
/**
 * The nodes that the partition cuts off from all clients.
 */
without_clients: Array<number>,
/**
 * The direction that a one-way partition blocks, as its targets see it.
 */
one_way?: Direction, is_idle: boolean, };

/**
 * A notable event in a run.
 */
export type Moment = { at: number,
/**
 * Short description of the event.
 */
text: string,
/**
 * Category: `violation`, `operation`, `fault`, `heal`, `leader`, `answer` or `mark`.
 */
kind: string, };

/**
 * The operations that overlap the recorded interval or are part of a violation, stored as columns.
 */
export type Operations = {
/**
 * 1-based index in the history.
 */
place: Array<number>, process: Array<number>, asked: Array<string>, answer: Array<string>,
/**
 * Outcome: `ok`, `failed` or `unknown`.
 */
end: Array<string>, from: Array<number>,
/**
 * Latency in nanoseconds; `None` if the operation never completed.
 */
took: Array<number | null>, by: Array<number>, };

/**
 * Process state changes (`up`, `down`, `paused`), stored as columns.
 */
export type ProcessEvents = { at: Array<number>, node: Array<number>, life: Array<string>, };

/**
 * The sum and the number of the samples in each bin.
 */
export type Samples = { sums: Array<number>, counts: Array<number>, };

/**
 * Role changes, stored as columns. `rank` is 2 for a leader, 1 for a candidate and 0 otherwise.
 */
export type Statuses = { at: Array<number>, node: Array<number>, role: Array<string>, rank: Array<number>, epoch: Array<number>, };

/**
 * One step of the player.
 */
export type Step = { at: number, text: string,
/**
 * Category of the step: any `kind` that a `Moment` can have, or `role` or `end`. The page's views add their own.
 */
kind: string,
/**
 * From 1 (a detail) to 3 (a key moment). Among the steps of one instant, the highest rank comes first.
 */
rank: number,
/**
 * The nodes and clients that the player highlights, encoded by `peer_code`.
 */
who: Array<number>,
/**
 * The kind and the text of each step that this one joins. Empty if it is a single step.
 */
parts?: Array<[string, string]>, };

/**
 * A short summary of a run.
 */
export type Story = {
/**
 * The whole run in a sentence or two.
 */
sentence: string,
/**
 * Key moments, in time order.
 */
moments: Array<Moment>, };

export type Traffic = {
/**
 * The length of a bin in nanoseconds: a multiple of `window`, if there is one.
 */
bin: number,
/**
 * The interval at which nodes report measures, in nanoseconds.
 */
window: number | null,
/**
 * The group of each node.
 */
groups: Array<string>,
/**
 * Operations by the time of their invocation.
 */
offered: Array<number>,
/**
 * Operations by the time of their completion. `succeeded` includes `degraded`.
 */
succeeded: Array<number>, degraded: Array<number>, failed: Array<number>,
/**
 * The median and the 99th percentile of the latency of `succeeded`, in nanoseconds.
 */
latency: Array<[number, number] | null>,
/**
 * The measures of services, edges, pools, locks and subscriptions, by name and node.
 */
measures: { [key in string]: { [key in number]: Samples } }, };
