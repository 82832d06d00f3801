// The model's settings and the viewer's overrides, as the engine has parsed and applied them.

import type { Item, Outline as Outlined, OutlinedCall, Override, PathStep } from '../../../generated/teaching.ts';
import type { Edit } from '../../../state/world.ts';
import type { Run } from '../../run.ts';

/** A path from the root of the scenario, such as `['model', 'Service', 'users', 'calls', 0]`. */
export type Path = PathStep[];

/** The value at a path below `item`. */
export function find(item: Item | null | undefined, ...path: Path): Item | undefined {
  let found = item ?? undefined;
  for (const step of path) found = found?.parts.find(([own]) => own === step)?.[1];
  return found;
}

export const itemsOf = (item: Item | undefined) => item?.parts.map(([, part]) => part);

/** All words, numbers and strings in a value, in order. */
export const scalarsOf = (item: Item): string[] =>
  item.scalar === null ? item.parts.flatMap(([, part]) => scalarsOf(part)) : [item.scalar];

export const startsWith = (path: Path, start: Path) => start.every((step, index) => step === path[index]);

export const isSame = (a: Path, b: Path) => a.length === b.length && startsWith(a, b);

function stepText(step: PathStep, index: number): string {
  if (typeof step === 'number') return `[${step}]`;
  if (step.includes('.')) return `["${step}"]`;
  return index === 0 ? step : `.${step}`;
}

/** A path as `--set` takes it. */
export const pathText = (path: Path) => path.map(stepText).join('');

export class Outline {
  /** The path of the model's fields. */
  readonly root: Path;
  readonly calls: OutlinedCall[];
  private readonly model: Item;
  /** The edits that set one value of the model, in order. */
  private readonly overrides = new Map<Edit, Override>();

  /** `edits` are those that led to the run. Undefined unless the model is a graph of services. */
  static of(run: Run, edits: Edit[]): Outline | undefined {
    const { outline } = run.document;
    return outline ? new Outline(outline, edits) : undefined;
  }

  private constructor({ model, overrides, calls }: Outlined, edits: Edit[]) {
    this.calls = calls;
    this.model = model;
    this.root = ['model', ...model.parts.map(([variant]) => variant)];
    const byLine = Map.groupBy(overrides, ({ line }) => line);
    for (const edit of edits.filter(({ list }) => list === 'set')) {
      const override = byLine.get(edit.line)?.shift();
      if (override) this.overrides.set(edit, override);
    }
  }

  overrideOf(edit: Edit | undefined): Override | undefined {
    return edit && this.overrides.get(edit);
  }

  callAt(path: Path): OutlinedCall | undefined {
    return this.calls.find((call) => isSame(call.path, path));
  }

  /** The value at a path, after all overrides. */
  at(path: Path): Item | undefined {
    return find(this.model, ...path.slice(1));
  }

  /** The value at a path before an override. The first later one that replaces it has the old value. */
  before(override: Override, path: Path): Item | undefined {
    const all = [...this.overrides.values()];
    const next = all.slice(all.indexOf(override)).find((own) => startsWith(path, own.path));
    return next ? find(next.old, ...path.slice(next.path.length)) : this.at(path);
  }
}
