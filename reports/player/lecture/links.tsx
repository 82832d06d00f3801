// The links of a cluster, and the faults that cut them.

import type { Plan } from './cluster.tsx';
import { between } from './geometry.ts';
import { askedNode, DETAILED, NAMED_CLIENTS_MAX, nodePeers, ownPeers } from './places.ts';
import type { Fault, Run } from './run.ts';
import type { Point } from './view.ts';

/** The most nodes that have a link for each pair. */
const MESH_MAX = 9;

/** The faults in force, including those without any effect: a cut link is cut even if no message tries it. */
export function inForce(run: Run, time: number): Fault[] {
  return run.document.faults.filter(({ at, until }) => at <= time && time < (until ?? Infinity));
}

/** Whether a fault separates two peers in both directions. */
export function cuts({ groups, without_clients: hidden, one_way: way }: Fault, a: number, b: number): boolean {
  if (way) return false;
  if (Math.min(a, b) < 0 && hidden?.includes(Math.max(a, b))) return true;
  const [first, second] = [a, b].map((peer) => groups.findIndex((group) => group.includes(peer)));
  return first !== second && first !== -1 && second !== -1;
}

/** Whether a fault stops the messages from one peer to another. */
export function blocks(fault: Fault, from: number, to: number): boolean {
  const { one_way: way, targets, without_clients: hidden = [] } = fault;
  if (!way) return cuts(fault, from, to);
  const [inner, outer] = way === 'outbound' ? [from, to] : [to, from];
  return (outer < 0 ? hidden : targets).includes(inner) && !targets.includes(outer);
}

/** Whether a fault splits all nodes into sides, as opposed to cutting single links. */
export function isSplit(run: Run, { groups }: Fault): boolean {
  return groups.length > 1 && groups.flat().filter((peer) => peer > 0 && peer <= run.ownNodes).length === run.ownNodes;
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
    .map(({ groups, targets, one_way: way }) =>
      way && run.nodes <= DETAILED.ringMax
        ? [targets, ownPeers(run).filter((peer) => !targets.includes(peer))]
        : groups,
    )
    .flatMap((groups) =>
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

export function Links({
  plan,
  links,
  sides,
}: {
  plan: Plan;
  links: [number, number][] | undefined;
  sides: number[][];
}) {
  const { run, time, em } = plan.frame;
  const all = inForce(run, time);
  return (
    <g>
      {(links ?? usualLinks(plan)).map(([a, b]) => {
        const [from, to] = [plan.at.get(a), plan.at.get(b)];
        if (!from || !to) return null;
        const faults = Math.max(a, b) > run.ownNodes ? all.filter((fault) => !fault.one_way) : all;
        const unwalled = faults.filter((fault) => !isSplit(run, fault));
        const isCut = faults.some((fault) => blocks(fault, a, b) || blocks(fault, b, a));
        const forth = unwalled.some((fault) => blocks(fault, a, b));
        const back = unwalled.some((fault) => blocks(fault, b, a));
        const path = `M${from.x} ${from.y}L${to.x} ${to.y}`;
        const isOpen = !isCut && sides.length > 0;
        const state = isCut ? ' l-cut' : isOpen ? ' l-open' : '';
        // A client that is on no side reaches its node through any wall.
        const passesWalls = isOpen && !sides.some((side) => side.includes(a) && side.includes(b));
        return (
          <g key={`${a} ${b}`} data-link={`${a} ${b}`} class={`l-link${state}${a < 0 ? ' l-outer' : ''}`}>
            <path class="l-reach" d={path} />
            {passesWalls && <path class="l-gap" d={path} stroke-width={em * 0.6} />}
            <path class="l-wire" d={path} />
            {(forth || back) && (
              <Cross from={forth ? from : to} to={forth ? to : from} isOneWay={forth !== back} half={em * 0.4} />
            )}
          </g>
        );
      })}
    </g>
  );
}

/** The mark of a cut link. If only one direction is cut, an arrow in that direction runs into the cross. */
function Cross({ from, to, isOneWay, half }: { from: Point; to: Point; isOneWay: boolean; half: number }) {
  const { x, y } = between(from, to, 0.5);
  if (!isOneWay) return <path class="l-cross" d={crossAt(x, y, half)} />;
  const angle = (Math.atan2(to.y - from.y, to.x - from.x) * 180) / Math.PI;
  const arrow = `M${-3 * half} 0H0m${-half} ${-half}L0 0l${-half} ${half}`;
  return (
    <path
      class="l-cross"
      data-one-way
      d={arrow + crossAt(2 * half, 0, half)}
      transform={`translate(${x} ${y}) rotate(${angle})`}
    />
  );
}

/** The path of a cross. */
export const crossAt = (x: number, y: number, half: number) =>
  `M${x - half} ${y - half}l${2 * half} ${2 * half}m0 ${-2 * half}l${-2 * half} ${2 * half}`;
