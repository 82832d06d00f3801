// Performs each exercise of the lessons in its player. exercises/ lists them by some words of their text. An exercise
// uses the player below those words, or with `^` the one above them.

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { LESSONS, read } from './course.js';
import * as consensus from './exercises/consensus.js';
import * as stores from './exercises/stores.js';
import * as systems from './exercises/systems.js';
import { lecture } from './lecture.js';
import { close, open } from './page.js';
import { serve } from './server.js';

const EXERCISES = { ...consensus, ...stores, ...systems };
/** The beginning of an exercise, and the rest of its sentence. */
const BEGINNINGS = /\*\*Predict:|Try (it|a|the other)\b|(Press|Set) \*\*\w+\*\* (beside|to \d)/g;
/** The words that name an exercise stand at most this many characters from its beginning. */
const NEAR = 120;

const server = await serve();
after(() => Promise.all([close(), server.stop()]));

async function addressesIn(lesson) {
  const { page, end } = await open(`${server.address}lessons/${lesson}.html`, {}, 'h1');
  const addresses = await page.locator('iframe').evaluateAll((all) => all.map(({ src }) => src));
  await end();
  return addresses;
}

for (const lesson of LESSONS) {
  test(`each exercise of the lesson ${lesson} does what its text says`, async (t) => {
    const [text, addresses] = [read(`book/src/lessons/${lesson}.md`).replaceAll('\n', ' '), await addressesIn(lesson)];
    const positions = [];
    for (const [key, steps] of Object.entries(EXERCISES[lesson])) {
      const position = text.indexOf(key.replace('^', ''), positions.at(-1));
      assert.ok(position >= 0, `the lesson lacks “${key}”`);
      positions.push(position);
      const above = text.slice(0, position).split('```sh squall play').length - 1;
      await t.test(key, async () => {
        const player = await lecture(addresses[above - Number(key.startsWith('^'))]);
        await player.settled();
        for (const step of steps) await step(player);
        assert.equal(await player.notice(), '');
        await player.end();
      });
    }
    const isUntested = ({ index }) => !positions.some((position) => Math.abs(position - index) <= NEAR);
    const untested = [...text.matchAll(BEGINNINGS)]
      .filter(isUntested)
      .map(({ index }) => text.slice(index, index + NEAR));
    assert.deepEqual(untested, []);
  });
}
