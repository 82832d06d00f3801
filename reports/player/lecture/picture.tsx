// The picture of the moment, which takes clicks, taps, drawn lines and keys.

import './picture.css';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { distance } from './geometry.ts';
import { type Hands, partOf, TARGETS } from './hands.ts';
import type { LecturePage } from './page.tsx';
import { RING_MAX } from './places.ts';
import type { Point } from './view.ts';

/** A pointer that moves less than this many pixels clicks. Beyond `LINE_MIN`, it draws a line. */
const CLICK_MAX = 12;
const LINE_MIN = 50;

/** Below this width, the style sheets have the layout for a phone. */
export const PHONE_WIDTH = 600;
/** The least height of the picture on a phone, in em. */
const PHONE_HEIGHT = 31;

const targetOf = (event: Event) => (event.target as Element).closest<SVGElement>(TARGETS);

export function Picture({ page, hands, em }: { page: LecturePage; hands: Hands; em: number }) {
  const { run, cursor, scene, isRevealed } = page;
  const step = page.step && page.isStepOld ? { ...page.step, who: [] } : page.step;
  const svg = useRef<SVGSVGElement>(null);
  const [view, room] = useRoom(em);
  // The margin of the picture.
  const wanted = { width: room.width - em, height: room.height - em };
  const box = {
    x: em / 2,
    y: em / 2,
    ...(wanted.width > 0 && wanted.height > 0 ? (scene.sizeIn?.(wanted, em) ?? wanted) : wanted),
  };
  useLayoutEffect(() => {
    if (svg.current) describe(svg.current, page, hands);
  });
  // A phone has the tools below the picture, where a tool's targets may be out of sight.
  useLayoutEffect(() => {
    const isAimed = hands.tool !== null && hands.tool !== 'Edit' && innerWidth < PHONE_WIDTH;
    if (isAimed) view.current?.scrollIntoView({ block: 'nearest' });
  }, [hands.tool]);
  const { line, handlers } = usePointer(hands);
  const pressed = (event: KeyboardEvent) => {
    const target = targetOf(event);
    if (!target || (event.key !== 'Enter' && event.key !== ' ')) return;
    event.preventDefault();
    hands.press(target);
  };
  const { time } = cursor;
  const event = time >= run.from && time <= run.until ? run.eventAt(time) : -1;
  const origin = line.length > 0 ? svg.current?.getBoundingClientRect() : undefined;
  return (
    <div
      ref={view}
      class="l-view"
      data-wider={box.width > wanted.width || undefined}
      data-higher={box.height > wanted.height || undefined}
    >
      {/* biome-ignore lint/a11y/useSemanticElements: SVG has no fieldset. */}
      <svg
        ref={svg}
        width={box.width + em}
        height={box.height + em}
        role="group"
        id="l-picture"
        aria-label="The cluster"
        data-tool={hands.tool}
        font-size={em}
        {...handlers}
        onKeyDown={pressed}
        onFocusIn={(focus) => hands.setAim(targetOf(focus))}
        onFocusOut={() => hands.setAim(null)}
      >
        {box.width > 0 && box.height > 0 && scene.picture({ run, time, event, step, box, em, isRevealed })}
        {origin && (
          <polyline class="l-line" points={line.map(({ x, y }) => `${x - origin.x},${y - origin.y}`).join(' ')} />
        )}
      </svg>
    </div>
  );
}

/** The size of the stage. On a phone, its height follows that of the picture. */
function useRoom(em: number) {
  const view = useRef<HTMLDivElement>(null);
  const [room, setRoom] = useState({ width: 0, height: 0 });
  useLayoutEffect(() => {
    const stage = view.current?.parentElement;
    if (!stage) return;
    const measure = () =>
      setRoom({ width: stage.clientWidth, height: innerWidth < PHONE_WIDTH ? PHONE_HEIGHT * em : stage.clientHeight });
    const observer = new ResizeObserver(measure);
    observer.observe(stage);
    measure();
    return () => observer.disconnect();
  }, [em]);
  return [view, room] as const;
}

/** Tells clicks from drawn lines. A click goes to what was under the pointer at first, because messages move. */
function usePointer(hands: Hands) {
  const stroke = useRef<{ target: SVGElement | null; points: Point[]; extent: number } | null>(null);
  const [line, setLine] = useState<Point[]>([]);
  const finish = () => {
    stroke.current = null;
    setLine([]);
  };
  const handlers = {
    onPointerDown(event: PointerEvent) {
      if (!event.isPrimary) return finish();
      if (event.button !== 0) return;
      stroke.current = { target: targetOf(event), points: [{ x: event.clientX, y: event.clientY }], extent: 0 };
      (event.currentTarget as Element).setPointerCapture(event.pointerId);
    },
    onPointerMove(event: PointerEvent) {
      const [own, point] = [stroke.current, { x: event.clientX, y: event.clientY }];
      if (!own) return hands.setAim(targetOf(event));
      own.points.push(point);
      own.extent = Math.max(own.extent, distance(own.points[0] ?? point, point));
      if (own.extent > CLICK_MAX) setLine([...own.points]);
    },
    onPointerUp() {
      const own = stroke.current;
      finish();
      if (own && own.extent > (hands.tool === 'Edit' ? CLICK_MAX : LINE_MIN)) hands.cutAlong(own.points);
      else if (own?.target && own.extent <= CLICK_MAX) hands.press(own.target);
    },
    onPointerCancel: finish,
    onContextMenu(event: MouseEvent) {
      const target = stroke.current?.target ?? targetOf(event);
      if (!target) return;
      event.preventDefault();
      finish();
      hands.press(target, 'Inspect');
    },
    onPointerLeave: () => hands.setAim(null),
    // A click leaves the focus on the page, so that space still plays.
    onMouseDown(event: MouseEvent) {
      event.preventDefault();
      (document.activeElement as HTMLElement | null)?.blur();
      window.focus();
    },
  };
  return { line, handlers };
}

/** Makes the targets of any view into buttons with names, for keyboards and screen readers. */
function describe(svg: SVGSVGElement, { run, cursor }: LecturePage, hands: Hands) {
  const targets = [...svg.querySelectorAll<SVGElement>(TARGETS)];
  const flights = targets.filter(({ dataset }) => dataset.flight).length;
  // Nobody can choose a message that moves, and its name takes time to find.
  const namesFlights = flights <= RING_MAX && !cursor.isPlaying && !cursor.travel;
  for (const target of targets) {
    const peer = Number(target.dataset.peer ?? 0);
    const part = hands.tool === 'Edit' && partOf(target);
    target.toggleAttribute('data-chosen', hands.side.includes(peer) || part === hands.part);
    if (target.dataset.part) continue;
    if (target.dataset.flight && !namesFlights) {
      for (const name of ['role', 'aria-label', 'tabindex']) target.removeAttribute(name);
      continue;
    }
    const move = hands.moveAt(target);
    const choice = hands.tool === 'Partition' && peer !== 0 ? `Choose ${run.name(peer)}` : null;
    const isInspected = hands.tool === 'Inspect' && (peer > 0 || target.dataset.flight);
    const label =
      choice ??
      (part ? `Edit ${part}` : null) ??
      (isInspected ? `Inspect ${run.name(peer) || 'this message'}` : null) ??
      (move?.refusal ? null : move?.label);
    update(target, 'role', label ? 'button' : 'img');
    update(target, 'aria-label', nameOf(target, label ?? (run.name(peer) || move?.label) ?? ''));
    if (label || peer > 0) update(target, 'tabindex', '0');
    else target.removeAttribute('tabindex');
  }
}

/** A target's label, its state, and any other text that it shows, so that voice control finds it by that text. */
function nameOf({ dataset: { state }, textContent }: SVGElement, label: string): string {
  const shown = textContent?.trim() ?? '';
  const isSaid = shown === '' || ` ${label} `.includes(` ${shown} `);
  return `${label}${state ? ` (${state})` : ''}${isSaid ? '' : `, shown as ${shown}`}`;
}

/** A screen reader may announce an attribute that is set, even if its value stays. */
function update(target: Element, name: string, value: string) {
  if (target.getAttribute(name) !== value) target.setAttribute(name, value);
}
