// @ts-check
// Records the README's animation of the home page as a GIF: `node reports/player/tools/animation.js FILE`. `cargo xtask animation` runs it.
// The page's clock advances only between frames, so the result does not depend on the machine's speed.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import sharp from 'sharp';
import { close, open } from '../tests/page.js';
import { serve } from '../tests/server.js';

const VIEWPORT = { width: 1000, height: 640 };
const BYTES_MAX = 600_000;
/** The duration of a frame while something moves. */
const FRAME_MS = 160;
/** The player moves to the next step within this time. */
const TRAVEL_MS = 1120;
/** The most steps before the expected caption. */
const STEPS_MAX = 12;
const POINTER = `<svg xmlns="http://www.w3.org/2000/svg" width="26" height="36">
  <path d="M2 2V28L9 22L14 34L19 32L14 20H23Z" stroke="white" stroke-width="2"/></svg>`;

class Recorder {
  /** @param {import('playwright-core').Page} page */
  constructor(page) {
    this.page = page;
    /** @type {{ image: Buffer, durationMs: number }[]} */
    this.frames = [];
    /** @type {{ left: number, top: number } | null} A screenshot has no mouse pointer, so the recorder draws one. */
    this.pointer = null;
  }

  /** @param {number} durationMs */
  async frame(durationMs) {
    await this.page.clock.runFor(FRAME_MS);
    const overlays = this.pointer ? [{ input: Buffer.from(POINTER), ...this.pointer }] : [];
    const image = await sharp(await this.page.screenshot())
      .composite(overlays)
      .toBuffer();
    const last = this.frames.at(-1);
    if (last?.image.equals(image)) last.durationMs += durationMs;
    else this.frames.push({ image, durationMs });
  }

  /**
   * Presses Next until the caption matches `pattern`, and records the way to that step.
   * @param {RegExp} pattern
   */
  async stepTo(pattern, restMs = 800) {
    /** @type {(string | null)[]} */
    const captions = [];
    while (!pattern.test(captions.at(-1) ?? '')) {
      assert.ok(captions.length < STEPS_MAX, `no caption matches ${pattern}:\n${captions.join('\n')}`);
      await this.page.keyboard.press('ArrowRight');
      // The caption changes within three animation frames.
      await this.page.clock.runFor(50);
      captions.push(await this.page.textContent('#l-said'));
    }
    for (let time = 0; time < TRAVEL_MS; time += FRAME_MS) await this.frame(FRAME_MS);
    await this.frame(restMs);
  }

  /**
   * Moves the pointer to an element and clicks it. Waits until the page lists the change.
   * @param {string} selector
   */
  async click(selector) {
    const box = await this.page.locator(selector).first().boundingBox();
    assert.ok(box, `the picture has no ${selector}`);
    const [x, y] = [box.x + box.width / 2, box.y + box.height / 2];
    for (const distance of [160, 110, 70, 40, 15, 0]) {
      this.pointer = { left: Math.round(x + distance), top: Math.round(y + distance) };
      await this.frame(distance > 0 ? FRAME_MS : 500);
    }
    await this.page.mouse.click(x, y);
    await this.page.mouse.move(0, 0);
    await this.page.clock.resume();
    await this.page.waitForSelector('.l-shell[aria-busy="false"] #l-changes li');
    await this.pause();
    await this.frame(1800);
    this.pointer = null;
  }

  async pause() {
    await this.page.clock.pauseAt((await this.page.evaluate(() => Date.now())) + 10_000);
  }

  gif() {
    const images = this.frames.map(({ image }) => image);
    const delay = this.frames.map(({ durationMs }) => durationMs);
    return sharp(images, { join: { animated: true } })
      .gif({ delay, colours: 96, dither: 0, effort: 3, interFrameMaxError: 6 })
      .toBuffer();
  }
}

const [, , file] = process.argv;
assert.ok(file, 'usage: node reports/player/tools/animation.js FILE');
const server = await serve();
try {
  // With a moment in its address, the sandbox waits for the first key.
  const { page, end } = await open(`${server.address}#t=0s`, { viewport: VIEWPORT, reducedMotion: 'no-preference' });
  const recorder = new Recorder(page);
  await page.clock.install();
  await recorder.pause();
  await recorder.stepTo(/asks for votes/);
  await recorder.stepTo(/vote for/);
  await recorder.stepTo(/becomes leader/, 1500);
  await recorder.stepTo(/appends/);
  await recorder.stepTo(/store a copy/);
  await recorder.stepTo(/commits/, 1500);
  await recorder.click('[data-peer="1"]');
  await recorder.stepTo(/asks for votes/);
  await recorder.stepTo(/becomes leader/, 3000);
  await end();
  const gif = await recorder.gif();
  assert.ok(gif.length <= BYTES_MAX, `the animation has ${gif.length} bytes (limit: ${BYTES_MAX})`);
  writeFileSync(file, gif);
  console.log(`${file}: ${recorder.frames.length} frames, ${Math.round(gif.length / 1000)} kB`);
} finally {
  await close();
  await server.stop();
}
