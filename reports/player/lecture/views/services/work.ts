// The one time by which the editor shows and sets the distribution of a service's work.

import type { Item } from '../../../generated/teaching.ts';
import { find } from './outline.ts';

/** The time that stands for a distribution, and the text of the same distribution with another time. */
interface WorkTime {
  /** `mean` or `median`, unless the time is fixed. */
  name?: string;
  /** Null if no single time describes the distribution. */
  time: string | null;
  /** Takes a time, or a whole distribution such as `exponential 50ms`. */
  withTime(time: string): string;
}

/** A distribution with a mean or a median keeps its shape. Any other becomes a fixed time. */
export function workTimeOf(distribution: Item | undefined): WorkTime {
  const [variant, content] = distribution?.parts[0] ?? [];
  const name = ['mean', 'median'].find((own) => find(content, own));
  if (!content || !name) {
    return {
      time: (find(distribution, 'Fixed') ?? distribution)?.scalar ?? null,
      withTime: JSON.stringify,
    };
  }
  const fields = (time: string) =>
    content.parts.map(([own, { text }]) => `${own}:${own === name ? JSON.stringify(time) : text}`);
  const withTime = (time: string) =>
    /^[\d.]+ ?\p{L}*$/u.test(time) ? `${variant}(${fields(time)})` : JSON.stringify(time);
  return { name, time: find(content, name)?.scalar ?? null, withTime };
}
