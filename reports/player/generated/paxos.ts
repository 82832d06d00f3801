// Generated from the Rust types. Do not edit; run `SQUALL_UPDATE_GOLDEN=1 cargo test --workspace --lib typescript`.

/**
 * The latest proposal that an acceptor has accepted in an instance. It counts towards a majority once it is durable.
 */
export type Accepted = { proposal: Proposal, is_durable: boolean, };

/**
 * An acceptor's promise. It selects the diagram.
 */
export type Acceptor = { promised: number, refusal: Refusal | null, };

/**
 * A proposal for which a proposer collects acceptances.
 */
export type Issued = Proposal;

/**
 * A learner knows the chosen values of the instances up to `through`. The last of them is `value`.
 */
export type Learner = { through: number, value: string | null, };

/**
 * The progress of a proposer's attempt.
 */
export type Phase = "Idle" | "Preparing" | "Proposing" | "Done";

/**
 * A proposal in one instance.
 */
export type Proposal = { instance: number, number: number, value: string, };

/**
 * A proposer's current attempt.
 */
export type Proposer = { phase: Phase, number: number, highest_seen: number,
/**
 * The nodes whose promises the proposer has counted.
 */
promises: Array<number>,
/**
 * Accepted proposals that the promises reported.
 */
reported: Array<Proposal>,
/**
 * The proposer's own value for a single decree; `None` if clients supply the values.
 */
own_value: string | null, };

/**
 * The latest request that an acceptor refused, because it knew the number `higher`.
 */
export type Refusal = { request: Request, number: number, higher: number, };

/**
 * A kind of message that an acceptor can refuse.
 */
export type Request = "Prepare" | "Accept" | "Heartbeat";

/** The type of each kind of fact. */
export interface Kinds {
  "accepted proposal": Accepted;
  "acceptor": Acceptor;
  "issued proposal": Issued;
  "learner": Learner;
  "proposer": Proposer;
}
