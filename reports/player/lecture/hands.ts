// The viewer's gestures: which element of the picture means which move, with the tool in hand.

import { useState } from 'preact/hooks';
import { NO_ENGINE } from '../state/news.ts';
import { between, separates } from './geometry.ts';
import type { Subject } from './inspector.tsx';
import type { Move } from './moves.ts';
import type { LecturePage } from './page.tsx';
import { nodePeers } from './places.ts';
import type { Point } from './view.ts';

/** The elements that take a gesture. */
export const TARGETS =
  '[data-peer], [data-link], [data-flight], [data-fault], [data-move], [data-tool="Edit"] [data-part]';

/** A tool changes what a click on a node does. */
export type Tool = 'Read' | 'Write' | 'Timeout' | 'Pause' | 'Partition' | 'Inspect' | 'Edit';

/** The keys that use a tool at once. Null is a plain click. */
export const TOOL_KEYS: Record<string, Tool | null> = {
  c: null,
  r: 'Read',
  w: 'Write',
  t: 'Timeout',
  p: 'Pause',
  s: 'Partition',
  i: 'Inspect',
};

export interface Hands {
  tool: Tool | null;
  /** The peers that are chosen for one side of a partition. */
  side: number[];
  /** The element under the pointer, or the one with the focus. */
  aim: SVGElement | null;
  /** The node or the message whose fields show. */
  subject: Subject | null;
  /** The part of the system that the editor shows. */
  part: string | null;
  setPart(name: string): void;
  setAim(target: SVGElement | null): void;
  /** Puts the tool down and closes the fields. */
  letGo(): void;
  /** Uses a tool on the aim, or else on the leader. Without either, takes the tool. */
  use(tool: Tool | null): void;
  take(tool: Tool | null): void;
  /** The move that a click on an element makes; null if it makes none. */
  moveAt(target: SVGElement): Move | null;
  press(target: SVGElement, tool?: Tool | null): void;
  /** Partitions along a line, or connects the parts at its ends. The line is in the coordinates of the window. */
  cutAlong(line: Point[]): void;
  splitChosen(): void;
}

/** The centre of each peer that the picture shows, in the coordinates of the window. */
function centres(root: Element): Map<number, Point> {
  const all = new Map<number, Point>();
  // A view may show a node twice. The cluster's circle counts.
  for (const element of root.querySelectorAll<SVGElement>('[data-peer]')) {
    const peer = Number(element.dataset.peer);
    const { left, top, right, bottom } = element.getBoundingClientRect();
    if (all.has(peer) && !element.matches('.l-node')) continue;
    all.set(peer, between({ x: left, y: top }, { x: right, y: bottom }, 0.5));
  }
  return all;
}

/** The name of the part that an element belongs to. */
export const partOf = (element?: Element | null) => element?.closest<SVGElement>('[data-part]')?.dataset.part;

function connectEnds({ scene }: LecturePage, line: Point[]) {
  const [from, to] = [line[0], line.at(-1)].map((end) => end && partOf(document.elementFromPoint(end.x, end.y)));
  if (from && to) scene.editor?.connect(from, to);
}

function moveOf({ moves, run, scene }: LecturePage, target: DOMStringMap, tool: Tool | null): Move | null {
  const { peer, link, flight, fault, move } = target;
  if (peer !== undefined) {
    const node = Number(peer);
    if (node < 0 || tool === 'Edit' || tool === 'Partition' || tool === 'Inspect') return null;
    if (tool === 'Pause') return moves.pause(node);
    return tool === 'Timeout' ? moves.timeout(node) : tool ? moves.request(tool, node) : moves.node(node);
  }
  if (tool) return null;
  if (move !== undefined) return scene.move?.(move, moves.at) ?? null;
  if (flight !== undefined) return moves.drop(Number(flight));
  if (fault !== undefined) return moves.heal(run.document.faults[Number(fault)]);
  const [a = [], b = []] = link?.split(' ').map((end) => end.split(',').map(Number)) ?? [];
  return moves.link(a, b);
}

function subjectOf({ run }: LecturePage, { dataset: { peer, flight } }: SVGElement): Subject | null {
  return Number(peer) > 0 ? { node: Number(peer) - 1 } : flight ? { flight: Number(flight), run } : null;
}

/** The element of the running leader with the highest epoch. */
function leaderOf({ run, cursor: { time }, host }: LecturePage): SVGElement | null {
  const epoch = (peer: number) => run.status(peer - 1, time)?.epoch ?? 0;
  const leads = (peer: number) => run.status(peer - 1, time)?.rank === 2 && run.life(peer - 1, time) !== 'down';
  const [leader] = nodePeers(run)
    .filter(leads)
    .sort((a, b) => epoch(b) - epoch(a));
  return host.root.querySelector(`[data-peer="${leader}"]`);
}

type Gesture = (page: LecturePage) => Move | null;

/** The number of a message or a fault holds only in its own run. */
function clickOn({ run }: LecturePage, { dataset }: SVGElement, tool: Tool | null): Gesture {
  const target = { ...dataset };
  return (page) => (page.run !== run && (target.flight || target.fault) ? null : moveOf(page, target, tool));
}

export function useHands(page: LecturePage): Hands {
  const [tool, setTool] = useState<Tool | null>(null);
  const [side, setSide] = useState<number[]>([]);
  const [pointed, setAim] = useState<SVGElement | null>(null);
  const [subject, setSubject] = useState<Subject | null>(null);
  const [part, setPart] = useState<string | null>(null);
  const { root, live, news } = page.host;
  const aim = pointed?.isConnected ? pointed : null;
  const take = (next: Tool | null) => {
    const isRefused = next !== null && next !== 'Inspect' && !live;
    news.tell({ wrong: isRefused ? NO_ENGINE : '' });
    setTool(isRefused ? null : next);
    setSide([]);
  };
  const make = (gesture: Gesture) => {
    if (!gesture(page)) return;
    take(null);
    page.make((current) => [gesture(current)].filter((move) => move !== null));
  };
  const split = (peers: number[]) => {
    const clients = [...centres(root).keys()].filter((peer) => peer < 0).sort((a, b) => b - a);
    make(({ moves }) => moves.split(peers, clients));
  };
  const press = (target: SVGElement, held = tool) => {
    const peer = Number(target.dataset.peer ?? 0);
    if (held === 'Edit') setPart(partOf(target) ?? part);
    else if (held === 'Inspect') {
      take(null);
      setSubject(subjectOf(page, target));
    } else if (held === 'Partition' && peer !== 0) {
      if (tool !== held) take(held);
      if (live) setSide(side.includes(peer) ? side.filter((own) => own !== peer) : [...side, peer]);
    } else make(clickOn(page, target, held));
  };
  return {
    tool,
    side,
    aim,
    subject,
    part,
    setPart,
    setAim,
    take,
    press,
    letGo() {
      take(null);
      setSubject(null);
    },
    use(held) {
      const isAimed = aim && (aim.dataset.peer || (held === 'Inspect' && aim.dataset.flight));
      const target = isAimed ? aim : held === 'Partition' || held === 'Timeout' ? null : leaderOf(page);
      if (target) press(target, held);
      else take(held);
    },
    moveAt: (target) => moveOf(page, target.dataset, tool),
    cutAlong(line) {
      if (tool === 'Edit') return connectEnds(page, line);
      const all = [...centres(root)];
      const anchor = all[0]?.[1];
      if (anchor) split(all.filter(([, point]) => separates(line, anchor, point)).map(([peer]) => peer));
    },
    splitChosen: () => split(side),
  };
}
