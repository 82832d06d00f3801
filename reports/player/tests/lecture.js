// Drives the lecture view as a viewer does: steps, captions and gestures, with a mouse or a finger.

import assert from 'node:assert/strict';
import { open } from './page.js';
import { serve } from './server.js';

/** Options of a browser context for the screens that the player is made for. */
export const SCREENS = {
  laptop: { viewport: { width: 1280, height: 800 } },
  projector: { viewport: { width: 1920, height: 1080 } },
  phone: { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true },
  lesson: { viewport: { width: 750, height: 560 } },
};

/** Opens an address, from `report` in page.js or `serve` in server.js, in the lecture view. */
export async function lecture(address, options = SCREENS.laptop) {
  return new Lecture(await open(address, options), options.hasTouch ?? false);
}

/** Returns a function that plays a scenario, or `[scenario, ...overrides]`, which must show unclipped in `view`. */
export const playingIn = (view) => async (scenario, play, screen) => {
  const [name, ...set] = [scenario].flat();
  const server = await serve(name, ...set.flatMap((line) => ['--set', line]));
  const player = await lecture(`${server.address}#t=0s`, screen);
  assert.equal(await player.scene(), view);
  await play(player);
  assert.deepEqual(await player.clipped(), []);
  await Promise.all([player.end(), server.stop()]);
};

class Lecture {
  constructor(opened, hasTouch) {
    this.page = opened.page;
    this.drawn = opened.drawn;
    /** Closes the page, and fails if it has logged an error. */
    this.end = opened.end;
    this.hasTouch = hasTouch;
  }

  caption = () => this.page.textContent('#l-said');
  now = () => this.page.textContent('#l-now');
  /** The name of the view that draws the picture, or `generic`. */
  scene = () => this.page.getAttribute('.l-shell', 'data-scene');
  /** The texts in the picture. */
  texts = () => this.page.locator('#l-picture text').allTextContents();
  changes = () => this.page.locator('#l-changes span').allTextContents();
  notice = async () => (await this.page.locator('.l-notice p').allTextContents()).join('');

  /** Waits until the engine has answered and the picture is drawn. */
  async settled() {
    await this.drawn();
    await this.page.waitForSelector('.l-shell[aria-busy="false"]', { timeout: 60_000 });
  }

  async press(key) {
    await this.page.keyboard.press(key);
    await this.settled();
  }

  /** Goes to a time such as `1.2s`, and keeps the rest of the address. */
  async seek(time) {
    await this.visit((await this.page.evaluate(() => location.hash)).replace(/^#t=[^&]*/, `#t=${time}`));
  }

  /** Follows a link within the page. */
  async visit(hash) {
    await this.page.evaluate((to) => {
      const changed = new Promise((done) => addEventListener('hashchange', done, { once: true }));
      const before = location.hash;
      location.hash = to;
      return location.hash === before || changed;
    }, hash);
    await this.settled();
  }

  /** Presses Next until `isWanted` holds for a caption or the run ends. Returns the captions on the way. */
  async walk(isWanted = () => false) {
    const captions = [await this.caption()];
    while (!isWanted(captions.at(-1))) {
      const state = await this.page.evaluate(async () => {
        const hash = location.hash;
        document.querySelector('#l-next').click();
        await new Promise(requestAnimationFrame);
        return { hasMoved: hash !== location.hash, caption: document.querySelector('#l-said').textContent };
      });
      if (!state.hasMoved) break;
      captions.push(state.caption);
    }
    return captions;
  }

  /** Steps to the next caption that matches a pattern, and returns it. */
  async stepTo(pattern) {
    const captions = await this.walk((caption) => pattern.test(caption));
    if (!pattern.test(captions.at(-1))) throw new Error(`no caption matches ${pattern}:\n${captions.join('\n')}`);
    return captions.at(-1);
  }

  /** Answers a puzzle's question, and requires that `moves` then turn it from unsolved to solved. */
  async solve(moves) {
    const state = () => this.page.getAttribute('#l-puzzle', 'data-solved');
    await this.touch('#l-prediction button');
    assert.equal(await state(), 'false');
    await moves(this);
    assert.equal(await state(), 'true', String(await this.changes()));
  }

  /** The centre of an element, in the coordinates of the window. */
  async centre(selector) {
    const target = this.page.locator(selector).first();
    await target.scrollIntoViewIfNeeded();
    const { x, y, width, height } = await target.boundingBox();
    return { x: x + width / 2, y: y + height / 2 };
  }

  /** Clicks or taps the centre of an element, such as `[data-peer="1"]` for the first node. */
  async touch(selector) {
    await this.touchAt(await this.centre(selector));
  }

  async touchAt({ x, y }) {
    await (this.hasTouch ? this.page.touchscreen.tap(x, y) : this.page.mouse.click(x, y));
    await this.settled();
  }

  /** Draws a line through points with the mouse or a finger. */
  async draw(points) {
    const [first, ...rest] = points;
    if (this.hasTouch) {
      const session = await this.page.context().newCDPSession(this.page);
      const send = (type, touchPoints) => session.send('Input.dispatchTouchEvent', { type, touchPoints });
      await send('touchStart', [first]);
      for (const point of rest) await send('touchMove', [point]);
      await send('touchEnd', []);
    } else {
      await this.page.mouse.move(first.x, first.y);
      await this.page.mouse.down();
      for (const { x, y } of rest) await this.page.mouse.move(x, y);
      await this.page.mouse.up();
    }
    await this.settled();
  }

  /** The texts and controls that stick out of the picture or the window. */
  clipped() {
    return this.page.evaluate(() => {
      const isOutside = (element, frame) => {
        const { left, right, top, bottom, width } = element.getBoundingClientRect();
        const beyond = Math.max(frame.left - left, right - frame.right, frame.top - top, bottom - frame.bottom);
        return width > 0 && beyond > 2;
      };
      const all = (selector) => [...document.querySelectorAll(selector)];
      const picture = document.querySelector('#l-picture').getBoundingClientRect();
      const scrolls = innerWidth < 600;
      const screen = { left: 0, top: -scrollY, right: innerWidth, bottom: scrolls ? Infinity : innerHeight };
      return [
        ...all('#l-picture :is(text, [data-peer])').filter((element) => isOutside(element, picture)),
        ...all(':is(.l-head, .l-bench, .l-playback) :is(button, select, p)').filter((own) => isOutside(own, screen)),
        ...all('.l-caption p').filter((element) => element.scrollHeight > element.clientHeight + 1),
      ].map((element) => element.textContent);
    });
  }
}
