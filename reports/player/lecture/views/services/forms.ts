// The editor's forms for one part of a graph: the users, a service, a store or a topic.

import type { Item, OutlinedCall } from '../../../generated/teaching.ts';
import type { Assignment, Design } from './design.ts';
import { find, type Outline, type Path, pathText, startsWith } from './outline.ts';
import { FIELDS, POOL_FIELDS, placeOf } from './overrides.ts';
import { workTimeOf } from './work.ts';

/** A change of the graph. It gets the design as it is when its turn has come. */
export type Action = (design: Design) => Assignment[];

export interface Field {
  label: string;
  /** `true` or `false` makes the field a switch. */
  value: string;
  /** The meaning of an empty field. */
  empty: string;
  set(text: string): Action;
}

export interface Form {
  key: string;
  title: string;
  fields: Field[];
  /** Removes the form's call, if that is a step of its own. */
  disconnect?: Action | undefined;
}

/** The meaning of a call's word that has no value, and the value that an emptied field sets. */
const EMPTY_WORDS: Record<string, [meaning: string, value: string]> = {
  timeout: ['none', 'None'],
  retries: ['default', '0'],
  backoff: ['none', 'Fixed("0")'],
};

const TOPIC_LIMITS = { queue_capacity: 'Queue' };
const STORE_LIMITS = { max_connections: 'Max connections', statement_timeout: 'Statement timeout' };

const labelOf = (word: string) => word.charAt(0).toUpperCase() + word.slice(1).replaceAll('_', ' ');

/** The names of all parts. The graph has no card for a topic without a broker. */
export function partsOf({ graph, outline }: Design): string[] {
  const named = ['stores', 'topics'].flatMap((kind) => outline.at([...outline.root, kind])?.parts ?? []);
  return [...new Set([...graph.services.map(({ name }) => name), ...named.map(([name]) => String(name))])];
}

export function formsOf(design: Design, name: string): Form[] {
  const { outline, graph } = design;
  if (graph.services.some((own) => own.name === name && own.isEntry))
    return callForms(outline, [...outline.root, 'users']);
  const path = ['services', 'stores', 'topics']
    .map((kind) => [...outline.root, kind, name])
    .find((own) => outline.at(own));
  if (!path) return [];
  const own = design.isService(name) ? serviceForms(design, name) : [statedForm(outline, path)];
  return [...own, ...callForms(outline, path)];
}

/** A field for the value at a path. `empty` is its default. */
function fieldAt(outline: Outline, path: Path, label: string, empty = 'none'): Field {
  const item = outline.at(path);
  const value = item?.scalar ?? item?.text ?? '';
  const unset = empty === 'none' ? 'None' : empty;
  const set = (text: string) => (): Assignment[] => [[path, ['', 'none'].includes(text) ? unset : text]];
  return { label, value: value === 'None' ? '' : value, empty, set };
}

function serviceForms(design: Design, name: string): Form[] {
  const { outline } = design;
  const fieldsAt = (path: Path, words: Record<string, string>) =>
    Object.entries(words).map(([key, word]) =>
      fieldAt(outline, [...path, key], labelOf(word), key === 'instances' ? '1' : 'none'),
    );
  const distribution = design.step(name, 'Work').content;
  const work = workTimeOf(distribution);
  const fields: Field[] = [
    ...fieldsAt(design.path(name), FIELDS),
    {
      label: work.name ? `Work (${work.name})` : 'Work',
      value: work.time ?? '',
      empty: distribution?.text ?? 'none',
      set: (text) => (now) => now.setWork(name, text),
    },
    {
      label: 'Errors',
      value: design.step(name, 'Fail').content?.scalar ?? '',
      empty: '0%',
      set: (text) => (now) => now.setErrors(name, text),
    },
  ];
  const pools = (outline.at(design.path(name, 'pools'))?.parts ?? []).map(([pool]) => {
    const path = design.path(name, 'pools', pool);
    return { key: pathText(path), title: `Pool ${pool}`, fields: fieldsAt(path, POOL_FIELDS) };
  });
  return [{ key: 'capacity', title: 'Capacity', fields }, ...pools];
}

/** A store or a topic has a field for each value that its scenario states, and for each of its limits. */
function statedForm(outline: Outline, root: Path): Form {
  const leaves = (item: Item | undefined, path: Path): Path[] => {
    if (!item || outline.callAt(path)) return [];
    return item.scalar === null ? item.parts.flatMap(([step, part]) => leaves(part, [...path, step])) : [path];
  };
  const fields = leaves(outline.at(root), root).map((path) => {
    const words = path.slice(root.length).filter((step) => !/^([A-Z]|model$|broker$)/.test(String(step)));
    const text = words.map((step) => (typeof step === 'number' ? step + 1 : step)).join(' ');
    return fieldAt(outline, path, labelOf(text === 'nodes' ? 'replicas' : text || String(path.at(-1))));
  });
  const isTopic = root[2] === 'topics';
  for (const [key, label] of Object.entries(isTopic ? TOPIC_LIMITS : STORE_LIMITS)) {
    if (!find(outline.at(root), key)) fields.push(fieldAt(outline, [...root, key], label));
  }
  return { key: 'stated', title: isTopic ? 'Topic' : 'Store', fields };
}

function callForms(outline: Outline, root: Path): Form[] {
  const calls = outline.calls.filter(({ path }) => startsWith(path, root));
  const titleOf = ({ to, path }: OutlinedCall) => `Call to ${to}${placeOf(path)}`;
  const namesakes = Map.groupBy(calls, titleOf);
  return calls.map((call) => {
    const { path, to, words } = call;
    const same = namesakes.get(titleOf(call)) ?? [];
    const fields = words.map(([word, value]): Field => {
      const [empty, unset] = EMPTY_WORDS[word] ?? ['', ''];
      return { label: labelOf(word), value, empty, set: (text) => (now) => now.setWord(path, to, word, text || unset) };
    });
    return {
      key: `${pathText(path)} ${to}`,
      title: titleOf(call) + (same.length > 1 ? ` (${same.indexOf(call) + 1} of ${same.length})` : ''),
      fields,
      disconnect: path.at(-1) === 'Call' ? (now) => now.disconnect(path, to) : undefined,
    };
  });
}
