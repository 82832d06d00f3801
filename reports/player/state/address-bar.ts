// The page's address in the browser's history. A reload of a lesson resets the addresses of its frames, so a player there
// also keeps its own in the tab's storage.

import { recall, remember } from './storage.ts';

/** The beginning of the name of a lesson's frame. */
export const FRAME_PREFIX = 'squall-player ';

const isInLesson = () => window.name.startsWith(FRAME_PREFIX);

export const firstAddress = () => (isInLesson() ? recall(window.name) : null) ?? location.hash;

/** Back reverses a step. Any other address replaces the current one. */
export function writeAddress(hash: string, isStep: boolean) {
  if (isInLesson()) remember(window.name, hash);
  if (location.hash === hash) return;
  if (isStep) history.pushState(null, '', hash);
  else history.replaceState(null, '', hash);
}
