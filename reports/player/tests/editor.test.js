// The editor of services reaches every call, pool, store and topic, and each of its changes can be undone alone.

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { lecture } from './lecture.js';
import { close, folder } from './page.js';
import { serve } from './server.js';
import { editorOf, fingerprint, saved, shownBy, type } from './state.js';

const SHOP = ['service/shop', '--set', 'run.duration=2s', '--set', 'run.drain=1s', '--set', 'faults=[]'];
const server = await serve(...SHOP);
after(() => Promise.all([close(), server.stop()]));

const shopWith = (...lines) => fingerprint(...SHOP, ...lines.flatMap((line) => ['--set', line]));

async function editing(name) {
  const player = await lecture(`${server.address}#t=1s`);
  const editor = editorOf(player);
  await player.touch('#l-edit');
  await editor.choose(name);
  return { player, page: player.page, ...editor };
}

test('Undo takes back one value: not a later one, and not all earlier ones', async () => {
  const { player, page, enter, field, choose } = await editing('users');
  await enter('Call to gateway', 'Timeout', '5ms');
  await enter('Call to gateway', 'Retries', '2');
  await player.touch('[aria-label="Undo: Set Timeout to gateway to 5 ms"]');
  assert.equal(await field('Call to gateway', 'Timeout').inputValue(), '2s');
  assert.equal(await shownBy(page), shopWith('users->gateway=[Retry(attempts: 3), Timeout(2s)]'));
  await enter('Call to gateway', 'Timeout', '');
  assert.equal(await shownBy(page), shopWith('users->gateway=[Retry(attempts: 3)]'));

  await choose('gateway');
  for (const workers of ['50', '60']) await enter('Capacity', 'Workers', workers);
  await player.touch('[aria-label="Undo: Set the workers of gateway to 60"]');
  assert.deepEqual([await field('Capacity', 'Workers').inputValue(), await player.now()], ['50', '1.000 s']);
  await player.end();
});

test('each call has its own form, and a value typed during a run waits for its turn', async () => {
  const { player, page, field } = await editing('gateway');
  const { promise: released, resolve: release } = Promise.withResolvers();
  await page.route('**/*', (route) => released.then(() => route.fallback()));
  for (const [form, label, text] of [
    ['Call to catalog in route add', 'Timeout', '3ms'],
    ['Capacity', 'Replicas', '4'],
  ]) {
    await type(field(form, label), text);
    await page.keyboard.press('Enter');
  }
  release();
  await player.settled();
  const expected = shopWith('gateway/add->catalog=[Timeout(3ms)]', 'gateway.instances=4');
  assert.deepEqual([await shownBy(page), fingerprint(await saved(page, '#s-save'))], [expected, expected]);
  assert.equal(await field('Call to catalog', 'Timeout').inputValue(), '');
  await player.end();
});

test('an Undo that waits still finds its change, and a value may return to that of the command', async () => {
  const own = await serve(...SHOP, '--set', 'model.Service.services.mail.workers=2');
  const player = await lecture(`${own.address}#t=1s`);
  const [{ page }, { choose, enter }] = [player, editorOf(player)];
  await player.touch('#l-edit');
  await choose('mail');
  for (const workers of ['5', '2']) await enter('Capacity', 'Workers', workers);
  for (const name of ['payments', 'catalog']) {
    await page.getByLabel('Service to call').selectOption(name);
    await player.touch('#s-editor button:text-is("Connect")');
  }
  assert.equal((await player.changes()).length, 3);
  await page.evaluate(() => {
    for (const button of document.querySelectorAll('[aria-label^="Undo: Connect"]')) button.click();
  });
  await player.settled();
  assert.deepEqual(await player.changes(), ['Set the workers of mail to 2']);
  await Promise.all([player.end(), own.stop()]);
});

test('pools, stores, topics and the calls within other steps have fields', async () => {
  const { player, page, enter, choose } = await editing('orders');
  const forms = () => page.locator('#s-editor fieldset').evaluateAll((all) => all.map((own) => own.ariaLabel));
  const callees = [
    'cart',
    'catalog',
    'redis/checkout',
    'payments',
    'postgres',
    'postgres in job relay',
    'events in job relay',
  ];
  assert.deepEqual(await forms(), ['Capacity', 'Pool connections', ...callees.map((to) => `Call to ${to}`)]);
  await enter('Pool connections', 'Timeout', '200ms');
  await choose('postgres');
  await enter('Store', 'Replicas', '5');
  await choose('events');
  await enter('Topic', 'Num partitions', '2');
  await enter('Call to mail', 'Timeout', '10ms');
  assert.deepEqual(await player.changes(), [
    'Set the timeout in pool connections of orders to 200ms',
    'Set the replicas of postgres to 5',
    'Set the num_partitions of events to 2',
    'Set the timeout from events to mail to 10ms',
  ]);
  const lines = ['orders.pools.connections.timeout=200ms', 'postgres.replicas=5', 'num_partitions=2'];
  assert.equal(await shownBy(page), shopWith(...lines, 'events->mail=[Timeout(10ms)]'));
  await player.end();
});

test('a changed file keeps its opening comment, but not what to look for', async () => {
  const file = join(folder, 'cafe.yaml');
  writeFileSync(
    file,
    '# My cafe.\n#\n# Look for: No queue.\nservices:\n  web: {workers: 4, work: 10ms}\nload: 5/s\nduration: 2s\n',
  );
  const own = await serve(file);
  const player = await lecture(own.address);
  await player.touch('#l-edit');
  await editorOf(player).choose('web');
  await editorOf(player).enter('Capacity', 'Workers', '1');
  assert.match(readFileSync(await saved(player.page, '#s-save'), 'utf8'), /^# My cafe\.\n(?!.*No queue)/s);
  await Promise.all([player.end(), own.stop()]);
});

test('a viewer builds a graph from nothing, adds a fault, and saves it as YAML', async () => {
  const { player, page, enter, choose } = await editing('users');
  await player.touch('button:text-is("New graph")');
  await page.getByLabel('New service').fill('db');
  await player.press('Enter');
  await enter('Call to db', 'Retries', '1');
  await choose('db');
  await enter('Capacity', 'Work', 'exponential 5ms');
  await enter('Capacity', 'Errors', '2%');
  await player.touch('#s-editor button:text-is("Close")');
  await player.seek('10s');
  await player.touch('[data-part="db"] [data-peer]');
  await player.touch('#l-edit');
  const file = await saved(page, '#s-save');
  assert.ok(file.endsWith('graph-edited.yaml'));
  assert.match(readFileSync(file, 'utf8'), /work: exponential 5ms.*db0.*Crash/s);
  assert.equal(fingerprint(file), await shownBy(page));
  await player.end();
});
