// Reads the page's state in each of its forms, and compares them with the command line.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, renameSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { DOWNLOADS, folder, IS_FIREFOX } from './page.js';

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

/** Firefox tells its driver nothing of a download. */
async function savedByFirefox(page, button, directory) {
  await page.click(button);
  const isWhole = (name) => !name.endsWith('.part') && statSync(join(DOWNLOADS, name)).size > 0;
  for (let waits = 0; !readdirSync(DOWNLOADS).some(isWhole); waits += 1) {
    assert.ok(waits < 900, 'no file was saved');
    await page.waitForTimeout(100);
  }
  const name = readdirSync(DOWNLOADS).find(isWhole);
  renameSync(join(DOWNLOADS, name), join(directory, name));
  return join(directory, name);
}

/** Presses a button that saves a file, and returns the file's path. */
export async function saved(page, button) {
  const directory = mkdtempSync(join(folder, 'saved-'));
  if (IS_FIREFOX) return savedByFirefox(page, button, directory);
  const [download] = await Promise.all([page.waitForEvent('download'), page.click(button)]);
  await download.saveAs(join(directory, download.suggestedFilename()));
  return join(directory, download.suggestedFilename());
}

/** Replaces the text of a field, key by key. */
export async function type(field, text) {
  await field.press('ControlOrMeta+A');
  await (text ? field.pressSequentially(text) : field.press('Delete'));
}

/** The controls of the editor of services. */
export function editorOf(player) {
  const { page } = player;
  const field = (form, label) => page.locator(`#s-editor [aria-label="${form}"]`).getByLabel(label, { exact: true });
  return {
    field,
    choose: (name) => page.getByLabel('Service', { exact: true }).selectOption(name),
    async enter(form, label, text) {
      await type(field(form, label), text);
      await player.press('Enter');
    },
  };
}
