// The messages that each replica and the client hold, at any event of a run.

import { type Change, Facts } from '../../facts.ts';
import type { Flight, Run } from '../../run.ts';
import { type Behavior, type Certificate, KIND, type Replies, type Sizes, type Standing, type Vote } from './facts.ts';

/** A replica's knowledge of one sequence number in its current view. */
export interface Slot {
  accepted: number | undefined;
  /** The request that each replica has named. The primary's PRE-PREPARE is its vote among the `prepares`. */
  prepares: Map<number, number>;
  commits: Map<number, number>;
  isPrepared: boolean;
  committed: number | undefined;
  isExecuted: boolean;
}

export const votesFor = (votes: Map<number, number>, request: number | undefined) =>
  [...votes.values()].filter((own) => own === request).length;

/** The replicas behind each result, with the most frequent result first. */
export const resultsOf = ({ replies }: Replies) =>
  [...Map.groupBy(replies, ([, result]) => result)]
    .map(([result, own]) => ({ result, nodes: own.map(([node]) => node) }))
    .sort((a, b) => b.nodes.length - a.nodes.length);

export class Ledger {
  readonly run: Run;
  readonly sizes: Sizes;
  readonly replicas: number[];
  readonly honest: number[];
  /** The client's library, as a peer. */
  readonly client: number;
  readonly standings: Facts<Standing>;
  readonly votes: Change<Certificate>[];
  readonly calls: Change<Replies>[];
  /** The requests, in the order in which the client sent them. */
  readonly requests: number[];
  private readonly certificates: Facts<Certificate>;

  constructor(run: Run, sizes: Sizes) {
    this.run = run;
    this.sizes = sizes;
    this.replicas = Array.from({ length: sizes.replicas }, (_, node) => node);
    this.honest = this.replicas.filter((node) => !this.behavior(node));
    this.client = sizes.replicas + 1;
    this.standings = Facts.of(run, KIND.standing);
    this.certificates = Facts.of(run, KIND.certificate);
    this.votes = this.certificates.changes();
    this.calls = Facts.of(run, KIND.replies).changes();
    this.requests = [...new Set(this.calls.flatMap(({ now }) => now?.request ?? []))];
  }

  behavior(node: number): Behavior | undefined {
    return this.sizes.liars.find(({ replica }) => replica === node)?.behavior;
  }

  /** A request's letter, or ∅ for the null request with which a new primary fills a gap. */
  letter(request: number): string {
    const index = this.requests.indexOf(request);
    return index < 0 ? '∅' : String.fromCharCode(65 + index);
  }

  standing(node: number, event: number): Standing {
    return this.standings.at(node, event)[0] ?? { view: 0, primary: 0, is_changing: false, executed: 0 };
  }

  slot(node: number, sequence: number, event: number): Slot {
    const { view, primary, executed } = this.standing(node, event);
    const held = this.certificates.at(node, event).find((own) => own.sequence === sequence);
    const current = (votes: Vote[] = []) =>
      new Map(votes.filter(([, own]) => own === view).map(([voter, , request]) => [voter, request]));
    const accepted = held?.accepted?.[0] === view ? held.accepted[1] : undefined;
    const prepares = current(held?.prepares);
    prepares.delete(primary);
    if (accepted !== undefined) prepares.set(primary, accepted);
    return {
      accepted,
      prepares,
      commits: current(held?.commits),
      isPrepared: held?.prepared === view,
      committed: held?.committed ?? undefined,
      isExecuted: sequence <= executed,
    };
  }

  /** The requests that a replica has executed, in order. Those that a checkpoint has replaced are undefined. */
  executed(node: number, event: number): (number | undefined)[] {
    const length = this.standing(node, event).executed;
    return Array.from({ length }, (_, index) => this.slot(node, index + 1, event).committed);
  }

  /** The last that the client knew of a request. */
  call(request: number | undefined, event: number): Replies | undefined {
    return this.calls.findLast((own) => own.event <= event && own.now && own.now.request === request)?.now;
  }

  /** What a message adds to its receiver's knowledge, and whether its sender holds something else. */
  content({ from, to, sent, received }: Flight): { text: string; isLie: boolean } | undefined {
    const isIts = ({ event, node }: Change<unknown>) => node === to - 1 && this.run.stepOf(event) === received;
    const reply = this.calls.find((own) => isIts(own) && own.now)?.now?.replies.find(([node]) => node === from - 1);
    if (reply) return { text: reply[1], isLie: false };
    const [change, ...others] = this.votes.filter(isIts);
    if (!change?.now || others.length > 0) return undefined;
    const { sequence } = change.now;
    const [before, now] = [this.slot(to - 1, sequence, received - 1), this.slot(to - 1, sequence, change.event)];
    const phase = (['prepares', 'commits'] as const).find(
      (own) => now[own].get(from - 1) !== before[own].get(from - 1),
    );
    const request = phase && now[phase].get(from - 1);
    if (request === undefined) return undefined;
    const own = this.slot(from - 1, sequence, sent).accepted ?? request;
    return { text: this.letter(request), isLie: own !== request && this.behavior(from - 1) === 'Equivocation' };
  }
}
