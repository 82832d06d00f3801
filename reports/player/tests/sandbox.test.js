// The sandbox: time without an end, membership changes by a click, safety beside service, and a picture that stays still.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, test } from 'node:test';
import { lecture, SCREENS } from './lecture.js';
import { close } from './page.js';
import { serve } from './server.js';

const server = await serve('lesson/raft-sandbox', '--seed', '46');
after(() => Promise.all([close(), server.stop()]));

const node = (index) => `.l-node[data-peer="${index + 1}"]`;
const count = (player, selector) => player.page.locator(selector).count();
const standing = (player) => player.page.locator('#l-verdict, #l-service').allTextContents();
const row = (player, index) => player.page.locator(`[data-log="${index}"] .c-label`).allTextContents();
const outsiders = (player) => player.page.locator('.c-out').allTextContents();
const spares = (player) => player.page.locator('.l-node[data-state="not a member"]').allTextContents();
const open = (hash, screen) => lecture(`${server.address}#${hash}`, screen);

async function touch(player, ...selectors) {
  for (const selector of selectors) await player.touch(selector);
}

test('the first page has a title, one thing to try, and a regular ring of five servers', async () => {
  for (const screen of [SCREENS.laptop, SCREENS.phone]) {
    const player = await open('t=1.1s', screen);
    assert.deepEqual(await player.page.locator('#lecture h1, .l-welcome p').allTextContents(), [
      'Five Raft servers keep one log',
      'Try this: Click the leader to crash it. The others elect a new one.',
    ]);
    const [top, ...others] = await Promise.all([0, 1, 4, 2, 3].map((index) => player.centre(node(index))));
    for (const [right, left] of [others.slice(0, 2), others.slice(2)]) {
      assert.ok(Math.abs(right.y - left.y) < 1 && Math.abs(right.x + left.x - 2 * top.x) < 1, 'the ring is bent');
    }
    assert.deepEqual(await player.clipped(), []);
    await player.touch(node(0));
    await player.stepTo(/becomes leader in term 2/);
    await player.end();
  }
});

test('a caption names all followers that time out together', async () => {
  const player = await open('t=1.1s');
  await touch(player, '#l-timeout', '#l-followers');
  assert.match(await player.caption(), /n1, n2, n3 and n4 time out and ask for votes in term 2/);
  await player.end();
});

test('a write waits in a minority, and faults last for 90 minutes without changing the past', async () => {
  const player = await open('t=1.1s');
  await touch(player, '#l-partition', node(0), node(1), '#l-partition', '#l-write', node(0));
  await player.seek('3s');
  assert.deepEqual(await standing(player), ['1 request waits: 2 of 5 copies', '✓ Raft kept its promises']);
  assert.equal(await count(player, '[data-log] .c-fork'), 2);
  await player.touch(node(1));
  await player.seek('4s');
  const past = [await player.caption(), await player.texts()];

  await player.seek('16s');
  await player.page.waitForURL(/run\.duration/);
  await player.seek('4s');
  assert.deepEqual([await player.caption(), await player.texts()], past);

  await player.seek('5400s');
  assert.deepEqual([await player.now(), await player.notice()], ['5400.000 s', '']);
  assert.deepEqual([await count(player, '.l-wall'), await count(player, '.l-down')], [1, 1]);
  assert.deepEqual(await row(player, 1), ['no-op', 'x0=1', 'x0=2'], 'n1 crashed long before the recorded part');
  assert.equal((await player.changes()).length, 3);
  await player.press('a');
  await player.stepTo(/overwrites? the uncommitted entry 3 \(x0=2\)/);
  const run = JSON.parse(execFileSync(process.env.SQUALL, ['run', player.page.url(), '--json'], { stdio: 'pipe' }));
  assert.equal(await player.page.textContent('#p-print'), `Fingerprint ${run.fingerprint}`);
  await player.end();
});

test('playing and Next pass the end, also on request in another run', async () => {
  const player = await open('t=0.9s&scenario=lesson/raft-commit');
  await player.press('End');
  await touch(player, '#l-endless', '#l-next');
  assert.ok(Number.parseFloat(await player.now()) > 2, await player.now());
  assert.deepEqual([await count(player, '.l-down'), await player.changes()], [2, []]);
  await player.press('Home');
  assert.match(await player.caption(), /^Five servers get two writes/);

  await player.seek('2.5s');
  const { page } = player;
  const duration = /run\.duration%3D\d+/.exec(page.url())[0];
  await page.selectOption('#l-speed', { label: 'Real time' });
  await page.waitForURL((url) => !url.hash.includes(duration));
  assert.equal(await page.textContent('#l-play'), 'Pause');
  await player.end();
});

test('a click adds a server, and another removes the leader', async () => {
  const player = await open('t=1.1s', SCREENS.phone);
  assert.deepEqual([await spares(player), await count(player, '[data-log]')], [['n5', 'n6'], 5]);
  await touch(player, '[data-move="6"]', '[data-move="6"]', '[data-move="5"]');
  assert.deepEqual(await player.changes(), ['Add n5 to the cluster at 1.100 s']);
  await player.stepTo(/n5 gets the log/);
  assert.ok((await player.page.locator('.l-note').allTextContents()).includes('learner'));
  await player.stepTo(/4 of 6 copies: n0 commits entry 4/);
  await player.touch('[data-move="0"]');
  await player.stepTo(/n0 steps down, because its removal is committed/);
  await player.stepTo(/has 3 of 5 votes and becomes leader/);
  assert.deepEqual([await outsiders(player), await spares(player), await player.clipped()], [['n0'], ['n0', 'n6'], []]);
  await player.seek('1s');
  await player.touch('[data-move="6"]');
  assert.match(await player.notice(), /run in order/);
  await player.end();
});

test('clicks count while the engine works, and a caption counts the faults that it does not name', async () => {
  const player = await open('t=1.1s');
  let release;
  const clicked = new Promise((resolve) => {
    release = resolve;
  });
  await player.page.route(
    (url) => url.href.startsWith(server.address),
    (route) => clicked.then(() => route.fallback()),
  );
  const nodes = [0, 1, 2, 3, 4];
  for (const index of nodes) await player.page.click(node(index));
  release();
  await player.page.locator('.l-down').nth(4).waitFor();
  assert.deepEqual(
    await player.changes(),
    nodes.map((index) => `Crash n${index} at 1.100 s`),
  );
  await player.seek('2s');
  await player.press('a');
  assert.match(await player.caption(), /n3 starts again; 1 more fault ends$/);
  await player.end();
});

test('a failed request has its reason, and removed servers do not fill the steps', async () => {
  // Otherwise the removed servers depose one leader after another, and each election is a step.
  const player = await open('t=1.1s&set=model.Raft.leader_stickiness%3Dtrue');
  await touch(player, '#l-write', node(5));
  assert.match(await player.stepTo(/fails/), /the client gives up after the redirect$/);
  await touch(player, node(6), '#l-write', node(6));
  assert.match(await player.stepTo(/fails/), /n6 was down$/);
  await touch(player, '[data-move="1"]', '[data-move="2"]', '[data-move="0"]');
  await player.seek('8s');
  await player.touch('#l-next');
  assert.match(await player.page.textContent('.l-caption'), /^At [1-5]\./);
  await player.end();
});

test('no gesture moves the picture, a server or a client', async () => {
  for (const [scenario, screen] of [
    ['raft-sandbox', SCREENS.phone],
    ['raft-minority', SCREENS.laptop],
    ['quorum-overlap', SCREENS.lesson],
  ]) {
    const player = await open(`t=0.9s&scenario=lesson/${scenario}`, screen);
    const places = () =>
      player.page
        .locator('#l-picture, #l-next, .l-node, .l-client[data-peer="-1"]')
        .evaluateAll((all) =>
          all
            .map((own) => own.getBoundingClientRect())
            .map(({ x, y, width, height }) => [x + width / 2, y + height / 2]),
        );
    const before = (await places()).flat();
    for (const target of [node(1), '#l-write', node(0), '#l-read', node(2), '#l-timeout', node(2)]) {
      await player.touch(target);
      await player.page.evaluate(() => scrollTo(0, 0));
      const shifts = (await places()).flat().map((value, index) => Math.abs(value - before[index]));
      assert.ok(shifts.length === before.length && Math.max(...shifts) < 1, `${scenario}, ${target}: ${shifts}`);
    }
    assert.equal((await player.changes()).length, 4);
    await player.end();
  }
});

test('the grid shows all of figure 7, and a divergence far behind the end of the logs', async () => {
  const figure = await open('t=0.27s&scenario=lesson/raft-figure-7', SCREENS.phone);
  assert.equal((await row(figure, 6)).join(''), '11122233333');
  assert.equal(await count(figure, '[data-log] .c-fork'), 4);
  await figure.stepTo(/n6 overwrites the uncommitted entry 4/);
  await figure.press('End');
  assert.deepEqual([(await row(figure, 6)).join(''), await count(figure, '[data-log] .c-fork')], ['11144556668', 0]);
  await figure.end();

  const writes = Array.from({ length: 12 }, (_, index) => `&requests=${1100 + 10 * index}ms n3 write`);
  const long = await open(`t=1.39s&scenario=lesson/raft-minority${writes.join('')}`);
  const [old, current] = [await row(long, 0), await row(long, 3)];
  assert.deepEqual(
    [old, current[0], await count(long, '[data-log="3"] [data-index="13"].c-committed')],
    [['x0=1'], 'x0=2', 1],
  );
  await long.end();
});

test('a refused request is no violation of safety, and a lost write is one', async () => {
  for (const [scenario, expected] of [
    ['cap-refuse', ['✗ The check “available” fails', '✓ Safety holds']],
    ['raft-figure-8', ['No request waits', '✗ Raft broke a promise']],
  ]) {
    const player = await open(`t=0s&scenario=lesson/${scenario}&verdict=shown`);
    assert.deepEqual(await standing(player), expected);
    await player.end();
  }
});
