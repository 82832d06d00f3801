// Numbers as a class reads them: few digits.

import { duration } from '../../../src/time.js';

/** Whole from 10 on, and two digits below. */
export const amount = (value: number) =>
  (value >= 10 ? Math.round(value) : Number(value.toPrecision(2))).toLocaleString('en-US', {
    maximumFractionDigits: 9,
  });

/** A share that is 0% or 100% only if it is exactly that. */
export function percent(share: number): string {
  const rounded = Math.round(share * 100);
  return `${share <= 0 ? 0 : share >= 1 ? 100 : Math.max(1, Math.min(99, rounded))}%`;
}

/** A length of time without trailing zeros: `1.7 s`. */
export const span = (ns: number): string => duration(ns).replace(/\.0+ |(\.\d*[1-9])0+ /, '$1 ');

export const counted = (value: number, noun: string) => `${amount(value)} ${noun}${amount(value) === '1' ? '' : 's'}`;
