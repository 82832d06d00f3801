// The course, from the README's first command through each lesson and puzzle. The book and the library supply the cases.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { firstVisit, follow, goTo, LESSONS, loaded, namesIn, read, solvedIn } from './course.js';
import { SCREENS } from './lecture.js';
import { close, firefoxPath, folder, launchFirefox, open, without } from './page.js';
import { serve, serveFolder } from './server.js';

const shell = (line) => spawnSync('sh', ['-c', line.replace(/^squall/, '"$SQUALL"')], { encoding: 'utf8' });

const PUZZLES = namesIn('scenarios/library/puzzle/').map((name) => `puzzle/${name}`);

const [verb, ...options] = /^cargo run -- (.*)$/m.exec(read('README.md'))[1].split(' ');
assert.equal(verb, 'play');
const server = await serve(...options);
after(() => Promise.all([close(), server.stop()]));

/** Requires that a player shows the run of its command, and that it steps or that its puzzle can be solved. */
async function play(frame, command) {
  const name = /(?:play |scenario=)([\w-]+\/[\w-]+)/.exec(command.replaceAll('%2F', '/'))[1];
  // The playground of histories shows no run.
  if (/[#&]history\b/.test(command)) return frame.waitForSelector('[data-scene="history"]');
  assert.equal(await frame.textContent('.l-head h1'), name);
  if (PUZZLES.includes(name)) {
    assert.equal(await frame.getAttribute('#l-puzzle', 'data-solved'), 'false', name);
    const { link } = JSON.parse(shell(`squall run ${name} --solution --json`).stdout).puzzle;
    const solved = link.slice(link.indexOf('#'));
    await frame.evaluate((hash) => location.assign(hash), solved);
    await frame.waitForSelector('#l-puzzle[data-solved="true"]');
    assert.ok(!(await solvedIn(frame.page())).includes(name), "another student's link does not count");
    await frame.evaluate((hash) => location.assign(hash), solved.replace(/&prediction=[^&]*/, ''));
    await frame.locator('#l-prediction button').first().click();
    const hasVariants = (await frame.locator('#l-student').count()) > 0;
    const state = hasVariants ? '✓ Goal reached, as practice' : '✓ Solved';
    await frame.waitForSelector(`#l-answer:has-text("${state}")`);
    return assert.equal(await frame.locator('#l-hand-in').count(), hasVariants ? 0 : 1);
  }
  const before = await frame.evaluate(() => location.hash);
  for (let step = 0; step < 2; step += 1) await frame.dispatchEvent('#l-next', 'click');
  await frame.waitForFunction((hash) => location.hash !== hash, before);
}

test('a student goes through each lesson, solves each puzzle, and keeps the progress after a restart', async (t) => {
  const { page, end } = await open(server.address);
  const runs = [];
  page.on('response', (response) => {
    if (response.request().postData()?.startsWith('{"play"')) runs.push(response);
  });
  for (const lesson of LESSONS) {
    await t.test(lesson, async () => {
      await goTo(page, 'Lessons');
      runs.length = 0;
      await follow(page, `.c-lesson[href="lessons/${lesson}.html"]`);
      const commands = read(`book/src/lessons/${lesson}.md`).match(/^squall play .*/gm);
      assert.deepEqual(await page.locator('.c-player > code').allTextContents(), commands);
      for (const [index, command] of commands.entries()) {
        const frame = await loaded(page.locator('iframe').nth(index));
        if (/ --se/.test(command)) {
          const { about } = await runs.findLast((response) => response.frame() === frame).json();
          const { fingerprint } = JSON.parse(shell(`${command.replace('play', 'run')} --json`).stdout);
          assert.equal(about.fingerprint, fingerprint, command);
        }
        await play(frame, command);
      }
      await page.locator('.c-progress', { hasText: /^([3-9]) of \1 puzzles solved/ }).waitFor();
    });
  }
  const restarted = await serve();
  // `open` takes a request to another port for an error.
  page.removeAllListeners('request');
  await page.goto(`${restarted.address}puzzles.html`);
  assert.deepEqual(await solvedIn(page), PUZZLES.toSorted());
  page.once('dialog', (dialog) => dialog.accept());
  await page.getByText('Reset progress').click();
  await page.locator('.c-progress', { hasText: /^0 of/ }).waitFor();
  await Promise.all([end(), restarted.stop()]);
});

test('every link and image leads somewhere, and every page fits a phone', async () => {
  const { page, end } = await open(`${server.address}lessons.html`, SCREENS.phone, 'h1');
  // The other tests load the players.
  await page.route(/index\.html\?/, (route) => route.fulfill({ body: '' }));
  const library = JSON.parse(shell('squall list scenarios --json').stdout).items.map(({ name }) => name);
  const [links, anchors, dead] = [new Set([page.url()]), new Map(), []];
  for (const link of links) {
    const { pathname, search, searchParams, hash } = new URL(link);
    const path = pathname + search;
    if (searchParams.has('scenario')) {
      if (!library.includes(searchParams.get('scenario'))) dead.push(link);
      continue;
    }
    if (!anchors.has(path)) {
      assert.equal((await page.goto(link.split('#')[0])).status(), 200, link);
      const found = await page.evaluate(() => ({
        ids: [...document.querySelectorAll('[id]')].map(({ id }) => `#${id}`),
        links: [...document.querySelectorAll(':is(#c-bar, #course) a')]
          .filter((a) => a.origin === origin)
          .map((a) => a.href),
        broken: [...document.images].filter((image) => image.naturalWidth === 0).map(({ src }) => src),
        width: document.documentElement.scrollWidth,
      }));
      assert.equal(found.width, SCREENS.phone.viewport.width, link);
      anchors.set(path, found.ids);
      dead.push(...found.broken);
      for (const next of found.links) links.add(next);
    }
    if (hash && !anchors.get(path).includes(decodeURIComponent(hash))) dead.push(link);
  }
  assert.deepEqual(dead, []);
  assert.ok(anchors.size >= LESSONS.length + 5);
  await end();
});

test('the library finds a run by topic and words, and Back restores the search', async () => {
  const { page, end } = await open(`${server.address}library.html`, {}, 'h1');
  const names = () => page.locator('.c-runs code').allTextContents();
  assert.deepEqual([await names(), await page.locator('.c-topics h2 a').first().textContent()], [[], 'Consensus']);
  await follow(page, '.c-topics a:has-text("Failure detectors")');
  assert.equal(await page.textContent(':target'), 'Failure detectors');
  assert.ok((await names()).includes('gossip/lossy'));
  assert.ok(!(await names()).includes('gossip/million'), 'the player cannot show that many nodes');
  await page.getByRole('button', { name: 'All topics' }).click();
  await page.getByRole('searchbox').fill('vector clock');
  assert.ok((await names()).includes('lesson/time-messages'), 'the headings of a lesson find its runs');
  await page.getByRole('searchbox').fill('FIGURE 8 raft');
  assert.ok((await names()).includes('raft/figure-8-bug'));
  await page.getByRole('button', { name: 'Teaching' }).click();
  const found = await names();
  assert.ok(!found.includes('raft/figure-8-bug') && !found.includes('lesson/cap-refuse'), found.join());
  await follow(page, '.c-runs [href$="lesson/raft-figure-8"]');
  assert.equal(await page.textContent('.l-head h1'), 'lesson/raft-figure-8');
  await page.goBack();
  assert.deepEqual(await names(), found);
  await page.goto(`${server.address}index.html?scenario=<b>x</b>`);
  assert.match(await page.textContent('#c-start[role="alert"]'), /no scenario "<b>x<\/b>"/);
  await end();
});

test('a lesson steps by key and defines a term in place, and the glossary finds it', async () => {
  const { page, end } = await open(`${server.address}lessons/raft.html`, {}, 'h1');
  const frame = await loaded(page.locator('iframe').first());
  assert.match(await frame.getByText('Full page').getAttribute('href'), /^(?!.*embed).*verdict=hidden/);
  const before = await frame.textContent('#l-said');
  await page.keyboard.press('ArrowRight');
  await frame.waitForFunction((text) => document.querySelector('#l-said').textContent !== text, before);
  await page.locator('.c-term[href$="#heartbeat"]').first().click();
  assert.equal(await page.textContent('#c-definition h3'), 'heartbeat');
  await follow(page, '#c-definition > a');
  assert.equal(await page.textContent(':target'), 'heartbeat');
  await page.getByRole('searchbox').fill('split vote');
  assert.equal(await page.locator('h3').first().textContent(), 'split vote');
  await end();
});

test('a lesson loads its players as they come near, and a puzzle fits its frame on a phone', async () => {
  const { page, end } = await open(`${server.address}lessons/raft.html`, SCREENS.phone, 'h1');
  const puzzle = page.locator('iframe[title*="puzzle/"]').last();
  assert.equal(await puzzle.evaluate((own) => own.contentWindow.location.href), 'about:blank');
  const frame = await loaded(puzzle);
  await frame.waitForFunction(() => document.documentElement.scrollHeight <= innerHeight + 1);
  await end();
});

test('the static site is small, and works below any path of a web server', async (t) => {
  const site = join(folder, 'site');
  const { status, stderr } = shell(`squall play --site '${site}'`);
  if (stderr.includes("requires the page's engine")) return without(t, 'engine', stderr);
  assert.equal(status, 0, stderr);
  const bytes = readdirSync(site, { recursive: true }).reduce((sum, file) => sum + statSync(join(site, file)).size, 0);
  assert.ok(bytes < 5_000_000, `${bytes} bytes`);
  const { address, stop } = await serveFolder(site);
  const { page, end } = await open(address);
  await firstVisit(page);
  // A site on another machine has no cookie.
  await page.context().clearCookies();
  await page.reload();
  assert.deepEqual(await solvedIn(page), ['puzzle/cap-old-value']);
  await end();
  stop();
});

test('Firefox shows the sandbox and a lesson, and keeps a solved puzzle after a restart', async (t) => {
  if (!firefoxPath()) return without(t, 'firefox-esr', 'Firefox is not installed');
  const browser = await launchFirefox();
  const restarted = await serve();
  t.after(() => Promise.all([browser.close(), restarted.stop()]));
  const page = await browser.newPage(SCREENS.laptop);
  const errors = [];
  page.on('pageerror', (error) => errors.push(String(error)));
  page.setDefaultTimeout(90_000);
  // With a moment in its address, the sandbox stands still, so no message flies under the click.
  await page.goto(`${server.address}#t=0s`);
  await firstVisit(page);
  await page.goto(`${restarted.address}puzzles.html`);
  assert.deepEqual([await solvedIn(page), errors], [['puzzle/cap-old-value'], []]);
});
