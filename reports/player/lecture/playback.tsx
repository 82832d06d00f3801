// Back, play and next, the scrubber, and the keys for them.

import './playback.css';
import { useLayoutEffect } from 'preact/hooks';
import { duration, lectureTime } from '../src/time.js';
import { canGoOn } from './endless.ts';
import { type Hands, TOOL_KEYS } from './hands.ts';
import type { LecturePage } from './page.tsx';
import type { Run } from './run.ts';

/** The seconds that a usual message takes in slow motion. */
const FLIGHT_SECONDS = 0.9;
const SPEEDS: [label: string, factor: number][] = [
  ['Step by step', 0],
  ['Slow motion', 1],
  ['Slow motion × 4', 4],
  ['Slow motion × 20', 20],
];
/** The controls that need all keys for themselves. */
const FIELDS = 'textarea, input:not([type=range]), select:not(#l-speed)';
/** The most marks on the scrubber. */
const MARKS_MAX = 150;

/** Simulated nanoseconds per second. */
export const slowMotion = (run: Run) => run.flights.usual / FLIGHT_SECONDS;

export function Playback({ page }: { page: LecturePage }) {
  const { run, cursor } = page;
  return (
    <footer class="l-playback">
      <div class="l-buttons">
        <button type="button" id="l-back" title="Previous step (←)" onClick={() => cursor.stepBeat(-1)}>
          ‹ Back
        </button>
        <button type="button" id="l-play" title="Play or pause (space)" onClick={() => cursor.toggle()}>
          {cursor.isPlaying ? 'Pause' : 'Play'}
        </button>
        <button type="button" id="l-next" class="l-main" title="Next step (→)" onClick={() => cursor.stepBeat(1)}>
          Next ›
        </button>
        {page.host.live && !page.isEndless && canGoOn(run) && (
          <button type="button" id="l-endless" title="Let time go on without an end" onClick={() => page.keepGoing()}>
            Keep going
          </button>
        )}
      </div>
      <Scrubber page={page} />
      <span id="l-now">{lectureTime(cursor.time, run.ended)}</span>
      <Speed page={page} />
    </footer>
  );
}

function Scrubber({ page: { run, cursor, steps, isEndless } }: { page: LecturePage }) {
  // An endless run shows its recorded part. The left end lies just before it, and so leads further back.
  const start = isEndless ? Math.max(0, run.from - 1) : 0;
  const length = run.ended - start || 1;
  const marks = steps.length <= MARKS_MAX ? steps : steps.filter(({ rank }) => rank === 3).slice(0, MARKS_MAX);
  return (
    <div class="l-scrubber">
      <div>
        {marks.map(({ at, kind }) => (
          <i key={at} data-kind={kind} style={{ left: `${(100 * (at - start)) / length}%` }} />
        ))}
      </div>
      <input
        type="range"
        aria-label="Time"
        aria-valuetext={lectureTime(cursor.time, run.ended)}
        max={1000}
        value={(1000 * (cursor.time - start)) / length}
        onInput={(event) => cursor.seek(start + Math.round((event.currentTarget.valueAsNumber * length) / 1000))}
      />
    </div>
  );
}

function Speed({ page: { run, cursor, isEndless } }: { page: LecturePage }) {
  const slow = slowMotion(run);
  const speeds = SPEEDS.map(([label, factor]) => ({ label, speed: factor * slow }));
  // A long run also plays as a whole in half a minute.
  const whole = run.ended / 30;
  if (isEndless && slow < 1e9 / 25) speeds.push({ label: 'Real time', speed: 1e9 });
  else if (!isEndless && whole > 40 * slow) speeds.push({ label: `${duration(whole)} a second`, speed: whole });
  // A change of the run also changes its usual message a little.
  const away = (speed: number) => Math.abs(Math.log((speed || 1e-9) / (cursor.speed || 1e-9)));
  const current = speeds.toSorted((a, b) => away(a.speed) - away(b.speed))[0];
  const choose = (select: HTMLSelectElement) => {
    cursor.stop();
    cursor.speed = Number(select.value);
    cursor.toggle();
  };
  return (
    <select
      id="l-speed"
      aria-label="How to play"
      value={current?.speed}
      onChange={(event) => choose(event.currentTarget)}
    >
      {speeds.map(({ label, speed }) => (
        <option key={label} value={speed}>
          {label}
        </option>
      ))}
    </select>
  );
}

/** The keys of the lecture view. A presenter's remote sends Page Up and Page Down, or arrows. */
export function useKeys(page: LecturePage, hands: Hands, toggleVerdict: () => void) {
  const { cursor, run, host } = page;
  useLayoutEffect(() => {
    const [next, back] = [() => cursor.stepBeat(1), () => cursor.stepBeat(-1)];
    const scrolling = { PageDown: next, PageUp: back, Home: () => cursor.seek(0), End: () => cursor.seek(run.ended) };
    const actions: Record<string, () => void> = {
      ArrowRight: next,
      ArrowLeft: back,
      ' ': () => cursor.toggle(),
      v: toggleVerdict,
      a: () => page.make(({ moves }) => moves.endAll()),
      Escape: hands.letGo,
      ...Object.fromEntries(Object.entries(TOOL_KEYS).map(([key, tool]) => [key, () => hands.use(tool)])),
      h: () => page.reveal(false),
      // In a lesson, these keys scroll the lesson.
      ...(host.options.isEmbedded ? {} : scrolling),
    };
    const pressed = (event: KeyboardEvent) => {
      const target = event.target as Element;
      const isInView = host.root.getBoundingClientRect().bottom > innerHeight / 2;
      const isTaken = target.closest(FIELDS) || (event.key === ' ' && target.closest('button, a, summary'));
      const action = actions[event.key];
      if (!action || !isInView || isTaken || event.defaultPrevented) return;
      if (event.ctrlKey || event.metaKey || event.altKey) return;
      event.preventDefault();
      action();
    };
    document.addEventListener('keydown', pressed);
    return () => document.removeEventListener('keydown', pressed);
  });
}
