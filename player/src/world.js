// The world that the page shows: a scenario, a seed, and changes made by hand.

/** Lists that a change belongs to. */
const LISTS = ['set', 'faults', 'changes', 'requests'];
/** Keys of an address that describe a world. */
const KEYS = ['scenario', 'text', 'seed', ...LISTS];

export class World {
  /** `source` is the recorded run's scenario: name, text, overrides and seed. */
  constructor(source) {
    this.source = source;
    this.become(source);
  }

  /** Takes another scenario, without changes. Seed null is the scenario's own. */
  become({ name, text, set = [], seed = null }) {
    [this.name, this.text, this.original, this.seed] = [name, text, text, seed];
    /** Changes in the order in which they were made: the list that each belongs to, and its line. */
    this.made = set.map((line) => ({ list: 'set', line }));
  }

  get isEdited() {
    return this.text !== this.original;
  }

  /** The file's name; an edited text is a file of its own. */
  get file() {
    return this.isEdited ? `${this.name.split('/').at(-1).replace(/\.ron$/, '')}-edited.ron` : this.name;
  }

  lines(list) {
    return this.made.filter((change) => change.list === list).map(({ line }) => line);
  }

  /** The world as the engine takes it. */
  request() {
    const { text, seed } = this;
    return { name: this.file, text, seed, set: this.lines('set'), faults: this.lines('faults'), changes: this.lines('changes'), requests: this.lines('requests') };
  }

  /** Whether this is the recorded run. */
  get isRecorded() {
    const { source, made } = this;
    return this.text === source.text && this.seed === source.seed
      && JSON.stringify(made.map(({ line }) => line)) === JSON.stringify(source.set);
  }

  /** Whether it is another run than its scenario describes. */
  get isChanged() {
    return !this.isRecorded && (this.isEdited || this.made.length > 0);
  }

  /** What an address says of this world; empty for the recorded run. */
  address() {
    if (this.isRecorded) return '';
    const parts = [];
    if (this.name !== this.source.name) parts.push(['scenario', this.name]);
    if (this.isEdited) parts.push(['text', this.text]);
    if (this.seed !== null) parts.push(['seed', this.seed]);
    this.made.forEach(({ list, line }) => parts.push([list, line]));
    return parts.map(([key, value]) => `&${key}=${encodeURIComponent(value)}`).join('');
  }

  /** The world in a line: its file, its seed and its changes. */
  label() {
    const parts = [this.file, this.seed === null ? '' : `seed ${this.seed}`, ...this.made.map(({ line }) => line)];
    return parts.filter(Boolean).join(' · ');
  }

  /** Whether an address is of another world than this. */
  isElsewhere(hash) {
    const parts = [...new URLSearchParams(hash.replace(/^#/, ''))].filter(([key]) => KEYS.includes(key));
    return parts.map(([key, value]) => `&${key}=${encodeURIComponent(value)}`).join('') !== this.address();
  }

  /** Becomes the world of an address. `show` finds a library scenario's text by its name. */
  async read(hash, show) {
    const parts = [...new URLSearchParams(hash.replace(/^#/, ''))].filter(([key]) => KEYS.includes(key));
    if (parts.length === 0) return this.become(this.source);
    const { scenario, text, seed } = Object.fromEntries(parts);
    const isOther = scenario !== undefined && scenario !== this.source.name;
    this.become(isOther ? { name: scenario, text: await show(scenario) } : { ...this.source, set: [] });
    this.text = text ?? this.text;
    this.seed = seed ?? this.seed;
    this.made = parts.filter(([list]) => LISTS.includes(list)).map(([list, line]) => ({ list, line }));
  }
}
