// @ts-check
// Reads the built book in a browser, from a folder of a plain web server. `cargo xtask book-site` runs it.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { close, open, openDebugger } from '../tests/page.js';
import { serveFolder } from '../tests/server.js';

const BOOK = new URL('../../../book/', import.meta.url);
const SLOW = { timeout: 120_000 };

const { address: site, stop } = await serveFolder(fileURLToPath(new URL('book', BOOK)));

after(async () => {
  await close();
  stop();
});

/** @param {string} name */
const source = (name) => readFileSync(new URL(`src/${name}.md`, BOOK), 'utf8');
/** @param {string[]} words */
const squall = (...words) => execFileSync(process.env.SQUALL ?? 'squall', words, { encoding: 'utf8', stdio: 'pipe' });

const chapters = [...source('SUMMARY').matchAll(/\]\((?:\.\/)?([\w/-]+)\.md\)/g)].map(([, name]) => name ?? '');

test('every chapter opens, and those with commands offer to run them', async () => {
  let commands = 0;
  for (const name of chapters) {
    const { page, end } = await open(`${site}${name}.html`, {}, 'main h1');
    commands += await page.locator('.squall-play').count();
    await end();
  }
  assert.ok(commands > 10, `${commands} commands`);
});

test('a command in a chapter runs there', async () => {
  const { page, end } = await open(`${site}first-steps.html`, {}, 'main h1');
  const command = page.locator('.squall-play summary').first();
  const scenario = (await command.locator('code').textContent())?.split(' ')[2];
  await command.click();
  const player = page.frameLocator('.squall-play iframe').first();
  await player.locator('.l-head h1', { hasText: scenario }).waitFor(SLOW);
  await end();
});

test('the playground has the whole library, except real servers', async () => {
  const { page, end } = await openDebugger(`${site}playground.html`, {});
  await page.click('#p-edit');
  const count = squall('list', 'scenarios', '--json').match(/"name": "(?!server\/)/g)?.length ?? 0;
  const options = page.locator('#p-library option');
  await options.nth(1).waitFor({ state: 'attached', ...SLOW });
  assert.equal(await options.count(), count);
  await page.selectOption('#p-library', 'solo/restart');
  await page.locator('#p-name', { hasText: 'solo/restart' }).waitFor(SLOW);
  await end();
});

test('a link to the playground holds a scenario with its changes', async () => {
  const link = `${site}playground.html#scenario=raft/forgotten-vote&set=cluster.nodes%3D4`;
  const { page, end } = await openDebugger(link, {});
  const { fingerprint } = JSON.parse(squall('run', 'raft/forgotten-vote', '--set', 'cluster.nodes=4', '--json'));
  await page.locator('#p-print', { hasText: `Fingerprint ${fingerprint}` }).waitFor({ state: 'attached', ...SLOW });
  assert.equal(await page.locator('#p-states thead button').count(), 4);
  await end();
});
