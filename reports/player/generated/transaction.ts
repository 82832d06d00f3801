// Generated from the Rust types. Do not edit; run `SQUALL_UPDATE_GOLDEN=1 cargo test --workspace --lib typescript`.

export type Entry = { id: string, status: TxStatus,
/**
 * False for a record in the Raft log that this node does not know to be committed.
 */
is_stable: boolean, };

/**
 * Action of a prepared service that cannot learn the decision. A guess that the coordinator later contradicts records the
 * mark `wrong guess`, unless the service has restarted in between.
 */
export type InDoubt = "Wait" | "Abort" | "Commit";

export type Part = { transaction: Transaction, state: State, };

export type ResourceManager = { in_doubt: InDoubt,
/**
 * The path of `in_doubt` for `--set`.
 */
path: string,
/**
 * The number of transactions that await a decision.
 */
prepared: number, is_listed: boolean, parts: Array<Part>,
/**
 * After a step that sends replies, those replies, in order: the transaction, the kind of request, and yes or no.
 */
replies: Array<[string, string, boolean]>, };

/**
 * A transaction that a coordinator is driving.
 */
export type Round = { transaction: Transaction,
/**
 * The kind of message that awaits replies; `None` while the coordinator writes to its ledger.
 */
request: string | null, missing: Array<number>, };

/**
 * State of a transaction at a service.
 */
export type State = "Prepared" | "Done" | "Undone";

export type Transaction = { id: string, value: string, key: number | null, };

export type TransactionManager = { is_saga: boolean, is_replicated: boolean,
/**
 * Whether the node accepts orders. Without replication, every coordinator does.
 */
is_leader: boolean, is_listed: boolean, rounds: Array<Round>,
/**
 * The ledger's records of transactions that have not ended, oldest first.
 */
log: Array<Entry>, };

/**
 * The state of a transaction according to the ledger.
 */
export type TxStatus = "Begun" | "Committed" | "Cancelled";

/** The type of each kind of fact. */
export interface Kinds {
  "resource manager": ResourceManager;
  "transaction manager": TransactionManager;
}
