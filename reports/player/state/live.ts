// The page's state and its engine. Changes run one after another, and the world changes only with the picture.

import type { Explanation } from '../generated/explanation.ts';
import { Refusal, Stopped } from '../src/engine.js';
import type { News } from './news.ts';
import { World } from './world.ts';

/** A change of the state. */
export interface Change {
  world: World;
  /** The start of the recording; null lets the engine choose. Default: that of the shown run. */
  from?: number | null;
  /** The instant at which the change takes effect. The page goes there, if that is later than its moment. */
  at?: number;
  /** Whether the page shows the run from its start, and not at the same moment. */
  startsOver?: boolean;
  /** Back reverses a gesture, which is the default. An extension only lets time go on. */
  cause?: 'gesture' | 'address' | 'extension';
  /** The name of the change in a refusal. The rest of that quotes an override, which the viewer has not typed. */
  label?: string;
}

/** The members of a run's document that the state uses. */
interface Played {
  verdict: string;
  explanation?: Explanation | null;
}

interface Reply {
  about: { seed: string; fingerprint: string; command: string; notes: string[] };
  document: Played;
}

/** The engines of `src/engine.js`. */
export interface Engine {
  ask<T>(request: object | string): Promise<T>;
  askAside<T>(request: object): Promise<T>;
  judge<T>(world: object, count: number, seen: (run: T) => void): Promise<void>;
  stop(): void;
}

export class Live {
  readonly engine: Engine;
  readonly news: News;
  /** The world of the run that the page shows. */
  world: World;
  /** The change that led to it, and the engine's facts about it. Both are null until the engine has played a run. */
  last: Change | null = null;
  about: Reply['about'] | null = null;
  /** The start of the shown recording. A change keeps it, so that the page's moment stays within it. */
  from = 0;
  /** Whether that start was asked for, so that an address must name it. */
  isOtherPart = false;
  /** The worlds that the page has shown, by their addresses. */
  readonly earlier = new Map<string, { world: World; verdict: string }>();
  private readonly show: (document: Played, change: Change) => void;
  /** The world of each run that the engine has played. */
  private readonly played = new WeakMap<Played, World>();
  /** The end of the latest task, and the number of those that have not ended. */
  private queue: Promise<unknown> = Promise.resolve();
  private pending = 0;
  private stops = 0;
  /** Whether the running task ends as soon as another one comes. */
  private givesWay = false;
  /** The latest request for a story, and the document that it is for. */
  private explaining: Promise<void> = Promise.resolve();
  private unexplained: Played | null = null;

  constructor(world: World, engine: Engine, news: News, show: Live['show']) {
    this.world = world;
    this.engine = engine;
    this.news = news;
    this.show = show;
  }

  /** Whether a task waits for its turn. */
  get hasQueue(): boolean {
    return this.pending > 1;
  }

  /** Shows another run. `plan` gets the world when its turn has come, and may throw a `Refusal`. Resolves to success. */
  change(plan: (world: World) => Change | null | Promise<Change>): Promise<boolean> {
    return this.work('Running…', async () => {
      const { stops } = this;
      const change = await plan(this.world);
      const reply = change && (await this.play(change));
      if (stops !== this.stops) throw new Stopped();
      if (change && reply) this.adopt(change, reply);
    });
  }

  /** Like `change`, while the viewer goes on. Any other change in the meantime wins. */
  async changeAhead(change: Change): Promise<boolean> {
    const before = this.world;
    try {
      const reply = await this.play(change);
      if (this.world === before && this.pending === 0) this.adopt(change, reply);
      return true;
    } catch (trouble) {
      this.complain(trouble, null);
      return false;
    }
  }

  /** Queues a task that takes a while, and reports its progress and its failure. Resolves to success. */
  work(doing: string, task: () => Promise<void> | void, { givesWay = false } = {}): Promise<boolean> {
    if (this.givesWay) this.stop();
    const { stops } = this;
    this.pending += 1;
    this.news.tell({ doing: this.news.doing || doing, wrong: '' });
    const done = this.queue.then(async () => {
      try {
        if (stops !== this.stops || (givesWay && this.hasQueue)) return false;
        this.givesWay = givesWay;
        this.news.tell({ doing });
        await task();
        return true;
      } catch (trouble) {
        this.complain(trouble, () => this.work(doing, task, { givesWay }));
        return false;
      } finally {
        this.givesWay = false;
        this.pending -= 1;
        if (this.pending === 0) this.news.tell({ doing: '' });
      }
    });
    this.queue = done;
    return done;
  }

  /** Ends the running task, and those that wait. */
  stop() {
    if (this.pending === 0) return;
    this.stops += 1;
    this.givesWay = false;
    this.engine.stop();
  }

  /** Returns to the recorded run, which the page can show without the engine. */
  reset() {
    this.stop();
    this.world = new World(this.world.source);
    this.last = null;
    this.about = null;
    this.isOtherPart = false;
  }

  async textOf(name: string): Promise<string> {
    return (await this.engine.ask<{ text: string }>({ show: name })).text;
  }

  /** Adds the story of its violation to a run's document. Requests run one at a time, and a later one replaces those that wait. */
  explain(document: Played): Promise<void> {
    this.unexplained = document;
    const ask = async () => {
      if (document !== this.unexplained || document.explanation) return;
      const world = this.played.get(document) ?? new World(this.world.source);
      const reply = await this.engine.askAside<{ explanation: Explanation | null }>({ explain: world.request() });
      document.explanation = reply.explanation;
    };
    this.explaining = this.explaining.then(ask, ask);
    return this.explaining;
  }

  private async play({ world, from = this.from, label }: Change): Promise<Reply> {
    try {
      return await this.engine.ask<Reply>({ play: { world: world.request(), from } });
    } catch (trouble) {
      if (label && trouble instanceof Refusal) throw new Refusal(`${label}: ${trouble.message.split('\n')[0]}`);
      throw trouble;
    }
  }

  private adopt(change: Change, { about, document }: Reply) {
    const { from = this.from, cause = 'gesture' } = change;
    const world = change.world.seeded(about.seed);
    if (cause === 'extension') this.earlier.delete(this.world.address());
    this.earlier.set(world.address(), { world, verdict: document.verdict });
    this.played.set(document, world);
    this.world = world;
    this.last = { ...change, cause };
    this.about = about;
    this.isOtherPart = Boolean(from);
    this.show(document, this.last);
  }

  private complain(trouble: unknown, retry: (() => void) | null) {
    if (trouble instanceof Refusal) this.news.tell({ wrong: trouble.message, span: trouble.span });
    else if (!(trouble instanceof Stopped)) this.news.tell({ wrong: (trouble as Error).message, retry });
  }
}
