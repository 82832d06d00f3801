// The steps of the lecture view: the run's own, its operations, the view's and the author's.

import { eventOf } from '../src/beats.js';
import { withExplanation } from '../src/explanation.js';
import { said } from '../src/words.js';
import type { Operation, Run, Step } from './run.ts';
import { clientOf } from './text.ts';
import type { Scene } from './view.ts';

/** In a run with at most this many operations, each start and each result is a step. */
const OPERATIONS_MAX = 16;
/** The most captions of one instant that are joined. */
const JOINED_MAX = 3;

export function stepsOf(run: Run, scene: Scene, isRevealed: boolean): Step[] {
  const replaced = scene.replaces ?? [];
  const operations = replaced.includes('operation') ? [] : operationSteps(run);
  const told = new Set([...operations, ...scene.steps].map(({ at }) => at));
  const isKept = ({ at, kind }: Step) =>
    !replaced.includes(kind) && !(told.has(at) && ['operation', 'answer', 'mark'].includes(kind));
  const own = run.document.steps.filter(isKept).map((step) => inPlainWords(run, step));
  const all = [...scene.steps, ...own, ...operations, ...changeSteps(run)];
  // The first caption is the scenario's description, or its author's own.
  const derived = all.filter(({ at, kind }) => at > 0 || kind === 'fault' || kind === 'violation');
  const open = isRevealed ? derived : withoutVerdict(run, derived);
  const captions = (run.document.captions ?? []).map((own): Step => ({ ...own, kind: 'caption', rank: 3, who: [] }));
  const instants = Map.groupBy([...captions, ...open], ({ at }) => at);
  const steps = [...instants.values()].map(join).sort((a, b) => a.at - b.at);
  // The story of a violation gives the verdict away. A view or an author has better words for the picture.
  return isRevealed && scene.steps.length === 0 && captions.length === 0 ? withExplanation(run, steps) : steps;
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
  const others = steps.filter(({ kind }) => kind !== 'violation').slice(0, JOINED_MAX);
  const spoken = [...(captions.length > 0 ? captions : violations.length > 0 ? [] : others), ...violations];
  const texts = [...new Set(spoken.map(({ text }) => text))];
  return {
    at: steps[0]?.at ?? 0,
    text: texts.map((text, index) => (index < texts.length - 1 && !/[.?!]$/.test(text) ? `${text}.` : text)).join(' '),
    kind: (violations[0] ?? steps.find(({ kind }) => kind === 'fault') ?? spoken[0])?.kind ?? '',
    rank: Math.max(...steps.map(({ rank }) => rank)),
    who: steps.flatMap(({ who }) => who),
  };
}

/** Replaces the steps that tell the verdict with what happened at their instants. */
function withoutVerdict(run: Run, steps: Step[]): Step[] {
  const isSecret = (step: Step) =>
    step.kind === 'violation' || (step.at === run.ended && run.document.steps.includes(step));
  const open = steps.filter((step) => !isSecret(step));
  const plain = steps.filter(isSecret).flatMap((step): Step[] => {
    if (open.some(({ at }) => at === step.at)) return [];
    const operation = run.operations.find(({ until }) => until === step.at);
    const event: number = eventOf(run, step);
    if (operation) return [resultStep(run, operation)];
    return event < 0 || step.at === run.ended ? [] : [{ ...step, kind: 'event', rank: 1, text: said(run, event) }];
  });
  const text = run.document.puzzle ? 'The run ends.' : 'The run ends. What is your verdict?';
  return [...open, ...plain, { at: run.ended, text, kind: 'end', rank: 1, who: [] }];
}

function operationSteps(run: Run): Step[] {
  const count = run.document.outcomes.flat().reduce((sum, each) => sum + each, 0);
  if (count > OPERATIONS_MAX) return [];
  return run.operations.flatMap((operation) => {
    const node = run.name(run.events.peer[operation.attempts[0] ?? -1] ?? 0);
    const text = `${clientOf(run, operation)} ${node ? `asks ${node}:` : 'begins'} “${operation.asked}”`;
    const start = { at: operation.from, text, kind: 'operation', rank: 1, who: [operation.client] };
    return operation.left < run.ended ? [start, resultStep(run, operation)] : [start];
  });
}

function resultStep(run: Run, operation: Operation): Step {
  const { asked, answer, end, by, left, client } = operation;
  const [name, source] = [clientOf(run, operation), by ? ` from ${run.name(by)}` : ''];
  const text = {
    ok: answer ? `${name}’s “${asked}” returns ${answer}${source}` : `${name}’s “${asked}” succeeds`,
    failed: `${name}’s “${asked}” fails: ${answer}`,
    unknown: `${name} never learns whether “${asked}” took effect: ${answer}`,
  }[end];
  return { at: left, text, kind: 'operation', rank: 1, who: [client] };
}

/** Steps for the viewer's changes that the run has no step for. */
function changeSteps(run: Run): Step[] {
  return (run.document.added ?? []).flatMap(({ list, text, at }) =>
    list !== 'requests' && at && !run.document.steps.some((step) => step.at === at)
      ? [{ at, text, kind: 'change', rank: 2, who: [] }]
      : [],
  );
}
