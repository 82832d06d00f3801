// The facts of `models/src/interface/facts/gossip.rs`, and their changes with the cause of each.

import { IS } from '../../../src/kinds.js';
import { Facts, type Kind } from '../../facts.ts';
import type { Run } from '../../run.ts';

export type { Beliefs, Digest, Heartbeats, Knowledge, Probe } from '../../../generated/facts.ts';

/** The kinds of gossip, without their prefix. */
type Topic = { [K in Kind]: K extends `gossip.${infer Name}` ? Name : never }[Kind];

export const shows = (run: Run, topic: Topic) => Facts.exist(run, `gossip.${topic}`);

export const factsOf = <T extends Topic>(run: Run, topic: T) => Facts.of(run, `gossip.${topic}` as const);

/** A node's fact from an event on. A crashed node has none. */
export interface Entry<T> {
  at: number;
  event: number;
  node: number;
  fact: T | undefined;
  /** `earlier` stands for everything before the recorded part. */
  cause: 'earlier' | 'boot' | 'crash' | 'message' | 'local';
  /** The node whose message caused the change; -1 for none. */
  sender: number;
}

/** The changes of a fact of which a node shows at most one, with crashes and boots, in the order of the run. */
export function history<T>(run: Run, facts: Facts<T>): Entry<T>[] {
  const { what, who, peer, at, count } = run.events;
  const entries = facts.changes().flatMap(({ at, event, node, now: fact }): Entry<T>[] => {
    if (event === 0 && run.from > 0) return [{ at, event, node, fact, cause: 'earlier', sender: -1 }];
    if (what[event] === IS.boot) return [];
    const sender = what[event] === IS.message ? (peer[event] ?? 0) - 1 : -1;
    return [{ at, event, node, fact, cause: sender < 0 ? 'local' : 'message', sender }];
  });
  for (let event = 0; event < count; event += 1) {
    const isBoot = what[event] === IS.boot;
    if (!isBoot && what[event] !== IS.crash && what[event] !== IS.halted) continue;
    const node = (who[event] ?? 0) - 1;
    const fact = isBoot ? facts.at(node, event)[0] : undefined;
    entries.push({ at: at[event] ?? 0, event, node, fact, cause: isBoot ? 'boot' : 'crash', sender: -1 });
  }
  return entries.sort((a, b) => a.event - b.event);
}

export const isDown = (run: Run, node: number, time: number) => run.life(node, time) === 'down';
