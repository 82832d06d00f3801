// The lines of text beside nodes and clients, and where they have room.

import type { Plan } from './cluster.tsx';
import { around, clamp, overlap } from './geometry.ts';
import { DETAILED, isCrowded, nodePeers } from './places.ts';
import { fitted, textWidth } from './text.ts';
import type { Box, Point } from './view.ts';

/** The size of a note, relative to normal text. */
export const NOTE_SIZE = 0.85;

/** A line of text around its centre. */
export interface Note extends Point {
  text: string;
  box: Box;
  isMinor?: boolean;
}

/** The room that a node or a client takes. */
export function boxOf({ at, size }: Plan, peer: number): Box {
  return around(at.get(peer) ?? { x: 0, y: 0 }, 2 * size(peer), 2 * size(peer));
}

/** The positions that lines can take around a peer. The outer side faces away from the middle of the cluster. */
function positions(plan: Plan, peer: number, lines: string[]) {
  const { em, box: picture } = plan.frame;
  const { x, y } = plan.at.get(peer) ?? picture;
  const [gap, pitch] = [plan.size(peer) + em * 0.95, em * 1.05];
  const height = pitch * (lines.length - 1);
  const block = (top: number, side: number) =>
    lines.map((text, row): Note => {
      const width = textWidth(text, em * NOTE_SIZE);
      const wanted = x + side * (gap - em / 2 + width / 2);
      const centre = {
        x: clamp(wanted, picture.x + width / 2, picture.x + picture.width - width / 2),
        y: top + row * pitch,
      };
      return { ...centre, text, box: around(centre, width, em) };
    });
  const middle = { x: plan.box.x + plan.box.width / 2, y: plan.box.y + plan.box.height / 2 };
  const [level, outward] = [y - em / 2 - height / 2, x < middle.x - 1 ? -1 : 1];
  return {
    isUpper: y <= middle.y - plan.size(peer),
    below: block(y + gap, 0),
    above: block(y - gap - height, 0),
    outer: block(level, outward),
    inner: block(level, -outward),
  };
}

const isFree = ({ box: cluster, frame }: Plan, notes: Note[], obstacles: Box[]) =>
  notes.every(({ box }) => box.y >= cluster.y - frame.em / 4 && !obstacles.some((other) => overlap(other, box)));

/** Places lines below a peer. With `obstacles`, those of an upper node go above or beside it, away from its links. */
export function placeNotes(plan: Plan, peer: number, lines: string[], obstacles?: Box[]): Note[] {
  const { isUpper, below, above, outer } = positions(plan, peer, lines);
  return (obstacles && isUpper && [above, outer].find((notes) => isFree(plan, notes, obstacles))) || below;
}

/** Places as many of the first lines as fit around a peer. With `isForced`, the first shows even without room. */
function fitNotes(plan: Plan, peer: number, lines: string[], obstacles: Box[], isForced: boolean): Note[] {
  if (lines.length === 0) return [];
  const { isUpper, below, above, outer, inner } = positions(plan, peer, lines);
  const bottom = plan.box.y + plan.box.height + plan.frame.em / 4;
  const choices = (isUpper && peer > 0 ? [above, outer, below, inner] : [below, outer, above, inner]).filter((notes) =>
    notes.every(({ box }) => box.y + box.height <= bottom && isFree(plan, notes, [])),
  );
  const free = choices.find((notes) => isFree(plan, notes, obstacles));
  if (free || lines.length > 1) return free ?? fitNotes(plan, peer, lines.slice(0, -1), obstacles, isForced);
  return isForced ? (choices.find((notes) => notes === above || notes === below) ?? below) : [];
}

/** Whether the debugger names a peer even without room: it is selected, or the caption or a violation is about it. */
export function isMarked({ frame: { run, step }, detail }: Plan, peer: number): boolean {
  const operation = detail?.running.get(peer);
  const isAccused = operation && run.document.checks.some(({ operations }) => operations.includes(operation.place));
  return Boolean(detail && (peer === detail.peer || step?.who.includes(peer) || isAccused));
}

/** The notes that have room. Marked peers choose first, then nodes, then clients. */
export function detailedNotes(plan: Plan, nodeLines: string[][], clients: number[], taken: Box[]): Note[] {
  const { run, em, box } = plan.frame;
  const clientLines = (peer: number) => {
    const line = `${run.name(peer)} ${plan.detail?.running.get(peer)?.asked ?? ''}`.trim();
    return isMarked(plan, peer) || !isCrowded(clients, box, em, DETAILED)
      ? [fitted(line, em * NOTE_SIZE, 10 * em)]
      : [];
  };
  const notes: Note[] = [];
  for (const peer of [...nodePeers(run), ...clients].sort((a, b) => +isMarked(plan, b) - +isMarked(plan, a))) {
    const lines = nodeLines[peer - 1] ?? clientLines(peer);
    if (lines.length === 0) continue;
    const placed = fitNotes(plan, peer, lines, [...taken, ...notes.map((note) => note.box)], isMarked(plan, peer));
    notes.push(...placed.map((note) => ({ ...note, isMinor: peer < 0 && !isMarked(plan, peer) })));
  }
  return notes;
}
