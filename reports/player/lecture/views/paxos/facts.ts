// The facts of `models/src/consensus/paxos/diagram.rs`.

import type { Proposal } from '../../../generated/paxos.ts';

export type { Accepted, Acceptor, Learner, Proposal, Proposer } from '../../../generated/paxos.ts';

/** The number of consecutive instances that a node shows. */
export const INSTANCES_SHOWN = 8;

export const titleOf = ({ number, value }: Proposal) => `#${number} ${value}`;
