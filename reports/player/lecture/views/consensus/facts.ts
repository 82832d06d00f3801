// The facts of `models/src/interface/facts/consensus.rs`, indexed by node and key.

import type { ReplicatedEntry } from '../../../generated/facts.ts';
import { after } from '../../../src/time.js';
import { type Change, Facts, type Kind } from '../../facts.ts';
import type { Run } from '../../run.ts';
import { ElectionTimers } from '../../timers.tsx';

export type {
  Falsehood,
  Refusal,
  RefusalReason as Reason,
  ReplicatedLog as Extent,
  Tally,
} from '../../../generated/facts.ts';

export type { Configuration, MembershipControl, Verb } from '../../../generated/raft.ts';

/** The term is null for an entry of `log_entry` without one. */
export type Entry = Omit<ReplicatedEntry, 'term'> & { term: ReplicatedEntry['term'] | null };

/** The changes of one kind of fact. A long run has thousands of keys, so a lookup must not visit them all. */
export class History<T> {
  readonly changes: Change<T>[] = [];
  private readonly series = new Map<string, { events: number[]; changes: Change<T>[] }>();

  constructor(changes: Change<T>[] = []) {
    for (const change of changes) this.add(change);
  }

  /** Adds a change that is not before any other. */
  add(change: Change<T>) {
    const name = `${change.node} ${change.key}`;
    const series = this.series.get(name) ?? { events: [], changes: [] };
    this.series.set(name, series);
    series.events.push(change.event);
    series.changes.push(change);
    this.changes.push(change);
  }

  /** The last change up to an event. */
  latest(node: number, event: number, key: string | number = ''): Change<T> | undefined {
    const series = this.series.get(`${node} ${key}`);
    return series?.changes[after(series.events, event) - 1];
  }

  at(node: number, event: number, key: string | number = ''): T | undefined {
    return this.latest(node, event, key)?.now;
  }
}

export const historyOf = <K extends Kind>(run: Run, kind: K) => new History(Facts.of(run, kind).changes());

/** Everything but the logs. A history is empty if the model does not show its fact. */
export function factsOf(run: Run) {
  return {
    /** The key is an entry's index, or empty for an election. */
    tallies: historyOf(run, 'tally'),
    /** The key is the follower. */
    progress: historyOf(run, 'follower progress'),
    timers: new ElectionTimers(run),
    votes: historyOf(run, 'vote'),
    refusals: historyOf(run, 'refusal'),
    configurations: historyOf(run, 'configuration'),
    controls: historyOf(run, 'membership control'),
    liars: historyOf(run, 'byzantine'),
    /** The key is the receiver. */
    lies: historyOf(run, 'falsehood'),
  };
}

export type ConsensusFacts = ReturnType<typeof factsOf>;
