// The viewer's changes in words, each with a button that takes it back.

import { instant } from '../src/time.js';
import type { Edit } from './moves.ts';
import type { LecturePage } from './page.tsx';

function wordsFor({ run, scene, edits }: LecturePage, edit: Edit): string {
  // A setting that has a control goes by the control's words.
  for (const { label, path, choices } of run.document.puzzle ? [] : (scene.settings ?? [])) {
    const choice = choices.find(({ value }) => edit.line === `${path}=${value}`);
    if (choice) return `Set ${label} to ${choice.label}`;
  }
  const words = scene.editor?.words(edit);
  if (words) return words;
  const index = edits.filter(({ list }) => list === edit.list).indexOf(edit);
  const { text, at } = run.document.added?.filter(({ list }) => list === edit.list)[index] ?? { text: edit.line };
  return typeof at === 'number' ? `${text} at ${instant(at, run.ended).replace(' ', '\u00a0')}` : text;
}

export function Changes({ page }: { page: LecturePage }) {
  const recorded = page.host.live?.world.source.set ?? [];
  const edits = page.edits.filter(({ list, line }) => list !== 'set' || !recorded.includes(line));
  const { editor } = page.scene;
  const undo = (edit: Edit) => (editor?.words(edit) ? editor.undo(edit) : page.change((live) => live.undo(edit)));
  if (edits.length === 0) return null;
  return (
    <ol id="l-changes" aria-label="Your changes">
      {edits.map((edit, index) => {
        if (editor?.words(edit) === null) return null;
        const words = wordsFor(page, edit);
        return (
          <li key={`${index} ${edit.line}`}>
            <span>{words}</span>
            <button type="button" aria-label={`Undo: ${words}`} onClick={() => undo(edit)}>
              Undo
            </button>
          </li>
        );
      })}
    </ol>
  );
}
