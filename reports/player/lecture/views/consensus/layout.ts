// The positions of the ring of servers, the clients beside it, and the grid of logs.

import { clamp } from '../../geometry.ts';
import {
  activeClients,
  arrange,
  askedNode,
  isViewers,
  NAMED_CLIENTS_MAX,
  nearest,
  nodePeers,
  RING_MAX,
} from '../../places.ts';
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
  /** Whether there is room for a second line below each server and for the unit of a tally. */
  isRoomy: boolean;
}

/** More clients than this are background load, which would hide the protocol. */
const CLIENTS_MAX = 4;

/** All of a few clients. Of many, those of the viewer's requests and of the violation. */
function clientsOf({ run, isRevealed }: Frame): number[] {
  const all = activeClients(run);
  if (all.filter((peer) => !isViewers(run, peer)).length <= CLIENTS_MAX) return all;
  const witnesses = isRevealed ? run.document.checks.flatMap(({ operations }) => operations.slice(0, CLIENTS_MAX)) : [];
  return all.filter(
    (peer) => isViewers(run, peer) || witnesses.some((place) => run.operationAt.get(place)?.client === peer),
  );
}

export function layoutOf(frame: Frame, members: number[]): Layout {
  const { run, box, em } = frame;
  const isWide = box.width > box.height * 1.15;
  const share = isWide ? box.width * 0.58 : box.height * 0.57;
  const cluster = isWide ? { ...box, width: share } : { ...box, height: share };
  const grid = isWide
    ? { ...box, x: box.x + share + em, width: box.width - share - em }
    : { ...box, y: box.y + share, height: box.height - share };
  if (run.nodes > RING_MAX)
    return { cluster, ring: cluster, grid, ...arrange(run, [], cluster, em), clients: [], minor: [], isRoomy: false };
  // Nodes without a log, such as client libraries, stand in for the clients.
  const helpers = nodePeers(run).filter((peer) => !members.includes(peer - 1));
  const clients = helpers.length > 0 ? [] : clientsOf(frame);
  const beside = [...helpers, ...clients];
  const { ring, seat } = (helpers.length > 0 ? column : margins)(cluster, beside.length, em);
  const isRoomy = ring.height > 26 * em && ring.width > 26 * em;
  const { at, radius } = circle(members, ring, em, isRoomy);
  const home = (peer: number) => at.get(askedNode(run, peer, 0))?.y ?? cluster.y;
  const seated = beside.toSorted((a, b) => home(a) - home(b));
  for (const [index, point] of seat(seated.map(home), radius).entries()) at.set(seated[index] ?? 0, point);
  return { cluster, ring, grid, at, radius, clients, minor: helpers, isRoomy };
}

/** Makes room for the nodes without a log: a narrow column to the left of the ring, below a heading. */
function column(cluster: Box, count: number, em: number) {
  const [margin, gap] = [5.6 * em, Math.min((cluster.height - 2.4 * em) / count, 3.2 * em)];
  const seat = (homes: number[]) =>
    homes.map((_, row) => ({ x: cluster.x + margin / 2, y: cluster.y + 2.2 * em + gap * row }));
  return { ring: { ...cluster, x: cluster.x + margin, width: cluster.width - margin }, seat };
}

/** Makes room for the clients: a row above a narrow ring, or else columns to its left. */
function margins(cluster: Box, count: number, em: number) {
  if (count > 0 && count <= 3 && cluster.height > cluster.width * 1.1) {
    const x = (index: number) => cluster.x + 3 * em + ((cluster.width - 6 * em) * index) / Math.max(count - 1, 1);
    const seat = (homes: number[]) => homes.map((_, index) => ({ x: x(index), y: cluster.y + 1.2 * em }));
    return { ring: { ...cluster, y: cluster.y + 4 * em, height: cluster.height - 4 * em }, seat };
  }
  const isNamed = count <= NAMED_CLIENTS_MAX;
  const columns = isNamed && count * 4.2 * em > cluster.height ? 2 : 1;
  const margin = count === 0 ? 0 : Math.min(em * (isNamed ? 5.4 * columns : 1.5), cluster.width * 0.3);
  /** Each client is level with its server, as far as the others leave room. */
  const seat = (homes: number[], radius: number) => {
    const [top, bottom] = [cluster.y + radius + em / 2, cluster.y + cluster.height - 3.4 * em];
    const gap = Math.min((bottom - top) / Math.max(count - 1, 1), 5.4 * em);
    let y = -Infinity;
    return homes.map((home, index) => {
      y = Math.min(Math.max(home, y + gap, top), bottom - gap * (count - 1 - index));
      return { x: cluster.x + (margin * ((index % columns) + 0.5)) / columns, y };
    });
  };
  return { ring: { ...cluster, x: cluster.x + margin, width: cluster.width - margin }, seat };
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
