// The captions of a program that reports its log. No rule accepts a vote, a tally or a timeout.

import { type Family, rule, type State } from '../oracle.ts';
import { becomes, commits, history, holds, justDid } from './consensus.ts';

const hasReported = (s: State, who: string) => s.facts('replicated log', who).length > 0;
const gains = (s: State, who: string, index: string, label: string) =>
  hasReported(s.before, who) && holds(s, who, index, label) && !holds(s.before, who, index, label);

export const family: Family = {
  view: 'consensus',
  scenarios: [],
  programs: ['durable', 'forgetful'],
  rules: [
    rule(/<peer> becomes (leader|candidate) in term <n>/, becomes),
    rule(/<peer> appends entry <n> \(([^)]+)\) to its log/, gains),
    rule(/<peer> commits entry <n> \(([^)]+)\)/, commits),
    rule(/<peers> (?:stores? a copy of|catch(?:es)? up and stores?) entry <n> \(([^)]+)\)/, (s, list, index, label) =>
      justDid(s, list, (then, who) => gains(then, who, index, label)),
    ),
    rule(
      /<peer> starts without the committed entry <n> \(([^)]+)\)/,
      (s, who, index, label) =>
        hasReported(s, who) &&
        (!hasReported(s.before, who) || s.has({ what: 'boot', who })) &&
        !holds(s, who, index, label) &&
        history(s, who).some((then) => holds(then, who, index, label)),
    ),
  ],
};
