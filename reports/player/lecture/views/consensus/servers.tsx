// The ring of servers, with election timers, tallies, liars, and messages that say no or lie.

import { IS } from '../../../src/kinds.js';
import { Cluster, DETACHED_RADIUS } from '../../cluster.tsx';
import { clamp } from '../../geometry.ts';
import { cutLinks } from '../../links.tsx';
import { messageName } from '../../messages.tsx';
import { askedNode, nearest, RING_MAX } from '../../places.ts';
import type { Flight } from '../../run.ts';
import { fitted, textWidth } from '../../text.ts';
import type { Box, Frame } from '../../view.ts';
import type { Tally } from './facts.ts';
import type { Layout } from './layout.ts';
import { configurationAt, plannedAt, type Seat, seatIn } from './membership.ts';
import { counted, nameOf, type Source, type Told } from './story.ts';

/** The most voters whose tally has a dot for each. */
const DOTS_MAX = 9;
const DOT_PITCH = 0.72;
/** How many events after a refusal its reply is looked for. */
const REPLY_WITHIN = 200;
const LIE = 'a lie';

/** The parts of the ring that hold for the whole run. */
export interface Marks {
  /** The steps that complete a tally. */
  completions: Told[];
  /** Words to add to the names of messages, by the event that sent them. */
  remarks: Map<number, string>;
}

export function marksOf(source: Source, steps: Told[]): Marks {
  return { completions: steps.filter(({ reached }) => reached), remarks: remarksOf(source) };
}

function remarksOf({ run, refusals, lies }: Source): Map<number, string> {
  const { what, who, peer, word, count } = run.events;
  const remarks = new Map<number, string>();
  for (const { node, event, now } of refusals.changes) {
    if (!now || what[event] !== IS.message) continue;
    for (let next = event + 1; next < Math.min(event + REPLY_WITHIN, count); next += 1) {
      if (who[next] !== node + 1 || peer[next] !== now.sender + 1) continue;
      const request = run.requestKinds.get(run.texts[word[next] ?? 0] ?? '');
      if (what[next] === IS.send && request === run.texts[word[event] ?? 0]) remarks.set(next, 'no');
      break;
    }
  }
  for (const { key, event, now } of lies.changes) {
    for (let next = event + 1; now && run.stepOf(next) === event; next += 1) {
      if (what[next] === IS.send && peer[next] === Number(key) + 1) remarks.set(next, LIE);
    }
  }
  return remarks;
}

interface Props {
  frame: Frame;
  source: Source;
  marks: Marks;
  layout: Layout;
}

export function Servers({ frame, source, marks, layout }: Props) {
  const { run, time, event, em } = frame;
  const { servers: members, spares } = layout;
  // The messages of the server at the top leave through the space below it, so its note goes beside it.
  const top = members.length % 2 === 1 && members.length <= 7 && run.nodes <= RING_MAX ? members[0] : undefined;
  const configuration = event < 0 ? undefined : configurationAt(source, event);
  const isOut = (node: number) => seatIn(configuration, node) === 'not a member' && run.status(node, time)?.rank !== 2;
  const notes = (node: number) => notesOf(frame, source, node, layout, seatIn(configuration, node));
  const look = (node: number) => ({
    note: node === top || !members.includes(node) ? '' : notes(node).join('\n'),
    state: fullState(frame, source, node, seatIn(configuration, node), counters),
    ...(members.includes(node) && !isOut(node) ? {} : { fill: 'var(--paper)', ink: 'var(--muted)' }),
  });
  const beside = top === undefined || (run.life(top, time) ?? 'up') !== 'up' ? [] : notes(top);
  const { x = 0, y = 0 } = layout.at.get((top ?? 0) + 1) ?? {};
  const aside = {
    x: x + layout.radius + 0.6 * em,
    y: y - (beside.length + 0.2) * em * 0.7,
    height: beside.length * em,
  };
  const width = Math.min(layout.cluster.x + layout.cluster.width - aside.x, 14 * em);
  const counters = countersOf({ frame, source, marks, layout });
  const decorate = (node: number, radius: number) => {
    if (run.life(node, time) === 'down' || spares.includes(node)) return null;
    return (
      <g class="c-marks">
        {source.timers.arc(frame, node, radius)}
        {isLiar(frame, source, node) && <Liar radius={radius} em={em} />}
      </g>
    );
  };
  const isAlarming = ({ sent }: Flight) => marks.remarks.get(sent) === LIE;
  const message = (flight: Flight) => {
    const remark = marks.remarks.get(flight.sent);
    return `${messageName(run, flight)}${remark ? `: ${remark}` : ''}`;
  };
  const { cluster, at, radius, clients, minor } = layout;
  const detached = spares.map((node) => node + 1);
  const place = (peer: number) => at.get(peer) ?? cluster;
  const reserved = [layout.grid, { ...aside, width }, ...counters.map(({ box }) => box)];
  const links = linksOf(
    frame,
    members.filter((node) => !isOut(node)),
    clients,
  );
  return (
    <>
      <Cluster
        frame={frame}
        box={cluster}
        {...{ place, radius, clients, minor, detached, links }}
        {...{ look, decorate, message, isAlarming, reserved }}
      />
      <Headings layout={layout} em={em} />
      {beside.map((line, row) => (
        <text key={line} class="c-aside" x={aside.x} y={aside.y + (row + 0.5) * em} font-size={0.85 * em}>
          {fitted(line, 0.78 * em, width)}
        </text>
      ))}
      {counters.map((counter, index) => (
        <Count key={index} counter={counter} em={em} />
      ))}
    </>
  );
}

/** The headings of the small nodes. */
function Headings({ layout: { at, cluster, grid, minor, spares }, em }: { layout: Layout; em: number }) {
  const [helper, spare] = [at.get(minor[0] ?? 0), at.get((spares[0] ?? -1) + 1)];
  return (
    <g class="c-note" font-size={0.85 * em}>
      {helper && (
        <text x={helper.x} y={cluster.y + 0.7 * em} text-anchor="middle">
          not replicas
        </text>
      )}
      {spare && (
        <text x={grid.x} y={spare.y} dominant-baseline="central">
          spare servers
        </text>
      )}
    </g>
  );
}

function countersOf({ frame, source, marks, layout }: Props): Counter[] {
  const { run, time, em } = frame;
  const members = layout.servers;
  const configuration = configurationAt(source, frame.event);
  return members.flatMap((node) => {
    if (seatIn(configuration, node) === 'not a member' && run.status(node, time)?.rank !== 2) return [];
    const tally = run.life(node, time) === 'down' ? undefined : tallyOf(frame, source, marks, node);
    const hasRoom = run.nodes <= RING_MAX && (members.length <= DOTS_MAX || (run.status(node, time)?.rank ?? 0) > 0);
    return tally && hasRoom
      ? [
          {
            ...counterOf(tally, layout, node, em),
            isReached: marks.completions.some(({ reached }) => reached === tally),
          },
        ]
      : [];
  });
}

/** Only members have links, apart from links that are cut. Undefined leaves the choice to the cluster. */
function linksOf({ run, time }: Frame, nodes: number[], clients: number[]): [number, number][] | undefined {
  if (nodes.length === run.nodes || nodes.length > DOTS_MAX) return undefined;
  const mesh = nodes.flatMap((a, seat) => nodes.slice(0, seat).map((b) => [b + 1, a + 1]));
  const asking = clients.map((client) => [client, askedNode(run, client, time)]);
  const all = [...asking, ...mesh, ...cutLinks(run, time)].map((ends): [number, number] => [
    Math.min(...ends),
    Math.max(...ends),
  ]);
  return [...new Map(all.map((ends) => [String(ends), ends])).values()];
}

/** A button beside each server, which adds it to the cluster or removes it. */
export function Signs({ frame: { time, em }, source, layout }: Omit<Props, 'marks'>) {
  const { members, pending } = plannedAt(source, time);
  const [size, arm] = [Math.max(0.6 * em, 9), 0.3 * em];
  return source.logs.members.map((node) => {
    const { x, y } = layout.at.get(node + 1) ?? layout.ring;
    const isSpare = layout.spares.includes(node);
    const side = isSpare || x > layout.ring.x + layout.ring.width / 2 + 1 ? 1 : -1;
    return (
      <g
        key={node}
        data-move={node}
        class={pending.has(node) ? 'c-sign c-pending' : 'c-sign'}
        transform={`translate(${x + side * ((isSpare ? DETACHED_RADIUS * em : layout.radius) + size + 0.3 * em)} ${y})`}
      >
        <circle r={size} />
        <path d={`M${-arm} 0H${arm}${members.has(node) ? '' : `M0 ${-arm}V${arm}`}`} />
      </g>
    );
  });
}

/** A server's role and term, or else its seat if it has no vote; and its vote while the election is open. */
function standingOf({ run, time, event }: Frame, { votes }: Source, node: number, seat: Seat) {
  const [vote, status] = [votes.at(node, event), run.status(node, time)];
  if (seat !== 'voter' && status?.rank !== 2) return { parts: [seat], choice: '' };
  // A node need not report its role again when it only votes in a later epoch.
  const epoch = Math.max(status?.epoch ?? 0, vote?.term ?? 0);
  const parts = [status?.role ?? '', epoch > 0 ? `${run.document.epoch} ${epoch}` : ''].filter(Boolean);
  const isOpen = vote && vote.candidate !== node && run.status(vote.candidate, time)?.rank === 1;
  return { parts, choice: isOpen ? `voted for ${nameOf(run, vote.candidate)}` : '' };
}

/** All that the ring tells of a node, for its accessible name. */
function fullState(frame: Frame, source: Source, node: number, seat: Seat, counters: Counter[]): string {
  if (!source.logs.members.includes(node)) return 'not a replica';
  const { parts, choice } = standingOf(frame, source, node, seat);
  const tallies = counters.filter((own) => own.node === node).map(({ tally }) => counted(tally));
  return [...parts, choice, ...tallies, isLiar(frame, source, node) ? 'liar' : ''].join('\n');
}

/** As much of a server's standing as has room below it. */
function notesOf(frame: Frame, source: Source, node: number, { isRoomy, at, servers }: Layout, seat: Seat): string[] {
  const { run, time, em } = frame;
  const { parts, choice } = standingOf(frame, source, node, seat);
  const [role, status] = [parts.join(', '), run.status(node, time)];
  const apart = run.nodes > RING_MAX ? 0 : nearest(servers.flatMap((server) => at.get(server + 1) ?? []));
  if (seat !== 'voter' && status?.rank !== 2)
    return seat === 'learner' || textWidth(seat, 0.8 * em) <= apart * 0.95 ? [seat] : ['out'];
  if (textWidth(role, 0.8 * em) > apart * 0.95) {
    if (isRoomy && apart > 5.5 * em) return parts;
    // The colour of a node tells its role, too.
    return status?.rank ? parts.slice(0, 1) : apart > 5.5 * em ? parts.slice(-1) : [];
  }
  return choice && isRoomy ? [role, choice] : [role];
}

export function isLiar({ run, time, event }: Frame, { liars }: Source, node: number): boolean {
  return Boolean(liars.at(node, event)) || run.troubles(node, time).some(({ fault }) => fault === 'Lie');
}

/** The tally that a node has just completed, or else that of its election or its first uncommitted entries. */
function tallyOf({ run, time, event }: Frame, { tallies, logs }: Source, marks: Marks, node: number) {
  const done = marks.completions.findLast(({ at, who }) => at <= time && who[0] === node + 1);
  if (done?.at === time) return done.reached;
  const { committed = 0, last = 0 } = logs.extents.at(node, event) ?? {};
  const waiting = [1, 2, 3, 4].flatMap(
    (ahead) => (committed + ahead <= last && tallies.at(node, event, committed + ahead)) || [],
  );
  const open = tallies.at(node, event) ?? waiting.find(({ count, needed }) => count < needed) ?? waiting.at(-1);
  return open ?? (done && time - done.at < run.flights.usual ? done.reached : undefined);
}

function Liar({ radius, em }: { radius: number; em: number }) {
  return (
    <g class="c-liar" transform={`translate(${-0.85 * em} ${radius * 0.85})`}>
      <rect x={-0.3 * em} y={-0.6 * em} width={2.3 * em} height={1.2 * em} rx={0.3 * em} />
      <text x={0.85 * em} font-size={0.85 * em}>
        liar
      </text>
    </g>
  );
}

/** A tally as a row of dots and a text, above its node. */
interface Counter {
  node: number;
  tally: Tally;
  dots: number;
  text: string;
  box: Box;
  /** Whether the tally has just had its effect. Enough copies of an old entry have none. */
  isReached?: boolean;
}

function counterOf(tally: Tally, { at, radius, ring, isRoomy }: Layout, node: number, em: number): Counter {
  const text = isRoomy ? counted(tally) : `${tally.count} of ${tally.of}`;
  const dots = tally.of <= DOTS_MAX ? tally.of : 0;
  const width = (dots * DOT_PITCH + 1.1) * em + textWidth(text, 0.85 * em);
  const centre = at.get(node + 1) ?? ring;
  const x = clamp(centre.x - width / 2, ring.x, ring.x + ring.width - width);
  return { node, tally, dots, text, box: { x, y: centre.y - radius - 1.9 * em, width, height: 1.4 * em } };
}

/** A stroke follows the last dot that is needed. */
function Count({ counter: { tally, dots, text, box, isReached }, em }: { counter: Counter; em: number }) {
  const x = (dot: number) => (0.7 + dot * DOT_PITCH) * em;
  return (
    <g
      class={`c-marks c-tally${isReached ? ' c-reached' : ''}`}
      transform={`translate(${box.x} ${box.y + box.height / 2})`}
    >
      <rect y={-box.height / 2} width={box.width} height={box.height} rx={box.height / 2} />
      {Array.from({ length: dots }, (_, dot) => (
        <circle key={dot} class={dot < tally.count ? 'c-given' : ''} cx={x(dot)} r={0.24 * em} />
      ))}
      {tally.needed < dots && <path d={`M${x(tally.needed - 0.5)} ${-0.5 * em}v${em}`} />}
      <text x={x(dots) - 0.15 * em} font-size={0.85 * em}>
        {text}
      </text>
    </g>
  );
}
