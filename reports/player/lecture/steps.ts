// The steps of the lecture view: the run's own, its operations, the view's and the author's.

import { eventOf } from '../src/beats.js';
import { withExplanation } from '../src/explanation.js';
import { FATE } from '../src/flights.js';
import { said } from '../src/words.js';
import { messageSteps } from './message-steps.ts';
import { messageName } from './messages.tsx';
import { isViewers } from './places.ts';
import { failureOf, retrySteps } from './retries.ts';
import type { Flight, Operation, Run, Step } from './run.ts';
import { clientOf } from './text.ts';
import type { Scene } from './view.ts';

/** In a run with at most this many operations, each start and each result is a step. */
const OPERATIONS_MAX = 16;
/** The most captions of one instant that are joined. */
const JOINED_MAX = 3;

export function stepsOf(run: Run, scene: Scene, isRevealed: boolean): Step[] {
  const replaced = scene.replaces ?? [];
  const followed = followedOperations(run, scene);
  const operations = replaced.includes('operation') ? [] : followed.flatMap((own) => operationSteps(run, own));
  const retries = replaced.includes('retry') ? [] : withRetried(run, followed).flatMap((own) => retrySteps(run, own));
  const told = new Set([...operations, ...scene.steps].map(({ at }) => at));
  const isKept = ({ at, kind }: Step) =>
    !replaced.includes(kind) && !(told.has(at) && ['operation', 'answer', 'mark'].includes(kind));
  const own = run.document.steps.filter(isKept).map((step) => inPlainWords(run, without(run, step, replaced)));
  const messages = scene.followsMessages ? messageSteps(run) : [];
  const all = [...recoverySteps(run), ...changeSteps(run), ...news(run, scene), ...own, ...operations, ...retries];
  // The first caption is the scenario's description, or its author's own.
  const derived = [...all, ...messages]
    .map((step) => asLoss(run, step))
    .filter(({ at, kind }) => (at > 0 && at <= run.ended) || ['fault', 'loss', 'violation'].includes(kind));
  const open = isRevealed ? derived : withoutVerdict(run, derived);
  const captions = (run.document.captions ?? []).map((own): Step => ({ ...own, kind: 'caption', rank: 3, who: [] }));
  const instants = Map.groupBy([...captions, ...open], ({ at }) => at);
  const steps = [...instants.values()].map(join).sort((a, b) => a.at - b.at);
  // The story of a violation gives the verdict away. A view or an author has better words for the picture.
  return isRevealed && scene.steps.length === 0 && captions.length === 0 ? withExplanation(run, steps) : steps;
}

/** A recording that begins late restates all that the nodes show at its first instant. None of it has happened then. */
function news(run: Run, { steps, coversWholeRun }: Scene): Step[] {
  if (run.from === 0 || coversWholeRun) return steps;
  return steps.filter((step) => step.at !== run.events.at[0] || run.document.steps.includes(step));
}

/** Removes the parts of a joined step that the view tells in its own words. */
function without(run: Run, step: Step, replaced: string[]): Step {
  if (!step.parts || step.at === run.ended) return step;
  const parts = step.parts.filter(([kind]) => !replaced.includes(kind));
  return { ...step, parts, text: parts.map(([, text]) => text).join('; ') };
}

/** The run's own step names a dropped message by its address, whose number reads like one of the protocol's. */
function asLoss(run: Run, step: Step): Step {
  const texts = step.parts?.map(([, text]) => text) ?? [step.text];
  const drops = run.document.faults.filter(({ fault, at }) => fault === 'Drop' && at === step.at);
  const losses = texts.map((text) => {
    const [from, to] = drops.find((drop) => drop.text === text)?.targets ?? [];
    const isDropped = (own: Flight) =>
      own.at === step.at && own.fate === FATE.lost && own.from === from && own.to === to;
    const flight = from && run.flights.between(step.at, step.at).find(isDropped);
    return flight && `The ${messageName(run, flight)} from ${run.name(from)} to ${run.name(flight.to)} is dropped.`;
  });
  return losses.every(Boolean) ? { ...step, text: losses.join(' '), kind: 'loss' } : step;
}

/** The run's own steps name an operation and its result in the notation of a history. */
function inPlainWords(run: Run, step: Step): Step {
  if (!['violation', 'operation', 'answer'].includes(step.kind) || step.at === run.ended) return step;
  const ended = run.operations.filter(({ until }) => until === step.at);
  if (step.kind === 'violation') {
    const check = run.document.checks.find(({ operations }) => ended.some(({ place }) => operations.includes(place)));
    if (!check?.headline) return step;
    return { ...step, text: `${check.anomaly.replace(/^./, (first) => first.toUpperCase())}: ${check.headline}` };
  }
  // Other steps of these kinds, such as the end of an outage, can share an operation's instant.
  const operation = ended.find(({ asked }) => step.text.includes(asked));
  return operation ? { ...step, text: resultStep(run, operation).text } : step;
}

/** Makes one step of those of an instant. An author's caption replaces all but a violation. */
function join(steps: Step[]): Step {
  const violations = steps.filter(({ kind }) => kind === 'violation').slice(0, 1);
  const captions = steps.filter(({ kind }) => kind === 'caption');
  // A fault comes before its effects.
  const isCause = ({ kind }: Step) => ['fault', 'heal', 'change'].includes(kind);
  const sorted = steps.toSorted((a, b) => Number(isCause(b)) - Number(isCause(a)));
  const spoken = [...(captions.length > 0 ? captions : violations.length > 0 ? [] : shortened(sorted)), ...violations];
  const texts = [...new Set(spoken.map(({ text }) => text))];
  return {
    at: steps[0]?.at ?? 0,
    text: texts.map((text, index) => (index < texts.length - 1 && !/[.?!]$/.test(text) ? `${text}.` : text)).join(' '),
    kind: (violations[0] ?? steps.find(({ kind }) => kind === 'fault') ?? spoken[0])?.kind ?? '',
    rank: Math.max(...steps.map(({ rank }) => rank)),
    who: steps.flatMap(({ who }) => who),
  };
}

/** The first steps of an instant, the number of the others, and the end of the run. */
function shortened(steps: Step[]): Step[] {
  const distinct = steps.filter(({ text }, index) => steps.findIndex((own) => own.text === text) === index);
  const ends = distinct.filter(({ kind }) => kind === 'end');
  const others = distinct.filter(({ kind }) => kind !== 'end');
  const [first, ...rest] = others.slice(JOINED_MAX);
  // A single step is hardly longer than its count.
  if (!first || rest.length === 0) return distinct;
  const count = { ...first, text: `${rest.length + 1} more things happen at this instant` };
  return [...others.slice(0, JOINED_MAX), count, ...ends];
}

/** Replaces the steps that tell the verdict with what happened at their instants. */
function withoutVerdict(run: Run, steps: Step[]): Step[] {
  const isSecret = (step: Step) =>
    step.kind === 'violation' || (step.at === run.ended && run.document.steps.includes(step));
  const open = steps.filter((step) => !isSecret(step));
  const plain = steps.filter(isSecret).flatMap((step): Step[] => {
    if (step.at === run.ended || open.some(({ at }) => at === step.at)) return [];
    const operation = run.operations.find(({ until }) => until === step.at);
    const event: number = eventOf(run, step);
    if (operation) return [resultStep(run, operation)];
    return event < 0 ? [] : [{ ...step, kind: 'event', rank: 1, text: said(run, event) }];
  });
  const text = run.document.puzzle ? 'The run ends.' : 'The run ends. What is your verdict?';
  return [...open, ...plain, { at: run.ended, text, kind: 'end', rank: 1, who: [] }];
}

/** All operations of a short run, and the viewer's own of a long one. `followsMessages` adds its first ones. */
function followedOperations(run: Run, { followsMessages }: Scene): Operation[] {
  const count = run.document.outcomes.flat().reduce((sum, each) => sum + each, 0);
  const requests = run.document.added?.filter(({ list }) => list === 'requests').length ?? 0;
  const isShort = count - requests <= OPERATIONS_MAX;
  const recorded = run.operations.filter(({ from }) => from >= run.from);
  const chosen = new Set(isShort ? recorded : recorded.slice(0, followsMessages ? OPERATIONS_MAX : 0));
  return run.operations.filter((operation) => chosen.has(operation) || isViewers(run, operation.client));
}

/** Adds the first operation with a retry after the first fault, and after each of the viewer's changes. */
function withRetried({ document, operations, events }: Run, followed: Operation[]): Operation[] {
  const times = [document.faults[0]?.at ?? 0, ...(document.added ?? []).flatMap(({ at }) => at ?? [])];
  const first = (time: number) => operations.find(({ attempts: [, second = -1] }) => (events.at[second] ?? -1) >= time);
  return [...new Set([...followed, ...times.flatMap((time) => first(time) ?? [])])];
}

function operationSteps(run: Run, operation: Operation): Step[] {
  const [first = -1] = operation.attempts;
  const node = run.events.at[first] === operation.from && run.name(run.events.peer[first] ?? 0);
  const text = `${clientOf(run, operation)} ${node ? `asks ${node}:` : 'begins'} “${operation.asked}”`;
  const start = { at: operation.from, text, kind: 'operation', rank: 1, who: [operation.client] };
  return operation.left < run.ended ? [start, resultStep(run, operation)] : [start];
}

export function resultStep(run: Run, operation: Operation): Step {
  const { asked, answer, end, by, left, client } = operation;
  const [name, source] = [clientOf(run, operation), by ? ` from ${run.name(by)}` : ''];
  const text = {
    ok: answer ? `${name}’s “${asked}” returns ${answer}${source}` : `${name}’s “${asked}” succeeds`,
    failed: `${name}’s “${asked}” fails: ${failureOf(run, operation)}`,
    unknown: `${name} never learns whether “${asked}” took effect: ${answer}`,
  }[end];
  return { at: left, text, kind: 'operation', rank: 1, who: [client] };
}

/** Says why faults end that nobody has ended. */
function recoverySteps({ document: { faults, heals }, ended }: Run): Step[] {
  const text = 'The scenario ends all faults, so that the system can recover.';
  return heals < ended && faults.some(({ at, until }) => at < heals && until === heals)
    ? [{ at: heals, text, kind: 'heal', rank: 1, who: [] }]
    : [];
}

/** Steps for the viewer's changes that the run has no step for. */
function changeSteps({ document: { added = [], steps, faults, fault_lines: lines } }: Run): Step[] {
  return added.flatMap(({ list, text, at }, index) => {
    if (list === 'requests' || !at || steps.some((step) => step.at === at)) return [];
    // The viewer's faults are the last ones of the scenario.
    const line = lines.at(-added.slice(index).filter((own) => own.list === 'faults').length);
    // Another change can have crashed the node already, or ended the fault.
    const effects = faults.filter((own) => (list === 'faults' ? own.line === line : own.until === at)).length;
    const isVoid = ['faults', 'changes'].includes(list) && effects === 0;
    const isUnclear = list === 'changes' && effects < added.filter((own) => own.list === list && own.at === at).length;
    if (isUnclear && !isVoid) return [];
    return [{ at, text: isVoid ? `“${text}” changes nothing here` : text, kind: 'change', rank: 2, who: [] }];
  });
}
