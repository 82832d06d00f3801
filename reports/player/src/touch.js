// Buttons that change the run: what is selected, at the instant that the page shows.

import { cures, messageChanges, nodeChanges, requestTo, timeoutOf } from './changes.js';
import { duration, instant } from './time.js';

/** Powers of ten between two lengths of time. */
function lengths(least, most) {
  const all = [];
  for (let length = 1e3; length <= most; length *= 10) if (length >= least) all.push(length);
  return all.length > 0 ? all : [most];
}

export class Touch {
  /** `apply` is that of `Page` in debugger.js. */
  constructor(run, cursor, apply) {
    [this.run, this.cursor, this.apply] = [run, cursor, apply];
    const { usual } = run.flights;
    // Lengths that matter: a message is late after many usual ones, a node is missed after a part of the run.
    this.length = { faults: run.ended / 20, changes: usual * 100 };
  }

  /** Faults are injected after all that the page shows. */
  now() {
    const { time, event } = this.cursor;
    const isAtEvent = event >= 0 && this.run.events.at[this.run.stepOf(event)] === time;
    return Math.ceil(time) + (isAtEvent ? 1 : 0);
  }

  /** Whether a fault can be injected at this instant. */
  canInject() {
    return this.now() < Math.min(this.run.document.heals, this.run.ended);
  }

  node(box, node) {
    const { run } = this;
    const [name, now] = [run.name(node + 1), this.now()];
    const isUp = (run.life(node, now) ?? 'up') === 'up';
    this.buttons(box, 'changes', cures(run, node, now));
    if (!this.canInject()) {
      const { heals } = run.document;
      const why = heals < run.ended ? `You can inject faults only before ${instant(heals, run.ended)}; then everything heals.` : 'The run ends here.';
      box.appendChild(document.createElement('p')).textContent = `${why} Go back to change this node.`;
      return;
    }
    const row = this.buttons(box, 'faults', nodeChanges(name, isUp), 'for');
    if (isUp) this.add(row, 'changes', timeoutOf(name));
    if (this.run.document.clients.length > 0) this.add(row, 'requests', requestTo(name));
  }

  message(box, flight) {
    this.buttons(box, 'changes', messageChanges(this.run, flight, this.now()), 'by');
  }

  buttons(box, list, actions, word) {
    if (actions.length === 0) return null;
    const row = box.appendChild(document.createElement('div'));
    row.className = 'p-touch';
    actions.forEach((action) => this.add(row, list, action));
    if (word) row.append(this.choice(list, word));
    return row;
  }

  add(row, list, [label, title, line, isTimed = list === 'faults']) {
    const button = row.appendChild(document.createElement('button'));
    [button.type, button.textContent, button.title] = ['button', label, title];
    button.addEventListener('click', () => {
      const now = this.now();
      const length = this.length[list];
      // What a message is told may be before this instant.
      this.apply((id) => ({ list, line: line(length, now, id) }), isTimed ? now : 0);
    });
  }

  /** How long a fault lasts, or how late a message is. */
  choice(list, word) {
    const label = document.createElement('label');
    const select = document.createElement('select');
    const all = lengths(this.run.flights.usual, this.run.ended);
    const away = (length) => Math.abs(Math.log(length / Math.min(this.length[list], this.run.ended)));
    const nearest = all.reduce((best, length) => (away(length) < away(best) ? length : best));
    all.forEach((length) => select.append(new Option(duration(length), length, false, length === nearest)));
    // A node stays down until somebody starts it, or until all faults heal.
    if (list === 'faults') select.append(new Option('as long as faults do', Infinity, false, this.length[list] === Infinity));
    if (this.length[list] !== Infinity) this.length[list] = nearest;
    select.addEventListener('change', () => { this.length[list] = Number(select.value); });
    label.append(`${word} `, select);
    return label;
  }
}
