// The facts of `models/src/coordination/transaction/facts.rs`. A node is its index here, not a peer.

import type {
  Entry,
  TransactionManager as Manager,
  Part,
  ResourceManager as Resource,
  Round,
  Transaction,
} from '../../../generated/transaction.ts';
import { IS } from '../../../src/kinds.js';
import { type Change, Facts } from '../../facts.ts';
import { allNodes } from '../../places.ts';
import type { Flight, Run } from '../../run.ts';

export type {
  Entry,
  Part,
  ResourceManager as Resource,
  Round,
  Transaction,
  TransactionManager as Manager,
} from '../../../generated/transaction.ts';

/** The transaction's ID, the kind of request, and yes or no. */
export type Reply = Resource['replies'][number];

/** A new state of a transaction at a service. `cause` is `boot`, `timer` or the kind of a message. */
export interface Transition extends Part {
  event: number;
  node: number;
  before: Part['state'] | undefined;
  cause: string;
}

export interface Vote {
  event: number;
  node: number;
  id: string;
  isYes: boolean;
}

export const KIND = { manager: 'transaction manager', resource: 'resource manager' } as const;

const RECORDS = { Begun: 'begin', Committed: 'commit', Cancelled: 'abort' };

export const keyName = ({ key }: Transaction) => `x${key ?? ''}`;

export const find = <T extends Part | Round>(list: T[] | undefined, id: string) =>
  list?.find(({ transaction }) => transaction.id === id);

/** The transactions of a run. */
export class Commits {
  readonly run: Run;
  readonly managers: Facts<Manager>;
  readonly resources: Facts<Resource>;
  readonly coordinators: number[];
  readonly services: number[];
  readonly isSaga: boolean;
  readonly isReplicated: boolean;
  readonly rule: Pick<Resource, 'in_doubt' | 'path'> | undefined;
  /** Whether the facts list every transaction. Otherwise they only count the prepared ones. */
  readonly isListed: boolean;
  readonly transitions: Transition[];
  readonly votes: Vote[];
  /** By ID, in the order of their beginning. */
  readonly transactions = new Map<string, Transaction & { event: number }>();
  /** The messages that each event sent. */
  readonly sent: Map<number, Flight[]>;

  constructor(run: Run) {
    this.run = run;
    this.managers = Facts.of(run, KIND.manager);
    this.resources = Facts.of(run, KIND.resource);
    const [managed, served] = [this.managers.changes(), this.resources.changes()];
    const nodes = allNodes(run);
    this.services = nodes.filter((node) => served.some((change) => change.node === node));
    this.coordinators = nodes.filter((node) => !this.services.includes(node));
    this.isSaga = managed.some(({ now }) => now?.is_saga);
    this.isReplicated = managed.some(({ now }) => now?.is_replicated);
    this.rule = served[0]?.now;
    this.isListed = [...managed, ...served].every(({ now }) => now?.is_listed !== false);
    this.transitions = served.flatMap((change) => this.transitionsOf(change));
    const rounds = managed.flatMap(({ event, now }) => now?.rounds.map((round) => ({ ...round, event })) ?? []);
    for (const { transaction, event } of [...rounds, ...this.transitions]) {
      if (!this.transactions.has(transaction.id)) this.transactions.set(transaction.id, { ...transaction, event });
    }
    // A duplicate is a second flight of one message.
    const flights = new Map(run.flights.all.map((flight) => [flight.sent, flight]));
    const inner = [...flights.values()].filter(({ from, to }) => from > 0 && to > 0);
    this.sent = Map.groupBy(inner, ({ sent }) => run.stepOf(sent));
    this.votes = inner.flatMap((flight) => {
      const [id = '', request, isYes = false] = this.reply(flight) ?? [];
      return request === 'prepare' ? [{ event: flight.sent, node: flight.from - 1, id, isYes }] : [];
    });
  }

  kind = (flight: Flight) => this.run.texts[flight.kind];

  order = (id: string) => `order ${this.transactions.get(id)?.value ?? id}`;

  /** A record of a manager's log, such as `commit order 1`. */
  record = (status: Entry['status'], id: string) => `${RECORDS[status]} ${this.order(id)}`;

  /** A service's position in a saga, from 1. */
  position = (node: number | undefined) => this.services.indexOf(node ?? -1) + 1;

  /** See `Transition.cause`. Empty for any other event. */
  cause(event: number): string {
    const { events, texts } = this.run;
    if (events.what[event] === IS.message) return texts[events.word[event] ?? -1] ?? '';
    return events.what[event] === IS.boot ? 'boot' : events.what[event] === IS.timer ? 'timer' : '';
  }

  /** The content of a service's reply to a manager. */
  reply(flight: Flight): Reply | undefined {
    const event = this.run.stepOf(flight.sent);
    const replies = this.sent.get(event)?.filter((own) => this.kind(own) === 'told') ?? [];
    return this.resources.at(flight.from - 1, event)[0]?.replies[replies.findIndex(({ sent }) => sent === flight.sent)];
  }

  private transitionsOf({ event, node, before, now }: Change<Resource>): Transition[] {
    // A recording that begins in the middle of a run does not show the causes of its first states.
    const cause = before ? this.cause(event) : '';
    return (now?.parts ?? [])
      .map((part) => ({ ...part, event, node, cause, before: find(before?.parts, part.transaction.id)?.state }))
      .filter((own) => own.before !== own.state);
  }
}
