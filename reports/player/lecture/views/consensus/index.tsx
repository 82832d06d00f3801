// The view of consensus protocols: servers with their timers and tallies, beside a grid of their logs.

import './consensus.css';
import { isSandbox, sandboxOf } from '../../endless.ts';
import { stacked } from '../../geometry.ts';
import type { LecturePage } from '../../page.tsx';
import type { Run } from '../../run.ts';
import type { Frame, Scene, View } from '../../view.ts';
import { factsOf } from './facts.ts';
import { Grid } from './grid.tsx';
import { heightOf, layoutOf } from './layout.ts';
import { logsOf } from './logs.ts';
import { controlOf, memberMove, memberWords, sparesOf } from './membership.ts';
import { marksOf, Servers, Signs } from './servers.tsx';
import { storyOf } from './steps.ts';
import { waitsFor } from './waiting.ts';

function scene(run: Run, page: LecturePage): Scene | null {
  const logs = logsOf(run);
  if (!logs) return null;
  const source = { run, logs, ...factsOf(run) };
  const { all, steps, replaces } = storyOf(source);
  const spares = sparesOf(source);
  const marks = marksOf(source, all);
  const control = page.host.live && !run.document.puzzle ? controlOf(source) : undefined;
  const hasSigns = control !== undefined && (isSandbox(run) || control.commands.length > 0);
  const picture = (frame: Frame) => {
    const layout = layoutOf(frame, logs.members, spares);
    return (
      <g class="c-consensus">
        <Servers frame={frame} source={source} marks={marks} layout={layout} />
        {hasSigns && frame.event >= 0 && <Signs frame={frame} source={source} layout={layout} />}
        <Grid frame={frame} source={source} servers={layout.servers} box={layout.grid} />
      </g>
    );
  };
  return {
    picture,
    sizeIn: (room, em) => stacked(room, heightOf(logs.members.length - spares.length, spares.length) * em),
    steps,
    replaces,
    followers: source.timers.followers,
    protocol: sandboxOf(run)?.model,
    waitsFor: (operation, time) => waitsFor(source, operation, time),
    move: (node, at) => memberMove(source, page.edits, Number(node), at),
    words: (edit) => memberWords(source, edit),
  };
}

export const consensus: View = { name: 'consensus', scene };
