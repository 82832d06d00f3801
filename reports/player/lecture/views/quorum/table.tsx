// The table beside the cluster: a column for each replica, a row for its copy, and a row for each recent operation.

import { clamp } from '../../geometry.ts';
import { clientOf, fitted, readable, TEXT_MIN, textWidth } from '../../text.ts';
import type { Box, Frame } from '../../view.ts';
import { type Copy, countOf, isOlder, type Key, keyName, newestOf, valueText } from './facts.ts';
import type { Moment } from './moment.ts';
import { isLocal, quorumAt, type Round, type Store, stateAt } from './store.ts';
import { names } from './words.ts';

/** The heights of the table's parts, in em. */
const HEIGHT = { head: 1.7, row: 2.7, overlap: 1.9, rule: 3 };
/** The size at which the details are still readable. */
const EM_MIN = TEXT_MIN / 0.82;
const LABEL_WIDTH = 8.8;
/** The width of the longest sentence below the table. */
const SENTENCE_WIDTH = 19;
/** The most columns for which the text shrinks. */
const COLUMNS_MAX = 9;
const CELL_WIDTH = { min: 2, max: 5 };

/** The keys that get a row of copies. Beside operations there is room for only one. */
const keysOf = (store: Store, key: Key) => (store.sizes || store.rounds.length > 0 ? [key] : store.keys);

/** The height of the table with `rows` operations, in em. */
export function tableHeight(store: Store, rows: number): number {
  const extras = (rows > 0 ? HEIGHT.overlap : 0) + (store.sizes?.r && store.sizes.w ? HEIGHT.rule : 0);
  return HEIGHT.head + (keysOf(store, null).length + rows) * HEIGHT.row + extras;
}

interface Grid {
  store: Store;
  frame: Frame;
  em: number;
  nodes: number[];
  /** The width of a column, and the centre of a node's column. */
  width: number;
  x(node: number): number;
}

interface Props {
  store: Store;
  frame: Frame;
  moment: Moment;
  box: Box;
  /** The number of operations to leave room for. */
  rows: number;
}

export function Table({ store, frame, moment, box, rows }: Props) {
  const { run, event } = frame;
  const keys = keysOf(store, moment.key);
  const asked = moment.rounds.flatMap((round) => stateAt(round, event).progress.asked);
  const compared = [moment.read, moment.write].flatMap((round) => (round ? quorumAt(round, event) : []));
  // The members of the two quorums come first, because there may be no room for all.
  const all = [
    ...new Set([
      ...(moment.overlap ?? []),
      ...compared,
      ...keys.flatMap((key) => [...store.replicas(key, event).keys()]),
      ...asked,
    ]),
  ];
  const needed = Math.max(SENTENCE_WIDTH, LABEL_WIDTH + Math.min(all.length, COLUMNS_MAX) * CELL_WIDTH.min * 1.1);
  const em = Math.max(EM_MIN, Math.min(frame.em * 1.25, box.height / tableHeight(store, rows), box.width / needed));
  const room = box.width - LABEL_WIDTH * em;
  const nodes = all.slice(0, Math.floor(room / (CELL_WIDTH.min * em))).sort((a, b) => a - b);
  const width = Math.min(room / Math.max(nodes.length, 1), CELL_WIDTH.max * em);
  const total = LABEL_WIDTH * em + width * nodes.length;
  const x = (node: number) => LABEL_WIDTH * em + (nodes.indexOf(node) + 0.5) * width;
  const longest = Math.max(...nodes.map((node) => textWidth(run.name(node + 1), 1)));
  const headSize = readable(clamp((width * 0.8) / longest, em * 0.7, em));
  const grid = { store, frame, em, nodes, width, x };
  const y = (row: number) => (HEIGHT.head + (row + 0.5) * HEIGHT.row) * em;
  const end = y(keys.length + moment.rounds.length - 0.5);
  const [left, top] = [box.x + (box.width - total) / 2, box.y + (box.height - tableHeight(store, rows) * em) / 2];
  return (
    <g class="q-table" transform={`translate(${left} ${top})`} font-size={em}>
      {moment.overlap
        ?.filter((node) => nodes.includes(node))
        .map((node) => (
          <rect key={node} class="q-overlap" x={x(node) - width / 2} width={width} height={end} rx={em / 2} />
        ))}
      {nodes.length < all.length && (
        <Label y={em * 0.3} em={em} title="" detail={`${nodes.length} of ${all.length} replicas`} />
      )}
      {nodes.map((node) => (
        <text key={node} class="q-head" x={x(node)} y={em * 0.9} font-size={headSize}>
          {fitted(run.name(node + 1), headSize, width)}
        </text>
      ))}
      {keys.map((key, row) => (
        <Copies key={key} grid={grid} of={key} y={y(row)} />
      ))}
      {moment.rounds.length > 0 && <path class="q-line" d={`M0 ${y(keys.length - 0.5)}h${total}`} />}
      {moment.rounds.map((round, row) => (
        <Operation key={round.first.event} grid={grid} round={round} moment={moment} y={y(keys.length + row)} />
      ))}
      <Overlap grid={grid} moment={moment} x={total / 2} y={end + em * 0.95} width={box.width} />
      <Rule
        store={store}
        isTold={frame.isRevealed || moment.overlap !== undefined}
        em={em}
        x={total / 2}
        y={tableHeight(store, rows) * em}
      />
    </g>
  );
}

/** The replicas that the two quorums share. Sharing none is a warning only if the read did not get the write's value. */
function Overlap({ grid, moment, x, y, width }: { grid: Grid; moment: Moment; x: number; y: number; width: number }) {
  const { overlap, read, write } = moment;
  if (!overlap) return null;
  const hasSeenWrite = read?.decided?.progress.value.value === write?.decided?.progress.value.value;
  const [look, text] =
    overlap.length > 0
      ? ['', `The write and the read share ${names(grid.frame.run, overlap)}`]
      : hasSeenWrite
        ? ['q-detail', 'The copy arrived in time for this read']
        : ['q-none', 'The write and the read share no replica'];
  return (
    <text class={`q-shared ${look}`} x={x} y={y}>
      {overlap.length > 0 ? fitted(text, grid.em * 0.9, width) : text}
    </text>
  );
}

function Label({ y, em, title, detail }: { y: number; em: number; title: string; detail: string }) {
  const width = (LABEL_WIDTH - 0.2) * em;
  return (
    <>
      <text class="q-title" y={detail ? y - em * 0.5 : y}>
        {fitted(title, em, width)}
      </text>
      <text class="q-detail" y={y + em * 0.6}>
        {detail}
      </text>
    </>
  );
}

interface ChipProps {
  x: number;
  y: number;
  em: number;
  width: number;
  look: string;
  text: string;
}

/** A value or a sign in a rounded box. */
export function Chip({ x, y, em, width, look, text }: ChipProps) {
  const size = readable(clamp((width - em * 0.3) / textWidth(text, 1), em * 0.65, em * 1.15));
  return (
    <g class={`q-chip ${look}`}>
      <rect x={x - width / 2} y={y - em * 0.95} width={width} height={em * 1.9} rx={em * 0.4} />
      <text x={x} y={y} font-size={size}>
        {fitted(text, size, width - em * 0.2)}
      </text>
    </g>
  );
}

export const isOutdated = (copy: Copy, newest: Copy | undefined) => newest !== undefined && copy.value !== newest.value;

function Cell({ grid, node, ...rest }: { grid: Grid; node: number; y: number; look: string; text: string }) {
  const { em, width, x } = grid;
  return (
    <g data-replica={node}>
      <Chip {...rest} x={x(node)} em={em} width={width - Math.min(em * 0.9, width / 6)} />
    </g>
  );
}

function Copies({ grid, of: key, y }: { grid: Grid; of: Key; y: number }) {
  const { store, frame, em, nodes } = grid;
  const copies = store.replicas(key, frame.event);
  const newest = newestOf([...copies.values()]);
  const outdated = [...copies.values()].filter((copy) => isOutdated(copy, newest)).length;
  const detail = outdated > 0 ? `${outdated} of ${copies.size} outdated` : copies.size > 1 ? 'all the same' : '';
  return (
    <g class="q-copies">
      <Label y={y} em={em} title={`copies of ${keyName(key)}`} detail={detail} />
      {nodes.map((node) => {
        const copy = copies.get(node) ?? store.hints(node, key, frame.event)[0];
        if (!copy) return null;
        const age = copy.hint_for !== undefined ? 'q-hint' : isOutdated(copy, newest) ? 'q-old' : 'q-new';
        const look = frame.run.life(node, frame.time) === 'down' ? `${age} q-down` : age;
        return <Cell key={node} grid={grid} node={node} y={y} look={look} text={valueText(copy)} />;
      })}
    </g>
  );
}

function Operation({ grid, round, moment, y }: { grid: Grid; round: Round; moment: Moment; y: number }) {
  const { run, event, time } = grid.frame;
  const { progress } = stateAt(round, event);
  const counted = stateAt(round, Math.min(event, round.decided?.event ?? event)).progress;
  const quorum = quorumAt(round, event);
  const client = clientOf(run, round.operation);
  const isAnswered = counted.outcome === 'succeeded';
  const verb = round.isWrite ? 'writes' : 'reads';
  const title = `${client} ${verb}${round.isWrite || isAnswered ? ` ${valueText(counted.value)}` : ''}`;
  const isOver = counted.outcome === 'failed' || round.operation.left <= time;
  const state = isAnswered ? 'done' : isOver ? 'gave up' : 'waiting';
  const noun = counted.is_storing ? ['ack', 'acks'] : ['reply', 'replies'];
  const detail = `${countOf(counted)} of ${counted.needed} ${noun[counted.needed === 1 ? 0 : 1]}: ${state}`;
  const isCompared = round === moment.write || round === moment.read;
  return (
    <g class={`q-round ${round.isWrite ? 'q-write' : 'q-read'}${isCompared ? '' : ' q-past'}`}>
      <Label y={y} em={grid.em} title={title} detail={detail} />
      {grid.nodes
        .filter((node) => node === round.node || !isLocal(run, round))
        .map((node) => {
          const reply = progress.replies.find(([from]) => from === node)?.[1];
          const text = round.isWrite
            ? progress.acknowledged.includes(node)
              ? '✓'
              : ''
            : reply
              ? valueText(reply)
              : '';
          if (!text && !progress.asked.includes(node)) return null;
          const age = !round.isWrite && reply && isOlder(reply, counted.value) ? ' q-overruled' : '';
          const look = quorum.includes(node) ? `q-counted${age}` : text ? 'q-late' : 'q-silent';
          return <Cell key={node} grid={grid} node={node} y={y} look={look} text={text} />;
        })}
    </g>
  );
}

/** N, R and W. Their consequence would give a prediction away, so it waits until `isTold`. */
function Rule({ store, isTold, em, x, y }: { store: Store; isTold: boolean; em: number; x: number; y: number }) {
  const { sizes } = store;
  if (!sizes?.r || !sizes.w) return null;
  const [n, r, w] = [sizes.n.count, sizes.r.count, sizes.w.count];
  const isGreater = r + w > n;
  const guarantee = sizes.is_sloppy
    ? 'but other nodes may stand in for replicas'
    : 'every read shares a replica with every completed write';
  const consequence = isGreater ? guarantee : 'a read can miss a completed write';
  const usual = isTold ? consequence : `a read waits for ${r} of ${n} replicas, a write for ${w}`;
  const meaning = store.hasOwnLevels ? 'but some operations use other quorums' : usual;
  return (
    <g class="q-rule">
      <text x={x} y={y - em * 1.9}>
        <tspan class="q-read">R</tspan> + <tspan class="q-write">W</tspan> {isGreater ? '>' : '≤'} N
        <tspan dx={em * 1.2}>
          <tspan class="q-read">{r}</tspan> + <tspan class="q-write">{w}</tspan> {isGreater ? '>' : '≤'} {n}
        </tspan>
      </text>
      <text class="q-detail" x={x} y={y - em * 0.65}>
        {meaning}
      </text>
    </g>
  );
}
