// The types of a run, as `src/run.js` reads it from the document that Squall writes.
// Times are nanoseconds. A node is its index, from 0. A peer is i + 1 for node i, -(i + 1) for client i, 0 for nobody.

import type { Puzzle } from './puzzle/puzzle.ts';

/** A stop of the Next button, with its caption. */
export interface Step {
  at: number;
  text: string;
  /** `fault`, `leader`, `violation`, `role`, `story`, `mark`, `end`, or a view's own. */
  kind: string;
  /** From 1 (a detail) to 3 (a key moment). */
  rank: number;
  /** The peers that the picture highlights. */
  who: number[];
  /** The run's own steps of one instant that this one joins. */
  parts?: [kind: string, text: string][];
}

export interface Fault {
  fault: string;
  detail: string;
  /** The text of the step at its start, if that is in the recorded part. */
  text: string | null;
  at: number;
  until: number | null;
  /** The ID of the scenario's fault that caused this injection. */
  line: number | null;
  targets: number[];
  /** The sides of a partition, as peers. */
  groups: number[][];
  /** The nodes that a partition cuts off from all clients, as peers. */
  without_clients?: number[];
  /** The direction that a one-way partition blocks, as its targets see it. */
  one_way?: 'outbound' | 'inbound';
  is_idle: boolean;
}

export interface Check {
  name: string;
  verdict: string;
  detail: string;
  anomaly: string;
  headline: string;
  story: string[];
  /** The witness, as places in the history. */
  operations: number[];
  /** The objects that the witness's operations access, such as `x0`. */
  objects: string[];
  at: number | null;
}

/** A sentence in the story of a violation. */
export interface Sentence {
  at: number;
  text: string;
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

/** The history of one value at one node: the events at which it changed, as gaps, and the new values. */
export interface Track {
  field: number;
  at: number[];
  value: number[];
}

/** The whole run in equal bins: `reports/src/pages/player/traffic.rs`. */
export interface Traffic {
  bin: number;
  window: number | null;
  /** The group of each node. */
  groups: string[];
  offered: number[];
  succeeded: number[];
  degraded: number[];
  failed: number[];
  latency: ([p50: number, p99: number] | null)[];
  /** By name and node. */
  measures: Record<string, Record<number, { sums: number[]; counts: number[] }>>;
}

export interface RunDocument {
  scenario: string;
  seed: number;
  about: string;
  verdict: string;
  as_expected: boolean | null;
  /** The protocol's word for an epoch, such as `term`. */
  epoch: string;
  /** Whether the nodes are processes outside Squall. Their timer events are turns on the CPU, not timeouts. */
  is_external?: boolean;
  clients: string[];
  /** `place` is the zone. */
  nodes: { name: string; place?: string }[];
  /** The author's captions that still apply to this run. */
  captions?: { at: number; text: string }[];
  /** The viewer's changes in words, in the order of each list. */
  added?: { list: string; text: string; at?: number | null }[];
  puzzle?: Puzzle | null;
  steps: Step[];
  story: { sentence: string };
  /** The story of the first failed check, as `squall diagnose` tells it. See `src/explanation.js`. */
  explanation?: { causes: Sentence[]; events: Sentence[] } | null;
  faults: Fault[];
  fault_lines: number[];
  /** When all faults heal. */
  heals: number;
  /** Operations that succeeded and others, in equal bins of the whole run. */
  outcomes: [number, number][];
  traffic: Traffic;
  checks: Check[];
  annotations: {
    violated_entries: number[];
    /** The arrival rates of clients, in operations per second. */
    rates: [path: string, rate: string][];
    facts: { slots: [kind: string, key: string][]; values: string[]; nodes: Track[][] };
  };
}

/** The columns of `Events` in `sim-core/src/records/recording`. `what` is one of `IS` in `src/kinds.js`. */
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
  fields: [name: string, item: string][];
  tracks: Track[][];
  /** The values of fields that are log entries. `content` lacks the mark of a committed entry. */
  logEntries: Map<string, { content: string; term: number | null }>;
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
