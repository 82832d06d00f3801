// The steps of elections: timeouts, votes, refusals, wins, and leaders that step down.

import { IS } from '../../../src/kinds.js';
import { roleOf } from '../../cluster.tsx';
import type { Change } from '../../facts.ts';
import type { Run, Status } from '../../run.ts';
import type { Refusal } from './facts.ts';
import { configurationAt, seatIn } from './membership.ts';
import {
  type Act,
  completed,
  counted,
  DETAIL,
  hasVotes,
  isFollowed,
  KEY,
  MAJOR,
  nameOf,
  once,
  type Source,
  type Told,
  together,
  told,
} from './story.ts';

/** A change of role or epoch, and the event that caused it. */
interface Turn {
  node: number;
  at: number;
  event: number;
  before: Status;
  now: Status;
}

export function electionSteps(source: Source): Told[] {
  const { run } = source;
  // Removed servers hold elections among themselves for ever.
  const isOfMember = ({ node, at }: Act) => !isOutsider(source, node, run.eventAt(at));
  const acts = [...votes(source), ...refusals(source)].filter(isOfMember);
  return [...roles(source), ...counts(source), ...together(run, acts, run.flights.usual * 0.6), ...defeats(source)];
}

const isOutsider = (source: Source, node: number, event: number) =>
  seatIn(configurationAt(source, event), node) === 'not a member';

function turnsOf(run: Run): Turn[] {
  const [turns, isFirst] = [[] as Turn[], once()];
  run.events.what.forEach((what, effect) => {
    if (what !== IS.status) return;
    const [node, at, event] = [(run.events.who[effect] ?? 0) - 1, run.events.at[effect] ?? 0, run.stepOf(effect)];
    if (run.events.what[event] === IS.boot || !isFirst(`${node} ${at}`)) return;
    const [before = { role: '', rank: 0, epoch: 0 }, now] = [run.status(node, at - 1), run.status(node, at)];
    if (now && (now.role !== before.role || now.epoch !== before.epoch)) turns.push({ node, at, event, before, now });
  });
  return turns;
}

function roles(source: Source): Told[] {
  const { run, tallies } = source;
  /** The latest epoch with a candidate. */
  let race = { epoch: -1, candidates: new Set<number>(), isWon: true };
  const acts: Act[] = [];
  const [turns, isFirst] = [turnsOf(run), once()];
  const leader = turns.flatMap(({ before, now }) => [before, now]).find(({ rank }) => rank === 2)?.role ?? 'leader';
  const steps = turns.flatMap((turn): Told[] => {
    const { node, at, event, before, now } = turn;
    const [name, tally] = [nameOf(run, node), tallies.at(node, event - 1)];
    const inEpoch = now.epoch > 0 ? ` in ${run.document.epoch} ${now.epoch}` : '';
    const isTimeout = run.events.what[event] === IS.timer;
    const advances = now.rank === 2 || (now.rank === 1 && before.rank === 1 && now.role !== before.role && !isTimeout);
    if (advances) {
      if (now.rank === 2 && now.epoch >= race.epoch) race.isWon = true;
      const reached = tally && tally.count + 1 >= tally.needed ? completed(tally) : undefined;
      const text = `${name} ${reached ? `has ${counted(reached)} and ` : ''}becomes ${now.role}${inEpoch}`;
      return [{ ...(now.rank === 2 ? told(at, node, KEY, text, 'leader') : told(at, node, MAJOR, text)), reached }];
    }
    if (before.rank === 2) return [told(at, node, KEY, stepsDown(source, turn))];
    if (now.rank !== 1) return [];
    if (run.document.is_external) return [told(at, node, MAJOR, `${name} becomes ${now.role}${inEpoch}`)];
    // A removed server asks again and again. Only the first time is a step.
    if (isOutsider(source, node, event)) {
      const text = `${name} asks for votes, although the latest configuration leaves it out`;
      const isNew = before.rank !== 1 && isFirst(`${node} ${source.configurations.at(node, event)?.index}`);
      return isNew ? [told(at, node, MAJOR, text)] : [];
    }
    if (!tallies.at(node, event) || now.epoch === before.epoch) {
      const deed = (s: string) =>
        hasVotes(source) ? `${isTimeout ? 'start' : 'join'}${s} an election` : `call${s} for a new ${leader}`;
      const say = (names: string, s: string) =>
        `${names} ${isTimeout ? `time${s} out and ` : ''}${deed(s)} (${roleOf(run, node, at)})`;
      acts.push({ at, node, topic: `${now.epoch} ${now.role} ${isTimeout}`, say, rank: isTimeout ? MAJOR : DETAIL });
      return [];
    }
    const isSplit = now.epoch > race.epoch && !race.isWon && race.candidates.size > 1;
    const lead = isSplit ? `Nobody has won ${run.document.epoch} ${race.epoch}. ` : '';
    if (now.epoch > race.epoch) race = { epoch: now.epoch, candidates: new Set(), isWon: false };
    if (now.epoch === race.epoch) race.candidates.add(node);
    const isRival = now.epoch === race.epoch && !race.isWon && race.candidates.size > 1;
    const topic = `${at} ${bid(source, turn, '')}${inEpoch}`;
    const say = (names: string, s: string) =>
      `${lead}${names} ${isRival ? 'also ' : ''}${bid(source, turn, s)}${inEpoch}`;
    // The candidates of one instant share a step, in the words of the first.
    acts.push({ at, topic, say, rank: MAJOR, ...acts.findLast((own) => own.topic === topic), node });
    return [];
  });
  return [...steps, ...together(run, acts, run.flights.usual)];
}

/** The deed of a node that begins to collect votes. `s` is the ending of its verbs. */
function bid(source: Source, { node, event }: Turn, s: string): string {
  const timeout = source.run.events.what[event] === IS.timer ? `time${s} out and ` : '';
  const request = hasVotes(source) ? `ask${s} for` : `start${s} to collect`;
  return `${timeout}${request} ${source.tallies.at(node, event)?.unit}`;
}

function stepsDown(source: Source, { node, event, before, now }: Turn): string {
  const { run, progress } = source;
  const [name, deed] = [nameOf(run, node), hasVotes(source) ? 'steps down' : `is no longer ${before.role}`];
  const own = source.configurations.at(node, event);
  const isFinal = (own?.index ?? 0) <= (source.logs.extents.at(node, event)?.committed ?? 0);
  if (isFinal && seatIn(own, node) !== 'voter') return `${name} ${deed}, because its removal is committed`;
  if (run.document.is_external) return `${name} ${deed}`;
  if (run.events.what[event] === IS.timer) {
    const tracksFollowers = progress.changes.length > 0;
    return `${name} ${tracksFollowers ? 'hears from too few followers' : 'times out'} and ${deed}`;
  }
  return `${name} ${now.epoch > before.epoch ? `sees ${run.document.epoch} ${now.epoch} and ` : ''}${deed}`;
}

/** Whether a node showed a fact because of a message, and not because it started or the recording began. */
const isReaction = (run: Run, { event }: Change<unknown>) => event > 0 && run.events.what[event] === IS.message;

function votes({ run, votes: all }: Source): Act[] {
  return all.changes.flatMap((change) => {
    const { at, node, now } = change;
    if (!now || !isReaction(run, change) || run.status(now.candidate, at)?.rank !== 1) return [];
    const say = (names: string, s: string) => `${names} vote${s} for ${nameOf(run, now.candidate)}`;
    return now.candidate === node ? [] : [{ at, node, topic: `vote ${now.candidate} ${now.term}`, say, rank: DETAIL }];
  });
}

function counts(source: Source): Told[] {
  const { run, tallies } = source;
  const isFirst = once();
  return tallies.changes.flatMap(({ at, node, key, before, now }) => {
    if (tallies.at(node, run.eventAt(at), key) !== now || isOutsider(source, node, run.eventAt(at))) return [];
    if (key !== '' || !before || !now || now.count <= Math.max(before.count, 1) || now.count >= now.needed) return [];
    const text = `${nameOf(run, node)} has ${counted(now)} and needs ${now.needed}`;
    return isFirst(`${run.status(node, at)?.epoch} ${text}`) ? [told(at, node, DETAIL, text)] : [];
  });
}

function why(
  { run }: Source,
  { node, at }: Change<Refusal>,
  { sender, term, reason }: Refusal,
  isOne: boolean,
): string {
  const [name, word] = [nameOf(run, sender), run.document.epoch];
  const has = isOne ? 'it has' : 'they have';
  if (typeof reason === 'object') return `${isOne ? 'it lacks' : 'they lack'} ${name}’s entry ${reason.Mismatch}`;
  const isCurrent = run.status(node, at)?.epoch === term;
  return {
    OldTerm: isCurrent ? `${has} already reached ${word} ${term}` : `${word} ${term} is out of date`,
    AlreadyVoted: `${has} already voted in ${word} ${term}`,
    OutdatedLog: `${name}’s log is less up to date`,
    HasLeader: run.status(node, at)?.rank === 2 ? 'it is the leader itself' : `${has} just heard from a leader`,
    NotVoter: `${has} no vote`,
  }[reason];
}

function refusals(source: Source): Act[] {
  const { run } = source;
  /** In a split vote, every candidate refuses every other. Only the first refused one of each term has a step. */
  const rivals = new Map<number, number>();
  return source.refusals.changes.flatMap((change) => {
    const { at, node, event, now } = change;
    if (!now || !isReaction(run, change) || now.sender === node) return [];
    const { sender, term } = now;
    const reason = typeof now.reason === 'object' ? 'Mismatch' : now.reason;
    if (reason === 'AlreadyVoted' && !rivals.has(term)) rivals.set(term, sender);
    if (reason === 'AlreadyVoted' ? rivals.get(term) !== sender : reason === 'Mismatch' && !isFollowed(source))
      return [];
    const message = `${nameOf(run, sender)}’s ${run.label(run.events.word[event] ?? 0)}`;
    const say = (names: string, s: string) => `${names} refuse${s} ${message}: ${why(source, change, now, s !== '')}`;
    // Nodes share a step only if its words are true of each.
    const round = isOutsider(source, sender, event) ? 0 : term;
    const rank = reason === 'OutdatedLog' || reason === 'OldTerm' ? MAJOR : DETAIL;
    return [{ at, node, topic: `refusal ${round} ${say('', '')}`, say, rank }];
  });
}

/** The moments at which so many nodes have refused a candidate's log that it cannot win. */
function defeats(source: Source): Told[] {
  const { run, refusals: all, tallies } = source;
  const outdated = all.changes.filter(
    ({ now, event }) => now?.reason === 'OutdatedLog' && !isOutsider(source, now.sender, event),
  );
  return [...Map.groupBy(outdated, ({ now }) => `${now?.sender} ${now?.term}`).values()].flatMap((changes) => {
    const round = changes.filter(({ at }) => at <= (changes[0]?.at ?? 0) + 2 * run.flights.usual);
    const { at = 0, event = 0, now } = round.at(-1) ?? {};
    const [voters, tally] = [new Set(round.map(({ node }) => node)).size, now && tallies.at(now.sender, event)];
    if (!now || !tally || voters <= tally.of - tally.needed) return [];
    const text = `${voters} of ${tally.of} have refused, so ${nameOf(run, now.sender)} cannot win`;
    return [told(at, now.sender, DETAIL, text)];
  });
}
