// The exercises of the lessons on consistency, quorums and time.

import {
  at,
  back,
  click,
  drag,
  fails,
  has,
  metric,
  models,
  neverSays,
  override,
  press,
  says,
  set,
  shows,
} from './steps.js';

export const consistency = {
  'what does c1 get the second time': [
    says('1.300 s c0 learns…x0 = 2 is complete', '2.600 s c1 reads', '2.700 s c1 reads x0 = 1'),
    neverSays(/fails/),
  ],
  '^go back to the start, cut the link': [press('[data-link="1 2"]'), says('c1 reads x0 = nil', 'c1 reads x0 = nil')],
  'during the cut, c0 writes 2': [
    says('n0 stores 2', 'it keeps the 2', 'c0 has had no answer', 'c1’s read fails'),
    metric('operations_ok', 2),
  ],
  'what do c1 and c2 get': [
    says('2.900 s c1 reads x0 = 2', '3.300 s c2 reads x0 = 1', '4.700 s c0 learns'),
    fails(/linearizable/),
  ],
  'does c1 get the 1': [says('0.300 s The read reaches n1 before', '0.350 s c1 reads x0 = nil. The read took 100 ms')],
  'how long does the same read take': [
    says('c1 reads x0 = 1. The read took 500 ms'),
    set('R', 1),
    set('W', 2),
    says('is complete. It took 500 ms'),
  ],
};

const TOOK = (time) => `is complete. It took ${time}`;
const NO_ANSWER = 'c0 stops waiting';

export const quorums = {
  'does c1 get 1 or 2': [says('The read heard only from n2', 'c1 reads x0 = 1')],
  '^with W = 2 and R = 1': [
    set('W', 2),
    says('2 of 2 acknowledgements', 'The read heard only from n2', 'c1 reads x0 = 1'),
  ],
  'n2 still has the old value': [
    says('n1 says 2 and n2 says 1…(read repair)', 'c1 reads x0 = 2'),
    shows('.q-shared', /share n1$/),
  ],
  '^with N = 7 and W = 5': [
    override('cluster.nodes=7', 'model.Quorum.n=7'),
    ...[set('W', 5), set('R', 2)],
    shows('.q-rule', /2 \+ 5 ≤ 7/),
    set('R', 3),
    shows('.q-rule', /3 \+ 5 > 7/),
  ],
  'the first write takes 300 ms': [
    says(TOOK('300 ms'), TOOK('700 ms'), 'gives up on the write, but does not undo it', NO_ANSWER),
  ],
  '^the other values of W': [
    set('W', 1),
    says(TOOK('100 ms'), TOOK('100 ms'), TOOK('100 ms')),
    set('W', 3),
    says(TOOK('700 ms'), NO_ANSWER, NO_ANSWER),
  ],
  'what do c1 and c2 get': [
    says(
      '1.600 s c1 reads x0 = 2. The read took 300 ms',
      'only from n1 and n2',
      '2.700 s c2 reads x0 = 1. The read took 500 ms',
      '3.300 s c0 learns',
    ),
  ],
  'what does c2 get now': [
    says('n1 now stores x0 = 2', 'c1 reads x0 = 2. The read took 500 ms', 'c2 reads x0 = 2. The read took 900 ms'),
  ],
  'R + W > N. Does the write succeed': [
    says(
      'n3 stores x0 = 2 as a hint',
      'x0 = 2 is complete',
      'only from n1 and n2',
      'c1 reads x0 = 1',
      'n3 passes its hint on, so n1',
    ),
  ],
};

const dot = (name) => click(`[data-event="${name}"] .t-disc`);

export const time = {
  'what does c1 get?': [says('5.15 s', '1.65 s', '2.600 s c1 reads x0 = 1'), neverSays(/fails/)],
  'did the first event of c0': [
    dot('c0.1'),
    dot('c1.1'),
    shows('#t-relation', /concurrent/),
    says('0.650 s n1 receives “Write” from n0'),
  ],
  '^click only the third dot of n1': [
    at('1.8s'),
    dot('n1.3'),
    ...['before', 'after', 'concurrent'].map((own) => has(`.t-dot[data-relation="${own}"]`)),
  ],
  'the clock of c0 is 1': [
    says('max(0, 1) + 1 = 2', '2 + 1 = 3', 'c0 receives…max(1, 3) + 1 = 4'),
    dot('c1.1'),
    dot('c0.2'),
    shows('#t-relation', /concurrent. Their clocks say 1 < 4/),
  ],
  'the clock of n0 is still 5 s ahead': [says('2.600 s c1 reads x0 = 2')],
  'the entries are in the order': [says('n1 receives…stamped [1,2,0,0]: its clock becomes [1,2,3,1]')],
  'c0 writes 1 and is told': [says('0.200 s c0 learns', 'c1 reads x0 = nil', 'c1 reads x0 = 1'), fails(/linearizable/)],
  'how far must you drag the read': [
    models('fail pass pass pass'),
    drag('B', -6, 0),
    models('pass pass pass pass'),
    back,
    drag('B', 0, -1),
    models('fail fail fail fail'),
  ],
  'both reads return nil': [says('c0 reads x1 = nil', 'c1 reads x0 = nil'), fails(/sequential/)],
  'c0 posts a question': [
    models('fail fail fail fail'),
    click('[data-bar="B"]'),
    click('button:text("Remove")'),
    models('fail pass pass pass'),
  ],
};
