// A run as Lamport (1978) sees it: processes that send and receive messages, with the logical clocks of those events.

import { FATE } from '../../../src/flights.js';
import type { Flight, Run } from '../../run.ts';

/** A receipt, or the sending of the messages that a process sends together. */
export interface Dot {
  /** The position in `Clocks.dots`. */
  index: number;
  process: number;
  /** The position among the events of its process, from 1. */
  number: number;
  at: number;
  flights: Flight[];
  previous: Dot | undefined;
  /** For a receipt, the event that sent the message. */
  source: Dot | undefined;
  lamport: number;
}

export type Relation = 'same' | 'before' | 'after' | 'concurrent';

/** The most entries of vector clocks that stay cached. All entries of 1,000 processes would not fit in memory. */
const CACHED_MAX = 32;

export class Clocks {
  /** All events, each after those that happened before it. */
  readonly dots: Dot[] = [];
  /** The peers that take part, in the order of the diagram's lines and of a vector's entries. */
  readonly processes: number[];
  readonly receipts = new Map<Flight, Dot>();
  private readonly entries = new Map<number, Int32Array>();

  constructor(run: Run) {
    const [latest, senders] = [new Map<number, Dot>(), new Map<Flight, Dot>()];
    for (const { flight, at, isReceipt } of endsOf(run)) {
      const process = isReceipt ? flight.to : flight.from;
      const [previous, source] = [latest.get(process), senders.get(flight)];
      let dot = previous;
      if (isReceipt || !dot || dot.source || dot.at !== at) {
        const lamport = Math.max(previous?.lamport ?? 0, source?.lamport ?? 0) + 1;
        const number = (previous?.number ?? 0) + 1;
        dot = { index: this.dots.length, process, number, at, flights: [], previous, source, lamport };
        this.dots.push(dot);
        latest.set(process, dot);
      }
      dot.flights.push(flight);
      (isReceipt ? this.receipts : senders).set(flight, dot);
    }
    this.processes = processesOf(run);
  }

  /** One entry of an event's vector clock: the number of events of `process` that it knows of. */
  entry(dot: Dot | undefined, process: number): number {
    let column = this.entries.get(process);
    if (!column) {
      if (this.entries.size >= CACHED_MAX) this.entries.clear();
      column = new Int32Array(this.dots.length);
      this.entries.set(process, column);
      for (const own of this.dots) {
        const known = Math.max(this.entry(own.previous, process), this.entry(own.source, process));
        column[own.index] = known + Number(own.process === process);
      }
    }
    return dot ? (column[dot.index] ?? 0) : 0;
  }

  vector(dot: Dot | undefined, processes = this.processes): string {
    return `[${processes.map((process) => this.entry(dot, process))}]`;
  }

  /** Whether `a` happened before or after `b`, by their vector clocks. */
  relation(a: Dot, b: Dot): Relation {
    if (a === b) return 'same';
    if (this.entry(b, a.process) >= a.number) return 'before';
    return this.entry(a, b.process) >= b.number ? 'after' : 'concurrent';
  }

  /** A path from `a` to `b`, as the predecessor of each event on it. It is empty unless `a` happened before `b`. */
  path(a: Dot, b: Dot): Map<Dot, Dot> {
    const path = new Map<Dot, Dot>();
    for (let dot: Dot | undefined = b; dot && dot !== a;) {
      const cause: Dot | undefined = [dot.previous, dot.source].find((own) => this.entry(own, a.process) >= a.number);
      if (cause) path.set(dot, cause);
      dot = cause;
    }
    return path;
  }
}

/** The sendings and receipts of messages between different processes, in the order of the recording. */
function endsOf(run: Run) {
  const ends = run.flights.all.flatMap((flight) => {
    const { from, to, sent, received, until, fate } = flight;
    if (from === to || from === 0 || to === 0) return [];
    const sending = { flight, row: sent, at: flight.at, isReceipt: false };
    if (fate === FATE.lost || (received < 0 && (to > 0 || until > run.until))) return [sending];
    // A reply that ends no operation, such as a redirect, has an arrival but no row. It precedes the next attempt.
    const row = received < 0 ? Math.max(sent, run.eventAt(until - 1)) + 0.5 : received;
    return [sending, { flight, row, at: run.events.at[received] ?? until, isReceipt: true }];
  });
  return ends.sort((a, b) => a.at - b.at || a.row - b.row);
}

/** Nodes in the middle, and each client on the side of the first node that it asks. */
function processesOf(run: Run): number[] {
  const ranks = new Map(Array.from({ length: run.nodes }, (_, node) => [node + 1, 0]));
  for (const { from, to } of run.flights.all) {
    const [client, node] = [Math.min(from, to), Math.max(from, to)];
    if (client < 0 && !ranks.has(client)) ranks.set(client, 2 * node <= run.nodes + 1 ? -1 : 1);
  }
  return [...ranks].sort(([a, own], [b, other]) => own - other || Math.abs(a) - Math.abs(b)).map(([peer]) => peer);
}

/** An event's name in an address. */
export const idOf = (run: Run, { process, number }: Dot) => `${run.name(process)}.${number}`;
