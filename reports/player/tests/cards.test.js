// Opens every card of the library on the published site, whose engine runs in the browser.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { close, folder, open, without } from './page.js';
import { serveFolder } from './server.js';

after(close);

const RUN = 'html[data-player="ready"] #l-picture *';

test('every card leads to a run, or to its story and its command', async (t) => {
  const site = join(folder, 'site');
  const { stderr } = spawnSync(process.env.SQUALL, ['play', '--site', site], { encoding: 'utf8' });
  if (stderr.includes("requires the page's engine")) return without(t, 'engine', stderr);
  const { address, stop } = await serveFolder(site);
  t.after(stop);
  const { page, end } = await open(`${address}library.html`, {}, 'h1');
  const linksOf = (selector) => page.locator(selector).evaluateAll((all) => all.map(({ href }) => href));
  const cards = new Set();
  for (const topic of await linksOf('.c-topics h2 a')) {
    await page.goto(topic);
    await page.waitForSelector('.c-runs a');
    for (const card of await linksOf('.c-runs a')) cards.add(card);
  }
  assert.ok(cards.size > 300, `${cards.size} cards`);
  const broken = [];
  for (const card of cards) {
    await page.goto(card);
    await page.waitForSelector(`${RUN}, #c-story, [role="alert"]:not([hidden])`, { state: 'attached' });
    const story = await page.locator('#c-story').allTextContents();
    if (story.some((text) => !text.includes('at most 1,000 nodes'))) broken.push(`${card}: ${story}`);
    broken.push(...(await page.locator('#c-start, .l-alert').allTextContents()).map((text) => `${card}: ${text}`));
  }
  assert.deepEqual(broken, []);
  await end();
});
