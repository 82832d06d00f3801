// The zones of a ring: a band behind the nodes of each, and its name inside the ring.

import { around, between, distance } from './geometry.ts';
import { ringOrder } from './places.ts';
import { textWidth } from './text.ts';
import type { Box, Frame, Point } from './view.ts';

/** The size of a zone's name, relative to normal text. */
const NAME_SIZE = 0.8;

/** Neighbours on the ring in the same zone. The sides of a partition sit together, so a zone can have several parts. */
interface Zone {
  name: string;
  points: Point[];
  /** The room that the name takes. */
  box: Box;
}

export function zonesOf({ run, box, em }: Frame, place: (peer: number) => Point, radius: number): Zone[] {
  const parts: Omit<Zone, 'box'>[] = [];
  for (const peer of ringOrder(run)) {
    const name = run.document.nodes[peer - 1]?.place ?? '';
    if (parts.at(-1)?.name !== name) parts.push({ name, points: [] });
    parts.at(-1)?.points.push(place(peer));
  }
  const centre = { x: box.x + box.width / 2, y: box.y + box.height / 2 };
  return parts
    .filter(({ name }) => name)
    .map(({ name, points }) => {
      const [middle = centre, width] = [points[points.length >> 1], textWidth(name, em * NAME_SIZE)];
      const length = distance(middle, centre) || 1;
      const gap = radius * 1.3 + em * 0.7 + ((width / 2) * Math.abs(middle.x - centre.x)) / length;
      return { name, points, box: around(between(middle, centre, gap / length), width, em) };
    });
}

export function ZoneBands({ zones, radius }: { zones: Zone[]; radius: number }) {
  // `h0` gives a single node a band too.
  const paths = zones.map(({ points }) => `M${points.map(({ x, y }) => `${x} ${y}`).join('L')}h0`);
  return <path class="l-zones" d={paths.join('')} stroke-width={radius * 2.6} />;
}

export function ZoneNames({ zones, em }: { zones: Zone[]; em: number }) {
  return (
    <g class="l-cluster l-zone-names">
      {zones.map(({ name, box: { x, y, width, height } }, index) => (
        <text key={index} class="l-note l-minor" x={x + width / 2} y={y + height / 2} font-size={em * NAME_SIZE}>
          {name}
        </text>
      ))}
    </g>
  );
}
