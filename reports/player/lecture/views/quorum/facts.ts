// The facts of `models/src/interface/facts/quorum.rs`. A node is its index here, not a peer.

import type { ReplicaValue as Copy, QuorumRound as Progress } from '../../../generated/facts.ts';

export type {
  QuorumRound as Progress,
  QuorumSizes as Sizes,
  ReplicaValue as Copy,
  Size,
} from '../../../generated/facts.ts';

export type Key = Copy['key'];

export const KIND = { copy: 'replica value', sizes: 'quorum sizes', progress: 'quorum round' } as const;

/** Whether `a` has a lower version than `b`, and another value. */
export const isOlder = (a: Copy, b: Copy) =>
  a.value !== b.value && (a.version[0] - b.version[0] || a.version[1] - b.version[1]) < 0;

export function newestOf(copies: Copy[]): Copy | undefined {
  return copies.toSorted((a, b) => a.version[0] - b.version[0] || a.version[1] - b.version[1]).at(-1);
}

/** The nodes that have answered in the current phase. */
export const answered = (progress: Progress) =>
  progress.is_storing ? progress.acknowledged : progress.replies.map(([node]) => node);

/** The number of answers that count towards the quorum of the current phase. */
export const countOf = (progress: Progress) => Math.min(progress.counted ?? answered(progress).length, progress.needed);

export const keyName = (key: Key) => `x${key ?? ''}`;

export const valueText = ({ value }: Copy) => value ?? 'nil';

/** A copy as `x0 = 1`. */
export const assignment = (copy: Copy) => `${keyName(copy.key)} = ${valueText(copy)}`;
