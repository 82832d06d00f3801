// Generated from the Rust types. Do not edit; run `SQUALL_UPDATE_GOLDEN=1 cargo test --workspace --lib typescript`.

/**
 * A Byzantine behaviour. In all other respects, the replica follows the protocol.
 */
export type ByzantineBehavior = "Silence" | "WrongAnswers" | "Equivocation";

/**
 * The messages that a replica holds for one sequence number.
 */
export type Certificate = { sequence: number,
/**
 * The view and the request.
 */
accepted: [number, number] | null,
/**
 * The voter, the view and the request of each vote.
 */
prepares: Array<[number, number, number]>, commits: Array<[number, number, number]>,
/**
 * The latest view in which the replica was prepared.
 */
prepared: number | null, committed: number | null, };

/**
 * A Byzantine replica and its behaviour.
 */
export type Liar = {
/**
 * Index of the replica.
 */
replica: number,
/**
 * The way in which the replica misbehaves.
 */
behavior: ByzantineBehavior, };

/**
 * A request of the client, with the replies so far.
 */
export type Replies = { request: number, operation: string,
/**
 * The replica and the result of each reply.
 */
replies: Array<[number, string]>, is_complete: boolean, };

/**
 * The settings that the viewer can change.
 */
export type Sizes = {
/**
 * The settings' path for `--set`.
 */
path: string, f: number, replicas: number, quorum: number, replies: number,
/**
 * The fewest replicas for which the other settings are valid.
 */
replicas_min: number, liars: Array<Liar>, };

/**
 * A replica's view and progress.
 */
export type Standing = { view: number, primary: number, is_changing: boolean, executed: number, };

/** The type of each kind of fact. */
export interface Kinds {
  "byzantine certificate": Certificate;
  "byzantine replies": Replies;
  "byzantine sizes": Sizes;
  "byzantine standing": Standing;
}
