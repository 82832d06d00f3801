// The lines of text beside nodes and clients, and where they have room.

import type { Plan } from './cluster.tsx';
import { around, clamp, overlap } from './geometry.ts';
import { textWidth } from './text.ts';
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

/** Places lines below a peer. With `obstacles`, those of an upper node go above or beside it, away from its links. */
export function placeNotes(plan: Plan, peer: number, lines: string[], obstacles?: Box[]): Note[] {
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
  if (!obstacles || y > middle.y - plan.size(peer)) return block(y + gap, 0);
  const isFree = ({ box }: Note) => box.y >= plan.box.y - em / 4 && !obstacles.some((other) => overlap(other, box));
  const choices = [block(y - gap - height, 0), block(y - em / 2 - height / 2, x < middle.x - 1 ? -1 : 1)];
  return choices.find((notes) => notes.every(isFree)) ?? block(y + gap, 0);
}
