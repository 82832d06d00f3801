// A history as bars: its form in an address, the edits that keep it possible, and the examples.

import type { Bar } from '../../generated/sketch.ts';

export type { Bar } from '../../generated/sketch.ts';

/** The length of the time axis. */
export const TICKS = 30;
const LENGTH_MIN = 4;
const BARS_MAX = 12;
export const CLIENTS = [0, 1, 2, 3];
export const KEYS = ['x', 'y', 'z'];
export const VALUES = Array.from({ length: BARS_MAX }, (_, index) => index + 1);

const STALE_READ = 'c0.w.x.1.2.10_c1.r.x.nil.14.22';
export const EXAMPLES = {
  'A stale read': STALE_READ,
  'Reads during a write': 'c0.w.x.1.2.28_c1.r.x.nil.5.13_c2.r.x.1.17.25',
  'New, then old': 'c0.w.x.1.2.28_c1.r.x.1.5.13_c2.r.x.nil.17.25',
  'Two flags': 'c0.w.x.1.1.9_c0.r.y.nil.15.23_c1.w.y.2.4.12_c1.r.x.nil.19.27',
  'An answer without its question': 'c0.w.x.1.0.5_c1.r.x.1.6.11_c1.w.y.2.12.17_c2.r.y.2.18.23_c2.r.x.nil.24.30',
  'Readers who disagree': 'c0.w.x.1.1.8_c1.w.y.2.3.10_c2.r.x.1.12.19_c2.r.y.nil.21.28_c3.r.y.2.12.19_c3.r.x.nil.21.28',
  'Two winners': 'c0.w.x.1.1.8_c1.w.x.2.3.10_c2.r.x.1.12.19_c2.r.x.2.21.28_c3.r.x.2.12.19_c3.r.x.1.21.28',
  'A forgotten write': 'c0.w.x.1.1.8_c0.w.x.2.11.18_c0.r.x.1.21.28',
};

export const letter = (index: number) => String.fromCharCode(65 + index);
export const verb = ({ isWrite }: Bar) => (isWrite ? 'write' : 'read');
export const content = ({ key, value }: Bar) => `${KEYS[key]}=${value ?? 'nil'}`;

export function format(bars: Bar[]): string {
  const fields = (bar: Bar) => [`c${bar.client}`, verb(bar)[0], KEYS[bar.key], bar.value ?? 'nil', bar.start, bar.end];
  return bars.map((bar) => fields(bar).join('.')).join('_') || 'empty';
}

/** Returns the bars of an address up to the first invalid one, and the error about that one. */
export function parse(text: string): { bars: Bar[]; error: string } {
  const bars: Bar[] = [];
  for (const part of text === 'empty' ? [] : (text || STALE_READ).split('_')) {
    const [, client, kind, key = '', value, start, end] =
      /^c(\d)\.([rw])\.([xyz])\.(nil|\d+)\.(\d+)\.(\d+)$/.exec(part) ?? [];
    const bar = {
      client: Number(client),
      isWrite: kind === 'w',
      key: KEYS.indexOf(key),
      value: value === 'nil' ? null : Number(value),
      start: Number(start),
      end: Number(end),
    };
    const why = kind ? objection(bars, bar) : 'Write client, r or w, key, value, start and end, as in c0.w.x.1.2.10.';
    if (why) return { bars, error: `The link’s history is invalid from “${part}” on. ${why}` };
    bars.push(bar);
  }
  return { bars, error: '' };
}

/** The reason why a bar cannot join the others; empty if it can. */
export function objection(others: Bar[], { client, isWrite, value, start, end }: Bar): string {
  if (others.length >= BARS_MAX) return `The playground takes ${BARS_MAX} operations.`;
  if (!CLIENTS.includes(client)) return `The clients are c0 to c${CLIENTS.at(-1)}.`;
  if (value === null ? isWrite : !VALUES.includes(value)) return `The values are 1 to ${VALUES.length}.`;
  if (start < 0 || end > TICKS) return `Time goes from 0 to ${TICKS}.`;
  if (end - start < LENGTH_MIN) return `An operation takes at least ${LENGTH_MIN} steps.`;
  const isBusy = others.some((own) => own.client === client && own.start < end && start < own.end);
  return isBusy ? `c${client} does one operation at a time.` : '';
}

export const unusedValue = (bars: Bar[]) =>
  VALUES.find((value) => !bars.some((own) => own.isWrite && own.value === value)) ?? 1;

/** A new bar in the latest gap of the client with the fewest operations. */
export function fresh(bars: Bar[], isWrite: boolean): Bar {
  const value = isWrite ? unusedValue(bars) : (bars.findLast((own) => own.isWrite && own.key === 0)?.value ?? null);
  const count = (client: number) => bars.filter((own) => own.client === client).length;
  const places = CLIENTS.toSorted((a, b) => count(a) - count(b)).flatMap((client) =>
    Array.from({ length: TICKS }, (_, back) => ({
      client,
      isWrite,
      key: 0,
      value,
      start: TICKS - back - 6,
      end: TICKS - back,
    })),
  );
  return places.find((bar) => !objection(bars, bar)) ?? (places[0] as Bar);
}
