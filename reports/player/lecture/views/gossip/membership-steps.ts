// The captions of failure detection: why a node accuses a member, whether it is right, and how the news spreads.

import { IS } from '../../../src/kinds.js';
import { cuts } from '../../links.tsx';
import type { Run, Step } from '../../run.ts';
import type { Beliefs, Entry } from './facts.ts';
import { beliefOf, type Membership, type Turn } from './membership.ts';
import { type Attempt, overdueStep, probeSteps, readProbes } from './probes.ts';
import { counted, foremost, names, span, step, whole } from './words.ts';

/** The most changes of belief, and the most late probes, of a run in which each has a caption. */
const DETAILED_MAX = 24;
const LATE_MAX = 6;
/** The most nodes among which single messages have captions. */
const NODES_MAX = 12;

export function membershipSteps(membership: Membership): Step[] {
  const { run, turns, refutations } = membership;
  const attempts = readProbes(run);
  const failed = new Map(attempts.filter((one) => !one.acknowledged).map((one) => [one.ended, one]));
  const probeOf = ({ event, member }: Turn) => (failed.get(event)?.member === member ? failed.get(event) : undefined);
  const isDetailed = run.nodes <= NODES_MAX && turns.length <= DETAILED_MAX;
  const chosen = isDetailed ? turns : turns.filter(isMilestone);
  // Nodes that do the same at one instant share a caption.
  const reason = (turn: Turn) => [turn.at, turn.member, turn.now, cause(membership, turn, probeOf(turn), false)].join();
  const groups = [...Map.groupBy(chosen, reason).values()];
  const steps = groups.flatMap((group) => turnStep(membership, group, probeOf));
  const late = attempts.filter(({ overdue }) => overdue);
  const example = attempts.filter(({ overdue, acknowledged }) => acknowledged && !overdue).slice(0, 1);
  const probes =
    run.nodes <= NODES_MAX && late.length <= LATE_MAX
      ? [
          ...example.filter(({ acknowledged }) => (acknowledged?.at ?? 0) < (late[0]?.sent.at ?? Infinity)),
          ...late,
        ].flatMap((one) => probeSteps(run, one))
      : chosen.flatMap((turn) => probeOf(turn) ?? []).flatMap((one) => overdueStep(run, one));
  const heartbeats = isDetailed ? heartbeatSteps(membership) : [];
  const refuted = refutations.map((one) => refutation(membership, one));
  const all = [...heartbeats, ...steps, ...probes, ...refuted, ...returnSteps(membership)];
  // In a busy run, the captions of one instant would be too long together.
  const byInstant = new Map(all.toSorted((a, b) => a.rank - b.rank).map((one) => [one.at, one]));
  return foremost(isDetailed ? all : [...byInstant.values()]);
}

/** Whether a change is the first or the last of its kind about a member, or the one that convinces half of the nodes. */
function isMilestone({ before, now, accusers, convinced, others }: Turn): boolean {
  if (now === 'alive') return accusers === 0;
  if (now === 'suspect') return before === 'alive' && accusers === 1;
  return convinced === 1 || convinced === others || convinced === Math.ceil(others / 2);
}

function turnStep(membership: Membership, group: Turn[], probeOf: (turn: Turn) => Attempt | undefined): Step[] {
  const { run } = membership;
  const turn = group.at(-1);
  if (!turn) return [];
  const { at, member, now, sender, accusers, convinced, others } = turn;
  const nodes = group.map(({ node }) => node);
  const said = `${names(run, nodes)} ${cause(membership, turn, probeOf(turn), nodes.length > 1)}.`;
  const name = run.name(member + 1);
  if (now === 'alive') return [step(at, accusers > 0 ? said : `${said} Nobody doubts ${name} any more.`, 2, nodes)];
  const isFirst = (now === 'dead' ? convinced : accusers) <= nodes.length;
  const share = `${convinced === others ? 'all' : whole(convinced)} of its ${whole(others)} running peers`;
  const spread = now === 'dead' && !isFirst ? ` That makes ${share}.` : '';
  const verdict = isFirst || sender < 0 ? ` ${truth(run, turn)}` : '';
  const isKey = (isFirst && (now === 'dead' || run.life(member, at) === 'down')) || convinced === others;
  return [step(at, `${said}${spread || verdict}`, isKey ? 3 : 2, nodes)];
}

/** The predicate of a caption: what one or several nodes do, and why. */
function cause(membership: Membership, turn: Turn, probe: Attempt | undefined, isPlural: boolean): string {
  const { run } = membership;
  const { at, event, node, member, before, now, since, sender } = turn;
  const [name, s, has] = [run.name(member + 1), isPlural ? '' : 's', isPlural ? 'have' : 'has'];
  if (sender === member && now === 'alive') return `hear${s} from ${name} and trust${s} it again`;
  if (sender >= 0) {
    const news = { alive: 'is alive after all', suspect: 'is suspected', dead: 'is dead' }[now];
    return `hear${s} from ${run.name(sender + 1)} that ${name} ${news}`;
  }
  const act = (whom: string) =>
    ({ alive: `trust${s} ${whom} again`, suspect: `suspect${s} ${whom}`, dead: `declare${s} ${whom} dead` })[now];
  if (now === 'alive') return act(name);
  if (probe) return `${has} had no ack from ${name} for ${span(at - probe.sent.at)} and ${act('it')}`;
  if (before === 'suspect' && since !== null) {
    return `${has} suspected ${name} for ${span(at - since)} without hearing a refutation, and ${act('it')}`;
  }
  const silence = membership.expects(node, event) && membership.silence(node, member, at);
  return silence ? `${has} heard nothing from ${name} for ${span(silence)} and ${act('it')}` : act(name);
}

function truth(run: Run, { at, node, member }: Turn): string {
  const [name, life] = [run.name(member + 1), run.life(member, at)];
  if (life === 'down') return `That is right: ${name} has crashed.`;
  if (life === 'paused') return `That is wrong: ${name} is only paused.`;
  if (run.troubles(member, at).some(({ fault }) => fault === 'Slow')) return `That is wrong: ${name} is only slow.`;
  const isCut = run.faultsAt(at).some((fault) => cuts(fault, node + 1, member + 1));
  return `That is wrong: ${name} is alive${isCut ? `, but cut off from ${run.name(node + 1)}` : ''}.`;
}

function refutation({ run, beliefs }: Membership, { at, event, node, sender, fact }: Entry<Beliefs>): Step {
  // The accusation is the sender's belief when it sent the message.
  const sent = run.events.cause[event] ?? -1;
  const belief = sender < 0 || sent < 0 ? 'alive' : beliefOf(beliefs.at(sender, sent)[0], node);
  const news = {
    alive: 'outdated news about itself',
    suspect: 'that it is suspected',
    dead: 'that it is considered dead',
  };
  const hears = sender < 0 ? '' : `, hears from ${run.name(sender + 1)} ${news[belief]},`;
  return step(at, `${run.name(node + 1)} is alive${hears} and refutes with incarnation ${fact?.incarnation}.`, 2, [
    node,
  ]);
}

function returnSteps({ run, returns }: Membership): Step[] {
  const whileRunning = returns.filter(({ at }) => at < run.ended);
  return [...Map.groupBy(whileRunning, ({ at }) => at)].map(([at, group]) => {
    const nodes = group.map(({ node }) => node);
    const [is, it] = nodes.length > 1 ? ['are', 'them'] : ['is', 'it'];
    const counts = new Set(group.map(({ convinced }) => convinced));
    const who =
      counts.size > 1
        ? 'others still consider'
        : counted(Math.max(...counts), 'node still considers', 'nodes still consider');
    return step(at, `${names(run, nodes)} ${is} back, but ${who} ${it} dead.`, 3, nodes);
  });
}

/** The first heartbeat of the run, and the last one before each suspicion. */
function heartbeatSteps(membership: Membership): Step[] {
  const { run, turns } = membership;
  const { what, who, peer, at } = run.events;
  const first = what.indexOf(IS.message ?? -1);
  const example = { at: at[first] ?? 0, node: (who[first] ?? 0) - 1, member: (peer[first] ?? 0) - 1 };
  const last = turns.flatMap(({ at: until, node, member, now }) => {
    const heard = now === 'alive' ? undefined : membership.heard(node, member, until);
    return heard === undefined ? [] : [{ at: heard, node, member }];
  });
  const expected = [example, ...last].filter(({ at, node, member }) =>
    membership.expects(node, run.eventAt(at))?.members.includes(member),
  );
  // One caption for each instant is enough.
  return [...Map.groupBy(expected, ({ at }) => at)].map(([at, all]) => {
    const member = all.at(-1)?.member ?? 0;
    const nodes = [...new Set(all.filter((one) => one.member === member).map(({ node }) => node))];
    const timeout = membership.expects(nodes[0] ?? 0, run.eventAt(at))?.timeout_ns;
    const waits = timeout ? `, and will wait up to ${span(timeout)} for the next` : '';
    const gets = nodes.length > 1 ? 'get' : 'gets';
    return step(at, `${names(run, nodes)} ${gets} a heartbeat from ${run.name(member + 1)}${waits}.`, 1, nodes);
  });
}
