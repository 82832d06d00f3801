// The captions of a program that reports no state.

import { type Family, lists, type Row, rule, type State } from '../oracle.ts';

const isDropped = (s: State, sent: Row) => s.when(s.run.ended).past({ what: 'drop', cause: sent }).length > 0;

export const family: Family = {
  view: 'generic',
  scenarios: [],
  programs: ['chatty', 'proxy'],
  rules: [
    rule(/<peer> sends “([^”]*)” to <peers>(, but it is lost)?/, (s, who, word, list, loss) => {
      const sent = s.now({ what: 'send', who, word }).filter((row) => isDropped(s, row) === Boolean(loss));
      const receivers = sent.map(({ peer }) => peer);
      return lists(list, receivers);
    }),
  ],
};
