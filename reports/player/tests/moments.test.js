// What a person does with a moment: send it, read it on a telephone, tell it with the arrow keys alone.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { close, folder, openDebugger, report } from './page.js';

after(close);

test('a link opens where its sender stood', async () => {
  const address = report('raft/local-reads');
  const sender = await openDebugger(address);
  await sender.page.locator('#p-moments button.violation').click();
  await sender.press('Shift+ArrowLeft');
  await sender.press('4');
  const link = await sender.page.evaluate(() => location.href);
  const shown = async (player) => [await player.now(), await player.said(), await player.page.textContent('#p-details')];
  const sent = await shown(sender);
  assert.match(link, /#t=4\.\d+s&node=n3&line=\d+&view=debugger$/);
  const receiver = await openDebugger(link);
  assert.deepEqual(await shown(receiver), sent);
  await receiver.page.evaluate(() => { location.hash = '#t=4s&node=n4'; });
  await receiver.drawn();
  await receiver.drawn();
  assert.equal(await receiver.now(), '4.000 s');
  await sender.end();
  await receiver.end();
});

for (const [scenario, last] of [['raft/forgotten-vote', /elected leader in term 1/], ['raft/local-reads', /stale read/]]) {
  test(`${scenario} is told by the arrow key in less than a minute`, async () => {
    const player = await openDebugger(report(scenario));
    let steps = 0;
    while (!last.test(await player.said())) {
      await player.press('ArrowRight');
      steps += 1;
      assert.ok(steps <= 25, 'at two seconds a step');
    }
    assert.ok(steps >= 4, `${steps} steps tell no story`);
    await player.end();
  });
}

test('an address that asks for what is not there gets an answer', async () => {
  const player = await openDebugger(`${report('raft/forgotten-vote')}#t=99s&node=n77`);
  assert.match(await player.page.textContent('#p-wrong'), /the run ends at .*\n.*n77, but the run has no such node/);
  await player.end();
});

test('a message and an operation show their content', async () => {
  const moment = '#t=0.109s';
  const player = await openDebugger(`${report('raft/forgotten-vote')}${moment}`);
  const { page } = player;
  const heading = () => page.evaluate(() => document.querySelector('#p-details h2')?.textContent ?? '');
  await player.search(moment, async () => (await heading()).includes('→'));
  assert.match(await heading(), /→/);
  await player.end();
});

test('names with markup stay text', async () => {
  const file = join(folder, '<img src=x onerror=console.log(1)>.ron');
  writeFileSync(file, execFileSync(process.env.SQUALL, ['show', 'solo/restart']));
  const player = await openDebugger(report(file, '--set', 'about="<b id=bold>&amp;</b>"'));
  assert.match(await player.page.textContent('#p-name'), /<img src=x/);
  assert.equal(await player.page.locator('img, #bold').count(), 0);
  await player.end();
});

test('a run of more than 100,000 events is opened and stepped through', async () => {
  const player = await openDebugger(report('raft/healthy'));
  const line = () => player.page.evaluate(() => Number(/line=(\d+)/.exec(location.hash)?.[1]));
  await player.press('End');
  assert.match(await player.said(), /verdict: pass/);
  await player.press('Shift+ArrowLeft');
  const last = await line();
  assert.ok(last > 100_000, `the last event has line ${last}`);
  await player.press('Shift+ArrowLeft');
  assert.ok((await line()) < last);
  await player.press('Home');
  await player.press('ArrowRight');
  assert.match(await player.said(), /pre-candidate/);
  await player.end();
});

test('a word leaves only what mentions it', async () => {
  const player = await openDebugger(`${report('raft/local-reads')}#t=3.9s`);
  await player.page.fill('#p-word', 'x0');
  await player.page.locator('#p-word').blur();
  for (let i = 0; i < 5; i += 1) {
    await player.press('Shift+ArrowRight');
    const [said, hash] = [await player.said(), await player.page.evaluate(() => location.hash)];
    assert.match(said, /x0|AppendEntries/, `${hash}: ${said}`);
  }
  await player.end();
});

test('a telephone needs no scrolling sideways, in either theme', async () => {
  const address = report('raft/forgotten-vote');
  for (const colorScheme of ['light', 'dark']) {
    const player = await openDebugger(address, { viewport: { width: 390, height: 800 }, colorScheme });
    const wide = await player.page.evaluate(() => document.scrollingElement.scrollWidth);
    assert.ok(wide <= 390, `${wide} px`);
    await player.end();
  }
});

test('a condition leads to the event that makes it true, and space plays after a click', async () => {
  const player = await openDebugger(report('raft/leader-crash'));
  await player.page.fill('#p-word', 'term >= 2');
  await player.page.click('#p-event-next');
  await player.drawn();
  const terms = await player.page.locator('#p-states tr', { hasText: /^term/ }).locator('td').allTextContents();
  assert.deepEqual(terms.filter((term) => term === '2'), ['2'], String(terms));
  await player.page.locator('#p-moments button').first().click();
  await player.press(' ');
  assert.match(await player.page.textContent('#p-play'), /Pause/);
  await player.end();
});
