// The lecture view of one run: its moment, its steps and its address. `main.js` shows this page or the debugger's.

import './lecture.css';
import { render } from 'preact';
import { readAddress } from '../src/address.js';
import { Cursor as AnyCursor } from '../src/cursor.js';
import { Refusal } from '../src/engine.js';
import { fetchExplanation } from '../src/explanation.js';
import { exact } from '../src/time.js';
import type { Change, Live } from '../state/live.ts';
import { type News, NO_ENGINE } from '../state/news.ts';
import type { Edit, World } from '../state/world.ts';
import { withoutEdit } from './added.ts';
import { canGoOn, extended, horizonOf, isSandbox, runsOut } from './endless.ts';
import { keepingFocus } from './focus.ts';
import { generic } from './generic.tsx';
import { type Move, Moves } from './moves.ts';
import type { Options } from './options.ts';
import { slowMotion } from './playback.tsx';
import { awaitsName } from './puzzle/puzzle.ts';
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

/** The parts of the page that outlast a run. */
export interface Host {
  root: HTMLElement;
  /** The view of the shown run. */
  page: object | null;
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
  /** Records the run again, from this moment on. */
  record(): void;
  writeAddress(): void;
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

  get moves(): Moves {
    return new Moves(this.run, this.cursor.time, this.edits, this.scene.entrance);
  }

  /** Changes the run. `plan` gets the page and the world as they are when its turn has come. Resolves to success. */
  async change(plan: (page: LecturePage, world: World) => Change | null): Promise<boolean> {
    const { host } = this;
    if (!host.live) {
      host.news.tell({ wrong: NO_ENGINE });
      return false;
    }
    // Back returns to this moment, also if the run is playing.
    host.writeAddress();
    return host.live.change((world) => (host.page instanceof LecturePage ? plan(host.page, world) : null));
  }

  make(gesture: (page: LecturePage) => Move[]) {
    this.change((page, world) => {
      const moves = gesture(page);
      if (moves.length === 0) return null;
      const refusal = page.refusal ?? moves.find((move) => move.refusal)?.refusal;
      if (refusal) throw new Refusal(refusal);
      const undone = moves.length === 1 && moves[0]?.undo;
      if (undone) return { world: world.with({ made: withoutEdit(page.run, page.edits, undone) }) };
      const kept = page.edits.filter((edit) => !moves.some(({ undo }) => undo === edit));
      return { world: world.with({ made: [...kept, ...moves.flatMap(({ add }) => add ?? [])] }), at: page.moves.at };
    });
  }

  /** Overrides a setting. In a puzzle, a setting is one move, so the override replaces an earlier one; null removes that. */
  choose(path: string, value: string | null) {
    this.change(({ edits, run, refusal }, world) => {
      if (refusal) throw new Refusal(refusal);
      const isReplaced = ({ list, line }: Edit) => run.document.puzzle && list === 'set' && line.startsWith(`${path}=`);
      const added = value === null ? [] : [{ list: 'set', line: `${path}=${value}` }];
      return { world: world.with({ made: [...edits.filter((edit) => !isReplaced(edit)), ...added] }) };
    });
  }

  undo(edit: Edit) {
    this.change(({ run, edits }, world) => ({ world: world.with({ made: withoutEdit(run, edits, edit) }) }));
  }

  /** Takes back all of the viewer's changes. */
  reset() {
    this.change((_, world) => ({ world: world.with({ made: world.givenEdits }) }));
  }

  /** Takes the end away. A run that has begun to recover goes on from the end of its faults. */
  keepGoing() {
    this.change((page, world) => page.longer(world, Math.min(page.cursor.time, horizonOf(page.run))));
  }

  /** The reason why the viewer may not make a move yet. */
  private get refusal(): string | null {
    const { document } = this.run;
    return awaitsName(document) ? 'Enter your name first. It selects your variant of the puzzle.' : null;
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
    const found = readAddress(this.run, this.steps, hash);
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

  /** `changedAt` is the instant of the change that led to this run. */
  goOn({ time, isPlaying, speed, goal }: Kept, changedAt: number) {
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

  /** The change that lets the run go on well beyond `time`. */
  private longer(world: World, time: number): Change {
    const { edits, from } = extended(this.run, this.edits, time);
    return { world: world.with({ made: edits }), from };
  }

  private async extend(time: number, isAhead: boolean) {
    const { live } = this.host;
    const own = { time, isAhead };
    const plan = (page: LecturePage, world: World): Change => ({ ...page.longer(world, time), cause: 'extension' });
    this.extension = own;
    const hasRun = await (isAhead && live ? live.changeAhead(plan(this, live.world)) : this.change(plan));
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
    keepingFocus(host.root, () => render(<Shell page={this} />, host.root));
    if (!cursor.isPlaying && !cursor.travel) host.writeAddress();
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
