// The steps of an exercise. Each takes the player of a lesson, and does what a student does or checks what they see.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';

/** The captions from this moment on, each after its time, as in `0.375 s n0 has 3 of 5 votes`. */
const captionsOf = ({ page }) =>
  page.evaluate(async () => {
    const all = [];
    for (let hash = null; hash !== location.hash && all.length < 200;) {
      all.push(['#l-now', '#l-said'].map((own) => document.querySelector(own).textContent).join(' '));
      hash = location.hash;
      document.querySelector('#l-next').click();
      await new Promise(requestAnimationFrame);
    }
    return all.join('\n').replaceAll('\u00a0', ' ');
  });

async function wholeRun(player) {
  await player.seek('0s');
  return captionsOf(player);
}

/** The run's captions have these texts, in this order. `…` stands for any words within a caption. */
export const says =
  (...texts) =>
  async (player) => {
    const parts = texts.map((text) => text.split('…').map(RegExp.escape).join('[^\\n]*'));
    const captions = await wholeRun(player);
    assert.ok(new RegExp(parts.join('.*'), 's').test(captions), `${texts.join(' | ')}\nis not in:\n${captions}`);
  };

export const neverSays = (pattern) => async (player) => assert.doesNotMatch(await wholeRun(player), pattern);

export const at = (time) => (player) => player.seek(time);

/** Presses Next until a caption matches. */
export const until = (pattern) => (player) => player.stepTo(pattern);

export const click = (selector) => (player) => player.touch(selector);

/** Clicks the node whose move has this name at its end, as `Crash n0` has. */
export const node = (name) => click(`#l-picture [data-peer][aria-label*=" ${name}"]`);

export const tool = (label) => click(`.l-tools button:text-is("${label}")`);

export const set = (label, value) => click(`.l-settings [aria-label="${label}"] button:text-is("${value}")`);

export const undo = click('#l-changes button >> nth=-1');

/** Presses a part of the picture with the keyboard, because others may lie on it. */
export const press = (selector) => async (player) => {
  await player.page.locator(`#l-picture ${selector}`).first().focus();
  await player.press('Enter');
};

export const shows = (selector, pattern) => async (player) =>
  assert.match((await player.page.locator(selector).allTextContents()).join('\n'), pattern);

export const has = (selector) => async (player) => assert.ok(await player.page.locator(selector).count(), selector);

/** Reveals the verdict. */
export const verdict = (pattern) => async (player) => {
  if ((await player.page.textContent('#l-verdict')) === 'Show verdict') await player.press('v');
  await shows('.l-standing', pattern)(player);
};

/** The number of different messages that the steps show. */
export const messages = (count) => async (player) => {
  await player.seek('0s');
  const seen = new Set();
  for (let before = null; before !== player.page.url();) {
    before = player.page.url();
    for (const own of await player.page.$$eval('[data-flight]', (all) => all.map(({ dataset }) => dataset.flight)))
      seen.add(own);
    await player.press('ArrowRight');
  }
  assert.equal(seen.size, count);
};

/** A metric of the page's run, which the page itself does not show. */
export const metric = (name, value) => async (player) => {
  const { search, hash } = new URL(player.page.url());
  const link = `${hash.replace('&embed', '')}&${search.slice(1)}`;
  const { stdout } = spawnSync(process.env.SQUALL, ['run', link, '--json'], { encoding: 'utf8' });
  assert.equal(JSON.parse(stdout).metrics?.[name], value, stdout);
};

/** Opens the player's scenario with overrides for which it has no buttons. */
export const override =
  (...lines) =>
  (player) =>
    player.visit(`#t=0s${lines.map((line) => `&set=${encodeURIComponent(line)}`).join('')}&embed`);

/** Reveals the verdict, and opens its reasons. */
export const fails = (check) => async (player) => {
  await player.touch('#l-verdict');
  await shows('#l-witness', check)(player);
};

/** The verdicts of the playground's four models. */
export const models = (expected) => async (player) => {
  await player.touch('[data-model="linearizable"]');
  assert.equal(
    await player.page.$$eval('[data-model]', (all) => all.map(({ dataset }) => dataset.holds).join(' ')),
    expected,
  );
};

/** Drags a bar of the playground by ticks of time and by lines. */
export const drag = (bar, ticks, lines) => async (player) => {
  const [{ width, height }, { x, y }] = [
    await player.page.locator('.h-track').boundingBox(),
    await player.centre(`[data-bar="${bar}"]`),
  ];
  await player.draw(
    [0, 0.5, 1].map((part) => ({ x: x + (part * ticks * width) / 30, y: y + (part * lines * height) / 4 })),
  );
};

export const back = async (player) => {
  await player.page.goBack();
  await player.settled();
};
