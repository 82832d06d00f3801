// Generated from the Rust types. Do not edit; run `SQUALL_UPDATE_GOLDEN=1 cargo test --workspace --lib typescript`.

export type Command = { at: number,
/**
 * The verb and the server. `None` for other commands.
 */
change: [Verb, number] | null, };

/**
 * The latest configuration in a server's log. Servers are named by index.
 */
export type Configuration = {
/**
 * The index of its entry, or of the snapshot that holds it.
 */
index: number, voters: Array<number>, outgoing: Array<number>, learners: Array<number>,
/**
 * The number of commands that it completes.
 */
commands_done: number, };

/**
 * The administrator's commands, and the overrides that append one. The player fills in `{at}` and `{node}`.
 */
export type MembershipControl = { add: string, remove: string, commands: Array<Command>, };

export type Verb = "add" | "remove";

/** The type of each kind of fact. */
export interface Kinds {
  "configuration": Configuration;
  "membership control": MembershipControl;
}
