// @ts-check
// Reads the built book in a browser, from a folder of a plain web server. `cargo xtask book-site` runs it.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { extname } from 'node:path';
import { after, test } from 'node:test';
import { SCREENS } from '../tests/lecture.js';
import { close, open, openDebugger } from '../tests/page.js';

/** @typedef {import('playwright-core').Page} Page */

const BOOK = new URL('../../../book/', import.meta.url);
const FOLDER = '/courses/squall/';
/** @type {Record<string, string>} */
const TYPES = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css', '.svg': 'image/svg+xml' };
const SLOW = { timeout: 120_000 };

/** @type {string[]} */
const requested = [];
const server = createServer(async (request, response) => {
  const path = new URL(request.url ?? '', 'http://site').pathname;
  const file = path.slice(FOLDER.length);
  requested.push(file);
  const content = path.startsWith(FOLDER) && (await readFile(new URL(`book/${file}`, BOOK)).catch(() => null));
  if (content) response.writeHead(200, { 'content-type': TYPES[extname(file)] ?? 'application/octet-stream' });
  else response.writeHead(404);
  response.end(content || '');
});
await once(server.listen(0, '127.0.0.1'), 'listening');
const site = `http://127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (server.address()).port}${FOLDER}`;

after(async () => {
  await close();
  server.close();
});

/** @param {string} name */
const source = (name) => readFileSync(new URL(`src/${name}.md`, BOOK), 'utf8');
/** @param {string[]} words */
const squall = (...words) => execFileSync(process.env.SQUALL ?? 'squall', words, { encoding: 'utf8', stdio: 'pipe' });

const chapters = [...source('SUMMARY').matchAll(/\]\((?:\.\/)?([\w/-]+)\.md\)/g)].map(([, name]) => name ?? '');
const lessons = chapters.filter((name) => name.startsWith('lessons/'));

/** @param {Element} element */
const overflowOf = (element) => element.scrollWidth - element.clientWidth;

/**
 * Waits until a page fits its frame. Fails after five seconds.
 * @param {Element} page
 */
async function untilUnscrolled(page) {
  for (let tries = 0; page.scrollHeight > page.clientHeight + 1; tries += 1) {
    if (tries === 50) throw new Error(`${page.scrollHeight} px in a frame of ${page.clientHeight} px`);
    await new Promise((done) => setTimeout(done, 100));
  }
}

/**
 * Scrolls to a lesson's player, and returns it when it is ready.
 * @param {Page} page
 * @param {number} index
 */
async function playerOf(page, index) {
  const element = page.locator('.squall-player iframe').nth(index);
  await element.scrollIntoViewIfNeeded();
  const player = element.contentFrame();
  await player.locator('html[data-player="ready"][data-embed]').waitFor(SLOW);
  return player;
}

test('every chapter opens, and those with commands offer to run them', async () => {
  let commands = 0;
  for (const name of chapters) {
    const { page, end } = await open(`${site}${name}.html`, {}, 'main h1');
    commands += await page.locator('.squall-play').count();
    await end();
  }
  assert.ok(commands > 10, `${commands} commands`);
});

test('each player of each lesson steps through its scenario without the engine', async () => {
  assert.ok(lessons.length >= 5, lessons.join());
  requested.length = 0;
  for (const name of lessons) {
    const scenarios = [...source(name).matchAll(/^squall play (\S+)/gm)].map(([, scenario]) => scenario);
    const { page, end } = await open(`${site}${name}.html`, {}, 'main h1');
    assert.equal(await page.locator('.squall-player').count(), scenarios.length, name);
    assert.ok(!requested.includes(`${name.replace('/', '/players/')}-${scenarios.length}.html`), 'loads lazily');
    for (const [index, scenario] of scenarios.entries()) {
      const player = await playerOf(page, index);
      assert.equal(await player.locator('.l-head h1').textContent(), scenario);
      assert.doesNotMatch((await player.locator('.l-head a').getAttribute('href')) ?? 'embed', /embed/);
      const start = await player.locator('#l-now').textContent();
      await player.locator('#l-next').click();
      await player.locator('#l-next').click();
      await player
        .locator('#l-now')
        .getByText(start ?? '', { exact: true })
        .waitFor({ state: 'detached' });
    }
    await end();
  }
  assert.ok(!requested.includes('engine.js'));
});

test('each lesson fits a laptop, a projector and a phone', async () => {
  for (const name of lessons) {
    for (const screen of [SCREENS.laptop, SCREENS.projector, SCREENS.phone]) {
      const { page, end } = await open(`${site}${name}.html`, screen, 'main h1');
      const { width, height } = screen.viewport;
      await playerOf(page, 0);
      const box = await page.locator('.squall-player iframe').first().boundingBox();
      assert.ok(box && box.x >= 0 && box.x + box.width <= width && box.height < height, `${name} at ${width} px`);
      const overflow = await page.locator('.content').evaluate(overflowOf);
      assert.equal(overflow, 0, `${name} at ${width} px`);
      // The last player is a puzzle, whose controls must be in its frame too.
      const puzzle = await playerOf(page, -1);
      await puzzle.locator('html').evaluate(untilUnscrolled);
      await end();
    }
  }
});

test('an arrow key does not leave a lesson', async () => {
  const address = `${site}${lessons[0]}.html`;
  const { page, end } = await open(address, {}, 'main h1');
  await playerOf(page, 0);
  await page.keyboard.press('ArrowRight');
  // `:focus` does not match a frame.
  await page.waitForFunction(() => document.activeElement?.matches('.squall-player iframe'));
  assert.equal(page.url(), address);
  await end();
});

test('a click in a player loads the shared engine, which crashes the node', async () => {
  const { page, end } = await open(`${site}lessons/raft.html`, {}, 'main h1');
  const player = await playerOf(page, 0);
  await player.locator('[data-peer="1"]').first().click();
  await player.locator('#l-changes', { hasText: 'Crash n0' }).waitFor(SLOW);
  assert.ok(requested.includes('engine.js'));
  await end();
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
  const link = `${site}playground.html#scenario=raft/forgotten-vote&set=cluster.nodes%3D3`;
  const { page, end } = await openDebugger(link, {});
  const { fingerprint } = JSON.parse(squall('run', 'raft/forgotten-vote', '--set', 'cluster.nodes=3', '--json'));
  await page.locator('#p-print', { hasText: `Fingerprint ${fingerprint}` }).waitFor({ state: 'attached', ...SLOW });
  assert.equal(await page.locator('#p-states thead button').count(), 3);
  await end();
});
