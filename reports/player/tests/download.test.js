// The published site, when the download of its engine fails, is cut off, or hangs.

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { close, folder, launch, without } from './page.js';
import { serveFolder } from './server.js';

after(close);

const SITE = join(folder, 'site');
const { stderr } = spawnSync(process.env.SQUALL, ['play', '--site', SITE], { encoding: 'utf8' });

const FAULTS = {
  fails: (route) => route.abort(),
  'is cut off': (route) => route.fulfill({ body: 'globalThis.squallEngine = "XQAA', contentType: 'text/javascript' }),
  hangs: () => {},
};

for (const [words, fault] of Object.entries(FAULTS)) {
  test(`a download that ${words} can be tried again`, async (t) => {
    if (stderr.includes("requires the page's engine")) return without(t, 'engine', stderr);
    const { address, stop } = await serveFolder(SITE);
    const page = await (await launch()).newPage();
    page.setDefaultTimeout(90_000);
    await page.route(/engine\.js/, fault, { times: 1 });
    await page.goto(`${address}#t=0s`, { waitUntil: 'commit' });
    if (words !== 'hangs') await page.getByText('The download of the simulator has failed').waitFor();
    await page.getByRole('button', { name: 'Try again' }).click();
    await page.waitForSelector('html[data-player="ready"] #l-picture');
    await page.close();
    stop();
  });
}
