// The edges of the call graph: their traffic, their breakers, and the walls of partitions.

import { around, border, clamp, overlap } from '../../geometry.ts';
import { crossAt, cuts, isSplit } from '../../links.tsx';
import { textWidth } from '../../text.ts';
import type { Box, Point } from '../../view.ts';
import type { Drawing } from './drawing.ts';
import { type Edge, peersOf } from './graph.ts';
import { along, type Curve } from './layout.ts';
import { at, peak } from './series.ts';
import { amount, percent } from './words.ts';

/** A share below this is noise of the bins: a call and its attempts can fall into different ones. */
const SHARE_MIN = 0.02;

interface Line {
  text: string;
  kind: string;
}

function trafficOf({ series, bin, isSparse }: Drawing, edge: Edge) {
  const own = isSparse ? undefined : series.edges.get(edge);
  const [calls, rate] = [at(own?.calls ?? [], bin), at(own?.attempts ?? [], bin)];
  const repeats = edge.calls.some(({ attempts, is_hedged }) => is_hedged || (attempts?.[0] ?? 1) > 1);
  const failures = at(own?.failures ?? [], bin);
  // Calls can end in a later bin than they began. Only for the users' calls are all ends known.
  const isOnly = edge.from.isEntry && series.graph.outOf(edge.from).length === 1;
  const ended = isOnly ? failures + at(series.succeeded, bin) : calls;
  return {
    rate,
    retries: repeats && rate > calls ? 1 - calls / rate : 0,
    failures: failures > 0 ? Math.min(failures / ended, 1) : 0,
  };
}

/** The worst state among an edge's breakers, and the number in that state. */
function breakerOf({ series, frame }: Drawing, edge: Edge) {
  const all = series.breakers(edge, frame);
  const state = (['open', 'half-open', 'closed'] as const).find((own) => all.includes(own));
  const count = all.filter((own) => own === state).length;
  return (
    state && { state, text: count === all.length ? `breaker ${state}` : `${count}/${all.length} breakers ${state}` }
  );
}

/** The lines of an edge's label, the most important first. */
function linesOf(drawing: Drawing, edge: Edge): Line[] {
  const { series, frame, bin } = drawing;
  const { rate, retries, failures } = trafficOf(drawing, edge);
  const breaker = breakerOf(drawing, edge);
  const avoided = series.avoided(edge, bin);
  const shown = frame.event < 0 ? [] : edge.callers.flatMap((node) => series.graph.dependencies.at(node, frame.event));
  const isSpent = shown.some(({ to, may_retry }) => to === edge.to.name && may_retry === false);
  const repeats = edge.calls.some(({ is_hedged }) => is_hedged) ? 'repeats' : 'retries';
  return [
    rate >= 0 && { text: `${amount(rate)}/s`, kind: 's-name' },
    breaker && { text: breaker.text, kind: `s-${breaker.state}` },
    retries >= SHARE_MIN && { text: `${percent(retries)} ${repeats}`, kind: 's-warn' },
    failures > 0 && { text: `${percent(failures)} fail`, kind: 's-bad' },
    isSpent && { text: 'budget empty', kind: 's-warn' },
    avoided > 0 && { text: `avoids ${avoided}`, kind: 's-warn' },
  ].filter((line) => !!line);
}

const pathOf = ([a, b, c, d]: Curve) => `M${a.x} ${a.y}C${b.x} ${b.y} ${c.x} ${c.y} ${d.x} ${d.y}`;

/** Moves the origin to a point of a curve, and turns the x axis along it. */
function onCurve(curve: Curve, share: number, scale: number): string {
  const [from, { x, y }] = [along(curve, share - 0.03), along(curve, share)];
  return `translate(${x} ${y}) rotate(${(Math.atan2(y - from.y, x - from.x) * 180) / Math.PI}) scale(${scale})`;
}

function Wire({ drawing, edge, curve, max }: { drawing: Drawing; edge: Edge; curve: Curve; max: number }) {
  const { frame, layout, attempts } = drawing;
  const { unit } = layout;
  const { rate, retries, failures } = trafficOf(drawing, edge);
  const width = Math.max(2, Math.sqrt(rate / max || 0) * unit * (attempts || layout.isCompact ? 0.55 : 1.1));
  const [from, to] = [peersOf(edge.from), peersOf(edge.to)];
  const faults = frame.run.faultsAt(frame.time).filter((fault) => fault.groups.length > 1);
  const isCut = faults.some((fault) => from.every((a) => to.every((b) => cuts(fault, a, b))));
  const breaker = breakerOf(drawing, edge)?.state;
  const middle = along(curve, 0.5);
  const head = width / 2 + unit * 0.3;
  const path = pathOf(curve);
  return (
    <g
      data-link={edge.from === edge.to ? undefined : `${from} ${to}`}
      class={`s-edge${isCut ? ' s-cut' : ''}${failures >= 0.5 ? ' s-failing' : ''}`}
    >
      <path class="s-reach" d={path} />
      <path class="s-wire" d={path} stroke-width={width} />
      {retries >= SHARE_MIN && <path class="s-retries" d={path} stroke-width={width * retries} />}
      <path class="s-head" transform={onCurve(curve, 1, head)} d="M0.6 0L-1.2 1.1V-1.1z" />
      {breaker && (
        <g class={`s-switch s-${breaker}`} transform={onCurve(curve, 0.16, unit)}>
          <rect x={-0.7} y={-0.65} width={1.4} height={1.3} rx={0.2} />
          <path
            d={`M-0.7 0H-0.4L${{ closed: '0.4 0', 'half-open': '0.35 -0.25', open: '0.15 -0.5' }[breaker]}M0.4 0H0.7`}
          />
        </g>
      )}
      {isCut && <path class="s-severed" d={crossAt(middle.x, middle.y, unit * 0.5)} />}
    </g>
  );
}

/** Finds a free spot for a label beside its edge. Where there is none, the label loses its last lines. */
function placeLabel({ layout, attempts }: Drawing, curve: Curve, all: Line[], taken: Box[]) {
  const { unit, isVertical, area } = layout;
  const clear = unit * (attempts ? 1.75 : 0.7);
  const isFree = (box: Box) =>
    box.x >= area.x && box.x + box.width <= area.x + area.width && !taken.some((other) => overlap(other, box));
  const spot = (lines: Line[], point: Point, side: number) => {
    const [width, height] = [peak(lines.map(({ text }) => textWidth(text, unit * 0.85))), lines.length * unit];
    const y = isVertical ? point.y : point.y + side * (clear + height / 2);
    const x = isVertical ? point.x - side * (clear + width / 2) : point.x;
    const box = around({ x, y: clamp(y, area.y + height / 2, area.y + area.height - height / 2) }, width, height);
    return lines.length === 0 || isFree(box) ? [{ lines, box }] : [];
  };
  for (let count = all.length; count > 0; count -= 1) {
    const half = Math.ceil(count / 2);
    const parts: [Line[], Line[]][] = [
      [all.slice(0, half), all.slice(half, count)],
      [all.slice(0, count), []],
      [[], all.slice(0, count)],
    ];
    for (const share of [0.5, 0.7, 0.3]) {
      const point = along(curve, share);
      const found = parts
        .map(([a, b]) => [...spot(a, point, -1), ...spot(b, point, 1)])
        .find(({ length }) => length === 2);
      if (found) return found.filter(({ lines }) => lines.length > 0);
    }
  }
  return [];
}

export function Edges({ drawing }: { drawing: Drawing }) {
  const { layout, series, bin } = drawing;
  const max = peak([...series.edges.values()].map(({ attempts }) => peak(attempts.slice(0, bin + 1))));
  const taken = [...layout.cards.values()];
  const labels = [...layout.curves].flatMap(([edge, curve]) => {
    const placed = placeLabel(drawing, curve, linesOf(drawing, edge), taken);
    taken.push(...placed.map(({ box }) => box));
    return placed;
  });
  return (
    <g font-size={layout.unit * 0.85}>
      <Walls drawing={drawing} />
      {[...layout.curves].map(([edge, curve], index) => (
        <Wire key={index} drawing={drawing} edge={edge} curve={curve} max={max} />
      ))}
      {labels.flatMap(({ lines, box }) =>
        lines.map(({ text, kind }, row) => (
          <text class={`s-label s-middle ${kind}`} x={box.x + box.width / 2} y={box.y + (row + 0.5) * layout.unit}>
            {text}
          </text>
        )),
      )}
    </g>
  );
}

/** A wall for each partition of the whole cluster. A service on several sides belongs to that of most of its nodes. */
function Walls({ drawing: { frame, layout } }: { drawing: Drawing }) {
  const { run, time } = frame;
  const splits = run.faultsAt(time).filter((fault) => isSplit(run, fault));
  return (
    <>
      {splits.map((fault) => {
        const sides = fault.groups.map((group) =>
          [...layout.cards]
            .filter(
              ([service]) => 2 * peersOf(service).filter((peer) => group.includes(peer)).length > service.nodes.length,
            )
            .map(([, { x, y, width, height }]) => ({ x: x + width / 2, y: y + height / 2 })),
        );
        const path = border(sides, layout.area).map(([a, b]) => `M${a.x} ${a.y}L${b.x} ${b.y}`);
        const index = run.document.faults.indexOf(fault);
        return (
          <g key={index} data-fault={index} class="l-wall">
            <path class="l-reach" d={path.join('')} />
            <path class="l-wire" d={path.join('')} />
          </g>
        );
      })}
    </>
  );
}
