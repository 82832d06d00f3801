// Safety and service in a few words each. A system can keep all its promises and still answer nobody.

import { isSandbox, sandboxOf } from './endless.ts';
import type { LecturePage } from './page.tsx';
import type { Check, Operation } from './run.ts';

export interface Standing {
  text: string;
  kind: string;
}

const VERDICTS: Record<string, string> = { pass: '✓ Checks pass', fail: '✗ A check fails', unknown: '? Undecided' };

/** A program's invariants share one check with its crashes, so its safety has no verdict of its own. */
const isSafety = ({ run }: LecturePage, { name }: Check) =>
  !run.document.is_external && sandboxOf(run)?.safety_checks.includes(name);

/** An endless run is computed ahead, and the viewer can still prevent a failure that lies ahead. */
const hasFailed = ({ run, cursor }: LecturePage, { verdict, at }: Check) =>
  verdict === 'fail' && !(isSandbox(run) && (at ?? 0) > cursor.time);

/** The verdict of the safety checks, or of all checks in a run without any. */
export function safetyOf(page: LecturePage): Standing {
  const { checks, verdict } = page.run.document;
  const { protocol } = page.scene;
  const safety = checks.filter((check) => isSafety(page, check));
  if (safety.length === 0) return { text: VERDICTS[verdict] ?? '', kind: verdict };
  if (safety.some((check) => hasFailed(page, check)))
    return { text: protocol ? `✗ ${protocol} broke a promise` : '✗ Safety is violated', kind: 'fail' };
  if (safety.some((check) => check.verdict === 'unknown')) return { text: '? Undecided', kind: 'unknown' };
  return { text: protocol ? `✓ ${protocol} kept its promises` : '✓ Safety holds', kind: 'pass' };
}

/** A check that has not passed and that `safetyOf` leaves out, or else the requests at this moment. */
export function serviceOf(page: LecturePage): Standing | null {
  const { checks } = page.run.document;
  const others = checks.filter((check) => !isSafety(page, check));
  if (!page.isRevealed || others.length === checks.length) return requestsOf(page);
  const failed = others.find((check) => hasFailed(page, check));
  const open = others.find(({ verdict }) => verdict === 'unknown');
  // These checks judge a whole run, so in an endless one the waiting requests come first.
  const requests = requestsOf(page);
  if (page.isEndless && requests?.kind === 'waits') return requests;
  if (failed) return { text: `✗ The check “${failed.name}” fails`, kind: 'fail' };
  // A violation can stop the run before the other checks are decided.
  return open && safetyOf(page).kind !== 'fail'
    ? { text: `? The check “${open.name}” is undecided`, kind: 'waits' }
    : requests;
}

function requestsOf({ run, scene, cursor: { time } }: LecturePage): Standing | null {
  if (run.document.clients.length === 0 || time < run.from || time > run.until) return null;
  // The client of an unanswered operation from before the recording may have given up long ago.
  const begun = run.operations.filter(({ from, left }) => from <= time && (from >= run.from || left < Infinity));
  const isWaiting = ({ left, end }: Operation) => left > time || (end === 'unknown' && left >= run.ended);
  const waiting = begun.filter(isWaiting);
  const [oldest] = waiting;
  if (!oldest) {
    const end = begun.at(-1)?.end ?? 'ok';
    if (end === 'ok') return { text: 'No request waits', kind: 'idle' };
    return { text: `The last request ${end === 'failed' ? 'failed' : 'got no answer'}`, kind: 'waits' };
  }
  const reason = scene.waitsFor?.(oldest, time);
  const count = waiting.length === 1 ? '1 request waits' : `${waiting.length} requests wait`;
  return { text: reason ? `${count}${waiting.length > 1 ? '; the oldest' : ''}: ${reason}` : count, kind: 'waits' };
}
