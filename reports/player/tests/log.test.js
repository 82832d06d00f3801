// The view of logs and queues.

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { lecture, SCREENS } from './lecture.js';
import { close, report } from './page.js';

after(close);

const states = (page) => page.locator('.log-replica').evaluateAll((rows) => rows.map((row) => row.dataset.state));

test('a partition shows its in-sync replicas, and an unclean election its loss', async () => {
  const view = await lecture(report('log/unclean-election'));
  assert.equal(await view.scene(), 'log');
  await view.stepTo(/n0 appends offset 0 of partition 0/);
  assert.deepEqual(await states(view.page), ['leader', 'in sync', 'in sync']);
  assert.equal(await view.page.locator('.log-open').count(), 1);
  assert.ok((await view.texts()).includes('high watermark 0'));
  await view.stepTo(/every in-sync replica has offset 0/);
  assert.ok((await view.texts()).includes('high watermark 1'));
  await view.stepTo(/n1 becomes leader of partition 0 although it is not in sync/);
  assert.deepEqual(await states(view.page), ['down', 'leader', 'out of sync']);
  await view.stepTo(/n0 loses offsets 355 to 898/);
  assert.deepEqual(await view.clipped(), []);
  await view.end();
});

test('consumers show their positions and their groups the committed offsets', async () => {
  const view = await lecture(`${report('log/zombie-consumer')}#t=8s`, SCREENS.phone);
  const texts = await view.texts();
  for (const text of ['billing0 reads', 'billing committed', 'at 61']) assert.ok(texts.includes(text), text);
  assert.deepEqual(await view.clipped(), []);
  await view.end();
});

test('a queue shows a task that two workers run at once', async () => {
  const view = await lecture(report('queue/visibility-timeout'));
  await view.stepTo(/worker6 starts task 12, which worker0 had started before/);
  const running = await view.page.locator('[data-holder="worker"] .log-committed').allTextContents();
  assert.equal(running.filter((task) => task === '12').length, 2);
  assert.equal(await view.page.locator('[data-holder="leader"]').count(), 1);
  await view.end();
});
