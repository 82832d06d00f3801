// The captions of Paxos, in the words of "Paxos Made Simple".

import { IS } from '../../../src/kinds.js';
import { listed } from '../../../src/words.js';
import type { Run, Step } from '../../run.ts';
import { type Proposal, type Proposer, titleOf } from './facts.ts';
import type { Act, Ledger, Update } from './ledger.ts';

const [DETAIL, KEY] = [1, 2];
/** A run with more steps keeps its first key steps, and the steps around its start, faults and violation. */
const STEPS_MAX = 150;
const KEY_MAX = 40;
const AROUND = 25;
const FAULTS_MAX = 3;
/** The most proposals that a caption names. */
const NAMED_MAX = 2;
/** The shell joins only the first few captions of an instant, so news of a chosen value must not come later. */
const JOINED_MAX = 2;

export interface Told extends Step {
  event: number;
  /** The instance that the table must show. */
  instance?: number;
}

const told = (acts: Act[], rank: number, text: string): Told => ({
  at: acts[0]?.at ?? 0,
  event: acts[0]?.event ?? 0,
  text: `${text}.`,
  kind: 'paxos',
  rank,
  who: acts.map(({ node }) => node + 1),
});

/** Groups the acts of one instant and topic. `s` is the ending of a verb whose subject is `names`. */
function together<T extends Act>({ name }: Ledger, all: T[], topic: (act: T) => unknown) {
  return [...Map.groupBy(all, (act) => JSON.stringify([act.at, topic(act)])).values()].map((acts) => {
    const nodes = [...new Set(acts.map(({ node }) => node))].sort((a, b) => a - b);
    return { acts, last: acts.at(-1) as T, names: listed(nodes.map(name)), s: nodes.length > 1 ? '' : 's' };
  });
}

const placed = ({ value, instance }: Proposal) => `${value} in instance ${instance}`;

function some(proposals: Proposal[]): string {
  const sorted = proposals.toSorted((a, b) => a.instance - b.instance);
  return listed([...sorted.slice(0, NAMED_MAX).map(placed), ...(sorted.length > NAMED_MAX ? ['more'] : [])]);
}

export function stepsOf(ledger: Ledger): Told[] {
  const kinds = [prepares, promises, progress, commands, acceptances, refusals, learning, restarts];
  const sorted = kinds.flatMap((kind) => kind(ledger)).sort((a, b) => a.event - b.event);
  const all = [...Map.groupBy(sorted, ({ at }) => at).values()].flatMap((steps) => {
    const kept = steps.toSorted((a, b) => b.rank - a.rank).slice(0, JOINED_MAX);
    // Steps that matter as much follow, so that no proposer is left out beside its rivals.
    const equals = steps.filter((step) => !kept.includes(step) && step.rank === kept.at(-1)?.rank);
    return [...steps.filter((step) => kept.includes(step)), ...equals];
  });
  return all.length <= STEPS_MAX ? all : sample(ledger.run, all);
}

function sample({ document, operations }: Run, all: Told[]): Told[] {
  const causes = [...document.faults.slice(0, FAULTS_MAX), ...(document.added ?? [])];
  const starts = [0, operations[0]?.from ?? 0, ...causes.map(({ at }) => at ?? 0)];
  const violation = document.steps.find(({ kind }) => kind === 'violation')?.at ?? -1;
  const keys = all.filter(({ rank, instance }) => rank === KEY && instance === undefined);
  const following = (steps: Told[]) =>
    starts.flatMap((start) => steps.filter(({ at }) => at >= start).slice(0, AROUND / 2));
  const prelude = all.filter(({ at }) => at <= violation).slice(-AROUND);
  const kept = new Set([...keys.slice(0, KEY_MAX), ...following(all), ...following(keys), ...prelude]);
  return all.filter((step) => kept.has(step));
}

function prepares({ attempts, isSingle, name, learned }: Ledger): Told[] {
  return attempts.map((act) => {
    const { node, event, before, now } = act;
    const why =
      before && before.phase !== 'Idle' ? `${name(node)} stops waiting for replies to #${before.number}. ` : '';
    const scope = isSingle ? '' : `, for all instances from ${learned(node, event) + 1} on`;
    return told(
      [act],
      KEY,
      `${why}Phase 1: ${name(node)} picks proposal number ${now.number}, and asks the acceptors for a promise${scope}`,
    );
  });
}

function promises(ledger: Ledger): Told[] {
  const prepared = new Set(ledger.attempts.map(({ event }) => event));
  const toOthers = ledger.promises.filter(({ event }) => !prepared.has(event));
  return together(ledger, toOthers, ({ now }) => now.promised).map(({ acts, last, names, s }) => {
    const promise = `${names} promise${s} to accept nothing below #${last.now.promised}`;
    if (!ledger.isSingle) return told(acts, DETAIL, promise);
    const held = acts.flatMap((act) => ledger.accepted.at(act.node, act.event).map((own) => ({ ...act, ...own })));
    const reports = together(ledger, held, ({ proposal }) => proposal).map(
      (own) => `${own.names} report${own.s} having accepted ${titleOf(own.last.proposal)}`,
    );
    const text = held.length > 0 ? [promise, ...reports].join('. ') : `${promise}, and report${s} no accepted proposal`;
    return told(acts, DETAIL, text);
  });
}

function progress(ledger: Ledger): Told[] {
  const { run, isSingle, majority, proposer } = ledger;
  return ledger.updates(proposer).flatMap((act) => {
    const { at, node, before, now } = act;
    const name = ledger.name(node);
    if (now.phase === before?.phase) {
      const isShort = isSingle && now.promises.length > 0 && proposer.at(node, run.eventAt(at))[0] === now;
      const text = `${name} has ${now.promises.length} of the ${majority} promises that it needs for #${now.number}`;
      return isShort ? told([act], DETAIL, text) : [];
    }
    if (now.phase === 'Preparing') return [];
    if (now.phase === 'Idle')
      return told(
        [act],
        KEY,
        `${name} hears of the higher number ${now.highest_seen}, and abandons #${before?.number}`,
      );
    if (now.phase === 'Done')
      return told([act], DETAIL, `${name} hears that a majority has accepted #${now.number}, and stops`);
    const quorum = `Phase 2: ${name} has a majority of promises for #${now.number}, from ${listed(now.promises.map(ledger.name))}`;
    return told([act], KEY, `${quorum}. ${(isSingle ? decree : takeover)(ledger, act)}`);
  });
}

/** The reason for the value of a single decree's proposal. */
function decree({ issued }: Ledger, { node, event, now }: Update<Proposer>): string {
  const value = issued.at(node, event)[0]?.value;
  const [highest] = now.reported.toSorted((a, b) => b.number - a.number);
  if (!highest) return `None of these reports a proposal, so it may propose its own value, ${value}`;
  const report = `The highest reported proposal is ${titleOf(highest)}`;
  if (value !== highest.value) return `${report}, but it proposes ${value}`;
  return `${report}, so it must propose ${value}${value === now.own_value ? '' : `, not ${now.own_value}`}`;
}

/** The proposals with which a proposer takes over a sequence of instances. */
function takeover(ledger: Ledger, { node, event, now: { reported } }: Update<Proposer>): string {
  const issued = ledger.issued.at(node, event);
  if (reported.length === 0) {
    return `None of these reports a proposal, so it may propose ${issued.length > 0 ? some(issued) : 'any values'}`;
  }
  const ignored = reported.filter(({ instance, value }) => {
    const own = issued.find((other) => other.instance === instance);
    return own ? own.value !== value : issued.every((other) => other.instance < instance);
  });
  if (ignored.length > 0) return `It ignores the reported ${some(ignored)}`;
  const instances = reported.map(({ instance }) => instance);
  const gaps = issued.filter(({ instance }) => instance < Math.max(...instances) && !instances.includes(instance));
  return `It must propose the reported ${some(reported)}${gaps.length > 0 ? `, and fills the gap with ${some(gaps)}` : ''}`;
}

/** The proposals of Multi-Paxos that need no phase 1 of their own. */
function commands(ledger: Ledger): Told[] {
  const { issued, proposer, name } = ledger;
  const later = ledger
    .updates(issued)
    .filter(({ node, event }) => proposer.at(node, event - 1)[0]?.phase === 'Proposing');
  return later.map((act) => {
    const text = `${name(act.node)} proposes ${placed(act.now)} at once: the promises for #${act.now.number} cover this instance too`;
    return { ...told([act], KEY, text), instance: act.now.instance };
  });
}

function acceptances(ledger: Ledger): Told[] {
  const { isSingle, majority, acceptors, isUpdate } = ledger;
  const groups = together(ledger, ledger.acceptances.filter(isUpdate), (own) => [own.instance, titleOf(own)]);
  return groups.flatMap(({ acts, last, names, s }) => {
    const { instance, number, value, count } = last;
    const decisive = acts.find((own) => own.count === majority);
    // A server's acceptance of its own proposal is no news.
    if (!decisive && acts.every(({ node, event }) => ledger.proposer.at(node, event)[0]?.number === number)) return [];
    const isBreach = last.breach && acts.every(({ breach }) => breach === last.breach);
    const deed = `${names} accept${s} #${number} ${isSingle ? value : placed(last)}${isBreach ? `, despite a higher ${last.breach}` : ''}`;
    const step = (rank: number, ...more: string[]) => ({ ...told(acts, rank, [deed, ...more].join('. ')), instance });
    if (!decisive)
      return isSingle && count < majority
        ? step(DETAIL, `That makes ${count} of ${acceptors.length}, which is no majority`)
        : step(DETAIL);
    const again = ledger.chosen(instance, decisive.event - 1).includes(value) ? ' again' : '';
    return step(KEY, `That makes a majority, so ${value} is chosen${again}`);
  });
}

function refusals(ledger: Ledger): Told[] {
  return together(ledger, ledger.refusals, ({ now }) => now.refusal).flatMap(({ acts, last, names, s }) => {
    if (!last.now.refusal) return [];
    const { request, number, higher } = last.now.refusal;
    const what = { Prepare: 'to promise', Accept: 'to accept', Heartbeat: 'a heartbeat for' }[request];
    const why = `${s ? 'it has' : 'they have'} ${request === 'Heartbeat' ? 'heard of' : 'promised'} #${higher}`;
    return told(acts, DETAIL, `${names} refuse${s} ${what} #${number}, because ${why}`);
  });
}

function learning(ledger: Ledger): Told[] {
  const topic = ({ before, now }: Update<{ through: number }>) => [before?.through, now];
  return together(ledger, ledger.updates(ledger.learner), topic).map(({ acts, last: { before, now }, names, s }) => {
    const first = (before?.through ?? 0) + 1;
    const news =
      first < now.through
        ? `the values chosen in instances ${first} to ${now.through}`
        : `that ${now.value} is chosen in instance ${first}`;
    const text = ledger.isSingle
      ? `hear${s} from a majority, and learn${s} that ${now.value} is chosen`
      : `learn${s} ${news}`;
    return { ...told(acts, ledger.isSingle ? KEY : DETAIL, `${names} ${text}`), instance: now.through };
  });
}

function restarts({ run: { events }, acceptor, name }: Ledger): Told[] {
  const boots = [...events.what.keys()].filter((event) => events.what[event] === IS.boot);
  return boots.flatMap((event) => {
    const node = (events.who[event] ?? 0) - 1;
    const [before, now] = [event - 1, event].map((own) => acceptor.at(node, own)[0]?.promised);
    const text = `${name(node)} ${now === before ? 'remembers' : 'has forgotten'} its promise for #${before}`;
    return before ? told([{ at: events.at[event] ?? 0, event, node }], KEY, text) : [];
  });
}
