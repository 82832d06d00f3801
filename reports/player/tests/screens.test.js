// Every lesson and every kind of report, measured on a phone and on a laptop.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { LESSONS, loaded } from './course.js';
import { misfits, SMALL_SCREENS } from './fit.js';
import { close, folder, open } from './page.js';
import { serve } from './server.js';

const server = await serve();
after(() => Promise.all([close(), server.stop()]));

/** The most steps of one player that are measured. */
const STEPS_MAX = 40;
const TRACES = 'rate40-pool4.jsonl.gz';

function squall(command) {
  const { status, stderr } = spawnSync(process.env.SQUALL, command.split(' '), { cwd: folder });
  assert.ok(status < 2, String(stderr));
}

copyFileSync(new URL(`../../../tools/validation/traces/${TRACES}`, import.meta.url), join(folder, TRACES));
squall(`import ${TRACES} --out four.yaml`);

const REPORTS = [
  'run raft/local-reads',
  'run service/shop',
  'run gossip/lossy',
  'run tx/saga-compensates',
  'explore raft/local-reads --seeds 8',
  'explore lesson/gossip-rumor --seeds 8',
  'hunt raft/local-reads --runs 30',
  'compare raft/disruptive-server --vary pre_vote=true,false --metric leader_changes --seeds 12',
  'compare lesson/retry-storm --vary attempts=1,2,3 --seeds 6 --bad-days',
  'compare cap/raft cap/quorum --seeds 2',
  'sweep quorum/r1w1-stale --vary r=1,2,3 --vary w=1,2 --metric stale_share,latency_read_ms_p50 --seeds 2',
  'sweep solo/restart --vary clients[0].count=2..9 --vary loss=0%..5% --latin 9 --pareto p99,most:operations --seeds 2',
  'metastable lesson/retry-storm --seeds 1',
  'capacity lesson/retry-queue --require p99<1s --seeds 1',
  `validate four.yaml --against ${TRACES} --seeds 1`,
];

/** Steps through a player, and returns what does not fit at any step. */
async function stepThrough(frame) {
  const found = new Set();
  for (let step = 0, hasMoved = true; step < STEPS_MAX && hasMoved; step += 1) {
    for (const misfit of await misfits(frame)) found.add(misfit);
    hasMoved = await frame.evaluate(async () => {
      const { hash } = location;
      document.querySelector('#l-next')?.click();
      await new Promise(requestAnimationFrame);
      return hash !== location.hash;
    });
  }
  return [...found];
}

/** Whether the caption and Next fit the window together. */
async function showsCaptionWithNext(frame) {
  // The playground of histories has neither.
  if ((await frame.locator('#l-next').count()) === 0) return true;
  await frame.evaluate(() => document.querySelector('.l-caption').scrollIntoView());
  const [caption, next] = await Promise.all(['.l-caption', '#l-next'].map((own) => frame.locator(own).boundingBox()));
  return caption.y >= -1 && next.y + next.height <= frame.page().viewportSize().height;
}

async function measure(frame) {
  const isTogether = await showsCaptionWithNext(frame);
  return [...(isTogether ? [] : ['the caption is out of sight of Next']), ...(await stepThrough(frame))];
}

for (const [name, screen] of Object.entries(SMALL_SCREENS)) {
  for (const lesson of LESSONS) {
    test(`the lesson ${lesson} fits a ${name}`, async () => {
      const { page, end } = await open(`${server.address}lessons/${lesson}.html`, screen, 'h1');
      const found = await misfits(page);
      for (const element of await page.locator('iframe').all()) {
        const title = await element.getAttribute('title');
        found.push(...(await measure(await loaded(element))).map((misfit) => `${title}: ${misfit}`));
      }
      assert.deepEqual(found, []);
      await end();
    });
  }

  test(`the home page and a graph of services fit a ${name}`, async () => {
    for (const address of ['#t=0s', 'index.html?scenario=service/shop']) {
      const { page, end } = await open(server.address + address, screen);
      assert.deepEqual(await measure(page.mainFrame()), [], address);
      await end();
    }
  });
}

for (const [index, command] of REPORTS.entries()) {
  test(`the report of ${command} fits both screens`, async () => {
    squall(`${command} --out report-${index}`);
    for (const [name, screen] of Object.entries(SMALL_SCREENS)) {
      const hasPlayer = command.startsWith('run');
      const address = `${pathToFileURL(join(folder, `report-${index}/report.html`))}#t=0s&verdict=shown`;
      const { page, end } = await open(address, screen, hasPlayer ? undefined : 'h1');
      await page.locator('details').evaluateAll((all) => all.map((own) => own.toggleAttribute('open', true)));
      assert.deepEqual(await misfits(page), [], name);
      await end();
    }
  });
}
