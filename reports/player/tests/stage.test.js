// What the stage and the table beside it show at a moment.

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { close, openDebugger, report } from './page.js';

after(close);

/** The texts of a row of the table, by its heading. */
const row = (player, heading) => player.page.evaluate((text) => {
  const found = [...document.querySelectorAll('#p-states tr')].find((own) => own.cells[0].textContent.split(' ').at(-1) === text);
  return [...found.cells].slice(1).map((cell) => cell.textContent);
}, heading);

const marked = async (player) => {
  const stage = await player.page.getAttribute('#p-ring', 'aria-label');
  return stage.split('; ').filter((node) => /, marked$/.test(node)).map((node) => node.split(' ')[0]);
};

test('a typed time leads to the step that the page shows with it, and its node is marked', async () => {
  const player = await openDebugger(`${report('raft/minority-partition')}#t=5.162s`);
  assert.equal(await player.now(), '5.162 s');
  assert.match(await player.said(), /^n1 becomes leader/);
  assert.deepEqual(await marked(player), ['n1']);
  await player.end();
});

test('the table has every log at the entry that a violation names', async () => {
  const player = await openDebugger(report('raft/small-quorums'));
  await player.press('v');
  const [, index] = /the entry (\d+) that n4 committed/.exec(await player.said());
  const [leader, , behind, , committed] = await row(player, index);
  assert.match(leader, /^t2 /);
  assert.equal(behind, '', 'n2 has no such entry');
  assert.match(committed, /^t1 .* ✓$/);
  await player.end();
});

test('the table fits beside the stage', async () => {
  const address = report('raft/small-quorums');
  for (const [width, height] of [[1280, 800], [1280, 720], [1024, 768]]) {
    const player = await openDebugger(address, { viewport: { width, height } });
    await player.press('v');
    const hidden = await player.page.evaluate(() => {
      const side = document.querySelector('.p-side');
      return side.scrollHeight - side.clientHeight;
    });
    assert.equal(hidden, 0, `${hidden} px are hidden at ${width}x${height}`);
    await player.end();
  }
});

for (const nodes of [40, 41]) {
  test(`${nodes} nodes have a picture`, async () => {
    const player = await openDebugger(`${report('quorum/strict', '--set', `cluster.nodes=${nodes}`)}#t=1.5s`);
    const share = await player.page.evaluate(() => {
      const area = (element) => element.getBoundingClientRect().width * element.getBoundingClientRect().height;
      const drawn = [...document.querySelectorAll('#p-ring :is(.l-node circle, .l-client rect, .l-note)')];
      return drawn.reduce((sum, element) => sum + area(element), 0) / area(document.querySelector('#p-ring'));
    });
    assert.ok(share > 0.05, `${share} of the stage is drawn`);
    assert.equal(await player.page.locator('#p-ring .l-node').count(), nodes);
    await player.end();
  });
}
