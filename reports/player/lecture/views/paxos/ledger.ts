// The promises, acceptances and chosen values of a run. No node need know that a value is chosen, so the ledger counts.

import { IS } from '../../../src/kinds.js';
import { type Change, Facts } from '../../facts.ts';
import { allNodes } from '../../places.ts';
import type { Run } from '../../run.ts';
import { ElectionTimers } from '../../timers.tsx';
import type { Accepted, Acceptor, Learner, Proposal, Proposer } from './facts.ts';

export interface Act {
  at: number;
  event: number;
  node: number;
}

export interface Acceptance extends Act, Proposal {
  /** The acceptors of this proposal so far, this one included. */
  count: number;
  /** The acceptor's higher number that should have made it refuse. */
  breach: 'promise' | 'accepted proposal' | undefined;
}

/** A change that a node made while it ran, as opposed to its state at a boot or at the start of the recording. */
export type Update<T> = Change<T> & { now: T };

export class Ledger {
  readonly run: Run;
  readonly acceptor: Facts<Acceptor>;
  readonly accepted: Facts<Accepted>;
  readonly proposer: Facts<Proposer>;
  readonly issued: Facts<Proposal>;
  readonly learner: Facts<Learner>;
  readonly timers: ElectionTimers;
  /** The nodes of each role. */
  readonly proposers: number[];
  readonly acceptors: number[];
  readonly learners: number[];
  readonly majority: number;
  /** The proposers' own values. Only a single decree has any. */
  readonly values: string[];
  readonly isSingle: boolean;
  readonly attempts: Update<Proposer>[];
  readonly promises: Update<Acceptor>[];
  readonly refusals: Update<Acceptor>[];
  readonly acceptances: Acceptance[];
  private readonly firstEvents = new Map<number, number>();
  private readonly choices: Map<number, { event: number; value: string }[]>;

  constructor(run: Run) {
    this.run = run;
    this.acceptor = Facts.of(run, 'acceptor');
    this.accepted = Facts.of(run, 'accepted proposal');
    this.proposer = Facts.of(run, 'proposer');
    this.issued = Facts.of(run, 'issued proposal');
    this.learner = Facts.of(run, 'learner');
    this.timers = new ElectionTimers(run);
    this.proposers = this.enrol(this.proposer);
    this.learners = this.enrol(this.learner);
    this.values = this.proposers.flatMap((node) => this.proposer.at(node, Infinity)[0]?.own_value ?? []);
    this.isSingle = this.values.length > 0;
    // A server that is down during the whole recording shows no facts, but still counts.
    const shown = this.enrol(this.acceptor);
    this.acceptors = this.isSingle ? shown : allNodes(run);
    this.majority = Math.floor(this.acceptors.length / 2) + 1;
    this.attempts = this.updates(this.proposer).filter(({ before, now }) => now.number > (before?.number ?? 0));
    const updates = this.updates(this.acceptor);
    const accepting = new Set(this.accepted.changes().map(({ event }) => event));
    this.promises = updates.filter(
      ({ event, before, now }) => now.promised !== before?.promised && !accepting.has(event),
    );
    this.refusals = updates.filter(({ before, now }) => now.refusal && now.promised === before?.promised);
    this.acceptances = this.countAcceptances();
    const majorities = this.acceptances.filter(({ count }) => count === this.majority);
    const choices = [...majorities, ...this.learnedValues()].sort((a, b) => a.event - b.event);
    this.choices = Map.groupBy(choices, ({ instance }) => instance);
  }

  name = (node: number) => this.run.name(node + 1);

  isUpdate = ({ node, event }: Act) => this.run.events.what[event] !== IS.boot && event !== this.firstEvents.get(node);

  updates<T>(facts: Facts<T>): Update<T>[] {
    return facts.changes().filter((change): change is Update<T> => change.now !== undefined && this.isUpdate(change));
  }

  /** The last instance that a node has learned. */
  learned = (node: number, event: number) => this.learner.at(node, event)[0]?.through ?? 0;

  /** The values chosen in an instance up to an event. More than one is a violation. */
  chosen(instance: number, event: number): string[] {
    const choices = this.choices.get(instance)?.filter((choice) => choice.event <= event);
    return [...new Set(choices?.map(({ value }) => value))];
  }

  /** Returns the nodes that show a role's fact, and notes the event at which each first does. */
  private enrol(facts: Facts<unknown>): number[] {
    const nodes = Map.groupBy(facts.changes(), ({ node }) => node);
    for (const [node, [first]] of nodes) this.firstEvents.set(node, first?.event ?? 0);
    return [...nodes.keys()].sort((a, b) => a - b);
  }

  private countAcceptances(): Acceptance[] {
    const acceptors = new Map<string, Set<number>>();
    const breaches = new Map<string, Acceptance['breach']>();
    return this.accepted.changes().flatMap(({ at, event, node, before, now }) => {
      if (!now) return [];
      const key = JSON.stringify(now.proposal);
      if (!now.is_durable) {
        const { instance, number } = now.proposal;
        if (before?.proposal.instance === instance && before.proposal.number > number)
          breaches.set(node + key, 'accepted proposal');
        if ((this.acceptor.at(node, event - 1)[0]?.promised ?? 0) > number) breaches.set(node + key, 'promise');
        return [];
      }
      // A server also stores the values that it only learns, and does not wait for the disk then.
      if (this.run.events.what[event] !== IS.synced && now.proposal.instance <= this.learned(node, event)) return [];
      const nodes = acceptors.get(key) ?? new Set();
      if (nodes.has(node)) return [];
      acceptors.set(key, nodes.add(node));
      return [{ at, event, node, ...now.proposal, count: nodes.size, breach: breaches.get(node + key) }];
    });
  }

  /** These cover the majorities that the recording does not show. */
  private learnedValues() {
    return this.learner.changes().flatMap(({ event, node, before, now }) => {
      if (!now?.value) return [];
      const stored = this.accepted.at(node, event).map(({ proposal }) => proposal);
      const earlier = stored.filter(({ instance }) => instance > (before?.through ?? 0) && instance < now.through);
      return [...earlier, { instance: now.through, value: now.value }].map((own) => ({ ...own, event }));
    });
  }
}
