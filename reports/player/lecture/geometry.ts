// Points, segments and boxes in the picture.

import type { Box, Point, Size } from './view.ts';

export type Segment = [Point, Point];

export const distance = (a: Point, b: Point) => Math.hypot(a.x - b.x, a.y - b.y);

export const clamp = (value: number, min: number, max: number) => Math.max(min, Math.min(max, value));

/** The point at `share` of the way from `a` to `b`. */
export const between = (a: Point, b: Point, share: number): Point => ({
  x: a.x + (b.x - a.x) * share,
  y: a.y + (b.y - a.y) * share,
});

export const overlap = (a: Box, b: Box) =>
  a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;

export const around = ({ x, y }: Point, width: number, height: number): Box => ({
  x: x - width / 2,
  y: y - height / 2,
  width,
  height,
});

const isLeft = ([a, b]: Segment, p: Point) => (b.x - a.x) * (p.y - a.y) - (b.y - a.y) * (p.x - a.x) > 0;

const cross = (a: Segment, b: Segment) => isLeft(a, b[0]) !== isLeft(a, b[1]) && isLeft(b, a[0]) !== isLeft(b, a[1]);

/** Whether a drawn line separates two points. A loop is closed; any other line continues straight beyond its ends. */
export function separates(line: Point[], a: Point, b: Point): boolean {
  const [first, last] = [line[0], line.at(-1)];
  if (!first || !last) return false;
  const extent = Math.max(...line.map((point) => distance(first, point)));
  // The direction at an end comes from a longer stretch, because a hand shakes.
  const beyond = (end: Point, points: Point[]) =>
    between(points.find((point) => distance(end, point) > extent / 3) ?? end, end, 1000);
  const isLoop = distance(first, last) < extent / 2;
  const path = isLoop ? [...line, first] : [beyond(first, line), ...line, beyond(last, line.toReversed())];
  const crossed = path.slice(1).filter((point, index) => cross([path[index] ?? point, point], [a, b]));
  return crossed.length % 2 === 1;
}

/** Whether the parts of a picture stand side by side, and not one below another. */
export const isWide = ({ width, height }: Size) => width > height * 1.2;

/** The size of a picture whose parts stand one below another in a narrow room, where they need `height`. */
export const stacked = (room: Size, height: number): Size =>
  isWide(room) ? room : { ...room, height: Math.max(room.height, height) };
