// The rules for captions about faults, their ends, and the viewer's changes.

import type { Fault } from '../../lecture/run.ts';
import { accepts, lists, names, type Rule, rule, type State } from './oracle.ts';

const all = (s: State, kind: string) => s.run.document.faults.filter(({ fault }) => new RegExp(kind).test(fault));
const starting = (s: State, kind = '') => all(s, kind).filter(({ at }) => at === s.at);
/** Nothing may be said to end with the run. */
const ending = (s: State, kind = '') => all(s, kind).filter(({ until }) => until === s.at && s.at < s.run.ended);
export const active = (s: State, kind = '') =>
  all(s, kind).filter(({ at, until }) => at <= s.at && s.at < (until ?? Infinity));

const named = (s: State, peers: number[]) => peers.map((peer) => s.run.name(peer));
const parts = (s: State, { groups }: Fault, ...ends: string[]) =>
  groups.filter((group) => named(s, group).some((name) => ends.includes(name))).length === 2;
const hasLink = (s: State, faults: Fault[], a: string, b: string) =>
  faults.some((fault) => fault.groups.flat().length === 2 && parts(s, fault, a, b));
export const isCut = (s: State, a: string, b: string) => active(s).some((fault) => parts(s, fault, a, b));

/** Whether a list such as `the leader n0 and n1` names the peers, each with a role that it had. */
function titles(s: State, list: string, peers: number[]): boolean {
  const title = /the ([a-z -]+) ([\w-]+\d)/g;
  const has = ([, role, name = '']: string[]) => [s, s.before].some((own) => own.status(name)?.role === role);
  return [...list.matchAll(title)].every(has) && lists(list.replace(title, '$2'), named(s, peers));
}

const hits = (kind: string) => (s: State, who: string) => starting(s, kind).some((own) => titles(s, who, own.targets));
const turns = (s: State, who: string, from: string) =>
  s.at < s.run.ended &&
  names(who).every((name) => s.before.life(name) === from && (s.life(name) === 'up' || starting(s).length > 0));
const isAdded = (s: State, text: string) => s.run.document.added?.some((own) => own.at === s.at && own.text === text);

/** tests/output/key_moments.rs checks the parameters in these phrases, which the document lacks. */
const PHRASES: [RegExp, string][] = [
  [/(.+) (?:loses? power(?: \(torn writes\))?|(?:is|are) killed)/, 'Crash'],
  [/a crash wipes the disk of ([^.]+)/, 'Crash'],
  [/(.+) restarts?/, 'Restart'],
  [/(.+) (?:is|are) paused/, 'Pause'],
  [
    /the CPU of (.+) slows down: (?:work takes \S+ times as long)?(?:, and )?(?:each handler takes <time> more)?/,
    'Slow',
  ],
  [/(.+) returns? errors for \S+ of requests/, 'Errors'],
  [/the links of (.+) lose \S+ of the messages(?: during bursts)?/, 'Loss'],
  [/the links of (.+) duplicate \S+ of the messages/, 'Duplicate'],
  [/the links of (.+) delay messages(?: by <time> on average)?/, 'Delay'],
  [/the clock of (.+) (?:jumps <time> (?:forward|back)|drifts by \S+ ppm)/, 'Clock'],
  [/the disk of (.+) takes \S+ times as long to sync/, 'SlowDisk'],
  [/(.+) (?:equivocates? in|forges? the sender of|replaces?) \S+ of \w+ messages(?: with earlier ones)?/, 'Lie'],
];

export const FAULTS: Rule[] = [
  ...PHRASES.map(([says, kind]) => rule(says, hits(kind))),
  rule(/(.+) (?:is|are) cut off(?: from (.+?))?(?:, for clients too)?/, (s, who, rest) =>
    starting(s).some(
      ({ groups }) =>
        s.nodes.slice(0, s.run.ownNodes).every((name) => named(s, groups.flat()).includes(name)) &&
        who !== rest &&
        [who, rest || who].every((list) => groups.some((side) => titles(s, list, side))),
    ),
  ),
  rule(/the network splits[^:.]*: (.+?)/, (s, sides) => starting(s, 'Partition').some((own) => own.detail === sides)),
  rule(/(?:the link between|Cut the link between) <peer> and <peer>(?: is cut)?/, (s, a, b) =>
    hasLink(s, starting(s), a, b),
  ),
  rule(
    /the link between <peer> and <peer> is mended(, but a partition still separates the two)?/,
    (s, a, b, but) => hasLink(s, ending(s), a, b) && isCut(s, a, b) === Boolean(but),
  ),
  rule(/partition ends/, (s) => ending(s, 'Partition').length > 0 && active(s, 'Partition').length === 0),
  rule(
    /one partition ends \((.+)\), but some links are still cut/,
    (s, sides) => ending(s).some(({ detail }) => detail === sides) && active(s, 'Partition').length > 0,
  ),
  rule(/<peers> starts? again/, (s, who) => turns(s, who, 'down')),
  rule(/<n> more faults? (begin|end)s?/, (s, count, verb) => (verb === 'end' ? ending : starting)(s).length >= +count),
  rule(/<peers> resumes?/, (s, who) => turns(s, who, 'paused')),
  rule(/the (\w+) fault on <peers> ends/, (s, kind, who) => ending(s, kind).some((own) => titles(s, who, own.targets))),
  rule(/the (timer .+) fires early/, (s, timer) => starting(s, 'Timeout').some(({ detail }) => detail === timer)),
  rule(
    /The [^.]+ from <peer> to <peer> is dropped/,
    (s, peer, who) => starting(s, 'Drop').length > 0 && s.has({ what: 'drop', who, peer }),
  ),
  rule(/(.+) is lost/, (s, message) => starting(s, 'Drop').some(({ detail }) => detail === message)),
  rule(/(.+) is (?:delayed by|sent with a latency of|duplicated, with a delay of) <time>/, (s, message) =>
    starting(s, 'Delay|Deliver|Duplicate').some(({ detail }) => detail.startsWith(message)),
  ),
  rule(
    /The scenario ends all faults, so that the system can recover/,
    (s) => s.at === s.run.document.heals && ending(s).length > 0 && active(s).length === 0,
  ),
  rule(/“(.+)” changes nothing here/, (s, text) => isAdded(s, text) && !FAULTS.some((own) => accepts(own, s, text))),
  rule(/(Crash|Pause) <peer>/, (s, kind, who) => hits(kind)(s, who)),
  rule(/Time <peer> out/, hits('Timeout')),
  rule(/Split <peers> from <peers>/, (s, ...sides) =>
    starting(s).some(({ groups }) => sides.every((list, side) => titles(s, list, groups[side] ?? []))),
  ),
  rule(/(Start|Resume) <peers>/, (s, verb, who) => turns(s, who, verb === 'Start' ? 'down' : 'paused')),
  rule(/(Start|Resume) the node/, (s, verb) => ending(s, verb === 'Start' ? 'Crash' : 'Pause').length),
  rule(/Mend the link between <peer> and <peer>/, (s, a, b) => hasLink(s, ending(s), a, b)),
  rule(/Heal the partition|End the fault (\w+)/, (s, kind) => ending(s, kind || 'Partition').length),
];
