// Each gesture of the lecture view changes the run: with a mouse, with a finger and with keys.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { lecture, SCREENS } from './lecture.js';
import { close, folder } from './page.js';
import { serve } from './server.js';

const file = join(folder, 'gestures.ron');
writeFileSync(
  file,
  `(
    description: "Three quiet servers",
    model: Raft(pre_vote: false, check_quorum: false, election_timeout: Uniform(min: "1s", max: "2s"), heartbeat: "500ms"),
    cluster: (nodes: 3),
    network: (link: (latency: Fixed("50ms"))),
    clients: [(
        count: 1,
        load: Script([(at: "1s", operation: Some(Write), value: Some(1))]),
        workload: (operations: [(Read, 1), (Write, 1)], keys: 1),
        routing: Node(0),
        retry: (timeout: "1s", attempts: 1),
    )],
    interventions: [Timeout(node: "n0", at: "100ms")],
    run: (duration: "4s"),
    checks: [Invariants],
    captions: [(at: "500ms", text: "Early."), (at: "3s", text: "Late.")],
)`,
);
const server = await serve(file);
after(() => Promise.all([close(), server.stop()]));

/** n0 leads, and no message is in flight. */
const QUIET = '1.45s';
const node = (index) => `.l-node[data-peer="${index + 1}"]`;
const has = async (player, selector) => (await player.page.locator(selector).count()) > 0;
const undo = (player) => player.touch('#l-changes button');

/** Points of a straight line that passes between n0 and the other two nodes. */
async function lineBelowTheLeader(player) {
  const [top, right, left] = await Promise.all([0, 1, 2].map((index) => player.centre(node(index))));
  const y = (top.y + right.y) / 2;
  return [0, 0.25, 0.5, 0.75, 1].map((share) => ({ x: left.x + (right.x - left.x) * share, y }));
}

for (const [hand, screen] of [
  ['mouse', SCREENS.laptop],
  ['finger', SCREENS.phone],
]) {
  test(`a ${hand} makes every move`, async (t) => {
    const player = await lecture(`${server.address}#t=${QUIET}`, screen);

    await t.test('a node crashes and starts', async () => {
      await player.touch(node(1));
      assert.ok(await has(player, `${node(1)}.l-down`));
      await player.seek('2.45s');
      await player.touch(node(1));
      assert.ok(await has(player, `${node(1)}.l-up`));
      assert.match((await player.changes()).join('|'), /^Crash n1 at 1\.45.*\|Start n1/);
      await undo(player);
      assert.deepEqual(await player.changes(), [], 'without the crash there is nothing to end');
    });

    await t.test('a link is cut and mended', async () => {
      await player.seek(QUIET);
      await player.touch('[data-link="2 3"]');
      assert.deepEqual(await player.page.locator('.l-cut').evaluateAll((all) => all.map((own) => own.dataset.link)), [
        '2 3',
      ]);
      await player.touch('[data-link="2 3"]');
      assert.equal(await has(player, '.l-cut'), false);
      assert.deepEqual(await player.changes(), [], 'the second click at one moment takes the first back');
    });

    await t.test('a line splits the cluster with its client, and a click heals it', async () => {
      // A finger scrolls until it holds the tool.
      if (player.hasTouch) await player.touch('#l-partition');
      await player.draw(await lineBelowTheLeader(player));
      assert.match(
        decodeURIComponent(player.page.url()),
        /Groups\(\[\["n1", "n2"\], \["n0", "c0"\]\]\)|Groups\(\[\["n0", "c0"\], \["n1", "n2"\]\]\)/,
      );
      assert.ok(await has(player, '.l-wall'));
      assert.deepEqual(await player.clipped(), []);
      await player.seek('1.95s');
      await player.touch('[data-link="1 2"]');
      assert.equal(await has(player, '.l-wall, .l-cut'), false);
      assert.equal((await player.changes()).length, 2);
      await undo(player);
    });

    await t.test('a write and a read reach the chosen node', async () => {
      await player.seek(QUIET);
      await player.touch('#l-write');
      await player.touch(node(0));
      await player.seek('2.45s');
      await player.touch('#l-read');
      await player.touch(node(0));
      assert.match((await player.changes()).join('|'), /write to n0.*\|.*read to n0/);
      await player.seek('3.45s');
      assert.ok((await player.texts()).includes('→ 2'), 'the read returns the new value');
      await player.seek('2.47s');
      await player.touch('[aria-label="Drop the request from c2 to n0"] circle');
      assert.match((await player.changes()).at(-1), /^Drop .* from c2/);
      for (let left = 3; left > 0; left -= 1) await player.touch('#l-changes li:last-child button');
    });

    await t.test('a node times out, and its message is dropped', async () => {
      await player.seek(QUIET);
      await player.touch('#l-timeout');
      await player.touch(node(2));
      assert.match(await player.page.getAttribute(node(2), 'aria-label'), /candidate, term 2/);
      await player.seek('1.47s');
      await player.touch('[aria-label="Drop the RequestVote from n2 to n1"] circle');
      await player.seek('1.51s');
      assert.ok(await has(player, '.l-message .l-cross'));
      assert.match(await player.page.getAttribute(node(1), 'aria-label'), /follower, term 1/);
      assert.deepEqual(await player.clipped(), []);
    });
    await player.end();
  });
}

test('keys make the moves, a link brings them back in words, and later captions end', async () => {
  const sender = await lecture(`${server.address}#t=${QUIET}`);
  await sender.press('w');
  await sender.page.focus(node(2));
  await sender.press('s');
  await sender.page.focus('#l-partition');
  await sender.press('Enter');
  await sender.page.focus(node(1));
  await sender.press('Enter');
  const changes = await sender.changes();
  assert.match(changes.join('|'), /write to n0.*\|.*n2.*\|Crash n1/);
  await sender.seek('2.45s');
  await sender.press('a');
  assert.equal(await has(sender, '.l-wall, .l-down'), false);

  const receiver = await lecture(sender.page.url());
  assert.deepEqual(await receiver.changes(), await sender.changes());
  await receiver.press('Home');
  const captions = await receiver.walk();
  assert.deepEqual([captions.includes('Early.'), captions.includes('Late.')], [true, false]);
  await receiver.touch(node(0));
  assert.match(await receiver.notice(), /Go back to crash a node/);
  await sender.end();
  await receiver.end();
});

test('an old link opens, its address is safe to quote, and the report says that it is of another run', async () => {
  const split = '(id: 1, when: At("1.2s"), fault: Partition(shape: Groups([["n0"], ["n1", "n2", "c0"]])))';
  const changes = `faults=${encodeURIComponent(split)}&requests=${encodeURIComponent('1.3s n0 write')}`;
  const player = await lecture(`${server.address}#t=${QUIET}&${changes}&verdict=shown`);
  const { page } = player;
  await player.settled();
  assert.equal((await player.changes()).length, 2, await player.notice());
  assert.doesNotMatch(page.url(), /[!'()*]/);
  assert.match(await page.textContent('#l-report'), /unchanged run/);
  assert.match(await page.innerText('main > :first-child'), /^This report is of the unchanged run/);
  const isBlocked = await page.evaluate(() => {
    const [link, wall] = ['[data-link="-2 1"] .l-wire', '.l-wall .l-wire'].map((own) => document.querySelector(own));
    const points = Array.from({ length: link.getTotalLength() }, (_, way) => link.getPointAtLength(way));
    const isOpen = (point) => document.querySelector('.l-gap')?.isPointInStroke(point);
    return points.some((point) => wall.isPointInStroke(point) && !isOpen(point));
  });
  assert.equal(isBlocked, false, 'no wall is between the viewer’s client and its node');
  await undo(player);
  await undo(player);
  assert.equal(await page.isVisible('#l-unchanged'), true, 'the run keeps the old defaults');
  await player.end();

  const current = await lecture(`${server.address}#t=${QUIET}&version=2&${changes}&verdict=shown`);
  await current.settled();
  await undo(current);
  await undo(current);
  assert.equal(await current.page.textContent('#l-report'), 'Report ↓');
  assert.equal(await current.page.isVisible('#l-unchanged'), false);
  await current.end();
});

test('a puzzle offers only its own moves', async () => {
  const puzzle = await serve('puzzle/cap-old-value');
  const player = await lecture(`${puzzle.address}#t=1.3s&embed`, SCREENS.lesson);
  assert.deepEqual(await player.page.locator('.l-tools button').allTextContents(), ['Split']);
  assert.deepEqual(await player.clipped(), []);
  await player.touch(node(0));
  assert.match(await player.notice(), /does not let you crash/);
  await player.touch('#l-partition');
  await player.touch(node(0));
  await player.touch('.l-client[data-peer="-1"]');
  await player.touch('#l-partition');
  assert.match(decodeURIComponent(player.page.url()), /Groups\(\[\["n0", "c0"\], \["n1", "c1"\]\]\).*&embed$/);
  await player.end();
  await puzzle.stop();
});
