// Rules that decide whether a caption is true. They read the recording, and import no logic from a view.

import type { Run } from '../../lecture/run.ts';
import { WHATS } from '../../src/kinds.js';

/** A scenario of the library or a file's path from the repository's root, optionally with overrides. */
export type Scenario = string | [name: string, ...set: string[]];

export interface Family {
  /** The view that must show the unchanged scenarios. */
  view: string;
  /** The address that selects the view. */
  address?: string;
  /** Further assertions about each run. */
  check?(run: Run): void;
  scenarios: Scenario[];
  /** Modes of tests/programs/store.py. Their recorded runs are judged without gestures. */
  programs?: string[];
  /** Further scenarios for a campaign with SQUALL_CAPTIONS. */
  more?: Scenario[];
  /** The rules for the view's own captions. Those in common.ts apply too. */
  rules: Rule[];
}

export interface Rule {
  pattern: RegExp;
  holds(state: State, ...groups: string[]): unknown;
}

const NAME = String.raw`[a-z][\w-]*\d`;
const SLOTS: Record<string, string> = {
  peer: NAME,
  peers: String.raw`${NAME}(?:(?:, | and )(?:${NAME}|\d+ more))*`,
  n: String.raw`\d+(?:[,.]\d+)*`,
  time: String.raw`[\d.,]+\s?(?:ns|µs|ms|s|min|h)`,
};

/**
 * A rule for the statements that match the whole of a regular expression, in which `<peer>`, `<peers>`, `<n>` and
 * `<time>` are groups. `holds` gets the groups, with an empty text for one that did not match.
 */
export function rule(says: RegExp, holds: Rule['holds']): Rule {
  const source = says.source.replace(/<(peers?|n|time)>/g, (_, slot) => `(${SLOTS[slot]})`);
  return { pattern: new RegExp(`^(?:${source})\\.?$`, says.flags), holds };
}

export function accepts({ pattern, holds }: Rule, state: State, text: string): boolean {
  const groups = pattern.exec(text)?.slice(1);
  return groups !== undefined && Boolean(holds(state, ...groups.map((group) => group ?? '')));
}

/** A row of the recording. `who` and `peer` are names, and `what` is one of `WHATS`. */
export interface Row {
  index: number;
  at: number;
  what: string;
  who: string;
  peer: string;
  word: string;
  text: string;
  number: number;
  cause: Row | undefined;
}

const rowsByRun = new WeakMap<Run, Row[]>();

function rowsOf(run: Run): Row[] {
  const rows = rowsByRun.get(run) ?? [];
  rowsByRun.set(run, rows);
  const { events, texts } = run;
  for (let index = rows.length; index < events.count; index += 1) {
    const of = (column: ArrayLike<number>) => column[index] ?? 0;
    rows.push({
      index,
      at: of(events.at),
      what: WHATS[of(events.what)] ?? '',
      who: run.name(of(events.who)),
      peer: run.name(of(events.peer)),
      word: texts[of(events.word)] ?? '',
      text: texts[of(events.text)] ?? '',
      number: of(events.number),
      cause: rows[of(events.cause)],
    });
  }
  return rows;
}

const matching = (rows: Row[], like: Partial<Row>) => {
  const keys = Object.keys(like) as (keyof Row)[];
  return rows.filter((row) => keys.every((key) => row[key] === like[key]));
};

/** A run after all events of an instant. Nodes and clients go by their names. */
export class State {
  readonly run: Run;
  readonly at: number;
  readonly nodes: string[];

  constructor(run: Run, at: number) {
    this.run = run;
    this.at = at;
    this.nodes = Array.from({ length: run.nodes }, (_, node) => run.name(node + 1));
  }

  get before(): State {
    return this.when(this.at - 1);
  }

  when(at: number): State {
    return new State(this.run, at);
  }

  /** The index of a node; -1 for none. */
  node(name: string): number {
    return this.nodes.indexOf(name);
  }

  life(name: string) {
    return this.run.life(this.node(name), this.at) ?? 'up';
  }

  status(name: string) {
    return this.run.status(this.node(name), this.at);
  }

  /** The events of this instant that have the given columns. */
  now(like: Partial<Row> = {}): Row[] {
    return matching(rowsOf(this.run).slice(this.run.eventAt(this.at - 1) + 1, this.run.eventAt(this.at) + 1), like);
  }

  /** Like `now`, with all earlier events. */
  past(like: Partial<Row> = {}): Row[] {
    return matching(rowsOf(this.run).slice(0, this.run.eventAt(this.at) + 1), like);
  }

  has(like: Partial<Row>): boolean {
    return this.now(like).length > 0;
  }

  /** A field of a node, as the inspector shows it. */
  field(name: string, field: string, item = ''): string | undefined {
    const fields = this.run.shown(this.node(name), this.run.eventAt(this.at));
    return fields.find((own) => own[0] === field && own[1] === item)?.[2];
  }

  /**
   * A node's facts of one kind, after this instant or after one event. A node that is down keeps its last ones.
   * `since` leaves out those that last changed before that event.
   */
  facts<T>(kind: string, name: string, event = this.run.eventAt(this.at), since = 0): T[] {
    const { slots, nodes, values } = this.run.document.annotations.facts;
    return (nodes[this.node(name)] ?? []).flatMap(({ field, at, value }) => {
      if (slots[field]?.[0] !== kind) return [];
      let [sum, latest] = [0, 0];
      at.forEach((gap, index) => {
        sum += gap;
        if (since <= sum && sum <= event) latest = value[index] ?? 0;
      });
      return latest ? [JSON.parse(values[latest - 1] ?? '')] : [];
    });
  }

  /** Whether `holds` is true after any event of this instant. Several events can change one fact at the same time. */
  during(holds: (event: number) => unknown): boolean {
    return this.now().some(({ index }) => holds(index));
  }
}

export const names = (list: string) => list.split(/, | and /).filter((name) => name && !name.endsWith(' more'));

/** Whether a list names at least one peer and none twice, and `holds` is true of each. */
export const each = (list: string, holds: (name: string) => unknown) =>
  list !== '' && names(list).every((name, index, all) => all.indexOf(name) === index && holds(name));

export const number = (text: string) => Number(text.replaceAll(',', ''));

/** Whether a list such as `n0, n1 and 3 more` names exactly these peers. */
export function lists(list: string, peers: string[]): boolean {
  const [said, more] = [new Set(names(list)), Number(/(\d+) more$/.exec(list)?.[1] ?? 0)];
  return said.size + more === new Set(peers).size && [...said].every((name) => peers.includes(name));
}

const UNITS: Record<string, number> = { ns: 1, µs: 1e3, ms: 1e6, s: 1e9, min: 6e10, h: 3.6e12 };

/** Whether a text such as `1.25 s` is a duration, rounded to its digits. */
export function lasts(text: string, ns: number): boolean {
  const [, whole = '', decimals = '', unit = ''] = /^([\d,]+)\.?(\d*)\s?(.+)$/.exec(text) ?? [];
  return Math.abs(number(`${whole}.${decimals}`) - ns / (UNITS[unit] ?? 0)) <= 0.501 * 10 ** -decimals.length;
}

export const nanoseconds = (text: string) =>
  Number.parseFloat(text.replaceAll(',', '')) * (UNITS[text.replace(/[\d.,\s]/g, '')] ?? Number.NaN);
