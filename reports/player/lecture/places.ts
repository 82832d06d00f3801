// The default positions in a cluster: nodes on a ring, or in rows if they are many, and clients beside them.

import { IS } from '../src/kinds.js';
import { after } from '../src/time.js';
import { clamp, distance } from './geometry.ts';
import type { Run } from './run.ts';
import type { Box, Point } from './view.ts';

/** The most nodes on a ring. */
export const RING_MAX = 24;
/** The most clients that have a name and a label. */
export const NAMED_CLIENTS_MAX = 8;

/** How much a cluster holds. */
interface Density {
  /** The most nodes on a ring. */
  ringMax: number;
  /** The most clients that are drawn, and the most that get room for their notes. */
  clientsMax: number;
  notedClientsMax: number;
  /** Whether the ring stretches to the whole width of its box. */
  isStretched: boolean;
}

const SPACIOUS: Density = { ringMax: RING_MAX, clientsMax: 40, notedClientsMax: NAMED_CLIENTS_MAX, isStretched: false };
/** For the debugger's stage, which is low and wide. */
export const DETAILED: Density = { ringMax: 40, clientsMax: 60, notedClientsMax: 16, isStretched: true };

export interface Places {
  at: Map<number, Point>;
  radius: number;
}

const attemptsByRun = new WeakMap<Run, Map<number, number[]>>();

/** The events at which each client sends a request. */
function attempts(run: Run): Map<number, number[]> {
  const { what, who } = run.events;
  const all =
    attemptsByRun.get(run) ?? Map.groupBy(what.keys(), (event) => (what[event] === IS.attempt ? (who[event] ?? 0) : 0));
  all.delete(0);
  attemptsByRun.set(run, all);
  return all;
}

/** The node of a client's latest request, as a peer. Before the first request, it is the node of that one. */
export function askedNode(run: Run, client: number, time: number): number {
  const events = attempts(run).get(client) ?? [];
  return run.events.peer[events[Math.max(after(events, run.eventAt(time)) - 1, 0)] ?? -1] ?? 0;
}

/** The clients that a cluster shows by default. */
export function activeClients(run: Run, { clientsMax, ringMax } = SPACIOUS): number[] {
  const clients = [...attempts(run).keys()].sort((a, b) => b - a);
  return clients.length <= clientsMax && run.nodes <= ringMax ? clients : [];
}

/** Whether a client exists for one of the viewer's requests. These come after the scenario's own. */
export function isViewers({ document: { added = [], clients } }: Run, client: number): boolean {
  return -client > clients.length - added.filter(({ list }) => list === 'requests').length;
}

export const nodePeers = (run: Run) => Array.from({ length: run.nodes }, (_, node) => node + 1);

export const ownPeers = (run: Run) => nodePeers(run).slice(0, run.ownNodes);
export const managedPeers = (run: Run) => nodePeers(run).slice(run.ownNodes);

/** Whether clients get no room for their notes. */
export const isCrowded = (clients: number[], box: Box, em: number, density: Density) =>
  clients.length > density.notedClientsMax || (density.isStretched && box.width < 36 * em);

/** Places all nodes and `clients` in a box. */
export function arrange(run: Run, clients: number[], box: Box, em: number, density = SPACIOUS): Places {
  if (run.nodes > density.ringMax) return rows(run, box);
  const isWide = box.width > box.height * 1.2;
  // The viewer's clients take the free seats, so that a request moves nobody.
  const residents = clients.filter((client) => !isViewers(run, client));
  const isEmpty = clients.length === 0 && (run.document.clients.length === 0 || attempts(run).size > 0);
  const margin = isEmpty ? 0 : em * (isCrowded(residents, box, em, density) ? 2 : isWide ? 8 : 4.6);
  const [dx, dy] = isWide ? [Math.min(margin, box.width / 5), 0] : [0, Math.min(margin, box.height / 5)];
  const inner = { x: box.x + dx, y: box.y + dy, width: box.width - 2 * dx, height: box.height - 2 * dy };
  const places = density.isStretched ? stretchedRing(run, inner, em) : ring(run, inner, em);
  const [across, along] = isWide ? (['x', 'y'] as const) : (['y', 'x'] as const);
  const centre = { x: box.x + box.width / 2, y: box.y + box.height / 2 };
  const home = (client: number) => places.at.get(askedNode(run, client, -1)) ?? centre;
  const sorted = residents.toSorted((a, b) => home(a)[across] - home(b)[across]);
  // Each client is on the side of its node, unless that side is full.
  const near = sorted.filter((client) => home(client)[across] <= centre[across] + 1).length;
  const capacity = Math.max(isWide ? 4 : 3, Math.ceil(sorted.length / 2));
  const split = clamp(near, sorted.length - capacity, capacity);
  const reach = Math.max(...[...places.at.values()].map((point) => Math.abs(point[across] - centre[across])));
  const limit = isWide ? (box.width - dx) / 2 : (box.height - dy) / 2;
  const offset = Math.min(limit, reach + places.radius + (isWide ? 10 : 6) * em);
  const [start, length, room] = isWide ? [box.y - dx / 8, box.height, 5.5 * em] : [box.x, box.width, 8.5 * em];
  const seatAt = (side: number, position = 0) => {
    const out = centre[across] + offset * (2 * side - 1) - dy / 4;
    return isWide ? { x: out, y: position } : { x: position, y: out };
  };
  [sorted.slice(0, split), sorted.slice(split)].forEach((side, index) => {
    side.sort((a, b) => home(a)[along] - home(b)[along] || b - a);
    const seats = spread(
      side.map((client) => home(client)[along]),
      start,
      length,
      room,
    );
    for (const [seat, client] of side.entries()) places.at.set(client, seatAt(index, seats[seat]));
  });
  const positions = Array.from({ length: 25 }, (_, step) => start + room / 2 + ((length - room) * step) / 24);
  const free = positions.flatMap((position) => [seatAt(0, position), seatAt(1, position)]);
  for (const guest of clients.filter((client) => isViewers(run, client))) {
    const taken = clients.flatMap((client) => places.at.get(client) ?? []);
    const cost = (seat: Point) =>
      distance(seat, home(guest)) - 30 * Math.min(room, ...taken.map((own) => distance(seat, own)));
    places.at.set(
      guest,
      free.reduce((best, seat) => (cost(seat) < cost(best) ? seat : best)),
    );
  }
  return places;
}

/** Moves sorted positions apart until each has `room`, within a length from `start`. */
function spread(wanted: number[], start: number, length: number, room: number): number[] {
  const gap = Math.min(room, length / wanted.length);
  const seats: number[] = [];
  wanted.forEach((position, seat) => {
    // Equal wishes share their position as a centre.
    const centred = position + gap * (seat - (wanted.indexOf(position) + wanted.lastIndexOf(position)) / 2);
    const last = start + length - gap * (wanted.length - seat - 0.5);
    seats.push(clamp(centred, (seats.at(-1) ?? start - gap / 2) + gap, last));
  });
  return seats;
}

const orders = new Map<string, number[]>();

/** The nodes in their seats: zones together, and the sides of the first partition. A change of the run moves none. */
export function ringOrder(run: Run): number[] {
  const { scenario, nodes, faults } = run.document;
  const key = `${run.nodes} ${scenario}`;
  const known = orders.get(key);
  if (known) return known;
  const zone = (peer: number) => nodes[peer - 1]?.place ?? '';
  const peers = nodePeers(run).sort((a, b) => zone(a).localeCompare(zone(b)) || a - b);
  const sides = faults.find(({ groups }) => groups.length > 1 && groups.flat().length >= run.ownNodes)?.groups ?? [];
  const side = (peer = 0) => sides.findIndex((group) => group.includes(peer));
  const borders = peers.filter((peer, seat) => side(peer) !== side(peers.at(seat - 1))).length;

  const order = borders > sides.length ? [...Map.groupBy(peers, (peer) => side(peer)).values()].flat() : peers;
  orders.set(key, order);
  return order;
}

function ring(run: Run, box: Box, em: number): Places {
  const peers = ringOrder(run);
  const count = peers.length;
  const start = count === 2 ? Math.PI : count === 4 ? -0.75 * Math.PI : -Math.PI / 2;
  const unit = peers.map((_, seat) => start + (2 * Math.PI * seat) / count).map((a) => [Math.cos(a), Math.sin(a)]);
  const ys = unit.map(([, y = 0]) => y);
  const [top, bottom] = [Math.min(...ys), Math.max(...ys)];
  const largest = clamp(Math.min(box.width, box.height) / (count > 7 ? 13 : 8.5), em, 2.6 * em);
  // A node has a note below it, and a ring around it when it acts.
  const height = Math.max(box.height - 2 * largest - 2.6 * em, em);
  const width = Math.max(box.width - 2 * Math.max(largest + em / 2, 3.2 * em), em);
  const rx = Math.min(width / 2, height * 0.8);
  const ry = Math.min(height / Math.max(bottom - top, 1), rx * 1.4);
  const points = unit.map(([x = 0, y = 0]) => ({
    x: box.x + box.width / 2 + (count > 1 ? x * rx : 0),
    y: box.y + box.height / 2 - 0.6 * em + (y - (top + bottom) / 2) * ry,
  }));
  const radius = Math.min(largest, nearest(points) / 2.8);
  return { at: new Map(points.map((point, seat) => [peers[seat] ?? 0, point])), radius };
}

/** An ellipse that fills the box, with equal distances along it from the top on. */
function stretchedRing(run: Run, box: Box, em: number): Places {
  const largest = clamp(Math.min(box.height / 8.5, box.width / 13, (box.width + box.height) / run.nodes / 2.4), 11, 46);
  const [rx, ry] = [
    Math.max(box.width / 2 - largest - 1.6 * em, em),
    Math.max(box.height / 2 - largest - 1.6 * em, em),
  ];
  const curve = Array.from({ length: 721 }, (_, step) => ({
    x: box.x + box.width / 2 + rx * Math.sin((step * Math.PI) / 360),
    y: box.y + box.height / 2 - ry * Math.cos((step * Math.PI) / 360),
  }));
  let length = 0;
  const lengths = curve.map((point, step) => {
    length += distance(curve[step - 1] ?? point, point);
    return length;
  });
  const seat = (index: number) => curve[after(lengths, (length * index) / run.nodes) - 1] ?? box;
  const at = new Map(ringOrder(run).map((peer, index) => [peer, seat(index)]));
  const apart = nearest([...at.values()]);
  // Small nodes nearly touch, so that their names fit inside.
  return { at, radius: Math.min(largest, clamp(11, apart / 2.7, apart / 2.15)) };
}

function rows(run: Run, box: Box): Places {
  const columns = Math.ceil(Math.sqrt((run.nodes * box.width) / box.height));
  const [across, down] = [box.width / columns, box.height / Math.ceil(run.nodes / columns)];
  const point = (node: number) => ({
    x: box.x + across * ((node % columns) + 0.5),
    y: box.y + down * (Math.floor(node / columns) + 0.5),
  });
  return {
    at: new Map(ringOrder(run).map((peer, seat) => [peer, point(seat)])),
    radius: Math.min(across, down) * 0.33,
  };
}

/** The least distance between any two of some points. */
export function nearest(points: Point[]): number {
  const from = (a: Point, index: number) => Math.min(...points.slice(0, index).map((b) => distance(a, b)));
  return Math.min(...points.map(from));
}

/** The indexes of all nodes. */
export const allNodes = (run: Run) => Array.from({ length: run.nodes }, (_, node) => node);
