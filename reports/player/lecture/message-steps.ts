// The steps of messages between nodes, for a program that has no view.

import { FATE } from '../src/flights.js';
import { after } from '../src/time.js';
import { listed } from '../src/words.js';
import type { Flight, Run, Step } from './run.ts';

/** In a run with at most this many messages, each is a step. */
const MESSAGES_MAX = 200;
/** In a longer run, the steps of one kind of message on one link, until a fault starts or ends. */
const REPEATS_MAX = 2;
/** The messages just before a violation are steps in any case. */
const BEFORE_VIOLATION = 25;

const isLost = ({ fate }: Flight) => fate === FATE.lost;

export function messageSteps(run: Run): Step[] {
  const flights = run.flights.all.filter(({ from, to, fate }) => from > 0 && to > 0 && fate !== FATE.again);
  const chosen = new Set(flights.length <= MESSAGES_MAX ? flights : notable(run, flights));
  const batches = Map.groupBy(flights, (flight) => `${flight.at} ${flight.from} ${flight.kind} ${isLost(flight)}`);
  return [...batches.values()].flatMap((batch) => {
    const flight = batch.find((own) => chosen.has(own));
    if (!flight) return [];
    const { at, from, kind } = flight;
    const receivers = listed(batch.map(({ to }) => run.name(to)));
    const loss = isLost(flight) ? ', but it is lost' : '';
    const text = `${run.name(from)} sends “${run.label(kind)}” to ${receivers}${loss}`;
    return [{ at, text, kind: 'message', rank: 1, who: [from] }];
  });
}

/** Leaves out repetitions, such as heartbeats. */
function notable({ document: { faults, steps } }: Run, flights: Flight[]): Flight[] {
  const changes = faults.flatMap(({ at, until }) => [at, until ?? at]).sort((a, b) => a - b);
  const repeats = Map.groupBy(flights, ({ at, from, to, kind }) => `${after(changes, at)} ${from} ${to} ${kind}`);
  const violation = steps.find(({ kind }) => kind === 'violation')?.at ?? -1;
  const prelude = flights.filter(({ at }) => at <= violation).slice(-BEFORE_VIOLATION);
  return [...[...repeats.values()].flatMap((same) => same.slice(0, REPEATS_MAX)), ...prelude];
}
