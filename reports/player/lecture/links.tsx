// The links of a cluster, and the walls of its partitions.

import type { Plan } from './cluster.tsx';
import { between, border, crossings, distance, type Segment } from './geometry.ts';
import { askedNode, DETAILED, isViewers, NAMED_CLIENTS_MAX, nodePeers } from './places.ts';
import type { Fault, Run } from './run.ts';
import type { Box, Point } from './view.ts';

/** The most nodes that have a link for each pair. */
const MESH_MAX = 9;
/** The most peers that a wall is drawn between. */
const WALL_MAX = 120;

/** The faults in force, including those without any effect: a cut link is cut even if no message tries it. */
export function inForce(run: Run, time: number): Fault[] {
  return run.document.faults.filter(({ at, until }) => at <= time && time < (until ?? Infinity));
}

/** Whether a fault separates two peers. */
export function cuts({ groups }: Fault, a: number, b: number): boolean {
  const [first, second] = [a, b].map((peer) => groups.findIndex((group) => group.includes(peer)));
  return first !== second && first !== -1 && second !== -1;
}

/** Whether a fault splits all nodes into sides, as opposed to cutting single links. */
export function isSplit(run: Run, { groups }: Fault): boolean {
  return groups.length > 1 && groups.flat().filter((peer) => peer > 0).length === run.nodes;
}

/** Whether the debugger gives a peer the colour of a wall: it is on a smaller side of a partition. */
export function isWalled({ frame: { run, time }, detail }: Plan, peer: number): boolean {
  const nodes = (group: number[]) => group.filter((member) => member > 0).length;
  const smaller = ({ groups }: Fault) => groups.toSorted((a, b) => nodes(a) - nodes(b)).slice(0, -1);
  if (!detail || run.nodes > DETAILED.ringMax) return false;
  return inForce(run, time).some((fault) => isSplit(run, fault) && smaller(fault).flat().includes(peer));
}

/** The links that are cut without a wall. */
export function cutLinks(run: Run, time: number): [number, number][] {
  const pairs = inForce(run, time)
    .filter((fault) => !isSplit(run, fault))
    .flatMap(({ groups }) =>
      groups.flatMap((group, index) =>
        groups.slice(index + 1).flatMap((other) => group.flatMap((a) => other.map((b): [number, number] => [a, b]))),
      ),
    );
  return [...new Map(pairs.map((pair) => [String(pair), pair])).values()];
}

function usualLinks({ frame: { run, time }, at }: Plan): [number, number][] {
  const nodes = run.nodes <= MESH_MAX ? nodePeers(run) : [];
  const mesh = nodes.flatMap((a) => nodes.slice(a).map((b): [number, number] => [a, b]));
  const clients = [...at.keys()].filter((peer) => peer < 0);
  if (clients.length > NAMED_CLIENTS_MAX) return mesh;
  // A client has a link to the node of its latest request, and any link that was cut by itself.
  const cut = inForce(run, time).filter(({ groups }) => groups.flat().length === 2);
  const of = (client: number) =>
    nodePeers(run)
      .filter((node) => node === askedNode(run, client, time) || cut.some((fault) => cuts(fault, client, node)))
      .map((node): [number, number] => [client, node]);
  return [...clients.flatMap(of), ...mesh];
}

export function Links({ plan, links }: { plan: Plan; links: [number, number][] | undefined }) {
  const { run, time, em } = plan.frame;
  const faults = inForce(run, time);
  const mark = em * 0.4;
  return (
    <g>
      {(links ?? usualLinks(plan)).map(([a, b]) => {
        const [from, to] = [plan.at.get(a), plan.at.get(b)];
        if (!from || !to) return null;
        const cut = faults.find((fault) => cuts(fault, a, b));
        const { x, y } = between(from, to, 0.5);
        const path = `M${from.x} ${from.y}L${to.x} ${to.y}`;
        return (
          <g key={`${a} ${b}`} data-link={`${a} ${b}`} class={`l-link${cut ? ' l-cut' : ''}${a < 0 ? ' l-outer' : ''}`}>
            <path class="l-reach" d={path} />
            <path class="l-wire" d={path} />
            {cut && !isSplit(run, cut) && <path class="l-cross" d={crossAt(x, y, mark)} />}
          </g>
        );
      })}
    </g>
  );
}

/** The path of a cross. */
export const crossAt = (x: number, y: number, half: number) =>
  `M${x - half} ${y - half}l${2 * half} ${2 * half}m0 ${-2 * half}l${-2 * half} ${2 * half}`;

/** The part of the picture that a wall crosses. It ends before the clients that are on neither side. */
function reachOf({ box, size, frame }: Plan, points: Point[]): Box {
  const margin = size(1) + 2 * frame.em;
  const [xs, ys] = [points.map(({ x }) => x), points.map(({ y }) => y)];
  const [x, y] = [Math.max(box.x, Math.min(...xs) - margin), Math.max(box.y, Math.min(...ys) - margin)];
  const right = Math.min(box.x + box.width, Math.max(...xs) + margin);
  return { x, y, width: right - x, height: Math.min(box.y + box.height, Math.max(...ys) + margin) - y };
}

/** The wall of a partition. A client of the viewer is on the side of its node, unless the wall would only enclose it. */
function wallOf(plan: Plan, { groups }: Fault): Segment[] {
  const { run } = plan.frame;
  const wallBetween = (sides: number[][]) => {
    const points = sides.map((side) => side.flatMap((peer) => plan.at.get(peer) ?? []));
    return border(points, reachOf(plan, points.flat()));
  };
  // The debugger's clients are far from their nodes, so a colour shows their side instead.
  if (plan.detail) return wallBetween(groups.map((group) => group.filter((peer) => peer > 0)));
  let sides = groups;
  for (const [client, point] of plan.at) {
    if (!isViewers(run, client) || groups.flat().includes(client)) continue;
    const node = askedNode(run, client, -1);
    const joined = sides.map((side) => (side.includes(node) ? [...side, client] : side));
    if (crossings([point, plan.at.get(node) ?? point], wallBetween(joined)).length === 0) sides = joined;
  }
  return wallBetween(sides);
}

/** The path of the gaps in a wall, for the links that pass it uncut. */
function gapsOf(plan: Plan, fault: Fault, wall: Segment[], links: [number, number][]): string {
  const gaps = links.flatMap(([a, b]) => {
    const [from, to] = [plan.at.get(a), plan.at.get(b)];
    if (!from || !to || [a, b].every((peer) => fault.groups.flat().includes(peer))) return [];
    const share = (plan.frame.em * 0.6) / distance(from, to);
    const [dx, dy] = [(to.x - from.x) * share, (to.y - from.y) * share];
    return crossings([from, to], wall).map(({ x, y }) => `M${x - dx} ${y - dy}l${2 * dx} ${2 * dy}`);
  });
  return gaps.join('');
}

export function Walls({ plan, links }: { plan: Plan; links?: [number, number][] | undefined }) {
  const { run, time } = plan.frame;
  // In rows, the debugger draws no links, so cut links get marks too.
  const marksCuts = plan.detail && run.nodes > DETAILED.ringMax;
  const splits = inForce(run, time).filter((fault) => isSplit(run, fault) || (marksCuts && fault.groups.length > 1));
  return (
    <g>
      {splits.map((fault) => {
        const index = run.document.faults.indexOf(fault);
        const sides = fault.groups.map((group) => group.flatMap((peer) => plan.at.get(peer) ?? []));
        if (plan.at.size > WALL_MAX || !isSplit(run, fault)) {
          // Among so many nodes, those outside the largest side get a mark each.
          const marked = sides.toSorted((a, b) => b.length - a.length).slice(1);
          const half = plan.size(1) * 1.4;
          const squares = marked
            .flat()
            .map(({ x, y }) => `M${x - half} ${y - half}h${2 * half}v${2 * half}h${-2 * half}z`);
          return <path key={index} data-fault={index} class="l-side" d={squares.join('')} />;
        }
        const wall = wallOf(plan, fault);
        const gaps = gapsOf(plan, fault, wall, links ?? usualLinks(plan));
        const path = wall.map(([a, b]) => `M${a.x} ${a.y}L${b.x} ${b.y}`);
        return (
          <g key={index} data-fault={index} class="l-wall">
            <path class="l-reach" d={path.join('')} />
            <path class="l-wire" d={path.join('')} />
            {gaps && <path class="l-gap" d={gaps} stroke-width={plan.frame.em * 1.4} />}
            {gaps && <path class="l-through" d={gaps} />}
          </g>
        );
      })}
    </g>
  );
}
