// A task queue: the tasks at each broker and at each worker, oldest first.

import type { JSX } from 'preact';
import type { Box, Frame } from '../../view.ts';
import type { AtNode, Tasks } from './facts.ts';

const HOLDERS = { leader: 'queue', replica: 'copy', worker: '' };

/** All that the panel tells of a node, for its accessible name. */
export const taskState = (all: AtNode<Tasks>[], node: number) =>
  all
    .filter((own) => own.node === node)
    .map(({ holder, count }) => `${HOLDERS[holder] || holder} with ${count} ${count === 1 ? 'task' : 'tasks'}`);

function TaskRow({ frame, box, tasks }: { frame: Frame; box: Box; tasks: AtNode<Tasks> }): JSX.Element {
  const { run, em, time } = frame;
  const isDown = run.life(tasks.node, time) === 'down';
  const [labels, middle] = [em * 5.5, box.y + box.height / 2];
  const width = em * 0.55 * (Math.max(2, ...tasks.first.map(([id]) => String(id).length)) + 1);
  const shown = tasks.first.slice(0, Math.max(1, Math.floor((box.width - labels - em * 3) / width)));
  const x = (index: number): number => box.x + labels + index * width;
  return (
    <g class={`log-tasks ${isDown ? 'log-down' : ''}`} data-holder={tasks.holder}>
      <text x={box.x} y={middle}>
        {run.name(tasks.node + 1)} <tspan class="log-state">{isDown ? 'down' : HOLDERS[tasks.holder]}</tspan>
      </text>
      {shown.map(([id, isActive], index) => (
        <g key={x(index)} class={isActive ? 'log-committed' : 'log-waiting'} style="--epoch: var(--lead)">
          <rect x={x(index) + 1} y={box.y + 2} width={width - 3} height={box.height - 4} rx={3} />
          <text x={x(index + 0.5)} y={middle}>
            {id}
          </text>
        </g>
      ))}
      <text class="log-state" x={x(shown.length) + 4} y={middle}>
        {tasks.count === 0 ? 'empty' : tasks.count > shown.length ? `+${tasks.count - shown.length}` : ''}
      </text>
    </g>
  );
}

/** As many rows as fit, in the order of the nodes. */
export function TaskPanel({ frame, box, all }: { frame: Frame; box: Box; all: AtNode<Tasks>[] }): JSX.Element {
  const shown = all.slice(0, Math.floor(box.height / (frame.em * 1.15)) - 1);
  const height = Math.min(frame.em * 2.2, box.height / (shown.length + 1));
  const y = (index: number): number => box.y + (box.height - (shown.length + 1) * height) / 2 + index * height;
  const more = shown.length < all.length ? ` ${shown.length} of ${all.length} nodes.` : '';
  return (
    <g>
      {shown.map((tasks, index) => (
        <TaskRow key={tasks.node} frame={frame} box={{ ...box, y: y(index), height }} tasks={tasks} />
      ))}
      <text class="log-state" x={box.x} y={y(shown.length + 0.5)}>
        Tasks by number. Filled: delivered or running.{more}
      </text>
    </g>
  );
}
