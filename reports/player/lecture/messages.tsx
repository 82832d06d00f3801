// The messages in flight, with their names where there is room.

import { shadesOf } from '../src/colors.js';
import { FATE } from '../src/flights.js';
import type { Plan } from './cluster.tsx';
import { around, between, clamp, distance, overlap } from './geometry.ts';
import { crossAt } from './links.tsx';
import { DETAILED } from './places.ts';
import type { Flight, Run } from './run.ts';
import { fitted, textWidth } from './text.ts';
import type { Box, ClusterProps, Point } from './view.ts';

/** The most messages that are drawn at once, and the most that have labels. */
const DRAWN_MAX = 400;
const LABELS_MAX = 14;
/** The most messages in the debugger, which also draws those of large clusters. */
const DETAILED_MAX = 2000;

const shadesByRun = new WeakMap<Run, Map<number, number>>();

function colorOf(run: Run, { kind }: Flight): string {
  if (!shadesByRun.has(run)) shadesByRun.set(run, shadesOf(run));
  return `var(--kind-${shadesByRun.get(run)?.get(kind) ?? 0})`;
}

/** The name of a message: its paper's name, or `request` or `reply` for a client's. */
export function messageName(run: Run, flight: Flight): string {
  return flight.from < 0 ? 'request' : flight.to < 0 ? 'reply' : run.label(flight.kind);
}

interface Shown {
  flight: Flight;
  tail: Point;
  head: Point;
  /** The head's position on arrival. */
  goal: Point;
  /** The direction, in degrees. */
  angle: number;
  isLost: boolean;
  text: string;
}

function locate({ frame, at, size, detail }: Plan, flight: Flight, text: string | null): Shown[] {
  // In the debugger, a client that is not drawn is just above its node.
  const above = (node?: Point) => detail && node && { x: node.x, y: node.y - size(1) * 2 - frame.em };
  const [from, to] = [at.get(flight.from) ?? above(at.get(flight.to)), at.get(flight.to) ?? above(at.get(flight.from))];
  if (!from || !to || from === to || text === null) return [];
  const isDoomed = flight.fate === FATE.lost;
  const took = isDoomed || flight.until === Infinity ? frame.run.flights.usual * 1.6 : flight.until - flight.at;
  const gone = Math.min((frame.time - flight.at) / Math.max(took, 1), isDoomed ? 0.5 : 1);
  const length = distance(from, to) || 1;
  // Each direction keeps to its side of the link, so that a message and its reply do not meet.
  const aside = (frame.em * 0.3) / length;
  const point = (way: number) => {
    const { x, y } = between(from, to, way / length);
    return { x: x - (to.y - from.y) * aside, y: y + (to.x - from.x) * aside };
  };
  // A message is clear of its sender from the start, so that a step shows what was sent.
  const first = Math.min(size(flight.from) + frame.em * 2.2, length * 0.42);
  const last = Math.max(length - size(flight.to) - frame.em * 0.6, length * 0.58);
  const way = first + (last - first) * gone;
  const tail = point(Math.max(Math.min(size(flight.from), way), detail ? 0 : way - frame.em * 3));
  const angle = (Math.atan2(to.y - from.y, to.x - from.x) * 180) / Math.PI;
  const isLost = isDoomed && gone >= 0.5;
  return [
    { flight, tail, head: point(way), goal: point(last), angle, isLost, text: isLost && text ? `${text} lost` : text },
  ];
}

/** Finds a free spot for each label. A label that has none is left out. */
function labels({ frame: { em, box } }: Plan, shown: Shown[], obstacles: Box[]) {
  const taken = [...obstacles, ...shown.map(({ head }) => around(head, em * 0.8, em * 0.8))];
  const done: { batch: string; head: Point }[] = [];
  return shown.flatMap(({ flight, head, isLost, text: full }) => {
    const text = fitted(full, em * 0.8, em * 14);
    // Messages that leave a node together share a label until they are far apart.
    const batch = `${flight.from} ${flight.at} ${text}`;
    if (!text || done.some((other) => other.batch === batch && distance(other.head, head) < 10 * em)) return [];
    const [width, height] = [textWidth(text, em * 0.8), em * 0.95];
    const [dx, dy] = [width / 2 + em * 0.6, em];
    const offsets = [0, 1, -1].flatMap((row) => [1, -1, 0].map((column) => ({ x: column * dx, y: -row * dy })));
    const spots = offsets.map(({ x, y }) => ({
      x: clamp(head.x + x, box.x + width / 2, box.x + box.width - width / 2),
      y: clamp(head.y + y, box.y + height / 2, box.y + box.height - height / 2),
    }));
    const spot = spots.find((point) => !taken.some((other) => overlap(other, around(point, width, height))));
    if (!spot) return [];
    taken.push(around(spot, width, height));
    done.push({ batch, head });
    return [{ flight, spot, text, isLost }];
  });
}

interface Props {
  plan: Plan;
  taken: Box[];
  message: ClusterProps['message'];
  isAlarming?: ClusterProps['isAlarming'];
}

export function Messages({ plan, taken, message, isAlarming = () => false }: Props) {
  const { run, time, em } = plan.frame;
  const { detail } = plan;
  const isSelected = ({ place }: Flight) => place === detail?.flight;
  // The step of a message without latency must show it too.
  const isJustSent = ({ at }: Flight) => run.document.is_external && at === time;
  const shown = run.flights
    .between(time, time)
    .filter((flight) => detail || flight.fate === FATE.lost || flight.until > time || isJustSent(flight))
    .flatMap((flight) => locate(plan, flight, message ? message(flight) : messageName(run, flight)))
    .filter(({ flight }, index) => index < (detail ? DETAILED_MAX : DRAWN_MAX) || isSelected(flight));
  const first = shown.filter(({ flight }) => isAlarming(flight) || isSelected(flight));
  const named = shown.length <= LABELS_MAX ? [...new Set([...first, ...shown])] : first.slice(0, LABELS_MAX);
  const size = clamp(plan.size(1) / 3, detail && run.nodes <= DETAILED.ringMax ? 5 : 2.5, em * 0.5);
  const paint = (flight: Flight, isLost: boolean) => ({
    color: isLost || isAlarming(flight) ? 'var(--alarm)' : colorOf(run, flight),
  });
  return (
    <g>
      {shown.map(({ flight, tail, head, goal, angle, isLost }) => (
        <g key={flight.place} data-flight={flight.place} class="l-message" style={paint(flight, isLost)}>
          <path
            class="l-trail"
            d={`M${tail.x} ${tail.y}L${head.x} ${head.y}`}
            stroke-width={isSelected(flight) ? 4 : detail ? clamp(size / 3, 1.5, 2) : size / 3}
          />
          {isSelected(flight) && <path class="l-trail l-ahead" d={`M${head.x} ${head.y}L${goal.x} ${goal.y}`} />}
          <g transform={`translate(${head.x} ${head.y}) rotate(${isLost ? 0 : angle})`}>
            <circle r={size * 2} />
            {detail && flight.isLate && <circle class="l-late" r={size * 1.5} />}
            {detail && flight.fate === FATE.again && <circle class="l-duplicate" r={size * 1.7} />}
            {isLost ? (
              <path class="l-cross" d={crossAt(0, 0, size * 0.8)} />
            ) : (
              <path class="l-head" d={`M${size * 1.2} 0L${-size} ${size}L${-size / 2} 0L${-size} ${-size}z`} />
            )}
          </g>
        </g>
      ))}
      {labels(plan, named, taken).map(({ flight, spot, text, isLost }) => (
        <text key={flight.place} class="l-label" {...spot} font-size={em * 0.8} style={paint(flight, isLost)}>
          {text}
        </text>
      ))}
    </g>
  );
}
