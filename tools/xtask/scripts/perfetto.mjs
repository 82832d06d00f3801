// Opens a trace in Perfetto's page, which the browser loads from a folder. `cargo xtask readers` runs it.
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const [browserPath, player, page, trace] = process.argv.slice(2);
const { chromium } = createRequire(`${player}/`)('playwright-core');
const types = { html: 'text/html', js: 'text/javascript', css: 'text/css', wasm: 'application/wasm', json: 'application/json' };
const browser = await chromium.launch({ executablePath: browserPath, args: ['--no-sandbox'] });
const tab = await browser.newPage({ serviceWorkers: 'block' });
await tab.route('**/*', (route) => {
  const { hostname, pathname } = new URL(route.request().url());
  const file = page + (pathname === '/' ? '/index.html' : pathname);
  if (hostname !== '127.0.0.1') return route.abort();
  if (!existsSync(file)) return route.fulfill({ json: {} });
  return route.fulfill({ body: readFileSync(file), contentType: types[file.split('.').pop()] ?? 'application/octet-stream' });
});
await tab.goto('http://127.0.0.1:9001/', { waitUntil: 'commit' });
// The button opens a dialog only within seconds of the click, which a busy machine misses. The page's own field needs none.
await tab.waitForSelector('text=Open trace file', { timeout: 120_000 });
await tab.setInputFiles('input.trace_file', trace);
const names = ['n0', 'n1', 'n2', 'n3', 'n4', 'clients'];
const shows = (all) => all.every((name) => new RegExp(`^${name} \\d+$`, 'm').test(document.body.innerText));
await tab.waitForFunction(shows, names, { timeout: 120_000 });
console.log('perfetto', names.length, 'tracks');
await browser.close();
