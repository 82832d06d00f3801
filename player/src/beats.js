// The steps of the story: what the arrow keys go to. Faults, changes of leaders, the operations of a violation, and the
// decisions that led to it. A short run of a few machines has some twenty, told in less than a minute.
// Each has `who`: the peers that it is about, which the stage marks.

import { cone } from './causes.js';
import { IS } from './kinds.js';
import { ended, fault, status } from './words.js';

/** The most decisions before a violation that are told. */
const DECISIONS_MAX = 16;
/** The most steps before a violation, besides the moments. */
const BEFORE_MAX = 30;
/** How often a mark is made at most for each time to be a step. */
const MARKS_MAX = 2;
/** The most steps of one kind; where there are more, they are no story. */
const KIND_MAX = 120;

function moments(run) {
  return run.document.story.moments.map(({ at, text, kind }) => ({ at, text, kind, rank: 3 }));
}

function faults(run) {
  const all = [];
  for (const own of run.document.faults.filter((each) => !each.is_idle)) {
    // Walls show who is parted.
    const who = own.groups.length > 1 ? [] : own.targets;
    all.push({ at: own.at, text: fault(own), kind: 'fault', rank: 2, who });
    const ends = ended(own);
    if (own.until !== null && own.until > own.at) all.push({ at: own.until, text: ends, kind: 'heal', rank: 1, who });
  }
  return all;
}

function roles(run) {
  const { at, node, role, rank, epoch } = run.document.statuses;
  const last = new Map();
  const all = [];
  at.forEach((time, i) => {
    const was = last.get(node[i]);
    last.set(node[i], { role: role[i], rank: rank[i] });
    const fell = was?.rank === 2 && rank[i] === 0;
    // Some keep their role in a new epoch.
    if ((rank[i] === 0 && !fell) || was?.role === role[i]) return;
    const text = status(run, run.name(node[i] + 1), { role: role[i], epoch: epoch[i] });
    all.push({ at: time, text, kind: rank[i] === 2 ? 'leader' : 'role', rank: rank[i] === 2 ? 2 : 1, who: [node[i] + 1] });
  });
  return all;
}

function accused(run) {
  const all = [];
  for (const check of run.document.checks) {
    for (const place of check.operations.slice(0, 8)) {
      const operation = run.operationAt.get(place);
      if (!operation) continue;
      const who = run.name(operation.client) || `process ${operation.process}`;
      all.push({ at: operation.from, text: `${who} begins “${operation.asked}”`, kind: 'operation', rank: 1, who: [operation.client] });
      if (operation.until === Infinity) continue;
      const answer = operation.answer ? `: ${operation.answer}` : '';
      all.push({ at: operation.until, text: `“${operation.asked}” ends ${operation.end}${answer}`, kind: 'operation', rank: 1, who: [operation.by || operation.client] });
    }
  }
  return all;
}

/** What is only known at the end: violations that have no instant, or that every check passed. */
function ending({ document, ended }) {
  const failed = document.checks.filter((check) => check.verdict === 'fail' && check.at === null);
  const texts = failed.map(({ anomaly, headline }) => `${anomaly}: ${headline}`);
  if (failed.length > 0) return [{ at: ended, text: texts.join('; '), kind: 'violation', rank: 3 }];
  return [{ at: ended, text: `the run ends, verdict: ${document.verdict}`, kind: 'end', rank: 1 }];
}

/** The changes of headline fields in the causal past of a violation that an invariant saw. */
function decisions(run) {
  const violated = run.document.checks.find((check) => check.at !== null && check.operations.length === 0);
  if (!violated) return [];
  const end = run.eventAt(violated.at);
  if (end < 0) return [];
  const { past } = cone(run, run.stepOf(end), run.from, violated.at);
  const all = [];
  for (const event of [...past].sort((a, b) => b - a)) {
    const who = run.events.who[event];
    if (who <= 0 || run.events.what[event] >= IS.send || all.length >= DECISIONS_MAX) continue;
    for (const [name, item, was, value] of run.changed(who - 1, event)) {
      if (!run.headlines.has(name) || !value || !was) continue;
      const text = `${run.name(who)}: ${name} ${item}${value} (before: ${was})`;
      all.push({ at: run.events.at[event], text, kind: 'decision', rank: 1, who: [who] });
    }
  }
  return all;
}

/** What nodes mark seldom, such as a lease that expires; and the first of other marks after a fault, such as a breaker that opens. */
function marks(run) {
  const { at, what, who, word, count } = run.events;
  const all = new Map();
  for (let i = 0; i < count; i += 1) {
    if (what[i] !== IS.mark) continue;
    if (!all.has(word[i])) all.set(word[i], []);
    if (all.get(word[i]).length <= MARKS_MAX) all.get(word[i]).push(i);
  }
  // What comes with a change of role is told by that.
  const { statuses } = run.document;
  const changes = new Set(statuses.at.map((time, i) => `${time} ${statuses.node[i] + 1}`));
  const struck = run.document.faults.find((each) => !each.is_idle)?.at ?? Infinity;
  const step = (i, more) => ({ at: at[i], text: `${run.name(who[i])}: ${run.texts[word[i]]}${more}`, kind: 'mark', rank: 1, who: [who[i]] });
  const steps = (places) => {
    if (places.length <= MARKS_MAX) return places.map((i) => step(i, ''));
    return at[places[0]] >= struck ? [step(places[0], ', for the first time')] : [];
  };
  return [...all.values()].flatMap(steps).filter((own) => !changes.has(`${own.at} ${own.who[0]}`));
}

/** All steps in order; those of one instant are one. */
export function beatsOf(run) {
  const kinds = [moments(run), faults(run), roles(run), accused(run), decisions(run), marks(run), ending(run)];
  const all = kinds.filter((kind) => kind.length <= KIND_MAX).flat();
  all.sort((a, b) => a.at - b.at || b.rank - a.rank);
  const merged = [];
  for (const beat of all) {
    const last = merged.at(-1);
    if (last && last.at === beat.at) {
      // A moment says it best; decisions, and what is of another kind, are added.
      const isSecond = beat.kind === 'leader' && last.kind === 'leader';
      const isNew = (last.kind !== beat.kind || isSecond) && !last.text.includes(beat.text);
      if (isNew && (last.rank < 3 || isSecond || ['decision', 'mark', 'end'].includes(beat.kind))) last.text += `; ${beat.text}`;
    } else merged.push({ ...beat });
  }
  // A moment of the story has a text alone. Whom it is about is known from what else was at its instant.
  const who = new Map();
  for (const beat of kinds.flat().sort((a, b) => a.rank - b.rank)) {
    if (!(beat.who?.length > 0)) continue;
    const known = who.get(beat.at);
    who.set(beat.at, { rank: beat.rank, who: known?.rank === beat.rank ? [...known.who, ...beat.who] : beat.who });
  }
  merged.forEach((beat) => { beat.who = who.get(beat.at)?.who ?? []; });
  // A long way to a violation is told from shortly before it.
  const start = merged.findIndex((beat) => beat.kind === 'violation') - BEFORE_MAX;
  return merged.filter((beat, place) => place >= start || beat.rank === 3);
}

/** The event that a step of the story is about: of several at its instant, the last of its peers. -1 if there is none. */
export function eventOf(run, { at, who }) {
  const { events } = run;
  for (let i = run.eventAt(at); i >= 0 && events.at[i] === at; i -= 1) {
    const isStep = events.what[i] < IS.send && events.what[i] !== IS.drop;
    if (isStep && (who.length === 0 || who.includes(events.who[i]))) return i;
  }
  return -1;
}

/** The instants of one kind of thing, for the buttons that go to the next. */
export function instants(run) {
  const { statuses, faults: struck, checks } = run.document;
  const elections = statuses.at.filter((_, i) => statuses.rank[i] === 2);
  return {
    election: elections,
    fault: struck.filter((each) => !each.is_idle).map((each) => each.at),
    violation: checks.filter(({ verdict }) => verdict === 'fail').map(({ at }) => at ?? run.ended).sort((a, b) => a - b),
  };
}
