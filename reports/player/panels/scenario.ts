// The debugger's form with the scenario's text and seed. Typed text stays a draft of its scenario until it has run.

import { Refusal } from '../src/engine.js';
import type { Live } from '../state/live.ts';
import { download, type Notation, notationOf, save } from '../state/save.ts';
import { recall, remember } from '../state/storage.ts';
import { type Scenario, scenarioOf, World } from '../state/world.ts';
import { find } from './elements.ts';
import { SeedsPanel } from './seeds.ts';
import { selectSpan } from './selection.ts';

/** A text field has line feeds only. */
const asTyped = (text: string) => text.replaceAll('\r\n', '\n');
const draftKey = ({ scenario, text }: World) => `squall-draft ${scenario.name}\n${text}`;

export class ScenarioPanel {
  private readonly live: Live;
  private readonly seeds: SeedsPanel;
  private readonly library = find<HTMLSelectElement>('library');
  private readonly notation = find<HTMLSelectElement>('notation');
  private readonly text = find<HTMLTextAreaElement>('text');
  private readonly seed = find<HTMLInputElement>('seed');
  /** The world that the form shows. */
  private shown: World | null = null;
  private shownSeed = '';
  private hasLibrary = false;

  constructor(live: Live) {
    this.live = live;
    this.seeds = new SeedsPanel(live);
    const file = find<HTMLInputElement>('file');
    find('scenario').addEventListener('submit', (event) => {
      event.preventDefault();
      this.run();
    });
    this.text.addEventListener('keydown', ({ key, ctrlKey, metaKey }) => {
      if (key === 'Enter' && (ctrlKey || metaKey)) this.run();
    });
    this.text.addEventListener('input', () => remember(draftKey(live.world), this.text.value));
    this.library.addEventListener('change', () => this.pick(this.library.value));
    find('many').addEventListener('click', async () => (await this.runDraft()) && this.seeds.judge());
    find('save').addEventListener('click', () => this.save(this.notation.value as Notation));
    find('open').addEventListener('click', () => file.click());
    file.addEventListener('change', () => {
      for (const chosen of file.files ?? []) this.open(chosen);
      file.value = '';
    });
  }

  /** Shows or hides the form. */
  async toggle() {
    if (find('scenario').toggleAttribute('hidden')) return;
    this.text.focus({ preventScroll: true });
    this.library.scrollIntoView({ block: 'nearest' });
    if (this.hasLibrary) return;
    await this.live.work('Loading…', async () => {
      const { names } = await this.live.engine.ask<{ names: string[] }>('library');
      this.library.append(...names.filter((name) => !this.isListed(name)).map((name) => new Option(name)));
      this.hasLibrary = true;
    });
  }

  /** Shows the world. A field keeps what the viewer has typed, unless its part of the world has changed. */
  draw() {
    const { world, about } = this.live;
    const { shown } = this;
    const { name } = world.scenario;
    this.shown = world;
    this.seeds.draw();
    if (!this.isListed(name)) this.library.prepend(new Option(name));
    this.library.value = name;
    if (shown?.scenario.name !== name) this.notation.value = notationOf(world);
    const isSameText = shown !== null && draftKey(shown) === draftKey(world);
    const seed = world.seed ?? about?.seed ?? '';
    if (!isSameText || seed !== this.shownSeed) this.seed.value = seed;
    this.shownSeed = seed;
    const text = recall(draftKey(world)) ?? asTyped(world.text);
    if (isSameText || text === this.text.value) return;
    this.text.value = text;
    this.text.setSelectionRange(0, 0);
  }

  private isListed(name: string): boolean {
    return [...this.library.options].some(({ value }) => value === name);
  }

  /** Returns the world that the form describes. */
  private read(world: World): World {
    const text = this.text.value === asTyped(world.text) ? world.text : this.text.value;
    const seed = this.seed.value.trim();
    const isSameSeed = seed === (world.seed ?? this.live.about?.seed);
    return world.with({ text, seed: isSameSeed ? world.seed : seed || null });
  }

  private async run(): Promise<boolean> {
    const { live } = this;
    let keys: string[] = [];
    const hasRun = await live.change((world) => {
      const typed = this.read(world);
      keys = [draftKey(world), draftKey(typed)];
      return { world: typed, from: null };
    });
    const [before = '', after = ''] = keys;
    if (hasRun) {
      // The viewer may have typed on during the run.
      const draft = recall(before);
      remember(before, null);
      if (draft !== null && draft !== asTyped(live.world.text)) {
        remember(after, draft);
        this.text.value = draft;
      }
    } else if (live.news.span) selectSpan(this.text, live.news.span);
    return hasRun;
  }

  /** Runs what the viewer has typed, if anything. Resolves to whether the page then shows the form's run. */
  private async runDraft(): Promise<boolean> {
    const { world } = this.live;
    return this.read(world).link() === world.link() || this.run();
  }

  /** Text that does not run is saved as it is. */
  private async save(notation: Notation) {
    if (await this.runDraft()) await save(this.live, notation);
    else download(`${this.live.world.stem}-draft.txt`, this.text.value);
  }

  private async take(load: () => Promise<Scenario>) {
    await this.live.change(async ({ source }) => ({
      world: new World(source, await load()),
      from: null,
      startsOver: true,
    }));
    this.draw();
  }

  /** Opens a scenario of the library, the recorded one, or a file that was open before. */
  private pick(name: string) {
    const { live } = this;
    const known = [live.world.source, ...[...live.earlier.values()].map(({ world }) => world.scenario).reverse()];
    this.take(async () => known.find((own) => own.name === name) ?? scenarioOf(name, await live.textOf(name), true));
  }

  private open(file: File) {
    this.take(async () => scenarioOf(file.name, await textOf(file), false));
  }
}

async function textOf(file: File): Promise<string> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  const encoding = { '255,254': 'utf-16le', '254,255': 'utf-16be' }[String(bytes.subarray(0, 2))] ?? 'utf-8';
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    throw new Refusal(`${file.name} is not valid ${encoding.toUpperCase()}; save it as UTF-8`);
  }
}
