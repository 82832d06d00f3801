// Partitions in the picture and in the captions, and the steps of a request that goes astray.

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { lecture } from './lecture.js';
import { close } from './page.js';
import { serve } from './server.js';

let server;
let player;
before(async () => {
  server = await serve(fileURLToPath(new URL('captions/scenarios/redirect.ron', import.meta.url)));
  player = await lecture(server.address);
});
after(async () => {
  await player?.end().finally(close);
  await server?.stop();
});

/** Sides such as `n0 n1|n2`. */
const split = (sides, rest = '') =>
  `(when: At("1s"), fault: Partition(shape: Groups(${JSON.stringify(sides.split('|').map((side) => side.split(' ')))})), ${rest})`;

const show = (time, ...faults) =>
  player.visit(`#t=${time}${faults.map((own) => `&faults=${encodeURIComponent(own)}`).join('')}`);

const seats = () =>
  player.page.locator('.l-node').evaluateAll((all) => all.map((node) => node.parentNode.getAttribute('transform')));

/** Runs in the page. Groups the nodes by the connected area of one colour that they stand on. */
function regions() {
  const CELL = 8;
  const shapes = [...document.querySelectorAll('[data-side]')].map((shape) => [shape, getComputedStyle(shape)]);
  const colorAt = (x, y) => {
    const point = new DOMPoint(x * CELL, y * CELL);
    return shapes.findLast(([shape]) => shape.isPointInFill(point) || shape.isPointInStroke(point))?.[1].fill;
  };
  const owners = new Map();
  const areas = Map.groupBy(document.querySelectorAll('.l-node'), (node) => {
    const { e, f } = node.parentNode.transform.baseVal[0].matrix;
    const start = [e, f].map((own) => Math.round(own / CELL));
    const [color, open] = [colorAt(...start), [start]];
    for (const [x, y] of open) {
      if (!color || owners.has(`${x},${y}`) || colorAt(x, y) !== color) continue;
      owners.set(`${x},${y}`, node);
      open.push([x + 1, y], [x - 1, y], [x, y + 1], [x, y - 1]);
    }
    return owners.get(String(start));
  });
  return [...areas.values()].map((nodes) => nodes.map((node) => node.textContent).join(' ')).join('|');
}

test('each side of a partition is one area, and no node moves', async () => {
  await show('1.5s');
  const whole = await seats();
  for (const sides of ['n0 n1 n3|n2 n4', 'n0 n1|n2 n3 n4', 'n0 n2|n1 n3 n4', 'n0 n3|n1 n4|n2']) {
    await show('1.5s', split(sides));
    assert.equal(await player.page.evaluate(regions), sides);
    assert.deepEqual(await seats(), whole);
  }
  await show('1.5s', split('n0 n1|n2 n3 n4'), split('n0 n1 n2 n4|n3'));
  assert.equal(await player.page.evaluate(regions), 'n0 n1|n2 n4|n3');
});

test('a partition for clients too cuts their links', async () => {
  await show('1.5s', split('n0 n1|n2 n3 n4').replace(']])', ']]), clients: true'));
  assert.equal(await player.page.locator('.l-cut[data-link="-1 1"]').count(), 1);
});

test('a one-way partition shows its direction, and a click on a link heals it', async () => {
  for (const shape of ['Outbound', 'Inbound']) {
    await show('1.5s', `(id: 0, when: At("1s"), target: Nodes(["n0"]), fault: Partition(shape: ${shape}))`);
    // n0 is at the top, so its own messages go down.
    const goDown = await player.page.$$eval('[data-one-way]', (all) => all.map((arrow) => arrow.getCTM().b > 0));
    assert.deepEqual(goDown, Array(4).fill(shape === 'Outbound'));
  }
  await player.page.focus('[data-link="1 2"][aria-label="Heal the partition"]');
  await player.press('Enter');
  assert.equal(await player.page.locator('.l-cut').count(), 0);
});

test('a request to a node that takes none gets advice', async () => {
  await player.visit('#t=0s&scenario=log/unclean-election&requests=1s controller0 write');
  assert.match(
    await player.notice(),
    /^The link is not open.*\ncontroller0 takes no requests from clients; send it to \w+/,
  );
});

test('the end of one cut names its link, and tells what remains', async () => {
  const brief = split('n0|n1', 'duration: "1s"');
  await show('2s', brief, split('n0|n2'));
  assert.equal(await player.caption(), 'the link between n0 and n1 is mended');
  await player.seek('1s');
  assert.equal(await player.caption(), 'the link between n0 and n1 is cut; the link between n0 and n2 is cut');
  await show('2s', brief, split('n0|n1 n2 n3 n4').replace('1s', '1.5s'));
  assert.match(await player.caption(), /n0 and n1 is mended, but a partition still separates the two/);
});

test('the last step keeps the faults that nobody ended', async () => {
  await show('3s', split('n0 n1|n2 n3 n4'), '(when: At("2s"), target: Nodes(["n1"]), fault: Crash(KeepAll))');
  assert.match(await player.caption(), /^the run ends, verdict: \w+$/i);
  assert.equal(await player.page.evaluate(regions), 'n0 n1|n2 n3 n4');
  assert.equal(await player.page.locator('.l-node.l-down').count(), 1);
});

test('a redirect and a retry have steps', async () => {
  await show('0.73s');
  assert.match(await player.caption(), /n3 is not the leader, and tells c0 to ask another node/);
  await player.seek('0.76s');
  assert.match(await player.caption(), /After the redirect from n3, c0 sends “write x0 1” to n0/);
  await show('1.02s', split('c0|n3').replace('1s', '0.5s'));
  assert.match(await player.caption(), /After 320 ms without a result from n3, c0 sends “write x0 1” to n\d/);
});
