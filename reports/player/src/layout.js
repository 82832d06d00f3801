// Where nodes and clients stand: nodes in a ring, or in rows if they are many; clients outside, beside whom they ask.

import { IS } from './kinds.js';
import { after } from './time.js';

/** The most nodes of a ring. */
export const RING_MAX = 40;
/** The most clients that are shown. */
const CLIENTS_MAX = 60;

/** The sides of the longest partition. */
function sides(run) {
  const length = (fault) => (fault.until ?? run.ended) - fault.at;
  const parted = run.document.faults.filter((fault) => fault.groups.length > 1);
  return parted.sort((a, b) => length(b) - length(a))[0]?.groups ?? [];
}

/** The order of the nodes around the ring: zones together, and the sides of a partition. */
function order(run, groups) {
  const side = (node) => Math.max(0, groups.findIndex((group) => group.includes(node + 1)));
  const place = (node) => run.document.nodes[node]?.place ?? '';
  const all = Array.from({ length: run.nodes }, (_, node) => node);
  return all.sort((a, b) => (place(a) < place(b) ? -1 : place(a) > place(b) ? 1 : 0) || side(a) - side(b) || a - b);
}

/** The clients in the order of the nodes: those on a side of a partition beside it, others beside the node that they ask most. */
function clientOrder(run, nodes, groups) {
  const asked = new Map();
  const { what, who, peer, count } = run.events;
  for (let i = 0; i < count; i += 1) {
    if (what[i] !== IS.attempt) continue;
    const own = asked.get(who[i]) ?? new Map();
    own.set(peer[i], (own.get(peer[i]) ?? 0) + 1);
    asked.set(who[i], own);
  }
  const favourite = (own) => [...own].sort((a, b) => b[1] - a[1])[0][0] - 1;
  const side = (client) => {
    const group = groups.find((peers) => peers.includes(client)) ?? [];
    return nodes.findIndex((node) => group.includes(node + 1));
  };
  const all = [...asked].map(([client, own]) => [client, side(client), nodes.indexOf(favourite(own))]);
  return all.sort((a, b) => a[1] - b[1] || a[2] - b[2] || b[0] - a[0]).map(([client]) => client);
}

export class Layout {
  /** `before` is the layout of the world that this one comes of: nodes and clients keep their places. */
  constructor(run, before = null) {
    this.run = run;
    const groups = sides(run);
    this.order = before?.order.length === run.nodes ? before.order : order(run, groups);
    const clients = clientOrder(run, this.order, groups);
    const seats = new Map(before?.clients.map((client, place) => [client, place]));
    const seat = (client) => seats.get(client) ?? clients.length;
    clients.sort((a, b) => seat(a) - seat(b));
    // Rows leave no room for clients.
    this.clients = clients.length <= CLIENTS_MAX && run.nodes <= RING_MAX ? clients : [];
    this.asks = clients.length > 0;
    this.size = '';
    /** From one node of a ring to the next. */
    this.apart = 0;
    /** The nodes of each zone. In rows, zones have no place of their own. */
    this.zones = new Map();
    if (run.nodes > RING_MAX) return;
    for (const node of this.order) {
      const { place } = run.document.nodes[node] ?? {};
      if (place) this.zones.set(place, [...(this.zones.get(place) ?? []), node]);
    }
  }

  /** Lays everything out for a size. */
  fit(width, height) {
    if (this.size === `${width}x${height}`) return;
    this.size = `${width}x${height}`;
    this.at = new Map();
    if (this.run.nodes > RING_MAX) this.rows(width, height);
    else this.ring(width, height);
  }

  ring(width, height) {
    const count = this.run.nodes;
    const [x, y] = [width / 2, height / 2];
    [this.center, this.middle] = [x, y];
    // Clients stand in columns at both sides, with room for what they ask.
    const margin = this.clients.length > 0 ? Math.min(118, width * 0.17 - 36) : 8;
    // Room for a node's circle and the words beside it.
    const around = Math.PI * (width + height) / 2.6 / count;
    this.radius = Math.max(9, Math.min(height / 8.5, width / 15, around / 2.8, 46));
    const rx = Math.max(40, x - margin - this.radius * 2.2);
    const words = Math.max(12, Math.min(19, width / 44));
    const wall = this.run.document.faults.some((fault) => fault.groups.length > 1) ? 10 : 0;
    const ry = Math.max(40, y - this.radius - 1.5 * words - 10 - wall);
    // Equal distances along the ellipse, from the top on.
    const points = Array.from({ length: 721 }, (_, step) => {
      const turn = (step / 360 - 0.5) * Math.PI;
      return { x: x + rx * Math.cos(turn), y: y + ry * Math.sin(turn) };
    });
    const way = [0];
    for (let i = 1; i < points.length; i += 1) {
      way.push(way[i - 1] + Math.hypot(points[i].x - points[i - 1].x, points[i].y - points[i - 1].y));
    }
    this.apart = way.at(-1) / count;
    const places = this.order.map((_, place) => points[after(way, (way.at(-1) * place) / count) - 1]);
    this.order.forEach((node, place) => this.at.set(node + 1, places[place]));
    // Where the ellipse bends, neighbours are nearer than the way along it.
    const gaps = places.map((own, place) => Math.hypot(own.x - places.at(place - 1).x, own.y - places.at(place - 1).y));
    if (count > 1) this.radius = Math.min(this.radius, Math.max(9, Math.min(...gaps) / 2.5));
    // The ring goes down at the right and up at the left.
    const right = Math.ceil(this.clients.length / 2);
    const left = this.clients.length - right;
    this.clients.forEach((client, place) => {
      const isRight = place < right;
      const share = isRight ? (place + 0.5) / right : 1 - (place - right + 0.5) / left;
      this.at.set(client, { x: isRight ? width - 16 : 16, y: 8 + (height - 16) * share });
    });
  }

  rows(width, height) {
    const count = this.run.nodes;
    const columns = Math.ceil(Math.sqrt((count * width) / height));
    const rows = Math.ceil(count / columns);
    // A legend stands below.
    const [across, down] = [(width - 24) / columns, (height - 42) / rows];
    this.radius = Math.max(2.5, Math.min(across, down) * 0.32);
    this.order.forEach((node, place) => {
      const [column, row] = [place % columns, Math.floor(place / columns)];
      this.at.set(node + 1, { x: 12 + across * (column + 0.5), y: 12 + down * (row + 0.5) });
    });
  }

  /** Where a peer stands. A client that has no place of its own stands outside, near whom it speaks to. */
  of(peer, other) {
    const known = this.at.get(peer);
    if (known || !other) return known;
    const near = this.at.get(other);
    return near && { x: near.x, y: near.y - this.radius * 2.6 };
  }
}
