// The steps of replication: an entry is appended, copied, counted, committed or overwritten.

import { IS } from '../../../src/kinds.js';
import type { Change } from '../../facts.ts';
import type { Entry, Tally } from './facts.ts';
import { isSame } from './logs.ts';
import {
  type Act,
  completed,
  counted,
  DETAIL,
  isFollowed,
  isReplaced,
  KEY,
  MAJOR,
  nameOf,
  once,
  type Source,
  type Told,
  together,
  told,
} from './story.ts';

/** An entry is stuck if its tally stands still for this many usual message delays. */
const STUCK_DELAYS = 100;

export function replicationSteps(source: Source): Told[] {
  const [before, after] = isFollowed(source) ? [appends(source), counts(source)] : [[], stuck(source)];
  return [...overwrites(source), ...before, ...commits(source), ...after];
}

function entryName({ logs }: Source, index: number, entry: Entry | undefined): string {
  return `entry ${logs.title(index)}${entry ? ` (${entry.label})` : ''}`;
}

const isLeader = ({ run }: Source, node: number, at: number) => run.status(node, at)?.rank === 2;

/** Whether a node shows the log that it starts with. A process does so in its first report, some time after its boot. */
function isStart({ run, logs }: Source, node: number, event: number): boolean {
  if (!run.document.is_external) return run.events.what[event] === IS.boot;
  const report = logs.extents.latest(node, event);
  // A report at the very instant of a restart replaces the old log in one change.
  return report?.event === event && (!report.before || run.life(node, report.at - 1) === 'down');
}

/** Whether a change is the node's own doing, and not the start of the node or of the recording. */
const isLive = (source: Source, { node, event }: Change<unknown>) => event > 0 && !isStart(source, node, event);

/** Whether any node knows that an entry is committed. */
const isSettled = ({ logs }: Source, index: number, event: number, entry: Entry | undefined) =>
  logs.members.some(
    (node) =>
      index <= (logs.extents.at(node, event)?.committed ?? 0) && isSame(logs.entries.at(node, event, index), entry),
  );

/** Like `isSettled`, but also if the node has forgotten it in a restart. */
const wasSettled = ({ logs }: Source, index: number, event: number, entry: Entry) =>
  logs.extents.changes.some(
    (own) =>
      own.event <= event &&
      index <= (own.now?.committed ?? 0) &&
      isSame(logs.entries.at(own.node, own.event, index), entry),
  );

function appends(source: Source): Told[] {
  const { run, logs } = source;
  const copied = new Map<string, number>();
  const [steps, acts] = [[] as Told[], [] as Act[]];
  for (const change of logs.entries.changes) {
    const { at, node, key, event, before, now } = change;
    if (!now) continue;
    const [identity, entry] = [`${key} ${now.term} ${now.label}`, entryName(source, Number(key), now)];
    if (!isLeader(source, node, at) && !copied.has(identity)) copied.set(identity, at);
    if (before || !isLive(source, change)) continue;
    if (isLeader(source, node, at)) {
      if (source.configurations.at(node, event)?.index === Number(key)) continue;
      steps.push(told(at, node, MAJOR, `${nameOf(run, node)} appends ${entry} to its log`));
    } else if (at - (copied.get(identity) ?? at) > 4 * run.flights.usual) {
      const say = (names: string, s: string) => `${names} catch${s && 'es'} up and store${s} ${entry}`;
      if (Number(key) === logs.extents.at(node, event)?.last) {
        acts.push({ at, node, topic: `${identity} ${Math.floor(at / run.flights.usual / 8)}`, say, rank: DETAIL });
      }
    } else {
      acts.push({
        at,
        node,
        topic: identity,
        say: (names, s) => `${names} store${s} a copy of ${entry}`,
        rank: DETAIL,
      });
    }
  }
  return [...steps, ...together(run, acts, run.flights.usual * 0.6)];
}

/** The tallies of entries that the node has not committed, with the entry. */
function open(source: Source): (Change<Tally> & { now: Tally; entry: Entry | undefined })[] {
  const { run, logs, tallies } = source;
  return tallies.changes.flatMap((change) => {
    const { node, key, at, event, now } = change;
    const committed = logs.extents.at(node, run.eventAt(at))?.committed ?? 0;
    return now && Number(key) > committed ? [{ ...change, now, entry: logs.entries.at(node, event, key) }] : [];
  });
}

const cannotCommit = (source: Source, node: number, tally: Tally, entry: string) =>
  `${nameOf(source.run, node)} counts ${counted(tally)}: cannot commit ${entry}`;

function counts(source: Source): Told[] {
  const { run, tallies } = source;
  const isFirst = once();
  const news = open(source).filter(({ at, node, key, event, now, entry }) => {
    return tallies.at(node, run.eventAt(at), key) === now && !isSettled(source, Number(key), event, entry);
  });
  // One reply may count for several entries. The last of them stands for all.
  const latest = [...Map.groupBy(news, ({ node, at }) => `${node} ${at}`).values()].flatMap((same) =>
    same.toSorted((a, b) => Number(a.key) - Number(b.key)).slice(-1),
  );
  return latest.flatMap(({ at, node, key, before, now, entry: own }) => {
    const [name, entry, epoch] = [nameOf(run, node), entryName(source, Number(key), own), run.status(node, at)?.epoch];
    const topic = `${key} ${epoch} ${own?.label} ${now.unit}`;
    if (before && before.unit !== now.unit) {
      const text = `${name} has ${counted(completed(before))} for ${entry}, and now collects ${now.unit}`;
      return isFirst(topic) ? [{ ...told(at, node, MAJOR, text), reached: completed(before) }] : [];
    }
    if (now.count < now.needed) {
      // More copies of an old entry would not commit it either.
      if ((own?.term ?? Infinity) < (epoch ?? 0)) return [];
      const isNews = now.count > Math.max(before?.count ?? 0, 1) && isFirst(`${topic} ${now.count}`);
      return isNews ? [told(at, node, DETAIL, `${cannotCommit(source, node, now, entry)} yet`)] : [];
    }
    if ((own?.term ?? Infinity) >= (epoch ?? 0) || !isFirst(`${topic} old`)) return [];
    const word = run.document.epoch;
    const reason = `it is from ${word} ${own?.term}, and ${name} leads ${word} ${epoch}`;
    return [told(at, node, MAJOR, `${counted(now)}, but ${name} does not commit ${entry}: ${reason}`)];
  });
}

/** The first entry of each leader that lacks a quorum for long. */
function stuck(source: Source): Told[] {
  const { run, tallies } = source;
  const isFirst = once();
  return open(source).flatMap(({ at, node, key, event, now, entry }) => {
    const later = at + STUCK_DELAYS * run.flights.usual;
    const lasts = later <= run.until && tallies.latest(node, run.eventAt(later), key)?.event === event;
    const isStuck = now.count < now.needed && lasts && isLeader(source, node, at) && run.life(node, later) === 'up';
    if (!isStuck || !isFirst(`${node} ${run.status(node, at)?.epoch}`)) return [];
    return [told(at, node, MAJOR, cannotCommit(source, node, now, entryName(source, Number(key), entry)))];
  });
}

function commits(source: Source): Told[] {
  const { run, logs, tallies } = source;
  const [steps, acts, isFirst] = [[] as Told[], [] as Act[], once()];
  const followsAll = isFollowed(source);
  for (const change of logs.extents.changes) {
    const { at, node, event, before, now } = change;
    if (!before || !now || now.committed <= before.committed || !isLive(source, change)) continue;
    const [index, epoch] = [now.committed, run.status(node, at)?.epoch ?? 0];
    const own = logs.entries.at(node, event, index);
    const [entry, identity] = [entryName(source, index, own), `${index} ${own?.label}`];
    const tally = tallies.at(node, event, index) ?? tallies.at(node, event - 1, index);
    if (!isFirst(identity) || isSettled(source, index, event - 1, own)) {
      const verb = (s: string) => (tally ? `also commit${s} ${entry}` : `learn${s} that ${entry} is committed`);
      if (followsAll)
        acts.push({
          at,
          node,
          topic: `${identity} ${Boolean(tally)}`,
          say: (names, s) => `${names} ${verb(s)}`,
          rank: DETAIL,
        });
      continue;
    }
    const isOld = isLeader(source, node, at) && (own?.term ?? Infinity) < epoch;
    if (!followsAll && !(isLeader(source, node, at) && isFirst(`leader ${node} ${epoch} ${isOld}`))) continue;
    const reached = tally && completed(tally);
    const age = isOld ? `, which is from the earlier ${run.document.epoch} ${own?.term}` : '';
    const rest = index > before.committed + 1 ? ', and all entries before it' : '';
    const text = `${reached ? `${counted(reached)}: ` : ''}${nameOf(run, node)} commits ${entry}${age}${rest}`;
    steps.push({ ...told(at, node, MAJOR, text), reached });
  }
  return [...steps, ...together(run, acts, run.flights.usual * 2)];
}

/** One step for the first entry that a node loses in one event. */
function overwrites(source: Source): Told[] {
  const { run, logs } = source;
  const isFirst = once();
  const acts = logs.entries.changes.flatMap(({ at, node, key, event, before, now }): Act[] => {
    if (!before || !isReplaced(source, before, now) || !isFirst(`${node} ${event}`)) return [];
    const index = Number(key);
    const wasCommitted = wasSettled(source, index, event - 1, before);
    const age = before.label === now?.label ? ` from ${run.document.epoch} ${before.term}` : '';
    const old = `${wasCommitted ? 'the committed' : 'the uncommitted'} ${entryName(source, index, before)}${age}`;
    const origin = now?.term == null ? '' : ` from ${run.document.epoch} ${now.term}`;
    const say = (names: string, s: string) => {
      if (isStart(source, node, event)) return `${names} start${s} without ${old}`;
      return now ? `${names} overwrite${s} ${old} with ${now.label}${origin}` : `${names} discard${s} ${old}`;
    };
    const topic = `${say('', '')} ${Math.floor(at / run.flights.usual / 8)}`;
    return [{ at, node, topic, say, rank: KEY }];
  });
  return together(run, acts, run.flights.usual * 8);
}
