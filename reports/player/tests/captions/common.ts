// The rules for the captions that any view can have.

import { FAULTS } from './faults.ts';
import { OPERATIONS } from './operations.ts';
import { type Rule, rule, type State } from './oracle.ts';

const failed = ({ run }: State) => run.document.checks.filter(({ verdict }) => verdict === 'fail');
const plain = (text: string) => text.toLowerCase().replace(/\.$/, '');

export const COMMON: Rule[] = [
  ...FAULTS,
  ...OPERATIONS,
  rule(/<peer> becomes ([a-z -]+?)(?: of \w+ <n>)?/, (s, who, word, epoch) =>
    s.now({ what: 'status', who, word }).some(({ number }) => !epoch || number === +epoch),
  ),
  rule(
    /<peer>: (.+?)(, for the first time)?/,
    (s, who, word, first) =>
      s.has({ what: 'mark', who, word }) && (!first || s.before.past({ what: 'mark', word }).length === 0),
  ),
  rule(/<peer> receives an? (.+) from <peer>/, (s, who, label, peer) =>
    s.now({ what: 'message', who, peer }).some(({ word }) => s.run.label(s.run.texts.indexOf(word)) === label),
  ),
  rule(/<peer> receives “(.+)” from <peer>/, (s, who, asked, peer) =>
    s.now({ what: 'request', who, peer }).some(({ number }) => s.run.operationAt.get(number)?.asked === asked),
  ),
  rule(/<peer>: timer “(.+)”/, (s, who, text) => s.has({ what: 'timer', who, text })),
  rule(/<peer>: disk write is (\w+)/, (s, who, text) => s.has({ what: 'synced', who, text })),
  rule(/<n> more things happen at this instant/, (s, count) => s.now().length > +count),
  rule(/the run starts/, (s) => s.at === 0),
  rule(
    /[Tt]he run ends(?:, verdict: (\w+)|\. What is your verdict\?)?/,
    (s, verdict) => s.at === s.run.ended && (!verdict || verdict === s.run.document.verdict),
  ),
  // The checkers' own tests judge their headlines.
  rule(/(.+: .+)/, (s, text) =>
    failed(s).some(({ anomaly, headline, at, operations }) => {
      const times = [at ?? s.run.ended, ...operations.map((place) => s.run.operationAt.get(place)?.until)];
      return times.includes(s.at) && plain(text) === plain(`${anomaly}: ${headline}`);
    }),
  ),
  // An author's caption holds only as long as the run is the author's.
  rule(
    /(.+)/s,
    ({ run: { document }, at }, text) =>
      document.captions?.some((own) => own.at === at && plain(own.text) === plain(text)) &&
      !document.added?.some((own) => (own.at ?? Infinity) <= at),
  ),
];
