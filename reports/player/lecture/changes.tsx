// The viewer's changes in words, each with a button that takes it back.

import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Added } from '../generated/teaching.ts';
import { lectureTime } from '../src/time.js';
import { descriptionsOf } from './added.ts';
import { isExtension } from './endless.ts';
import type { Edit } from './moves.ts';
import type { LecturePage } from './page.tsx';

function wordsFor({ run, scene }: LecturePage, edit: Edit, description: Added | undefined): string {
  // A setting that has a control goes by the control's words.
  for (const { label, path, choices } of run.document.puzzle ? [] : (scene.settings ?? [])) {
    const choice = choices.find(({ value }) => edit.line === `${path}=${value}`);
    if (choice) return `Set ${label} to ${choice.label}`;
  }
  const words = scene.words?.(edit) ?? scene.editor?.words(edit);
  if (words) return words;
  const { text, at } = description ?? { text: edit.line };
  return typeof at === 'number' ? `${text} at ${lectureTime(at, run.ended).replace(' ', '\u00a0')}` : text;
}

export function Changes({ page }: { page: LecturePage }) {
  const recorded = page.host.live?.world.source.set ?? [];
  const edits = page.edits.filter(
    (edit) => edit.list !== 'set' || !(recorded.includes(edit.line) || isExtension(page.run, edit)),
  );
  const row = useRef<HTMLOListElement>(null);
  useLayoutEffect(() => row.current?.scrollTo(row.current.scrollWidth, 0), [edits.length]);
  const { editor } = page.scene;
  const descriptions = descriptionsOf(page.edits, page.run.document.added ?? []);
  const undo = (edit: Edit) => (editor?.words(edit) ? editor.undo(edit) : page.change((live) => live.undo(edit)));
  // The row is there before the first change, which would otherwise shrink the picture.
  if (!page.host.live) return null;
  return (
    <ol ref={row} id="l-changes" aria-label="Your changes">
      {edits.map((edit, index) => {
        if (editor?.words(edit) === null) return null;
        const words = wordsFor(page, edit, descriptions.get(edit));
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
