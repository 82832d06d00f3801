// The engine ends all faults and boots all nodes when a scenario's duration is over. Without a recovery period, that
// is the run's last instant, and the player stops just before it.

import type { RunDocument } from './run.ts';

/** The number of gaps whose sum stays below a limit. */
function countBelow(gaps: number[], limit: number): number {
  let [count, sum] = [0, 0];
  for (const gap of gaps) {
    sum += gap;
    if (sum < limit) count += 1;
  }
  return count;
}

function truncate(columns: unknown[][], count: number) {
  for (const column of columns) column.splice(count);
}

/** Removes the final healing and its effects from a document, unless it violated an invariant. */
export function keepLastFaults(document: RunDocument) {
  const { ended, heals, checks, faults, lives, statuses, recording, annotations } = document;
  if (heals !== ended || checks.some(({ at, operations }) => at === ended && operations.length === 0)) return;
  for (const fault of faults) if (fault.until === ended && fault.at < ended) fault.until = null;
  if (lives.at.includes(ended)) {
    for (const own of [lives, statuses]) truncate(Object.values(own), own.at.filter((at) => at < ended).length);
  }
  const { events, texts, nodes } = recording;
  const last = countBelow(events.at, ended);
  const count = events.what.findIndex((what, event) => event >= last && ['heal', 'up'].includes(texts[what] ?? ''));
  if (count < 0) return;
  truncate(Object.values(events), count);
  for (const { at, value } of [...nodes, ...annotations.facts.nodes].flat())
    truncate([at, value], countBelow(at, count));
}
