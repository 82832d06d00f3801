// Puts the page together: the run, its engine, and the view that the address asks for.

import '../player.css';
import { firstRun } from '../course/first-run.ts';
import { showPlayground } from '../lecture/history/playground.tsx';
import { Options } from '../lecture/options.ts';
import { LecturePage, leaveLecture } from '../lecture/page.tsx';
import { ChangesPanel } from '../panels/changes.ts';
import { element, find } from '../panels/elements.ts';
import { ScenarioPanel } from '../panels/scenario.ts';
import { firstAddress, writeAddress } from '../state/address-bar.ts';
import { Live } from '../state/live.ts';
import { LINK_NEEDS_ENGINE, News } from '../state/news.ts';
import { scenarioOf, World } from '../state/world.ts';
import { CUT_SHORT, enclosed, isCutShort, missing, portable, recordedFrom } from './address.js';
import { readColors } from './colors.js';
import { resolved } from './commands.js';
import { copy } from './copy.js';
import { Page, offer } from './debugger.js';
import { findEngine } from './engine.js';
import { Run } from './run.js';
import { exact } from './time.js';

const html = document.documentElement;

/** The `Host` of lecture/page.tsx. */
class Player {
  constructor(recorded, source) {
    [this.recorded, this.source] = [recorded, source];
    [this.page, this.live] = [null, null];
    /** The address that the page is opening, or has failed to open. It stays in the address bar meanwhile. */
    this.asked = null;
    this.title = document.title;
    /** The part of the address that describes a run for which this page has no engine. */
    this.unrun = '';
    this.options = new Options();
    this.options.rebuild = () => this.show(this.page.run);
    this.news = new News(() => this.drawNews());
    this.root = document.createElement('section');
    [this.root.id, this.root.ariaLabel] = ['lecture', 'Lecture view'];
    document.getElementById('player').before(this.root);
    const text = `This report is of the unchanged run (${recorded.scenario}, seed ${recorded.seed}), not of the run above.`;
    this.reportNote = element('p', { id: 'l-unchanged', hidden: true, textContent: text });
    document.querySelector('main')?.prepend(this.reportNote);
    this.reportLabel = find('below').textContent;
    const engine = source && findEngine();
    if (!engine) return;
    this.live = new Live(new World(source), engine, this.news, (found, change) => {
      this.show(new Run(found), change);
      this.writeAddress(change.cause === 'gesture');
    });
    this.scenarioPanel = new ScenarioPanel(this.live);
    this.changesPanel = new ChangesPanel(this.live, recorded.verdict);
    find('stop').addEventListener('click', () => this.live.stop());
  }

  /** Shows a run in the chosen view. The second argument is the `Change` that led to it. */
  show(run, { startsOver = false, at = 0 } = {}) {
    const { live, options } = this;
    if (options.history !== null) return;
    const kept = this.page?.end();
    const { scenario } = run.document;
    document.title = scenario === this.recorded.scenario ? this.title : `${scenario} · Squall`;
    html.dataset.view = options.view;
    html.toggleAttribute('data-embed', options.isEmbedded);
    this.reportNote.hidden = !this.isChanged;
    find('below').textContent = this.isChanged ? 'Report of the unchanged run ↓' : this.reportLabel;
    if (options.view === 'lecture') this.page = new LecturePage(run, this);
    else {
      leaveLecture(this.root);
      html.dataset.verdict = 'shown';
      this.page = new Page(run, this);
      if (this.source) offer(live, this.scenarioPanel);
    }
    if (kept && !startsOver) this.page.goOn(kept, at);
    else this.page.cursor.set(run.from);
    if (!live) return;
    live.from = run.from;
    this.scenarioPanel.draw();
    this.changesPanel.draw(run);
  }

  get isChanged() {
    return this.live !== null && !this.live.world.isRecorded;
  }

  /** The shown world. A page that has only a recording knows its name and its seed. */
  get world() {
    const { scenario, seed } = this.recorded;
    return this.live?.world ?? new World(this.source ?? { ...scenarioOf(scenario, '', true), seed: String(seed) });
  }

  command() {
    return `squall play '#t=${exact(this.page.cursor.time)}${this.unrun || this.world.link()}'`;
  }

  switchView = () => {
    if (this.options.isEmbedded || !this.page) return;
    const change = () => {
      this.options.view = this.options.view === 'lecture' ? 'debugger' : 'lecture';
      this.show(this.page.run);
    };
    // A gesture that waits for its turn needs its own view.
    if (this.live?.hasQueue) this.live.work('Running…', change);
    else change();
  };

  record = () => {
    const { cursor, run } = this.page;
    // After the end there is nothing to record.
    const from = Math.floor(Math.min(cursor.time, run.ended * 0.98));
    this.live.change((world) => ({ world, from }));
  };

  writeAddress(isStep = false) {
    if (this.page && !this.asked) writeAddress(this.page.hash(), isStep);
  }

  address() {
    const part = this.live?.isOtherPart ? `&from=${exact(this.page.run.from)}` : '';
    return part + (this.live?.world.address() ?? this.unrun) + this.options.address();
  }

  /** The address omits the recorded run's scenario, which a link must name. */
  link = () => {
    const isRecorded = this.live?.world.isRecorded ?? !this.unrun;
    const scenario = isRecorded && this.source ? this.world.link() : '';
    const own = new URL(this.page?.hash() ?? location.hash, location.href).href;
    return enclosed(portable(own.replace('&embed', '')) + scenario);
  };

  drawNews() {
    const { doing, wrong, retry } = this.news;
    [find('busy').hidden, find('doing').textContent] = [!doing, doing];
    [find('wrong').hidden, find('wrong').textContent] = [!wrong, wrong];
    if (this.news.needsEngine) {
      const button = element('button', { type: 'button', onclick: () => copy(button, this.command()) }, 'Copy');
      find('wrong').append(`\n${this.command()}\n`, button);
    }
    if (retry) find('wrong').append('\n', element('button', { type: 'button', onclick: retry }, 'Try again'));
    // Once the viewer goes on, a link that did not open is one step back.
    if (this.asked?.hasFailed && !wrong) {
      this.asked = null;
      this.writeAddress(true);
    }
    this.page?.changed();
  }

  /** Goes to an address: its view, its run, then its moment. */
  async open(address) {
    const { live, options } = this;
    // The browser has scrolled to a part of the report.
    if (this.page && document.getElementById(address.slice(1))) return this.writeAddress();
    const [asked, { clocks }] = [{ hasFailed: false }, options];
    this.asked = asked;
    live?.stop();
    options.read(address);
    if (options.history !== null) return this.openPlayground();
    if (!this.page) this.show(new Run(this.recorded));
    else if (options.view !== html.dataset.view || options.clocks !== clocks) this.show(this.page.run);
    const hash = resolved(address);
    const isOpen = await (live ? this.openRun(hash) : this.keepUnrun(hash));
    if (this.asked !== asked) return;
    if (!isOpen) return this.explainUnopened(address);
    this.asked = null;
    this.page.open(hash);
    this.writeAddress();
    this.news.tell({ wrong: this.unrun ? LINK_NEEDS_ENGINE : missing(this.page.run, hash) });
  }

  /** Shows the run of an address, unless the page does so already. Resolves to success. */
  openRun(hash) {
    const { live } = this;
    const from = recordedFrom(hash);
    const isOtherPart = from === null ? live.isOtherPart : from !== live.from;
    if (!live.world.isElsewhere(hash) && !isOtherPart) return true;
    return live.change(async ({ source }) => {
      const world = await World.read(source, hash, (name) => live.textOf(name));
      return { world, from, startsOver: true, cause: 'address' };
    });
  }

  explainUnopened(address) {
    const { wrong, retry, needsEngine } = this.news;
    this.asked.hasFailed = true;
    if (needsEngine) return;
    const reason = isCutShort(address) ? CUT_SHORT : wrong || 'You have stopped its run.';
    const canRetry = retry !== null || !wrong;
    this.news.tell({
      wrong: `The link is not open, so you see another run.\n${reason}`,
      retry: canRetry ? () => this.open(address) : null,
    });
  }

  /** Leaves the run for the playground of histories. */
  openPlayground() {
    this.page?.end();
    [this.page, this.unrun, this.asked] = [null, '', null];
    this.live?.reset();
    Object.assign(html.dataset, { view: 'lecture', verdict: 'hidden' });
    html.toggleAttribute('data-embed', this.options.isEmbedded);
    showPlayground(this, this.options.history);
  }

  /** Keeps the run of an address if it is not the recorded one, and adds the scenario if the address omits it. */
  async keepUnrun(hash) {
    const [world, from] = [await World.read(this.world.source, hash, () => null), recordedFrom(hash)];
    this.unrun = world.isRecorded ? '' : (from === null ? '' : `&from=${exact(from)}`) + world.link();
    return true;
  }
}

async function start() {
  readColors();
  const first = await firstRun();
  if (!first) return;
  const [recorded, source] = first;
  const player = new Player(recorded, source && { ...source, isLibrary: recorded.in_library });
  document.addEventListener('click', ({ target, detail }) => {
    // After a click, space plays instead of pressing the button again.
    if (detail > 0) target.closest('button')?.blur();
    if (target.id === 'p-lecture') player.switchView();
  });
  document.addEventListener('keydown', ({ key, target, ctrlKey, metaKey, altKey }) => {
    if (key === 'd' && !ctrlKey && !metaKey && !altKey && !target.closest('select, textarea, input:not([type=range])')) player.switchView();
  });
  addEventListener('hashchange', ({ newURL }) => player.open(new URL(newURL).hash));
  await player.open(firstAddress());
  requestAnimationFrame(() => { html.dataset.player = 'ready'; });
}

start().catch((trouble) => {
  // The report needs no script.
  html.dataset.verdict = 'shown';
  throw trouble;
});
