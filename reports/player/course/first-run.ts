// The first run of a player. A report holds it. The course's page asks its engine for the scenario in its query.

import { findEngine } from '../src/engine.js';
import { unpack } from '../src/unpack.js';
import { World } from '../src/world.js';

/** Returns the run's document and its scenario, or null after showing why there is no run. */
export async function firstRun(): Promise<[unknown, unknown] | null> {
  const status = document.getElementById('c-start');
  if (!status) return [await unpack('run'), await unpack('source')];
  const query = new URLSearchParams(location.search);
  const name = query.get('scenario') ?? status.dataset.scenario;
  document.documentElement.toggleAttribute('data-embed', new URLSearchParams(location.hash.slice(1)).has('embed'));
  if (query.has('scenario')) {
    document.title = `${name} · Squall`;
    document.querySelector('#c-bar [aria-current]')?.removeAttribute('aria-current');
    document.getElementById('c-invitation')?.remove();
  }
  status.textContent = `Running ${name}…`;
  try {
    const engine = findEngine();
    const { text } = await engine.ask({ show: name });
    const source = { name, text, set: query.getAll('set'), seed: query.get('seed') };
    const { about, document: run } = await engine.ask({ play: { world: new World(source).request() } });
    status.remove();
    if (!query.has('scenario')) document.title = `${run.about} · Squall`;
    return [run, { ...source, seed: about.seed }];
  } catch (error) {
    status.role = 'alert';
    status.textContent = `Cannot run ${name}.\n${(error as Error).message}`;
    return null;
  }
}
