// The election timers of a run, each as an arc that runs down around its node.

import type { ElectionTimer } from '../generated/facts.ts';
import { Facts } from './facts.ts';
import { clamp } from './geometry.ts';
import { nodePeers } from './places.ts';
import type { Run } from './run.ts';
import type { Frame } from './view.ts';

export class ElectionTimers {
  readonly exist: boolean;
  private readonly run: Run;
  private readonly facts: Facts<ElectionTimer>;
  /** The time that a full arc stands for. All timers share it, so the shortest arc expires first. */
  private readonly full: number;

  constructor(run: Run) {
    this.run = run;
    this.facts = Facts.of(run, 'election timer');
    const lengths = this.facts.changes().flatMap(({ at, now }) => (now ? [now.due_us * 1e3 - at] : []));
    this.exist = lengths.length > 0;
    this.full = Float64Array.from(lengths).sort()[Math.floor(lengths.length * 0.98)] ?? 1;
  }

  /** See `Scene.followers`. */
  followers = (time: number) => {
    const { run, facts } = this;
    const waits = (node: number) =>
      facts.at(node, run.eventAt(time)).length > 0 &&
      run.status(node, time)?.rank !== 2 &&
      (run.life(node, time) ?? 'up') === 'up';
    return nodePeers(run).filter((peer) => waits(peer - 1));
  };

  arc({ time, event }: Frame, node: number, radius: number) {
    const [timer] = this.facts.at(node, event);
    if (!timer || this.run.life(node, time) === 'down') return null;
    const [width, left] = [radius * 0.18, clamp((timer.due_us * 1e3 - time) / this.full, 0, 1) * 100];
    return (
      <circle
        class="c-timer"
        r={radius - width / 4}
        pathLength={100}
        stroke-width={width}
        stroke-dasharray={`${left} 100`}
        transform="rotate(-90)"
        pointer-events="none"
      />
    );
  }
}
