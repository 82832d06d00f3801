// Buttons, keys and filters.

import { find } from '../panels/elements.ts';
import { kindColor } from './colors.js';
import { copy } from './copy.js';
import { after, duration } from './time.js';

/** Kinds of messages with their colours; a click hides one. */
export function kindButtons(box, run, kinds, changed) {
  const hidden = new Set();
  const dots = [];
  kinds.forEach((shade, kind) => {
    const button = box.appendChild(document.createElement('button'));
    button.type = 'button';
    button.setAttribute('aria-pressed', 'true');
    const dot = button.appendChild(document.createElement('i'));
    dots.push(() => { dot.style.background = kindColor(shade); });
    button.append(run.label(kind) || 'requests');
    button.addEventListener('click', () => {
      const isHidden = !hidden.delete(kind);
      if (isHidden) hidden.add(kind);
      button.setAttribute('aria-pressed', !isHidden);
      changed();
    });
  });
  const paint = () => dots.forEach((dot) => dot());
  paint();
  return { hidden, paint };
}

/** After a choice by the pointer, keys are for the player again. */
function releases(select) {
  let isPointer = false;
  select.addEventListener('pointerdown', () => { isPointer = true; });
  select.addEventListener('keydown', () => { isPointer = false; });
  select.addEventListener('change', () => isPointer && select.blur());
}

/** Speeds: the story, then simulated time by the second, from messages that can be followed to real time and faster. */
export function speeds(select, run, cursor) {
  const base = run.flights.usual / 0.9;
  const steps = [1, 10, 100, 1000, 1e4, 1e5].map((factor) => base * factor).filter((speed) => speed < run.ended);
  releases(select);
  select.append(new Option('story', 0));
  steps.forEach((speed) => select.append(new Option(`${duration(speed)} a second`, speed)));
  select.addEventListener('change', () => {
    cursor.stop();
    cursor.speed = Number(select.value);
  });
}

/** Which nodes' messages are shown. */
export function nodeFilter(select, run, changed) {
  releases(select);
  select.append(new Option('all nodes', 0));
  for (let node = 1; node <= run.nodes; node += 1) select.append(new Option(`only ${run.name(node)}`, node));
  select.addEventListener('change', changed);
  return () => Number(select.value);
}

/** Buttons to the next election, fault and violation, where there are any. */
export function jumps(box, instants, cursor) {
  const go = (kind, direction) => {
    const all = instants[kind];
    const place = direction > 0 ? after(all, cursor.time) : after(all, cursor.time - 1) - 1;
    if (all[place] !== undefined) cursor.seek(all[place]);
  };
  if (Object.values(instants).some((all) => all.length > 0)) box.append('Next');
  for (const kind of Object.keys(instants).filter((each) => instants[each].length > 0)) {
    const button = box.appendChild(document.createElement('button'));
    button.type = 'button';
    button.textContent = kind;
    button.title = `Next ${kind} (${kind[0]}), previous (Shift ${kind[0]})`;
    button.addEventListener('click', (event) => go(kind, event.shiftKey ? -1 : 1));
  }
  return go;
}

/** Whether keys are for the player: it is in view, and nobody types. */
function isOurs(event) {
  const { bottom } = find('timeline').getBoundingClientRect();
  const isInView = document.getElementById('player').getBoundingClientRect().bottom > innerHeight * 0.5 && bottom > 0;
  return isInView && !event.ctrlKey && !event.metaKey && !event.altKey && !event.target.closest?.('select, input, textarea');
}

/** The keys, until `signal` ends them. */
export function keys({ cursor, stepEvent, jump, select, zoom }, signal) {
  const actions = {
    ArrowRight: (event) => (event.shiftKey ? stepEvent(1) : cursor.stepBeat(1)),
    ArrowLeft: (event) => (event.shiftKey ? stepEvent(-1) : cursor.stepBeat(-1)),
    PageDown: () => cursor.stepBeat(1), PageUp: () => cursor.stepBeat(-1),
    Home: () => cursor.seek(0), End: () => cursor.seek(cursor.run.ended),
    '.': () => stepEvent(1), ',': () => stepEvent(-1),
    '+': () => zoom(0.5), '=': () => zoom(0.5), '-': () => zoom(2),
    Escape: () => select(null),
  };
  document.addEventListener('keydown', (event) => {
    if (!isOurs(event)) return;
    const kind = { e: 'election', f: 'fault', v: 'violation' }[event.key.toLowerCase()];
    const isOnButton = event.target.closest?.('button, a, summary');
    if (event.key === ' ' && !isOnButton) cursor.toggle();
    else if (kind) jump(kind, event.shiftKey ? -1 : 1);
    else if (/^[1-9]$/.test(event.key) && Number(event.key) <= cursor.run.nodes) select({ node: Number(event.key) - 1 });
    else if (actions[event.key]) actions[event.key](event);
    else return;
    event.preventDefault();
  }, { signal });
}

export function buttons({ cursor, stepEvent, zoom, link }) {
  const on = (id, action) => find(id).addEventListener('click', action);
  on('back', () => cursor.stepBeat(-1));
  on('next', () => cursor.stepBeat(1));
  on('play', () => cursor.toggle());
  on('event-back', () => stepEvent(-1));
  on('event-next', () => stepEvent(1));
  on('in', () => zoom(0.5));
  on('out', () => zoom(2));
  on('link', () => copy(find('link'), link()));
  for (const [button, text] of [['help', 'keys'], ['tell', 'about']]) {
    on(button, () => find(button).setAttribute('aria-expanded', !find(text).toggleAttribute('hidden')));
  }
}

