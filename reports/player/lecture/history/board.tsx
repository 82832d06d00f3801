// The bars on their clients' lines. A mouse, a finger or the arrow keys move them and change their length.

import { useRef } from 'preact/hooks';
import { clamp } from '../geometry.ts';
import { type Bar, CLIENTS, content, letter, TICKS, verb } from './bars.ts';
import type { Verdict } from './verdicts.tsx';

interface Props {
  bars: Bar[];
  selected: number;
  /** The verdict whose order or counterexample shows on the bars. */
  verdict: Verdict | undefined;
  select(index: number): void;
  /** Replaces a bar if the history stays possible. Null removes it. */
  put(index: number, bar: Bar | null): void;
}

const ARROWS: Record<string, [ticks: number, lines: number]> = {
  ArrowLeft: [-1, 0],
  ArrowRight: [1, 0],
  ArrowUp: [0, -1],
  ArrowDown: [0, 1],
};

/** Moves one end of a bar, or else all of it. */
function moved(bar: Bar, grip: string | undefined, ticks: number, lines: number): Bar {
  if (grip === 'start' || grip === 'end') return { ...bar, [grip]: clamp(bar[grip] + ticks, 0, TICKS) };
  const by = clamp(ticks, -bar.start, TICKS - bar.end);
  return { ...bar, start: bar.start + by, end: bar.end + by, client: clamp(bar.client + lines, 0, CLIENTS.length - 1) };
}

const place = (tick: number, client: number) => ({ left: `${(100 * tick) / TICKS}%`, '--client': client });

export function Board(props: Props) {
  const { bars, verdict } = props;
  const order = verdict?.verdict === 'pass' ? verdict.bars.map((index) => bars[index] as Bar) : [];
  const tickOf = (bar: Bar, rank: number) => {
    if (verdict?.model !== 'linearizable') return (bar.start + bar.end) / 2;
    const earliest = Math.max(...order.slice(0, rank + 1).map(({ start }) => start));
    const latest = Math.min(...order.slice(rank).map(({ end }) => end));
    return earliest + ((latest - earliest) * (rank + 1)) / (order.length + 1);
  };
  return (
    <div class="h-board">
      <div class="h-track">
        {CLIENTS.map((client) => (
          <div key={client} class="h-line" style={place(0, client)}>
            <b>c{client}</b>
          </div>
        ))}
        {bars.map((bar, index) => (
          <Operation key={letter(index)} {...props} bar={bar} index={index} />
        ))}
        {order.map((bar, rank) => (
          <span key={rank} class="h-rank" style={place(tickOf(bar, rank), bar.client)}>
            {rank + 1}
          </span>
        ))}
      </div>
      <small>real time →</small>
    </div>
  );
}

function Operation({ bar, index, selected, verdict, select, put }: Props & { bar: Bar; index: number }) {
  const drag = useRef<{ bar: Bar; grip: string | undefined; x: number; y: number } | null>(null);
  const pressed = (event: KeyboardEvent) => {
    const arrow = ARROWS[event.key];
    if (arrow) put(index, moved(bar, event.shiftKey ? 'end' : undefined, ...arrow));
    else if (event.key === 'Delete' || event.key === 'Backspace') put(index, null);
    else return;
    event.preventDefault();
  };
  return (
    <button
      type="button"
      class={`h-bar h-${verb(bar)}${verdict?.verdict === 'fail' && verdict.bars.includes(index) ? ' h-accused' : ''}`}
      style={{ ...place(bar.start, bar.client), width: `${(100 * (bar.end - bar.start)) / TICKS}%` }}
      data-bar={letter(index)}
      aria-current={index === selected}
      aria-label={`${letter(index)}: ${verb(bar)} ${content(bar)} by c${bar.client}, from ${bar.start} to ${bar.end}`}
      title="Arrow keys move it, Shift and an arrow move its end, and Delete removes it"
      onFocus={() => select(index)}
      onKeyDown={pressed}
      onPointerDown={({ button, currentTarget, target, pointerId, clientX: x, clientY: y }) => {
        if (button !== 0) return;
        select(index);
        drag.current = { bar, grip: (target as HTMLElement).dataset.grip, x, y };
        currentTarget.setPointerCapture(pointerId);
      }}
      onPointerMove={({ currentTarget: { parentElement: track }, clientX, clientY }) => {
        const from = drag.current;
        if (!from || !track) return;
        const ticks = Math.round((TICKS * (clientX - from.x)) / track.clientWidth);
        const lines = Math.round((CLIENTS.length * (clientY - from.y)) / track.clientHeight);
        put(index, moved(from.bar, from.grip, ticks, lines));
      }}
      onLostPointerCapture={() => {
        drag.current = null;
      }}
    >
      <i data-grip="start" />
      <span>
        <b>{letter(index)}</b> {verb(bar)}
      </span>{' '}
      <b>{content(bar)}</b>
      <i data-grip="end" />
    </button>
  );
}
