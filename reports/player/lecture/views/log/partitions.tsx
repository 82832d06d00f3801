// Partitions: each replica's records along their offsets, the high watermark, and the consumers' positions.

import type { JSX } from 'preact';
import { roundStep } from '../../../src/time.js';
import type { Box, Frame } from '../../view.ts';
import type { AtNode, Partition, Replica } from './facts.ts';

/** The fewest offsets that an axis shows. */
const OFFSETS_MIN = 12;
/** The height of a row, in units of the text's size. */
const [ROW_MIN, ROW_MAX] = [1.15, 2];

interface Axis {
  from: number;
  until: number;
  x(offset: number): number;
}

interface Row {
  frame: Frame;
  axis: Axis;
  left: number;
  y: number;
  height: number;
}

/** An axis that holds all ends and positions, and that moves in round steps. */
function axisOf({ replicas, offsets }: Partition, left: number, width: number): Axis {
  const points = [...replicas.flatMap((own) => [own.end, own.high_watermark]), ...offsets.map(({ offset }) => offset)];
  const [low, high] = [Math.min(...points), Math.max(...points)];
  const step = roundStep(Math.max(OFFSETS_MIN, high - low) / 3);
  const from = Math.max(0, (Math.floor(low / step) - 1) * step);
  const until = Math.max(from + OFFSETS_MIN, (Math.floor(high / step) + 1) * step);
  const x = (offset: number): number => left + (Math.max(0, offset - from) / (until - from)) * width;
  return { from, until, x };
}

/** Runs of records with one epoch and one state; single records if they are wide enough. */
function runsOf(replica: Replica, { from }: Axis, isWide: boolean): { from: number; until: number; epoch: number }[] {
  const start = Math.max(replica.start, from);
  const cuts = isWide
    ? Array.from({ length: Math.max(0, replica.end - start) }, (_, index) => start + index)
    : [start, replica.high_watermark, ...replica.epochs.map(([, first]) => first)];
  const starts = [...new Set(cuts)].filter((cut) => cut >= start && cut < replica.end).sort((a, b) => a - b);
  return starts.map((own, index) => ({
    from: own,
    until: starts[index + 1] ?? replica.end,
    epoch: Math.max(0, ...replica.epochs.filter(([, first]) => first <= own).map(([epoch]) => epoch)),
  }));
}

function standingOf({ leader }: Partition, node: number): string {
  if (!leader) return '';
  return leader.leader === node ? 'leader' : leader.in_sync.includes(node) ? 'in sync' : 'out of sync';
}

/** All that the panels tell of a node, for its accessible name. */
export function partitionState(all: Partition[], node: number): string[] {
  return all.flatMap((partition) => {
    const ends = partition.replicas.filter((own) => own.node === node).map(({ end }) => `ends at ${end}`);
    const positions = partition.offsets.filter((own) => own.node === node && own.group === null);
    const parts = [
      ...ends.flatMap((end) => [standingOf(partition, node), end]),
      ...positions.map(({ offset }) => `at ${offset}`),
    ];
    return parts.length > 0 ? `partition ${partition.number}: ${parts.filter(Boolean).join(', ')}` : [];
  });
}

function ReplicaRow({
  row,
  replica,
  partition,
}: {
  row: Row;
  replica: AtNode<Replica>;
  partition: Partition;
}): JSX.Element {
  const { frame, axis, left, y, height } = row;
  const { run, em, time } = frame;
  const { node } = replica;
  const isDown = run.life(node, time) === 'down';
  const state = isDown ? 'down' : standingOf(partition, node);
  const cell = axis.x(axis.from + 1) - axis.x(axis.from);
  const isNumbered = cell >= em * 0.5 * (String(axis.until).length + 0.8);
  return (
    <g class={`log-replica ${isDown ? 'log-down' : ''}`} data-state={state}>
      <text x={left} y={y + height / 2}>
        {run.name(node + 1)} <tspan class="log-state">{state}</tspan>
      </text>
      {runsOf(replica, axis, cell >= 5).map(({ from, until, epoch }) => (
        <g
          key={from}
          class={from < replica.high_watermark ? 'log-committed' : 'log-open'}
          style={`--epoch: var(--kind-${(epoch + 11) % 12})`}
        >
          <rect
            x={axis.x(from) + 1}
            y={y + 2}
            width={Math.max(1, axis.x(until) - axis.x(from) - 2)}
            height={height - 4}
            rx={2}
          />
          {isNumbered && (
            <text x={axis.x(from + 0.5)} y={y + height / 2}>
              {from}
            </text>
          )}
        </g>
      ))}
    </g>
  );
}

function OffsetRow({ row, label, offset, lag }: { row: Row; label: string; offset: number; lag: number }): JSX.Element {
  const { frame, axis, left, y, height } = row;
  const [x, size, middle] = [axis.x(offset), frame.em * 0.4, y + height / 2];
  const isRight = offset > (axis.from + axis.until) / 2;
  return (
    <g class="log-consumer">
      <text x={left} y={middle}>
        {label}
      </text>
      <path d={`M${x} ${middle - size}l${size} ${2 * size}h${-2 * size}z`} />
      <text class="log-state" x={x + (isRight ? -2 : 2) * size} y={middle} text-anchor={isRight ? 'end' : 'start'}>
        at {offset}
        {lag > 0 ? `, ${lag} behind` : ''}
      </text>
    </g>
  );
}

const rowsOf = ({ replicas, offsets }: Partition): number => replicas.length + offsets.length + 1.5;

function PartitionPanel({ frame, box, partition }: { frame: Frame; box: Box; partition: Partition }): JSX.Element {
  const { run, em, time } = frame;
  const { replicas, offsets, leader } = partition;
  const height = box.height / rowsOf(partition);
  const labels = Math.min(em * 8.5, box.width * 0.36);
  const axis = axisOf(partition, box.x + labels, box.width - labels);
  const row = (index: number): Row => ({ frame, axis, left: box.x, y: box.y + (index + 1) * height, height });
  const watermark = Math.max(
    ...replicas.filter(({ node }) => (leader?.leader ?? node) === node).map((own) => own.high_watermark),
    0,
  );
  const x = axis.x(watermark);
  return (
    <g class="log-partition" data-partition={partition.number}>
      <text class="log-title" x={box.x} y={box.y + height / 2}>
        Partition {partition.number}
      </text>
      {replicas.map((replica, index) => (
        <ReplicaRow key={replica.node} row={row(index)} replica={replica} partition={partition} />
      ))}
      <g class="log-watermark">
        <line x1={x} x2={x} y1={box.y + height * 0.15} y2={row(replicas.length).y} />
        <text
          x={x}
          y={box.y + height / 2}
          dx={watermark > (axis.from + axis.until) / 2 ? -6 : 6}
          text-anchor={watermark > (axis.from + axis.until) / 2 ? 'end' : 'start'}
        >
          high watermark {watermark}
        </text>
      </g>
      {offsets.map(({ node, group, offset }, index) => {
        const label =
          group === null
            ? `${run.name(node + 1)} ${run.life(node, time) === 'down' ? 'is down' : 'reads'}`
            : `${group} committed`;
        return (
          <OffsetRow
            key={label}
            row={row(replicas.length + index)}
            label={label}
            offset={offset}
            lag={watermark - offset}
          />
        );
      })}
    </g>
  );
}

/** As many partitions as fit. Those with a replica that is out of sync come first. */
export function PartitionPanels({ frame, box, all }: { frame: Frame; box: Box; all: Partition[] }): JSX.Element {
  const isNotable = ({ leader, replicas }: Partition): boolean =>
    leader !== undefined && leader.in_sync.length < replicas.length;
  const room = box.height / (frame.em * ROW_MIN) - 1;
  const shown: Partition[] = [];
  let rows = 0;
  for (const partition of all.toSorted((a, b) => Number(isNotable(b)) - Number(isNotable(a)))) {
    if (rows > 0 && rows + rowsOf(partition) > room) break;
    shown.push(partition);
    rows += rowsOf(partition);
  }
  shown.sort((a, b) => a.number - b.number);
  const height = Math.min(frame.em * ROW_MAX, box.height / (rows + 1));
  let y = box.y + (box.height - (rows + 1) * height) / 2;
  const panels = shown.map((partition) => {
    const own = { ...box, y, height: rowsOf(partition) * height };
    y += own.height;
    return <PartitionPanel key={partition.number} frame={frame} box={own} partition={partition} />;
  });
  const more = shown.length < all.length ? `${shown.length} of ${all.length} partitions` : '';
  return (
    <g>
      {panels}
      <text class="log-state" x={box.x} y={y + height / 2}>
        {more || 'Colour: epoch. Dashed: not yet known as committed.'}
      </text>
    </g>
  );
}
