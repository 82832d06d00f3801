// Checks every caption of runs with seeded random gestures. Each file in captions/families is a test.
// SQUALL_CAPTIONS=N plays N games of each scenario in place of one. SQUALL_CAPTIONS_LOG=1 prints every caption.

import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build } from 'esbuild';

const sources = fileURLToPath(new URL('captions', import.meta.url));
process.env.ROOT = join(sources, '../../../..');
const folder = mkdtempSync(join(tmpdir(), 'squall-captions-'));
after(() => rmSync(folder, { recursive: true, force: true }));

for (const file of readdirSync(join(sources, 'families'))) {
  test(`the captions of ${file.replace('.ts', '')} are true after random gestures`, async (context) => {
    const outfile = join(folder, `${file}.mjs`);
    const contents = `import './browser.ts'; export * from './campaign.ts'; export * from './families/${file}';`;
    const stdin = { contents, resolveDir: sources };
    await build({ stdin, outfile, bundle: true, platform: 'node', format: 'esm', loader: { '.css': 'empty' } });
    const { campaign, family } = await import(pathToFileURL(outfile));
    if (family.programs && process.platform !== 'linux') return context.skip('programs require Linux');
    context.diagnostic(await campaign(family));
  });
}
