// The story of a violation, as `squall diagnose` tells it. A written page holds it. For any other run, the engine tells it on request.

/** The check that the story is about: the first that fails. */
export const explainedCheck = (run) => run.document.checks.find(({ verdict }) => verdict === 'fail');

/** Asks the engine for a run's story if the page lacks it. Resolves to an empty text, or to the reason why there is no story. */
export async function fetchExplanation(run, live) {
  if (run.document.explanation) return '';
  if (!live) return 'This page has no story for so long a run. The command `diagnose` tells it, from the file run.capsule beside the page.';
  try {
    await live.explain(run.document);
    return '';
  } catch (trouble) {
    return `The engine did not tell the story: ${trouble.message}`;
  }
}

/** The steps with the story's sentences among them. These replace a step of the same instant, unless it is a violation. */
export function withExplanation(run, steps) {
  const { causes = [], events = [] } = run.document.explanation ?? {};
  const all = new Map(steps.map((step) => [step.at, step]));
  for (const [at, sentences] of Map.groupBy([...events, ...causes], (step) => step.at)) {
    const { kind = 'story', who = [] } = all.get(at) ?? {};
    // A cause repeats what the events of its instant say.
    const told = sentences.filter((step) => causes.includes(step));
    const text = (told.length > 0 ? told : sentences).map((step) => step.text.replace(/\.$/, '')).join('. ');
    if (kind !== 'violation' && kind !== 'end') all.set(at, { at, text, kind, rank: 3, who });
  }
  return [...all.values()].sort((a, b) => a.at - b.at);
}
