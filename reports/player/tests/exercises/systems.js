// The exercises of the lessons on gossip and on retries.

import { at, metric, neverSays, node, override, says, set } from './steps.js';

export const gossip = {
  'how many nodes can know after three': [
    says(
      '2 of 16',
      '4 of 16',
      'Round 3: 7 of 16…1 went to',
      'Round 5…1 message told a new node and 10 went',
      'Round 7: all 16',
    ),
  ],
  '16 nodes needed 7 rounds': [says('Round 18: all 1,000')],
  'a message to a node that does not know': [
    says('Round 9: all 16'),
    metric('messages_lost', 17),
    metric('messages', 56),
  ],
  '^a crash too': [at('3s'), node('n0'), says('n0 loses power', 'Round 12: 15 of 16 nodes know…The run ends')],
  'at what time do the others suspect': [
    says('2.400 s…get a heartbeat from n2', '2.700 s n2 is killed', '4.900 s…suspect it. That is right'),
  ],
  'what can n0 see that differs': [says('2.400 s…get a heartbeat from n2', '4.900 s…suspect it. That is wrong')],
  'n0 will get no ack from n2': [says('7.523 s…declares it dead', '10.101 s…all of its 4 running peers')],
  'the link is still broken': [
    says('asks n3 and n4', 'n2 answers n3 and n4', 'n0 considers n2 alive'),
    neverSays(/dead/),
  ],
  'will n2 be suspected': [
    says('4.869 s n1…suspects it', '6.800 s…refutes with incarnation 1', '8.288 s n4 hears', '12.542 s n4 hears…alive'),
    neverSays(/dead/),
  ],
  '^If n2 freezes for 16 s': [override('faults[0].duration=16s'), says('14.869 s…dead')],
};

const RECOVERS = /Goodput is back/;

export const retries = {
  'the user has two different requests': [says('Request 1 succeeds after 700 ms', 'Request 2 succeeds after 1.7 s')],
  '^Set **Attempts** to 1': [set('Attempts', 1), says('Request 2 fails')],
  'how many of the two requests succeed': [
    says(...Array(4).fill(['shop finishes', 'arrives 100 ms after its timeout']).flat()),
    neverSays(/succeeds/),
  ],
  'near the end of the rush': [
    says(
      '6 requests a second and finishes 4',
      '10.350 s…the work is wasted',
      'none succeeds',
      '21.001 s Goodput is back',
    ),
  ],
  'how long after 8 s': [
    says('34.001 s…145 requests wait'),
    neverSays(RECOVERS),
    metric('operations_ok', 15),
    metric('operations', 105),
  ],
  '^Set **Attempts** to 2': [
    set('Attempts', 2),
    neverSays(RECOVERS),
    says('1.5 times what it can finish'),
    set('Attempts', 1),
    says('Goodput is back'),
  ],
  'does the shop recover?': [neverSays(RECOVERS), metric('operations_ok', 15)],
  'what is the load on the shop': [
    says('budget of users is empty', 'shop gets 3 requests a second and finishes 4', '16.001 s Goodput is back'),
    metric('operations_ok', 79),
  ],
  'users retry the rejected requests': [says('10.001 s Goodput is back'), metric('operations_ok', 97)],
  '^with a limit of 20': [override('model.Service.services.shop.queue_capacity=20'), neverSays(RECOVERS)],
  'what happens to the queue': [
    says('7.417 s…opens', '11.750 s…half-open', 'closes: its trial went well', 'no request fails'),
    metric('operations_ok', 84),
  ],
};
