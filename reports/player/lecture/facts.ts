// The facts that a model shows for its diagram (`models/src/interface/facts`), at any moment of a run.

import type { Kinds as CommonKinds } from '../generated/facts.ts';
import type { Kinds as PaxosKinds } from '../generated/paxos.ts';
import type { Kinds as PbftKinds } from '../generated/pbft.ts';
import type { Kinds as RaftKinds } from '../generated/raft.ts';
import type { Kinds as TransactionKinds } from '../generated/transaction.ts';
import { after } from '../src/time.js';
import type { Run } from './run.ts';

type Kinds = CommonKinds & PaxosKinds & PbftKinds & RaftKinds & TransactionKinds;

/** The name under which a model shows facts of one type. */
export type Kind = keyof Kinds;

/** A fact that appears, changes or ends at a node. */
export interface Change<T> {
  at: number;
  event: number;
  node: number;
  key: string;
  before: T | undefined;
  now: T | undefined;
}

interface Series {
  key: string;
  events: number[];
  values: number[];
}

/** All facts of one kind. A node that is down keeps the facts of its last step. */
export class Facts<T> {
  private readonly run: Run;
  private readonly series: Series[][];
  private readonly parsed = new Map<number, T>();

  static of<K extends Kind>(run: Run, kind: K): Facts<Kinds[K]> {
    return new Facts(run, kind);
  }

  private constructor(run: Run, kind: Kind) {
    const { slots, nodes } = run.document.annotations.facts;
    this.run = run;
    this.series = nodes.map((tracks) =>
      tracks.flatMap(({ field, at, value }) => {
        const [own, key] = slots[field] ?? ['', ''];
        if (own !== kind) return [];
        const events: number[] = [];
        for (const gap of at) events.push((events.at(-1) ?? 0) + gap);
        return [{ key, events, values: value }];
      }),
    );
  }

  /** Whether any node ever shows a fact of this kind. */
  static exist(run: Run, kind: Kind): boolean {
    return run.document.annotations.facts.slots.some(([own]) => own === kind);
  }

  /** The facts of a node after an event. */
  at(node: number, event: number): T[] {
    return (this.series[node] ?? []).flatMap(({ events, values }) => {
      const fact = this.value(values[after(events, event) - 1]);
      return fact === undefined ? [] : [fact];
    });
  }

  /** Every change at every node, in the order of the run. */
  changes(): Change<T>[] {
    const all = this.series.flatMap((own, node) =>
      own.flatMap(({ key, events, values }) =>
        events.map((event, index) => ({
          at: this.run.events.at[event] ?? 0,
          event,
          node,
          key,
          before: this.value(values[index - 1]),
          now: this.value(values[index]),
        })),
      ),
    );
    return all.sort((a, b) => a.event - b.event);
  }

  private value(index: number | undefined): T | undefined {
    if (!index) return undefined;
    if (!this.parsed.has(index)) {
      this.parsed.set(index, JSON.parse(this.run.document.annotations.facts.values[index - 1] ?? 'null'));
    }
    return this.parsed.get(index);
  }
}
