// Fits the columns into an area. All coordinates are those of a graph that flows from left to right.

import { around, clamp } from '../../../geometry.ts';
import type { Box, Size } from '../../../view.ts';
import { peak, sum } from '../series.ts';
import { crossings, type Slot } from './columns.ts';

export interface Room {
  area: Box;
  /** The part of the area's lower left corner that stays free. */
  corner?: Size;
  /** The number of rows into which a long graph folds. Every second row runs backwards. */
  bands: number;
}

export interface Column {
  slots: Map<Slot, Size>;
  /** In units: the column's size, and the least gap before it. */
  width: number;
  height: number;
  gap: number;
}

/** A slot in pixels. Edges are straight from `entry` to `exit`, which are the sides of its column. */
export interface Spot extends Box {
  entry: number;
  exit: number;
}

/** The room for the edges that turn from one row into the next, in units. */
export const TURN = 1.8;
const MARGIN = 0.3;
const GAP_MAX = 8;
const SPREAD_MAX = 1.6;
const ROUNDS = 30;

/** A card needs room for the outline and the status around it. */
const padding = ({ service }: Slot) => (service ? 0.8 : 0.3);

export function measure(columns: Slot[][], sizeOf: (slot: Slot) => Size): Column[] {
  return columns.map((column, index) => {
    const slots = new Map(column.map((slot) => [slot, sizeOf(slot)]));
    const previous = columns[index - 1] ?? [];
    const fan = peak([...previous.map(({ after }) => after.length), ...column.map(({ before }) => before.length)]);
    const passing = previous.filter(({ service, label }) => !service && !label).length;
    // Arrowheads need room, and so do edges that fan out, cross, or go around others.
    const gap = (index % 2 === 0 ? 0.8 : 0.2) + Math.min(0.3 * (fan + passing + crossings(previous, column)), 2.4);
    const width = peak([...slots.values()].map((size) => size.width));
    return { slots, gap, width, height: sum([...slots].map(([slot, { height }]) => height + padding(slot))) };
  });
}

/** Each row ends with cards. */
function fold(columns: Column[], bands: number): Column[][] {
  const end = (band: number) => Math.max(0, 2 * Math.ceil(((columns.length + 1) / 2) * (band / bands)) - 1);
  return Array.from({ length: bands }, (_, band) => columns.slice(end(band), end(band + 1)));
}

const marginOf = ({ bands }: Room) => (bands > 1 ? TURN : MARGIN);
const widthOf = (row: Column[]) => sum(row.map(({ width, gap }, index) => width + (index > 0 ? gap : 0)));
const heightOf = (row: Column[]) => peak(row.map(({ height }) => height)) + 2 * MARGIN;

/** The room of each column, from the corner at which its row begins. */
function cells(row: Column[], room: Room, height: number, unit: number) {
  const { area, corner, bands } = room;
  const spare = area.width / unit - 2 * marginOf(room) - widthOf(row);
  const gaps = sum(row.slice(1).map(({ gap }) => gap + 1));
  const extra = Math.min(spare, bands > 1 ? Infinity : GAP_MAX * (row.length - 1));
  let right = (marginOf(room) + (spare - extra) / 2) * unit;
  return row.map((column, index) => {
    const isAboveCorner = corner && right < corner.width;
    const left = right + (index > 0 ? column.gap + (extra * (column.gap + 1)) / gaps : 0) * unit;
    right = left + column.width * unit;
    return { column, left, right, height: height - (isAboveCorner ? corner.height : 0) - 2 * MARGIN * unit };
  });
}

/** The largest unit at which the columns fit, up to `max`. */
export function unitOf(columns: Column[], room: Room, max: number): number {
  const [rows, { width, height }] = [fold(columns, room.bands), room.area];
  const unit = Math.min(max, width / (peak(rows.map(widthOf)) + 2 * marginOf(room)), height / sum(rows.map(heightOf)));
  if (!room.corner) return unit;
  const fits = (own: number) =>
    cells(columns, room, height, own).every((cell) => cell.column.height * own <= cell.height);
  return Array.from({ length: 20 }, (_, step) => unit * 0.98 ** step).find(fits) ?? 0;
}

export function place(columns: Column[], room: Room, unit: number): Map<Slot, Spot> {
  const [rows, { area }] = [fold(columns, room.bands), room];
  const spots = new Map<Slot, Spot>();
  let top = area.y;
  for (const [band, row] of rows.entries()) {
    const height = (area.height * heightOf(row)) / sum(rows.map(heightOf));
    const all = cells(row, room, height, unit);
    const middles = new Map<Slot, number>();
    for (let round = 0; round < ROUNDS; round += 1) {
      for (const cell of round % 2 === 0 ? all : all.toReversed()) align(cell.column, cell.height / unit, middles);
    }
    // A row that runs backwards is also upside down, so that its edges turn without crossing.
    const x = (own: number) => area.x + (band % 2 === 0 ? own : area.width - own);
    const y = (own: number) => top + (band % 2 === 0 ? own : height - own);
    for (const { column, left, right } of all) {
      for (const [slot, size] of column.slots) {
        const middle = { x: x((left + right) / 2), y: y(((middles.get(slot) ?? 0) + MARGIN) * unit) };
        spots.set(slot, { ...around(middle, size.width * unit, size.height * unit), entry: x(left), exit: x(right) });
      }
    }
    top += height;
  }
  return spots;
}

/** Moves a column's slots towards their neighbours, as far as their order and sizes allow. */
function align({ slots, height }: Column, room: number, middles: Map<Slot, number>) {
  const spread = clamp((room - height) / slots.size / 1.5, 0, SPREAD_MAX);
  let stacked = 0;
  const wishes = [...slots].map(([slot, size]) => {
    const extent = size.height + padding(slot) + (slot.service ? spread : spread / 3);
    const packed = stacked + extent / 2;
    stacked += extent;
    // A label lines up with a card that has no other edge on that side.
    const sole = slot.service ? [] : slot.after.filter(({ service, before }) => service && before.length === 1);
    const near = sole.length > 0 && middles.has(slot) ? sole : [...slot.before, ...slot.after];
    const known = near.flatMap((own) => middles.get(own) ?? []);
    return { slot, packed, shift: (known.length > 0 ? sum(known) / known.length : room / 2) - packed };
  });
  // Slots do not overlap if their shifts never decrease. Neighbours that disagree share their mean.
  const mean = (pool: typeof wishes) => sum(pool.map(({ shift }) => shift)) / pool.length;
  const pools: (typeof wishes)[] = [];
  for (const wish of wishes) {
    const pool = [wish];
    while (mean(pools.at(-1) ?? []) > mean(pool)) pool.unshift(...(pools.pop() ?? []));
    pools.push(pool);
  }
  for (const pool of pools) {
    for (const { slot, packed } of pool) middles.set(slot, packed + clamp(mean(pool), 0, room - stacked));
  }
}
