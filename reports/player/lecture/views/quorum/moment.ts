// What the diagram shows at one moment: a key, its copies, a few operations on it, and the overlap of two quorums.

import type { Frame } from '../../view.ts';
import { type Copy, type Key, newestOf } from './facts.ts';
import { quorumAt, type Round, type Store, succeeded } from './store.ts';

export interface Moment {
  key: Key;
  copies: Map<number, Copy>;
  newest: Copy | undefined;
  /** The operations in the table, oldest first. */
  rounds: Round[];
  /** The operations whose quorums are compared. */
  write: Round | undefined;
  read: Round | undefined;
  /** The nodes in both quorums; undefined until both are complete. */
  overlap: number[] | undefined;
  /** In a long run, the operation that the captions follow now. */
  followed: Round | undefined;
}

/** `narrated` are the rounds with captions. They stay in the table while their captions show. */
export function momentOf(store: Store, narrated: Round[], { time, event }: Frame, rowsMax: number): Moment {
  const hasBegun = ({ first }: Round) => first.event <= event;
  const told = narrated.filter(hasBegun);
  const isAtStep = ({ states, decided, operation }: Round) =>
    operation.left === time || states.some((state) => state.at === time && state.event <= (decided?.event ?? event));
  const active = told.findLast(isAtStep) ?? told.findLast(({ operation }) => operation.left >= time);
  const isAllTold = narrated.length === store.rounds.length;
  const key = (active ?? (isAllTold ? told.at(-1) : undefined))?.key ?? store.mainKey;
  // In a long run, only the operations of a violation belong together.
  const followed = isAllTold ? undefined : active;
  const related = followed && store.witnesses.includes(followed) ? store.witnesses : [];
  const begun = (followed ? related : store.rounds).filter((round) => round.key === key && hasBegun(round));
  const focus = active ?? begun.at(-1);
  const read = focus?.isWrite ? undefined : focus;
  const write = read ? comparedWrite(store, read, begun, event) : focus;
  const wanted = [focus, write, ...begun.toReversed()].filter((round) => round !== undefined);
  const rounds = [...new Set(wanted)].slice(0, rowsMax).sort((a, b) => a.first.event - b.first.event);
  const isComplete = ({ decided }: Round) => decided && decided.event <= event && succeeded(decided);
  const overlap =
    read && write && isComplete(read) && isComplete(write) && write.operation.until <= read.operation.from
      ? quorumAt(read, event).filter((node) => quorumAt(write, event).includes(node))
      : undefined;
  const copies = store.replicas(key, event);
  return { key, copies, newest: newestOf([...copies.values()]), rounds, write, read, overlap, followed };
}

/** The write that a read must see, unless a later one in the table was under way when the read began. */
function comparedWrite(store: Store, read: Round, begun: Round[], event: number): Round | undefined {
  const complete = store.writeBefore(read);
  const latest = begun.findLast(({ isWrite, first }) => isWrite && first.event < read.first.event);
  const isMissed = read.decided && read.decided.event <= event && complete && store.writeMissed(read) === complete;
  return isMissed || !latest || (complete && complete.first.event > latest.first.event) ? complete : latest;
}
