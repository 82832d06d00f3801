// The engine in the page: runs changed by hand, scenarios edited, seeds judged.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { close, folder, openDebugger, report } from './page.js';

after(close);

/** The most bytes of a page, as a server sends it. */
const SIZE_MAX = 2_790_000;

/** Opens a page that can change its run. */
async function live(address, options) {
  const player = await openDebugger(address, options);
  const has = await player.page.locator('#engine').count();
  assert.equal(has, 1, 'the page has no engine; run cargo xtask engine, then compile Squall again');
  const { page } = player;
  const text = (id) => page.locator(`#p-${id}`).textContent();
  return {
    ...player,
    text,
    /** Clicks, and waits until the engine has answered. */
    async ask(target) {
      await (typeof target === 'string' ? page.locator(target) : target).click();
      await page.waitForSelector('#p-busy', { state: 'hidden', timeout: 60_000 });
      await player.drawn();
    },
    async type(text) {
      await page.locator('#p-text').fill(text);
    },
    print: async () => (await text('print')).replace('Fingerprint ', ''),
  };
}

/** The fingerprint of a run on the command line. */
function native(...words) {
  const output = execFileSync(process.env.SQUALL, ['run', ...words, '--json'], { stdio: ['ignore', 'pipe', 'ignore'], maxBuffer: 1e9 });
  return JSON.parse(output).fingerprint;
}

/** The same of a command that a page shows, as a shell reads it. */
function told(command) {
  const script = `squall() { "$SQUALL" "$@" --json; }; ${command}`;
  try {
    return JSON.parse(execFileSync('bash', ['-c', script], { stdio: ['ignore', 'pipe', 'ignore'], maxBuffer: 1e9 })).fingerprint;
  } catch (failed) {
    // A changed run may fail its checks.
    return JSON.parse(failed.stdout).fingerprint;
  }
}

test('an untouched run is the run of the command line', async () => {
  const player = await live(report('raft/leader-crash'));
  await player.page.click('#p-edit');
  await player.ask(player.page.getByRole('button', { name: 'Run', exact: true }));
  assert.equal(await player.print(), native('raft/leader-crash'));
  assert.equal(await player.page.locator('#p-made').isVisible(), false, 'nothing was changed');
  await player.end();
});

test('a click loses a message, and another delivers it again', async () => {
  const moment = '#t=0.109s';
  const player = await live(`${report('raft/forgotten-vote')}${moment}`);
  const { page } = player;
  const drop = page.getByRole('button', { name: 'Drop', exact: true });
  await player.search(moment, () => drop.count());
  assert.doesNotMatch(await player.text('details'), /, lost/);
  const instant = () => page.evaluate(() => /[#&]t=([^&]*)/.exec(location.hash)[1]);
  const before = await instant();
  await player.ask(drop);
  assert.match(await player.text('details'), /, lost/);
  assert.match(await player.text('lines'), /Drop\(from: "\w+", to: "\w+", kind: "[\w -]+", number: \d+\)/);
  assert.equal(await instant(), before, 'the page stays at its moment');
  assert.equal(await player.print(), told(await player.text('command')));
  await player.ask(page.getByRole('button', { name: /^Undo Drop/ }));
  assert.doesNotMatch(await player.text('details'), /, lost/);
  assert.equal(await player.print(), native('raft/forgotten-vote'));
  await player.end();
});

test('a server crashes at the cursor, and a link leads there', async () => {
  const player = await live(`${report('raft/leader-crash')}#t=5s&node=n1`);
  await player.ask(player.page.getByRole('button', { name: 'Crash', exact: true }));
  await player.ask(player.page.getByRole('button', { name: 'Clock fast', exact: true }));
  assert.equal(await player.page.locator('#p-lines li').count(), 2);
  const shown = async (own) => [await own.print(), await own.now(), await own.text('states'), await own.text('lines')];
  await player.page.evaluate(() => { location.hash = location.hash.replace('t=5s', 't=5.5s'); });
  await player.drawn();
  await player.drawn();
  assert.match(await player.text('states'), /n1 down/);
  assert.equal(await player.print(), told(await player.text('command')));
  const receiver = await live(await player.page.evaluate(() => location.href));
  await receiver.page.waitForFunction(() => document.getElementById('p-print').textContent !== '', null, { timeout: 60_000 });
  await receiver.drawn();
  assert.deepEqual(await shown(receiver), await shown(player));
  await receiver.end();
  await player.ask('#p-undo-all');
  assert.equal(await player.print(), native('raft/leader-crash'));
  assert.equal(await player.page.locator('#p-made').isVisible(), false);
  await player.end();
});

test('a server that is down starts again at a click', async () => {
  const player = await live(`${report('raft/leader-crash')}#t=5s&node=n1`);
  const button = (name) => player.page.getByRole('button', { name, exact: true });
  await player.ask(button('Crash'));
  assert.match(await player.text('states'), /n1 down/);
  assert.equal(await button('Crash').count(), 0, 'a server that is down cannot crash');
  await player.ask(button('Start'));
  assert.doesNotMatch(await player.text('states'), /n1 down/);
  assert.match(await player.text('lines'), /End\(fault: \d+, at: "5[.\d]*s"\)/);
  assert.equal(await player.print(), told(await player.text('command')));
  // Without the crash there is nothing to end.
  await player.ask(player.page.getByRole('button', { name: /^Undo \(id/ }));
  assert.equal(await player.print(), native('raft/leader-crash'));
  await player.end();
});

test('a follower times out at a click, and an earlier run comes back', async () => {
  const player = await live(`${report('raft/leader-crash')}#t=2s&node=n1`);
  const button = (name) => player.page.getByRole('button', { name, exact: true });
  await player.ask(button('Time out'));
  assert.match(await player.text('lines'), /^Timeout\(node: "n1", at: "2s"\)/);
  assert.match(await player.text('details'), /^×n1: pre-candidate/);
  const timedOut = await player.print();
  assert.equal(timedOut, told(await player.text('command')));
  await player.ask(player.page.getByRole('button', { name: /^Undo Timeout/ }));
  await player.ask(button('Slow'));
  assert.equal(await player.print(), told(await player.text('command')));
  await player.page.click('#p-earlier summary');
  await player.page.getByRole('button', { name: /Timeout\(node/ }).click();
  await player.page.waitForFunction((print) => document.getElementById('p-print').textContent.endsWith(print), timedOut, { timeout: 60_000 });
  await player.end();
});

test('a message on its way is delivered at once, and a link keeps it selected', async () => {
  const address = report('raft/forgotten-vote');
  const lines = execFileSync(process.env.SQUALL, ['replay', 'raft/forgotten-vote', '--json'], { stdio: ['ignore', 'pipe', 'ignore'] });
  const sent = String(lines).trim().split('\n').map((line) => JSON.parse(line)).find(({ what }) => what === 'send');
  const player = await live(`${address}#t=${sent.at + 1000}ns&message=${sent.id}`);
  await player.drawn();
  assert.match(await player.page.evaluate(() => location.hash), new RegExp(`message=${sent.id}`));
  await player.ask(player.page.getByRole('button', { name: 'Deliver now' }));
  assert.match(await player.text('details'), /arrived after 1(\.0+)? µs/);
  assert.equal(await player.print(), told(await player.text('command')));
  await player.end();
});

test('no fault is offered after all faults have healed', async () => {
  const player = await live(`${report('raft/minority-partition')}#t=15.5s&node=n0`);
  await player.drawn();
  assert.match(await player.text('details'), /inject faults only before 12\.000 s/);
  assert.equal(await player.page.getByRole('button', { name: 'Crash', exact: true }).count(), 0);
  await player.end();
});

test('a file is opened and runs', async () => {
  const player = await live(report('solo/restart'));
  const file = join(folder, 'mine.ron');
  writeFileSync(file, Buffer.from(`\ufeff${execFileSync(process.env.SQUALL, ['show', 'raft/first-election'])}`, 'utf16le'));
  await player.page.click('#p-edit');
  await player.page.setInputFiles('#p-file', file);
  await player.page.waitForFunction(() => document.getElementById('p-print').textContent !== '', null, { timeout: 60_000 });
  assert.equal(await player.print(), native(file));
  await player.end();
});

test('a file in another encoding is refused, and the text stays', async () => {
  const player = await live(report('solo/restart'));
  const file = join(folder, 'latin.ron');
  writeFileSync(file, Buffer.from('// caf\u00e9', 'latin1'));
  await player.page.click('#p-edit');
  const before = await player.page.inputValue('#p-text');
  await player.page.setInputFiles('#p-file', file);
  await player.page.getByText('latin.ron is not valid UTF-8; save it as UTF-8').waitFor();
  assert.equal(await player.page.inputValue('#p-text'), before);
  await player.end();
});

test('a server that crashes at an event is shown as down', async () => {
  const player = await live(`${report('raft/leader-crash')}#t=2.9s&node=n1`);
  await player.page.emulateMedia({ reducedMotion: 'reduce' });
  await player.press('ArrowRight');
  await player.ask(player.page.getByRole('button', { name: 'Crash', exact: true }));
  assert.match(await player.text('states'), /n1 down/);
  await player.end();
});

test('an address with an unknown scenario says so', async () => {
  const player = await live(`${report('raft/leader-crash')}#scenario=raft/nonsense&seed=7`);
  await player.page.waitForSelector('#p-wrong', { state: 'visible', timeout: 60_000 });
  assert.match(await player.text('wrong'), /raft\/nonsense/);
  await player.end();
});

test('a click sends a request to a server', async () => {
  const player = await live(`${report('raft/leader-crash')}#t=2s&node=n3`);
  await player.ask(player.page.getByRole('button', { name: 'Request', exact: true }));
  assert.match(await player.text('lines'), /^request at 2\S* n3/);
  assert.equal(await player.print(), told(await player.text('command')));
  assert.notEqual(await player.print(), native('raft/leader-crash'));
  await player.ask(player.page.getByRole('button', { name: /^Undo request/ }));
  assert.equal(await player.print(), native('raft/leader-crash'));
  await player.end();
});

test('an edited scenario runs, or says what is wrong', async () => {
  const player = await live(report('solo/restart'));
  const { page } = player;
  await page.click('#p-edit');
  const text = await page.locator('#p-text').inputValue();
  const run = page.getByRole('button', { name: 'Run', exact: true });
  await player.type(text.replace('cluster:', 'clutser:'));
  await player.ask(run);
  assert.match(await player.text('wrong'), /\^\^\^[^]*cluster/);
  assert.equal(await page.$eval('#p-text', (field) => field.value.slice(field.selectionStart, field.selectionEnd)), 'clutser');
  await player.type(text.replace(/nodes: \d+/, 'nodes: 2'));
  await player.ask(run);
  assert.equal(await page.locator('#p-wrong').isVisible(), false);
  assert.equal(await page.locator('#p-states thead button').count(), 2);
  await player.end();
});

test('a hundred seeds are judged, and one that failed is opened', async () => {
  const player = await live(report('raft/forgotten-vote'));
  const { page } = player;
  await page.click('#p-edit');
  await player.ask('#p-many');
  assert.match(await player.text('seeds'), /100 of 100 seeds: .*\d+ fail/);
  const failed = page.locator('#p-seeds button').last();
  const seed = (await failed.textContent()).replace('Seed ', '');
  await player.ask(failed);
  assert.match(await player.text('verdict'), /^fail/);
  assert.match(await player.text('name'), new RegExp(`seed ${seed}$`));
  assert.equal(await player.print(), native('raft/forgotten-vote', '--seed', seed));
  assert.match(await player.text('seeds'), /100 of 100/);
  await player.type((await page.locator('#p-text').inputValue()).replace('bug: Some(ForgetsVotes)', 'bug: None'));
  await player.ask(page.getByRole('button', { name: 'Run', exact: true }));
  assert.equal(await player.text('seeds'), '', 'those verdicts are of another text');
  await player.end();
});

test('a part of a long run that was not recorded is recorded in the page', async () => {
  const player = await live(`${report('raft/healthy')}#t=9s`);
  assert.match(await player.said(), /Events were recorded from 0\.000 s to 5\.\d+ s only/);
  await player.ask('#p-record');
  assert.equal(await player.now(), '9.000 s');
  assert.doesNotMatch(await player.said(), /only/);
  await player.press('Shift+ArrowRight');
  assert.match(await player.page.evaluate(() => location.hash), /t=9\.\d+s&line=\d+/);
  const receiver = await live(await player.page.evaluate(() => location.href));
  const said = await player.said();
  await receiver.page.waitForFunction((text) => document.getElementById('p-said').textContent === text, said, { timeout: 60_000 });
  await receiver.end();
  await player.end();
});

test('what to change next runs in the page', async () => {
  const player = await live(report('raft/minority-partition'));
  const link = player.page.getByRole('link', { name: 'Run here' }).first();
  await player.ask(link);
  await player.page.waitForFunction(() => document.getElementById('p-print').textContent !== '', null, { timeout: 60_000 });
  assert.equal(await player.print(), native('raft/minority-partition', '--set', 'model.Raft.check_quorum=false'));
  assert.match(await player.text('lines'), /--set model\.Raft\.check_quorum=false/);
  await player.end();
});

test('names with markup stay text in a changed run', async () => {
  const file = join(folder, '<img src=y onerror=console.log(2)>.ron');
  writeFileSync(file, execFileSync(process.env.SQUALL, ['show', 'solo/restart']));
  const player = await live(`${report(file, '--set', 'about="<b id=bold>&amp;</b>"')}#t=1s&node=n0`);
  await player.ask(player.page.getByRole('button', { name: 'Pause', exact: true }));
  assert.match(await player.text('command'), /<img src=y/);
  assert.equal(await player.page.locator('img, #bold').count(), 0);
  await player.end();
});

test('a page is small enough to be sent', () => {
  const page = readFileSync(fileURLToPath(report('solo/restart')));
  const size = gzipSync(page, { level: 9 }).length;
  assert.ok(size <= SIZE_MAX, `${size} bytes gzipped, ${SIZE_MAX} at most`);
});
