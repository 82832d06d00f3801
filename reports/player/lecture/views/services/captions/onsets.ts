// The bins at which conditions begin to hold, and the steps for them.

import type { Step } from '../../../run.ts';
import { peersOf, type Service } from '../graph.ts';
import type { Series } from '../series.ts';

/** The most steps that one condition yields. */
const ONSETS_MAX = 2;
/** The bins for which a condition must be false before it is news again. */
export const CALM_BINS = 4;

type Test = (bin: number) => boolean;

/** The bins at which a condition begins to hold for `length` bins. */
export function onsets({ count }: Series, holds: Test, length = 2, max = ONSETS_MAX): number[] {
  const found: number[] = [];
  let last = -Infinity;
  for (let bin = 0; bin + length <= count && found.length < max; bin += 1) {
    if (!Array.from({ length }, (_, offset) => bin + offset).every(holds)) continue;
    if (bin - last > CALM_BINS + length) found.push(bin);
    last = bin;
  }
  return found;
}

export function stepAt(series: Series, bin: number, service: Service | null, text: string, rank = 2): Step {
  return { at: series.endOf(bin), text, kind: 'load', rank, who: service ? peersOf(service) : [] };
}
