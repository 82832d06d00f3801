// The history of an update: who knows it when, and the messages that brought it.

import type { Run } from '../../run.ts';
import { type Entry, factsOf, history, type Knowledge } from './facts.ts';
import type { Series } from './parts.tsx';

export type State = 'unaware' | 'spreading' | 'knows';

/** A message that brought the update to a node. */
export interface Copy {
  at: number;
  from: number;
  to: number;
  /** False if the node knew the update already. */
  isNew: boolean;
}

export interface Update {
  /** The time of the first and of the last node to learn it. */
  from: number;
  until: number;
  /** The nodes that created it. Empty if that happened before the recorded part. */
  origins: number[];
  copies: Copy[];
  turns: { at: number; node: number; state: State }[];
  /** The number of running nodes that know it. */
  informed: Series;
}

export interface Spread {
  /** The updates that the diagram follows. Each begins after the previous one has reached its last node. */
  followed: Update[];
  /** Whether the run has more than one update. */
  hasMany: boolean;
  /** The length of a round; 0 without rounds. */
  round: number;
}

/** An update while it is read, with the latest fact of each node that knows it. */
type Draft = Update & { holders: Map<number, Knowledge> };

export function readSpread(run: Run): Spread {
  const drafts = new Map<string, Draft>();
  for (const entry of history(run, factsOf(run, 'knowledge'))) {
    const { at, node, fact } = entry;
    if (!fact) {
      for (const draft of drafts.values()) if (draft.holders.delete(node)) turn(draft, at, node, 'unaware');
      continue;
    }
    const draft = drafts.get(fact.update) ?? blank(at);
    drafts.set(fact.update, draft);
    learn(draft, entry, fact);
  }
  const all = [...drafts.values()];
  const followed: Update[] = [];
  const complete = all.filter(({ origins }) => origins.length > 0);
  for (const update of complete.length > 0 ? complete : all) {
    if (update.from > (followed.at(-1)?.until ?? -1)) followed.push(update);
  }
  const round = factsOf(run, 'rounds').changes()[0]?.now?.length_ns ?? 0;
  return { followed, hasMany: all.length > 1, round };
}

function blank(at: number): Draft {
  const informed = { at: [], count: [] };
  return { from: at, until: at, origins: [], copies: [], turns: [], informed, holders: new Map() };
}

function learn(draft: Draft, { at, node, cause, sender }: Entry<Knowledge>, fact: Knowledge) {
  const before = draft.holders.get(node);
  draft.holders.set(node, fact);
  if (cause === 'message' && before?.duplicates !== fact.duplicates) {
    const isNew = !before && fact.duplicates === 0;
    draft.copies.push({ at, from: sender, to: node, isNew });
    if (isNew) draft.until = at;
  }
  if (!before && at === draft.from && (cause === 'boot' || cause === 'local')) draft.origins.push(node);
  if (before?.is_spreading !== fact.is_spreading) turn(draft, at, node, fact.is_spreading ? 'spreading' : 'knows');
}

function turn({ turns, informed, holders }: Draft, at: number, node: number, state: State) {
  turns.push({ at, node, state });
  informed.at.push(at);
  informed.count.push(holders.size);
}

export function statesAt(run: Run, { turns }: Update, time: number): State[] {
  const states = new Array<State>(run.nodes).fill('unaware');
  for (const { at, node, state } of turns) if (at <= time) states[node] = state;
  return states;
}

export const roundAt = ({ round }: Spread, time: number) => Math.floor(time / round);

/** Whether nodes pass the update on for a while and then stop. */
export const hasStops = ({ turns }: Update) =>
  turns.some(({ state }) => state === 'spreading') && turns.some(({ state }) => state === 'knows');

export const nounOf = ({ hasMany }: Spread) => (hasMany ? 'the update' : 'the rumor');
