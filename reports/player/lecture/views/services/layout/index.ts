// The positions of the cards, the edges, their labels and the charts: the plainest arrangement with readable text.

import { TEXT_MIN } from '../../../text.ts';
import type { Box, Point, Size } from '../../../view.ts';
import { type Edge, hasBreaker, type Service } from '../graph.ts';
import type { Series } from '../series.ts';
import { columnsOf, type Slot } from './columns.ts';
import { type Curve, curveThrough, directionOf, middleOf } from './curves.ts';
import { measure, place, type Spot, unitOf } from './place.ts';
import { cardSize, DETAIL_SIZE, labelRoom, labelSize, type Style, SWITCH } from './sizes.ts';

export interface Route {
  curve: Curve;
  /** Points on the curve: the label's centre, a breaker's symbol, and the cross of a cut. */
  label: Point;
  breaker: Point;
  cut: Point;
  /** The label's room: its lines, and its width in units. */
  rows: number;
  width: number;
}

export interface Layout extends Style {
  /** The size of the graph's text in pixels. */
  unit: number;
  area: Box;
  charts: Box;
  cards: Map<Service, Box>;
  routes: Map<Edge, Route>;
}

/** An arrangement's squared text size counts with its `merit`, which is 1 for the preferred one. */
interface Split extends Pick<Layout, 'area' | 'charts'> {
  corner?: Size;
  merit: number;
}

/** The most services whose cards keep their numbers at the price of smaller text. */
const FEW = 5;
const BANDS_MAX = 6;
/** The least size of the graph's text, at which its details are still readable. */
const UNIT_MIN = TEXT_MIN / DETAIL_SIZE;
/** A picture that is too small grows by this factor, until it has the text's least size or that many steps. */
const [GROWTH, GROWTH_STEPS] = [1.08, 40];
/** The steps in height before the first in width. They about double it. */
const HEIGHT_STEPS = 10;
/** The room for an edge that passes a column. */
const PASSING = { width: 0.4, height: 0.4 };

/** Swaps the axes of a vertical graph. */
const turnSize = ({ isVertical }: Style, { width, height }: Size): Size =>
  isVertical ? { width: height, height: width } : { width, height };
const turnPoint = ({ isVertical }: Style, { x, y }: Point): Point => (isVertical ? { x: y, y: x } : { x, y });
const turnBox = (style: Style, box: Box): Box => ({ ...turnPoint(style, box), ...turnSize(style, box) });

/** The charts go below the graph, beside it, or into the corner next to its first layers. */
function splits(box: Box, em: number, { isVertical, hasChips }: Style): Split[] {
  const below = (share: number, merit: number) => {
    const height = box.height * share;
    const charts = { ...box, y: box.y + height + em / 2, height: box.height - height - em / 2 };
    return { area: { ...box, height }, charts, merit };
  };
  const beside = (share: number, merit: number) => {
    const width = box.width * share;
    return { area: { ...box, width }, charts: { ...box, x: box.x + width + em, width: box.width - width - em }, merit };
  };
  const inCorner = (width: number, height: number, merit: number) => {
    const [x, y] = isVertical ? [box.x + box.width - width, box.y] : [box.x, box.y + box.height - height];
    return { area: box, charts: { x, y, width, height }, corner: { width, height }, merit };
  };
  // The timeline of single requests needs more width than a corner has, and a phone has no corner to spare.
  const corners =
    hasChips || box.width < 45 * em ? [] : [inCorner(15 * em, 14 * em, 0.9), inCorner(15 * em, 7 * em, 0.82)];
  if (box.height > box.width) return [below(0.5, 1), below(0.64, 0.94), below(0.78, 0.86), ...corners];
  return [below(0.46, 1), below(0.62, 0.96), beside(0.7, 0.93), ...corners];
}

/** The parts of a layout that do not depend on the picture's size. */
function measured(series: Series, hasChips: boolean) {
  const { columns: slots, chains } = columnsOf(series.graph);
  const sizeOf = (style: Style, { service, label }: Slot) =>
    turnSize(style, service ? cardSize(service, style) : label ? labelSize(series, label, style) : PASSING);
  const styles = [false, true]
    .flatMap((isCompact) => [false, true].map((isVertical) => ({ isCompact, isVertical, hasChips })))
    .map((style) => ({ style, columns: measure(slots, (slot) => sizeOf(style, slot)) }));
  return { series, chains, styles };
}

type Measured = ReturnType<typeof measured>;

function arrangements(series: Series, box: Box, em: number, { style, columns }: Measured['styles'][number]) {
  const detail = !style.isCompact ? 1 : series.graph.services.length <= FEW ? 0.42 : 0.95;
  const direction = style.isVertical === box.height > box.width ? 1 : 0.85;
  return splits(box, em, style).flatMap(({ area, charts, corner, merit }) => {
    // Each row has at least two layers.
    const length = corner ? 1 : Math.min(BANDS_MAX, Math.max(1, (columns.length + 1) >> 2));
    return Array.from({ length }, (_, folds) => {
      const room = { area: turnBox(style, area), corner: corner && turnSize(style, corner), bands: folds + 1 };
      const unit = unitOf(columns, room, em * (style.hasChips ? 1.45 : 1.15));
      const score = Math.min(unit, em) ** 2 * merit * detail * direction * (folds > 0 ? 0.9 - folds / 100 : 1);
      return { style, area, charts, columns, room, unit, score };
    });
  });
}

/** The best arrangement, among those with readable text if there is one. */
function choose({ series, styles }: Measured, box: Box, em: number) {
  const all = styles.flatMap((own) => arrangements(series, box, em, own));
  const readable = all.filter(({ unit }) => unit >= UNIT_MIN);
  return (readable.length > 0 ? readable : all).reduce((best, next) => (next.score > best.score ? next : best));
}

/** The least size with readable text. The picture grows in height alone as long as that helps. */
function sizeIn(graph: Measured, room: Size, em: number): Size {
  const grown = (across: number, down: number) => ({
    width: room.width * GROWTH ** across,
    height: room.height * GROWTH ** down,
  });
  const isReadable = (across: number, down: number) =>
    choose(graph, { x: 0, y: 0, ...grown(across, down) }, em).unit >= UNIT_MIN;
  let [across, down] = [0, 0];
  while (across < GROWTH_STEPS && !isReadable(across, across + HEIGHT_STEPS)) across += 1;
  while (down < across + HEIGHT_STEPS && !isReadable(across, down)) down += 1;
  return grown(across, down);
}

function layOut(graph: Measured, box: Box, em: number): Layout {
  const { series, chains } = graph;
  const { style, area, charts, columns, room, unit } = choose(graph, box, em);
  const spots = place(columns, room, unit);
  const layout: Layout = { ...style, unit, area, charts, cards: new Map(), routes: new Map() };
  for (const [{ service, label: edge }, spot] of spots) {
    if (service) layout.cards.set(service, turnBox(style, spot));
    if (!edge) continue;
    const curve = curveThrough(chains.get(edge) ?? [], (slot) => spots.get(slot) as Spot, unit);
    if (edge.to.layer < edge.from.layer) curve.reverse();
    const { x, y } = middleOf(spot);
    const ahead = (pixels: number) => turnPoint(style, { x: x + pixels * directionOf(spot), y });
    layout.routes.set(edge, {
      ...labelRoom(series, edge, style),
      curve: curve.map((point) => turnPoint(style, point)),
      label: ahead(hasBreaker(edge) && !style.hasChips ? (SWITCH * unit) / 2 : 0),
      breaker: ahead((SWITCH * unit - spot.width) / 2),
      cut: ahead(style.hasChips ? 0 : spot.width / 2 + unit * 0.45),
    });
  }
  return layout;
}

/** Computes `result` again only when its size or its `em` changes. */
function remembered<Room extends Size, Result>(result: (room: Room, em: number) => Result) {
  let last: { key: string; result: Result } | undefined;
  return (room: Room, em: number) => {
    const key = JSON.stringify([room, em]);
    if (last?.key !== key) last = { key, result: result(room, em) };
    return last.result;
  };
}

/** The size that a run's picture needs in a room, and its layout for a size. */
export function layoutsOf(series: Series, hasChips: boolean) {
  const graph = measured(series, hasChips);
  return {
    sizeIn: remembered((room: Size, em) => sizeIn(graph, room, em)),
    layoutOf: remembered((box: Box, em) => layOut(graph, box, em)),
  };
}
