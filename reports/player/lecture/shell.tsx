// The layout of the lecture view: a caption, a picture, the viewer's tools and the playback controls.

import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { copy } from '../src/copy.js';
import { lectureTime } from '../src/time.js';
import { Changes } from './changes.tsx';
import { clamp } from './geometry.ts';
import { useHands } from './hands.ts';
import { Inspector } from './inspector.tsx';
import type { LecturePage } from './page.tsx';
import { PHONE_WIDTH, Picture } from './picture.tsx';
import { Playback, useKeys } from './playback.tsx';
import { PuzzleBar, PuzzlePanel } from './puzzle/panel.tsx';
import { Settings } from './settings.tsx';
import { safetyOf, serviceOf } from './standing.ts';
import { Story, storyOf } from './story/panel.tsx';
import { Prose } from './story/prose.tsx';
import { Tools } from './tools.tsx';
import { ClocksButton } from './views/time/button.tsx';
import { Witness } from './witness.tsx';

/** From this width on, a witness or the story fits beside the picture. */
const WIDE = 1000;

/** The size of normal text for the window's size. */
function useEm(): number {
  const measure = () => Math.round(clamp(Math.min(innerWidth / 71, innerHeight / 41), 14, 32));
  const [em, setEm] = useState(measure);
  useLayoutEffect(() => {
    const resized = () => setEm(measure());
    addEventListener('resize', resized);
    return () => removeEventListener('resize', resized);
  }, []);
  return em;
}

/** Whether the window has room for a panel beside the picture. */
function useIsWide(): boolean {
  const [isWide, setIsWide] = useState(innerWidth >= WIDE);
  useLayoutEffect(() => {
    const resized = () => setIsWide(innerWidth >= WIDE);
    addEventListener('resize', resized);
    return () => removeEventListener('resize', resized);
  }, []);
  return isWide;
}

/** Whether the witness is open, and the ways to open and close it. */
function useWitness(page: LecturePage, isWide: boolean) {
  const { run, step, cursor, isRevealed } = page;
  /** The viewer's choice to open or close the witness holds at the moment where it was made. */
  const [choice, setChoice] = useState<{ at: number; isOpen: boolean } | null>(null);
  const hasRoom = isWide && !run.document.puzzle;
  const isAtViolation = hasRoom && step?.kind === 'violation' && step.at === cursor.time;
  const isOpen = isRevealed && (choice?.at === cursor.time ? choice.isOpen : isAtViolation);
  const explain = (isWanted: boolean) => {
    const times = run.document.checks.flatMap(({ verdict, at }) => (verdict === 'fail' ? [at ?? run.ended] : []));
    page.reveal(true);
    if (isWanted && times.length > 0) cursor.seek(Math.min(...times));
    setChoice({ at: cursor.time, isOpen: isWanted });
  };
  const visit = (time: number) => {
    cursor.seek(time);
    // Where the witness covers the picture, it gives way.
    setChoice({ at: time, isOpen: hasRoom });
  };
  return { isOpen, explain, visit, close: () => setChoice({ at: cursor.time, isOpen: false }) };
}

/** Whether the page begins with a title and one thing to try. In a lesson, the lesson's text does that. */
const hasWelcome = ({ run, host }: LecturePage) =>
  Boolean(run.document.header?.is_sandbox && run.document.about) && !run.document.puzzle && !host.options.isEmbedded;

export function Shell({ page }: { page: LecturePage }) {
  const [isWide, header] = [useIsWide(), storyOf(page)];
  const isBeside = isWide && !page.scene.needsWidth;
  return (
    <>
      <Player page={page} isWide={isWide} isStoryBeside={isBeside} />
      {header && !isBeside && <Story page={page} header={header} />}
    </>
  );
}

function Player({ page, isWide, isStoryBeside }: { page: LecturePage; isWide: boolean; isStoryBeside: boolean }) {
  const { run, scene, host } = page;
  const { puzzle } = run.document;
  const [em, hands, header] = [useEm(), useHands(page), storyOf(page)];
  const { isOpen, explain, visit, close } = useWitness(page, isWide);
  const [wantsStory, setWantsStory] = useState<boolean | null>(null);
  // The witness and the editor take the story's place.
  const showsStory = isStoryBeside && (wantsStory ?? !hasWelcome(page)) && !isOpen && hands.tool !== 'Edit';
  const toggleStory = () => {
    if (!isStoryBeside) return document.getElementById('l-story')?.scrollIntoView();
    setWantsStory(!showsStory);
    if (hands.tool === 'Edit') hands.take(null);
    close();
  };
  useKeys(page, hands, () => explain(!isOpen));
  return (
    <div class="l-shell" style={{ fontSize: `${em}px` }} data-scene={page.viewName} aria-busy={host.news.doing !== ''}>
      <Head page={page} isOpen={isOpen} explain={explain}>
        {header && (
          <button
            type="button"
            id="l-tell"
            aria-expanded={isStoryBeside ? showsStory : undefined}
            onClick={toggleStory}
          >
            {isStoryBeside ? 'Story' : 'Story ↓'}
          </button>
        )}
      </Head>
      <Caption page={page} em={em} />
      {/* The controls show below the picture, but Tab reaches them before its many targets. */}
      <div class="l-controls">
        <Playback page={page} />
        <div class="l-bench">
          {!puzzle && scene.settings && (
            <Settings settings={scene.settings} onChoose={(path, value) => page.choose(path, value)} />
          )}
          <Tools page={page} hands={hands} />
        </div>
        {puzzle ? <PuzzleBar puzzle={puzzle} link={host.link} /> : <Changes page={page} />}
      </div>
      <div class="l-body">
        <div class="l-stage">
          <Picture page={page} hands={hands} em={em} />
          {hands.subject && <Inspector page={page} subject={hands.subject} close={hands.letGo} />}
          <Notice page={page} />
        </div>
        {hands.tool === 'Edit' && scene.editor?.panel(hands)}
        {isOpen && <Witness page={page} go={visit} close={close} />}
        {header && showsStory && <Story page={page} header={header} />}
        {puzzle && (
          <aside class="l-aside" aria-label="Puzzle">
            <PuzzlePanel page={page} puzzle={puzzle} />
            <Changes page={page} />
          </aside>
        )}
      </div>
    </div>
  );
}

function Welcome({ page: { run, isRevealed } }: { page: LecturePage }) {
  const lookFor = isRevealed && run.document.header?.look_for;
  return (
    <div class="l-welcome">
      <h1>{run.document.about}</h1>
      {lookFor && (
        <p>
          <b>Try this:</b> <Prose text={lookFor} />
        </p>
      )}
    </div>
  );
}

interface HeadProps {
  page: LecturePage;
  isOpen: boolean;
  explain(isOpen: boolean): void;
  /** Further buttons. */
  children: ComponentChildren;
}

function Head({ page, isOpen, explain, children }: HeadProps) {
  const { host, isRevealed } = page;
  const { scenario } = page.run.document;
  const [safety, service] = [safetyOf(page), serviceOf(page)];
  const toReport = (event: Event) => {
    event.preventDefault();
    document.querySelector('main')?.scrollIntoView();
  };
  return (
    <header class="l-head">
      {hasWelcome(page) ? <Welcome page={page} /> : <h1>{scenario}</h1>}
      <div class="l-standing">
        <p id="l-service" data-kind={service?.kind}>
          {service?.text}
        </p>
        <button
          type="button"
          id="l-verdict"
          class={isRevealed ? `verdict-${safety.kind}` : ''}
          aria-expanded={isOpen}
          title="The checks and their reasons (v)"
          onClick={() => explain(!isOpen)}
        >
          {isRevealed ? safety.text : 'Show verdict'}
        </button>
      </div>
      <ClocksButton page={page} />
      {host.options.isEmbedded ? (
        <a href={page.hash().replace('&embed', '')} target="_blank" rel="noreferrer">
          Full page
        </a>
      ) : (
        <nav aria-label="Run">
          {children}
          <button type="button" id="l-link" onClick={(event) => copy(event.currentTarget, host.link())}>
            Copy link
          </button>
          <button type="button" id="l-debugger" title="All panels, with the verdict (d)" onClick={host.switchView}>
            Debugger
          </button>
          {isRevealed && (
            <button type="button" id="l-report" class={host.isChanged ? 'l-long' : ''} onClick={toReport}>
              {host.isChanged ? 'Report of the unchanged run ↓' : 'Report ↓'}
            </button>
          )}
        </nav>
      )}
    </header>
  );
}

function Caption({ page, em }: { page: LecturePage; em: number }) {
  const { run, step, isRevealed } = page;
  const prompt = page.isEndless && run.from > 0 ? 'Time goes on.' : 'Press Next to see what happens.';
  const opening = (isRevealed && page.edits.length === 0 && !hasWelcome(page) && run.document.about) || prompt;
  const text = step?.text ?? opening;
  const box = useRef<HTMLParagraphElement>(null);
  // The caption has a fixed height, so that the picture stays still. A long text gets smaller letters.
  useLayoutEffect(() => {
    const element = box.current;
    for (let size = innerWidth < PHONE_WIDTH ? 1.25 : 1.55; element && size > 0.9; size -= 0.1) {
      element.style.fontSize = `${size}em`;
      if (element.scrollHeight <= element.clientHeight + 1) break;
    }
  }, [text, em, innerWidth]);
  // The first Tab then leads to the controls. A player in a lesson must not take the keys from its page.
  useLayoutEffect(() => {
    const isFree = document.activeElement === document.body && !page.host.options.isEmbedded;
    if (isFree) box.current?.parentElement?.focus({ preventScroll: true });
  }, []);
  const isPast = step !== null && page.isStepOld;
  return (
    <div class="l-caption" tabindex={-1}>
      <p ref={box} aria-live="polite" data-kind={step?.kind} class={isPast ? 'l-past' : ''}>
        {isPast && <small>At {lectureTime(step.at, run.ended)}: </small>}
        <span id="l-said">{text}</span>
      </p>
    </div>
  );
}

/** What went wrong, the work in progress, or the limits of the recording. */
function Notice({ page }: { page: LecturePage }) {
  const { run, cursor, host } = page;
  const { news, live } = host;
  const notice = (role: 'alert' | 'status', text: string, label: string, action: (() => void) | null) => (
    <div class={`l-notice l-${role}`}>
      <p role={role} data-lines={text.includes('\n') || undefined}>
        {text}
        {news.needsEngine && <code id="l-command">{host.command()}</code>}
      </p>
      {news.needsEngine && (
        <button type="button" id="l-copy-command" onClick={(event) => copy(event.currentTarget, host.command())}>
          Copy
        </button>
      )}
      {news.retry && (
        <button type="button" onClick={news.retry}>
          Try again
        </button>
      )}
      {action && (
        <button type="button" onClick={action}>
          {label}
        </button>
      )}
    </div>
  );
  if (news.wrong) return notice('alert', news.wrong, 'Close', () => news.tell({ wrong: '' }));
  if (news.doing) return notice('status', news.doing, 'Stop', () => live?.stop());
  if (page.scene.coversWholeRun || (cursor.time >= run.from && cursor.time <= run.until)) return null;
  const part = `The recording covers only ${lectureTime(run.from, run.ended)} to ${lectureTime(run.until, run.ended)}.`;
  return notice('status', part, 'Record from here', live && host.record);
}
