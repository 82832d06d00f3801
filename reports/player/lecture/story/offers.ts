// The effect of a button under "Change next".

import type { PageAction } from '../../generated/teaching.ts';
import { escaped } from '../../src/address.js';
import { exact } from '../../src/time.js';
import type { Edit } from '../moves.ts';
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

/** The seed that a page had before it took an offer with a seed of its own. */
const earlierSeeds = new WeakMap<LecturePage, string | null>();

/** The author describes each offer alone, so it replaces the others. The viewer's own changes stay. */
function toggle(page: LecturePage, offer: Overrides) {
  const added = isApplied(page, offer) ? [] : offer.lines.map((line) => ({ list: 'set', line }));
  const made = [...page.edits.filter((edit) => !isOffered(page, edit)), ...added];
  page.change(async (live) => {
    const earlier = earlierSeeds.get(page);
    if (page.isEndless && !offer.changes_seed && earlier === undefined) return live.remake(made);
    const before = { ...live.world };
    const setsSeed = offer.changes_seed && added.length > 0;
    // Without a seed, the world has that of its scenario and overrides.
    let seed = offer.changes_seed ? null : before.seed;
    if (!setsSeed && earlier !== undefined) seed = earlier;
    Object.assign(live.world, { made, seed });
    // Another part of the changed run may matter, so the engine chooses the recording anew.
    if (!(await live.play(false))) Object.assign(live.world, before);
    else if (!setsSeed) earlierSeeds.delete(page);
    else if (earlier === undefined) earlierSeeds.set(page, before.seed);
  });
}
