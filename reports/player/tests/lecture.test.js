// The lecture view of a recorded run: steps, the debugger behind it, the verdict, and screens of every size.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { lecture, SCREENS } from './lecture.js';
import { close, folder, open, report } from './page.js';

after(close);

const once = (make) => {
  let made = null;
  return () => (made ??= make());
};
/** Has captions, and a stale read. */
const lesson = once(() => report('lesson/cap-stale-read'));
/** Has no captions, and violates an invariant. */
const invariant = once(() => report('raft/forgotten-vote'));

const VERDICT = /stale|fail|violat|election safety/i;
const visibleText = async (page) => (await page.innerText('body')).replace(/lesson\/\S+/, '');

test('keys, a remote and buttons step through the captions', async () => {
  const player = await lecture(lesson());
  const captions = await player.walk();
  assert.match(captions[0], /^Two servers/);
  for (const told of [/link between the servers is cut/, /The run ends/]) {
    assert.ok(
      captions.some((caption) => told.test(caption)),
      `${told} in ${captions.join('\n')}`,
    );
  }
  await player.press('Home');
  for (const [key, step] of [
    ['ArrowRight', 1],
    ['PageDown', 2],
    ['PageUp', 1],
    ['ArrowLeft', 0],
  ]) {
    await player.press(key);
    assert.equal(await player.caption(), captions[step], key);
  }
  await player.touch('#l-next');
  await player.touch('#l-next');
  await player.touch('#l-back');
  assert.equal(await player.caption(), captions[1]);
  await player.touch('.l-scrubber input');
  const [seconds] = (await player.now()).split(' ');
  assert.ok(seconds > 1.5, `the middle of the scrubber is at ${seconds} s`);
  await player.end();
});

test('the start and the result of each of a few operations are steps', async () => {
  const script =
    'Script([(at: "100ms", operation: Some(Write), value: Some(7)), (at: "200ms", operation: Some(Read))])';
  const client = `(count: 1, load: ${script}, workload: (operations: [(Read, 1), (Write, 1)], keys: 1), retry: (timeout: "1s", attempts: 1))`;
  const player = await lecture(
    report('solo/restart', '--set', `clients=[${client}]`, '--set', 'checks=[Linearizable]'),
  );
  const captions = (await player.walk()).join('\n');
  assert.match(captions, /c0 asks n0: “write x0 7”.*” succeeds.*c0 asks n0: “read x0”.*returns 7 from n0/s);
  await player.end();
});

test('slow motion moves between the steps until space stops it', async () => {
  const player = await lecture(lesson());
  await player.page.selectOption('#l-speed', { label: 'Slow motion' });
  await player.page.waitForFunction(() => Number.parseFloat(document.querySelector('#l-now').textContent) > 0);
  await player.press(' ');
  const stopped = await player.now();
  await player.drawn();
  assert.equal(await player.now(), stopped);
  assert.equal(await player.page.textContent('#l-play'), 'Play');
  assert.match(player.page.url(), /#t=\d\.\d{4,}s/);
  await player.end();
});

test('the debugger opens at the same moment, and a link with a selection leads into it', async () => {
  const player = await lecture(`${invariant()}#t=0.109s`);
  const { page } = player;
  const now = await player.now();
  assert.equal(await page.isVisible('#player'), false);
  assert.ok(
    (await player.texts()).some((text) => /^RequestVote/.test(text)),
    'messages have their paper’s name',
  );
  await page.click('#l-debugger');
  await player.drawn();
  assert.equal(await page.textContent('#p-now'), now);
  assert.match(page.url(), /view=debugger/);
  await page.click('#p-lecture');
  await player.settled();
  assert.equal(await player.now(), now);
  await page.click('#l-report');
  assert.ok(await page.evaluate(() => scrollY >= innerHeight - 1), 'the report is below');
  await player.end();

  const old = await open(`${invariant()}#t=0.109s&node=n3`);
  assert.equal(await old.now(), now);
  assert.match(await old.page.innerText('#p-details h2'), /^n3/);
  await old.end();
});

test('the debugger names a delivered message as its paper does', async () => {
  const player = await open(`${invariant()}#t=0.109s&view=debugger`);
  for (let left = 40; left > 0 && !/receives a RequestVote from/.test(await player.said()); left -= 1) {
    await player.press('Shift+ArrowRight');
  }
  assert.match(await player.said(), /^n\d receives a RequestVote from n\d/);
  await player.end();
});

test('a lesson keeps its verdict secret until asked, and then shows the witness', async () => {
  const player = await lecture(lesson());
  const { page } = player;
  assert.doesNotMatch((await player.walk()).join('\n'), VERDICT);
  assert.doesNotMatch(await visibleText(page), VERDICT);
  assert.equal(await page.locator('.l-scrubber [data-kind="violation"]').count(), 0);
  await player.touch('#l-verdict');
  assert.match(await page.innerText('#l-witness h2'), /stale read/);
  assert.ok((await player.caption()).endsWith(`Stale read: ${await page.textContent('.l-headline')}`));
  assert.ok(await page.isVisible('main'), 'the report appears');
  const [write, read] = ['write x0 2 → ok', 'read x0 → 1'].map((hasText) =>
    page.locator('.l-bars button', { hasText }),
  );
  const [first, second] = [await write.locator('i').boundingBox(), await read.locator('i').boundingBox()];
  assert.ok(first.x + first.width < second.x, 'the write ends before the read begins');
  await write.click();
  await player.settled();
  assert.equal(await player.now(), '1.200 s');
  await player.touch('#l-hide');
  assert.doesNotMatch(await visibleText(page), VERDICT);
  await player.end();
});

test('an address hides the verdict of any run, and an invariant has a witness too', async () => {
  const player = await lecture(`${invariant()}#verdict=hidden`);
  assert.doesNotMatch((await player.walk()).join('\n'), VERDICT);
  assert.doesNotMatch(await visibleText(player.page), VERDICT);
  await player.press('v');
  assert.match(await player.page.innerText('#l-witness'), /both elected leader in term 1.*How it came about.*restart/s);
  assert.match(player.page.url(), /verdict=shown/);
  await player.end();
});

for (const [name, screen] of Object.entries(SCREENS)) {
  test(`nothing is clipped on a ${name} screen`, async () => {
    const player = await lecture(`${lesson()}#t=2.65s${name === 'lesson' ? '&embed' : ''}`, screen);
    assert.deepEqual(await player.clipped(), []);
    const { width, height } = screen.viewport;
    const extent = () => player.page.evaluate(() => [document.body.scrollWidth, document.body.scrollHeight]);
    const [across, down] = await extent();
    // A phone scrolls to the tools.
    assert.deepEqual([across, down], [width, name === 'phone' ? down : height]);
    await player.touch('#l-verdict');
    assert.deepEqual(await player.clipped(), []);
    const witness = await player.page.locator('#l-witness').boundingBox();
    assert.ok(witness.x + witness.width <= width && witness.y + witness.height <= height);
    assert.equal((await extent())[1] > height, name !== 'lesson', 'only an embedded player has no report');
    await player.end();
  });
}

test('a model without a view shows each node’s state, and all its fields on request', async () => {
  const player = await lecture(`${report('lock/paused-client')}#t=2s`);
  assert.equal(await player.scene(), 'generic');
  assert.ok((await player.texts()).some((text) => /^holder: /.test(text)));
  assert.deepEqual(await player.clipped(), []);
  await player.touch('#l-inspect');
  await player.touch('[aria-label^="Inspect locks0"]');
  assert.match(await player.page.innerText('#l-inspector'), /^locks0.*holder/s);
  await player.press('Escape');
  assert.equal(await player.page.isVisible('#l-inspector'), false);
  await player.end();
});

test('a page without an engine says that it cannot run a link’s changes, or a gesture', async () => {
  const file = join(folder, 'without-engine.html');
  const html = readFileSync(fileURLToPath(invariant()), 'utf8');
  writeFileSync(file, html.replace(/<script[^>]* id="engine".*?<\/script>/s, ''));
  const changes = `&seed=1&changes=${encodeURIComponent('Timeout(node: "n0", at: "1ms")')}`;
  const player = await lecture(`${pathToFileURL(file)}#t=0.01s${changes}`);
  assert.match(await player.notice(), /link holds changes that this page cannot run.*unchanged run/);
  const kept = `#t=0.01s&scenario=raft%2Fforgotten-vote${changes.replace('(', '%28').replace(')', '%29')}`;
  assert.equal(new URL(player.page.url()).hash, kept);
  const command = await player.page.textContent('#l-command');
  assert.equal(command, `squall play '${kept}'`);
  const line = `${command.replace('squall', '"$SQUALL"')} --no-open --out played`;
  const { status, stderr } = spawnSync('sh', ['-c', line], { cwd: folder, encoding: 'utf8' });
  assert.equal(status, 0, stderr);
  await player.touch('.l-notice button:text("Close")');
  assert.equal(await player.notice(), '');
  await player.touch('[data-peer="1"]');
  assert.match(await player.notice(), /has no engine.*squall play/);
  await player.page.keyboard.press('d');
  assert.match(await player.page.innerText('#p-wrong'), /has no engine.*squall play '#.*Copy/s);
  await player.end();
});

test('an embedded player takes neither the focus nor the scrolling of its lesson', async () => {
  const file = join(folder, 'lesson.html');
  const frame = `<iframe width="750" height="560" src="${lesson()}#embed"></iframe>`;
  writeFileSync(file, `<body style="margin: 300px 0 2000px">${frame}</body>`);
  const { page, end } = await open(pathToFileURL(file).href, { reducedMotion: 'no-preference' }, 'iframe');
  const player = page.frameLocator('iframe');
  await player.locator('#l-picture').waitFor();
  assert.deepEqual(await page.evaluate(() => [scrollY, document.activeElement.tagName]), [0, 'BODY']);
  await page.mouse.move(300, 550);
  await page.mouse.wheel(0, 200);
  await page.waitForFunction(() => scrollY === 200);
  await player.locator('#l-next').click();
  await player.locator('#l-now', { hasNotText: '0.000 s' }).waitFor();
  await end();
});
