// The positions of a large cluster in a spread: rings around the origin, filled in the order in which nodes learn.

import type { Box, Point } from '../../view.ts';
import type { Update } from './spread.ts';

/** Points in the unit circle, and the distance between neighbours. */
export interface Rings {
  points: Point[];
  gap: number;
}

export function ringsOf(nodes: number, { turns, copies }: Update): Rings {
  const everyone = Array.from({ length: nodes }, (_, node) => node);
  const order = [
    ...new Set([...turns.filter(({ state }) => state !== 'unaware').map(({ node }) => node), ...everyone]),
  ];
  const rank = new Map(order.map((node, index) => [node, index]));
  // Each node gets a share of its teller's angle, so that the branches of the tree stay together.
  const teller = new Map<number, number>();
  for (const { from, to, isNew } of copies) {
    if (isNew && !teller.has(to) && (rank.get(from) ?? 0) < (rank.get(to) ?? 0)) teller.set(to, from);
  }
  const size = new Array<number>(nodes + 1).fill(1);
  const parent = (node: number) => teller.get(node) ?? nodes;
  for (const node of order.toReversed()) size[parent(node)] = (size[parent(node)] ?? 0) + (size[node] ?? 0);
  const [free, angle] = [new Array<number>(nodes + 1).fill(0), new Array<number>(nodes).fill(0)];
  for (const node of order) {
    const [start, own] = [free[parent(node)] ?? 0, size[node] ?? 1];
    [free[node], free[parent(node)], angle[node]] = [start + 0.5, start + own, start + own / 2];
  }
  // Ring r has 6r seats, which are as far apart as the rings.
  const count = Math.ceil((Math.sqrt(12 * nodes - 3) - 3) / 6);
  const points = everyone.map(() => ({ x: 0, y: 0 }));
  for (let ring = 1; ring <= count; ring += 1) {
    const first = 3 * ring * (ring - 1) + 1;
    const seated = order.slice(first, first + 6 * ring).sort((a, b) => (angle[a] ?? 0) - (angle[b] ?? 0));
    seated.forEach((node, seat) => {
      const turn = (2 * Math.PI * (seat + 0.5)) / seated.length;
      points[node] = { x: (Math.sin(turn) * ring) / count, y: (-Math.cos(turn) * ring) / count };
    });
  }
  return { points, gap: 1 / count };
}

/** Stretches rings over a box. */
export function fit({ points, gap }: Rings, box: Box): { place: (peer: number) => Point; radius: number } {
  const half = (side: number, other: number) => Math.min(side, other * 1.5) / (2 + gap * 1.2);
  const [rx, ry] = [half(box.width, box.height), half(box.height, box.width)];
  const place = (peer: number) => {
    const { x, y } = points[peer - 1] ?? { x: 0, y: 0 };
    return { x: box.x + box.width / 2 + x * rx, y: box.y + box.height / 2 + y * ry };
  };
  return { place, radius: Math.min(rx, ry) * gap * 0.36 };
}
