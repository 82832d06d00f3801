// The engine's descriptions of the viewer's changes, and the changes that go when one is undone.

import type { Added } from '../generated/teaching.ts';
import type { Edit } from '../state/world.ts';
import type { Run } from './run.ts';
import { Outline } from './views/services/outline.ts';
import { without } from './views/services/overrides.ts';

/** The description of each of the `edits` that led to a run. Each list has the same order in both. */
export function descriptionsOf(run: Run, edits: Edit[]): Map<Edit, Added | undefined> {
  const lists = Map.groupBy(run.document.added?.toReversed() ?? [], ({ list }) => list);
  return new Map(edits.map((edit) => [edit, lists.get(edit.list)?.pop()]));
}

/** The edits that led to a run, without one and without those that need it. */
export function withoutEdit(run: Run, edits: Edit[], chosen: Edit): Edit[] {
  const undone = edits.find((edit) => (edit.first ?? edit) === (chosen.first ?? chosen));
  if (!undone) return edits;
  const outline = Outline.of(run, edits);
  if (outline?.overrideOf(undone)) return without(outline, edits, undone);
  const descriptions = descriptionsOf(run, edits);
  const faultOf = (edit: Edit) => descriptions.get(edit)?.fault ?? null;
  const fault = undone.list === 'faults' ? faultOf(undone) : null;
  const endsIt = (edit: Edit) => fault !== null && edit.list === 'changes' && faultOf(edit) === fault;
  return edits.filter((edit) => edit !== undone && !endsIt(edit));
}
