// The one time by which the editor shows and sets the distribution of a service's work.

import type { Item } from '../../../generated/teaching.ts';
import { find } from './outline.ts';

/** The time that stands for a distribution, and the text of the same distribution with another time. */
interface WorkTime {
  /** `mean` or `median`, unless the time is fixed. */
  name?: string;
  /** Null if no single time describes the distribution. */
  time: string | null;
  withTime(time: string): string;
}

/** A distribution with a mean or a median keeps its shape. Any other becomes a fixed time. */
export function workTimeOf(distribution: Item | undefined): WorkTime {
  const [variant, content] = distribution?.parts[0] ?? [];
  const name = ['mean', 'median'].find((own) => find(content, own));
  if (!content || !name) {
    return {
      time: (find(distribution, 'Fixed') ?? distribution)?.scalar ?? null,
      withTime: (time) => `Fixed(${time})`,
    };
  }
  const fields = (time: string) => content.parts.map(([own, { text }]) => `${own}:${own === name ? time : text}`);
  return { name, time: find(content, name)?.scalar ?? null, withTime: (time) => `${variant}(${fields(time)})` };
}
