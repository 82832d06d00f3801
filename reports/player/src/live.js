// The panel beside the run: changes made by hand, each undone by a click, and the command that does the same.

import { withoutEdit } from '../lecture/added.ts';
import { selectSpan } from '../lecture/selection.ts';
import { copy } from './copy.js';
import { Refusal, Stopped } from './engine.js';
import { World } from './world.js';

const find = (id) => document.getElementById(`p-${id}`);

export class Live {
  /** `show` gets each run's document, and whether it is of the same scenario as the last. `news` has what goes on. */
  constructor(world, engine, verdict, show, news) {
    [this.world, this.engine, this.verdict, this.show, this.news] = [world, engine, verdict, show, news];
    this.turn = 0;
    /** Start of the recorded part. A change keeps it, so that the page's moment stays in it. */
    this.from = 0;
    /** Whether the recorded part was asked for, so that an address must name it. */
    this.isOtherPart = false;
    /** Worlds that the page has shown and left: address, changes and verdict of each. */
    this.earlier = new Map();
    /** The engine's description of each change of the shown run. */
    this.added = [];
    /** The world of each run that the engine has played, by its document. */
    this.played = new WeakMap();
    /** The latest request for a story, and the document that it is for. */
    [this.explaining, this.unexplained] = [Promise.resolve(), null];
    find('stop').addEventListener('click', () => this.engine.stop());
    find('copy').addEventListener('click', () => copy(find('copy'), this.about.command));
    find('undo-all').addEventListener('click', () => this.remake([]));
  }

  /** Makes a change, and shows the run that comes of it. */
  apply(change, at) {
    return this.remake([...this.world.made, change], at);
  }

  undo(change) {
    return this.remake(withoutEdit(this.world.made, change, this.added));
  }

  /** Shows the run with these changes, from the instant `at` on; if it cannot run, the changes stay as they were. */
  async remake(made, at = 0) {
    this.changedAt = at;
    const before = this.world.made;
    this.world.made = made;
    if (!(await this.play(true, this.from))) this.world.made = before;
    this.changedAt = 0;
    this.draw();
  }

  /**
   * Runs the world and shows it: at the same moment as before if `isSame`, recorded from an instant on if there is one. Answers
   * whether it ran.
   */
  async play(isSame, from) {
    const ran = await this.work('Running…', async (isLatest) => {
      const world = this.world.request();
      const reply = await this.engine.ask({ play: { world, from } });
      if (isLatest()) this.adopt(reply, world, isSame, from);
    });
    this.draw();
    return ran;
  }

  /**
   * Shows a longer run with the same past. If `isAhead`, the viewer goes on meanwhile, and a change replaces this work.
   * Answers false if it failed or was stopped.
   */
  async extend(made, from, isAhead) {
    const action = async (isLatest) => {
      const world = { ...this.world.request(), set: made.filter(({ list }) => list === 'set').map(({ line }) => line) };
      const reply = await this.engine.ask({ play: { world, from } });
      if (!isLatest()) return;
      this.earlier.delete(this.world.address());
      this.world.made = made;
      this.adopt(reply, world, true, from);
      this.draw();
    };
    if (!isAhead) return this.work('Running…', action);
    const { turn } = this;
    try {
      await action(() => turn === this.turn);
      return true;
    } catch (trouble) {
      if (!(trouble instanceof Stopped)) this.complain(trouble);
      return false;
    }
  }

  /** Shows the engine's reply to the request `world`. */
  adopt({ about, document: found }, world, isSame, from) {
    this.played.set(found, world);
    this.about = about;
    this.added = found.added;
    this.now = found.verdict;
    this.isOtherPart = from > 0;
    this.earlier.set(this.world.address(), { label: this.world.label(), verdict: found.verdict });
    this.show(found, isSame);
  }

  /** Adds the story of its violation to a run's document. Requests run one at a time, and a later one replaces those that wait. */
  explain(found) {
    this.unexplained = found;
    const ask = async () => {
      if (found !== this.unexplained || found.explanation) return;
      const world = this.played.get(found) ?? new World(this.world.source).request();
      found.explanation = (await this.engine.askAside({ explain: world })).explanation;
    };
    this.explaining = this.explaining.then(ask, ask);
    return this.explaining;
  }

  /** Does something that takes a while, and says how it ends. Answers whether it succeeded. */
  async work(text, action) {
    this.turn += 1;
    const own = this.turn;
    const isLatest = () => own === this.turn;
    this.news.tell({ doing: text, wrong: '' });
    try {
      await action(isLatest);
      return true;
    } catch (trouble) {
      if (!(trouble instanceof Stopped) && isLatest()) this.complain(trouble);
      return false;
    } finally {
      if (isLatest()) this.news.tell({ doing: '' });
    }
  }

  /** Shows what is wrong, and selects it where it is in the text. */
  complain(trouble) {
    this.news.tell({ wrong: trouble.message });
    if (trouble instanceof Refusal && trouble.span && !find('scenario').hidden) selectSpan(find('text'), trouble.span);
  }

  /** Links to the other runs of this visit, at the same moment. */
  drawEarlier() {
    const others = [...this.earlier].filter(([address]) => address !== this.world.address() && address !== '');
    find('earlier').hidden = others.length === 0;
    find('earlier').querySelector('ul').replaceChildren(...others.map(([address, { label, verdict }]) => {
      const item = document.createElement('li');
      const button = item.appendChild(document.createElement('button'));
      [button.type, button.className, button.textContent] = ['button', 'p-text', label];
      button.addEventListener('click', () => { location.hash = location.hash.split('&')[0] + address; });
      item.append(`: ${verdict}`);
      return item;
    }));
  }

  draw() {
    const { world, about } = this;
    this.drawEarlier();
    find('made').hidden = world.isRecorded || !about;
    const items = world.made.map((change) => {
      const item = document.createElement('li');
      const line = item.appendChild(document.createElement('code'));
      const word = { set: '--set ', requests: 'request at ' }[change.list] ?? '';
      line.textContent = word + change.line;
      const undo = item.appendChild(document.createElement('button'));
      [undo.type, undo.textContent] = ['button', 'Undo'];
      undo.setAttribute('aria-label', `Undo ${line.textContent}`);
      undo.addEventListener('click', () => this.undo(change));
      return item;
    });
    find('lines').replaceChildren(...items);
    find('undo-all').hidden = items.length < 2;
    if (!about) return;
    const isSame = world.name === world.source.name;
    find('now-then').textContent = isSame ? `Verdict: ${this.now}. Recorded run: ${this.verdict}.` : `Verdict: ${this.now}.`;
    find('command').textContent = about.command;
    find('where').textContent = world.isEdited ? 'Same run in a terminal, once the scenario is saved:' : 'Same run in a terminal:';
    find('print').textContent = `Fingerprint ${about.fingerprint}`;
    find('notes').textContent = about.notes.join('\n');
    find('notes').hidden = about.notes.length === 0;
  }
}
