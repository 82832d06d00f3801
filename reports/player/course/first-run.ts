// The first run of a player. A report holds it. The course's page asks its engine for the scenario in its query.

import { element } from '../panels/elements.ts';
import { findEngine, Refusal, Stopped } from '../src/engine.js';
import { unpack } from '../src/unpack.js';
import type { Engine } from '../state/live.ts';
import { scenarioOf, World } from '../state/world.ts';

/** After this time, the viewer may start a download or a run again. */
const RETRY_AFTER_MS = 10_000;

/** Returns the run's document and its scenario, or null after showing why there is no run. */
export async function firstRun(): Promise<[unknown, unknown] | null> {
  const status = document.getElementById('c-start');
  if (!status) return [await unpack('run'), await unpack('source')];
  const query = new URLSearchParams(location.search);
  const name = query.get('scenario') ?? status.dataset.scenario ?? '';
  document.documentElement.toggleAttribute('data-embed', new URLSearchParams(location.hash.slice(1)).has('embed'));
  if (query.has('scenario')) {
    document.title = `${name} · Squall`;
    document.querySelector('#c-bar [aria-current]')?.removeAttribute('aria-current');
    document.getElementById('c-invitation')?.remove();
  }
  const engine: Engine = findEngine();
  for (;;) {
    status.role = 'status';
    status.textContent = `Running ${name}…`;
    const timer = setTimeout(
      () =>
        status.append(
          '\n',
          retryButton(() => engine.stop()),
        ),
      RETRY_AFTER_MS,
    );
    let text = '';
    try {
      ({ text } = await engine.ask<{ text: string }>({ show: name }));
      const [run, source] = await play(engine, name, text, query);
      status.remove();
      if (!query.has('scenario')) document.title = `${run.about} · Squall`;
      return [run, source];
    } catch (error) {
      if (error instanceof Stopped) continue;
      clearTimeout(timer);
      status.role = 'alert';
      status.textContent = `Cannot run ${name}.\n${(error as Error).message}`;
      if (error instanceof Refusal) {
        if (error.isTooLarge && query.size === 1) status.replaceWith(storyOf(name, text, error.message));
        return null;
      }
      await new Promise((resolve) => status.append('\n', retryButton(resolve)));
    } finally {
      clearTimeout(timer);
    }
  }
}

const retryButton = (onclick: (event: Event) => void) => element('button', { type: 'button', onclick }, 'Try again');

/** The opening comment and the command of a library scenario that the player cannot show. */
function storyOf(name: string, text: string, reason: string): HTMLElement {
  const comment = (/^(\/\/.*\n)*/.exec(text)?.[0] ?? '').replace(/^\/\/ ?/gm, '');
  const paragraphs = comment.split(/\n(?=\n|- )/).map((part) => element('p', {}, part.replaceAll('`', '')));
  const advice = element('p', {}, `This run needs a terminal, because ${reason}:`);
  const command = element('pre', {}, `squall run ${name} --out out`);
  return element('main', { id: 'c-story' }, element('h1', {}, name), advice, command, ...paragraphs);
}

async function play(engine: Engine, name: string, text: string, query: URLSearchParams) {
  const source = { ...scenarioOf(name, text, true), set: query.getAll('set'), seed: query.get('seed') };
  type Reply = { about: { seed: string }; document: { about: string } };
  const { about, document } = await engine.ask<Reply>({ play: { world: new World(source).request() } });
  return [document, { ...source, seed: about.seed }] as const;
}
