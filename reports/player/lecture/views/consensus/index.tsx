// The view of consensus protocols: servers with their timers and tallies, beside a grid of their logs.

import './consensus.css';
import type { Run } from '../../run.ts';
import type { Frame, Scene, View } from '../../view.ts';
import { factsOf } from './facts.ts';
import { Grid } from './grid.tsx';
import { layoutOf } from './layout.ts';
import { logsOf } from './logs.ts';
import { marksOf, Servers } from './servers.tsx';
import { storyOf } from './steps.ts';

function scene(run: Run): Scene | null {
  const logs = logsOf(run);
  if (!logs) return null;
  const source = { run, logs, ...factsOf(run) };
  const { all, steps, replaces } = storyOf(source);
  const marks = marksOf(source, all);
  const picture = (frame: Frame) => {
    const layout = layoutOf(frame, logs.members);
    return (
      <g class="c-consensus">
        <Servers frame={frame} source={source} marks={marks} layout={layout} />
        <Grid frame={frame} source={source} box={layout.grid} />
      </g>
    );
  };
  const isFollower = (node: number, time: number) =>
    source.timers.at(node, run.eventAt(time)) &&
    run.status(node, time)?.rank !== 2 &&
    (run.life(node, time) ?? 'up') === 'up';
  const followers = (time: number) => logs.members.filter((node) => isFollower(node, time)).map((node) => node + 1);
  return { picture, steps, replaces, followers };
}

export const consensus: View = { name: 'consensus', scene };
