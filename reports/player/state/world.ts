// The run that the page shows: a scenario, its changes and a seed. A world never changes; a gesture makes another.

import { escaped } from '../src/address.js';
import { Refusal } from '../src/engine.js';

/** A change of the run, as a link holds it. */
export interface Edit {
  list: string;
  line: string;
  /** The edit as the viewer made it, if an undone one has since changed a position in its line. */
  first?: Edit;
}

/** A scenario as the page got it, before the viewer's changes. */
export interface Scenario {
  name: string;
  text: string;
  /** The overrides of the command that opened the page. */
  set: string[];
  /** Null is the scenario's own. */
  seed: string | null;
  isLibrary: boolean;
}

type Parts = Pick<World, 'text' | 'seed' | 'student' | 'prediction' | 'version' | 'made' | 'opened'>;
type Pair = [key: string, value: string];

/** The lists that a change can belong to. */
const LISTS = ['set', 'faults', 'changes', 'requests'];
/** The keys of an address that describe a world. */
const KEYS = ['scenario', 'version', 'text', 'seed', 'student', 'prediction', ...LISTS];
/** The version of new links. A link to a run without one has version 1, and the engine keeps the defaults of that. */
const VERSION = 2;

const pairsOf = (hash: string) =>
  [...new URLSearchParams(hash.replace(/^#/, ''))].filter(([key]) => KEYS.includes(key));
const storesRun = (pairs: Pair[]) => pairs.some(([key]) => ['text', 'seed', ...LISTS].includes(key));
const encoded = (pairs: Pair[]) => pairs.map(([key, value]) => `&${key}=${escaped(value)}`).join('');
const withoutFolder = (name: string) => name.replace(/.*[/\\]/, '');
/** A link does not tell the folder of its sender's file. */
const linked = ({ name, isLibrary }: Scenario) => (isLibrary ? name : withoutFolder(name));

export const scenarioOf = (name: string, text: string, isLibrary: boolean): Scenario => ({
  name,
  text,
  set: [],
  seed: null,
  isLibrary,
});

export class World {
  /** The scenario of the recorded run. */
  readonly source: Scenario;
  readonly scenario: Scenario;
  readonly text: string;
  readonly seed: string | null;
  /** The name that selects a puzzle's variant. */
  readonly student: string | null = null;
  /** The answer to a puzzle's question. */
  readonly prediction: string | null = null;
  readonly version: number = VERSION;
  /** The changes, in the order in which they were made. */
  readonly made: Edit[];
  /** The world before any gesture. The engine drops a setting without effect there, and refuses a new one. */
  readonly opened: object;

  constructor(source: Scenario, scenario = source) {
    this.source = source;
    this.scenario = scenario;
    this.text = scenario.text;
    this.seed = scenario.seed;
    this.made = this.givenEdits;
    this.opened = this.parts();
  }

  /** Returns the world of an address. `textOf` finds the text of a library scenario. */
  static async read(source: Scenario, hash: string, textOf: (name: string) => Promise<string>): Promise<World> {
    const pairs = pairsOf(hash);
    if (pairs.length === 0) return new World(source);
    const { scenario: name, version, text, seed, student = null, prediction = null } = Object.fromEntries(pairs);
    const scenario = name === undefined || name === linked(source) ? source : await findScenario(name, text, textOf);
    const world = new World(source, scenario).with({
      text: text ?? scenario.text,
      version: Number(version ?? (storesRun(pairs) ? 1 : VERSION)),
      // A variant may have its own seed.
      seed: seed ?? (student === null ? scenario.seed : null),
      student,
      prediction,
      made: pairs.filter(([list]) => LISTS.includes(list)).map(([list, line]) => ({ list, line })),
    });
    return world.with({ opened: world.parts() });
  }

  with(parts: Partial<Parts>): World {
    return Object.assign(Object.create(World.prototype), this, parts);
  }

  /** This world once the engine has chosen its `seed`. An address without one would stand for that of the recorded run. */
  seeded(seed: string): World {
    const isLikeSource = this.student === null && linked(this.scenario) === linked(this.source);
    return this.seed === null && isLikeSource && seed !== this.source.seed ? this.with({ seed }) : this;
  }

  /** The changes that came with the scenario. */
  get givenEdits(): Edit[] {
    return this.scenario.set.map((line) => ({ list: 'set', line }));
  }

  /** The changes that the viewer has made. */
  get ownEdits(): Edit[] {
    const given = this.scenario.set.map((own) => this.made.find(({ list, line }) => list === 'set' && line === own));
    return this.made.filter((edit) => !given.includes(edit));
  }

  get isEdited(): boolean {
    return this.text !== this.scenario.text;
  }

  /** Whether a command can name the scenario only once the viewer has saved it. */
  get needsSaving(): boolean {
    return this.isEdited || (this.scenario !== this.source && !this.scenario.isLibrary);
  }

  /** The scenario's name without its folder and its ending. */
  get stem(): string {
    return withoutFolder(this.scenario.name).replace(/\.(ron|ya?ml|json|capsule)$/i, '');
  }

  get isRecorded(): boolean {
    const { source } = this;
    const isSameScenario = this.scenario === source && !this.isEdited && this.version === VERSION;
    const hasSameEdits = this.ownEdits.length === 0 && this.made.length === source.set.length;
    return isSameScenario && hasSameEdits && this.seed === source.seed && this.homework.length === 0;
  }

  /** Whether it is another run than its scenario describes. */
  get isChanged(): boolean {
    return !this.isRecorded && (this.isEdited || this.student !== null || this.made.length > 0);
  }

  /** The world as the engine takes it. */
  request(): object {
    return { ...this.parts(), opened: this.opened };
  }

  /** This world's part of the page's address; empty for the recorded run. */
  address(): string {
    return this.isRecorded ? '' : this.link();
  }

  /** This world for another page or the command line: a library scenario by its name, any other with its text. */
  link(): string {
    const pairs: Pair[] = [];
    if (this.isEdited || !this.scenario.isLibrary) pairs.push(['text', this.text]);
    if (this.seed !== null) pairs.push(['seed', this.seed]);
    pairs.push(...this.homework, ...this.made.map(({ list, line }): Pair => [list, line]));
    const version: Pair[] = this.version > 1 && storesRun(pairs) ? [['version', String(this.version)]] : [];
    return encoded([['scenario', linked(this.scenario)], ...version, ...pairs]);
  }

  /** The world in a line: its file, its seed and its changes. */
  label(): string {
    const seed = this.seed === null ? '' : `seed ${this.seed}`;
    return [this.name, this.student, seed, ...this.made.map(({ line }) => line)].filter(Boolean).join(' · ');
  }

  /** Whether an address is of another world than this. */
  isElsewhere(hash: string): boolean {
    return ![this.address(), this.link()].includes(encoded(pairsOf(hash)));
  }

  /** An edited text is a file of its own. */
  private get name(): string {
    return this.isEdited ? `${this.stem}-edited.ron` : this.scenario.name;
  }

  private get homework(): Pair[] {
    const { student, prediction } = this;
    return Object.entries({ student, prediction }).filter((pair): pair is Pair => pair[1] !== null);
  }

  private parts(): object {
    const { name, text, seed, version } = this;
    const linesOf = (wanted: string) => this.made.filter(({ list }) => list === wanted).map(({ line }) => line);
    const lists = Object.fromEntries([...this.homework, ...LISTS.map((list) => [list, linesOf(list)])]);
    return { name, text, original: this.isEdited ? this.scenario.text : null, seed, version, ...lists };
  }
}

/** The library's scenario of a name, or else the one whose text a link holds. */
async function findScenario(name: string, text: string | undefined, textOf: (name: string) => Promise<string>) {
  try {
    return scenarioOf(name, await textOf(name), true);
  } catch (trouble) {
    if (text === undefined || !(trouble instanceof Refusal)) throw trouble;
    return scenarioOf(name, text, false);
  }
}
