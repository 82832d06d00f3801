// The rows on the cards of a graph of services, and its editor with the short forms.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { lecture, SCREENS } from './lecture.js';
import { close, folder, report } from './page.js';
import { serve } from './server.js';

after(close);

function file(name, text) {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

/** The consumers finish 40 messages a second, and get 100. */
const SHOP = file(
  'shop.ron',
  `(
    model: Service(
      services: {
        "api": (workers: 32, pools: {"db": (size: 4)}, steps: [Work("1ms")], routes: {
          "checkout": [Hold(pool: "db", steps: [Wait("15ms")]), Publish((to: "orders"))],
        }),
        "billing": (instances: 2, workers: 1, readiness: (check: OwnThread, period: "1s"), steps: [Work("50ms")],
          jobs: {"report": (every: "2s", steps: [Wait("500ms")])}),
      },
      topics: {"orders": (broker: Kafka(num_partitions: 2), subscriptions: [(deliver: (to: "billing"), attempts: 3)])},
      window: "500ms",
    ),
    load: {"api": "10/s", "api/checkout": "100/s"},
    faults: [(when: At("7s"), target: Nodes(["billing1"]), fault: Crash(LoseUnsynced), duration: Fixed("5s"))],
    run: (duration: "9s"),
  )`,
);

const gauge = (player, label) => player.page.locator(`[data-gauge="${label}"] .s-reading`).textContent();

test('cards show a pool, a broker with its lag, a job and pods', async () => {
  const player = await lecture(`${report(SHOP)}#t=6.1s`);
  assert.match(await gauge(player, 'pool db'), /^[0-4]\/4/);
  assert.match(await gauge(player, 'billing'), /^lag [34]\d\d$/);
  assert.equal(await gauge(player, 'pods'), '2/2 ready');
  assert.equal(await gauge(player, 'job report'), 'running');
  assert.ok((await player.texts()).includes('Kafka'));
  // Users to api, api to orders, and orders to billing: a consumer does not call itself.
  assert.equal(await player.page.locator('.s-edge').count(), 3);
  assert.equal(await player.page.locator('[data-chart="Lag of subscriptions"]').count(), 1);
  await player.seek('7.5s');
  assert.match(await gauge(player, 'pods'), /^1\/2 ready/);
  assert.equal(await gauge(player, 'job report'), 'every 2 s');
  assert.deepEqual(await player.clipped(), []);
  await player.seek('0s');
  await player.stepTo(/The subscription billing falls behind orders/);
  await player.end();
});

test('a deadlock has a caption and a red row, on a phone too', async () => {
  const twice = `(
    model: Service(
      services: {"api": (workers: 16, pools: {"db": (size: 2)}, steps: [
        Hold(pool: "db", steps: [Wait("20ms"), Hold(pool: "db", steps: [Wait("5ms")])]),
      ])},
      window: "200ms",
    ),
    load: {"api": "50/s"},
    run: (duration: "2s"),
    checks: [Count("deadlock", 1, 100)],
  )`;
  const player = await lecture(report(file('twice.ron', twice)), SCREENS.phone);
  await player.stepTo(/Deadlock at the pool db of api/);
  assert.match(await player.page.locator('.s-alarm-2 .s-reading').textContent(), /^deadlock/);
  assert.deepEqual(await player.clipped(), []);
  await player.end();
});

test('the editor keeps the short forms, pools and subscriptions', async () => {
  const { address, stop } = await serve(SHOP);
  const player = await lecture(`${address}#t=6.1s`);
  const enter = async (label, text) => {
    await player.page.locator('#s-editor').getByLabel(label, { exact: true }).fill(text);
    await player.press('Enter');
  };
  const choose = (name) => player.page.getByLabel('Service', { exact: true }).selectOption(name);
  await player.touch('#l-edit');
  await choose('users');
  await enter('Timeout', '2s');
  await choose('billing');
  await enter('Work', '5ms');
  assert.deepEqual(await player.changes(), [
    'Set the timeout from users to api to 2s',
    'Set the work of billing to 5ms',
  ]);
  assert.match(await gauge(player, 'pool db'), /\/4/);
  await player.touch('button:text-is("Remove billing")');
  assert.match(await player.notice(), /^billing subscribes to orders/);
  await player.end();
  await stop();
});
