// Every family of models can be opened and stepped through, forwards and backwards.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { lecture } from './lecture.js';
import { close, folder, openDebugger, report } from './page.js';

after(close);

const FAMILIES = ['raft/forgotten-vote', 'quorum/siblings', 'crdt/cart', 'gossip/partition-heals', 'gossip/demers-table-1',
  'gossip/plumtree-repair', 'swim/crash-detection', 'service/retry-breaker', 'solo/restart', 'contention/backoff-full'];

for (const scenario of FAMILIES) {
  test(`${scenario} is stepped both ways`, async () => {
    const player = await openDebugger(report(scenario));
    const { page } = player;
    assert.ok((await page.locator('#p-moments button').count()) >= 3, 'three moments at least');
    assert.match(await page.textContent('#p-sentence'), /\w.*\.$/);
    await player.press('Home');
    const seen = [];
    for (let i = 0; i < 3; i += 1) {
      await player.press('ArrowRight');
      seen.push(`${await player.now()} ${await player.said()}`);
    }
    assert.equal(new Set(seen).size, 3, `each step is another: ${seen}`);
    await player.press('ArrowLeft');
    assert.equal(`${await player.now()} ${await player.said()}`, seen[1]);
    await player.press('Home');
    await player.press('Shift+ArrowRight');
    const event = [await page.evaluate(() => location.hash), await player.said()];
    await player.press('Shift+ArrowRight');
    assert.notEqual(await page.evaluate(() => location.hash), event[0]);
    await player.press('Shift+ArrowLeft');
    assert.deepEqual([await page.evaluate(() => location.hash), await player.said()], event);
    await player.press('1');
    assert.match(await page.textContent('#p-details h2'), /^[a-z]+0/);
    assert.ok((await page.locator('#p-states tbody tr').count()) > 0, 'nodes show something');
    await player.end();
  });
}

test('a redirect names the role that serves this kind of operation', async () => {
  for (const [operation, role] of [
    ['Read', 'tail'],
    ['Write', 'head'],
  ]) {
    const file = join(folder, `chain-${operation}.ron`);
    const client = `count: 1, routing: StickyFrom(1), load: Script([(at: "1s")]), workload: (operations: [(${operation}, 1)], keys: 1)`;
    const network = 'network: (link: (latency: Fixed("10ms")))';
    writeFileSync(file, `(model: Chain(), cluster: (nodes: 4), ${network}, clients: [(${client})], run: (duration: "2s"))`);
    const player = await lecture(`${report(file)}#t=1.011s`);
    assert.equal(await player.caption(), `n1 is not the ${role}, and tells c0 to ask another node`);
    await player.end();
  }
});
