// The steps of the story: what the arrow keys go to. The document has them; reports/src/data/summary/steps.rs chooses them.
// Each has `who`: the peers that it is about, which the stage marks.

import { IS } from './kinds.js';

/** The event that a step of the story is about: of several at its instant, the last of its peers. -1 if there is none. */
export function eventOf(run, { at, who }) {
  const { events } = run;
  for (let i = run.eventAt(at); i >= 0 && events.at[i] === at; i -= 1) {
    const isStep = events.what[i] < IS.send && events.what[i] !== IS.drop;
    if (isStep && (who.length === 0 || who.includes(events.who[i]))) return i;
  }
  return -1;
}

/** The instants of one kind of thing, for the buttons that go to the next. */
export function instants(run) {
  const { statuses, faults: injected, checks } = run.document;
  const elections = statuses.at.filter((_, i) => statuses.rank[i] === 2);
  return {
    election: elections,
    fault: injected.filter((each) => !each.is_idle).map((each) => each.at),
    violation: checks.filter(({ verdict }) => verdict === 'fail').map(({ at }) => at ?? run.ended).sort((a, b) => a - b),
  };
}
