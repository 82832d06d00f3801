// The members of the cluster at any moment, the moves that add and remove one, and the steps of such a change.

import { exact, lectureTime } from '../../../src/time.js';
import { listed } from '../../../src/words.js';
import type { Edit } from '../../../state/world.ts';
import type { Move } from '../../moves.ts';
import type { Configuration, MembershipControl, Verb } from './facts.ts';
import { mostUpToDate } from './logs.ts';
import { KEY, MAJOR, nameOf, type Source, type Told, told } from './story.ts';

export type Seat = 'voter' | 'learner' | 'not a member';

/** A model that shows no configuration has only voters. */
export function seatIn(configuration: Configuration | undefined, node: number): Seat {
  if (!configuration || [...configuration.voters, ...configuration.outgoing].includes(node)) return 'voter';
  return configuration.learners.includes(node) ? 'learner' : 'not a member';
}

/** The configuration in the most up-to-date log. A removed server's own log may never get it. */
export const configurationAt = ({ configurations, logs }: Source, event: number) =>
  configurations.at(mostUpToDate(logs, event), Math.max(event, 0));

export const controlOf = ({ controls }: Source) => controls.changes[0]?.now;

/** The servers that no configuration and no command of the whole run names. */
export function sparesOf(source: Source): number[] {
  const configurations = source.configurations.changes.flatMap(({ now }) => now ?? []);
  const named = controlOf(source)?.commands.map(({ change }) => change?.[1]) ?? [];
  const isSpare = (node: number) =>
    !named.includes(node) && configurations.every((own) => seatIn(own, node) === 'not a member');
  return configurations.length > 0 ? source.logs.members.filter(isSpare) : [];
}

const lineOf = (control: MembershipControl, verb: Verb, node: number, at: number) =>
  control[verb].replace('{at}', exact(at)).replace('{node}', String(node));

const labelOf = ({ run }: Source, verb: Verb, node: number) =>
  verb === 'add' ? `Add ${nameOf(run, node)} to the cluster` : `Remove ${nameOf(run, node)} from the cluster`;

/** The members once the commands up to `time` are done, and the nodes that still wait for theirs. */
export function plannedAt(source: Source, time: number): { members: Set<number>; pending: Set<number> } {
  const { voters = [], learners = [], commands_done: done } = configurationAt(source, source.run.eventAt(time)) ?? {};
  const [members, pending] = [new Set([...voters, ...learners]), new Set<number>()];
  for (const { at, change } of controlOf(source)?.commands.slice(done) ?? []) {
    if (at > time || !change) continue;
    const [verb, node] = change;
    verb === 'add' ? members.add(node) : members.delete(node);
    pending.add(node);
  }
  return { members, pending };
}

/** Adds a node to the cluster, or removes a member. */
export function memberMove(source: Source, edits: Edit[], node: number, at: number): Move | null {
  const [{ run }, control] = [source, controlOf(source)];
  if (!control) return null;
  const { members } = plannedAt(source, at);
  const [verb, opposite] = members.has(node) ? (['remove', 'add'] as const) : (['add', 'remove'] as const);
  const [label, last] = [labelOf(source, verb, node), Math.max(0, ...control.commands.map((own) => own.at))];
  // A second click at the same moment takes the first one back.
  const undo = at === last && edits.find(({ line }) => line === lineOf(control, opposite, node, at));
  if (undo) return { label, undo };
  if (at < last)
    return { label, refusal: `Membership changes run in order. Go past the one at ${lectureTime(last, run.ended)}.` };
  if (at >= run.ended) return { label, refusal: 'The run ends here. Go back to change the membership.' };
  if (verb === 'remove' && members.size === 1) return { label, refusal: 'A cluster needs at least one member.' };
  return { label, add: { list: 'set', line: lineOf(control, verb, node, at) } };
}

export function memberWords(source: Source, { line }: Edit): string | undefined {
  const control = controlOf(source);
  const { at = 0, change } =
    control?.commands.find((own) => own.change && lineOf(control, ...own.change, own.at) === line) ?? {};
  return change ? `${labelOf(source, ...change)} at ${lectureTime(at, source.run.ended)}` : undefined;
}

export function commandSteps(source: Source): Told[] {
  return (controlOf(source)?.commands ?? []).flatMap(({ at, change }) => {
    if (!change || at > source.run.ended) return [];
    const [verb, node] = change;
    return [told(at, node, KEY, `The administrator asks to ${verb} ${nameOf(source.run, node)}`)];
  });
}

/** A step for each configuration that a leader appends. */
export function configurationSteps({ run, configurations, logs }: Source): Told[] {
  const names = (nodes: number[]) => listed(nodes.map((node) => nameOf(run, node)));
  return configurations.changes.flatMap(({ at, node, event, before, now }) => {
    const isAppended = now && now.index > (logs.extents.at(node, event - 1)?.last ?? Infinity);
    if (!before || !isAppended || run.status(node, at)?.rank !== 2) return [];
    const effect = (seat: Seat, one: string, many: string) => {
      const nodes = logs.members.filter((own) => seatIn(now, own) === seat && seatIn(before, own) !== seat);
      return nodes.length === 0 ? [] : [`${names(nodes)} ${nodes.length > 1 ? many : one}`];
    };
    const effects = [
      ...effect('learner', 'gets the log, but does not count yet', 'get the log, but do not count yet'),
      ...effect('voter', 'becomes a voter', 'become voters'),
      ...effect('not a member', 'is no longer a member', 'are no longer members'),
    ];
    const count = now.voters.length;
    if (now.outgoing.length > 0) effects.push('A decision now needs a majority of both the old and the new voters');
    else if (count !== before.voters.length || before.outgoing.length > 0)
      effects.push(`A majority is now ${Math.floor(count / 2) + 1} of ${count}`);
    const text = [`${nameOf(run, node)} appends a configuration as entry ${now.index}`, ...effects].join('. ');
    return [told(at, node, effects.length > 0 ? KEY : MAJOR, text)];
  });
}
