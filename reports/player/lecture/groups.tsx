// Many nodes of several kinds in the debugger: each kind's name once, and then its nodes with their numbers.

import { nodePeers } from './places.ts';
import type { Run } from './run.ts';
import { TEXT_MIN, textWidth } from './text.ts';
import type { Box, Point } from './view.ts';

/** The distances between two nodes that are tried, in pixels. The least has room for two digits. */
const PITCHES = [40, 34, 28, 24, 21, 19];
const NAME_SIZE = TEXT_MIN + 1;

export interface Groups {
  at: Map<number, Point>;
  radius: number;
  names: (Point & { text: string })[];
}

export const numberOf = (name: string) => /\d*$/.exec(name)?.[0] ?? '';

function flowing(kinds: Map<string, number[]>, box: Box, pitch: number): Groups {
  const groups: Groups = { at: new Map(), radius: pitch * 0.44, names: [] };
  let [x, y] = [box.x, box.y + pitch / 2];
  const makeRoom = (width: number) => {
    if (x > box.x && x + width > box.x + box.width) [x, y] = [box.x, y + pitch];
  };
  for (const [text, peers] of kinds) {
    const width = textWidth(text, NAME_SIZE) + 3;
    makeRoom(width + pitch * peers.length);
    groups.names.push({ x, y, text });
    x += width;
    for (const peer of peers) {
      makeRoom(pitch);
      groups.at.set(peer, { x: x + pitch / 2, y });
      x += pitch;
    }
    x += pitch / 2;
  }
  return groups;
}

/** Undefined if all nodes are of one kind, or if they do not fit. */
export function groupsOf(run: Run, box: Box): Groups | undefined {
  const kinds = Map.groupBy(nodePeers(run), (peer) => run.name(peer).replace(/\d+$/, ''));
  if (kinds.size < 2) return undefined;
  const fits = ({ at, radius }: Groups) => [...at.values()].every(({ y }) => y + radius <= box.y + box.height);
  return PITCHES.map((pitch) => flowing(kinds, box, pitch)).find(fits);
}

export const GroupNames = ({ groups }: { groups: Groups }) => (
  <g font-size={NAME_SIZE} fill="var(--ink)" dominant-baseline="central">
    {groups.names.map(({ text, x, y }) => (
      <text key={text} x={x} y={y}>
        {text}
      </text>
    ))}
  </g>
);
