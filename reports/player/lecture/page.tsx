// The lecture view of one run: its moment, its steps and its address. `main.js` shows this page or the debugger's.

import './lecture.css';
import { render } from 'preact';
import { readAddress } from '../src/address.js';
import { Cursor as AnyCursor } from '../src/cursor.js';
import { fetchExplanation } from '../src/explanation.js';
import { exact } from '../src/time.js';
import { canGoOn, extended, horizonOf, isSandbox, runsOut } from './endless.ts';
import { generic } from './generic.tsx';
import { type Edit, type Move, Moves } from './moves.ts';
import { type News, NO_ENGINE } from './news.ts';
import type { Options } from './options.ts';
import { slowMotion } from './playback.tsx';
import type { Homework } from './puzzle/puzzle.ts';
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
  horizon: number | null;
  calm: { matches: boolean };
  go(step: Step): void;
  follow(steps: Step[]): void;
  set(time: number): void;
  seek(time: number): void;
  stepBeat(direction: number): void;
  toggle(): void;
  stop(): void;
}

/** The members of `src/live.js` that the lecture view uses. */
interface Live {
  world: { made: Edit[]; text: string; seed: string | null; source: { set: string[] } } & Homework;
  engine: { stop(): void };
  /** The instant of the change that is being made. */
  changedAt?: number;

  undo(edit: Edit): Promise<void>;
  remake(edits: Edit[], at?: number): Promise<void>;
  extend(edits: Edit[], from: number, isAhead: boolean): Promise<boolean>;
  play(isSame: boolean, from?: number): Promise<boolean>;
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

/** The playback that the next page continues. */
interface Kept {
  time: number;
  isPlaying: boolean;
  speed?: number;
  /** The step that the picture was moving to. */
  goal?: Step | undefined;
}

export class LecturePage {
  readonly run: Run;
  readonly host: Host;
  readonly scene: Scene;
  readonly viewName: string;
  readonly cursor: Cursor;
  /** The changes that led to this run. */
  readonly edits: Edit[];
  /** Whether time goes on for as long as the viewer does. */
  readonly isEndless: boolean;
  steps: Step[] = [];
  isRevealed = false;
  address = '';
  private frame: number | null = null;
  private isOver = false;
  /** The moment for which a longer run is being computed, and whether the page then goes there. */
  private extension: { time: number; isAhead: boolean } | null = null;
  /** The moment at which an extension failed. The next attempt waits until the viewer moves. */
  private stalledAt: number | null = null;

  constructor(run: Run, host: Host) {
    this.run = run;
    this.host = host;
    this.edits = host.live?.world.made ?? [];
    this.isEndless = host.live !== null && isSandbox(run) && canGoOn(run);
    [this.viewName, this.scene] = sceneOf(this);
    this.cursor = new AnyCursor(run, [], () => this.changed()) as unknown as Cursor;
    if (this.isEndless) this.cursor.horizon = horizonOf(run);
    this.readSteps();
  }

  /** The step whose caption shows: the one ahead while the picture moves to it, else the last one. */
  get step(): Step | null {
    const ahead = this.cursor.travel?.beat;
    return ahead?.text ? ahead : (this.steps.findLast(({ at }) => at <= this.cursor.time) ?? null);
  }

  /** Whether the picture has moved on since the step of the caption. */
  get isStepOld(): boolean {
    const { cursor, run, step } = this;
    // In slow motion, a caption stays fresh for a few seconds.
    return step !== null && cursor.time - step.at > (cursor.isPlaying ? 3 * cursor.speed : 0) + run.flights.usual;
  }

  /** Whether the run is about to be replaced, so that a move in it would be out of date. */
  get isBusy(): boolean {
    return this.isOver || this.host.news.doing !== '';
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

  /** Takes the end away. A run that has begun to recover goes on from the end of its faults. */
  keepGoing() {
    this.change(() => this.extend(Math.min(this.cursor.time, horizonOf(this.run)), false));
  }

  /** A link to this moment, also while the run plays. */
  link(): string {
    this.writeAddress();
    return this.host.link();
  }

  /** Does something with the engine, or says that there is none. One change runs at a time. */
  change(action: (live: Live) => unknown) {
    const { live, news } = this.host;
    if (!live) news.tell({ wrong: NO_ENGINE });
    else if (!this.isBusy) action(live);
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
    const { cursor, isEndless, run } = this;
    if (found) cursor.seek(found.time);
    if (isEndless && found && found.time > cursor.time) this.extend(found.time, false);
    // A sandbox is alive when it opens, unless it is one of the players in a lesson.
    if (isEndless && !found && cursor.time === 0 && !cursor.calm.matches && !this.host.options.isEmbedded) {
      cursor.speed = 4 * slowMotion(run);
      if (!cursor.isPlaying) cursor.toggle();
    }
    this.changed();
  }

  /** Ends this page, and returns what the next one continues with. */
  end(): Kept {
    const { time, isPlaying, speed, travel } = this.cursor;
    const { extension } = this;
    this.cursor.stop();
    this.isOver = true;
    if (extension?.isAhead) return { time, isPlaying, speed, goal: travel?.beat };
    return { time: extension?.time ?? time, isPlaying, speed };
  }

  goOn({ time, isPlaying, speed, goal }: Kept) {
    const changedAt = this.host.live?.changedAt ?? 0;
    this.cursor.speed = speed ?? 0;
    // The old run has played on while the engine computed the change.
    this.cursor.seek(isPlaying && changedAt > 0 ? changedAt : Math.max(time, changedAt));
    if (isPlaying) this.cursor.toggle();
    else if (goal && changedAt === 0) this.cursor.go(goal);
  }

  changed() {
    this.frame ??= requestAnimationFrame(() => {
      this.frame = null;
      if (!this.isOver) this.draw();
    });
  }

  private readSteps() {
    this.isRevealed = this.host.options.reveals(this.run.document);
    const { run, isEndless } = this;
    const isShown = ({ at }: Step) => !isEndless || (at >= run.from && at <= horizonOf(run));
    this.steps = stepsOf(run, this.scene, this.isRevealed).filter(isShown);
    this.cursor.follow(this.steps);
  }

  private async extend(time: number, isAhead: boolean) {
    const { edits, from } = extended(this.run, this.edits, time);
    const own = { time, isAhead };
    this.extension = own;
    const hasRun = await this.host.live?.extend(edits, from, isAhead);
    if (this.extension === own) this.extension = null;
    if (hasRun) return;
    this.cursor.stop();
    this.stalledAt = this.cursor.time;
  }

  /** Extends an endless run: in the background, unless the viewer is already at its limit. */
  private stayAhead() {
    const { run, scene, host } = this;
    const { time } = this.cursor;
    const isFree = this.isEndless && !this.extension && !host.news.doing && time !== this.stalledAt;
    if (isFree && runsOut(run, time, !scene.coversWholeRun))
      this.extend(time, time >= run.from && time < Math.min(run.until, horizonOf(run)));
  }

  private draw() {
    const { cursor, host } = this;
    this.stayAhead();
    document.documentElement.dataset.verdict = this.isRevealed ? 'shown' : 'hidden';
    render(<Shell page={this} />, host.root);
    // A run that plays writes its address once, so that a reload keeps the changes.
    if (!host.news.doing && !(this.address && (cursor.isPlaying || cursor.travel))) this.writeAddress();
  }

  private writeAddress() {
    this.address = this.hash();
    if (location.hash !== this.address) history.replaceState(null, '', this.address);
  }
}

function sceneOf(page: LecturePage): [string, Scene] {
  for (const view of VIEWS) {
    const scene = view.scene(page.run, page);
    if (scene) return [view.name, scene];
  }
  return ['generic', generic(page.run)];
}

/** Empties the lecture view when the debugger takes over. */
export const leaveLecture = (root: HTMLElement) => render(null, root);
