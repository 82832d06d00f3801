// The view of replicas and quorums: its table, its captions and its controls.

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { lecture, SCREENS } from './lecture.js';
import { close, report } from './page.js';
import { serve } from './server.js';

after(close);

/** The table's rows, each as its label and its cells. A cell in brackets is outdated; one with `*` is in the quorum. */
function table(player) {
  return player.page.locator('.q-copies, .q-round').evaluateAll((rows) =>
    rows.map((row) => {
      const cells = [...row.querySelectorAll('.q-chip')].map(({ classList, textContent }) => {
        const text = classList.contains('q-old') ? `(${textContent})` : textContent || '.';
        return classList.contains('q-counted') ? `${text}*` : text;
      });
      const label = [...row.querySelectorAll('.q-title, .q-detail')].map((text) => text.textContent);
      return [...label, cells.join(' ')].join(' | ');
    }),
  );
}

const shared = (player) => player.page.locator('.q-shared').allTextContents();

test('acknowledgements and replies are counted, and the quorums share a replica', async () => {
  const player = await lecture(report('lesson/quorum-overlap'), SCREENS.phone);
  assert.equal(await player.scene(), 'quorum');
  await player.stepTo(/write x0 = 2\. n0 has 1 of 2 acknowledgements, its own: the write must wait.*n2 will be lost/);
  assert.deepEqual(await table(player), [
    'copies of x0 | 2 of 3 outdated | 2 (1) (1)',
    'c0 writes 1 | 2 of 2 acks: done | ✓* ✓* ✓',
    'c0 writes 2 | 1 of 2 acks: waiting | ✓* . .',
  ]);
  await player.stepTo(/n0 has 2 of 2 acknowledgements: the write succeeds/);
  await player.stepTo(/n2 has 1 of 2 replies, its own: the read must wait/);
  assert.deepEqual(await shared(player), []);
  await player.stepTo(/n1 says 2 and n2 says 1: the read returns the newer value, x0 = 2\..*read repair/);
  assert.equal((await table(player)).at(-1), 'c1 reads 2 | 2 of 2 replies: done | . 2* 1*');
  assert.deepEqual(await shared(player), ['The write and the read share n1']);
  assert.deepEqual(await player.clipped(), []);
  await player.end();
});

test('the buttons for R and W remove a stale read only if R + W > N', async () => {
  const { address, stop } = await serve('lesson/quorum-stale-read');
  const player = await lecture(`${address}#t=2.9s`);
  const rule = () => player.page.textContent('.q-rule');
  assert.match(await rule(), /1 \+ 1 ≤ 3/);
  await player.touch('fieldset[aria-label="W"] button:text-is("2")');
  assert.match(await rule(), /1 \+ 2 ≤ 3/);
  assert.deepEqual((await table(player)).slice(-2), [
    'c0 writes 2 | 2 of 2 acks: done | ✓* ✓* .',
    'c1 reads 1 | 1 of 1 reply: done | 1*',
  ]);
  assert.deepEqual(await shared(player), ['The write and the read share no replica']);
  await player.touch('fieldset[aria-label="R"] button:text-is("2")');
  assert.match(await rule(), /2 \+ 2 > 3/);
  assert.match((await table(player)).at(-1), /^c1 reads 2/);
  // N cannot fall below R or W.
  assert.deepEqual(await player.page.locator('fieldset[aria-label="N"] button').allTextContents(), ['2', '3']);
  await player.end();
  await stop();
});

test('quorums that share no replica get a warning only if the read misses the write', async () => {
  const player = await lecture(report('lesson/cap-stale-read'));
  await player.stepTo(/c1 reads x0 = 1/);
  assert.deepEqual(await shared(player), ['The copy arrived in time for this read']);
  await player.stepTo(/n1 never heard of the write of 2/);
  assert.deepEqual(await shared(player), ['The write and the read share no replica']);
  await player.end();
});

test('captions explain a timeout, a write in progress, write-back and hints', async () => {
  const expected = [
    [['lesson/quorum-price'], /1 of 2 acknowledgements, its own: it gives up/, /cannot know whether its write/],
    [['lesson/quorum-inversion'], /heard only from n1 and n2, which did not have the latest write/],
    [['lesson/quorum-inversion', '--set', 'model.Quorum.reads=WriteBack'], /writes it back/, /c2 reads x0 = 2/],
    [['lesson/quorum-sloppy'], /n3 stores x0 = 2 as a hint/, /n1 and n2, which missed the write/, /Hinted handoff: n3/],
  ];
  for (const [scenario, ...patterns] of expected) {
    const player = await lecture(report(...scenario));
    for (const pattern of patterns) await player.stepTo(pattern);
    await player.end();
  }
});

test('a crash of two replicas without disks solves a puzzle, and the caption says why', async () => {
  const { address, stop } = await serve('puzzle/quorum-forgetful');
  const player = await lecture(address);
  await player.touch('#l-prediction button');
  for (const time of ['1s', '2s']) {
    await player.seek(time);
    for (const peer of [2, 3]) await player.touch(`[data-peer="${peer}"]`);
  }
  assert.match(await player.page.textContent('#l-answer'), /Goal reached/);
  await player.stepTo(/n1 acknowledged the write but no longer has it/);
  await player.end();
  await stop();
});

test('a long run follows the operations of its violation', async () => {
  const player = await lecture(report('quorum/partition-sloppy'));
  const captions = await player.walk((caption) => /which missed the write/.test(caption));
  assert.match(captions.at(-1), /which missed the write, so it returns the old value/);
  assert.ok(captions.length < 30, `${captions.length} steps`);
  assert.deepEqual(await shared(player), ['The write and the read share no replica']);
  assert.deepEqual(await player.clipped(), []);
  await player.end();
});

test('a chain shows a write on its way from the head to the tail', async () => {
  const script =
    'clients=[(count: 1, load: Script([(at: "2s", value: 7)]), workload: (operations: [(Write, 1)], keys: 1), retry: (timeout: "1s", attempts: 5))]';
  const options = [script, 'checks=[Available("100%")]', 'demonstrates=[]'].flatMap((line) => ['--set', line]);
  const player = await lecture(report('chain/healthy', ...options));
  await player.stepTo(/n0 now stores x0 = 7.* n1 and n2 do not have it yet/);
  assert.deepEqual(await table(player), ['copies of x0 | 2 of 3 outdated | 7 (nil) (nil)']);
  await player.stepTo(/n2 now stores x0 = 7/);
  assert.deepEqual(await table(player), ['copies of x0 | all the same | 7 7 7']);
  await player.end();
});

test('the rule of quorums speaks only of completed writes', async () => {
  for (const screen of [SCREENS.phone, SCREENS.lesson]) {
    const player = await lecture(`${report('lesson/cap-one-copy')}#t=0s&verdict=shown`, screen);
    assert.ok((await player.texts()).includes('every read shares a replica with every completed write'));
    assert.deepEqual(await player.clipped(), []);
    await player.end();
  }
});
