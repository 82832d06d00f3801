// Nothing that the viewer has changed or typed is lost, and the page's forms of its state agree.

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { loaded } from './course.js';
import { lecture } from './lecture.js';
import { close, folder, IS_FIREFOX, open } from './page.js';
import { serve } from './server.js';
import { fingerprint, saved, shownBy, shows } from './state.js';

const SCENARIO = 'lesson/quorum-stale-read';
const ENDLESS = 'version=2&scenario=solo/restart&set=run.duration%3D100000000s';
const [server, course] = [await serve(SCENARIO, '--set', 'run.drain=3s'), await serve()];
after(() => Promise.all([close(), server.stop(), course.stop()]));

const hashOf = (page) => page.evaluate(() => location.hash);
const idle = (page) => page.waitForSelector('#p-busy', { state: 'hidden' });

async function crashTwo(player) {
  for (const peer of [1, 2]) await player.touch(`[data-peer="${peer}"]`);
  assert.equal((await player.changes()).length, 2);
}

async function scenarioForm(player) {
  await player.page.click('#l-debugger');
  await player.page.click('#p-edit');
  await idle(player.page);
}

test('the link to the report scrolls, and Undo all keeps the settings of the command', async () => {
  const player = await lecture(`${server.address}#t=1s`);
  const { page } = player;
  await crashTwo(player);
  await page.click('#l-debugger');
  const changed = await shownBy(page);
  await page.click('#p-below');
  await page.waitForFunction(() => scrollY > 0 && location.hash.includes('faults='));
  assert.equal(await shownBy(page), changed);
  await page.click('#p-undo-all');
  await shows(page, fingerprint(SCENARIO, '--set', 'run.drain=3s'));
  assert.deepEqual(await page.locator('#p-lines code').allTextContents(), ['--set run.drain=3s']);
  await player.end();
});

test('typed text outlasts a reload and another scenario, and may be YAML', async () => {
  const player = await lecture(server.address);
  const { page } = player;
  const text = 'model: Solo # Mine.\nload: 5/s\nduration: 2s\n';
  await scenarioForm(player);
  await page.fill('#p-text', text);
  await page.reload();
  await page.click('#p-edit');
  assert.equal(await page.inputValue('#p-text'), text);
  await page.selectOption('#p-library', 'solo/restart');
  await shows(page, fingerprint('solo/restart'));
  assert.match(await page.title(), /^solo\/restart/);
  await page.goBack();
  await page.waitForFunction((typed) => document.querySelector('#p-text').value === typed, text);
  const file = await saved(page, '#p-save');
  assert.equal(await page.textContent('#p-command'), 'squall run quorum-stale-read-edited.ron');
  assert.ok(file.endsWith('quorum-stale-read-edited.ron'));
  assert.deepEqual([fingerprint(file), fingerprint(page.url())], Array(2).fill(await shownBy(page)));
  await player.end();
});

test('a file in YAML opens, and is saved as it was', async () => {
  const player = await lecture(server.address);
  const { page } = player;
  const [file, text] = [join(folder, 'mine.yaml'), 'model: Solo # Mine.\nload: 5/s\nduration: 2s\n'];
  writeFileSync(file, text);
  await scenarioForm(player);
  await page.setInputFiles('#p-file', file);
  await shows(page, fingerprint(file));
  const copy = await saved(page, '#p-save');
  assert.deepEqual([copy.endsWith('mine.yaml'), readFileSync(copy, 'utf8')], [true, text]);
  await player.end();

  const own = await serve(file);
  const served = await lecture(own.address);
  await scenarioForm(served);
  assert.equal(readFileSync(await saved(served.page, '#p-save'), 'utf8'), text);
  await Promise.all([served.end(), own.stop()]);
});

test("the scenario's own seed outlasts a reload, and Save rescues a text that does not run", async () => {
  const own = await serve('solo/restart', '--seed', '7');
  const player = await lecture(own.address);
  const { page } = player;
  await scenarioForm(player);
  await page.fill('#p-seed', '');
  await page.keyboard.press('Enter');
  await shows(page, fingerprint('solo/restart'));
  await page.reload();
  await shows(page, fingerprint('solo/restart'));
  await page.click('#p-edit');
  await page.fill('#p-text', 'model: [');
  assert.equal(readFileSync(await saved(page, '#p-save'), 'utf8'), 'model: [');
  await Promise.all([player.end(), own.stop()]);
});

test('a link that does not open stays in the address, and then one step back', async () => {
  const player = await lecture(`${server.address}#t=1s`);
  const { page } = player;
  await crashTwo(player);
  const changes = await player.changes();
  const invalid = `${await hashOf(page)}&set=cluster.nods%3D1`;
  await player.visit(invalid);
  assert.match(await player.notice(), /^The link is not open.*did you mean `nodes`/s);
  assert.deepEqual([await hashOf(page), await player.changes()], [invalid, changes]);
  await player.touch('.l-notice button:text-is("Close")');
  assert.doesNotMatch(await hashOf(page), /nods/);
  await page.goBack();
  await page.locator('.l-notice', { hasText: 'nods' }).waitFor();

  await player.visit('#t=1s&begin&scenario=solo/restart&faults=(when:At(');
  assert.match(await player.notice(), /cut short/);

  await page.evaluate((hash) => location.assign(hash), `#${ENDLESS}`);
  await player.touch('.l-notice button:text-is("Stop")');
  assert.match(await player.notice(), /stopped/);
  assert.deepEqual([await hashOf(page), await player.changes()], [`#${ENDLESS}`, changes]);
  await player.end();
});

test('a stopped scenario leaves no trace, and a change ends the run of many seeds', {
  skip: IS_FIREFOX && 'its driver does not show the body of a request',
}, async () => {
  const player = await lecture(`${server.address}#t=1s`);
  const { page } = player;
  await crashTwo(player);
  await scenarioForm(player);
  const before = await hashOf(page);
  // These requests last until the page stops them.
  await page.route('**/*', async (route) => {
    if (!/^\{"(play.*step-scaling|judge)/.test(route.request().postData())) return route.fallback();
    await page.waitForRequest((request) => request.method() === 'DELETE');
    await route.fulfill({ json: { error: 'stopped' } });
  });
  const held = page.waitForRequest((request) => request.postData()?.startsWith('{"play'));
  await page.selectOption('#p-library', 'service/step-scaling');
  await held;
  await page.click('#p-stop');
  await idle(page);
  assert.deepEqual([await hashOf(page), await page.inputValue('#p-library')], [before, SCENARIO]);

  await page.click('#p-many');
  await page.locator('#p-doing', { hasText: '100 seeds' }).waitFor();
  await page.locator('#p-lines button').last().click();
  await page.waitForFunction(() => document.querySelectorAll('#p-lines li').length === 2);
  await idle(page);
  await player.end();
});

test('a lesson keeps the work in its players, and gives the keys to the one in view', async () => {
  const { page, end } = await open(`${course.address}lessons/consistency.html`, {}, 'h1');
  const element = page.locator('iframe[title$="puzzle/cap-old-value"]');
  let frame = await loaded(element);
  await frame.locator('#l-prediction button').first().focus();
  await page.keyboard.press('Enter');
  await frame.locator('#l-prediction summary').waitFor();
  assert.ok(await frame.evaluate(() => document.activeElement.closest('#l-puzzle') !== null), 'the focus stays');
  await frame.locator('[data-link="1 2"]').first().focus();
  await page.keyboard.press('Enter');
  await frame.locator('#l-hand-in').waitFor();
  await page.reload();
  frame = await loaded(element);
  await frame.locator('#l-hand-in').waitFor();

  await frame.locator('#l-next').focus();
  const first = await loaded(page.locator('iframe').first());
  const [moment, caption] = [await frame.textContent('#l-now'), await first.textContent('#l-said')];
  await page.keyboard.press('ArrowRight');
  await first.waitForFunction((text) => document.querySelector('#l-said').textContent !== text, caption);
  assert.equal(await frame.textContent('#l-now'), moment);
  await end();
});

test('a run of too many nodes shows its story and its command', async () => {
  const { page, end } = await open(`${course.address}index.html?scenario=service/breaker-per-call`, {}, '#c-story');
  assert.equal(await page.textContent('#c-story pre'), 'squall run service/breaker-per-call --out out');
  assert.match(await page.textContent('#c-story'), /Look for:/);
  await end();
});
