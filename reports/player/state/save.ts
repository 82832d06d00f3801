// Saves the shown run as a scenario file, with its changes and its seed.

import type { Live } from './live.ts';
import type { World } from './world.ts';

export const NOTATIONS = ['yaml', 'json', 'ron'] as const;
export type Notation = (typeof NOTATIONS)[number];

/** The notation of the scenario's own file. */
export function notationOf({ scenario }: World): Notation {
  const name = scenario.name.toLowerCase().replace(/\.yml$/, '.yaml');
  return NOTATIONS.find((notation) => name.endsWith(`.${notation}`)) ?? 'ron';
}

/** A changed run does not take the name of the viewer's own file. */
export function savedName(world: World, notation: Notation): string {
  const isChanged = world.isEdited || world.made.length > 0 || world.student || world.seed !== world.scenario.seed;
  return `${world.stem}${isChanged ? '-edited' : ''}.${notation}`;
}

export function save(live: Live, notation: Notation): Promise<boolean> {
  return live.work('Saving…', async () => {
    const { world } = live;
    const { text } = await live.engine.ask<{ text: string }>({ save: { world: world.request(), notation } });
    download(savedName(world, notation), text);
  });
}

export function download(name: string, text: string) {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([text], { type: 'application/octet-stream' }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 1000);
}
