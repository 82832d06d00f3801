// The panel of a puzzle: its goal, its settings, the judge's answer to the run, a hint, and the link to hand in.

import './panel.css';
import { useLayoutEffect, useState } from 'preact/hooks';
import { copy } from '../../src/copy.js';
import type { LecturePage } from '../page.tsx';
import { Settings } from '../settings.tsx';
import { Question, Student } from './homework.tsx';
import { markSolved } from './progress.ts';
import { lacksName, type Puzzle } from './puzzle.ts';

const awaitsPrediction = ({ prediction }: Puzzle) => prediction?.given === null;
const isSolved = (puzzle: Puzzle) => puzzle.solved && !awaitsPrediction(puzzle);
const canHandIn = (puzzle: Puzzle) => isSolved(puzzle) && !lacksName(puzzle);

/** A long panel scrolls, and would hide a hint that has just opened. */
const bringIntoView = (element: HTMLElement | null) => element?.scrollIntoView({ block: 'nearest' });

export function PuzzlePanel({ page, puzzle }: { page: LecturePage; puzzle: Puzzle }) {
  const { scenario, goal, hint, settings, prediction, moves_used: used } = puzzle;
  const [solved, isAsking] = [isSolved(puzzle), awaitsPrediction(puzzle)];
  const question = prediction && <Question page={page} prediction={prediction} />;
  useLayoutEffect(() => {
    // A link that is solved when it opens may be anybody's.
    if (solved && page.host.live?.last?.cause === 'gesture') markSolved(scenario);
  }, [solved, scenario]);
  // The panel outlasts a run, so a hint is open only for the puzzle where it was asked for.
  const [hinted, setHinted] = useState<string | null>(null);
  const showsHint = hinted === goal;
  const choose = (path: string, value: string) => {
    const isAsWritten = settings.find((own) => own.path === path)?.written === value;
    page.choose(path, isAsWritten ? null : value);
  };
  return (
    <section id="l-puzzle" data-solved={solved}>
      <h2 id="l-goal">{goal}</h2>
      {puzzle.variants > 0 && <Student page={page} puzzle={puzzle} />}
      {isAsking && question}
      {settings.length > 0 && (
        <Settings settings={settings.map((own) => ({ ...own, value: own.value ?? '' }))} onChoose={choose} />
      )}
      <Answer puzzle={puzzle} />
      {solved && lacksName(puzzle) && <p>To hand this puzzle in, enter your name and solve your own variant.</p>}
      <div class="l-puzzle-actions">
        {canHandIn(puzzle) && <HandIn id="l-hand-in" link={page.host.link} />}
        {hint && !solved && (
          <button
            type="button"
            id="l-ask-hint"
            aria-expanded={showsHint}
            onClick={() => setHinted(showsHint ? null : goal)}
          >
            {showsHint ? 'Hide hint' : 'Hint'}
          </button>
        )}
        {used > 0 && (
          <button type="button" id="l-start-over" onClick={() => page.reset()}>
            Start over
          </button>
        )}
      </div>
      {showsHint && !solved && (
        <p id="l-puzzle-hint" ref={bringIntoView}>
          {hint}
        </p>
      )}
      {!isAsking && question}
    </section>
  );
}

function HandIn({ id, link }: { id: string; link(): string }) {
  return (
    <button type="button" id={id} class="l-main" onClick={(event) => copy(event.currentTarget, link())}>
      Copy link to hand in
    </button>
  );
}

function stateOf(puzzle: Puzzle): string {
  if (!puzzle.solved) return 'Not solved yet';
  if (awaitsPrediction(puzzle)) return 'Predict to finish';
  return lacksName(puzzle) ? '✓ Goal reached, as practice' : '✓ Solved';
}

/** On a phone, the panel is below the picture. This line stays in sight, and leads there. */
export function PuzzleBar({ puzzle, link }: { puzzle: Puzzle; link(): string }) {
  const toPanel = () => document.querySelector('#l-goal + *')?.scrollIntoView();
  return (
    <div id="l-puzzle-bar" data-solved={isSolved(puzzle)}>
      <strong>{stateOf(puzzle)}</strong>
      {canHandIn(puzzle) && <HandIn id="l-bar-hand-in" link={link} />}
      <button type="button" id="l-to-panel" onClick={toPanel}>
        {awaitsPrediction(puzzle) ? 'Predict ↓' : puzzle.moves_used > 0 ? 'Your moves ↓' : 'Details ↓'}
      </button>
    </div>
  );
}

function Answer({ puzzle }: { puzzle: Puzzle }) {
  const { broken_rules: broken, subgoals, moves_used: used, max_moves: max } = puzzle;
  return (
    <div id="l-answer" role="status">
      <p>
        <strong>{stateOf(puzzle)}</strong>
        <span id="l-moves" class={max !== null && used > max ? 'l-over' : undefined}>
          {max === null ? `Moves: ${used}` : `Moves: ${used} of ${max}`}
        </span>
      </p>
      <ul>
        {broken.map((rule, index) => (
          <li key={index} class="l-broken">
            <i aria-hidden="true">✗</i>
            <span>{rule}</span>
          </li>
        ))}
        {subgoals.map(({ check, text, met, verdict, detail }) => (
          <li key={check} class={met ? 'l-met' : undefined}>
            <i aria-hidden="true">{met ? '✓' : '○'}</i>
            <span>
              {!met && <b>Needed: </b>}
              {text}
              {!met && verdict === 'fail' && detail && <small>Now: {detail}</small>}
              {/* The detail of a check without a verdict is advice for the scenario's author. */}
              {!met && verdict === 'unknown' && <small>Undecided so far.</small>}
            </span>
          </li>
        ))}
      </ul>
    </div>
  );
}
