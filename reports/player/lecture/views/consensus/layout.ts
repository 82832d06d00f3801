// The positions of the ring of servers, the clients beside it, and the grid of logs.

import { isSandbox } from '../../endless.ts';
import { clamp, distance, isWide } from '../../geometry.ts';
import { arrange, askedNode, isViewers, nearest, nodePeers, RING_MAX } from '../../places.ts';
import type { Operation, Run } from '../../run.ts';
import type { Box, Frame, Point } from '../../view.ts';

export interface Layout {
  cluster: Box;
  /** The part of `cluster` that has the servers. */
  ring: Box;
  grid: Box;
  at: Map<number, Point>;
  radius: number;
  clients: number[];
  /** The nodes without a log, as peers. */
  minor: number[];
  /** The servers on the ring, and the spare ones in a row below the grid, as nodes. */
  servers: number[];
  spares: number[];
  /** Whether there is room for a second line below each server and for the unit of a tally. */
  isRoomy: boolean;
}

/** More clients than this are background load, which would hide the protocol. */
const CLIENTS_MAX = 4;

/** The most spare servers that fit in their row. More stay on the ring. */
const SPARES_MAX = 4;

/** In an endless run, a client leaves this many usual message delays after its last operation. */
const STAY_DELAYS = 100;

/** The time during which a client has a seat. */
interface Visit {
  peer: number;
  from: number;
  /** The end of its last operation. */
  until: number;
}

const visitsByRun = new WeakMap<Run, Visit[]>();

/** The scenario's clients are there from the start, and each of the viewer's from its request on. */
function visitsOf(run: Run): Visit[] {
  const visit = ([peer, operations]: [number, Operation[]]) => ({
    peer,
    from: isViewers(run, peer) ? (operations[0]?.from ?? 0) : -1,
    until: isViewers(run, peer) || isSandbox(run) ? (operations.at(-1)?.left ?? 0) : Infinity,
  });
  const visits =
    visitsByRun.get(run) ??
    [...Map.groupBy(run.operations, ({ client }) => client)]
      .filter(([peer]) => peer < 0)
      .map(visit)
      .sort((a, b) => a.from - b.from || b.peer - a.peer);
  visitsByRun.set(run, visits);
  return visits;
}

/** All of a few clients. Of many, those of the viewer's requests and of the violation. */
function shownVisits({ run, time, isRevealed }: Frame): Visit[] {
  const all = visitsOf(run).filter(({ from }) => from <= time);
  if (all.filter(({ peer }) => !isViewers(run, peer)).length <= CLIENTS_MAX) return all;
  const witnesses = isRevealed ? run.document.checks.flatMap(({ operations }) => operations.slice(0, CLIENTS_MAX)) : [];
  return all.filter(
    ({ peer }) => isViewers(run, peer) || witnesses.some((place) => run.operationAt.get(place)?.client === peer),
  );
}

/** Each client takes the free seat nearest to its server and keeps it. Without one, it replaces the client that is done first. */
function seated(frame: Frame, seats: Point[], at: Map<number, Point>): Map<number, Point> {
  const { run, time } = frame;
  const stay = isSandbox(run) ? STAY_DELAYS * run.flights.usual : Infinity;
  const taken = new Map<Point, Visit>();
  for (const visit of shownVisits(frame)) {
    const home = at.get(askedNode(run, visit.peer, -1)) ?? { x: 0, y: 0 };
    const done = (seat: Point) => taken.get(seat)?.until ?? 0;
    const free = seats.filter((seat) => !taken.has(seat) || done(seat) + stay < visit.from);
    // Each server of a program has a client, so some links cross the ring. They must not seem to end at another server.
    const others = run.document.is_external ? [...at.values()].filter((point) => point !== home) : [];
    const isHidden = (seat: Point) =>
      others.some((point) => distance(seat, point) + distance(point, home) < distance(seat, home) + frame.em);
    const [seat] =
      free.length > 0
        ? free.sort((a, b) => Number(isHidden(a)) - Number(isHidden(b)) || distance(a, home) - distance(b, home))
        : seats.toSorted((a, b) => done(a) - done(b));
    if (seat) taken.set(seat, visit);
  }
  return new Map([...taken].filter(([, { until }]) => time <= until + stay).map(([seat, { peer }]) => [peer, seat]));
}

/** The height of the ring above the grid, in em. */
const RING_HEIGHT = 18;

/** The height in em of a narrow picture whose grid has a row for each of up to nine servers. */
export const heightOf = (servers: number, spares: number) =>
  RING_HEIGHT + 1.5 * Math.min(servers, 9) + 5.6 + (spares > 0 ? 2 : 0);

export function layoutOf(frame: Frame, members: number[], unused: number[]): Layout {
  const { run, box, em } = frame;
  const spares = unused.length <= SPARES_MAX && run.nodes <= RING_MAX ? unused : [];
  const servers = members.filter((node) => !spares.includes(node));
  const share = isWide(box)
    ? box.width * 0.58
    : Math.max(Math.min(RING_HEIGHT * em, box.height * 0.6), box.height * 0.5);
  const cluster = isWide(box) ? { ...box, width: share } : { ...box, height: share };
  const grid = isWide(box)
    ? { ...box, x: box.x + share + em, width: box.width - share - em }
    : { ...box, y: box.y + share, height: box.height - share };
  if (spares.length > 0) grid.height -= 2 * em;
  const shared = { cluster, grid, servers, spares };
  if (run.nodes > RING_MAX)
    return { ...shared, ring: cluster, ...arrange(run, [], cluster, em), clients: [], minor: [], isRoomy: false };
  // Nodes without a log, such as client libraries, stand in for the clients.
  const helpers = nodePeers(run).filter((peer) => !members.includes(peer - 1));
  const { ring, seats } = helpers.length > 0 ? column(cluster, helpers.length, em) : margin(run, cluster, em);
  const isRoomy = ring.height > 24 * em && ring.width > 26 * em;
  const { at, radius } = circle(servers, ring, em, isRoomy);
  const clients = seated(frame, helpers.length > 0 ? [] : seats, at);
  for (const [peer, seat] of clients) at.set(peer, seat);
  for (const [row, peer] of helpers.entries()) at.set(peer, seats[row] ?? cluster);
  const pitch = Math.min(4.4 * em, (grid.width - 6.2 * em) / spares.length);
  for (const [seat, node] of spares.entries())
    at.set(node + 1, { x: grid.x + 7 * em + pitch * seat, y: grid.y + grid.height + 1.1 * em });
  return { ...shared, ring, at, radius, clients: [...clients.keys()], minor: helpers, isRoomy };
}

/** Makes room for the nodes without a log: a narrow column to the left of the ring, below a heading. */
function column(cluster: Box, count: number, em: number) {
  const [margin, gap] = [5.6 * em, Math.min((cluster.height - 2.4 * em) / count, 3.2 * em)];
  const seats = Array.from({ length: count }, (_, row) => ({
    x: cluster.x + margin / 2,
    y: cluster.y + 2.2 * em + gap * row,
  }));
  return { ring: { ...cluster, x: cluster.x + margin, width: cluster.width - margin }, seats };
}

/** Makes room for the clients: a row above a narrow ring, or else a column to its left. No request changes the room. */
function margin(run: Run, cluster: Box, em: number): { ring: Box; seats: Point[] } {
  const own = run.document.clients.filter((_, client) => !isViewers(run, -client - 1)).length;
  if (own === 0) return { ring: cluster, seats: [] };
  const least = own > CLIENTS_MAX ? CLIENTS_MAX : own + 1;
  if (least <= 3 && cluster.height > cluster.width * 1.1) {
    const seats = [0, 0.5, 1].map((share) => ({
      x: cluster.x + 3 * em + (cluster.width - 6 * em) * share,
      y: cluster.y + 1.2 * em,
    }));
    return { ring: { ...cluster, y: cluster.y + 4 * em, height: cluster.height - 4 * em }, seats };
  }
  const [width, height] = [Math.min(5.4 * em, cluster.width * 0.3), cluster.height - 4.8 * em];
  const count = Math.max(least, Math.min(Math.floor(height / (4.6 * em)) + 1, 6));
  const seats = Array.from({ length: count }, (_, row) => ({
    x: cluster.x + width / 2,
    y: cluster.y + 1.4 * em + (height * row) / (count - 1),
  }));
  return { ring: { ...cluster, x: cluster.x + width, width: cluster.width - width }, seats };
}

/** Each server has a tally above it and its notes below it. */
function circle(members: number[], box: Box, em: number, isRoomy: boolean) {
  const count = members.length;
  const start = count === 2 ? Math.PI : count === 4 ? -0.75 * Math.PI : -Math.PI / 2;
  const angles = members.map((_, seat) => start + (2 * Math.PI * seat) / count);
  const [top, bottom] = [Math.min(...angles.map(Math.sin)), Math.max(...angles.map(Math.sin))];
  const reach = Math.max(0.01, ...angles.map((angle) => Math.abs(Math.cos(angle))));
  const largest = clamp(Math.min(box.width, box.height) / (count > 7 ? 17 : 12.5), em, 2.4 * em);
  const [above, below] = [largest + 2 * em, largest + (isRoomy ? 2.6 : 1.6) * em];
  const height = Math.max(box.height - above - below, em);
  const rx = Math.min((box.width / 2 - Math.max(largest + em, 3.4 * em)) / reach, height * 0.8);
  const ry = Math.min(height / Math.max(bottom - top, 1), rx * 1.3);
  const points = angles.map((angle) => ({
    x: box.x + box.width / 2 + (count > 1 ? Math.cos(angle) * rx : 0),
    y: box.y + above + height / 2 + (Math.sin(angle) - (top + bottom) / 2) * ry,
  }));
  const at = new Map(points.map((point, seat) => [(members[seat] ?? 0) + 1, point]));
  return { at, radius: Math.min(largest, nearest(points) / 2.8) };
}
