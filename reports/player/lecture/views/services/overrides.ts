// The viewer's overrides of a graph of services: their words, and which of them depend on each other.

import type { Item, Override } from '../../../generated/teaching.ts';
import type { Edit } from '../../../state/world.ts';
import { find, isSame, type Outline, type Path, pathText, scalarsOf, startsWith } from './outline.ts';
import { workTimeOf } from './work.ts';

/** `--set` cannot delete an item of a list. This step takes the place of a call, so that later steps keep their paths. */
export const NO_STEP = 'Work(Fixed("0"))';
/** The fields of a service and of a pool, with their words in a short file. */
export const FIELDS = { instances: 'replicas', workers: 'workers', queue_capacity: 'queue' };
export const POOL_FIELDS = { size: 'size', timeout: 'timeout', queue_capacity: 'queue' };
const CALL_WORDS = ['timeout', 'retries', 'backoff', 'circuit_breaker'];

export const isNoStep = (step: Item) => step.text === NO_STEP;
export const calleeOf = (step: Item | null | undefined) => find(step, 'Call', 'to')?.scalar;

/** The route or the job of a service that has the value at a path, as the end of a phrase. */
export function placeOf([, , kind, , field, name]: Path): string {
  if (kind !== 'services') return '';
  return field === 'routes' ? ` in route ${name}` : field === 'jobs' ? ` in job ${name}` : '';
}

/** The part of the graph that an override is about, and the rest of its path. */
function subjectOf({ path }: Override): { name: string; rest: Path } | undefined {
  const [, , field, ...below] = path;
  if (field === 'users') return { name: field, rest: below };
  const [name, ...rest] = below;
  return ['services', 'stores', 'topics'].includes(String(field)) && typeof name === 'string'
    ? { name, rest }
    : undefined;
}

/** The service that an override defines. */
function definedBy(override: Override): string | undefined {
  const subject = subjectOf(override);
  return override.path[2] === 'services' && subject?.rest.length === 0 ? subject.name : undefined;
}

/** The service that an override removes. It stays in the scenario, without steps or callers. */
export function removedBy(override: Override | undefined): string | undefined {
  const subject = override && subjectOf(override);
  return subject && isSame(subject.rest, ['steps']) && override.new.parts.length === 0 ? subject.name : undefined;
}

/** The first edit of the viewer's action: a new service comes with a call, and a removal with the ends of calls. */
function leadOf(outline: Outline, edits: Edit[], edit: Edit): Edit {
  const last = edits[edits.indexOf(edit) - 1];
  const [override, previous] = [outline.overrideOf(edit), outline.overrideOf(last)];
  if (!last || !override || !previous) return edit;
  const defined = definedBy(previous);
  if (defined && defined === (calleeOf(override.new) ?? override.new.scalar)) return last;
  if (!isNoStep(override.new)) return edit;
  const lead = leadOf(outline, edits, last);
  const removed = removedBy(outline.overrideOf(lead));
  return removed && removed === calleeOf(override.old) ? lead : edit;
}

/** Null for an edit that belongs to the one before it; undefined for one that is not about the graph. */
export function wordsOf(outline: Outline, edits: Edit[], edit: Edit): string | null | undefined {
  const override = outline.overrideOf(edit);
  const subject = override && subjectOf(override);
  if (!override || !subject) return undefined;
  if (leadOf(outline, edits, edit) !== edit) return null;
  const [{ name, rest }, value] = [subject, override.new];
  const setting = settingOf(override, rest);
  if (setting) return `Set the ${setting} of ${name} to ${(value.scalar ?? value.text).replace(/^None$/, 'none')}`;
  if (definedBy(override)) return `Add ${name}`;
  if (removedBy(override)) return `Remove ${name}`;
  if (isNoStep(value) && calleeOf(override.old))
    return `Disconnect ${name} from ${calleeOf(override.old)}${placeOf(override.path)}`;
  const callee = rest.at(-1) === 'to' ? value.scalar : calleeOf(value);
  if (callee) return `Connect ${name} to ${callee}`;
  const work = rest.at(-1) === 'Work' ? value : find(value, 'Work');
  if (work) return `Set the work of ${name} to ${workTimeOf(work).time ?? work.text}`;
  const errors = rest.at(-1) === 'Fail' ? value : find(value, 'Fail');
  if (errors) return `Set the errors of ${name} to ${errors.scalar ?? errors.text}`;
  return policyWords(outline, override, name);
}

/** The name of a service's, a pool's, a store's or a topic's setting. */
function settingOf({ path, new: value }: Override, rest: Path): string | undefined {
  const wordIn = (words: Record<string, string>) => words[String(rest.at(-1))];
  if (path[2] === 'users' || rest.length === 0) return undefined;
  if (rest.length === 1 && wordIn(FIELDS)) return wordIn(FIELDS);
  if (rest.length === 3 && rest[0] === 'pools' && wordIn(POOL_FIELDS))
    return `${wordIn(POOL_FIELDS)} in pool ${rest[1]}`;
  const isStated =
    path[2] !== 'services' && value.scalar !== null && !rest.includes('policies') && rest.at(-1) !== 'to';
  return isStated ? String(rest.at(-1)).replace(/^nodes$/, 'replicas') : undefined;
}

/** Whether an override sets a word of a call. Its values are then the call's policies. */
const isCallWord = ({ path, new: value }: Override) =>
  CALL_WORDS.includes(String(path.at(-1))) && value.text.startsWith('[');

function policyWords(outline: Outline, override: Override, name: string): string | undefined {
  const { path, text, new: value } = override;
  const end = isCallWord(override) ? path.length - 1 : path.indexOf('policies');
  if (end < 0) return undefined;
  const ends = `from ${name} to ${outline.before(override, [...path.slice(0, end), 'to'])?.scalar ?? ''}${placeOf(path)}`;
  if (isCallWord(override))
    return `Set the ${String(path.at(-1)).replace('_', ' ')} ${ends} to ${text.replace(/^None$/, 'none')}`;
  const attempts = path.at(-1) === 'attempts' ? value : find(value, 0, 'Retry', 'attempts');
  if (attempts) return `Set the attempts ${ends} to ${attempts.text}`;
  const timeout = path.at(-1) === 'Timeout' ? value : find(value, 'Timeout');
  return timeout && `Set the timeout ${ends} to ${timeout.scalar}`;
}

/** Whether `later` needs the policy that the word `earlier` has added: as a position, or as the retry for a backoff. */
function needsPolicy(later: Override, earlier: Override): boolean {
  const call = earlier.path.slice(0, -1);
  const [field, position] = later.path.slice(call.length);
  if (!startsWith(later.path, call) || earlier.new.parts.length === (earlier.old?.parts.length ?? 0)) return false;
  return (field === 'policies' && position !== undefined) || (field === 'backoff' && earlier.path.at(-1) === 'retries');
}

/** Whether `later` refers to something that `earlier` has added, or to a policy by its position. */
function needs(later: Override, earlier: Override): boolean {
  if (isCallWord(earlier)) return needsPolicy(later, earlier);
  const isNew = earlier.old === null;
  const isBelow = later.path.length > earlier.path.length;
  if (startsWith(later.path, earlier.path)) {
    const isItem = typeof earlier.path.at(-1) === 'number';
    return isBelow ? isNew || earlier.path.at(-1) === 'policies' : isNew && isItem;
  }
  const service = isNew && definedBy(earlier);
  return Boolean(service && scalarsOf(later.new).includes(service));
}

/** An edit once the items that the overrides in `gone` have added to its lists are missing. */
function renumbered(edit: Edit, override: Override, gone: Override[]): Edit {
  const path = override.path.map((step, depth) => {
    if (typeof step !== 'number') return step;
    const isEarlierItem = ({ old, path: own }: Override) =>
      old === null && isSame(own.slice(0, -1), override.path.slice(0, depth)) && Number(own.at(-1)) < step;
    return step - gone.filter(isEarlierItem).length;
  });
  return isSame(path, override.path)
    ? edit
    : { ...edit, first: edit.first ?? edit, line: `${pathText(path)}=${override.text}` };
}

/** The edits without one, and without the later ones that need it. Later steps of its list move up. */
export function without(outline: Outline, edits: Edit[], undone: Edit): Edit[] {
  const gone = new Map<Edit, Override>();
  const kept: Edit[] = [];
  for (const edit of edits) {
    const override = outline.overrideOf(edit);
    const earlier = [...gone.values()];
    if (!override) kept.push(edit);
    else if (edit === undone || gone.has(leadOf(outline, edits, edit)) || earlier.some((own) => needs(override, own)))
      gone.set(edit, override);
    else kept.push(renumbered(edit, override, earlier));
  }
  return kept;
}
