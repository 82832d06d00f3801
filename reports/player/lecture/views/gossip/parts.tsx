// The parts that the gossip diagrams share: the panel beside the cluster, arrows, a legend and a curve.

import './gossip.css';
import type { ComponentChildren } from 'preact';
import { after, roundStep, tick } from '../../../src/time.js';
import { between, clamp, distance } from '../../geometry.ts';
import { fitted, readable, textWidth } from '../../text.ts';
import type { Box, Frame, Point } from '../../view.ts';
import { whole } from './words.ts';

/** Divides the picture into the cluster and a panel, which is below it on a phone. */
export function divide({ box, em }: Frame): { main: Box; panel: Box } {
  if (box.width > box.height * 1.1) {
    const width = box.width * 0.4;
    const height = Math.min(box.height - em, 24 * em);
    return {
      main: { ...box, width: box.width - width - em },
      panel: { x: box.x + box.width - width, y: box.y + (box.height - height) / 2, width: width - em, height },
    };
  }
  const height = Math.min(box.height * 0.42, 16 * em);
  return {
    main: { ...box, height: box.height - height - em / 2 },
    panel: { x: box.x + em / 2, y: box.y + box.height - height, width: box.width - em, height },
  };
}

/** A box without a strip at its top and one at its bottom. */
export const inset = (box: Box, top: number, bottom = 0): Box => ({
  ...box,
  y: box.y + top,
  height: Math.max(box.height - top - bottom, 1),
});

/** The height of a `Heading`, in em. */
export const HEADING = 2.7;

export function Heading({ box, em, title, detail }: { box: Box; em: number; title: string; detail: string }) {
  const size = (text: string, wanted: number) => readable(Math.min(wanted, box.width / textWidth(text, 1)));
  return (
    <>
      <text class="g-title" x={box.x} y={box.y + em * 0.7} font-size={size(title, em * 1.2)}>
        {fitted(title, size(title, em * 1.2), box.width + 1)}
      </text>
      <text class="g-detail" x={box.x} y={box.y + em * 1.95} font-size={em * 0.85}>
        {fitted(detail, em * 0.78, box.width)}
      </text>
    </>
  );
}

/** Arrows between the rims of nodes, as one path. Without `head` they are plain lines. */
export function Arrows(props: { pairs: [Point, Point][]; radius: number; head: number; kind: string }) {
  const { pairs, radius, head, kind } = props;
  const drawn = pairs.flatMap(([from, to]) => {
    const length = distance(from, to);
    if (length <= 2 * radius) return [];
    const tip = between(to, from, (radius + head / 4) / length);
    const [tail, neck] = [between(from, to, radius / length), between(tip, from, head / length)];
    const [dx, dy] = [(tip.y - neck.y) * 0.45, (neck.x - tip.x) * 0.45];
    const shaft = `M${tail.x} ${tail.y}L${neck.x} ${neck.y}`;
    return [{ shaft, point: `M${tip.x} ${tip.y}L${neck.x + dx} ${neck.y + dy}L${neck.x - dx} ${neck.y - dy}z` }];
  });
  return (
    <g class={`g-arrows ${kind}`} data-arrows={pairs.length} stroke-width={Math.max(head / 5, 1)}>
      <path class="g-shaft" d={drawn.map(({ shaft }) => shaft).join('')} />
      {head > 0 && <path class="g-point" d={drawn.map(({ point }) => point).join('')} />}
    </g>
  );
}

/** An entry of a legend. The symbol is 1.4 em wide, with the origin at its centre. */
export type Key = [symbol: ComponentChildren, text: string];

export const dotKey = (em: number, fill: string, text: string): Key => [
  <circle key={text} class="g-dot" r={em * 0.42} style={{ fill }} />,
  text,
];

export function arrowKey(em: number, kind: string, text: string): Key {
  const pair: [Point, Point] = [
    { x: -0.7 * em, y: 0 },
    { x: 0.8 * em, y: 0 },
  ];
  return [<Arrows key={text} pairs={[pair]} radius={0} head={em * 0.55} kind={kind} />, text];
}

/** Lays out a legend at the bottom of a box, and returns it with its height. */
export function legend(box: Box, em: number, keys: Key[]): [ComponentChildren, number] {
  let [x, row] = [0, 0];
  const placed = keys.map(([symbol, text]) => {
    const width = 1.7 * em + textWidth(text, em * 0.78);
    if (x > 0 && x + width > box.width) [x, row] = [0, row + 1];
    x += width + 0.6 * em;
    return { symbol, text, left: x - width - 0.6 * em, row };
  });
  const [line, bottom] = [1.3 * em, box.y + box.height];
  const drawn = placed.map(({ symbol, text, left, row: own }) => (
    <g key={text} transform={`translate(${box.x + left + 0.7 * em} ${bottom - (row - own + 0.5) * line})`}>
      {symbol}
      <text class="g-text" x={em} font-size={em * 0.82}>
        {text}
      </text>
    </g>
  ));
  return [drawn, (row + 1.3) * line];
}

/** A count that changes in steps. */
export interface Series {
  at: number[];
  count: number[];
}

export const countAt = ({ at, count }: Series, time: number) => count[after(at, time) - 1] ?? 0;

interface CurveProps {
  frame: Frame;
  box: Box;
  series: Series;
  from: number;
  until: number;
  /** The length of a round, if the axis counts rounds. */
  round?: number;
  /** Whether the axis shows the time since `from`. */
  isRelative?: boolean;
}

/** A number of nodes over time, up to the frame's moment. */
export function Curve({ frame: { run, time, em }, box, series, from, until, round, isRelative }: CurveProps) {
  const left = box.x + textWidth(whole(run.nodes), em * 0.8) + em * 0.4;
  const [width, top, bottom] = [box.x + box.width - left - em, box.y + em * 0.6, box.y + box.height - em * 1.3];
  const length = Math.max(until - from, 1);
  const x = (at: number) => left + (width * (at - from)) / length;
  const y = (count: number) => bottom - ((bottom - top) * count) / run.nodes;
  const now = clamp(time, from, from + length);
  let path = `M${left} ${y(countAt(series, from))}`;
  for (let pixel = 1; pixel <= x(now) - left; pixel += 1) {
    path += `h1V${y(countAt(series, from + (length * pixel) / width)).toFixed(1)}`;
  }
  const tip = { x: x(now), y: y(countAt(series, now)) };
  path += `H${tip.x}V${tip.y}`;
  const gap = round
    ? round * roundStep(Math.max((length * 2.4 * em) / width / round, 1))
    : roundStep((length * 4.5 * em) / width);
  const zero = isRelative ? from : 0;
  const first = Math.ceil((from - zero) / gap);
  const ticks = Array.from(
    { length: Math.floor((until - zero) / gap) - first + 1 },
    (_, index) => (first + index) * gap,
  );
  const label = (at: number) => (round ? (at > 0 ? String(at / round) : 'round') : tick(at, until - zero, gap));
  return (
    <g class="g-curve" font-size={em * 0.8}>
      {[...new Set([0, Math.floor(run.nodes / 2), run.nodes])].map((count) => (
        <g key={count}>
          <path class="g-grid" d={`M${left} ${y(count)}h${width}`} />
          <text class="g-text" x={left - em * 0.35} y={y(count)} text-anchor="end">
            {whole(count)}
          </text>
        </g>
      ))}
      {ticks.map((at) => (
        <g key={at} transform={`translate(${x(zero + at)} ${bottom})`}>
          <path class="g-grid" d={`M0 0v${em * 0.3}`} />
          <text class="g-text" y={em * 0.85} text-anchor="middle">
            {label(at)}
          </text>
        </g>
      ))}
      <path class="g-area" d={`${path}V${bottom}H${left}z`} />
      <path class="g-line" d={path} stroke-width={em / 6} />
      <circle class="g-now" cx={tip.x} cy={tip.y} r={em * 0.28} />
    </g>
  );
}
