// The parts of a puzzle's panel that make it homework: the student's name, and the prediction.

import type { LecturePage } from '../page.tsx';
import { awaitsName, type Prediction, type Puzzle } from './puzzle.ts';

export function Student({ page, puzzle }: { page: LecturePage; puzzle: Puzzle }) {
  const { student, variant, variants } = puzzle;
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const typed = String(new FormData(event.target as HTMLFormElement).get('student'));
    const name = typed.normalize().trim() || null;
    if (name === student) return;
    // Another variant needs other moves, and may have its own seed.
    page.change((_, world) => ({
      world: world.with({ student: name, made: [], seed: null }),
      from: 0,
      startsOver: true,
    }));
  };
  return (
    <div id="l-student">
      <details key={student} open={awaitsName(page.run.document)}>
        <summary>
          {student ? `${student}: variant ${variant?.number} of ${variants}` : 'Homework? Enter your name first'}
        </summary>
        <form onSubmit={submit}>
          <label for="l-name">
            Your name or ID, as on the class list. A new name takes back your moves, and Back restores them.
          </label>
          <input id="l-name" name="student" defaultValue={student ?? ''} maxLength={100} autocomplete="off" />
          <button type="submit">Get my variant</button>
        </form>
      </details>
      {variant?.description && <p>{variant.description}</p>}
    </div>
  );
}

export function Question({ page, prediction }: { page: LecturePage; prediction: Prediction }) {
  const { question, choices, given, right, answer, explanation } = prediction;
  const predict = (choice: string) =>
    page.change((_, world) => (world.prediction === null ? { world: world.with({ prediction: choice }) } : null));
  if (given === null) {
    return (
      <fieldset id="l-prediction" aria-labelledby="l-question">
        <p id="l-question">
          <b>Predict:</b> {question} <small>You have one try.</small>
        </p>
        {choices.map((choice) => (
          <button key={choice} type="button" onClick={() => predict(choice)}>
            {choice}
          </button>
        ))}
      </fieldset>
    );
  }
  return (
    <details id="l-prediction" data-right={right} open={right !== null}>
      <summary>You predicted: {given}</summary>
      <p class="l-asked">{question}</p>
      {right !== null && (
        <p>
          <b>{right ? '✓ Right.' : `✗ The answer is “${answer}”.`}</b> {explanation}
        </p>
      )}
    </details>
  );
}
