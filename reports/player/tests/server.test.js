// @ts-check
// The page of `squall play`, with the native engine of its server.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, test } from 'node:test';
import { lecture } from './lecture.js';
import { close } from './page.js';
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
  const player = await lecture(`${server.address}#set=run.duration%3D200ms`);
  /** @type {import('playwright-core').Page} */
  const page = player.page;
  /** @param {string} set */
  const change = async (set) => {
    await player.settled();
    const sent = page.waitForRequest((request) => request.method() === 'POST');
    await page.evaluate((hash) => location.assign(hash), `#set=${encodeURIComponent(set)}`);
    return sent;
  };
  /** @param {string} set */
  const shows = (set) => page.locator('#p-print', { hasText: fingerprint(set) }).waitFor({ state: 'attached' });
  await shows('run.duration=200ms');

  const endless = await change('run.duration=100000000s');
  await page.getByRole('button', { name: 'Stop', exact: true }).click();
  assert.deepEqual(await (await endless.response())?.json(), { error: 'stopped' });
  await player.settled();
  assert.equal(await player.notice(), '');

  await change('run.duration=300ms');
  await shows('run.duration=300ms');
  await change('cluster.nods=1');
  await page.locator('.l-notice', { hasText: 'did you mean `nodes`' }).waitFor();

  // The browser logs the refused connection.
  page.removeAllListeners('console');
  await server.stop();
  await change('run.duration=400ms');
  await page.locator('.l-notice', { hasText: 'The server of this page has ended' }).waitFor();
  await player.end();
});
