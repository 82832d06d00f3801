// @ts-check
// Servers of `squall play`, started from the binary under test.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';

/** @type {Set<import('node:child_process').ChildProcess>} */
const running = new Set();
process.on('exit', () => {
  for (const child of running) child.kill();
});

/**
 * Serves a scenario. Resolves to the page's `address`, and a function `stop` that ends the server.
 * @param {string} scenario
 * @param {string[]} options
 */
export async function serve(scenario, ...options) {
  const child = spawn(process.env.SQUALL ?? 'squall', ['play', scenario, '--serve', '--no-open', ...options]);
  running.add(child);
  let messages = '';
  child.stderr.on('data', (text) => {
    messages += text;
  });
  const closed = once(child, 'close').then(() => running.delete(child));
  const first = once(createInterface(child.stdout), 'line').then(([line]) => line);
  const address = await Promise.race([first, closed.then(() => '')]);
  if (!address.startsWith('http://')) throw new Error(`squall play ${scenario} did not serve:\n${messages}`);
  // A test that fails before `stop` must not hang.
  const handles = [child, .../** @type {import('node:net').Socket[]} */ ([child.stdout, child.stderr])];
  for (const handle of handles) handle.unref();
  return {
    address,
    async stop() {
      for (const handle of handles) handle.ref();
      child.kill();
      await closed;
    },
  };
}
