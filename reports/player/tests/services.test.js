// The view of services: single requests, rates and charts, captions, breakers, gestures and controls.

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { lecture, SCREENS } from './lecture.js';
import { close, report } from './page.js';
import { serve } from './server.js';

after(close);

const includesAll = (texts, wanted) =>
  assert.deepEqual(
    wanted.filter((text) => !texts.includes(text)),
    [],
    texts.join('\n'),
  );

test('a lost request is followed to its retry, on a phone too', async () => {
  const player = await lecture(report('lesson/retry-helps'), SCREENS.phone);
  assert.equal(await player.scene(), 'services');
  await player.stepTo(/Request 2 is lost/);
  includesAll(await player.texts(), ['lost', 'ok, 700 ms']);
  await player.stepTo(/Request 2 has no reply after 1 s, so the user sends it again: attempt 2/);
  includesAll(await player.texts(), ['retry', 'timeout']);
  assert.deepEqual(await player.clipped(), []);
  await player.stepTo(/Request 2 succeeds after 1\.7 s and 2 attempts/);
  await player.end();
});

test('a breaker says why it opens, and closes after its trial', async () => {
  const player = await lecture(report('lesson/retry-breaker'));
  await player.stepTo(/breaker from users to shop opens: 6 of 10 calls failed/);
  includesAll(await player.texts(), ['breaker open']);
  await player.stepTo(/half-open/);
  await player.stepTo(/closes/);
  includesAll(await player.texts(), ['breaker closed']);
  await player.stepTo(/Goodput is back/);
  await player.end();
});

test('the graph, the charts and the captions cover what the recording does not', async () => {
  const player = await lecture(`${report('service/retry-storm', '--set', 'run.recovery=0s')}#t=10s`);
  const width = () => player.page.locator('[data-chart] .s-area').evaluate((area) => area.getBBox().width);
  const early = await width();
  assert.ok(!(await player.texts()).some((text) => /retries|fail/.test(text)));
  assert.equal(await player.page.locator('.s-fault').first().getAttribute('d'), '');
  await player.stepTo(/At its current speed, db needs [\d.]+ s for its queue, and callers wait only 300 ms/);
  await player.stepTo(/The fault is over, but retries keep the load on db at 3\.\d times/);
  await player.seek('70s');
  includesAll(await player.texts(), ['10/10 busy', '100% fail']);
  assert.equal((await player.texts()).filter((text) => /^(6\d|70)% retries$/.test(text)).length, 3);
  assert.ok((await width()) > 6 * early);
  assert.notEqual(await player.page.locator('.s-fault').first().getAttribute('d'), '');
  assert.equal(await player.notice(), '');
  assert.deepEqual(await player.clipped(), []);
  await player.end();
});

test('a control ends a storm', async () => {
  const { address, stop } = await serve('lesson/retry-storm');
  const player = await lecture(`${address}#t=20.1s`);
  includesAll(await player.texts(), ['9/s', '67% retries', '100% fail']);
  assert.ok((await player.page.locator('[data-service="shop"] .s-abandoned').count()) > 3);
  await player.seek('38s');
  includesAll(await player.texts(), ['queue 147', 'shop 147']);
  await player.touch('[aria-label="Attempts"] button:text-is("1")');
  await player.seek('20.1s');
  includesAll(await player.texts(), ['3/s', 'queue 0']);
  await player.touch('[aria-label="Timeout"] button:text-is("500 ms")');
  await player.touch('[aria-label="Load"] button:text-is("6/s")');
  await player.seek('20.1s');
  includesAll(await player.texts(), ['6/s', '100% fail']);
  await player.seek('0s');
  const captions = (await player.walk()).join('\n');
  assert.match(captions, /callers wait only 500 ms/);
  assert.doesNotMatch(captions, /retries/i);
  await player.end();
  await stop();
});

test('gestures reach one instance, and the edge to all of them', async () => {
  const { address, stop } = await serve('lesson/retry-storm', '--set', 'model.Service.services.shop.instances=3');
  const player = await lecture(`${address}#t=1s`);
  await player.touch('[data-peer="3"]');
  assert.match((await player.changes()).join(), /Crash shop1/);
  await player.seek('10s');
  includesAll(await player.texts(), ['1 crashed']);
  await player.touch('[data-link="1 2,3,4"] .s-label rect');
  await player.seek('16.1s');
  includesAll(await player.texts(), ['100% fail', '0/2 busy']);
  assert.equal(await player.page.locator('.s-cut').count(), 1);
  await player.end();
  await stop();
});

test('a request of the viewer enters where the users do', async () => {
  const { address, stop } = await serve('lesson/retry-helps');
  const player = await lecture(`${address}#t=0.1s`);
  assert.equal(await player.page.locator('#l-read, #l-write').count(), 0);
  await player.touch('#l-request');
  assert.match((await player.changes()).join(), /^Send a \w+ to users0/);
  assert.equal(await player.notice(), '');
  await player.end();
  await stop();
});

test('the editor changes, adds, connects and removes services', async () => {
  const { address, stop } = await serve('lesson/retry-storm');
  const player = await lecture(`${address}#t=20.1s`);
  const { page } = player;
  const card = (name) => `[data-service="${name}"]`;
  const enter = async (label, text) => {
    await page.locator('#s-editor').getByLabel(label, { exact: true }).last().fill(text);
    await player.press('Enter');
  };
  await player.touch('#l-edit');
  await player.touch(card('shop'));
  await enter('Workers', '0');
  assert.equal(await player.notice(), 'Workers: at least 1');
  await enter('Workers', '8');
  await enter('Work', '100ms');
  await enter('New service', 'db');
  await enter('New service', 'cache');
  await enter('Timeout', '5ms');
  includesAll(await player.texts(), ['db', 'cache', '100% fail']);
  await player.draw([await player.centre(card('cache')), await player.centre(card('db'))]);
  assert.equal(await page.locator('.s-edge').count(), 4);
  await page.reload();
  await player.settled();
  const tuned = ['Set the workers of shop to 8', 'Set the work of shop to 100ms'];
  const cache = ['Add cache', 'Set the timeout from shop to cache to 5ms'];
  assert.deepEqual(await player.changes(), [...tuned, 'Add db', ...cache, 'Connect cache to db']);
  // The call to the cache moves up in the shop's steps, and keeps its timeout.
  await player.touch('[aria-label="Undo: Add db"]');
  assert.deepEqual(await player.changes(), [...tuned, ...cache]);
  await player.touch('#l-edit');
  await player.touch(card('cache'));
  await player.touch('button:text-is("Remove cache")');
  assert.deepEqual(await player.changes(), [...tuned, ...cache, 'Remove cache']);
  assert.ok(!(await player.texts()).some((text) => /^cache$|% fail/.test(text)));
  await player.touch('[aria-label="Undo: Remove cache"]');
  includesAll(await player.texts(), ['cache', '100% fail']);
  await player.end();
  await stop();
});

test('the editor understands overrides in any form that the engine takes', async () => {
  const { address, stop } = await serve('lesson/retry-storm');
  const lines = [
    'shop.instances=2',
    'model.services.db=(workers: 1, steps: [Work(LogNormal(sigma: 0.5, median: 2ms))])',
    'model.services.shop.steps+=Call(to: "db", policies: [Timeout(1s)])',
    'model.services.shop.steps+=Work(3ms)',
  ];
  const player = await lecture(`${address}#t=1s&${new URLSearchParams(lines.map((line) => ['set', line]))}`);
  const field = (label) => player.page.locator('#s-editor').getByLabel(label, { exact: true });
  const enter = async (label, text) => {
    await field(label).fill(text);
    await player.press('Enter');
  };
  await player.page.locator('[aria-label="Undo: Add db"]').waitFor();
  await player.settled();
  await player.touch('#l-edit');
  await field('Service').selectOption('db');
  assert.equal(await field('Work (median)').inputValue(), '2ms');
  await enter('Work (median)', '4ms');
  await field('Service').selectOption('shop');
  assert.equal(await field('Replicas').inputValue(), '2');
  await enter('Retries', '1');
  await player.touch('button:text-is("Disconnect")');
  const kept = ['Set shop.instances to 2', 'Set the work of shop to 3ms'];
  assert.deepEqual(await player.changes(), [
    kept[0],
    'Add db',
    kept[1],
    'Set the work of db to 4ms',
    'Set the retries from shop to db to 1',
    'Disconnect shop from db',
  ]);
  await player.touch('[aria-label="Undo: Add db"]');
  assert.deepEqual(await player.changes(), kept);
  await player.end();
  await stop();
});

test('a caption counts the steps of its instant that it does not tell', async () => {
  const server = await serve('puzzle/retry-queue-limit');
  const player = await lecture(`${server.address}#t=0.5s`);
  assert.match(await player.caption(), /request 3 to shop\. 9 more things happen at this instant$/);
  await Promise.all([player.end(), server.stop()]);
});
