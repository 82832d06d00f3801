// The list of lessons, and the page of one lesson.

import { useLayoutEffect } from 'preact/hooks';
import { capitalized, isHeading, isTable, type Lesson, PAGE, playerOf, ROOT, tokensOf } from './content.ts';
import { Definition } from './glossary.tsx';
import { anchorOf, Markdown } from './markdown.tsx';
import { Progress, PuzzleList } from './puzzles.tsx';

export function Lessons({ lessons }: { lessons: Lesson[] }) {
  const tokens = tokensOf(PAGE);
  const table = tokens.findIndex(isTable);
  return (
    <main>
      <header class="c-head">
        <Markdown page={PAGE} tokens={tokens.slice(0, table)} />
      </header>
      <div class="c-cards">
        {lessons.map(({ page, number, title, problem, ideas, puzzles }) => (
          <a key={page} class="c-card c-lesson" href={`${page}.html`}>
            <h2>
              <b class="c-number">{number}</b>
              {title}
            </h2>
            <p>{problem}</p>
            <small>{capitalized(ideas)}</small>
            <Progress puzzles={puzzles} />
          </a>
        ))}
      </div>
      <p class="c-note">
        Or experiment freely, in the <a href="index.html">Raft sandbox</a> and the{' '}
        <a href={`${playerOf('lesson/time-sequential')}#history`}>consistency playground</a>.
      </p>
      <Markdown page={PAGE} tokens={tokens.slice(table + 1)} />
    </main>
  );
}

/** A lesson, or another page of the book. */
export function Chapter({ lessons }: { lessons: Lesson[] }) {
  const tokens = tokensOf(PAGE);
  const lesson = lessons.find(({ page }) => page === PAGE);
  const sections = tokens.filter(isHeading).filter(({ depth }) => depth === 2);
  useLayoutEffect(connectPlayers, []);
  return (
    <main class="c-chapter">
      <header>
        <p class="c-kicker">
          {lesson ? `Lesson ${lesson.number} of ${lessons.length}` : PAGE.startsWith('lab') ? 'Lab' : 'Manual'}
        </p>
        <Markdown page={PAGE} tokens={tokens.slice(0, 1)} />
        <nav class="c-chips" aria-label="Sections">
          {sections.map(({ text }) => (
            <a key={text} class="c-chip" href={`#${anchorOf(text)}`}>
              {text}
            </a>
          ))}
        </nav>
      </header>
      <Markdown page={PAGE} tokens={tokens.slice(1)} />
      {lesson && <Ending lesson={lesson} next={lessons[lesson.number]} />}
      <Definition />
    </main>
  );
}

function Ending({ lesson, next }: { lesson: Lesson; next?: Lesson }) {
  return (
    <footer class="c-cards">
      <section class="c-card">
        <PuzzleList puzzles={lesson.puzzles} />
        <Progress puzzles={lesson.puzzles} />
      </section>
      <a class="c-card" rel="next" href={`${ROOT}${next?.page ?? 'library'}.html`}>
        <p class="c-kicker">Next →</p>
        <h2>{next?.title ?? 'The library'}</h2>
        <p>{next?.problem ?? 'Step through the bugs and outages of real systems.'}</p>
      </a>
    </footer>
  );
}

/** Sends the arrow keys to the player in view, and fits each frame to its player. */
function connectPlayers() {
  const frames = [...document.querySelectorAll('iframe')];
  addEventListener('keydown', (event) => {
    if (!['ArrowLeft', 'ArrowRight'].includes(event.key)) return;
    const frame = frameInView(frames);
    frame?.focus({ preventScroll: true });
    frame?.contentDocument?.body.dispatchEvent(new KeyboardEvent('keydown', event));
  });
  addEventListener('scroll', () => {
    const focused = frames.find((frame) => frame === document.activeElement);
    if (focused && focused !== frameInView(frames)) focused.blur();
  });
  for (const frame of frames) frame.addEventListener('load', () => keepFitting(frame));
}

/** The frame that fills most of the window, if it fills a good part. */
function frameInView(frames: HTMLIFrameElement[]): HTMLIFrameElement | undefined {
  const visible = (frame: HTMLIFrameElement) => {
    const { top, bottom } = frame.getBoundingClientRect();
    return Math.min(bottom, innerHeight) - Math.max(top, 0);
  };
  return frames.filter((frame) => visible(frame) > innerHeight / 4).sort((a, b) => visible(b) - visible(a))[0];
}

/** On a phone, a puzzle is taller than other players. Its frame grows, so that only the lesson scrolls. */
function keepFitting(frame: HTMLIFrameElement) {
  // A browser hides the content of a frame that comes from a disk.
  const page = frame.contentDocument;
  if (!page?.defaultView) return;
  const fit = () => {
    frame.style.minHeight = '';
    const hidden = (page.getElementById('lecture')?.offsetHeight ?? 0) - page.documentElement.clientHeight;
    if (hidden > 0) frame.style.minHeight = `${frame.offsetHeight + hidden}px`;
  };
  new page.defaultView.ResizeObserver(() => requestAnimationFrame(fit)).observe(page.documentElement);
}
