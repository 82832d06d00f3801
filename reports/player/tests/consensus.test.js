// The consensus view: logs, timers, tallies and captions, for Raft, Zab, PBFT and a model without facts.

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { lecture, SCREENS } from './lecture.js';
import { close, report } from './page.js';
import { serve } from './server.js';

after(close);

/** Each log as a line. An uncommitted entry is in brackets, and one that was just overwritten is between tildes. */
function logs(player) {
  return player.page.locator('[data-log]').evaluateAll((rows) =>
    rows.map((row) =>
      [...row.querySelectorAll('.c-committed, .c-open, .c-lost')]
        .map((cell) => {
          const label = cell.querySelector('.c-label').textContent;
          if (cell.matches('.c-lost')) return `~${label}~`;
          const isDashed = getComputedStyle(cell.querySelector('.c-face')).strokeDasharray !== 'none';
          return isDashed ? `(${label})` : label;
        })
        .join(' '),
    ),
  );
}

const tallies = (player) => player.page.locator('.c-tally').allTextContents();

/** The share of each running timer that is left, in percent. */
const timers = (player) =>
  player.page
    .locator('.c-marks .c-timer')
    .evaluateAll((arcs) => arcs.map((arc) => Number.parseFloat(arc.getAttribute('stroke-dasharray'))));

/** Options that end a load test of the library early. */
const shortened = (duration) =>
  [`duration=${duration}`, 'recovery=0s', 'quiet_period=0s', 'drain=0s']
    .flatMap((field) => ['--set', `run.${field}`])
    .concat('--set', 'checks=[Invariants]', '--set', 'expect=Holds');

test('timers run down, votes and copies are counted, and an entry is dashed until it commits', async () => {
  const player = await lecture(report('lesson/raft-election'));
  assert.equal(await player.scene(), 'consensus');
  // Beside the story, a tally has no room for its unit.
  await player.page.click('#l-tell');
  const start = await timers(player);
  assert.equal(Math.min(...start), start[0]);
  await player.seek('0.327s');
  const late = await timers(player);
  assert.ok(late[0] < 1 && late.slice(1).every((left, node) => left > 1 && left < start[node + 1]), `${late}`);
  await player.stepTo(/n0 has 2 of 5 votes and needs 3/);
  assert.deepEqual(await tallies(player), ['2 of 5 votes']);
  await player.stepTo(/n0 has 3 of 5 votes and becomes leader in term 1/);
  assert.equal((await timers(player)).length, 4);
  await player.stepTo(/n0 appends entry 1 \(x0=1\)/);
  assert.deepEqual(await logs(player), ['(x0=1)', '', '', '', '']);
  await player.stepTo(/2 of 5 copies: cannot commit/);
  assert.equal(await player.page.locator('[data-log] .c-match').count(), 1);
  assert.equal(await player.page.locator('[data-log] .c-next').count(), 4);
  await player.stepTo(/3 of 5 copies: n0 commits entry 1/);
  assert.deepEqual(await logs(player), ['x0=1', '(x0=1)', '(x0=1)', '(x0=1)', '(x0=1)']);
  assert.deepEqual(await player.clipped(), []);
  await player.end();
});

test('a click on the leader leads to a new election, and a drifting clock shortens its arc', async () => {
  const drift = 'faults+=(when: At("1ms"), target: Nodes(["n4"]), fault: ClockDrift(ppm: 300000))';
  const { address, stop } = await serve('lesson/raft-election', '--set', drift);
  try {
    const player = await lecture(`${address}#t=1.1s`);
    await player.touch('[data-peer="1"]');
    const [, name] = (await player.stepTo(/times out and asks for votes in term 2/)).match(/^(n\d)/);
    assert.equal(name, 'n4');
    await player.seek(`${Number.parseFloat(await player.now()) - 0.002}s`);
    const left = (await timers(player)).at(-1);
    assert.ok(left > 0 && left < 1, `${left}`);
    await player.stepTo(/has 3 of 5 votes and becomes leader in term 2/);
    await player.end();
  } finally {
    await stop();
  }
});

test('all followers time out at once, and split the vote', async () => {
  const { address, stop } = await serve('lesson/raft-election');
  try {
    const player = await lecture(`${address}#t=0.1s`, SCREENS.phone);
    await player.touch('#l-timeout');
    assert.deepEqual(await player.clipped(), []);
    await player.touch('#l-followers');
    assert.equal((await player.changes()).length, 5);
    await player.stepTo(/Nobody has won term 1/);
    await player.end();
  } finally {
    await stop();
  }
});

test('a leader in a minority steps down, and its entry is overwritten', async () => {
  const player = await lecture(report('lesson/raft-minority'), SCREENS.phone);
  await player.seek('1.3s');
  assert.deepEqual(await logs(player), ['(x0=1)', '(x0=1)', 'x0=2', 'x0=2', 'x0=2']);
  const colors = await player.page
    .locator('.c-cell[data-index="1"]')
    .evaluateAll((cells) => cells.map((cell) => getComputedStyle(cell).color));
  assert.deepEqual(
    colors.map((color) => colors.indexOf(color)),
    [0, 0, 2, 2, 2],
  );
  assert.deepEqual(await tallies(player), ['2 of 5']);
  await player.stepTo(/n0 sees term 2 and steps down/);
  await player.stepTo(/n0 and n1 overwrite the uncommitted entry 1 \(x0=1\) with x0=2 from term 2/);
  assert.deepEqual((await logs(player)).slice(0, 2), ['x0=2 ~x0=1~', 'x0=2 ~x0=1~']);
  assert.equal(await player.page.locator('[data-index="1"] .c-lost').count(), 2);
  assert.deepEqual(await player.clipped(), []);
  await player.end();
});

test('a refusal has its reason', async () => {
  const player = await lecture(report('lesson/raft-outdated'));
  await player.seek('0.8s');
  await player.stepTo(/n1, n2 and n3 refuse n4’s RequestVote: n4’s log is less up to date.*n4 cannot win/);
  assert.ok((await player.texts()).includes('RequestVote reply: no'));
  await player.end();
});

test('figure 8 loses a committed entry only with the bug', async () => {
  const bug = await lecture(report('lesson/raft-figure-8'), SCREENS.lesson);
  await bug.seek('1.98s');
  assert.match(await bug.caption(), /Two different entries are now committed/);
  const [first, , , , last] = await logs(bug);
  assert.deepEqual([first, last], ['no-op x0=1 (x2=3)', 'no-op x1=2']);
  assert.deepEqual(await bug.clipped(), []);
  await bug.end();
  const rule = await lecture(report('lesson/raft-figure-8', '--set', 'model.Raft.bug=None'));
  await rule.seek('1.3s');
  await rule.stepTo(/3 of 5 copies, but n0 does not commit entry 2 \(x0=1\): it is from term 2, and n0 leads term 4/);
  await rule.end();
});

test('Zab counts its own kind of agreement', async () => {
  const player = await lecture(report('zab/leader-crash', ...shortened('1300ms'), '--set', 'faults=[]'));
  await player.stepTo(/has 3 of 5 acknowledgements and becomes leader in epoch 1/);
  await player.stepTo(/copies: n\d commits entry/);
  await player.seek('1.25s');
  assert.ok((await logs(player)).every((log) => /^(x|read|cas)/.test(log)));
  assert.ok((await timers(player)).length >= 2);
  assert.deepEqual(await player.clipped(), []);
  await player.end();
});

test('PBFT marks the liar and the lie', async () => {
  const liar = 'model.Pbft.byzantine=[(replica: 0, behavior: Equivocation)]';
  const player = await lecture(report('pbft/two-liars', ...shortened('30ms'), '--set', liar));
  await player.stepTo(/n0 is a liar: it tells different replicas different things/);
  assert.equal(await player.page.locator('.c-liar').count(), 1);
  await player.stepTo(/n0 lies to n1 and n3 about entry 2: it names x1=1 instead of x7=6/);
  const lie = player.page.locator('.l-label', { hasText: 'a lie' }).first();
  assert.match(await lie.getAttribute('style'), /--alarm/);
  const width = async (peer) => (await player.page.locator(`.l-node[data-peer="${peer}"]`).boundingBox()).width;
  assert.ok((await width(5)) * 3 < (await width(1)), 'a node without a log is small');
  assert.ok((await player.texts()).includes('PRE-PREPARE: a lie'));
  await player.stepTo(/n1.* cop(y|ies) of entry 2 \(x1=1\)/);
  assert.equal(await player.page.locator('[data-log="1"] .c-accused[data-index="2"]').count(), 1);
  assert.equal(await player.page.locator('[data-log="2"] .c-accused').count(), 0);
  assert.deepEqual(await player.clipped(), []);
  await player.end();
});

test('a protocol without votes is told in its own words', async () => {
  const player = await lecture(report('pbft/one-liar', ...shortened('400ms'), '--set', 'demonstrates=[]'));
  const captions = (await player.walk()).join('\n');
  assert.match(captions, /calls? for a new primary/);
  assert.doesNotMatch(captions, /election|votes|steps down/);
  await player.end();
});

test('log entries and roles are enough for the grid', async () => {
  const player = await lecture(report('lesson/raft-minority'));
  // Without its facts, the run is that of a model that only calls `log_entry`.
  await player.page.addInitScript(() => {
    const { json } = Response.prototype;
    Response.prototype.json = async function () {
      const parsed = await json.call(this);
      if (parsed.annotations) parsed.annotations.facts = { slots: [], values: [], nodes: [] };
      return parsed;
    };
  });
  await player.page.reload();
  await player.settled();
  assert.equal(await player.scene(), 'consensus');
  assert.deepEqual(await timers(player), []);
  await player.stepTo(/^n3 becomes leader in term 2/);
  await player.stepTo(/^n3 commits entry 1 \(t2 write x0 2\)/);
  const isDashed = (await logs(player)).map((log) => log.startsWith('('));
  assert.deepEqual(isDashed, [true, true, true, false, true]);
  await player.stepTo(/n0 and n1 overwrite the uncommitted entry 1/);
  await player.end();
});
