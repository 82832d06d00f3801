// The types of a run, as `src/run.js` decodes it from the document that Squall writes. The document's are generated.
// Times are nanoseconds. A node is its index, from 0. A peer is i + 1 for node i, -(i + 1) for client i, 0 for nobody.

import type { Document, FaultRow as Fault } from '../generated/document.ts';
import type { Explanation } from '../generated/explanation.ts';
import type { Entry, Recording, Track } from '../generated/recording.ts';
import type { Extras } from '../generated/teaching.ts';

export type { Check, FaultRow as Fault, Step, Traffic } from '../generated/document.ts';
export type { Sentence } from '../generated/explanation.ts';
export type { Track } from '../generated/recording.ts';

/** The document that Squall writes. A page that a library's user builds from a recording has no extras. */
export interface RunDocument extends Document, Partial<Extras> {
  /** See `src/explanation.js`. */
  explanation?: Explanation | null;
}

export interface Operation {
  /** The position in the history, from 1. */
  place: number;
  process: number;
  /** The peer that issued it; 0 if the recording has no attempt. */
  client: number;
  asked: string;
  answer: string;
  end: 'ok' | 'failed' | 'unknown';
  from: number;
  /** Infinity if it never completed. */
  until: number;
  /** When the client stopped waiting. */
  left: number;
  /** The peer that answered. */
  by: number;
  /** The events of its attempts. */
  attempts: number[];
}

/** A message, a request or a reply. */
export interface Flight {
  place: number;
  /** The events of sending and of receiving; -1 for none. */
  sent: number;
  received: number;
  from: number;
  to: number;
  at: number;
  until: number;
  shownUntil: number;
  /** One of `FATE` in `src/flights.js`. */
  fate: number;
  /** Whether it takes much longer than most. */
  isLate: boolean;
  /** An index into `Run.texts`. */
  kind: number;
}

export interface Status {
  role: string;
  /** 2 for a leader, 1 for a candidate, else 0. */
  rank: number;
  epoch: number;
}

/** The columns of `Recording.events`, with totals in place of gaps. `what` is one of `IS` in `src/kinds.js`. */
export interface Events {
  count: number;
  what: Uint8Array;
  at: Float64Array;
  line: Float64Array;
  who: Int32Array;
  peer: Int32Array;
  cause: Int32Array;
  word: Int32Array;
  text: Int32Array;
  number: number[];
}

export interface Run {
  document: RunDocument;
  /** The number of nodes. Managed nodes count only if the recorded part uses any. */
  nodes: number;
  /** The number of nodes without the managed ones. Those come last, and no partition cuts them off. */
  ownNodes: number;
  ended: number;
  /** The recorded part. */
  from: number;
  until: number;
  texts: string[];
  /** For each kind of reply, the kind of its request. */
  requestKinds: Map<string, string>;
  /** The name and item of each field of a state, and the fields' history at each node, with events in place of gaps. */
  fields: Recording['fields'];
  tracks: Track[][];
  /** The values of fields that are log entries. `content` lacks the mark of a committed entry. */
  logEntries: Map<string, Entry>;
  /** The names of the fields that matter most in a node's state. */
  headlines: Set<string>;
  events: Events;
  flights: { all: Flight[]; usual: number; between(from: number, until: number): Flight[] };
  operations: Operation[];
  operationAt: Map<number, Operation>;
  name(peer: number): string;
  /** The paper's name for a kind of message. */
  label(kind: number): string;
  status(node: number, time: number): Status | undefined;
  life(node: number, time: number): 'up' | 'down' | 'paused' | undefined;
  /** The last event at an instant or before; -1 for none. */
  eventAt(time: number): number;
  stepOf(event: number): number;
  shown(node: number, event: number): [name: string, item: string, value: string, event: number][];
  faultsAt(time: number): Fault[];
  troubles(node: number, time: number): Fault[];
}
