// The engine's descriptions of the viewer's changes.

import type { Added } from '../generated/teaching.ts';
import type { Edit } from './moves.ts';

/** The description of each of the `edits` that led to a run. Each list has the same order in both. */
export function descriptionsOf(edits: Edit[], added: Added[]): Map<Edit, Added | undefined> {
  const lists = Map.groupBy(added.toReversed(), ({ list }) => list);
  return new Map(edits.map((edit) => [edit, lists.get(edit.list)?.pop()]));
}

/** The edits without one, and without those that end its fault. */
export function withoutEdit(edits: Edit[], undone: Edit, added: Added[]): Edit[] {
  const descriptions = descriptionsOf(edits, added);
  const faultOf = (edit: Edit) => descriptions.get(edit)?.fault ?? null;
  const fault = undone.list === 'faults' ? faultOf(undone) : null;
  const endsIt = (edit: Edit) => fault !== null && edit.list === 'changes' && faultOf(edit) === fault;
  return edits.filter((edit) => edit !== undone && !endsIt(edit));
}
