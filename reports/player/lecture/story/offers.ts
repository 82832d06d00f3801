// The effect of a button under "Change next".

import type { PageAction } from '../../generated/teaching.ts';
import { escaped } from '../../src/address.js';
import { exact } from '../../src/time.js';
import type { Edit } from '../../state/world.ts';
import type { LecturePage } from '../page.tsx';

type Overrides = Extract<PageAction, { kind: 'set' }>;

/** Whether an edit is an override that the header offers. */
function isOffered({ run }: LecturePage, { list, line }: Edit): boolean {
  const changes = run.document.header?.changes ?? [];
  return list === 'set' && changes.some(({ action }) => action?.kind === 'set' && action.lines.includes(line));
}

/** Whether the run has these overrides, and no other offered ones. One offer can be a part of another. */
export function isApplied(page: LecturePage, { lines }: Overrides): boolean {
  const applied = new Set(page.edits.filter((edit) => isOffered(page, edit)).map(({ line }) => line));
  return applied.size === new Set(lines).size && lines.every((line) => applied.has(line));
}

export function take(page: LecturePage, action: PageAction) {
  if (action.kind === 'set') return toggle(page, action);
  const view = action.kind === 'debug' ? `t=${exact(action.at)}&view=debugger&` : '';
  location.hash = `#${view}scenario=${escaped(action.scenario)}`;
}

/** The author describes each offer alone, so it replaces the others. The viewer's own changes stay. */
function toggle(shown: LecturePage, offer: Overrides) {
  shown.change((page, world) => {
    const { run, edits, cursor, isEndless } = page;
    const added = isApplied(page, offer) ? [] : offer.lines.map((line) => ({ list: 'set', line }));
    const made = [...edits.filter((edit) => !isOffered(page, edit)), ...added];
    const hadSeed = run.document.header?.changes.some(
      ({ action }) => action?.kind === 'set' && action.changes_seed && isApplied(page, action),
    );
    const ownSeed = hadSeed ? world.scenario.seed : world.seed;
    // Without a seed, the world has that of its scenario and overrides.
    const changed = world.with({ made, seed: offer.changes_seed && added.length > 0 ? null : ownSeed });
    // Another part of the changed run may matter, so the engine chooses the recording anew.
    return isEndless ? { world: changed } : { world: changed, from: null, startsOver: cursor.time === run.from };
  });
}
