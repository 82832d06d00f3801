// A browser, and pages written by the squall binary under test.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { accessSync, constants, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { chromium, firefox } from 'playwright-core';
import { useBundle } from './bundle.js';

const BROWSERS = ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome'];

/** The path of the first of these programs that is installed, or null. */
export function installed(names) {
  for (const name of names) {
    for (const folder of (process.env.PATH ?? '').split(delimiter)) {
      try {
        accessSync(join(folder, name), constants.X_OK);
        return join(folder, name);
      } catch {
        // The next place.
      }
    }
  }
  return null;
}

const browserPath = () => installed(BROWSERS) ?? assert.fail(`no Chromium on the path; install one of ${BROWSERS.join(', ')}`);

/** Skips a test for lack of a tool, unless the gate provides that tool; see tests/common/skip.rs. */
export function without(test, tool, reason) {
  assert.ok(!process.env.SQUALL_TEST_TOOLS?.split(' ').includes(tool), `SQUALL_TEST_TOOLS names ${tool}, so this test must not skip: ${reason}`);
  test.skip(reason);
}

export const folder = mkdtempSync(join(tmpdir(), 'squall-player-'));
process.on('exit', () => rmSync(folder, { recursive: true, force: true }));

/** Where Firefox saves files. */
export const DOWNLOADS = mkdtempSync(join(folder, 'downloads-'));

let browser = null;
export const firefoxPath = () => installed(['firefox-esr', 'firefox']);
// This channel drives an ordinary Firefox, over WebDriver BiDi. From 1.65 on, Playwright sends a command that Firefox
// ESR 153 lacks, so package.json has an earlier version.
export const launchFirefox = () => firefox.launch({ channel: 'moz-firefox', executablePath: firefoxPath(), downloadsPath: DOWNLOADS, firefoxUserPrefs: { 'ui.prefersReducedMotion': 1 } });
/** `SQUALL_BROWSER=firefox` runs a file's tests in Firefox. */
export const IS_FIREFOX = process.env.SQUALL_BROWSER === 'firefox';
export const launch = async () => (browser ??= await (IS_FIREFOX ? launchFirefox() : chromium.launch({ executablePath: browserPath() })));
export const close = async () => browser?.close();

/** Runs a scenario and answers its page's address. */
export function report(scenario, ...options) {
  const out = join(folder, `${scenario.replaceAll(/[^a-z0-9]/gi, '-')}-${options.length}`);
  execFileSync(process.env.SQUALL, ['run', scenario, '--out', out, ...options], { stdio: ['ignore', 'ignore', 'ignore'] });
  return pathToFileURL(join(out, 'report.html')).href;
}

/** Opens a page in the debugger. */
export const openDebugger = (address, options) => open(`${address}${address.includes('#') ? '&' : '#'}view=debugger`, options);

/** Opens a page. What it says on the console, and whatever it asks of another site, is an error. */
export async function open(address, options = {}, ready = 'html[data-player="ready"]') {
  const context = await (await launch()).newContext({ viewport: { width: 1280, height: 800 }, reducedMotion: 'reduce', ...options });
  // A busy machine is no failure.
  context.setDefaultTimeout(90_000);
  const page = await context.newPage();
  if (process.env.SQUALL_BUNDLE) await useBundle(context, process.env.SQUALL_BUNDLE);
  const trouble = [];
  page.on('console', (message) => trouble.push(message.text()));
  page.on('pageerror', (error) => trouble.push(String(error)));
  page.on('request', (request) => {
    const isOwn = request.url().startsWith(`${new URL(address).origin}/`);
    if (!isOwn && !/^(file|blob|data):/.test(request.url())) trouble.push(`asks for ${request.url()}`);
  });
  const broken = page.waitForEvent('pageerror', { timeout: 0 }).then((error) => { throw error; });
  broken.catch(() => {});
  await page.goto(address);
  await Promise.race([page.waitForSelector(ready, { timeout: 60_000 }), broken]);
  return {
    page,
    now: () => page.textContent('#p-now'),
    said: () => page.textContent('#p-said'),
    /** Waits until what a key or a click changed is drawn. */
    drawn: () => page.evaluate(() => new Promise((done) => { requestAnimationFrame(() => requestAnimationFrame(done)); })),
    /** Clicks through the space-time diagram of this moment from left to right until something is found. */
    async search(moment, isFound) {
      const now = await this.now();
      for (let share = 0.3; share < 1 && !(await isFound()); share += 0.01) {
        // A click beside everything goes to its instant, where the diagram shows others.
        await page.evaluate((hash) => { location.hash = hash; }, moment);
        await page.waitForFunction((text) => document.querySelector('#p-now').textContent === text, now);
        await this.drawn();
        const box = await page.locator('#p-spacetime').boundingBox();
        await page.mouse.click(box.x + box.width * share, box.y + box.height * 0.55);
        await this.drawn();
      }
    },
    async press(key) {
      await page.keyboard.press(key);
      await this.drawn();
    },
    async end() {
      assert.deepEqual(trouble, []);
      await context.close();
    },
  };
}
