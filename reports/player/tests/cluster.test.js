// The cluster on the debugger's stage: what it shows in addition to the lecture view, and what a click selects.

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { close, openDebugger, report } from './page.js';

after(close);

async function stage(address, options) {
  const player = await openDebugger(address, options);
  const all = (selector) => player.page.locator(`#p-ring ${selector}`);
  return {
    ...player,
    count: (selector) => all(selector).count(),
    texts: (selector = 'text') => all(selector).allTextContents(),
    hash: () => player.page.evaluate(() => location.hash),
    /** Clicks the centre of an element, or `beyond` pixels to the right of its edge. */
    async click(selector, beyond) {
      const { x, y, width, height } = await all(selector).first().boundingBox();
      await player.page.mouse.click(beyond ? x + width + beyond : x + width / 2, y + height / 2);
      await player.drawn();
    },
    /** Steps through events until the stage has an element. */
    async stepTo(selector) {
      for (let step = 0; (await all(selector).count()) === 0; step += 1) {
        assert.ok(step < 60, `no ${selector}`);
        await player.press('Shift+ArrowRight');
      }
    },
  };
}

test('a click selects a node or the operation of a client, and a click beside them selects nothing', async () => {
  const player = await stage(`${report('raft/minority-partition')}#t=5.163s`);
  assert.equal(await player.count('.l-wall'), 1);
  assert.ok((await player.texts()).includes('leader, term 2'));
  await player.click('[data-peer="2"]');
  assert.match(await player.hash(), /node=n1/);
  assert.equal(await player.count('circle.l-selected'), 1);
  await player.click('.l-busy');
  assert.match(await player.hash(), /operation=\d+/);
  assert.equal(await player.count('rect.l-selected'), 1);
  await player.click('[data-peer="2"]', 20);
  assert.equal(await player.count('.l-selected'), 0);
  await player.end();
});

test('a message shows until it arrives, a click selects it, and its kind can be hidden', async () => {
  const player = await stage(`${report('raft/forgotten-vote')}#t=0.05s`);
  await player.stepTo('.l-message');
  await player.click('.l-head');
  assert.match(await player.page.textContent('#p-details h2'), /→/);
  assert.equal(await player.count('.l-ahead'), 1);
  while (!/receives/.test(await player.said())) await player.press('Shift+ArrowRight');
  assert.ok((await player.count('.l-message')) > 0);
  for (const button of await player.page.locator('#p-kinds button').all()) await button.click();
  await player.drawn();
  assert.equal(await player.count('.l-message'), 0);
  await player.end();
});

test('a late message and a duplicate have rings', async () => {
  const late = 'Delay(from: "n0", to: "n1", kind: "append", by: "300ms")';
  const twice = 'Duplicate(from: "n1", to: "n0", kind: "append reply", after: "600ms")';
  const player = await stage(`${report('lesson/raft-minority', '--set', `interventions=[${late}, ${twice}]`)}#t=0.4s`);
  assert.equal(await player.count('.l-late'), 1);
  assert.equal(await player.count('.l-duplicate'), 1);
  await player.end();
});

test('the smaller side of a partition has the colour of the wall, with its clients', async () => {
  const player = await stage(`${report('lesson/raft-minority')}#t=0.5s`);
  const walled = player.page.locator('#p-ring [data-walled]');
  assert.deepEqual(await walled.evaluateAll((all) => all.map(({ dataset }) => dataset.peer)), ['-1', '1', '2']);
  await player.end();
});

test('a link that is cut by itself has a cross', async () => {
  const player = await stage(`${report('lesson/gossip-ping-req')}#t=1.5s`);
  assert.equal(await player.count('[data-link="1 3"] .l-cross'), 1);
  assert.equal(await player.count('.l-wall'), 0);
  await player.end();
});

test('zones have their names, and every text is inside the stage of a phone', async () => {
  const player = await stage(`${report('raft/five-regions')}#t=2s`, { viewport: { width: 390, height: 800 } });
  assert.deepEqual(await player.texts('.l-zone-names text'), ['CA', 'IR', 'JP', 'OR', 'VA']);
  const outside = await player.page.evaluate(() => {
    const frame = document.querySelector('#p-ring').getBoundingClientRect();
    const isOutside = ({ left, right, top, bottom }) =>
      Math.max(frame.left - left, right - frame.right, frame.top - top, bottom - frame.bottom) > 2;
    const texts = [...document.querySelectorAll('#p-ring text')];
    return texts.filter((text) => isOutside(text.getBoundingClientRect())).map((text) => text.textContent);
  });
  assert.deepEqual(outside, []);
  await player.end();
});

test('a service shows the field that changes', async () => {
  const player = await stage(`${report('service/retry-storm')}#t=20.905s`);
  assert.match(String(await player.texts()), /(queue|busy workers): \d+.*slow/);
  await player.end();
});

test('a large cluster has a legend, and a click near a node selects and names it', async () => {
  const player = await stage(report('gossip/demers-table-1'));
  assert.ok((await player.texts('.p-legend span')).includes('rumor: not heard'));
  await player.click('[data-peer="500"]', 1);
  assert.match(await player.hash(), /node=n499/);
  assert.ok((await player.texts('.l-note')).includes('n499'));
  await player.end();
});
