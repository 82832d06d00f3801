// What a viewer looks for is in reach and true: the controls by keyboard, details in sight, and a story's pointers.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { loaded } from './course.js';
import { SMALL_SCREENS } from './fit.js';
import { lecture } from './lecture.js';
import { close, folder, open, openDebugger, report } from './page.js';
import { serve } from './server.js';

const course = await serve();
after(() => Promise.all([close(), course.stop()]));

const isInSight = (locator) =>
  locator.evaluate((element) => {
    const { left, top, width } = element.getBoundingClientRect();
    return element.contains(document.elementFromPoint(left + width / 2, top + 8));
  });

test('a few Tabs reach Next and Write, and the caption stays in sight', async () => {
  for (const { viewport } of Object.values(SMALL_SCREENS)) {
    const player = await lecture(`${course.address}#t=0s`, { viewport });
    await player.settled();
    for (const [id, most] of [
      ['l-next', 3],
      ['l-write', 4],
    ]) {
      for (let tabs = 0; (await player.page.evaluate(() => document.activeElement.id)) !== id; tabs += 1) {
        assert.ok(tabs < most, id);
        await player.press('Tab');
      }
      assert.ok(await isInSight(player.page.locator('.l-caption')), id);
    }
    await player.end();
  }
});

test('a player that loads long after its lesson moves at once', async () => {
  const { page, end } = await open(
    `${course.address}lessons/consistency.html`,
    { reducedMotion: 'no-preference' },
    'h1',
  );
  const frame = await loaded(page.locator('iframe[title$="puzzle/cap-old-value"]'));
  // Such a frame's animations have another time than its clock.
  await frame.evaluate(() => {
    const request = requestAnimationFrame;
    globalThis.requestAnimationFrame = (callback) => request((now) => callback(now - 3_600_000));
  });
  await frame.click('#l-next');
  await frame.waitForFunction(() => !location.hash.startsWith('#t=0s'));
  await end();
});

test('a phone shows every log, of five servers and of seven', async () => {
  for (const [address, count] of [
    ['#t=1s', 5],
    ['index.html?scenario=lesson/raft-figure-7#t=0.1s', 7],
  ]) {
    const player = await lecture(course.address + address, { viewport: SMALL_SCREENS.phone.viewport });
    await player.settled();
    assert.equal(await player.page.locator('[data-log]').count(), count);
    await player.end();
  }
});

test('a recording that has moved on dates no old event at its start', async () => {
  const player = await lecture(`${course.address}#t=0.9s`);
  for (const peer of [2, 3, 4]) await player.touch(`.l-node[data-peer="${peer}"]`);
  await player.touch('#l-write');
  await player.touch('.l-node[data-peer="1"]');
  await player.stepTo(/cannot commit/);
  await player.visit((await player.page.evaluate(() => location.hash)).replace(/^#t=[^&]*/, '#t=2.1s&from=2s'));
  assert.match(player.page.url(), /from=2s/);
  assert.doesNotMatch(await player.page.textContent('.l-caption'), /cannot commit/);
  await player.end();
});

test('the details of a selection come into sight below the story of a violation', async () => {
  const { page, drawn, end } = await openDebugger(report('raft/forgotten-vote'));
  await page.click('#p-ask-why');
  await page.locator('#p-why li button').last().click();
  await page.locator('.p-stage [data-peer="1"]').click({ force: true });
  await drawn();
  assert.ok(await isInSight(page.locator('#p-details')));
  await end();
});

test('the debugger names every node of the shop', async () => {
  const { page, end } = await openDebugger(`${course.address}index.html?scenario=service/shop`);
  const names = await page.locator('.p-stage svg text').allTextContents();
  assert.ok(
    ['gateway', 'catalog', 'postgres'].every((name) => names.includes(name)),
    String(names),
  );
  assert.equal(await page.locator('.p-stage .l-node:not(:has(text))').count(), 0);
  await end();
});

test('a story points only at charts that its page has', async () => {
  const story = (player) => player.page.textContent('#l-story');
  const alone = await lecture(`${course.address}index.html?scenario=raft/disruptive-server`);
  assert.match(await story(alone), /for the whole run \(elections_won is 1 in this run\)\. The mark/);
  const reported = await lecture(report('raft/disruptive-server'));
  await reported.page.getByRole('button', { name: 'timeline ↓' }).click();
  assert.ok(await isInSight(reported.page.locator('[data-file="timeline.svg"]')));
  await Promise.all([alone.end(), reported.end()]);
});

test("a user's story keeps every name in parentheses", async () => {
  const file = join(folder, 'pointers.ron');
  const story = '// No early election (`pre_vote` and `design.svg`), and one leader (`elections_won`).';
  writeFileSync(file, `${story}\n(model: Raft(), cluster: (nodes: 3), run: (duration: "1s"), checks: [Invariants])`);
  const player = await lecture(report(file));
  assert.match(
    await player.page.textContent('#l-story'),
    /No early election \(pre_vote and design\.svg\), and one leader \(elections_won is 1 in this run\)\./,
  );
  await player.end();
});

test("on a phone, a long list of changes leaves most of the debugger's window free", async () => {
  const set = Array.from({ length: 8 }, (_, index) => `set=network.link.loss%3D${index + 1}%25`);
  const address = `${course.address}#scenario=raft/healthy&${set.join('&')}`;
  const { page, end } = await openDebugger(address, { viewport: { width: 390, height: 664 } });
  await page.waitForFunction(() => document.querySelectorAll('#p-made li').length === 8);
  const { height } = await page.locator('#p-made').boundingBox();
  assert.ok(height < 664 / 2.5, `${height} pixels`);
  await end();
});
