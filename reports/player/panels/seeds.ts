// The verdicts of the shown scenario over many seeds.

import type { Live } from '../state/live.ts';
import type { World } from '../state/world.ts';
import { element, find, textButton } from './elements.ts';

const SEEDS = 100;

interface Judged {
  seed: string;
  verdict: string;
  not_passed: { name: string; verdict: string; detail: string }[];
}

const unseeded = (world: World) => world.with({ seed: null }).link();

/** The checks that gave a run its verdict. */
const reasonsOf = ({ verdict, not_passed: checks }: Judged) => checks.filter((check) => check.verdict === verdict);

export class SeedsPanel {
  private readonly live: Live;
  /** The world of the verdicts, apart from its seed. */
  private judged: string | null = null;

  constructor(live: Live) {
    this.live = live;
  }

  /** The verdicts stay for as long as they are of the shown scenario. */
  draw() {
    if (this.judged !== unseeded(this.live.world)) find('seeds').replaceChildren();
  }

  /** Any change of the run ends this work. */
  judge() {
    const task = async () => {
      const { world, engine } = this.live;
      const runs: Judged[] = [];
      const summary = element('p', {});
      this.judged = unseeded(world);
      find('seeds').replaceChildren(summary);
      try {
        await engine.judge(world.request(), SEEDS, (run: Judged) => {
          runs.push(run);
          summary.textContent = summaryOf(runs);
        });
      } finally {
        if (runs.length < SEEDS) summary.textContent = `Stopped after ${summaryOf(runs)}`;
        find('seeds').append(this.list(runs.toSorted((a, b) => Number(a.seed) - Number(b.seed))));
      }
    };
    this.live.work(`Running ${SEEDS} seeds…`, task, { givesWay: true });
  }

  /** One item for each failed run, and one for the unknown runs of each check. */
  private list(runs: Judged[]): HTMLElement {
    const failed = runs.filter(({ verdict }) => verdict === 'fail');
    const unknown = Map.groupBy(
      runs.filter(({ verdict }) => verdict === 'unknown'),
      (run) => String(reasonsOf(run).map(({ name }) => name)),
    );
    const examples = [...unknown.values()].flatMap((all) =>
      all.slice(0, 1).map((run) => this.item(run, `${all.length} unknown, such as `)),
    );
    return element('ul', {}, ...examples, ...failed.map((run) => this.item(run, '')));
  }

  private item(run: Judged, prefix: string): HTMLElement {
    const { seed } = run;
    const open = () => this.live.change((world) => ({ world: world.with({ seed }), from: null, startsOver: true }));
    const reasons = reasonsOf(run).map(({ name, detail }) => `${name}: ${detail.split('\n')[0]}`);
    return element('li', {}, prefix, textButton(`Seed ${seed}`, open), ` (${reasons.join('; ')})`);
  }
}

function summaryOf(runs: Judged[]): string {
  const counts = ['pass', 'fail', 'unknown'].flatMap((verdict) => {
    const { length } = runs.filter((run) => run.verdict === verdict);
    return length > 0 ? `${length} ${verdict}` : [];
  });
  return `${runs.length} of ${SEEDS} seeds${counts.length > 0 ? ': ' : ''}${counts.join(', ')}`;
}
