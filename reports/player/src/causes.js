// What an event comes of, and what comes of it (Lamport, 1978): through messages, and through the order of each node.

/** The events that led to one, and those it led to, within a stretch of the run. */
export function cone(run, event, from, until) {
  const { cause, at, count } = run.events;
  const { before } = run.order;
  const past = new Set([event]);
  const waiting = [event];
  while (waiting.length > 0) {
    const i = waiting.pop();
    for (const earlier of [cause[i], before[i]]) {
      if (earlier >= 0 && at[earlier] >= from && !past.has(earlier)) {
        past.add(earlier);
        waiting.push(earlier);
      }
    }
  }
  const future = new Set([event]);
  // Causes come first, so one pass is enough.
  for (let i = event + 1; i < count && at[i] <= until; i += 1) {
    if (future.has(cause[i]) || future.has(before[i])) future.add(i);
  }
  return { past, future };
}

/** The direct causes of an event, the latest first. */
export function chain(run, event, most = 12) {
  const all = [];
  for (let i = run.events.cause[event]; i >= 0 && all.length < most; i = run.events.cause[i]) all.push(i);
  return all;
}
