// The pages for a screen reader and a keyboard: the names of nodes, the focus, and the rules of axe-core.

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import axe from 'axe-core';
import { lecture, SCREENS } from './lecture.js';
import { close, open, report } from './page.js';
import { serve } from './server.js';

const course = await serve();
after(() => Promise.all([close(), course.stop()]));

const playerOf = (scenario, hash) => `${course.address}index.html?scenario=${scenario}#${hash}`;
const peer = (index) => `#l-picture [data-peer="${index}"]`;

/** A run of each view, a moment, and the name of one of its nodes or clients. */
const NAMES = [
  ['lesson/raft-sandbox', 't=1.1s', 6, 'Crash n5 (not a member)'],
  ['lesson/raft-sandbox', 't=0.36s', 1, 'Crash n0 (candidate, term 1, 1 of 5 votes)'],
  ['lesson/raft-sandbox', 't=1.1s', -1, 'c0 (write x0 1 → ok)'],
  ['lesson/raft-membership', 't=0.56s', 4, 'Crash n3 (learner)'],
  ['lesson/quorum-stale-read', 't=2.1s', 3, 'Crash n2 (x0 is 1, outdated)'],
  ['lesson/gossip-rumor', 't=0s', 2, 'Crash n1 (does not know)'],
  ['lesson/gossip-timeout', 't=3s', 3, 'Start n2 (crashed)'],
  ['lesson/gossip-timeout', 't=3s&clocks=none', 3, 'Start n2 (crashed)'],
  ['lesson/paxos-decree', 't=0s', 1, 'Crash p0 (wants tea)'],
  ['lesson/commit-all', 't=0.4s', 3, 'Crash payments0 (prepared, waiting, order 1: x0 locked), shown as p0'],
  ['lesson/byzantine-replies', 't=0s', 1, 'Crash n0 (primary, liar)'],
  ['lesson/retry-queue', 't=0s', 2, 'Crash shop0 (queue 0, 0 of 1 workers busy), shown as shop queue 0 idle'],
  ['log/idempotent-producer', 't=1s', 2, 'Crash n1 (partition 0: in sync, ends at 0)'],
  ['lock/paused-client', 't=0s', 1, 'Crash worker0 (has the lock: no, queue: 0)'],
];

test('in every view, the name of a node has what the picture shows', async () => {
  const found = [];
  for (const [scenario, hash, index] of NAMES) {
    const player = await lecture(playerOf(scenario, hash), SCREENS.phone);
    found.push([scenario, hash, index, await player.page.getAttribute(peer(index), 'aria-label')]);
    await player.end();
  }
  assert.deepEqual(found, NAMES);
});

test('a node takes the focus while the run plays, keeps it, and changes its name', async () => {
  const player = await lecture(course.address, { reducedMotion: 'no-preference' });
  const { page } = player;
  const focused = () => page.evaluate(() => document.activeElement.getAttribute('aria-label') ?? '');
  for (let presses = 0; !(await focused()).startsWith('Crash n0'); presses += 1) {
    assert.ok(presses < 40, 'Tab does not reach n0');
    await page.keyboard.press('Tab');
  }
  await page.waitForSelector(`${peer(1)}[aria-label^="Crash n0 (leader"]:focus`);
  await page.keyboard.press('Enter');
  await page.waitForSelector('[aria-label*="(leader, term 2"]');
  assert.deepEqual([await focused(), await page.textContent('#l-play')], ['Start n0 (crashed)', 'Pause']);
  await player.end();
});

/** The serious and critical findings of axe-core on a page, without its frames. */
async function findings(page) {
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate(() => axe.run({ iframes: false, resultTypes: ['violations'] }));
  return violations
    .filter(({ impact }) => impact === 'serious' || impact === 'critical')
    .map(({ id, nodes }) => `${id}: ${nodes.length} × ${nodes[0].html.slice(0, 150)} ${nodes[0].failureSummary}`);
}

const SCREENS_AND_THEMES = [SCREENS.laptop, { ...SCREENS.phone, colorScheme: 'dark' }];

test('axe-core finds nothing serious on the pages of the course', async () => {
  const pages = [
    'lessons',
    'lessons/quorums',
    'puzzles',
    'lab',
    'lab/replication',
    'library',
    'glossary',
    'player',
  ].map((name) => `${name}.html`);
  const found = [];
  for (const screen of SCREENS_AND_THEMES) {
    for (const path of [...pages, 'library.html?topic=stores']) {
      const { page, end } = await open(course.address + path, screen, 'h1');
      found.push(...(await findings(page)).map((own) => `${path}: ${own}`));
      await end();
    }
  }
  assert.deepEqual(found, []);
});

test('axe-core finds nothing serious in any view or panel of the player, or in a report', async () => {
  const players = [
    ...new Map(NAMES.map(([scenario, hash]) => [scenario, [playerOf(scenario, hash)]])).values(),
    [playerOf('lesson/raft-commit', 't=0.5s&embed')],
    [playerOf('lesson/time-messages', 't=2s&clocks=vector')],
    [playerOf('lesson/time-sequential', 'history')],
    [playerOf('puzzle/cap-back-in-time', 't=1s')],
    [playerOf('lesson/quorum-stale-read', 't=0s'), '#l-verdict'],
    [playerOf('lesson/raft-commit', 't=0.5s'), '#l-inspect', peer(1)],
    [playerOf('lesson/retry-storm', 't=6s'), '#l-edit'],
    [playerOf('raft/forgotten-vote', 'view=debugger&node=n1'), '#p-edit'],
    [report('quorum/r1w1-stale')],
  ];
  const found = [];
  for (const screen of SCREENS_AND_THEMES) {
    for (const [address, ...clicks] of players) {
      const { page, drawn, end } = await open(address, screen);
      for (const selector of clicks) await page.locator(selector).first().click();
      await drawn();
      found.push(...(await findings(page)).map((own) => `${address.split('/').slice(-2).join('/')}: ${own}`));
      await end();
    }
  }
  assert.deepEqual(found, []);
});
