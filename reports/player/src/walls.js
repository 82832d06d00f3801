// Walls of partitions around the nodes of a side, and thin lines around the nodes of a zone.

import { color } from './colors.js';
import { RING_MAX } from './layout.js';

/** Half the width of a passage between nodes of one side that others stand between. */
const PASSAGE = 7;

/** The convex hull of points (Andrew's monotone chain). */
function hull(points) {
  const sorted = [...points].sort((a, b) => a.x - b.x || a.y - b.y);
  const turn = (a, b, c) => (b.x - a.x) * (c.y - a.y) - (b.y - a.y) * (c.x - a.x);
  const half = (list) => {
    const kept = [];
    for (const point of list) {
      while (kept.length > 1 && turn(kept.at(-2), kept.at(-1), point) <= 0) kept.pop();
      kept.push(point);
    }
    return kept.slice(0, -1);
  };
  return sorted.length < 3 ? sorted : [...half(sorted), ...half(sorted.reverse())];
}

/** The shortest way from one group of points to another, as its two ends. */
function passage(these, those) {
  const ways = these.flatMap((here) => those.map((there) => [here, there]));
  const length = ([here, there]) => Math.hypot(here.x - there.x, here.y - there.y);
  return ways.reduce((best, way) => (length(way) < length(best) ? way : best));
}

export class Walls {
  constructor(sheet, run, layout) {
    [this.sheet, this.run, this.layout] = [sheet, run, layout];
    /** The clients on a walled side. They stand apart from the nodes, so the wall is not around them. */
    this.clients = new Set();
    /** The nodes with a wall around them. */
    this.nodes = new Set();
  }

  draw(time) {
    this.clients.clear();
    this.nodes.clear();
    for (const { groups } of this.run.faultsAt(time)) {
      if (groups.length < 2) continue;
      const sides = groups.map((group) => group.filter((peer) => peer > 0));
      const largest = Math.max(...sides.map((side) => side.length));
      const kept = sides.findLastIndex((side) => side.length === largest);
      const isClosed = sides.flat().length === this.run.nodes;
      // Who reaches both sides is in no group: then single links are cut, and no side is closed.
      if (!isClosed && this.run.nodes <= RING_MAX) {
        this.cuts(sides);
        continue;
      }
      sides.forEach((side, place) => {
        if (place === kept) return;
        groups[place].filter((peer) => peer < 0).forEach((client) => this.clients.add(client));
        if (this.run.nodes > RING_MAX) this.marks(side);
        else if (side.length > 0) this.fence(side, 12, 5, color('wall'));
        side.forEach((peer) => this.nodes.add(peer));
      });
    }
  }

  /** In rows, a side has no place of its own: each of its nodes has a wall. */
  marks(side) {
    const { at, radius } = this.layout;
    for (const { x, y } of side.map((peer) => at.get(peer))) {
      this.sheet.circle(x, y, radius * 1.3, { stroke: color('wall'), width: Math.max(2, radius * 0.25) });
    }
  }

  /** The links between groups of nodes, each with a cross. */
  cuts(sides) {
    const places = sides.map((side) => side.map((peer) => this.layout.at.get(peer)));
    places.forEach((own, i) => places.slice(i + 1).flat().forEach((there) => {
      for (const here of own) {
        this.sheet.line(here.x, here.y, there.x, there.y, color('wall'), 2, [6, 5]);
        this.sheet.cross((here.x + there.x) / 2, (here.y + there.y) / 2, 7, color('wall'), 4);
      }
    }));
  }

  /** A line around the nodes of each zone. */
  zones() {
    for (const members of this.layout.zones.values()) {
      if (members.length > 1) this.fence(members.map((node) => node + 1), 5, 1.5, color('muted'));
    }
  }

  /** The places of nodes, in groups that stand side by side on the ring. */
  pieces(members) {
    const { order, at } = this.layout;
    const isMember = order.map((node) => members.includes(node + 1));
    const first = Math.max(0, isMember.findIndex((is, place) => is && !isMember.at(place - 1)));
    const pieces = [];
    let isOpen = false;
    for (const place of [...order.keys()].map((step) => (first + step) % order.length)) {
      if (isMember[place] && !isOpen) pieces.push([]);
      isOpen = isMember[place];
      if (isOpen) pieces.at(-1).push(at.get(order[place] + 1));
    }
    return pieces;
  }

  /** A line around nodes, and around nobody else: thick outlines, of which the inside is painted over. */
  fence(members, distance, weight, line) {
    const { context } = this.sheet;
    // Neighbours that are on no common side stay outside.
    const room = this.layout.radius + Math.min(distance, Math.max(0, this.layout.apart / 2 - this.layout.radius));
    const pieces = this.pieces(members);
    const shapes = pieces.map((points) => [hull(points), room]);
    pieces.slice(1).forEach((points, before) => shapes.push([passage(pieces[before], points), PASSAGE]));
    [context.lineJoin, context.lineCap] = ['round', 'round'];
    for (const [more, paint] of [[weight, line], [0, color('ground')]]) {
      for (const [corners, half] of shapes) {
        context.beginPath();
        corners.forEach(({ x, y }, i) => (i === 0 ? context.moveTo(x, y) : context.lineTo(x, y)));
        context.lineTo(corners[0].x + 0.01, corners[0].y);
        context.closePath();
        [context.lineWidth, context.strokeStyle, context.fillStyle] = [2 * (half + more), paint, paint];
        context.stroke();
        context.fill();
      }
    }
  }
}
