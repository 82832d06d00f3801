// The history of a replicated store: the copies of each key, and each read and write with its quorum.

import { IS } from '../../../src/kinds.js';
import { Facts } from '../../facts.ts';
import type { Flight, Operation, Run } from '../../run.ts';
import { answered, type Copy, isOlder, type Key, KIND, type Progress, type Sizes } from './facts.ts';

export interface State {
  at: number;
  event: number;
  progress: Progress;
}

/** One attempt of a client's operation, as its coordinator sees it. */
export interface Round {
  node: number;
  key: Key;
  isWrite: boolean;
  operation: Operation;
  first: State;
  states: State[];
  /** The first state with an outcome. */
  decided?: State;
}

export class Store {
  readonly run: Run;
  readonly copies: Facts<Copy>;
  readonly sizes: Sizes | undefined;
  /** In the order of their beginning. */
  readonly rounds: Round[];
  /** The keys that the nodes show. */
  readonly keys: Key[];
  /** The rounds of the operations that a violated check names. */
  readonly witnesses: Round[];
  /** The key to show if the run has too many operations to follow each. */
  readonly mainKey: Key;
  /** Whether some operations wait for fewer or more answers than R and W. */
  readonly hasOwnLevels: boolean;

  constructor(run: Run) {
    this.run = run;
    this.copies = Facts.of(run, KIND.copy);
    this.sizes = Facts.of(run, KIND.sizes).changes()[0]?.now;
    this.rounds = roundsOf(run);
    const shown = this.copies.changes().flatMap(({ now }) => (now ? [now.key] : []));
    this.keys = [...new Set(shown)].sort((a, b) => (a ?? -1) - (b ?? -1));
    const places = new Set(run.document.checks.flatMap(({ operations }) => operations));
    this.witnesses = this.rounds.filter(({ operation }) => places.has(operation.place));
    const byUse = [...Map.groupBy(this.rounds, ({ key }) => key)].sort(([, a], [, b]) => b.length - a.length);
    this.mainKey = this.witnesses[0]?.key ?? byUse[0]?.[0] ?? this.keys[0] ?? null;
    this.hasOwnLevels = this.rounds.some(({ first: { progress } }) => {
      const size = progress.is_storing ? this.sizes?.w : this.sizes?.r;
      return progress.counted === undefined && progress.needed !== size?.count;
    });
  }

  /** The copy of a key at each of its replicas, after an event. */
  replicas(key: Key, event: number): Map<number, Copy> {
    const own = (node: number) =>
      this.copies.at(node, event).filter((copy) => copy.key === key && copy.hint_for === undefined);
    const nodes = Array.from({ length: this.run.nodes }, (_, node) => node);
    return new Map(nodes.flatMap((node) => own(node).map((copy) => [node, copy] as const)));
  }

  /** The copies of a key that a node stores for other replicas. */
  hints(node: number, key: Key, event: number): Copy[] {
    return this.copies.at(node, event).filter((copy) => copy.key === key && copy.hint_for !== undefined);
  }

  /** The last write that had completed when a read began. The read must not return anything older. */
  writeBefore(read: Round): Round | undefined {
    const isComplete = ({ key, isWrite, operation, decided }: Round) =>
      isWrite && key === read.key && succeeded(decided) && operation.until <= read.operation.from;
    return this.rounds.findLast(isComplete);
  }

  /** The last write that had begun before a read ended, with a higher version than the read's result. */
  writeMissed(read: Round): Round | undefined {
    const { decided } = read;
    const isNewer = ({ event, progress }: State) =>
      decided && event < decided.event && progress.is_storing && isOlder(decided.progress.value, progress.value);
    return this.rounds.findLast(({ key, isWrite, states }) => isWrite && key === read.key && states.some(isNewer));
  }
}

export const succeeded = (state: State | undefined) => state?.progress.outcome === 'succeeded';

/** A round's state after an event. */
export const stateAt = (round: Round, event: number) =>
  round.states.findLast((state) => state.event <= event) ?? round.first;

/** The nodes whose answers a round has waited for, up to an event. Later answers are not part of its quorum. */
export function quorumAt(round: Round, event: number): number[] {
  const { progress } = stateAt(round, Math.min(event, round.decided?.event ?? event));
  return answered({ ...progress, is_storing: round.isWrite });
}

/** Whether a read was answered at once from its coordinator's copy, and the other replies had no effect. */
export function isLocal({ events }: Run, { isWrite, first, decided, states }: Round): boolean {
  const sends = ({ at, event }: State) => at > first.at && events.what[event + 1] === IS.send;
  return !isWrite && succeeded(decided) && decided?.at === first.at && !states.some(sends);
}

/** Whether a message is a round's request or reply, or follows from one of its steps. */
export function belongsTo({ events }: Run, { sent }: Flight, { first, operation }: Round): boolean {
  let event = sent;
  while (event > first.event) event = events.cause[event] ?? -1;
  return event === first.event || operation.attempts.includes(sent);
}

function roundsOf(run: Run): Round[] {
  const rounds: Round[] = [];
  const open = new Map<string, Round>();
  for (const { at, event, node, key, before, now } of Facts.of(run, KIND.progress).changes()) {
    const id = `${node} ${key}`;

    if (!now) continue;
    const state = { at, event, progress: now };
    const operation = before ? undefined : requestBehind(run, event, node);
    // A busy coordinator may hide a round for a while. A restarted one uses its IDs again.
    if (operation && (run.events.what[event] === IS.request || open.get(id)?.operation !== operation)) {
      const round = { node, key: now.value.key, isWrite: now.is_write, operation, first: state, states: [] };
      rounds.push(round);
      open.set(id, round);
    }
    const round = open.get(id);
    round?.states.push(state);
    if (round && now.outcome) round.decided ??= state;
  }
  return rounds;
}

/** The operation whose request a node handles in an event, or in the timer or sync that the request started. */
function requestBehind({ events, operationAt }: Run, event: number, node: number): Operation | undefined {
  // The first snapshot of a recorded part also has the rounds that began before it.
  if (event === 0) return undefined;
  const request = events.what[event] === IS.request ? event : (events.cause[event] ?? -1);
  const isOwn = events.what[request] === IS.request && events.who[request] === node + 1;
  return isOwn ? operationAt.get(events.number[request] ?? 0) : undefined;
}
