// The story of a run, from its scenario's header: its text, its buttons, and the runs that must not tell it.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { lecture, SCREENS } from './lecture.js';
import { close, folder } from './page.js';
import { serve } from './server.js';

const course = await serve();
after(() => Promise.all([close(), course.stop()]));

const open = (scenario, screen, hash = '') =>
  lecture(`${course.address}index.html?scenario=${scenario}#${hash}`, screen);
const story = async (player) => (await player.page.locator('#l-story').allTextContents()).join('');
const verdict = (player) => player.page.textContent('#l-verdict');
const offer = (text) => `.l-offer:has-text("${text}")`;

test('a run tells its story, and a button applies the fix and takes it back', async () => {
  for (const screen of [SCREENS.laptop, SCREENS.phone]) {
    const player = await open('lock/paused-client', screen);
    assert.match(
      await story(player),
      /Workers add to a counter.*Look for.*wakes up at 50 s.*Change next.*newer fencing/,
    );
    assert.match(await player.page.getAttribute('#l-story a', 'href'), /^https:\/\/jepsen\.io\/.*3$/);
    assert.deepEqual([await verdict(player), await player.clipped()], ['✗ Safety is violated', []]);
    await player.touch(offer('ttl=60s'));
    assert.equal((await player.changes()).length, 2);
    await player.touch(offer('fencing=true'));
    assert.deepEqual(await player.changes(), ['Set model.LockService.fencing to true']);
    assert.equal(await verdict(player), '✓ Safety holds');
    await player.touch(offer('Undo'));
    assert.deepEqual([await verdict(player), await player.changes()], ['✗ Safety is violated', []]);
    await player.end();
  }
});

test('the story gives way to the verdict, and comes back', async () => {
  const player = await open('lock/paused-client');
  for (const [button, isShown] of [
    ['#l-verdict', false],
    ['#l-tell', true],
    ['#l-tell', false],
  ]) {
    await player.touch(button);
    assert.equal((await story(player)) !== '', isShown, button);
  }
  await player.end();
});

test('a lesson keeps its story until the verdict, and a puzzle or an embedded player has none', async () => {
  for (const [scenario, hash, isToldLater] of [
    ['lesson/quorum-stale-read', 't=0s', true],
    ['lesson/quorum-stale-read', 't=0s&embed', false],
    ['puzzle/raft-lost-write', 't=0s', false],
  ]) {
    const player = await open(scenario, SCREENS.laptop, hash);
    assert.equal(await player.page.locator('#l-story, #l-tell').count(), 0, scenario);
    await player.touch('#l-verdict');
    await player.touch('#l-close');
    assert.equal((await story(player)).includes('Look for'), isToldLater, scenario);
    await player.end();
  }
});

test('a file of your own gets the same buttons, and its text stays text', async () => {
  const file = join(folder, 'mine.ron');
  writeFileSync(
    file,
    `// <img src=x onerror=alert(1)> **Mine**, with a lone \` and <b>tags</b>.
//
// Source: https://example.org/a
//
// Change next:
// - \`seed=7\`: other draws.
// - \`cluster.nods=5\`: a typo.
// - \`squall replay raft/early-change --at 3.9s\`: a moment.
// - \`raft/healthy\`: no fault.
// - whatever you like
    (model: Raft(), cluster: (nodes: 3), network: (link: (latency: Fixed("5ms"))), run: (duration: "1s"))`,
  );
  const server = await serve(file);
  const player = await lecture(server.address);
  const { page } = player;
  assert.match(await story(player), /^<img src=x onerror=alert\(1\)> \*\*Mine\*\*, with a lone ` and <b>tags<\/b>\./);
  assert.equal(await page.locator('#l-story :is(img, a, p b)').count(), 0);
  assert.match(await page.textContent('.l-terminal code'), /--set cluster\.nods=5$/);
  assert.equal(await page.locator('#l-story li').last().textContent(), 'whatever you like');
  await player.touch(offer('seed=7'));
  assert.match(await page.textContent('#p-command'), /--seed 7/);
  await player.touch(offer('seed=7'));
  assert.doesNotMatch(await page.textContent('#p-command'), /--seed 7/);
  await player.touch(offer('raft/healthy'));
  await page.locator('.l-head h1', { hasText: 'raft/healthy' }).waitFor();
  await page.goBack();
  await page.locator(offer('Debug')).click();
  await page.locator('#p-name', { hasText: 'raft/early-change' }).waitFor();
  await page.locator('#p-now', { hasText: '3.9' }).waitFor();
  await Promise.all([player.end(), server.stop()]);
});
