// The facts of `models/src/consensus/pbft/certificates.rs`. A node is its index here, and a request is its digest.

import type { ByzantineBehavior as Behavior, Certificate } from '../../../generated/pbft.ts';

export type { ByzantineBehavior as Behavior, Certificate, Replies, Sizes, Standing } from '../../../generated/pbft.ts';

/** The voter, the view and the request. */
export type Vote = Certificate['prepares'][number];

export const KIND = {
  sizes: 'byzantine sizes',
  standing: 'byzantine standing',
  certificate: 'byzantine certificate',
  replies: 'byzantine replies',
} as const;

export const BEHAVIORS: Record<Behavior, string> = {
  Equivocation: 'two-faced',
  Silence: 'silent',
  WrongAnswers: 'wrong replies',
};
