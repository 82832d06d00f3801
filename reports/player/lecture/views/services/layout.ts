// The positions of the cards, the edges and the charts: the arrangement that allows the largest text.

import { between } from '../../geometry.ts';
import type { Box, Point } from '../../view.ts';
import type { Edge, Graph, Service } from './graph.ts';

/** A cubic Bézier curve. */
export type Curve = [Point, Point, Point, Point];

export interface Layout {
  /** The size of the graph's text in pixels. */
  unit: number;
  /** Whether the layers go from top to bottom, and not from left to right. */
  isVertical: boolean;
  /** Whether the cards have room only for their names and bars. */
  isCompact: boolean;
  /** Whether compact cards are wide, with their numbers beside their names. */
  isWide: boolean;
  area: Box;
  charts: Box;
  cards: Map<Service, Box>;
  curves: Map<Edge, Curve>;
}

/** Below this size in pixels, the cards drop their numbers. */
const UNIT_MIN = 9;
/** The same for a long chain on a phone, whose compact cards are wide. */
const CHAIN_UNIT_MIN = 13;
/** The height of a card's row of instances, in units. */
export const INSTANCES_HEIGHT = 1.7;

/** The height of a gauge's row, in units. */
export const GAUGE_HEIGHT = 1.3;

/** The number of gauges that a card has room for. */
export const gaugeRows = ({ gauges }: Service, isCompact: boolean) => Math.min(gauges.length, isCompact ? 2 : 4);

type Shape = Omit<Layout, 'cards' | 'curves' | 'unit'>;

/** The size of a card in units. `hasChips` leaves room for single requests. */
function cardSize(service: Service, { isCompact, isWide }: Shape, hasChips: boolean) {
  const instances = service.nodes.length > 1 ? INSTANCES_HEIGHT : 0;
  const rows = gaugeRows(service, isCompact);
  const gauges = rows > 0 ? rows * GAUGE_HEIGHT + 0.3 : 0;
  if (isCompact) return { width: isWide ? 22 : gauges ? 9 : 7, height: 2.3 + instances + gauges };
  if (service.hasQueue) return { width: hasChips ? 15 : gauges ? 13 : 11.5, height: 4.5 + instances + gauges };
  if (service.isEntry) return { width: hasChips ? 9 : 7.5, height: (hasChips ? 4.5 : 3.2) + instances };
  return { width: gauges || service.product ? 11.5 : 9, height: 2 + instances + gauges };
}

/** The layers, each ordered by the mean position of its callers, so that few edges cross. */
function layersOf(graph: Graph): Service[][] {
  const position = new Map<Service, number>();
  const pull = (service: Service) => {
    const callers = graph.into(service).flatMap(({ from }) => position.get(from) ?? []);
    return callers.length > 0 ? callers.reduce((a, b) => a + b) / callers.length : 1;
  };
  const layers = [...Map.groupBy(graph.services, ({ layer }) => layer)].sort(([a], [b]) => a - b);
  return layers.map(([, layer]) => {
    const sorted = layer.toSorted((a, b) => pull(a) - pull(b));
    for (const [index, service] of sorted.entries()) position.set(service, (index + 0.5) / sorted.length);
    return sorted;
  });
}

/** The graph above the charts, or beside them. */
function splits(box: Box, em: number): Pick<Layout, 'area' | 'charts'>[] {
  const isUpright = box.height > box.width;
  const above = (share: number) => {
    const height = box.height * share;
    const charts = { ...box, y: box.y + height + em / 2, height: box.height - height - em / 2 };
    return { area: { ...box, height }, charts };
  };
  const width = box.width * 0.7;
  const beside = { area: { ...box, width }, charts: { ...box, x: box.x + width + em, width: box.width - width - em } };
  return isUpright ? [above(0.5), above(0.64)] : [above(0.46), above(0.62), beside];
}

/** Places the cards at the largest unit that fits, up to `max`. */
function place(layers: Service[][], shape: Shape, hasChips: boolean, max: number): Omit<Layout, 'curves'> {
  const { area, isVertical, isCompact } = shape;
  const [along, across] = isVertical ? (['height', 'width'] as const) : (['width', 'height'] as const);
  const size = (service: Service) => cardSize(service, shape, hasChips);
  const depths = layers.map((layer) => Math.max(...layer.map((service) => size(service)[along])));
  const breadth = (layer: Service[]) => layer.reduce((all, service) => all + size(service)[across] + 0.6, 0);
  const depth = depths.reduce((a, b) => a + b);
  const minGap = isCompact
    ? isVertical
      ? shape.isWide
        ? 2.3
        : 1.8
      : 4
    : isVertical
      ? hasChips
        ? 5
        : 2.8
      : hasChips
        ? 11
        : 7;
  const gaps = Math.max(layers.length - 1, 1);
  const unit = Math.min(
    max,
    area[along] / (depth + minGap * gaps + 0.6),
    area[across] / Math.max(...layers.map(breadth)),
  );
  const gap = Math.min((area[along] - (depth + 0.6) * unit) / gaps, 24 * unit);
  let offset = (area[along] - depth * unit - gap * (layers.length - 1)) / 2;
  const cards = new Map<Service, Box>();
  for (const [index, layer] of layers.entries()) {
    const spare = (area[across] - breadth(layer) * unit) / layer.length;
    let side = 0;
    for (const service of layer) {
      const own = { width: size(service).width * unit, height: size(service).height * unit };
      const [a, b] = [offset + ((depths[index] ?? 0) * unit - own[along]) / 2, side + (spare + 0.6 * unit) / 2];
      cards.set(service, { ...own, x: area.x + (isVertical ? b : a), y: area.y + (isVertical ? a : b) });
      side += own[across] + spare + 0.6 * unit;
    }
    offset += (depths[index] ?? 0) * unit + gap;
  }
  return { ...shape, unit, cards };
}

/** An edge between neighbouring layers is direct. Any other bends to the side, around the cards in its way. */
function curveOf({ from, to }: Edge, { cards, isVertical, unit, area }: Omit<Layout, 'curves'>): Curve {
  const flip = (box: Box = area) => (isVertical ? { x: box.y, y: box.x, width: box.height, height: box.width } : box);
  const [a, b, room] = [flip(cards.get(from)), flip(cards.get(to)), flip(area)];
  const point = (x: number, y: number) => (isVertical ? { x: y, y: x } : { x, y });
  const [start, end] = [a.y + a.height / 2, b.y + b.height / 2];
  if (to.layer <= from.layer) {
    const low = Math.min(Math.max(a.y + a.height, b.y + b.height) + 3 * unit, room.y + room.height);
    const [left, right] = [b.x + b.width * 0.3, a.x + a.width * 0.7];
    return [point(right, a.y + a.height), point(right, low), point(left, low), point(left, b.y + b.height)];
  }
  const [left, right] = [a.x + a.width, b.x];
  const isInWay = (box: Box) =>
    box.x > left &&
    box.x < right - box.width &&
    box.y < Math.max(start, end) &&
    box.y + box.height > Math.min(start, end);
  const top = Math.min(
    ...[...cards.values()]
      .map(flip)
      .filter(isInWay)
      .map(({ y }) => y),
  );
  if (top === Infinity) {
    const middle = (left + right) / 2;
    return [point(left, start), point(middle, start), point(middle, end), point(right, end)];
  }
  // The curve's middle is at a quarter of its ends and three quarters of its control points.
  const high = (Math.max(top - 1.6 * unit, room.y) - (start + end) / 8) / 0.75;
  return [point(left, start), point(left + 2 * unit, high), point(right - 2 * unit, high), point(right, end)];
}

export function layOut(graph: Graph, box: Box, em: number, hasChips: boolean): Layout {
  const layers = layersOf(graph);
  const isWide = box.height > box.width * 0.9 && layers.length > 3 && layers.length === graph.services.length;
  const best = (isCompact: boolean) =>
    splits(box, em)
      .flatMap((split) => [false, true].map((isVertical) => ({ ...split, isVertical, isCompact, isWide })))
      .map((shape) => place(layers, shape, hasChips, em * (hasChips ? 1.45 : 1.15)))
      // A later arrangement has smaller charts or an unusual direction, so it must gain something.
      .reduce((chosen, next) =>
        next.unit > chosen.unit * 1.15 && chosen.unit < em * (isWide ? 1 : 0.9) ? next : chosen,
      );
  const full = best(false);
  const placed = full.unit >= Math.max(isWide ? CHAIN_UNIT_MIN : UNIT_MIN, em * 0.6) ? full : best(true);
  return { ...placed, curves: new Map(graph.edges.map((edge) => [edge, curveOf(edge, placed)])) };
}

/** The point at `share` of a curve. */
export function along([a, b, c, d]: Curve, share: number): Point {
  const [ab, bc, cd] = [between(a, b, share), between(b, c, share), between(c, d, share)];
  return between(between(ab, bc, share), between(bc, cd, share), share);
}
