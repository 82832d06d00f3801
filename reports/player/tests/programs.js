// Pages of the program in programs/store.py.

import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { gunzipSync } from 'node:zlib';

/** Plays the program in a mode, and returns the page's address. */
export function programPage(mode) {
  // The tests of captions run a bundled copy of this file.
  const root = process.env.ROOT ?? fileURLToPath(new URL('../../..', import.meta.url));
  const read = (name) => readFileSync(join(root, 'reports/player/tests/programs', name), 'utf8');
  const cwd = mkdtempSync(join(tmpdir(), 'squall-program-'));
  process.on('exit', () => rmSync(cwd, { recursive: true, force: true }));
  // The command on the path may be a version manager's script.
  const python = execFileSync('python3', ['-c', 'import sys; print(sys.executable)']);
  const bin = `./${mode}.py`;
  writeFileSync(join(cwd, bin), `#!${python}${read('store.py')}`, { mode: 0o755 });
  writeFileSync(join(cwd, 'store.ron'), read('store.ron').replace('./store.py', bin));
  const options = ['play', 'store.ron', '--bin', bin, '--out', 'page', '--no-open'];
  execFileSync(process.env.SQUALL ?? 'squall', options, { cwd, stdio: 'pipe' });
  return pathToFileURL(join(cwd, 'page/report.html')).href;
}

/** The document of the run in a page. */
export function documentOf(address) {
  const [, packed] = /id="run">([^<]*)/.exec(readFileSync(new URL(address), 'utf8'));
  return JSON.parse(gunzipSync(Buffer.from(packed, 'base64')));
}
