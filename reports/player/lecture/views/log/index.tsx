// The view of logs and queues: the cluster beside its partitions or its tasks.

import './log.css';
import type { JSX } from 'preact';
import { Cluster } from '../../cluster.tsx';
import { Facts } from '../../facts.ts';
import type { Run } from '../../run.ts';
import type { Box, Frame, Scene, View } from '../../view.ts';
import { everywhere, Partitions } from './facts.ts';
import { PartitionPanels, partitionState } from './partitions.tsx';
import { logSteps, queueSteps } from './steps.ts';
import { TaskPanel, taskState } from './tasks.tsx';

/** The cluster with a panel on its right, or below it on a phone. */
function beside(frame: Frame, stateOf: (node: number) => string[], panel: (box: Box) => JSX.Element): JSX.Element {
  const { box, em } = frame;
  // A role belongs to a partition or a queue, so the panel has it.
  const look = (node: number) => ({ note: '', state: frame.event < 0 ? '' : stateOf(node).join('\n') });
  const isWide = box.width > box.height * 1.2;
  const cluster = isWide ? { ...box, width: box.width * 0.48 } : { ...box, height: box.height * 0.55 };
  const rest = isWide
    ? { ...box, x: box.x + cluster.width, width: box.width - cluster.width }
    : { ...box, y: box.y + cluster.height, height: box.height - cluster.height };
  return (
    <g>
      <Cluster frame={frame} box={cluster} look={look} reserved={[rest]} />
      {frame.event >= 0 && (
        <g class="log-panel">{panel({ ...rest, x: rest.x + em / 2, width: rest.width - em * 1.5 })}</g>
      )}
    </g>
  );
}

function scene(run: Run): Scene | null {
  if (Facts.exist(run, 'partition replica')) {
    const facts = new Partitions(run);
    return {
      steps: logSteps(facts),
      picture(frame) {
        const all = facts.at(frame.event);
        return beside(
          frame,
          (node) => partitionState(all, node),
          (box) => <PartitionPanels frame={frame} box={box} all={all} />,
        );
      },
    };
  }
  if (!Facts.exist(run, 'held tasks')) return null;
  const facts = Facts.of(run, 'held tasks');
  return {
    steps: queueSteps(run, facts),
    picture(frame) {
      const all = everywhere(run, facts, frame.event);
      return beside(
        frame,
        (node) => taskState(all, node),
        (box) => <TaskPanel frame={frame} box={box} all={all} />,
      );
    },
  };
}

export const log: View = { name: 'log', scene };
