// The viewer's changes in words, each with a button that takes it back.

import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Added } from '../generated/teaching.ts';
import { lectureTime } from '../src/time.js';
import type { Edit } from '../state/world.ts';
import { descriptionsOf } from './added.ts';
import { isExtension } from './endless.ts';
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

/** The setting that an edit replaces, if it replaces one. */
const settingOf = ({ list, line }: Edit) => (list === 'set' ? /^([^=]*[^=+])=/.exec(line)?.[1] : undefined);

export function Changes({ page }: { page: LecturePage }) {
  const own = page.host.live?.world.ownEdits.filter((edit) => !isExtension(page.run, edit)) ?? [];
  // A setting shows its latest value. Undo brings the one before it back.
  const edits = own.filter(
    (edit) => !settingOf(edit) || own.findLast((to) => settingOf(to) === settingOf(edit)) === edit,
  );
  const row = useRef<HTMLOListElement>(null);
  useLayoutEffect(() => row.current?.scrollTo(row.current.scrollWidth, 0), [edits.length]);
  const { editor } = page.scene;
  const descriptions = descriptionsOf(page.run, page.edits);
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
            <button type="button" aria-label={`Undo: ${words}`} onClick={() => page.undo(edit)}>
              Undo
            </button>
          </li>
        );
      })}
    </ol>
  );
}
