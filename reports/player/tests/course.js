// Moves through the course's pages as a student does.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';

const ROOT = new URL('../../../', import.meta.url);
export const read = (path) => readFileSync(new URL(path, ROOT), 'utf8');
export const namesIn = (path) => readdirSync(new URL(path, ROOT)).map((file) => file.replace(/\.\w+$/, ''));
export const LESSONS = namesIn('book/src/lessons/');

const READY = 'html[data-player="ready"] .l-shell[aria-busy="false"]';

export async function follow(page, selector) {
  const url = await page
    .locator(selector)
    .first()
    .evaluate((link) => link.href);
  await page.locator(selector).first().click();
  await page.waitForURL(({ href }) => href.split('#')[0] === url.split('#')[0]);
}

export const goTo = (page, section) => follow(page, `#c-bar a:text-is("${section}")`);
export const solvedIn = (page) =>
  page.locator('[data-puzzle][data-solved="true"]').evaluateAll((all) => all.map((own) => own.dataset.puzzle).sort());

/** Scrolls to an embedded player, and returns its frame when it shows its run. */
export async function loaded(element) {
  await element.evaluate((own) => own.scrollIntoView());
  await element.contentFrame().locator(`${READY}, #c-start[role="alert"]`).waitFor();
  const frame = await (await element.elementHandle()).contentFrame();
  assert.deepEqual(await frame.locator('#c-start, .l-alert').allTextContents(), [], frame.url());
  return frame;
}

/** Crashes a server at home, then solves a lesson's puzzle by clicks. Ends on the page of the puzzles. */
export async function firstVisit(page) {
  await page.waitForSelector(READY);
  await page.locator('#l-picture [data-peer="1"]').first().click();
  await page.locator('#l-changes', { hasText: 'Crash n0' }).waitFor();
  await goTo(page, 'Lessons');
  await follow(page, '.c-lesson');
  const frame = await loaded(page.locator('iframe[title$="puzzle/cap-old-value"]'));
  await frame.locator('#l-prediction button').first().click();
  await frame.waitForFunction(() => location.hash.includes('prediction='));
  assert.deepEqual(await solvedIn(page), []);
  await frame
    .locator('[data-link="1 2"]')
    .first()
    .evaluate((link) => link.focus());
  await page.keyboard.press('Enter');
  await page.waitForSelector('[data-puzzle][data-solved="true"]');
  await goTo(page, 'Puzzles');
  assert.deepEqual(await solvedIn(page), ['puzzle/cap-old-value']);
}
