// Reads the page's state in each of its forms, and compares them with the command line.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { folder } from './page.js';

export const CLIPBOARD = { permissions: ['clipboard-read', 'clipboard-write'] };

/** The fingerprint of `squall run …`. */
export function fingerprint(...words) {
  const options = { encoding: 'utf8', maxBuffer: 1e9 };
  const { status, stdout, stderr } = spawnSync(process.env.SQUALL, ['run', ...words, '--json'], options);
  assert.ok(status < 2, stderr);
  return JSON.parse(stdout).fingerprint;
}

/** The fingerprint of the run that a page shows, once its engine has played one. */
export const shownBy = async (page) => (await page.textContent('#p-print')).replace('Fingerprint ', '');

export const shows = (page, wanted) => page.locator('#p-print', { hasText: wanted }).waitFor({ state: 'attached' });

/** Presses a button that saves a file, and returns the file's path. */
export async function saved(page, button) {
  const [download] = await Promise.all([page.waitForEvent('download'), page.click(button)]);
  const path = join(mkdtempSync(join(folder, 'saved-')), download.suggestedFilename());
  await download.saveAs(path);
  return path;
}

/** The controls of the editor of services. */
export function editorOf(player) {
  const { page } = player;
  const field = (form, label) => page.locator(`#s-editor [aria-label="${form}"]`).getByLabel(label, { exact: true });
  return {
    field,
    choose: (name) => page.getByLabel('Service', { exact: true }).selectOption(name),
    async enter(form, label, text) {
      await field(form, label).fill(text);
      await player.press('Enter');
    },
  };
}
