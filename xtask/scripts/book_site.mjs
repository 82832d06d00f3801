// Reads the built book in a browser. `cargo xtask book-site` runs it.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { extname, join } from 'node:path';

const [, , root] = process.argv;
const { close, open } = await import(join(root, 'player/tests/page.js'));
const squall = (...words) => execFileSync(process.env.SQUALL, words, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] });

const TYPES = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css', '.svg': 'image/svg+xml' };
const server = createServer(async (request, response) => {
  const path = decodeURIComponent(new URL(request.url, 'http://site').pathname);
  try {
    const content = await readFile(join(root, 'book/book', path));
    response.writeHead(200, { 'content-type': TYPES[extname(path)] ?? 'application/octet-stream' }).end(content);
  } catch {
    response.writeHead(404).end();
  }
});
await new Promise((done) => server.listen(0, '127.0.0.1', done));
const site = `http://127.0.0.1:${server.address().port}`;

const text = (page, id) => page.locator(`#p-${id}`).textContent();
const ran = (page) => page.waitForFunction(() => document.getElementById('p-print').textContent !== '', null, { timeout: 120_000 });

// Every chapter opens, and those with commands offer to run them.
let commands = 0;
for (const chapter of (await readFile(join(root, 'book/src/SUMMARY.md'), 'utf8')).matchAll(/\]\((?:\.\/)?([\w-]+)\.md\)/g)) {
  const chapterPage = await open(`${site}/${chapter[1]}.html`, {}, 'main h1');
  commands += await chapterPage.page.locator('.squall-play').count();
  await chapterPage.end();
}
assert.ok(commands > 10, `${commands} commands`);

// A command in a chapter runs there.
const chapter = await open(`${site}/first-steps.html`, {}, 'main h1');
await chapter.page.locator('.squall-play summary').first().click();
const frame = chapter.page.frameLocator('.squall-play iframe').first();
await frame.locator('#p-moments button').first().waitFor({ timeout: 60_000 });
await frame.locator('#p-next').click();
assert.match(await frame.locator('#p-said').textContent(), /\w/);
await chapter.end();

// The playground has the whole library, and a link holds a scenario with its changes.
const playground = await open(`${site}/playground.html`);
await playground.page.click('#p-edit');
const count = squall('list', 'scenarios', '--json').match(/"name"/g).length;
await playground.page.waitForFunction((all) => document.getElementById('p-library').options.length === all, count, { timeout: 60_000 });
await playground.page.selectOption('#p-library', 'solo/restart');
await playground.page.waitForFunction(() => document.getElementById('p-name').textContent.startsWith('solo/restart'), null, { timeout: 60_000 });
await playground.end();
const link = await open(`${site}/playground.html#scenario=raft/forgotten-vote&set=${encodeURIComponent('cluster.nodes=3')}`);
await ran(link.page);
assert.equal(await link.page.locator('#p-states thead button').count(), 3);
const { fingerprint } = JSON.parse(squall('run', 'raft/forgotten-vote', '--set', 'cluster.nodes=3', '--json'));
assert.equal(await text(link.page, 'print'), `Fingerprint ${fingerprint}`);
await link.end();

await close();
server.close();
console.log(`the book's site: ${commands} commands and ${count} scenarios run in it`);
