// What is selected, in full: a node's last changes, a message's content and fate, an operation's attempts.
// All text goes in as text, whatever a scenario or a run holds.

import { chain } from './causes.js';
import { FATE } from './flights.js';
import { duration, exact, instant } from './time.js';
import { caption, read, said, spaced } from './words.js';

/** How many of a node's last changes are listed. */
const CHANGES_SHOWN = 6;

function element(name, text, className = '') {
  const made = document.createElement(name);
  if (text) made.textContent = text;
  if (className) made.className = className;
  return made;
}

export class Details {
  /** `touch` has the buttons that change the run; null on a page without the engine. */
  constructor(box, run, { select, goTo, touch }) {
    [this.box, this.run, this.select, this.goTo, this.touch] = [box, run, select, goTo, touch];
    [this.known, this.shown] = ['', ''];
  }

  draw(view) {
    const { selected } = view;
    const state = JSON.stringify([selected, this.circumstances(view)]);
    if (state === this.known) return;
    const isNew = JSON.stringify(selected) !== this.shown;
    [this.known, this.shown] = [state, JSON.stringify(selected)];
    this.box.hidden = !selected;
    this.box.replaceChildren();
    if (!selected) return;
    const close = element('button', '×', 'p-close');
    close.type = 'button';
    close.setAttribute('aria-label', 'Close');
    close.addEventListener('click', () => this.select(null));
    this.box.append(close);
    if (selected.node !== undefined) this.node(selected.node, view);
    else if (selected.flight !== undefined) this.flight(this.run.flights.all[selected.flight]);
    else if (selected.operation) this.operation(this.run.operationAt.get(selected.operation));
    if (isNew) this.box.scrollIntoView({ block: 'nearest' });
  }

  /** All that the details of the selected thing depend on, besides the run. */
  circumstances({ selected, step, time }) {
    if (selected?.node !== undefined) return [step, this.run.faultsAt(time).length, this.touch?.canInject()];
    const flight = this.run.flights.all[selected?.flight];
    return flight ? [flight.at <= time, time < flight.until] : [];
  }

  line(text) {
    this.box.append(element('p', text));
  }

  /** A list of events that can be gone to. */
  events(title, events) {
    if (events.length === 0) return;
    this.line(title);
    const list = this.box.appendChild(element('ul'));
    for (const [event, text] of events) {
      const button = list.appendChild(element('li')).appendChild(element('button', '', 'p-text'));
      button.type = 'button';
      button.textContent = `${instant(this.run.events.at[event], this.run.ended)} ${text}`;
      button.addEventListener('click', () => this.goTo(event));
    }
  }

  /** What to write into the scenario's file to make this happen. */
  change(what, where, line) {
    const paragraph = this.box.appendChild(element('p', `To ${what}, add to the scenario's ${where}: `));
    paragraph.append(element('code', line));
  }

  node(node, { time, event }) {
    const { run } = this;
    const name = run.name(node + 1);
    const status = run.status(node, time);
    const life = run.life(node, time) ?? 'up';
    const role = status ? `: ${status.role}${status.epoch ? `, ${run.document.epoch} ${status.epoch}` : ''}` : '';
    this.box.append(element('h2', name + (life === 'down' ? ': down' : role)));
    const place = run.document.nodes[node]?.place;
    const isCut = run.faultsAt(time).some((fault) => fault.cut_off.includes(node));
    const words = [isCut ? 'cut off' : '', life === 'paused' ? life : '', place ? `in ${place}` : ''].filter(Boolean).join(', ');
    if (words) this.line(words);
    run.troubles(node, time).forEach(({ fault, detail }) => this.line([spaced(fault), detail === name ? '' : detail].filter(Boolean).join(': ')));
    this.touch?.node(this.box, node);
    const changes = new Map();
    for (const [field, item, value, since] of run.shown(node, event)) {
      changes.set(since, [...(changes.get(since) ?? []), `${field}${item ? ` ${item}` : ''}: ${value}`]);
    }
    const latest = [...changes].sort((a, b) => b[0] - a[0]).slice(0, CHANGES_SHOWN);
    this.events('Changed last:', latest.map(([since, all]) => [since, all.slice(0, 3).join(', ')]));
    if (!this.touch) this.change(`crash ${name} here`, 'faults', `(when: At("${exact(time)}"), target: Nodes(["${name}"]), fault: Crash(LoseUnsynced), duration: Fixed("1s"))`);
  }

  flight(flight) {
    const { run } = this;
    const event = read(run, flight.sent);
    const content = event.text || event.word || run.operationAt.get(event.number)?.asked || '';
    this.box.append(element('h2', `${event.label || 'request'}: ${event.who} → ${event.peer}`));
    this.line(content);
    const sent = `Sent at ${instant(flight.at, run.ended)}`;
    const took = flight.until - flight.at;
    this.line({
      [FATE.delivered]: `${sent}, arrived after ${duration(took)}${flight.isLate ? ', late' : ''}${flight.handled > flight.until ? `, waited ${duration(flight.handled - flight.until)} for the processor` : ''}`,
      [FATE.again]: `${sent}, arrived a second time after ${duration(took)}`,
      [FATE.lost]: `${sent}, lost: ${flight.received >= 0 ? run.texts[run.events.text[flight.received]] : ''}`,
      [FATE.underWay]: `${sent}, still on its way when the recording ends`,
    }[flight.fate]);
    this.touch?.message(this.box, flight);
    this.events('Because:', chain(run, flight.sent, 6).map((cause) => [cause, said(run, cause)]));
    const after = flight.received >= 0 && flight.fate !== FATE.lost ? [[flight.received, caption(run, flight.received)]] : [];
    this.events('Then:', after);
    if (!this.touch && flight.from > 0 && flight.to > 0 && event.number > 0) {
      this.change('lose this message', 'changes', `Drop(from: "${event.who}", to: "${event.peer}", kind: "${event.word}", number: ${event.number})`);
    }
  }

  operation(operation) {
    const { run } = this;
    this.box.append(element('h2', `${operation.asked}${operation.end === 'ok' && operation.answer ? `: ${operation.answer}` : ''}`));
    const took = operation.until === Infinity ? 'without an end' : `for ${duration(operation.until - operation.from)}`;
    const by = operation.by > 0 ? `, answered by ${run.name(operation.by)}` : '';
    this.line(`${run.name(operation.client) || `Process ${operation.process}`}, from ${instant(operation.from, run.ended)} ${took}: ${operation.end}${by}`);
    this.events('Attempts:', operation.attempts.slice(0, 8).map((event) => [event, said(run, event)]));
    for (const check of run.document.checks.filter((each) => each.operations.includes(operation.place))) {
      this.line(`${check.name}: ${check.headline}`);
      const list = this.box.appendChild(element('ul'));
      check.story.forEach((step) => list.append(element('li', step)));
    }
  }
}
