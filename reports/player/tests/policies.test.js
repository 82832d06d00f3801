// The user's own policies in the page, in its editor and in its links.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { lecture, SCREENS } from './lecture.js';
import { close, folder } from './page.js';
import { serve } from './server.js';

after(close);

const INCIDENT = new URL('../../../scenarios/library/incident/retry-after-ignored.ron', import.meta.url);

function fingerprint(...words) {
  const { status, stdout, stderr } = spawnSync(process.env.SQUALL, ['run', ...words, '--json'], { encoding: 'utf8' });
  assert.ok(status < 2, stderr);
  return JSON.parse(stdout).fingerprint;
}

test('the policies of a file survive the editor and travel in a link', async () => {
  const file = join(folder, 'mine.ron');
  writeFileSync(file, readFileSync(INCIDENT, 'utf8').replace('attempt <= 3', 'attempt % 9 + 1 <= 3'));
  const { address, stop } = await serve(file);
  const permissions = ['clipboard-read', 'clipboard-write'];
  const player = await lecture(`${address}#t=2s`, { ...SCREENS.laptop, permissions });
  const { page } = player;
  const field = (label) => page.locator('#s-editor').getByLabel(label, { exact: true });
  await player.touch('#l-edit');
  await page.getByLabel('Service', { exact: true }).selectOption('users');
  await field('Timeout').fill('300ms');
  assert.equal(await field('Retries').count(), 0);
  await player.press('Enter');
  await page.click('#l-link');
  await page.waitForSelector('#l-link:text("Copied")');
  const link = await page.evaluate(() => navigator.clipboard.readText());
  assert.equal(fingerprint(link), fingerprint(file, '--set', 'users.calls[0].policies+=Timeout(300ms)'));
  assert.notEqual(fingerprint(link), fingerprint(file));
  await player.end();
  await stop();
});
