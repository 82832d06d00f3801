// The size and the wording of texts.

import type { Operation, Run } from './run.ts';

/** The smallest text, in pixels. What has no room at this size is shortened or left out. */
export const TEXT_MIN = 11;

export const readable = (size: number) => Math.max(size, TEXT_MIN);

const ruler = document.createElement('canvas').getContext('2d');
const widths = new Map<string, number>();

/** The width of a bold text in pixels, which is also enough for a normal one. */
export function textWidth(text: string, size: number): number {
  if (ruler && !widths.has(text)) {
    ruler.font = `bold 100px ${getComputedStyle(document.body).fontFamily}`;
    widths.set(text, ruler.measureText(text).width / 100);
  }
  return (widths.get(text) ?? text.length * 0.6) * size;
}

/** Shortens a text to a width: to its part before a comma if that fits, else with an ellipsis. */
export function fitted(text: string, size: number, width: number): string {
  const full = textWidth(text, size);
  const [first = ''] = text.split(', ');
  if (full > width && textWidth(first, size) <= width) return `${first}…`;
  return full <= width ? text : `${text.slice(0, Math.max(1, Math.floor((text.length * width) / full) - 1))}…`;
}

/** The name of an operation's client. */
export const clientOf = (run: Run, { client, process }: Operation) => run.name(client) || `process ${process}`;

/** An operation's result in a word or two. */
export function resultOf({ end, answer }: Operation): string {
  return end === 'ok' ? answer || 'ok' : end === 'failed' ? 'failed' : 'no answer';
}

/** All items, as `a, b and c`. */
export const joined = (items: string[]) =>
  items.length < 2 ? items.join('') : `${items.slice(0, -1).join(', ')} and ${items.at(-1)}`;

/** The nodes with these indexes, as `n0, n1 and n2`. */
export const nodeNames = (run: Run, nodes: number[]) =>
  joined(nodes.toSorted((a, b) => a - b).map((node) => run.name(node + 1)));

/** The singular or the plural, by the number of subjects. */
export const agreeing = (subjects: unknown[], one: string, many: string) => (subjects.length === 1 ? one : many);
