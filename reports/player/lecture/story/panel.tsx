// The story of a run, in its author's words: what happens, what to look for, and what to change next.

import './story.css';
import type { OfferedChange, PageHeader } from '../../generated/teaching.ts';
import { copy } from '../../src/copy.js';
import type { LecturePage } from '../page.tsx';
import { isApplied, take } from './offers.ts';
import { Pointing, Prose } from './prose.tsx';

/** The header, if it has a text and the page may show it. It would give away a prediction or a puzzle's solution. */
export function storyOf({ run, isRevealed, host }: LecturePage): PageHeader | null {
  const header = run.document.header;
  if (!header || !isRevealed || run.document.puzzle || host.options.isEmbedded) return null;
  const { story, source, look_for: lookFor, changes } = header;
  return story.length > 0 || source || lookFor || changes.length > 0 ? header : null;
}

/** The addresses in a source are links only if the scenario is from the library. */
function Source({ text, hasLinks }: { text: string; hasLinks: boolean }) {
  const parts = hasLinks ? text.split(/(https:\/\/\S*[\w/])/) : [text];
  return (
    <p class="l-footnote">
      Source:{' '}
      {parts.map((part, index) =>
        index % 2 === 1 ? (
          <a key={index} href={part} target="_blank" rel="noreferrer">
            {part}
          </a>
        ) : (
          <Prose key={index} text={part} />
        ),
      )}
    </p>
  );
}

export function Story({ page, header }: { page: LecturePage; header: PageHeader }) {
  const { about, scenario, in_library: isLibrary = false } = page.run.document;
  const hasReport = document.querySelector('main') !== null;
  const context = { metrics: header.metrics, isLibrary, hasCharts: hasReport };
  return (
    <section id="l-story" aria-label="Story" tabindex={0}>
      {about && <h2>{about}</h2>}
      {header.story.map((text, index) => (
        <p key={index}>
          <Pointing text={text} {...context} />
        </p>
      ))}
      {header.look_for && (
        <>
          <h3>Look for{page.edits.length > 0 && <small> in the unchanged run</small>}</h3>
          <p>
            <Pointing text={header.look_for} {...context} />
          </p>
        </>
      )}
      {header.changes.length > 0 && (
        <>
          <h3>Change next</h3>
          <ul>
            {header.changes.map((change, index) => (
              <li key={index}>
                <Offer page={page} change={change} />
                {/* The page's charts are of the unchanged run. */}
                <Pointing text={change.effect} {...context} hasCharts={false} />
              </li>
            ))}
          </ul>
        </>
      )}
      {header.source && <Source text={header.source} hasLinks={isLibrary} />}
      {isLibrary && !hasReport && (
        <p class="l-footnote">
          For the metrics and charts, run <code>squall run {scenario} --out out</code>.
        </p>
      )}
    </section>
  );
}

/** Code whose lines break between the parts of a path. */
const Path = ({ text }: { text: string }) => (
  <code>{text.split(/(?<=[.=,(])(?!\d)/).map((part, index) => [part, <wbr key={index} />])}</code>
);

/** Makes a change. If only a terminal can, it copies the command. */
function Offer({ page, change: { action, command } }: { page: LecturePage; change: OfferedChange }) {
  if (!command) return null;
  if (!action || !page.host.live) {
    return (
      <div class="l-terminal">
        <code>{command}</code>
        <button
          type="button"
          title="This command needs a terminal"
          onClick={(event) => copy(event.currentTarget, command)}
        >
          Copy
        </button>
      </div>
    );
  }
  const isPressed = action.kind === 'set' ? isApplied(page, action) : undefined;
  const verb = { set: isPressed ? 'Undo' : 'Try', open: 'Open', debug: 'Debug' }[action.kind];
  return (
    <button type="button" class="l-offer" data-applied={isPressed} onClick={() => take(page, action)}>
      <b>{verb}</b> <Path text={action.kind === 'set' ? action.lines.join('\n') : action.scenario} />
    </button>
  );
}
