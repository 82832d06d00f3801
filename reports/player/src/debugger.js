// The debugger: one view of the run's present moment, drawn by each panel.

import { Stage } from '../lecture/stage.tsx';
import { find } from '../panels/elements.ts';
import { tell } from './about.js';
import { address, readAddress } from './address.js';
import { eventOf, instants } from './beats.js';
import { onTheme, readColors, shadesOf } from './colors.js';
import { buttons, jumps, keys, kindButtons, nodeFilter, speeds } from './controls.js';
import { Cursor } from './cursor.js';
import { Details } from './details.js';
import { withExplanation } from './explanation.js';
import { mentions } from './mentions.js';
import { SpaceTime } from './spacetime.js';
import { States } from './states.js';
import { instant } from './time.js';
import { Timeline } from './timeline.js';
import { Touch } from './touch.js';
import { Why } from './why.js';
import { caption } from './words.js';

/** Title, verdict, sentence and moments. */
function heading(run, cursor) {
  const { scenario, seed, verdict, as_expected: isExpected, story } = run.document;
  find('name').textContent = `${scenario || 'unnamed scenario'} · seed ${seed}`;
  const expected = { true: ', as expected', false: ', not as expected' }[isExpected] ?? '';
  find('verdict').textContent = `${verdict}${expected}`;
  find('verdict').className = `verdict-${verdict}`;
  find('sentence').textContent = story.sentence;
  return story.moments.map((moment) => {
    const button = find('moments').appendChild(document.createElement('li')).appendChild(document.createElement('button'));
    button.type = 'button';
    button.className = moment.kind;
    const time = button.appendChild(document.createElement('b'));
    time.textContent = instant(moment.at, run.ended);
    button.append(moment.text);
    button.addEventListener('click', () => cursor.seek(moment.at));
    return { at: moment.at, button };
  });
}

/** The operations that run at an instant, by client. */
function running(run, time) {
  const all = new Map();
  for (const operation of run.operations) {
    if (operation.from > time) break;
    if (operation.left >= time && operation.client !== 0) all.set(operation.client, operation);
  }
  return all;
}

/** The parts of the page that belong to one run, as they are before it is shown. */
const PARTS = ['.p-head', '.p-stage', '#p-why', '#p-about', '#p-details', '#p-states', '.p-diagram', '#p-timeline', '.p-foot'];
const blank = PARTS.map((part) => document.querySelector(part).cloneNode(true));

/** A run on the page. Another run gets another `Page`, and parts without this one's listeners. */
export class Page {
  /** `host` is as in lecture/page.tsx. */
  constructor(run, host) {
    const { live } = host;
    [this.run, this.host, this.live] = [run, host, live];
    this.over = new AbortController();
    this.selected = null;
    const beats = () => withExplanation(run, run.document.steps);
    this.cursor = new Cursor(run, beats(), () => this.changed());
    this.why = new Why(run, live, this.cursor, () => {
      this.cursor.follow(beats());
      this.changed();
    });
    const kinds = shadesOf(run);
    const select = (thing) => this.select(thing);
    this.filter = kindButtons(find('kinds'), run, kinds, () => this.changed());
    this.only = nodeFilter(find('only'), run, () => this.changed());
    this.mentions = mentions(run, '');
    this.moments = heading(run, this.cursor);
    tell(find('about'), run.document, live !== null, live?.world.isChanged ?? false);
    /** Until the first step, the page tells what to look for. */
    this.isOpening = true;
    this.stage = new Stage(find('ring'), run);
    this.spacetime = new SpaceTime(find('spacetime'), run, kinds);
    this.timeline = new Timeline(find('timeline'), run, this.cursor);
    this.states = new States(find('states'), run, select);
    this.touch = live && new Touch(run, this.cursor, (edit, at) => this.apply(edit, at));
    this.details = new Details(find('details'), run, { select, touch: this.touch, goTo: (event) => this.cursor.toEvent(event) });
    this.wire(select);
  }

  /** Makes a change. `edit` gets the ID for a new fault when its turn has come. */
  apply(edit, at) {
    this.host.writeAddress();
    this.live.change((world) => {
      const id = Math.max(-1, ...this.host.page.run.document.fault_lines) + 1;
      return { world: world.with({ made: [...world.made, edit(id)] }), at };
    });
  }

  wire(select) {
    const { cursor, run } = this;
    const jump = jumps(find('jumps'), instants(run), cursor);
    speeds(find('speed'), run, cursor);
    const stepEvent = (direction) => cursor.stepEvent(direction, (event) => this.isShown(event));
    const zoom = (factor) => {
      this.spacetime.zoom(factor, cursor.time);
      this.changed();
    };
    const { signal } = this.over;
    keys({ cursor, stepEvent, jump, select, zoom }, signal);
    buttons({ cursor, stepEvent, zoom, link: this.host.link });
    find('word').addEventListener('input', () => {
      this.mentions = mentions(run, find('word').value.trim());
      this.changed();
    });
    find('record').addEventListener('click', () => this.host.record());
    const click = (part, otherwise) => (event) => {
      const thing = part.hit(event);
      if (thing?.client) {
        const operation = running(run, cursor.time).get(thing.client);
        select(operation ? { operation: operation.place } : null);
      } else if (thing) select(thing);
      else otherwise(event);
    };
    find('ring').addEventListener('click', click(this.stage, () => select(null)));
    find('spacetime').addEventListener('click', click(this.spacetime.sheet, (event) => cursor.seek(this.spacetime.timeAt(event))));
    this.sizes = new ResizeObserver(() => this.changed());
    ['ring', 'spacetime', 'timeline'].forEach((id) => this.sizes.observe(find(id)));
    onTheme(() => {
      readColors();
      this.filter.paint();
      this.changed();
    }, signal);
  }

  /** Ends this page, and answers what the next one goes on with. */
  end() {
    const { cursor, selected, run } = this;
    const hidden = [...this.filter.hidden].map((kind) => run.label(kind));
    const sent = selected?.flight === undefined ? null : run.events.line[run.flights.all[selected.flight].sent];
    const kept = {
      time: cursor.time, isPlaying: cursor.isPlaying, sent, selected: sent === null ? selected : null, hidden,
      choices: ['only', 'speed'].map((id) => [id, find(id).selectedIndex]), word: find('word').value,
      lengths: this.touch?.length, isWhyOpen: this.why.isOpen,
    };
    cursor.stop();
    this.sizes.disconnect();
    this.over.abort();
    PARTS.forEach((part, place) => document.querySelector(part).replaceWith(blank[place].cloneNode(true)));
    return kept;
  }

  /** Goes on where the last page was: the same moment, selection and filters in another world. */
  goOn({ time, isPlaying, sent = null, selected, hidden = [], choices = [], word = '', lengths, isWhyOpen = false }, changedAt) {
    const { run, cursor } = this;
    this.why.show(isWhyOpen);
    if (this.touch && lengths) this.touch.length = lengths;
    for (const [id, place] of choices) {
      const select = find(id);
      select.selectedIndex = Math.min(place, select.options.length - 1);
      select.dispatchEvent(new Event('change'));
    }
    find('word').value = word;
    find('word').dispatchEvent(new Event('input'));
    for (const button of find('kinds').children) if (hidden.includes(button.textContent)) button.click();
    const flight = sent === null ? undefined : run.flights.all.find((own) => run.events.line[own.sent] === sent);
    const isKnown = selected?.node < run.nodes || run.operationAt.has(selected?.operation);
    this.selected = flight ? { flight: flight.place } : isKnown ? selected : null;
    // A fault is injected after all that was shown.
    cursor.seek(Math.max(time, changedAt));
    if (isPlaying) cursor.toggle();
  }

  /** The address of this moment. */
  hash() {
    return address(this.run, this.cursor, this.selected) + this.host.address();
  }

  /** Goes to the moment of an address. */
  open(hash) {
    const found = readAddress(this.run, this.cursor.beats, hash);
    if (!found) return;
    this.selected = found.selected;
    if (found.event === null) this.cursor.seek(found.time);
    else this.cursor.toEvent(found.event);
  }

  select(thing) {
    const isSame = JSON.stringify(thing) === JSON.stringify(this.selected);
    this.selected = isSame ? null : thing;
    this.changed();
  }

  /** Whether filters let an event be stepped to. */
  isShown(event) {
    const { what, who, peer, cause, word } = this.run.events;
    const only = this.only();
    const isOfNode = only === 0 || who[event] === only || peer[event] === only;
    return isOfNode && this.mentions(event) && !(what[event] === 1 && this.filter.hidden.has(cause[event] < 0 ? word[event] : word[cause[event]]));
  }

  changed() {
    if (this.over.signal.aborted) return;
    this.frame ??= requestAnimationFrame(() => {
      this.frame = null;
      if (!this.over.signal.aborted) this.draw();
    });
  }

  view() {
    const { run, cursor, selected } = this;
    const { time } = cursor;
    // What nodes hold outside the recorded part is unknown.
    const event = this.isRecorded(time) ? cursor.event : -1;
    // On the way to a step of the story, the caption has its text already.
    const beat = cursor.beat ?? cursor.travel?.beat;
    const told = cursor.beat ? eventOf(run, cursor.beat) : -1;
    const step = told >= 0 || event < 0 ? told : run.stepOf(event);
    const isAt = step >= 0 && run.events.at[step] === time;
    const only = this.only();
    const shows = (flight) => !this.filter.hidden.has(flight.kind) && (only === 0 || flight.from === only || flight.to === only)
      && (this.mentions(flight.sent) || (flight.received >= 0 && this.mentions(flight.received)));
    const flight = selected?.flight === undefined ? null : run.flights.all[selected.flight];
    return {
      time, event, step, isAt, selected, shows, running: running(run, time),
      actors: beat?.who.length > 0 ? beat.who : isAt ? [run.events.who[step]] : [], partner: isAt ? run.events.peer[step] : 0,
      subject: flight ? (flight.received >= 0 ? flight.received : flight.sent) : null,
    };
  }

  draw() {
    const view = this.view();
    if (this.isOpening && (view.time !== this.run.from || view.selected)) {
      this.isOpening = false;
      if (!find('about').hidden) find('tell').click();
    }
    // Texts first: they decide how much room is left.
    this.say(view);
    this.details.draw(view);
    this.states.draw(view);
    this.stage.draw(view);
    this.spacetime.draw(view);
    this.timeline.draw();
    if (!this.cursor.isPlaying && !this.cursor.travel) {
      this.describe(view);
      this.host.writeAddress();
    }
  }

  isRecorded(time) {
    return time >= this.run.from && time <= this.run.until;
  }

  say({ time, step }) {
    const { run, cursor } = this;
    find('now').textContent = instant(time, run.ended);
    const isRecorded = this.isRecorded(time);
    const isMoving = cursor.isPlaying && cursor.speed > 0;
    // On the way to a step, its text is there already.
    const beat = cursor.beat ?? cursor.travel?.beat;
    const part = `Events were recorded from ${instant(run.from, run.ended)} to ${instant(run.until, run.ended)} only.`;
    if (!isRecorded) find('said').textContent = [beat?.text, part].filter(Boolean).join('. ');
    else if (beat) find('said').textContent = beat.text;
    else find('said').textContent = !isMoving && step >= 0 ? caption(run, step) : '';
    find('record').hidden = isRecorded || !this.live;
    // What happened before this instant is said, but does not happen at it.
    const isBefore = !cursor.beat && isRecorded && (cursor.travel !== null || (step >= 0 && run.events.at[step] < time));
    find('said').classList.toggle('p-before', isBefore);
    find('play').lastElementChild.textContent = cursor.isPlaying ? 'Pause' : 'Play';
    const current = this.moments.findLast(({ at }) => at <= time);
    this.moments.forEach((moment) => moment.button.toggleAttribute('aria-current', moment === current));
  }

  /** The stage in words, for those who do not see it. */
  describe({ time, actors }) {
    const nodes = Array.from({ length: Math.min(this.run.nodes, 12) }, (_, node) => {
      const status = this.run.status(node, time);
      const marked = actors.includes(node + 1) ? 'marked' : '';
      return `${this.run.name(node + 1)} ${[status?.role, this.run.life(node, time), marked].filter(Boolean).join(', ')}`;
    });
    const flying = this.run.flights.between(time, time).length;
    find('ring').setAttribute('aria-label', `${nodes.join('; ')}; ${flying} messages on their way`);
    find('spacetime').setAttribute('aria-label', this.spacetime.label());
  }
}

/** Puts the panel with the scenario behind its button. */
export function offer(live, panel) {
  const button = find('edit');
  const [box, isLive] = live ? [find('scenario'), true] : [find('unbuilt'), false];
  button.hidden = false;
  button.setAttribute('aria-expanded', !box.hidden);
  button.addEventListener('click', async () => {
    if (isLive) await panel.toggle();
    else box.toggleAttribute('hidden');
    button.setAttribute('aria-expanded', !box.hidden);
  });
  if (live && !live.world.isRecorded) find('below').textContent = 'Pictures of the recorded run ↓';
}
