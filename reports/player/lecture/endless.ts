// Time without an end. The page reruns the scenario with a later `run.duration` before the viewer gets there, and
// moves the recorded part along. All faults heal at that duration, so the viewer never sees it.

import { exact } from '../src/time.js';
import type { Edit } from '../state/world.ts';
import type { Run } from './run.ts';

/** A run doubles until it grows by this many usual message delays, or by its written duration. */
const STRIDE_DELAYS = 800;
/** The number of events before the moment that a moved recording keeps. */
const EVENTS_BEHIND = 4000;
const [ENDLESS, NO_STOP, DURATION] = ['endless=true', 'run.stop=None', 'run.duration='];

export const sandboxOf = (run: Run) => run.document.sandbox;

/** Whether the scenario or the viewer asks for time without an end. */
export const isSandbox = (run: Run) => Boolean(sandboxOf(run)?.is_endless) && !run.document.puzzle;

/** Whether a later duration makes the run longer. A broken invariant or a limit ends it for good. */
export function canGoOn(run: Run): boolean {
  const { heals, puzzle } = run.document;
  const sandbox = sandboxOf(run);
  return sandbox !== undefined && !puzzle && (run.ended >= heals || sandbox.has_stop);
}

/** The last instant that a longer run shares with this one. */
export const horizonOf = (run: Run) => Math.min(run.document.heals - 1, run.ended);

/** Whether an edit only lets time go on. */
export const isExtension = (run: Run, { list, line }: Edit) =>
  isSandbox(run) && list === 'set' && (line === ENDLESS || line === NO_STOP || line.startsWith(DURATION));

const strideOf = (run: Run) =>
  Math.max(Math.min(STRIDE_DELAYS * run.flights.usual, horizonOf(run)), sandboxOf(run)?.written_duration ?? 0);

const isNearEnd = (run: Run, time: number) => horizonOf(run) - time < Math.min(strideOf(run) / 2, horizonOf(run) / 4);

/** Whether the run, or the recording if the picture needs it, ends soon after `time` or lacks it. */
export function runsOut(run: Run, time: number, needsRecording: boolean): boolean {
  const isNearCut = run.until < horizonOf(run) && time > run.until - (run.until - run.from) / 4;
  return isNearEnd(run, time) || (needsRecording && (time < run.from || isNearCut));
}

/** The edits of a run that goes on well beyond `time`, and the start of its recording. */
export function extended(run: Run, edits: Edit[], time: number): { edits: Edit[]; from: number } {
  const wanted = isNearEnd(run, time) ? Math.ceil((time + strideOf(run)) / 1e9) * 1e9 : 0;
  const lines = [
    ...(isSandbox(run) ? [] : [ENDLESS]),
    ...(sandboxOf(run)?.has_stop ? [NO_STOP] : []),
    DURATION + exact(Math.max(wanted, run.document.heals)),
  ];
  const others = edits.filter(({ list, line }) => list !== 'set' || !line.startsWith(DURATION));
  const behind = (EVENTS_BEHIND * (run.until - run.from)) / Math.max(run.events.count, 1);
  const isRecorded = time >= run.from && time <= run.until;
  const from = isRecorded ? (run.events.at[run.eventAt(time) - EVENTS_BEHIND] ?? run.from) : time - behind;
  return { edits: [...others, ...lines.map((line) => ({ list: 'set', line }))], from: Math.max(0, Math.floor(from)) };
}
