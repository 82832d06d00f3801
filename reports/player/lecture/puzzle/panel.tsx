// The panel of a puzzle: its goal, its settings, the judge's answer to the run, a hint, and the link to hand in.

import './panel.css';
import { useState } from 'preact/hooks';
import { copy } from '../../src/copy.js';
import { Settings } from '../settings.tsx';
import type { Puzzle } from './puzzle.ts';

interface Props {
  puzzle: Puzzle;
  /** Replaces the override of a setting; null removes it. */
  set(path: string, value: string | null): void;
  /** Takes back all changes. */
  reset(): void;
  link(): string;
}

/** A long panel scrolls, and would hide a hint that has just opened. */
const bringIntoView = (element: HTMLElement | null) => element?.scrollIntoView({ block: 'nearest' });

export function PuzzlePanel({ puzzle, set, reset, link }: Props) {
  const { goal, hint, settings, solved, moves_used: used } = puzzle;
  // The panel outlasts a run, so a hint is open only for the puzzle where it was asked for.
  const [hinted, setHinted] = useState<string | null>(null);
  const showsHint = hinted === goal;
  const choose = (path: string, value: string) => {
    const isAsWritten = settings.find((own) => own.path === path)?.written === value;
    set(path, isAsWritten ? null : value);
  };
  return (
    <section id="l-puzzle" data-solved={solved}>
      <h2 id="l-goal">{goal}</h2>
      {settings.length > 0 && (
        <Settings settings={settings.map((own) => ({ ...own, value: own.value ?? '' }))} onChoose={choose} />
      )}
      <Answer puzzle={puzzle} />
      <div class="l-puzzle-actions">
        {solved && <HandIn id="l-hand-in" link={link} />}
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
          <button type="button" id="l-start-over" onClick={reset}>
            Start over
          </button>
        )}
      </div>
      {showsHint && !solved && (
        <p id="l-puzzle-hint" ref={bringIntoView}>
          {hint}
        </p>
      )}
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

const stateOf = ({ solved }: Puzzle) => (solved ? '✓ Solved' : 'Not solved yet');

/** On a phone, the panel is below the picture. This line stays in sight, and leads there. */
export function PuzzleBar({ puzzle, link }: Pick<Props, 'puzzle' | 'link'>) {
  const toPanel = () => document.querySelector('#l-goal + *')?.scrollIntoView();
  return (
    <div id="l-puzzle-bar" data-solved={puzzle.solved}>
      <strong>{stateOf(puzzle)}</strong>
      {puzzle.solved && <HandIn id="l-bar-hand-in" link={link} />}
      <button type="button" id="l-to-panel" onClick={toPanel}>
        {puzzle.moves_used > 0 ? 'Your moves ↓' : 'Details ↓'}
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
