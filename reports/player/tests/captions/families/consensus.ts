// The captions of the consensus view, against the recorded events and the facts of each server.

import type {
  Configuration,
  Entry,
  Extent,
  MembershipControl,
  Refusal,
  Tally,
} from '../../../lecture/views/consensus/facts.ts';
import { each, type Family, names, rule, type State } from '../oracle.ts';

/** A node's fact with a key, such as the entry at an index. */
export function keyed<T>(
  { run, at, nodes }: State,
  kind: string,
  name: string,
  key: string,
  last = run.eventAt(at),
): T | undefined {
  const { slots, nodes: tracks, values } = run.document.annotations.facts;
  const track = tracks[nodes.indexOf(name)]?.find(({ field }) => String(slots[field]) === `${kind},${key}`);
  let [event, value] = [0, 0];
  for (const [place, gap] of track?.at.entries() ?? []) {
    event += gap;
    if (event <= last) value = track?.value[place] ?? 0;
  }
  return value ? JSON.parse(values[value - 1] ?? '') : undefined;
}

const entry = (s: State, name: string, index: string) => keyed<Entry>(s, 'replicated entry', name, index);
export const holds = (s: State, name: string, index: string, label: string) => entry(s, name, index)?.label === label;
const log = (s: State, name: string) => keyed<Extent>(s, 'replicated log', name, '') ?? { last: 0, committed: 0 };
const configuration = (s: State, name: string) => keyed<Configuration>(s, 'configuration', name, '');
const term = (s: State, name: string) => Number(s.field(name, 'term'));
const leads = (s: State, name: string) => s.status(name)?.rank === 2;
export const becomes = (s: State, who: string, word: string, epoch: string) =>
  s.has({ what: 'status', who, word, number: +epoch });
export const timesOut = (s: State, who: string) => s.has({ what: 'timer', who });
export const stepsDown = (s: State, name: string) => leads(s.before, name) && !leads(s, name);
export const commits = (s: State, name: string, index: string, label: string) =>
  holds(s, name, index, label) && log(s, name).committed >= +index && log(s.before, name).committed < +index;

/** The states after a node's steps up to now. */
export const history = (s: State, who: string) =>
  [...new Set(s.past({ who }).map(({ at }) => at))].map((at) => s.when(at));

/** Whether each of some nodes has just done something, and one of them at this instant. */
export function justDid(s: State, list: string, did: (then: State, name: string) => unknown): boolean {
  const recent = (name: string) => history(s, name).filter(({ at }) => s.at - at <= 8 * s.run.flights.usual);
  return (
    names(list).some((name) => did(s, name)) &&
    names(list).every((name) => recent(name).some((then) => did(then, name)))
  );
}

const wasCommitted = (s: State, index: string, { label, term: own }: Entry) =>
  s.nodes.some((name) =>
    history(s, name).some(
      (then) =>
        log(then, name).committed >= +index &&
        holds(then, name, index, label) &&
        entry(then, name, index)?.term === own,
    ),
  );

const isSize = (s: State, name: string, size: string) =>
  [configuration(s, name)?.voters.length ?? s.nodes.length, configuration(s, name)?.outgoing.length].includes(+size);

/** Whether a node counts these copies, and so many nodes have really stored the entry. */
function hasCopies(s: State, name: string, count: string, of: string, index: string, label: string): boolean {
  const holders = s.nodes.filter((node) => history(s, node).findLast((then) => holds(then, node, index, label)));
  const counted = keyed<Tally>(s, 'tally', name, index)?.count ?? +count;
  return holds(s, name, index, label) && isSize(s, name, of) && holders.length >= +count && counted >= +count;
}

const voters = (s: State, candidate: string) =>
  s.nodes.filter((name) =>
    history(s, name).findLast(
      (then) => then.field(name, 'voted for') === candidate && term(then, name) === term(s, candidate),
    ),
  );

function refuses(
  s: State,
  list: string,
  peer: string,
  isReason: (refusal: Refusal, then: State, name: string) => unknown,
) {
  return justDid(s, list, (then, who) =>
    then
      .now({ what: 'message', who, peer })
      .some(({ index }) =>
        then
          .facts<Refusal>('refusal', who, index)
          .some((own) => own.sender === s.node(peer) && isReason(own, then, who)),
      ),
  );
}

function loses(s: State, name: string, prefix: string, index: string, label: string): boolean {
  // A node that resumes can append an entry and lose it at one instant.
  const old = s
    .now({ who: name })
    .map((row) => keyed<Entry>(s, 'replicated entry', name, index, row.index - 1))
    .find((own) => own?.label === label);
  return (
    old?.label === label && old.term !== entry(s, name, index)?.term && wasCommitted(s, index, old) === (prefix === '')
  );
}

/** Whether a leader has just appended a configuration with a property. */
function configures(s: State, has: (now: Configuration, before: Configuration) => unknown): boolean {
  return s.nodes.some((name) => {
    const [now, before] = [configuration(s, name), configuration(s.before, name)];
    return leads(s, name) && now && before && now.index > before.index && has(now, before);
  });
}

const everyone = (own: Configuration) => [...own.voters, ...own.outgoing, ...own.learners];
const lacks = (s: State, holder: string, name: string) =>
  configuration(s, holder)?.voters.includes(s.node(name)) === false;

const ELECTIONS = [
  rule(
    /<peers> (also )?(times? out and )?asks? for (pre-)?votes in term <n>/,
    (s, list, also, timer, pre, epoch) =>
      each(list, (who) => becomes(s, who, `${pre}candidate`, epoch) && (!timer || timesOut(s, who))) &&
      (!also ||
        s.past({ what: 'status', word: 'candidate', number: +epoch }).some((row) => !names(list).includes(row.who))),
  ),
  rule(/<peers> times? out and starts? an election \(([\w-]+)(?:, term <n>)?\)/, (s, list, role, epoch) =>
    justDid(s, list, (then, who) => timesOut(then, who) && becomes(then, who, role, epoch)),
  ),
  rule(/Nobody has won term <n>/, (s, epoch) => {
    const roles = s.past({ what: 'status', number: +epoch }).map(({ word }) => word);
    return roles.includes('candidate') && !roles.includes('leader');
  }),
  rule(/<peers> votes? for <peer>/, (s, list, peer) =>
    justDid(
      s,
      list,
      (then, who) => then.has({ what: 'message', who, peer, word: 'vote' }) && then.field(who, 'voted for') === peer,
    ),
  ),
  rule(
    /<peer> has <n> of <n> (pre-)?votes and needs <n>/,
    (s, who, count, of, pre, needed) =>
      keyed<Tally>(s, 'tally', who, '')?.count === +count &&
      (pre || voters(s, who).length >= +count) &&
      isSize(s, who, of) &&
      +needed === Math.floor(+of / 2) + 1,
  ),
  rule(
    /<peer> (?:has <n> of <n> (pre-)?votes and )?becomes (leader|candidate) in term <n>/,
    (s, who, count, of, pre, role, epoch) =>
      becomes(s, who, role, epoch) &&
      (!count ||
        (isSize(s, who, of) && +count === Math.floor(+of / 2) + 1 && (pre || voters(s, who).length >= +count))),
  ),
  rule(
    /<peer> sees term <n> and steps down/,
    (s, who, epoch) => stepsDown(s, who) && becomes(s, who, 'follower', epoch),
  ),
  rule(/<peer> hears from too few followers and steps down/, (s, who) => s.has({ who, word: 'quorum lost' })),
  rule(
    /<peers> refuses? <peer>’s [^:]+: <peer>’s log is less up to date/,
    (s, list, peer, same) => peer === same && refuses(s, list, peer, ({ reason }) => reason === 'OutdatedLog'),
  ),
  rule(/<peers> refuses? <peer>’s [^:]+: (?:it has|they have) already voted in term <n>/, (s, list, peer, epoch) =>
    refuses(
      s,
      list,
      peer,
      (_, then, who) =>
        term(then, who) === +epoch && s.nodes.some((other) => other !== peer && then.field(who, 'voted for') === other),
    ),
  ),
  rule(/<peers> refuses? <peer>’s [^:]+: (?:it has|they have) already reached term <n>/, (s, list, peer, epoch) =>
    refuses(s, list, peer, (own, then, who) => own.term === +epoch && term(then, who) === +epoch),
  ),
  rule(/<peers> refuses? <peer>’s [^:]+: term <n> is out of date/, (s, list, peer, epoch) =>
    refuses(s, list, peer, (own, then, who) => own.term === +epoch && term(then, who) > +epoch),
  ),
  rule(/<peers> refuses? <peer>’s [^:]+: (?:it has|they have) just heard from a leader/, (s, list, peer) =>
    refuses(
      s,
      list,
      peer,
      ({ reason }, then, who) =>
        reason === 'HasLeader' && !leads(then, who) && s.nodes.includes(then.field(who, 'follows') ?? ''),
    ),
  ),
  rule(/<peer> refuses <peer>’s [^:]+: it is the leader itself/, (s, who, peer) =>
    refuses(s, who, peer, () => leads(s, who)),
  ),
  rule(/<n> of <n> have refused, so <peer> cannot win/, (s, count, of, who) => {
    const future = s.when(s.run.ended).past({ what: 'status', who, word: 'leader', number: term(s, who) });
    return (
      s.status(who)?.rank === 1 &&
      isSize(s, who, of) &&
      2 * +count >= +of &&
      +count < +of &&
      (future.length === 0 || s.status(who)?.role !== 'candidate')
    );
  }),
];

export const REPLICATION = [
  rule(
    /<peer> appends entry <n> \(([^)]+)\) to its log/,
    (s, who, index, label) => leads(s, who) && holds(s, who, index, label) && log(s.before, who).last < +index,
  ),
  rule(/<peers> (?:stores? a copy of|catch(?:es)? up and stores?) entry <n> \(([^)]+)\)/, (s, list, index, label) =>
    justDid(
      s,
      list,
      (then, who) =>
        holds(then, who, index, label) && log(then.before, who).last < +index && then.has({ what: 'message', who }),
    ),
  ),
  rule(
    /<peer> counts <n> of <n> copies: cannot commit entry <n> \(([^)]+)\)(?: yet)?/,
    (s, who, count, of, index, label) =>
      hasCopies(s, who, count, of, index, label) &&
      2 * +count <= +of &&
      leads(s, who) &&
      log(s, who).committed < +index,
  ),
  rule(
    /<n> of <n> copies, but <peer> does not commit entry <n> \(([^)]+)\): it is from term <n>, and <peer> leads term <n>/,
    (s, count, of, who, index, label, old, same, epoch) =>
      hasCopies(s, who, count, of, index, label) &&
      log(s, who).committed < +index &&
      entry(s, who, index)?.term === +old &&
      same === who &&
      term(s, who) === +epoch,
  ),
  rule(
    /<n> of <n> copies: <peer> commits entry <n> \(([^)]+)\)(?:, which is from the earlier \w+ <n>)?(?:, and all entries before it)?/,
    (s, count, of, who, index, label, old) =>
      commits(s, who, index, label) &&
      hasCopies(s, who, count, of, index, label) &&
      (!old || entry(s, who, index)?.term === +old),
  ),
  rule(/<peers> (?:also commits?|learns? that) entry <n> \(([^)]+)\)(?: is committed)?/, (s, list, index, label) =>
    justDid(s, list, (then, who) => commits(then, who, index, label)),
  ),
  rule(
    /<peers> refuses? <peer>’s [^:]+: (?:it lacks|they lack) <peer>’s entry <n>/,
    (s, list, peer, same, index) =>
      peer === same && refuses(s, list, peer, ({ reason }) => typeof reason === 'object' && reason.Mismatch === +index),
  ),
  rule(
    /<peers> overwrites? the (un)?committed entry <n> \(([^)]+)\)(?: from \w+ <n>)? with ([^.]+) from \w+ <n>/,
    (s, list, prefix, index, old, age, label, epoch) =>
      justDid(
        s,
        list,
        (then, who) =>
          loses(then, who, prefix, index, old) &&
          holds(then, who, index, label) &&
          entry(then, who, index)?.term === +epoch &&
          (!age || entry(then.before, who, index)?.term === +age),
      ),
  ),
  rule(
    /<peers> (discards?|starts? without) the (un)?committed entry <n> \(([^)]+)\)/,
    (s, list, verb, prefix, index, old) =>
      justDid(
        s,
        list,
        (then, who) =>
          loses(then, who, prefix, index, old) && then.has({ what: 'boot', who }) === verb.startsWith('start'),
      ),
  ),
];

const MEMBERSHIP = [
  rule(/The administrator asks to (add|remove) <peer>/, (s, verb, name) =>
    keyed<MembershipControl>(s, 'membership control', name, '')?.commands.some(
      ({ at, change }) => at === s.at && String(change) === `${verb},${s.node(name)}`,
    ),
  ),
  rule(
    /<peer> appends a configuration as entry <n>/,
    (s, who, index) => leads(s, who) && configures(s, (now) => now.index === +index),
  ),
  rule(/<peer> gets the log, but does not count yet/, (s, name) =>
    configures(s, (now) => now.learners.includes(s.node(name))),
  ),
  rule(/<peer> becomes a voter/, (s, name) =>
    configures(s, (now, before) => now.voters.includes(s.node(name)) && !before.voters.includes(s.node(name))),
  ),
  rule(/<peer> is no longer a member/, (s, name) =>
    configures(s, (now, before) => !everyone(now).includes(s.node(name)) && everyone(before).includes(s.node(name))),
  ),
  rule(/A majority is now <n> of <n>/, (s, count, of) =>
    configures(s, (now) => now.voters.length === +of && [1, 2].includes(2 * +count - +of)),
  ),
  rule(/A decision now needs a majority of both the old and the new voters/, (s) =>
    configures(s, (now) => now.outgoing.length),
  ),
  rule(/<peer> steps down, because its removal is committed/, (s, who) => s.has({ who, word: 'leader removed' })),
  rule(
    /<peer> asks for votes, although the latest configuration leaves it out/,
    (s, who) => s.status(who)?.rank === 1 && s.nodes.some((holder) => lacks(s, holder, who)),
  ),
];

export const family: Family = {
  view: 'consensus',
  scenarios: [
    'lesson/raft-minority',
    'lesson/raft-figure-7',
    'lesson/raft-membership',
    ['lesson/raft-figure-8', 'captions=[]'],
  ],
  more: [
    'lesson/raft-election',
    'lesson/raft-outdated',
    ['lesson/raft-membership', 'model.Raft.membership_change=Joint'],
    ['lesson/raft-commit', 'model.Raft.pre_vote=true', 'model.Raft.check_quorum=true'],
    ['lesson/raft-sandbox', 'run.duration=3s', 'model.Raft.admin=[(at: "1s", do: RemoveServer(4))]'],
  ],
  rules: [...ELECTIONS, ...REPLICATION, ...MEMBERSHIP],
};
