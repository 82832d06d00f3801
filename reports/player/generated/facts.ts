// Generated from the Rust types. Do not edit; run `SQUALL_UPDATE_GOLDEN=1 cargo test --workspace --lib typescript`.

/**
 * The members that the node suspects or has declared dead. It considers all others alive.
 */
export type Beliefs = { suspects: Array<number>, dead: Array<number>, incarnation: number, };

export type Breaker = "closed" | "half-open" | "open";

/**
 * Marks a node that does not follow the protocol.
 */
export type Byzantine = { behavior: string, };

/**
 * The offset of the next record that a consumer reads from a partition.
 */
export type ConsumerOffset = { partition: number, offset: number,
/**
 * The group of a committed offset; `None` for a consumer's position.
 */
group: string | null, };

/**
 * An edge of the call graph, from the node that shows the fact to another service.
 */
export type Dependency = {
/**
 * The topic whose calls a consumer makes.
 */
from: string | null, to: string,
/**
 * The innermost timeout in nanoseconds, and the position of its layer.
 */
timeout: [number, number] | null,
/**
 * The maximum number of attempts, and the position of the retry layer.
 */
attempts: [number, number] | null, is_hedged: boolean, retries_by_policy?: boolean, path: string | null, breaker: Breaker | null,
/**
 * The numbers of calls, failed calls and slow calls that last opened the breaker.
 */
opened_by: [number, number, number] | null, may_retry: boolean | null, };

/**
 * A digest of the node's data, for models whose messages carry many updates at once.
 */
export type Digest = { hash: string, summary: string, };

/**
 * The timeout after which a node gives up on its leader. Show it only while it runs.
 */
export type ElectionTimer = { due_us: number, };

/**
 * The latest lie that a [`Byzantine`] node told one receiver.
 */
export type Falsehood = { index: number | null, claim: string, truth: string, };

/**
 * A leader's knowledge of one follower's log.
 */
export type FollowerProgress = { matched: number, next: number | null, };

/**
 * The members whose heartbeats the node expects. Without this fact, a node has a belief about every member.
 */
export type Heartbeats = { members: Array<number>, timeout_ns: number | null, };

/**
 * The attempts that an instance has received and not answered, by the IDs of their [`OpenAttempt`].
 */
export type HeldAttempts = { running: Array<string>, queued: Array<string>, errors: number, };

/**
 * A pool or a lock that requests hold.
 */
export type HeldResource = { name: string,
/**
 * `None` for a lock.
 */
size: number | null,
/**
 * The numbers of holders and of waiting requests; `None` if the instances share the resource.
 */
used: [number, number] | null, };

/**
 * The tasks at a broker or at a worker. A model that shows them gets the diagram of a task queue.
 */
export type HeldTasks = { holder: Holder, count: number,
/**
 * The ID of each of the first tasks, and whether it is active.
 */
first: Array<[number, boolean]>, };

export type Holder = "leader" | "replica" | "worker";

/**
 * The service that a node is an instance of. A model that shows it gets the call graph, with charts of its clients'
 * operations. [`Dependency`] adds the edges, and [`Occupancy`] the workers and the queue.
 */
export type Instance = { service: string, product: string | null, workers: number | null, queue_capacity: number | null, is_stopped: boolean,
/**
 * `None` unless the instance is a pod.
 */
is_ready: boolean | null, };

/**
 * An update that the node knows. If there are several, show the one that the node created or received last. The
 * player remembers the earlier ones until the node crashes.
 */
export type Knowledge = { update: string, duplicates: number, is_spreading: boolean, };

/**
 * The number of an instance's busy workers, and of the requests in its queue.
 */
export type Occupancy = { busy: number, queued: number, };

/**
 * An attempt for whose reply the node waits, from the step that sends it. With [`HeldAttempts`], it lets the diagram
 * follow single requests. Show both only if `StateSnapshot::is_short_run` is true.
 */
export type OpenAttempt = { id: string, request: string, number: number, to: number, };

export type Outcome = "succeeded" | "failed";

/**
 * The leader and the in-sync replicas of a partition. Only the node that decides them shows this fact.
 */
export type PartitionLeader = { partition: number, leader: number | null, epoch: number, in_sync: Array<number>, };

/**
 * A node's replica of one partition. A model that shows it gets the diagram of partitions, to which
 * [`PartitionLeader`] and [`ConsumerOffset`] add.
 */
export type PartitionReplica = { partition: number, start: number, end: number, high_watermark: number,
/**
 * Each epoch, with the offset of its first record.
 */
epochs: Array<[number, number]>, };

/**
 * A job that an instance runs at an interval.
 */
export type PeriodicJob = { name: string, every: number, is_running: boolean, };

/**
 * The node's latest probe of a member.
 */
export type Probe = { member: number, stage: ProbeStage, };

/**
 * The progress of a [`Probe`].
 */
export type ProbeStage = "sent" | "overdue" | "acknowledged";

/**
 * The progress of a read or a write. Its coordinator shows this fact from the client's request on, and for at least
 * one step after the operation has [succeeded](QuorumRound::succeeded) or [failed](QuorumRound::failed).
 */
export type QuorumRound = { is_write: boolean,
/**
 * Whether the coordinator collects acknowledgements, not values.
 */
is_storing: boolean, value: ReplicaValue, needed: number, asked: Array<number>, replies: Array<[number, ReplicaValue]>, acknowledged: Array<number>, counted?: number, outcome: Outcome | null, };

/**
 * The number of replicas of a key (N), and the replies that a read (R) and a write (W) wait for.
 */
export type QuorumSizes = { n: Size, r: Size | null, w: Size | null, is_sloppy: boolean, };

/**
 * The latest message that a node refused. The diagram explains it when the fact changes.
 */
export type Refusal = { sender: number, term: number, reason: RefusalReason, };

/**
 * The reason for a [`Refusal`].
 */
export type RefusalReason = "OldTerm" | "AlreadyVoted" | "OutdatedLog" | "HasLeader" | "NotVoter" | { "Mismatch": number };

/**
 * A replica's copy of one key. A model that shows it gets the diagram of replicas, to which [`QuorumSizes`] and
 * [`QuorumRound`] add.
 */
export type ReplicaValue = { key: number | null,
/**
 * `None` if the key has no value.
 */
value: string | null, version: [number, number], hint_for?: number, };

/**
 * One entry of a [`ReplicatedLog`].
 */
export type ReplicatedEntry = { term: number, label: string, };

/**
 * The extent of a node's replicated log. It selects the consensus diagram.
 */
export type ReplicatedLog = { last: number, committed: number, compacted: number, };

/**
 * The length of the rounds in which all nodes gossip together. Round `r` begins at `r` times the length.
 */
export type Rounds = { length_ns: number, };

export type Size = { count: number, control: SizeControl | null, };

/**
 * The setting with which the viewer changes one of the [`QuorumSizes`].
 */
export type SizeControl = { path: string, notation: string, min: number, max: number, };

/**
 * The agreement that a node has collected for its election or for a log entry.
 */
export type Tally = { unit: string, count: number, needed: number, of: number, };

/**
 * A subscription of the topic that a node belongs to. The diagram draws an edge to the consuming service, and takes the
 * lag from the measure `lag TOPIC/SUBSCRIPTION`.
 */
export type TopicSubscription = { name: string, to: string, dead_letters: number, };

/**
 * The candidate that a node supports.
 */
export type Vote = { candidate: number, term: number, };

/** The type of each kind of fact. */
export interface Kinds {
  "byzantine": Byzantine;
  "consumer offset": ConsumerOffset;
  "dependency": Dependency;
  "election timer": ElectionTimer;
  "falsehood": Falsehood;
  "follower progress": FollowerProgress;
  "gossip.beliefs": Beliefs;
  "gossip.digest": Digest;
  "gossip.heartbeats": Heartbeats;
  "gossip.knowledge": Knowledge;
  "gossip.probe": Probe;
  "gossip.rounds": Rounds;
  "held attempts": HeldAttempts;
  "held resource": HeldResource;
  "held tasks": HeldTasks;
  "instance": Instance;
  "occupancy": Occupancy;
  "open attempt": OpenAttempt;
  "partition leader": PartitionLeader;
  "partition replica": PartitionReplica;
  "periodic job": PeriodicJob;
  "quorum round": QuorumRound;
  "quorum sizes": QuorumSizes;
  "refusal": Refusal;
  "replica value": ReplicaValue;
  "replicated entry": ReplicatedEntry;
  "replicated log": ReplicatedLog;
  "subscription": TopicSubscription;
  "tally": Tally;
  "vote": Vote;
}
