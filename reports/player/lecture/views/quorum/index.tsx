// The diagram of replicas and quorums: the cluster with each replica's copy and two quorums, and a table beside it.

import './quorum.css';
import { Cluster, roleOf } from '../../cluster.tsx';
import { Facts } from '../../facts.ts';
import { around, clamp, isWide, stacked } from '../../geometry.ts';
import { messageName } from '../../messages.tsx';
import { RING_MAX } from '../../places.ts';
import type { Flight, Run } from '../../run.ts';
import { textWidth } from '../../text.ts';
import type { Box, ClusterProps, Frame, Point, Setting, View } from '../../view.ts';
import { KIND, keyName, type Size, type Sizes, valueText } from './facts.ts';
import { type Moment, momentOf } from './moment.ts';
import { isShort, narrated, stepsOf } from './steps.ts';
import { belongsTo, isLocal, quorumAt, type Round, Store } from './store.ts';
import { Chip, isOutdated, Table, tableHeight } from './table.tsx';

/** The most operations in the table, and the most buttons for one of N, R and W. */
const ROWS_MAX = 4;
const CHOICES_MAX = 7;
/** Among more nodes, one area around a quorum would also cover nodes that are not in it. */
const JOINED_MAX = 6;
/** The height of the cluster above the table, in em. */
const CLUSTER_HEIGHT = 19;

export const quorum: View = {
  name: 'quorum',
  scene(run) {
    if (!Facts.exist(run, KIND.copy) && !Facts.exist(run, KIND.sizes)) return null;
    const store = new Store(run);
    const rounds = narrated(store);
    return {
      picture: (frame) => <Picture store={store} rounds={rounds} frame={frame} />,
      sizeIn: (room, em) => stacked(room, (tableHeight(store, Math.min(store.rounds.length, 2)) + CLUSTER_HEIGHT) * em),
      steps: stepsOf(store, rounds),
      replaces: (isShort(run) ? rounds : store.witnesses).length > 0 ? ['operation'] : [],
      settings: store.sizes && settingsOf(store.sizes),
    };
  },
};

function settingsOf({ n, r, w }: Sizes): Setting[] {
  const setting = (label: string, size: Size | null): Setting[] => {
    if (!size?.control || size.control.min >= size.control.max) return [];
    const { path, notation, min, max } = size.control;
    const length = Math.min(max - min + 1, CHOICES_MAX);
    const first = clamp(size.count - Math.floor(length / 2), min, max - length + 1);
    const value = (count: number) => notation.replace('{}', String(count));
    const choices = Array.from({ length }, (_, index) => ({
      label: String(first + index),
      value: value(first + index),
    }));
    return [{ label, path, value: value(size.count), choices }];
  };
  return [...setting('N', n), ...setting('R', r), ...setting('W', w)];
}

/** Divides the picture between the cluster and the table. */
function layout(store: Store, { box, em }: Frame): { cluster: Box; table: Box; rows: number } {
  const room = isWide(box) ? box.height : Math.max(box.height - CLUSTER_HEIGHT * em, box.height * 0.4);
  let rows = Math.min(store.rounds.length, ROWS_MAX);
  while (rows > 2 && tableHeight(store, rows) * em > room + 1) rows -= 1;
  if (isWide(box)) {
    const width = clamp(box.width * 0.43, Math.min(box.width / 2, 20 * em), 28 * em);
    const table = { x: box.x + box.width - width, y: box.y + em / 2, width: width - em / 2, height: box.height - em };
    return {
      cluster: {
        x: box.x + em * 0.7,
        y: box.y + em / 2,
        width: box.width - width - em * 1.7,
        height: box.height - em / 2,
      },
      table,
      rows,
    };
  }
  const height = Math.min(tableHeight(store, rows) * em, room);
  const table = { x: box.x + em / 2, y: box.y + box.height - height - em / 4, width: box.width - em, height };
  return { cluster: { ...box, height: box.height - height - em / 2 }, table, rows };
}

function Picture({ store, rounds, frame }: { store: Store; rounds: Round[]; frame: Frame }) {
  const { run, time, event, em } = frame;
  const { cluster, table, rows } = layout(store, frame);
  const moment = momentOf(store, rounds, frame, rows);

  const look: ClusterProps['look'] = (node) => {
    const copy = moment.copies.get(node);
    const hints = store.hints(node, moment.key, event).map((hint) => `hint for ${run.name((hint.hint_for ?? 0) + 1)}`);
    const age = copy && isOutdated(copy, moment.newest) ? 'outdated' : '';
    const note = [roleOf(run, node, time), age, ...hints.slice(0, 1)].filter(Boolean).join('\n');
    const state = copy ? `${keyName(moment.key)} is ${valueText(copy)}\n${note}` : undefined;
    if (age && run.nodes > RING_MAX) return { fill: 'var(--odd)', ink: 'var(--ink)', note, state };
    const isIdle = !copy && !run.status(node, time)?.role && moment.copies.size > 0;
    return isIdle
      ? { fill: 'var(--paper)', ink: 'var(--muted)', note: note || `no copy of ${keyName(moment.key)}` }
      : { note, state };
  };
  const underlay: ClusterProps['underlay'] = (place, radius) => (
    <>
      <Halo
        look="q-write"
        isJoined={run.nodes <= JOINED_MAX}
        points={members(moment.write, frame, place)}
        radius={radius + Math.min(1.3 * em, radius * 0.6)}
      />
      <Halo
        look="q-read"
        isJoined={run.nodes <= JOINED_MAX}
        points={members(moment.read, frame, place)}
        radius={radius + Math.min(0.9 * em, radius * 0.42)}
      />
    </>
  );
  const badge = (node: number, radius: number) => badgeOf(store, moment, frame, node, radius);
  return (
    <g class="q-picture">
      <Cluster
        frame={frame}
        box={event >= 0 ? cluster : frame.box}
        look={look}
        underlay={underlay}
        message={(flight) => (isShown(run, moment, flight) ? messageName(run, flight) : null)}
        reserved={event >= 0 ? [table] : []}
        decoration={(node, radius) => badge(node, radius)?.box}
        decorate={(node, radius) => {
          const own = badge(node, radius);
          return own && <Chip {...own.chip} />;
        }}
      />
      {moment.followed && (
        <text class="q-aside" x={table.x + table.width} y={frame.box.y + em * 0.9} font-size={em * 0.8}>
          messages of other operations are hidden
        </text>
      )}
      {event >= 0 && <Table store={store} frame={frame} moment={moment} box={table} rows={rows} />}
    </g>
  );
}

/** The picture leaves out the messages that have no part in the operation that it explains. */
function isShown(run: Run, { followed, rounds }: Moment, flight: Flight): boolean {
  if (followed && !belongsTo(run, flight, followed)) return false;
  return (
    flight.from < 0 || flight.to < 0 || !rounds.some((round) => isLocal(run, round) && belongsTo(run, flight, round))
  );
}

const members = (round: Round | undefined, { event }: Frame, place: (peer: number) => Point) =>
  round ? quorumAt(round, event).map((node) => place(node + 1)) : [];

/** The area around the members of a quorum. */
function Halo({
  look,
  isJoined,
  points,
  radius,
}: {
  look: string;
  isJoined: boolean;
  points: Point[];
  radius: number;
}) {
  if (points.length === 0) return null;
  const mean = (axis: 'x' | 'y') => points.reduce((sum, point) => sum + point[axis], 0) / points.length;
  const angle = ({ x, y }: Point) => Math.atan2(y - mean('y'), x - mean('x'));
  const corners = points.toSorted((a, b) => angle(a) - angle(b)).map(({ x, y }) => `${x} ${y}`);
  return <path class={`q-halo ${look}`} d={`M${corners.join(isJoined ? 'L' : 'zM')}z`} stroke-width={2 * radius} />;
}

/** The value that a node stores, on its shoulder. */
function badgeOf(store: Store, moment: Moment, frame: Frame, node: number, radius: number) {
  const copy = moment.copies.get(node) ?? store.hints(node, moment.key, frame.event)[0];
  if (!copy || frame.run.nodes > RING_MAX) return undefined;
  const [text, em] = [valueText(copy), clamp(radius * 0.62, 10, frame.em)];
  const width = clamp(textWidth(text, em * 1.15) + em * 0.8, em * 1.9, em * 4.5);
  const look = copy.hint_for !== undefined ? 'q-hint' : isOutdated(copy, moment.newest) ? 'q-old' : 'q-new';
  const centre = { x: Math.max(radius * 0.55, 7) + width / 2, y: -Math.max(radius * 0.68, em * 1.3) };
  return { chip: { ...centre, em, width, look, text }, box: around(centre, width, em * 1.9) };
}
