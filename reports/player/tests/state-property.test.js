// After any gestures, the saved file, the link and the command repeat the run on the screen, and Undo and Back reverse them.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { words } from '../src/commands.js';
import { lecture, SCREENS } from './lecture.js';
import { close, folder, report, without } from './page.js';
import { serve } from './server.js';
import { CLIPBOARD, fingerprint, saved, shownBy, shows, type } from './state.js';

after(close);

const GESTURES = 8;
const NOTATIONS = ['yaml', 'json', 'ron'];
const GRAPH = join(folder, 'graph.yaml');
writeFileSync(
  GRAPH,
  `users: {timeout: 1s}
services:
  web: {workers: 4, work: 2ms, calls: [stock, {to: stock, timeout: 50ms}]}
  stock: {replicas: 2, workers: 2, work: exponential 20ms, errors: 10%}
load: 20/s
duration: 3s
`,
);
const CLUSTER = join(folder, 'cluster.yaml');
writeFileSync(CLUSTER, 'model: quorum\nnodes: 3\nload: 10/s\nduration: 3s\n');

/** Values for the editor's fields. The engine refuses some of them. */
const TYPED = {
  Replicas: ['1', '3'],
  Workers: ['0', '1', '8'],
  Queue: ['2', ''],
  Errors: ['30%', ''],
  Timeout: ['15ms', '300ms', ''],
  Retries: ['0', '1', '3'],
  Backoff: ['exponential 10ms', ''],
};

function gesturesOf(player, seed) {
  const { page } = player;
  let count = 0;
  const random = () => createHash('sha256').update(`${seed} ${count++}`).digest().readUInt32BE() / 2 ** 32;
  const pick = (items) => items[Math.floor(random() * items.length)];
  const any = async (selector) => pick(await page.locator(selector).all());
  const activate = async (selector) => {
    await (await any(selector))?.focus();
    await player.press('Enter');
  };
  const atNode = (key) => async () => {
    await player.seek(`${100 + Math.floor(random() * 2000)}ms`);
    await (await any('#l-picture [data-peer]:not([data-peer^="-"])')).focus();
    await player.press(key);
  };
  const edit = async () => {
    await page.click('#l-edit');
    await page.getByLabel('Service', { exact: true }).selectOption(pick(['users', 'web', 'stock']));
    // The second field gets its text while the first one's run goes on.
    for (let typed = 0; typed < 2; typed += 1) {
      const label = pick(Object.keys(TYPED));
      const field = pick(await page.locator('#s-editor').getByLabel(label, { exact: true }).all());
      if (!field) continue;
      await type(field, pick(TYPED[label]));
      await field.press('Enter');
    }
    await player.settled();
    await page.click('#s-editor button:text-is("Close")');
  };
  const undo = async () => (await page.locator('#l-changes button').count()) > 0 && activate('#l-changes button');
  const choose = () => activate('.l-settings button[aria-pressed="false"]');
  const common = [atNode('c'), atNode('p'), atNode('w'), choose, undo];
  return async () => pick((await page.locator('#l-edit').count()) > 0 ? [...common, edit, edit, edit] : common)();
}

async function requireAgreement(player, notation) {
  const { page } = player;
  const shown = await shownBy(page);
  await page.click('#l-link');
  await page.waitForSelector('#l-link:text("Copied")');
  const link = await page.evaluate(() => navigator.clipboard.readText());
  assert.equal(fingerprint(link), shown, link);
  assert.equal(fingerprint(...words(await page.textContent('#p-command')).slice(2)), shown, link);
  await page.click('#l-debugger');
  await page.click('#p-edit');
  await page.selectOption('#p-notation', notation);
  assert.equal(fingerprint(await saved(page, '#p-save')), shown, link);
  await page.click('#p-edit');
  await page.click('#p-lecture');
  await player.settled();
}

async function play(address, file, seed) {
  const player = await lecture(`${address}#t=0s`, { ...SCREENS.laptop, ...CLIPBOARD });
  const { page } = player;
  const first = fingerprint(file);
  const gesture = gesturesOf(player, seed);
  const start = await page.evaluate(() => history.length);
  for (let made = 0; made < GESTURES || (await player.changes()).length < 2; made += 1) await gesture();
  const last = await shownBy(page);
  await requireAgreement(player, NOTATIONS[seed % NOTATIONS.length]);

  await page.reload();
  await shows(page, last);
  await player.settled();
  while ((await player.changes()).length > 0) {
    await page.locator('#l-changes button').last().click();
    await player.settled();
    assert.equal(await player.notice(), '');
  }
  assert.equal(await shownBy(page), first);
  await page.goBack();
  await page.locator('#l-changes li').first().waitFor();
  await page.evaluate((length) => history.go(length - history.length + 1), start);
  await page.waitForFunction(() => location.hash === '#t=0s' && !document.querySelector('#l-changes li'));
  await shows(page, first);
  await player.end();
}

for (const [index, file] of [GRAPH, CLUSTER].entries()) {
  test(`random gestures in a served ${['graph', 'cluster'][index]}`, async () => {
    const server = await serve(file);
    for (const seed of [1, 2]) await play(server.address, file, seed + index);
    await server.stop();
  });
}

test('random gestures in a page without a server', async (t) => {
  const address = report(GRAPH);
  const probe = await lecture(address);
  const hasEngine = (await probe.page.locator('#engine').count()) > 0;
  await probe.end();
  if (!hasEngine) return without(t, 'engine', 'this build has no engine for the page');
  await play(address, GRAPH, 3);
});
