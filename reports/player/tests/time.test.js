// The lesson on time: the space-time diagram, the playground for histories, and the puzzles by gestures.

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { lecture, SCREENS } from './lecture.js';
import { close } from './page.js';
import { serve } from './server.js';

const server = await serve('#scenario=lesson/time-messages&clocks=vector&pick=c0.1,c1.2');
const [address] = server.address.split('#');
after(() => Promise.all([close(), server.stop()]));

const verdicts = ({ page }) => page.$$eval('[data-model]', (all) => all.map(({ dataset }) => dataset.holds).join(' '));
const grounds = ({ page }) => page.locator('#h-grounds li').allTextContents();
const historyOf = ({ page }) => page.evaluate(() => new URLSearchParams(location.hash.slice(1)).get('history'));

test('a link or a click opens the clocks, and picked events get their relation', async () => {
  const player = await lecture(server.address, SCREENS.phone);
  const relation = () => player.page.textContent('#t-relation');
  await player.settled();
  assert.match(await relation(), /concurrent. a knows more of c0 \(1 > 0\), and less of c1 \(0 < 2\)/);
  assert.deepEqual(await player.clipped(), []);
  await player.touch('#l-clocks');
  assert.equal(await player.scene(), 'quorum');
  await player.touch('#l-clocks');
  assert.match(await relation(), /concurrent. Their clocks say 1 < 4/);
  await player.touch('[data-event="n1.3"] .t-disc');
  const past = await player.page.$$eval('.t-dot[data-relation="before"]', (all) => all.map((dot) => dot.dataset.event));
  assert.deepEqual(past, ['c0.1', 'n0.1', 'n0.2', 'c1.1', 'n1.1', 'n1.2']);
  await player.page.focus('[data-event="c0.1"]');
  await player.press('Enter');
  assert.match(await relation(), /^b → a/);
  assert.equal(await player.page.locator('.t-arrow[data-state="path"]').count(), 2);
  assert.match(player.page.url(), /clocks=lamport&pick=n1.3,c0.1/);
  await player.end();
});

for (const screen of ['laptop', 'phone']) {
  test(`dragging a bar or its end changes the verdict on a ${screen}`, async () => {
    const player = await lecture(`${address}#history&embed`, SCREENS[screen]);
    await player.settled();
    assert.equal((await verdicts(player)).trim(), '');
    await player.touch('[data-model="sequential"]');
    assert.equal(await verdicts(player), 'fail pass pass pass');
    assert.deepEqual(await grounds(player), ['B: c1 reads x=nil', 'A: c0 writes x=1']);
    const { width, height } = await player.page.locator('.h-track').boundingBox();
    const drag = async (selector, ticks, lines) => {
      const { x, y } = await player.centre(selector);
      await player.draw(
        [0, 0.5, 1].map((part) => ({ x: x + (part * ticks * width) / 30, y: y + (part * lines * height) / 4 })),
      );
    };
    await drag('[data-bar="A"] [data-grip="end"]', 6, 0);
    assert.equal(await verdicts(player), 'pass pass pass pass');
    await drag('[data-bar="B"]', 6, -1);
    assert.equal(await historyOf(player), 'c0.w.x.1.2.16_c0.r.x.nil.20.28');
    assert.equal(await verdicts(player), 'fail fail fail fail');
    await player.end();
  });
}

test('the playground judges its examples, takes keys and edits, and explains a bad link', async () => {
  const player = await lecture(`${address}#history=c0.w.x.1.2.10_c0.r.x.1.9.20`);
  const { page } = player;
  const choose = async (field, label) => {
    await page.selectOption(`[aria-label="${field}"]`, { label });
    await player.settled();
    return verdicts(player);
  };
  assert.match(await page.textContent('#h-notice'), /“c0.r.x.1.9.20” on. c0 does one operation at a time/);
  for (const [name, expected] of [
    ['Reads during a write', 'pass pass pass pass'],
    ['New, then old', 'fail pass pass pass'],
    ['Two flags', 'fail fail pass pass'],
    ['Readers who disagree', 'fail fail pass pass'],
    ['Two winners', 'fail fail fail pass'],
    ['A forgotten write', 'fail fail fail fail'],
    ['An answer without its question', 'fail fail fail fail'],
  ]) {
    assert.equal(await choose('Example', name), expected, name);
  }
  assert.deepEqual(await grounds(player), [
    'A is before E: it ends before E begins.',
    'E reads x=nil, so it is not after A.',
  ]);
  await page.focus('[data-bar="B"]');
  await player.press('Delete');
  assert.equal(await verdicts(player), 'fail pass pass pass');
  await choose('Example', 'A stale read');
  await page.focus('[data-bar="B"]');
  for (let step = 0; step < 4; step += 1) await player.press('ArrowLeft');
  assert.equal(await verdicts(player), 'fail pass pass pass');
  await player.press('ArrowLeft');
  assert.equal(await verdicts(player), 'pass pass pass pass');
  assert.equal(await choose('Value', '2'), 'fail fail fail fail');
  await player.touch('button:text("Add a write")');
  assert.equal(await verdicts(player), 'fail pass pass pass');
  assert.equal(await choose('Value', '1'), 'fail fail fail fail');
  await page.reload();
  await player.settled();
  assert.equal(await verdicts(player), 'fail fail fail fail');
  await player.end();
});

test('a sequential history is causal, even if a value is written twice', async () => {
  const player = await lecture(`${address}#history=c0.w.x.1.0.5_c0.w.x.1.6.11_c1.r.x.1.12.17`);
  await player.touch('[data-model="causal"]');
  assert.equal(await verdicts(player), 'pass pass pass pass');
  assert.deepEqual(await grounds(player), ['A: c0 writes x=1', 'B: c0 writes x=1']);
  await player.end();
});

test('a short run shows its time in seconds, as the lessons do', async () => {
  const player = await lecture(`${address}#t=0.65s`);
  assert.equal(await player.now(), '0.650 s');
  await player.end();
});

test('a violation of sequential consistency shows at the read that completes it', async () => {
  const player = await lecture(`${address}#t=1.7s&scenario=lesson/time-causal&verdict=shown`);
  assert.match(await player.caption(), /^Sequential consistency violation: no order of the operations/);
  await player.end();
});

test('gestures solve the puzzles on time', async () => {
  for (const [name, time, ...gestures] of [
    ['last-write', '1.5s', ['[data-peer="3"]', 'w']],
    ['effect-first', '0.1s', ['[data-link="1 3"]', 'Enter']],
    ['two-orders', '0.1s', ['[data-link="1 4"]', 'Enter'], ['[data-link="2 3"]', 'Enter']],
  ]) {
    const player = await lecture(`${address}#t=${time}&scenario=puzzle/time-${name}`);
    await player.touch('#l-prediction button');
    for (const [selector, key] of gestures) {
      assert.equal(await player.page.locator('#l-puzzle[data-solved="true"]').count(), 0, name);
      await player.page.focus(selector);
      await player.settled();
      await player.press(key);
    }
    assert.match(await player.page.textContent('#l-answer'), /^✓ Solved/, name);
    await player.end();
  }
});
