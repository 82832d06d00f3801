// The pages of a user's program, with and without state lines.

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { lecture } from './lecture.js';
import { close } from './page.js';
import { programPage } from './programs.js';

after(close);

const LINUX = { skip: process.platform !== 'linux' };
const play = (mode) => lecture(`${programPage(mode)}#t=0s`);
const count = (view, selector) => view.page.locator(`#l-picture ${selector}`).count();

test('Next stops at the messages of a program, and no view has its unused services', LINUX, async () => {
  const view = await play('silent');
  await view.stepTo(/n0 sends “<i>copy<\/i>” to n1 and n2/);
  assert.ok((await view.texts()).includes('<i>copy</i>'));
  assert.equal(await count(view, '.l-node'), 3);
  await view.stepTo(/to n2, but it is lost/);
  assert.equal(await count(view, '.l-wall'), 1);
  await view.visit('#t=0s&clocks=vector');
  assert.ok(!(await view.texts()).includes('services0'));
  await view.page.keyboard.press('d');
  await view.page.waitForSelector('#p-spacetime');
  await view.drawn();
  await view.end();
});

test('Next skips most heartbeats', LINUX, async () => {
  const view = await play('chatty');
  const { length } = (await view.walk()).filter((caption) => caption.includes('heartbeat'));
  assert.ok(length > 0 && length < 30, `${length} steps`);
  await view.end();
});

test('services in use are a small node, which a partition does not cut off', LINUX, async () => {
  const view = await play('proxy');
  await view.stepTo(/n0 sends “write” to services0/);
  await view.seek('600ms');
  assert.equal(await count(view, '.l-node'), 4);
  assert.equal(await count(view, '.l-minor [data-peer="4"]'), 1);
  assert.equal(await count(view, '.l-wall'), 1);
  assert.equal(await count(view, '.l-cut'), 2);
  assert.deepEqual(await view.clipped(), []);
  await view.end();
});

for (const mode of ['durable', 'forgetful']) {
  test(`a ${mode} program gets the grid of logs and Inspect`, LINUX, async () => {
    const view = await play(mode);
    const captions = (await view.walk()).join('\n');
    assert.match(captions, /n0 commits entry 1 \(<b>0<\/b>\)/);
    assert.equal(captions.includes('n1 starts without'), mode === 'forgetful');
    assert.equal(await count(view, '.l-node'), 3);
    assert.equal(await count(view, '[data-log]'), 3);
    assert.equal(await count(view, '.l-client'), 1);
    await view.page.click('#l-picture [data-peer="1"]', { button: 'right' });
    assert.match(await view.page.textContent('#l-inspector'), /<b>3<\/b>/);
    await view.end();
  });
}
