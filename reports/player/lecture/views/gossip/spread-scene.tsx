// The diagram of a spread: who knows, who told whom, and the number of informed nodes over time.

import { Cluster } from '../../cluster.tsx';
import { RING_MAX } from '../../places.ts';
import type { Run } from '../../run.ts';
import type { Box, Frame, Point, Scene } from '../../view.ts';
import { Arrows, arrowKey, Curve, countAt, divide, dotKey, HEADING, Heading, inset, legend } from './parts.tsx';
import { fit, type Rings, ringsOf } from './rings.ts';
import { type Copy, hasStops, nounOf, readSpread, roundAt, type Spread, statesAt, type Update } from './spread.ts';
import { spreadSteps } from './spread-steps.ts';
import { counted, REPLACED, whole } from './words.ts';

/** The most nodes that show how often they heard the update, with an arrow for each time. */
const COUNTED_MAX = 9;

const LOOKS = {
  unaware: { fill: 'var(--paper)', ink: 'var(--ink)' },
  stopped: { fill: 'var(--plain)', ink: 'var(--plain-ink)' },
  informed: { fill: 'var(--lead)', ink: 'var(--lead-ink)' },
};

/** The meaning of a colour. `stops` says whether nodes ever stop passing an update on. */
const meaningOf = (kind: keyof typeof LOOKS, stops: boolean) =>
  ({ unaware: 'does not know', stopped: 'knows, has stopped', informed: stops ? 'passes it on' : 'knows' })[kind];

interface Moment {
  frame: Frame;
  spread: Spread;
  update: Update;
  /** The copies that have arrived. */
  copies: Copy[];
}

export function spreadScene(run: Run): Scene | null {
  const spread = readSpread(run);
  const [first] = spread.followed;
  if (!first) return null;
  const rings = new Map<Update, Rings>();
  const picture = (frame: Frame) => {
    const update = spread.followed.findLast(({ from }) => from <= frame.time) ?? first;
    if (frame.event < 0) return <Cluster frame={frame} box={frame.box} />;
    if (run.nodes > RING_MAX && !rings.has(update)) rings.set(update, ringsOf(run.nodes, update));
    const moment = { frame, spread, update, copies: update.copies.filter(({ at }) => at <= frame.time) };
    const { main, panel } = divide(frame);
    return (
      <g class="g-spread">
        <Nodes moment={moment} box={main} rings={rings.get(update)} />
        <Panel moment={moment} box={panel} />
      </g>
    );
  };
  return { picture, steps: spreadSteps(run, spread), replaces: REPLACED };
}

function Nodes({ moment, box, rings }: { moment: Moment; box: Box; rings: Rings | undefined }) {
  const { frame, spread, update, copies } = moment;
  const { run, time, em } = frame;
  const [states, stops] = [statesAt(run, update, time), hasStops(update)];
  const look = (node: number) => {
    const state = states[node];
    const heard = run.nodes <= COUNTED_MAX ? copies.filter(({ to }) => to === node).length : 0;
    const note = heard > 0 ? `heard ${heard}×` : '';
    const kind = state === 'unaware' ? state : state === 'knows' && stops ? 'stopped' : 'informed';
    return { ...LOOKS[kind], note, state: `${meaningOf(kind, stops)}\n${note}` };
  };
  const since = spread.round > 0 ? roundAt(spread, time) * spread.round : time - (update.until - update.from) / 12;
  const underlay = (place: (peer: number) => Point, radius: number) => {
    const arrows = (kind: string, head: number, keep: (copy: Copy) => boolean) => {
      const pairs = copies.filter(keep).map(({ from, to }): [Point, Point] => [place(from + 1), place(to + 1)]);
      return <Arrows pairs={pairs} radius={radius} head={head} kind={kind} />;
    };
    if (rings) return arrows('g-told g-thin', 0, ({ isNew }) => isNew);
    // A thin line shows where each message in flight is heading.
    const flying = run.flights.between(time, time).filter(({ at, until }) => until > time || at === time);
    const courses = flying.map(({ from, to }): [Point, Point] => [place(from), place(to)]);
    return [
      <Arrows key="courses" pairs={courses} radius={radius} head={0} kind="g-course" />,
      run.nodes <= COUNTED_MAX && arrows('g-redundant g-old', em * 0.55, ({ at, isNew }) => !isNew && at < since),
      arrows('g-told g-old', em * 0.55, ({ at, isNew }) => isNew && at < since),
      arrows('g-redundant', em * 0.75, ({ at, isNew }) => !isNew && at >= since),
      arrows('g-told', em * 0.85, ({ at, isNew }) => isNew && at >= since),
    ];
  };
  // Small nodes leave room for the arrows between neighbours on the ring.
  const radius = run.nodes > COUNTED_MAX ? (Math.min(box.width, box.height) * 0.72) / run.nodes : undefined;
  const large = rings ? { ...fit(rings, box), message: () => null } : { radius: radius && Math.min(radius, 1.5 * em) };
  return <Cluster frame={frame} box={box} look={look} underlay={underlay} {...large} />;
}

function Panel({ moment: { frame, spread, update, copies }, box }: { moment: Moment; box: Box }) {
  const { run, time, em } = frame;
  const stops = hasStops(update);
  const [keys, height] = legend(box, em, [
    dotKey(em, LOOKS.informed.fill, meaningOf('informed', stops)),
    ...(stops ? [dotKey(em, LOOKS.stopped.fill, meaningOf('stopped', stops))] : []),
    dotKey(em, LOOKS.unaware.fill, meaningOf('unaware', stops)),
    arrowKey(em, 'g-told', run.nodes > RING_MAX ? 'told it first; late nodes are further out' : 'told it first'),
    ...(run.nodes > RING_MAX ? [] : [arrowKey(em, 'g-redundant', 'knew already')]),
  ]);
  const informed = countAt(update.informed, time);
  const wasted = copies.filter(({ isNew }) => !isNew).length;
  const { from, until } = update;
  const axis =
    spread.round > 0
      ? {
          from: roundAt(spread, from) * spread.round,
          until: (roundAt(spread, until) + 2) * spread.round,
          round: spread.round,
        }
      : { from, until: until + Math.max((until - from) / 8, run.flights.usual), isRelative: update.origins.length > 0 };
  return (
    <>
      <Heading
        box={box}
        em={em}
        title={`${whole(informed)} of ${whole(run.nodes)} ${informed === 1 ? 'knows' : 'know'} ${nounOf(spread)}`}
        detail={`${counted(copies.length, 'copy', 'copies')} delivered, ${whole(wasted)} redundant`}
      />
      <Curve frame={frame} box={inset(box, HEADING * em, height)} series={update.informed} {...axis} />
      {keys}
    </>
  );
}
