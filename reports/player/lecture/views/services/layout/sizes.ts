// The room that cards and labels need, in units of the graph's text size. It does not depend on the time shown.

import { textWidth } from '../../../text.ts';
import type { Size } from '../../../view.ts';
import { type Edge, hasBreaker, repeats, type Service } from '../graph.ts';
import { peak, type Series } from '../series.ts';

export interface Style {
  /** Whether the layers go from top to bottom, and not from left to right. */
  isVertical: boolean;
  /** Whether the cards have room only for their names and bars. */
  isCompact: boolean;
  /** Whether cards and edges leave room for single requests. */
  hasChips: boolean;
}

export const INSTANCES_HEIGHT = 1.7;
export const GAUGE_HEIGHT = 1.3;
export const NAME_SIZE = 1.05;
export const LABEL_SIZE = 0.85;
/** The smallest text on a card. */
export const DETAIL_SIZE = 0.8;
/** The room for single requests on each side of an edge. */
export const LANE = 1.75;
/** The length of a breaker's symbol with its margin. */
export const SWITCH = 1.7;
/** A longer name is shortened. */
const NAME_WIDTH_MAX = 12;

/** The number of gauges that a card has room for. */
export const gaugeRows = ({ gauges }: Service, isCompact: boolean) => Math.min(gauges.length, isCompact ? 2 : 4);

export function cardSize(service: Service, { isCompact, hasChips }: Style): Size {
  const instances = service.nodes.length > 1 ? INSTANCES_HEIGHT : 0;
  const rows = gaugeRows(service, isCompact);
  const gauges = rows > 0 ? rows * GAUGE_HEIGHT + 0.3 : 0;
  const name = Math.min(textWidth(service.name, NAME_SIZE), NAME_WIDTH_MAX) + 1.1;
  const size = (width: number, height: number) => ({
    width: Math.max(width, name),
    height: height + instances + gauges,
  });
  if (isCompact) {
    const labels = service.gauges.map(({ kind, name }) => (kind === 'subscription' ? name : `${kind} ${name}`));
    const widest = Math.min(peak(labels.map((label) => textWidth(label, DETAIL_SIZE))) + 4.4, NAME_WIDTH_MAX);
    return size(gauges ? Math.max(widest, 8) : service.isEntry ? 0 : 5.2, service.hasQueue ? 2.4 : 2);
  }
  if (service.hasQueue) return size(hasChips ? 15 : gauges ? 13 : 11.5, 4.5);
  if (service.isEntry) return hasChips ? size(9, 4.5) : size(7.5, 3.2);
  return size(gauges || service.product ? 11.5 : 9, 2);
}

export function breakerWords(state: string, count: number, all: number, { isCompact }: Style): string {
  const [share, noun] = count === all ? ['', 'breaker '] : [`${count}/${all} `, 'breakers '];
  return share + (isCompact ? '' : noun) + state;
}

/** The frame around the lines of a label. */
export const frameSize = (lines: string[]): Size => ({
  width: peak(lines.map((line) => textWidth(line, LABEL_SIZE))) + 0.6,
  height: lines.length + 0.25,
});

/** The widest and highest label that an edge's policies can cause. */
export function labelRoom(series: Series, edge: Edge, style: Style): Size & { rows: number } {
  const breakers = edge.callers.length * edge.calls.length;
  const lines = [
    '99,999/s',
    '100% fail',
    repeats(edge) && '99% repeats',
    hasBreaker(edge) && breakerWords('half-open', Math.max(1, breakers - 1), breakers, style),
    edge.calls.some(({ may_retry }) => may_retry !== null) && 'budget empty',
    series.offered.some((_, bin) => series.avoided(edge, bin) > 0) && 'avoids 99',
  ].filter((line) => line !== false);
  const rows = Math.min(lines.length, style.isCompact ? 3 : Infinity);
  return { rows, width: frameSize(lines).width, height: frameSize(lines.slice(0, rows)).height };
}

/** A label with its breaker's symbol. Single requests pass between its two halves. */
export function labelSize(series: Series, edge: Edge, style: Style): Size {
  const { width, height, rows } = labelRoom(series, edge, style);
  const [half, symbol] = [Math.ceil(rows / 2) + 0.25, hasBreaker(edge) ? SWITCH : 0];
  if (!style.hasChips) return style.isVertical ? { width, height: height + symbol } : { width: width + symbol, height };
  if (style.isVertical) return { width: 2 * (width + LANE), height: Math.max(half, 3.4) };
  return { width: Math.max(width, 9), height: 2 * (half + LANE) };
}
