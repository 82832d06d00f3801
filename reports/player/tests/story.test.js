// @ts-check
// The story of a violation is that of `squall diagnose`: in both views, on a written page and for a changed run.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { after, test } from 'node:test';
import { lecture } from './lecture.js';
import { close, openDebugger, report } from './page.js';
import { serve } from './server.js';

after(close);

const SCENARIO = 'raft/forgotten-vote';
const CHANGED = 'cluster.disk.sync=Fixed("500us")';

/**
 * The sentences of `squall diagnose`, sorted.
 * @param {string[]} options
 * @returns {string[]}
 */
function diagnosed(...options) {
  const words = ['diagnose', SCENARIO, '--json', ...options];
  const { story } = JSON.parse(spawnSync(process.env.SQUALL ?? 'squall', words, { encoding: 'utf8' }).stdout);
  assert.ok(story.length >= 3);
  return story.map((/** @type {{ text: string }} */ step) => step.text).sort();
}

/**
 * The sentences that a panel shows, sorted.
 * @param {import('playwright-core').Page} page
 * @param {string} panel
 */
async function shown(page, panel) {
  const sentences = page.locator(`${panel} button > span`);
  await sentences.first().waitFor();
  return (await sentences.allTextContents()).sort();
}

test('a written page tells the story in both views, and its sentences are steps', async () => {
  const [address, story] = [report(SCENARIO), diagnosed()];
  const viewer = await lecture(address);
  await viewer.touch('#l-verdict');
  assert.deepEqual(await shown(viewer.page, '.l-causes'), story);
  assert.match(story.join('\n'), /restart/, 'the story says what a node forgot');
  await viewer.end();

  const player = await openDebugger(address);
  await player.page.click('#p-ask-why');
  assert.deepEqual(await shown(player.page, '#p-why'), story);
  const first = player.page.locator('#p-why button').first();
  await first.click();
  await player.drawn();
  const sentence = (await first.locator('span').innerText()).replace(/\.$/, '');
  assert.ok((await player.said()).includes(sentence), await player.said());
  await player.end();
});

test('the engine tells the story of a changed run, and a run that passes has none', async () => {
  const server = await serve(SCENARIO);
  const story = diagnosed('--set', CHANGED);
  const address = `${server.address}#set=${encodeURIComponent(CHANGED)}`;
  const viewer = await lecture(address);
  await viewer.touch('#l-verdict');
  assert.deepEqual(await shown(viewer.page, '.l-causes'), story);
  await viewer.end();

  const player = await openDebugger(address);
  const asked = player.page.waitForRequest((/** @type {any} */ request) => request.postData()?.includes('"explain"'));
  await player.page.click('#p-ask-why');
  await asked;
  assert.deepEqual(await shown(player.page, '#p-why'), story);
  await player.page.evaluate(() => location.assign('#set=model.Raft.bug%3DNone&view=debugger'));
  await player.page.locator('#p-verdict', { hasText: 'pass' }).waitFor();
  assert.ok((await player.page.isHidden('#p-ask-why')) && (await player.page.isHidden('#p-why')));
  await player.end();
  await server.stop();
});
