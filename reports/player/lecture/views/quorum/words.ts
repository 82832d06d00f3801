// The wording that the captions and the table share.

import type { Run } from '../../run.ts';

const NAMES_MAX = 5;

/** Nodes as `n0, n1 and n2`. */
export function names(run: Run, nodes: number[]): string {
  if (nodes.length > NAMES_MAX) return `${nodes.length} replicas`;
  return listed(nodes.toSorted((a, b) => a - b).map((node) => run.name(node + 1)));
}

export const listed = (items: string[]) =>
  items.length < 2 ? items.join('') : `${items.slice(0, -1).join(', ')} and ${items.at(-1)}`;

/** The singular or the plural, by the number of subjects. */
export const agreeing = (subjects: unknown[], one: string, many: string) => (subjects.length === 1 ? one : many);
