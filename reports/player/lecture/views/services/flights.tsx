// The single requests and replies of a short run, on their edges.

import { FATE } from '../../../src/flights.js';
import { clamp } from '../../geometry.ts';
import { crossAt } from '../../links.tsx';
import type { Flight } from '../../run.ts';
import { type Attempt, isAbandoned } from './attempts.ts';
import { CHIP, Chip, Text } from './chip.tsx';
import type { Drawing } from './drawing.ts';
import { along, type Curve, lengthOf } from './layout/curves.ts';

interface Flying {
  flight: Flight;
  attempt: Attempt;
  curve: Curve;
  /** The share of its way that the message has behind it. */
  gone: number;
}

function lookOf({ attempt, flight }: Flying, time: number): [kind: string, word: string] {
  if (flight === attempt.call) return attempt.number > 1 ? ['retry', 'retry'] : ['first', 'request'];
  if (isAbandoned(attempt, time)) return ['abandoned', 'late reply'];
  return attempt.isError ? ['error', 'error'] : ['ok', 'reply'];
}

function flyingAt({ frame: { run, time }, layout, series: { graph }, attempts }: Drawing): Flying[] {
  return run.flights.between(time, time).flatMap((flight) => {
    const attempt = attempts?.byFlight.get(flight);
    const edge = attempt && graph.edge(attempt.from, graph.of(attempt.to)?.name ?? '');
    const curve = edge && layout.routes.get(edge)?.curve;
    const isDoomed = flight.fate === FATE.lost;
    if (!attempt || !curve || (!isDoomed && flight.until <= time)) return [];
    const took = isDoomed || flight.until === Infinity ? run.flights.usual * 1.6 : flight.until - flight.at;
    return { flight, attempt, curve, gone: clamp((time - flight.at) / Math.max(took, 1), 0, isDoomed ? 0.5 : 1) };
  });
}

export function Flights({ drawing }: { drawing: Drawing }) {
  const flying = flyingAt(drawing);
  const lanes = [...drawing.layout.routes.values()].flatMap(({ curve }) =>
    [true, false].map((isCall) =>
      flying.filter((own) => own.curve === curve && (own.flight === own.attempt.call) === isCall),
    ),
  );
  return <>{lanes.flatMap((lane) => laneOf(drawing, lane))}</>;
}

/** The messages of one edge and direction. Those that left together go one behind the other. */
function laneOf({ frame, layout: { unit, isVertical }, isSparse }: Drawing, lane: Flying[]) {
  let ahead = -Infinity;
  return lane.toReversed().map((own, index) => {
    const { flight, attempt, curve, gone } = own;
    const length = lengthOf(curve) / unit;
    const margin = Math.min(0.4, (isVertical ? 0.8 : 2) / length);
    const apart = Math.min((CHIP * 1.3) / length, (1 - 2 * margin) / Math.max(lane.length - 1, 1));
    const limit = 1 - margin - apart * (lane.length - 1 - index);
    ahead = Math.min(Math.max(margin + gone * (1 - 2 * margin), ahead + apart), limit);
    const side = flight === attempt.call ? -1 : 1;
    const { x, y } = along(curve, side < 0 ? ahead : 1 - ahead);
    const aside = side * unit * 0.95;
    const [kind, word] = lookOf(own, frame.time);
    const isLost = flight.fate === FATE.lost && gone >= 0.5;
    // Discs that lie on each other show only the number of the uppermost.
    const isCovered = apart * length < CHIP * 0.9 && index < lane.length - 1;
    const origin = isVertical ? `${x - aside} ${y}` : `${x} ${y + aside}`;
    const beside = isVertical ? { x: -side, class: side > 0 ? 's-end' : '' } : { y: side * 1.3, class: 's-middle' };
    return (
      <g key={flight.place} data-flight={flight.place} transform={`translate(${origin}) scale(${unit})`}>
        <Chip request={isCovered ? 0 : attempt.request} kind={kind} />
        {isLost && <path class="s-cross" d={crossAt(0, 0, 0.65)} />}
        {isSparse && lane.length === 1 && <Text {...beside}>{isLost ? 'lost' : word}</Text>}
      </g>
    );
  });
}
