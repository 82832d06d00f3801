// The lecture view of one run: its moment, its steps and its address. `main.js` shows this page or the debugger's.

import './lecture.css';
import { render } from 'preact';
import { readAddress } from '../src/address.js';
import { Cursor as AnyCursor } from '../src/cursor.js';
import { fetchExplanation } from '../src/explanation.js';
import { exact } from '../src/time.js';
import { generic } from './generic.tsx';
import { type Edit, type Move, Moves } from './moves.ts';
import { type News, NO_ENGINE } from './news.ts';
import type { Options } from './options.ts';
import type { Run, Step } from './run.ts';
import { Shell } from './shell.tsx';
import { stepsOf } from './steps.ts';
import type { Scene } from './view.ts';
import { VIEWS } from './views/index.ts';

/** The members of `src/cursor.js` that the lecture view uses. */
interface Cursor {
  time: number;
  isPlaying: boolean;
  /** Simulated nanoseconds per second; 0 plays step by step. */
  speed: number;
  travel: { beat: Step } | null;
  follow(steps: Step[]): void;
  set(time: number): void;
  seek(time: number): void;
  stepBeat(direction: number): void;
  toggle(): void;
  stop(): void;
}

/** The members of `src/live.js` that the lecture view uses. */
interface Live {
  world: { made: Edit[]; text: string; source: { set: string[] } };
  engine: { stop(): void };
  /** The instant of the change that is being made. */
  changedAt?: number;

  undo(edit: Edit): Promise<void>;
  remake(edits: Edit[], at?: number): Promise<void>;
  play(isSame: boolean, from: number): Promise<boolean>;
}

/** The parts of the page that outlast a run. */
export interface Host {
  root: HTMLElement;
  /** Null on a page without an engine. */
  live: Live | null;
  options: Options;
  news: News;
  /** The part of the address after the moment. */
  address(): string;
  /** A link to this run that names its scenario. */
  link(): string;
  /** The command that opens the address's run at this moment, for a page without an engine. */
  command(): string;
  /** Whether the run is another than the one that the report describes. */
  isChanged: boolean;
  switchView(): void;
}

export class LecturePage {
  readonly run: Run;
  readonly host: Host;
  readonly scene: Scene;
  readonly viewName: string;
  readonly cursor: Cursor;
  /** The changes that led to this run. */
  readonly edits: Edit[];
  steps: Step[] = [];
  isRevealed = false;
  address = '';
  private frame: number | null = null;
  private isOver = false;

  constructor(run: Run, host: Host) {
    this.run = run;
    this.host = host;
    this.edits = host.live?.world.made ?? [];
    [this.viewName, this.scene] = sceneOf(this);
    this.cursor = new AnyCursor(run, [], () => this.changed()) as unknown as Cursor;
    this.readSteps();
  }

  /** The step whose caption shows: the one ahead while the picture moves to it, else the last one. */
  get step(): Step | null {
    return this.cursor.travel?.beat ?? this.steps.findLast(({ at }) => at <= this.cursor.time) ?? null;
  }

  /** Whether the picture has moved on since the step of the caption. */
  get isStepOld(): boolean {
    const { cursor, run, step } = this;
    // In slow motion, a caption stays fresh for a few seconds.
    return step !== null && cursor.time - step.at > (cursor.isPlaying ? 3 * cursor.speed : 0) + run.flights.usual;
  }

  get moves(): Moves {
    return new Moves(this.run, this.cursor.time, this.edits, this.scene.entrance);
  }

  make(...moves: Move[]) {
    const refusal = moves.find((move) => move.refusal)?.refusal;
    if (refusal && this.host.live) return this.host.news.tell({ wrong: refusal });
    const kept = this.edits.filter((edit) => !moves.some(({ undo }) => undo === edit));
    const [added, undone] = [moves.flatMap(({ add }) => add ?? []), moves[0]?.undo];
    if (undone && moves.length === 1) this.change((live) => live.undo(undone));
    else if (moves.length > 0) this.change((live) => live.remake([...kept, ...added], this.moves.at));
  }

  /** Replaces the override of a setting; null removes it. */
  choose(path: string, value: string | null) {
    const others = this.edits.filter(({ list, line }) => list !== 'set' || !line.startsWith(`${path}=`));
    this.change((live) =>
      live.remake(value === null ? others : [...others, { list: 'set', line: `${path}=${value}` }]),
    );
  }

  /** Takes back all of the viewer's changes. */
  reset() {
    this.change((live) => live.remake(live.world.source.set.map((line) => ({ list: 'set', line }))));
  }

  /** Does something with the engine, or says that there is none. One change runs at a time. */
  change(action: (live: Live) => unknown) {
    const { live, news } = this.host;
    if (!live) news.tell({ wrong: NO_ENGINE });
    else if (!news.doing) action(live);
  }

  reveal(isShown: boolean) {
    this.host.options.verdict = isShown ? 'shown' : 'hidden';
    this.readSteps();
    this.changed();
  }

  /** Gets the story of the violation if the page lacks it. Resolves to the reason why there is none, or an empty text. */
  async explain(): Promise<string> {
    const trouble: string = await fetchExplanation(this.run, this.host.live);
    this.readSteps();
    this.changed();
    return trouble;
  }

  /** The address of this moment. */
  hash(): string {
    return `#t=${exact(this.cursor.time)}${this.host.address()}`;
  }

  /** Goes to the moment of an address. */
  open(hash: string) {
    this.readSteps();
    const found = hash === this.address ? null : readAddress(this.run, this.steps, hash);
    if (found) this.cursor.seek(found.time);
    this.changed();
  }

  /** Ends this page, and returns what the next one continues with. */
  end() {
    const { time, isPlaying, speed } = this.cursor;
    this.cursor.stop();
    this.isOver = true;
    return { time, isPlaying, speed };
  }

  goOn({ time, isPlaying, speed }: { time: number; isPlaying: boolean; speed?: number }) {
    this.cursor.speed = speed ?? 0;
    this.cursor.seek(Math.max(time, this.host.live?.changedAt ?? 0));
    if (isPlaying) this.cursor.toggle();
  }

  changed() {
    this.frame ??= requestAnimationFrame(() => {
      this.frame = null;
      if (!this.isOver) this.draw();
    });
  }

  private readSteps() {
    this.isRevealed = this.host.options.reveals(this.run.document);
    this.steps = stepsOf(this.run, this.scene, this.isRevealed);
    this.cursor.follow(this.steps);
  }

  private draw() {
    const { cursor, host } = this;
    document.documentElement.dataset.verdict = this.isRevealed ? 'shown' : 'hidden';
    render(<Shell page={this} />, host.root);
    if (cursor.isPlaying || cursor.travel || host.news.doing) return;
    this.address = this.hash();
    if (location.hash !== this.address) history.replaceState(null, '', this.address);
  }
}

function sceneOf(page: LecturePage): [string, Scene] {
  for (const view of VIEWS) {
    const scene = view.scene(page.run, page);
    if (scene) return [view.name, scene];
  }
  return ['generic', generic];
}

/** Empties the lecture view when the debugger takes over. */
export const leaveLecture = (root: HTMLElement) => render(null, root);
