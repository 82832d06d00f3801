// The log of each node at any moment, from facts or else from the fields of `log_entry`.

import { type Change, Facts } from '../../facts.ts';
import type { Run } from '../../run.ts';
import { type Entry, type Extent, History, historyOf } from './facts.ts';

export interface Logs {
  extents: History<Extent>;
  /** The key is the index. A change without `now` removes an entry, or makes it unknown if it has no `before`. */
  entries: History<Entry>;
  /** The nodes that have a log. */
  members: number[];
  /** The highest index of the recording. */
  longest: number;
  /** The heading of an index. */
  title(index: number): string;
}

export const isSame = (a: Entry | undefined, b: Entry | undefined) => a?.term === b?.term && a?.label === b?.label;

/** The node whose last entry has the highest term, and then the highest index. */
export function mostUpToDate({ members, extents, entries }: Logs, event: number): number {
  const ends = members.map((node) => {
    const { last = 0, committed = 0 } = extents.at(node, event) ?? {};
    return { node, last, committed, term: entries.at(node, event, last)?.term ?? 0 };
  });
  // A snapshot hides the term of a last entry, but a log that lacks committed entries is behind in any case.
  const committed = Math.max(...ends.map((end) => Math.min(end.committed, end.last)));
  return ends.filter(({ last }) => last >= committed).sort((a, b) => b.term - a.term || b.last - a.last)[0]?.node ?? 0;
}

/** Null if no node shows a log. */
export function logsOf(run: Run): Logs | null {
  if (!Facts.exist(run, 'replicated log')) return fromFields(run);
  const extents = historyOf(run, 'replicated log');
  const shown = Facts.of(run, 'replicated entry').changes();
  if (!run.document.is_external) return assemble(extents, shown, String);
  return assemble(new History(extents.changes.filter(({ now }) => now)), deferLosses(extents, shown), String);
}

/** A restarted process shows no log until its first report. Only that report says which entries it has lost. */
function deferLosses(extents: History<Extent>, shown: Change<Entry>[]): Change<Entry>[] {
  const firstReports = extents.changes.filter(({ before, now }) => now && !before);
  const deferred = shown.flatMap((change) => {
    if (extents.at(change.node, change.event)) return [change];
    const report = firstReports.find(({ node, event }) => node === change.node && event > change.event);
    return report ? [{ ...change, at: report.at, event: report.event }] : [];
  });
  const latest = new Map(deferred.map((change) => [`${change.node} ${change.event} ${change.key}`, change]));
  return [...latest.values()].sort((a, b) => a.event - b.event);
}

const bySnapshot = <T>(changes: Change<T>[]) => Map.groupBy(changes, ({ node, event }) => `${node} ${event}`).values();

/** A node shows only its last entries. The earlier ones stay as they were, unless they may have been replaced. */
function assemble(extents: History<Extent>, shown: Change<Entry>[], title: Logs['title']): Logs {
  const entries = new History<Entry>();
  const visible = new Map<number, Set<number>>();
  for (const changes of bySnapshot(shown)) {
    const { node, event, at } = changes[0] as Change<Entry>;
    const indexes = visible.get(node) ?? new Set();
    visible.set(node, indexes);
    for (const { key, now } of changes) now ? indexes.add(Number(key)) : indexes.delete(Number(key));
    const [first, earlier] = [Math.min(...indexes), extents.at(node, event - 1)];
    const last = extents.at(node, event)?.last ?? 0;
    for (const { key, now } of changes.toSorted((a, b) => Number(a.key) - Number(b.key))) {
      const [index, before] = [Number(key), entries.at(node, event, key)];
      if (isSame(before, now) || (!now && index < first && index <= last)) continue;
      if (index === first && earlier) {
        for (let hidden = earlier.committed + 1; hidden < first && hidden <= earlier.last; hidden += 1) {
          entries.add({ node, event, at, key: String(hidden), before: undefined, now: undefined });
        }
      }
      entries.add({ node, event, at, key, before: index <= (earlier?.last ?? 0) ? before : undefined, now });
    }
  }
  const members = [...new Set(extents.changes.map(({ node }) => node))].sort((a, b) => a - b);
  const longest = extents.changes.reduce((most, { now }) => Math.max(most, now?.last ?? 0), 0);
  return { extents, entries, members, longest, title };
}

function fromFields(run: Run): Logs | null {
  const isEntry = (text: number) => run.logEntries.has(run.texts[text] ?? '');
  const sample = run.tracks.flat().find(({ value }) => value.some(isEntry));
  const hasRoles = run.tracks.some((_, node) => run.status(node, run.ended)?.role);
  if (!sample || !hasRoles) return null;
  const name = run.fields[sample.field]?.[0];
  const items = run.fields.flatMap(([own, item]) => (own === name ? [item] : []));
  // Entries with names in place of indexes are numbered in the order in which they appear.
  const isNumbered = items.every((item) => /^[1-9]\d*$/.test(item));
  const indexes = new Map(items.map((item, place) => [item, isNumbered ? Number(item) : place + 1]));
  const shown = run.tracks.flatMap((tracks, node) =>
    tracks.flatMap(({ field, at, value }) => {
      const [own, item = ''] = run.fields[field] ?? [];
      return (own === name ? value : []).map((place, step) => {
        const [text = '', event = 0] = [run.texts[place], at[step]];
        const { content = text, term = null } = run.logEntries.get(text) ?? {};
        const now = place === 0 ? undefined : { term, label: content, isCommitted: content !== text };
        return { node, event, at: run.events.at[event] ?? 0, key: String(indexes.get(item)), before: undefined, now };
      });
    }),
  );
  shown.sort((a, b) => a.event - b.event);
  return assemble(extentsOf(run, shown), shown, isNumbered ? String : (index) => items[index - 1] ?? '');
}

function extentsOf(run: Run, shown: Change<{ isCommitted: boolean }>[]): History<Extent> {
  const extents = new History<Extent>();
  const set = (node: number, event: number, now: Extent) =>
    extents.add({ node, event, at: run.events.at[event] ?? 0, key: '', before: extents.at(node, event), now });
  const visible = run.tracks.map(() => new Map<number, boolean>());
  for (const node of visible.keys()) set(node, 0, { last: 0, committed: 0, compacted: 0 });
  for (const changes of bySnapshot(shown)) {
    const { node = 0, event = 0 } = changes[0] ?? {};
    const own = visible[node] ?? new Map<number, boolean>();
    for (const { key, now } of changes) now ? own.set(Number(key), now.isCommitted) : own.delete(Number(key));
    const last = Math.max(0, ...own.keys());
    const below = Math.min(extents.at(node, event)?.committed ?? 0, last, Math.min(...own.keys()) - 1);
    const committed = Math.max(below, ...[...own].flatMap(([index, isCommitted]) => (isCommitted ? [index] : [])));
    set(node, event, { last, committed, compacted: 0 });
  }
  return extents;
}
