// The exercises of the lessons on Raft, Paxos, two-phase commit and Byzantine faults.

import { at, click, messages, neverSays, node, press, says, set, shows, tool, undo, until, verdict } from './steps.js';

const sign = (server) => click(`[data-move="${server}"]`);

export const raft = {
  'five servers start without a leader': [
    says('n0 times out', '0.375 s n0 has 3 of 5 votes and becomes leader in term 1'),
  ],
  '^go to about 1.1 s': [at('1.1s'), node('n0'), says('n0 loses power', 'becomes leader in term 2')],
  'what happens if the timers run out': [
    says(
      'n0 times out',
      'n3 also',
      'n2 also',
      'n1 also',
      'n0 has 2 of 5',
      'Nobody has won term 1',
      '0.675 s n3…leader in term 2',
    ),
  ],
  'in this run, three servers crash': [
    says(
      'n0 counts 2 of 5 copies: cannot commit entry 2',
      'n2 starts again',
      'n2 catches up',
      '3 of 5 copies',
      '“write x0 2” succeeds',
    ),
  ],
  'which writes commit': [
    says(
      '2 of 5 copies: cannot commit entry 1 (x0=1)',
      'n3 commits entry 1 (x0=2)',
      'n0 sees term 2 and steps down',
      'n0 and n1 overwrite',
    ),
    neverSays(/“write x0 1” succeeds/),
  ],
  'n4 is down while the others commit': [says('n1, n2 and n3 refuse n4', 'n2 has 3 of 5 votes', 'n4 catches up')],
  'n0 asks for votes in term 8': [
    says(
      'n1, n2, n5 and n6 vote for n0. n3 and n4 refuse',
      'n0 appends entry 11',
      'n3 overwrites…n4 overwrites',
      'n5 overwrites the uncommitted entry 6…n6 overwrites the uncommitted entry 4',
    ),
  ],
  'use the last column': [
    says('n0 confirms that x0=1 is stored', 'n4 wins', 'It replaces x0=1', '“read x0” returns nil'),
  ],
  'when does `x0=1` commit': [
    says('1.470 s…n0 commits it, and with it entry 2', 'n4 has only 2 of 5 votes', 'x0=1 survives'),
  ],
  '^with the real rule': [
    at('1.42s'),
    ...['n1', 'n2'].map((to) => press(`[data-flight][aria-label^="Drop"][aria-label*="to ${to}"]`)),
    says('does not commit', 'n4…becomes leader in term 5', 'overwrite…the uncommitted entry 2 (x0=1)'),
    neverSays(/“write x0 1” succeeds/),
  ],
  'three servers add n3': [
    says(
      '3 of 4 copies: n0 commits entry 4',
      'n0 steps down, because its removal is committed. 2 of 3',
      'becomes leader in term 2',
    ),
  ],
  'the next run has no end': [
    ...[until(/n0.*becomes leader/), sign(5), until(/commits entry \d+ \(6 voters\)/)],
    ...[sign(0), until(/n0 steps down/), until(/n4.*becomes leader/), until(/learn that entry 6/)],
    ...[tool('Split'), node('n4'), node('n5'), tool('Split now'), tool('Write'), node('n4')],
    ...[until(/2 of 5 copies: cannot commit/), shows('#l-service', /waits/), verdict(/Raft kept its promises/)],
    ...[until(/n[123].*becomes leader/), press('[data-fault]'), until(/n4.*steps down/), until(/overwrite/)],
    ...[sign(5), until(/n5 asks for votes/), until(/steps down/), until(/becomes leader/), until(/steps down/)],
    ...[node('n5'), until(/becomes leader/), verdict(/Raft kept its promises/)],
  ],
};

export const paxos = {
  'p0 starts at 0.1 s': [says('0.400 s…tea is chosen', '0.500 s learner0…learns that tea is chosen. p0 hears')],
  '^crash one acceptor': [node('a0'), says('tea is chosen'), at('0s'), node('a1'), neverSays(/Phase 2/)],
  'a0 and a1 accept tea': [says('must propose tea, not coffee', '1.100 s a1 and a2 accept #2 tea…chosen again')],
  'p1 ignores the report': [says('tea is chosen', 'coffee is chosen'), verdict(/✗/)],
  'p2 hears `#1 tea`': [says('must propose coffee, not juice', '1.600 s a0 and a1 accept #3 coffee')],
  'p0 has its promises': [
    says('0.400 s a0, a1 and a2 refuse to accept #1', '0.550 s…coffee is chosen', '#3…must propose coffee'),
  ],
  'the next acceptors report truthfully': [says('0.400 s…tea is chosen', '0.550 s…coffee is chosen')],
  'in this run, no node crashes': [
    says('0.700 s…refuse to accept #1', '1.400 s…refuse to accept #3', '2.100 s…refuse to accept #5'),
    neverSays(/is chosen/),
  ],
  'each proposer waits a random time': [says('1.050 s…coffee is chosen'), neverSays(/tea is chosen/)],
  'n0 proposes three writes': [
    says(
      '1.400 s…x0=3 is chosen',
      'reported x0=3 in instance 3, and fills the gap with no-op in instance 2',
      'never learns whether “write x0 2”',
      'never learns whether “write x0 3”',
    ),
  ],
  '^go to 2.3 s': [at('2.3s'), tool('Write'), node('n2'), says('n2 proposes…in instance 4 at once')],
};

export const commit = {
  'from which step on': [
    says('0.450 s Every service voted Prepared', '0.500 s…The decision is final', '0.600 s…commit order 1'),
  ],
  '^go to 0.5 s': [
    at('0.5s'),
    press('[data-flight][aria-label*="to stock0"]'),
    says('waits for stock0', 'stock0 commits order 1'),
  ],
  'two of three votes are Prepared': [says('0.300 s…stock0 refuses', '0.550 s orders0 and payments0 abort')],
  'the order of c1 needs nothing': [
    says(
      '0.300 s…lock x0',
      'They are blocked',
      'vote Aborted for order 2',
      '2.700 s n0 starts again',
      'presumed abort',
      '3.250 s…unlock x0',
    ),
  ],
  'all three have voted Prepared': [
    says('orders0 and payments0 commit…succeeds', 'stock0…aborts order 1 on a guess'),
    verdict(/✗/),
  ],
  '^Press **Commit** beside': [
    set('In doubt', 'Commit'),
    says('stock0…commits order 1 on a guess'),
    verdict(/✓ Safety holds/),
  ],
  'watch only stock0': [
    says('1.000 s stock0 asks n0', 'stock0…commits order 1 on a guess'),
    verdict(/✗/),
    set('In doubt', 'Wait'),
    verdict(/✓ Safety holds/),
  ],
  'n0 copies "commit"': [
    says('n0 loses power', 'n1 finds “commit order 1”', '1.472 s…commit order 1', 'c0 never learns'),
  ],
  '^crash n0 earlier': [
    ...[at('0.81s'), node('n0'), says('becomes leader of term 2', 'presumed abort', 'abort order 1'), undo],
    ...[
      at('0.97s'),
      node('n1'),
      says('ask n2 for the decision, but n2 is not the leader'),
      neverSays(/(commit|abort) order 1, and unlock/),
    ],
  ],
  'the order fails. Can c1': [
    says('0.600 s payments0 commits T2', 'returns [1]', '1.150 s…payments0 runs C2', 'returns []'),
  ],
  'what does the first read return': [says('0.820 s…returns []', '1.600 s…returns []')],
};

const DISAGREE = [set('Fault', 'two-faced'), verdict(/✗ Safety/)];
const STOPS = [set('Fault', 'silent'), says('stops waiting')];
const WORKS = ['two-faced', 'silent'].flatMap((fault) => [
  set('Fault', fault),
  verdict(/✓ Safety holds/),
  says('For B…accepts “ok”'),
]);
const cells = (replicas, row) => [
  set('Replicas', replicas),
  ...row.flatMap((cell, index) => [set('Quorum', index + 2), ...cell]),
];

export const byzantine = {
  'all four replicas are honest': [says('0.500 s For A…accepts “ok”'), messages(29), set('Replicas', 7), messages(92)],
  '^go to the start, and click n3': [
    node('n3'),
    says('0.500 s For A…accepts “ok”'),
    at('0s'),
    node('n2'),
    says('only 2 of 3 votes'),
    neverSays(/execute/),
  ],
  'what does the read return': [
    says('For B…accepts “nil”'),
    ...[2, 3].flatMap((count) => [set('Replies', count), says('For B…accepts “1”')]),
    ...[set('Replies', 4), says('stops waiting for “read x0”')],
  ],
  'n1 and n2 are honest': [says('n1 executes A…n2 executes B…The run ends'), verdict(/✗ Safety/)],
  '^Press **3** beside **Quorum**': [set('Quorum', 3), verdict(/✓ Safety holds/)],
  'the primary is honest': [says('only 2 of 3 votes', 'n1 gives up on view 0', 'stops waiting'), neverSays(/execute/)],
  'can both requests get a quorum': [
    says(
      'n2 has only 2 of 3 votes for B',
      'Number 2: n2 executes A',
      'n1 begins view 1',
      'Number 3: n1, n2 and n3 execute B',
    ),
  ],
  '^with f = 1, are five replicas': [
    set('Replicas', 5),
    says('n1 and n3 are prepared for A…n2 and n4 are prepared for B'),
    verdict(/✗ Safety/),
  ],
  '^check this table': [
    ...cells(3, [DISAGREE, STOPS]),
    ...cells(4, [DISAGREE, WORKS, STOPS]),
    ...cells(5, [DISAGREE, DISAGREE, WORKS, STOPS]),
    ...cells(6, [DISAGREE, DISAGREE, WORKS, WORKS]),
  ],
};
