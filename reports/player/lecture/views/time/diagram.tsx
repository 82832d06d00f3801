// One sheet of the space-time diagram: a line for each process, a dot for each event and an arrow for each message.

import { FATE } from '../../../src/flights.js';
import { stateOf } from '../../cluster.tsx';
import { between, clamp, distance } from '../../geometry.ts';
import type { ClockKind } from '../../options.ts';
import type { Flight } from '../../run.ts';
import { readable, textWidth } from '../../text.ts';
import type { Frame, Point } from '../../view.ts';
import { type Clocks, type Dot, idOf } from './clocks.ts';
import { type Layout, type Sheet, VECTOR_SIZE } from './layout.ts';
import { action } from './words.ts';

interface Props {
  frame: Frame;
  clocks: Clocks;
  kind: ClockKind;
  layout: Layout;
  sheet: Sheet;
  picked: Dot[];
  /** The predecessor of each event on the path between the picked ones. */
  path: Map<Dot, Dot>;
  pick(dot: Dot): void;
}

const segment = (from: Point, to: Point) => `M${from.x} ${from.y}L${to.x} ${to.y}`;
const radiusOf = ({ kind, frame }: Props) => (kind === 'lamport' ? 0.8 : 0.5) * frame.em;

/** Keeps a gesture from the picture, which would capture the pointer. */
export const keepPointer = (event: Event) => event.stopPropagation();

export function Diagram(props: Props) {
  const { sheet } = props;
  const senders = new Map(
    sheet.dots.flatMap((dot) => dot.flights.map((flight) => [flight, dot.source ?? dot] as const)),
  );
  return (
    <g class="t-diagram">
      {sheet.processes.map((process) => (
        <Line key={process} {...props} process={process} />
      ))}
      {[...senders].map(([flight, sender]) => (
        <Arrow key={flight.place} {...props} flight={flight} sender={sender} />
      ))}
      {sheet.dots.map((dot) => (
        <EventDot key={dot.index} {...props} dot={dot} />
      ))}
    </g>
  );
}

function Line({ frame: { run, time, em }, layout, sheet, path, process }: Props & { process: number }) {
  const [first, last] = layout.range(sheet);
  const point = (column: number) => layout.point(sheet, sheet.processes.indexOf(process), clamp(column, first, last));
  const [start, width] = [point(first), textWidth(run.name(process), em) + em];
  const { x, y } = layout.isUpright ? { ...start, y: start.y - 0.8 * em } : { ...start, x: start.x - width / 2 };
  const stretches = [...path]
    .filter(([to, from]) => to.process === process && from.process === process)
    .map(([to, from]) => segment(point(layout.column(from)), point(layout.column(to))));
  return (
    <>
      <path class="t-line" d={segment(start, point(last))} />
      <path class="t-path" d={stretches.join('')} />
      <g
        class="t-process"
        data-peer={process}
        data-life={run.life(process - 1, time)}
        data-state={process > 0 ? stateOf(run, process - 1, time, '') : undefined}
      >
        <rect x={x - width / 2} y={y - 0.8 * em} width={width} height={1.6 * em} rx={process > 0 ? 0.8 * em : 3} />
        <text x={x} y={y}>
          {run.name(process)}
        </text>
      </g>
    </>
  );
}

function Arrow(props: Props & { flight: Flight; sender: Dot }) {
  const { frame, clocks, layout, sheet, path, flight, sender } = props;
  const [receipt, [first, last]] = [clocks.receipts.get(flight), layout.range(sheet)];
  const [from, to] = [sheet.processes.indexOf(flight.from), sheet.processes.indexOf(flight.to)];
  const begin = Math.max(layout.column(sender), first);
  // A message that nobody on this sheet receives ends between two lines.
  const isStub = !receipt || to < 0;
  const line = to < 0 ? from + 0.4 : isStub ? to - 0.45 * Math.sign(to - from) : to;
  const end = isStub ? begin + 0.6 : layout.column(receipt);
  const point = (column: number) =>
    layout.point(sheet, from + ((line - from) * (column - begin)) / (end - begin), column);
  const [tail, goal] = [point(begin), point(Math.min(end, last))];
  const head = isStub || end > last ? goal : between(goal, tail, (radiusOf(props) + 2) / distance(tail, goal));
  const angle = (Math.atan2(head.y - tail.y, head.x - tail.x) * 180) / Math.PI;
  const isLost = flight.fate === FATE.lost;
  const isUnderWay = flight.at <= frame.time && frame.time < (receipt?.at ?? flight.until);
  const state = flight.at > frame.time ? 'ahead' : isUnderWay ? 'under-way' : isLost ? 'lost' : 'received';
  return (
    <g class="t-arrow" data-state={receipt && path.get(receipt) === sender ? 'path' : state}>
      {isUnderWay && <path class="t-grip" data-flight={flight.place} d={segment(tail, head)} />}
      <path class="t-shaft" d={segment(tail, head)} />
      {end <= last && (
        <path
          d={isLost ? 'M-5 -5L5 5M-5 5L5 -5' : 'M-1 0L-10 -4V4Z'}
          transform={`translate(${head.x} ${head.y}) rotate(${isLost ? 0 : angle}) scale(${frame.em / 18})`}
        />
      )}
    </g>
  );
}

/** The side of its line on which an event's vector goes: away from its arrow, and from a close neighbour's vector. */
function sideOf(props: Props, dot: Dot): number {
  const [{ layout, sheet }, { previous, source, flights, process }] = [props, dot];
  const isClose = previous && sheet.dots.includes(previous) && layout.column(dot) - layout.column(previous) === 1;
  if (isClose && !layout.isUpright) return -sideOf(props, previous);
  return sheet.processes.indexOf(source?.process ?? flights[0]?.to ?? 0) < sheet.processes.indexOf(process) ? 1 : -1;
}

function EventDot(props: Props & { dot: Dot }) {
  const { frame, clocks, kind, layout, sheet, picked, pick, dot } = props;
  const { run, time, em, box } = frame;
  const { x, y } = layout.point(sheet, sheet.processes.indexOf(dot.process), layout.column(dot));
  const [radius, letter] = [radiusOf(props), 'ab'[picked.indexOf(dot)]];
  const isKnown = dot.at <= time || picked.length > 0;
  const vector = kind === 'vector' && isKnown ? clocks.vector(dot, sheet.processes) : '';
  const half = textWidth(vector, VECTOR_SIZE * em) / 2;
  const away = sideOf(props, dot);
  const isCramped =
    layout.isUpright && Math.abs(x + away * (radius + 2 * half) - box.x - box.width / 2) > box.width / 2;
  const side = isCramped ? -away : away;
  const beside = (gap: number, room: number) =>
    layout.isUpright ? { x: side * (gap + room), y: 0 } : { x: 0, y: side * (gap + Math.sign(gap) * 0.4 * em) };
  const label = beside(radius + 0.25 * em, half);
  const pressed = (event: KeyboardEvent) => {
    if (event.key !== 'Enter' && event.key !== ' ') return;
    event.preventDefault();
    pick(dot);
  };
  return (
    // biome-ignore lint/a11y/useSemanticElements: SVG has no button element.
    <g
      class={`t-dot${isKnown ? '' : ' t-ahead'}${dot.at === time ? ' t-now' : ''}`}
      transform={`translate(${x} ${y})`}
      role="button"
      tabindex={0}
      aria-pressed={letter !== undefined}
      data-event={idOf(run, dot)}
      data-relation={picked.length === 1 && picked[0] ? clocks.relation(dot, picked[0]) : undefined}
      onPointerDown={keepPointer}
      onClick={() => pick(dot)}
      onKeyDown={pressed}
    >
      <title>{action(run, dot)}</title>
      <circle class="t-reach" r={em} />
      <circle class="t-disc" r={isKnown ? radius : 0.35 * em} />
      {kind === 'lamport' && isKnown && (
        <text font-size={readable(em * Math.min(1, 2.2 / String(dot.lamport).length))}>{dot.lamport}</text>
      )}
      {vector && (
        <text
          class="t-note"
          font-size={VECTOR_SIZE * em}
          x={clamp(label.x, box.x + half - x, box.x + box.width - half - x)}
          y={label.y}
        >
          {vector}
        </text>
      )}
      {letter && (
        <text class="t-note t-letter" {...beside(-radius - 0.3 * em, -0.4 * em)}>
          {letter}
        </text>
      )}
    </g>
  );
}
