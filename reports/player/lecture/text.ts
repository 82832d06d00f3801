// The size and the wording of texts.

import type { Operation, Run } from './run.ts';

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
