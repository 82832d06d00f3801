// The single attempts of a short run: their requests, messages and ends.

import type { HeldAttempts } from '../../../generated/facts.ts';
import { IS } from '../../../src/kinds.js';
import { Facts } from '../../facts.ts';
import type { Flight, Run } from '../../run.ts';

export interface Attempt {
  /** The place of the user's request in the history; 0 if it is unknown. */
  request: number;
  /** From 1, within its call. */
  number: number;
  /** Nodes. */
  from: number;
  to: number;
  sent: number;
  /** When the caller stops waiting, and why. */
  closed: number;
  end: 'answered' | 'timeout' | 'cancelled' | 'open';
  call?: Flight;
  reply?: Flight;
  isError: boolean;
}

export class Attempts {
  readonly all: Attempt[] = [];
  /** The attempt of a call or of a reply. */
  readonly byFlight = new Map<Flight, Attempt>();
  private readonly run: Run;
  private readonly byId = new Map<string, Attempt>();
  private readonly held: Facts<HeldAttempts>;
  private readonly sentBy: Map<number, Flight[]>;

  /** Null unless the model shows single attempts in this run. */
  static of(run: Run): Attempts | null {
    return Facts.exist(run, 'open attempt') ? new Attempts(run) : null;
  }

  private constructor(run: Run) {
    this.run = run;
    this.held = Facts.of(run, 'held attempts');
    this.sentBy = Map.groupBy(run.flights.all, ({ sent }) => run.stepOf(sent));
    this.readCalls();
    this.readReplies();
  }

  /** The attempts that have a worker at a node, and the oldest ones in its queue. */
  heldAt(node: number, event: number): { running: Attempt[]; queued: Attempt[] } {
    const [fact] = this.held.at(node, event);
    return { running: this.named(fact?.running), queued: this.named(fact?.queued) };
  }

  private named(ids: string[] = []): Attempt[] {
    return ids.flatMap((id) => this.byId.get(id) ?? []);
  }

  /** The messages of a step to a node that belong to no attempt yet. */
  private unclaimed(event: number, to: number): Flight[] {
    return (this.sentBy.get(event) ?? []).filter((flight) => flight.to === to + 1 && !this.byFlight.has(flight));
  }

  private readCalls() {
    const { what, number: numbers, peer } = this.run.events;
    const places = new Map<string, number>();
    for (const { at, event, node, key, now } of Facts.of(this.run, 'open attempt').changes()) {
      const known = this.byId.get(key);
      if (!now && known) {
        const isAnswered = what[event] === IS.message && peer[event] === known.to + 1;
        [known.closed, known.end] = [at, isAnswered ? 'answered' : what[event] === IS.timer ? 'timeout' : 'cancelled'];
      }
      // A caller that restarts uses its IDs again.
      if (!now || known?.end === 'open') continue;
      if (what[event] === IS.request && !places.has(now.request)) places.set(now.request, numbers[event] ?? 0);
      // A step cancels earlier attempts before it sends new ones.
      const call = this.unclaimed(event, now.to).at(-1);
      const ends = { from: node, to: now.to, sent: at, closed: Infinity, end: 'open' as const };
      const attempt = { request: places.get(now.request) ?? 0, number: now.number, ...ends, call, isError: false };
      if (call) this.byFlight.set(call, attempt);
      this.byId.set(key, attempt);
      this.all.push(attempt);
    }
  }

  private readReplies() {
    const arrivals = new Map(this.all.map((attempt) => [attempt.call?.received, attempt]));
    for (const { event, before, now } of this.held.changes()) {
      if (!before || !now) continue;
      const kept = this.named([...now.running, ...now.queued]);
      // An attempt that never had a worker comes first, because its reply is the likelier error.
      const gone = [arrivals.get(event), ...this.named([...before.queued, ...before.running])];
      let errors = now.errors - before.errors;
      for (const attempt of gone) {
        const [reply] = attempt && !kept.includes(attempt) ? this.unclaimed(event, attempt.from) : [];
        if (!attempt || !reply) continue;
        [attempt.reply, attempt.isError] = [reply, errors > 0];
        errors -= 1;
        this.byFlight.set(reply, attempt);
      }
    }
  }
}

/** Whether the caller no longer waits for an attempt that has no answer. */
export const isAbandoned = ({ end, closed }: Attempt, time: number) => end !== 'answered' && closed <= time;
