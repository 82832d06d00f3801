// @ts-check
// The page of `squall play`, with the native engine of its server.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, test } from 'node:test';
import { lecture } from './lecture.js';
import { close, openDebugger } from './page.js';
import { serve } from './server.js';

after(close);

const SCENARIO = 'solo/restart';

/** @param {string} set */
function fingerprint(set) {
  const words = ['run', SCENARIO, '--set', set, '--json'];
  return JSON.parse(execFileSync(process.env.SQUALL ?? 'squall', words, { encoding: 'utf8', stdio: 'pipe' }))
    .fingerprint;
}

test('the server runs the change of a link, stops an endless run, and is missed when it ends', async () => {
  const server = await serve(SCENARIO, '--set', 'run.duration=100ms');
  const player = await lecture(`${server.address}#version=2&set=run.duration%3D200ms`);
  /** @type {import('playwright-core').Page} */
  const page = player.page;
  /** @param {string} set */
  const change = async (set) => {
    await player.settled();
    const sent = page.waitForRequest((request) => request.method() === 'POST');
    await page.evaluate((hash) => location.assign(hash), `#version=2&set=${encodeURIComponent(set)}`);
    return sent;
  };
  /** @param {string} set */
  const shows = (set) => page.locator('#p-print', { hasText: fingerprint(set) }).waitFor({ state: 'attached' });
  await shows('run.duration=200ms');

  const endless = await change('run.duration=100000000s');
  await page.getByRole('button', { name: 'Stop', exact: true }).click();
  assert.deepEqual(await (await endless.response())?.json(), { error: 'stopped' });
  await player.settled();
  assert.match(await player.notice(), /You have stopped its run/);

  await change('run.duration=300ms');
  await shows('run.duration=300ms');
  await change('cluster.nods=1');
  await page.locator('.l-notice', { hasText: 'did you mean `nodes`' }).waitFor();

  // The browser logs the refused connection.
  page.removeAllListeners('console');
  await server.stop();
  await change('run.duration=400ms');
  await page.locator('.l-notice', { hasText: 'The server of this page has ended' }).waitFor();
  assert.match((await page.textContent('#l-command')) ?? '', /^squall play '#t=.*run\.duration%3D300ms'$/);
  await player.end();
});

test('an error is selected in the text, also after carets and wide characters', async () => {
  const server = await serve(SCENARIO);
  const player = await openDebugger(server.address);
  /** @type {import('playwright-core').Page} */
  const page = player.page;
  await page.click('#p-edit');
  const field = page.locator('#p-text');
  await field.fill((await field.inputValue()).replace('cluster:', '/* ^ 🌩🌩 */ clutser:'));
  await page.getByRole('button', { name: 'Run', exact: true }).click();
  await page.locator('#p-wrong', { hasText: 'clutser' }).waitFor();
  /** @param {HTMLTextAreaElement} own */
  const selection = (own) => own.value.slice(own.selectionStart, own.selectionEnd);
  assert.equal(await field.evaluate(selection), 'clutser');
  await Promise.all([player.end(), server.stop()]);
});

test('undoing a fault of a link takes back its end, however the link writes them', async () => {
  const server = await serve('lesson/raft-sandbox');
  const link = new URLSearchParams([
    ['faults', '(when:At(1s),target:Nodes(["n1"]),fault:Pause)'],
    ['faults', '(when:At(1s),target:Nodes(["n2"]),fault:Pause)'],
    ['changes', 'End(at:2s,fault:0)'],
    ['changes', 'End(at:2s,fault:1)'],
  ]);
  const player = await lecture(`${server.address}#t=3s&${link}`);
  await player.page.locator('[aria-label^="Undo: Pause n2"]').click();
  await player.settled();
  const verbs = (await player.changes()).map((/** @type {string} */ words) => words.split(' at ')[0]);
  assert.deepEqual(verbs, ['Pause n1', 'Resume n1']);
  await Promise.all([player.end(), server.stop()]);
});
