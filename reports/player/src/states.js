// The replicas side by side: a column for each node, a row for each field; what differs from the others stands out.

import { isEntry, Logs, UNKNOWN } from './logs.js';

/** The most columns; of more nodes, those that take part are shown. */
const COLUMNS_MAX = 12;
/** How many of these there are at least, to compare. */
const BESIDE = 6;
/** The most rows of one field with several items, such as a log. */
const ITEMS_MAX = 12;
/** The most rows of a log, besides those with which some log ends and those that a violation names. */
const LOG_MAX = 4;

/** The space above the table, in pixels. */
const ABOVE = 12;
/** The least height of the table. */
const LEAST = 150;

/** What a node shows of an object that it does not hold: others may be meant to hold it. */
const NOTHING = '–';

/** The value that most nodes have; null if there is none, so that all differ. */
function usual(values) {
  const count = new Map();
  values.forEach((value) => count.set(value, (count.get(value) ?? 0) + 1));
  const [first, second] = [...count].sort((a, b) => b[1] - a[1]);
  return second && second[1] === first[1] ? null : first?.[0] ?? null;
}

export class States {
  constructor(box, run, select) {
    [this.box, this.run, this.select] = [box, run, select];
    this.accused = run.document.annotations.violated_entries;
    /** Made when it is needed, for it takes a while in a long run. */
    this.logs = null;
    this.known = '';
  }

  columns({ selected, actors, partner, event }) {
    const nodes = Array.from({ length: this.run.nodes }, (_, node) => node);
    if (nodes.length <= COLUMNS_MAX) return nodes;
    const wanted = [selected?.node, ...actors.map((peer) => peer - 1), partner - 1].filter((node) => node >= 0);
    const columns = new Set(wanted.slice(0, COLUMNS_MAX));
    // Beside them those that learned something last.
    const latest = (node) => Math.max(-1, ...this.run.shown(node, event).map(([, , , since]) => since));
    const others = columns.size < BESIDE ? nodes.map((node) => [latest(node), node]).sort((a, b) => b[0] - a[0] || a[1] - b[1]) : [];
    for (const [, node] of others) if (columns.size < BESIDE) columns.add(node);
    return [...columns].sort((a, b) => a - b);
  }

  /** The rows: field, item, and each column's value with the event of its last change. */
  rows(columns, event) {
    const rows = new Map();
    columns.forEach((node, column) => {
      for (const [name, item, value, since] of this.run.shown(node, event)) {
        const key = JSON.stringify([name, item]);
        if (!rows.has(key)) rows.set(key, { name, item, cells: [] });
        rows.get(key).cells[column] = { value, content: this.run.logEntries.get(value)?.content ?? value, since };
      }
    });
    const groups = new Map();
    for (const row of rows.values()) groups.set(row.name, [...(groups.get(row.name) ?? []), row]);
    return [...groups.values()].flatMap((group) => {
      group.sort((a, b) => a.item.localeCompare(b.item, 'en', { numeric: true }));
      const isLog = group[0].name === 'log' && group.some(({ cells }) => cells.some((cell) => cell && isEntry(this.run, cell.value)));
      return isLog ? this.log(group, columns, rows.get(JSON.stringify(['committed', '']))) : group.slice(-ITEMS_MAX);
    });
  }

  /** The latest rows of a log, with those that tell most: where some log ends, and what a violation names. */
  log(group, columns, committed) {
    const all = new Map(group.map((row) => [Number(row.item), row]));
    const end = Math.max(...all.keys());
    for (const index of this.accused) {
      if (index < end && !all.has(index)) all.set(index, { name: 'log', item: `${index}`, cells: [] });
    }
    const places = [...all.keys()].sort((a, b) => a - b);
    const has = (column) => (index) => all.get(index).cells[column];
    const telling = new Set([...columns.map((_, column) => places.findLast(has(column))), ...this.accused]);
    const others = new Set(places.filter((index) => !telling.has(index)).slice(-LOG_MAX));
    const wanted = new Set(places.filter((index) => telling.has(index) || others.has(index)));
    columns.forEach((_, column) => {
      const reached = Number(committed?.cells[column]?.value ?? 0);
      // A snapshot may hold all that is committed, and then no entry is shown.
      const first = places.find(has(column)) ?? reached + 1;
      if (Math.min(...wanted) >= first) return;
      this.logs ??= new Logs(this.run);
      const found = this.logs.before(first, all.get(first)?.cells[column]?.value ?? '', reached, wanted);
      found.forEach((cell, index) => { all.get(index).cells[column] = { ...cell, since: -1 }; });
    });
    return [...wanted].map((index) => ({ ...all.get(index), isSpare: others.has(index) }));
  }

  draw(view) {
    const columns = this.columns(view);
    const lives = columns.map((node) => this.run.life(node, view.time));
    const ranks = columns.map((node) => this.run.status(node, view.time)?.rank ?? 0);
    const rows = this.rows(columns, view.event);
    const state = JSON.stringify([columns, lives, ranks, rows, view.selected?.node, view.step, this.room()]);
    if (state === this.known) return;
    this.known = state;
    const table = document.createElement('table');
    const sizes = table.appendChild(document.createElement('colgroup'));
    for (let i = 0; i <= columns.length; i += 1) sizes.append(document.createElement('col'));
    const head = table.createTHead().insertRow();
    head.append(document.createElement('td'));
    columns.forEach((node, column) => head.append(this.heading(node, ranks[column], lives[column], view)));
    const body = table.createTBody();
    rows.forEach((row, place) => body.append(this.row(row, columns, lives, view, rows[place - 1]?.name !== row.name)));
    const focused = this.box.contains(document.activeElement) ? document.activeElement.textContent : null;
    this.box.replaceChildren(table);
    this.fit(table);
    // Rows may be hidden, so the first that is left says of what it is.
    table.querySelector('.entry:not([hidden]) th')?.prepend('log ');
    if (focused) [...this.box.querySelectorAll('button')].find((button) => button.textContent === focused)?.focus();
  }

  /** The height for the table. On a telephone the whole page scrolls, so there is enough. */
  room() {
    const { parentElement: side } = this.box;
    if (getComputedStyle(side).overflowY === 'visible') return Infinity;
    // Beside changes by hand, it shares the column with them and with the details.
    const others = [...side.children].filter(({ id, hidden }) => !hidden && ['p-made', 'p-details'].includes(id));
    const isShared = others.some(({ id }) => id === 'p-made');
    const taken = isShared ? others.reduce((sum, other) => sum + other.offsetHeight + ABOVE, 0) : 0;
    return Math.max(side.clientHeight - ABOVE - taken, LEAST);
  }

  /** Where there is no room for all rows: only those that tell most, then smaller ones. */
  fit(table) {
    const room = this.room();
    const spare = [...table.querySelectorAll('.spare')];
    for (const size of ['', 'tight']) {
      table.className = size;
      spare.forEach((row) => { row.hidden = false; });
      for (const row of spare) row.hidden = table.offsetHeight > room;
      if (table.offsetHeight <= room) return;
    }
  }

  heading(node, rank, life, view) {
    const cell = document.createElement('th');
    cell.scope = 'col';
    cell.className = ['', 'rise', 'lead'][rank];
    const button = cell.appendChild(document.createElement('button'));
    button.type = 'button';
    button.textContent = this.run.name(node + 1);
    button.setAttribute('aria-pressed', view.selected?.node === node);
    button.addEventListener('click', () => this.select({ node }));
    if (life === 'down' || life === 'paused') cell.append(` ${life}`);
    return cell;
  }

  row({ name, item, cells, isSpare = false }, columns, lives, view, isFirst) {
    const row = document.createElement('tr');
    row.classList.toggle('small', name === 'log');
    row.classList.toggle('entry', name === 'log' && item !== '');
    row.classList.toggle('spare', isSpare);
    const head = row.appendChild(document.createElement('th'));
    head.scope = 'row';
    head.textContent = item ? `${isFirst && name !== 'log' ? `${name} ` : ''}${item}` : name;
    // Only what should be alike is compared: objects, members, and entries at the same place of a log.
    const isShared = ['value', 'log', 'members'].includes(name);
    const isCompared = (cell) => isShared && cell && ![UNKNOWN, NOTHING].includes(cell.value);
    const common = usual(cells.filter(isCompared).map(({ content }) => content));
    columns.forEach((_, column) => {
      const cell = row.insertCell();
      const own = cells[column];
      // A member that a node does not list is one that it takes for alive.
      cell.textContent = own?.value ?? (name === 'members' && lives[column] !== 'down' ? 'alive' : '');
      if (!own) return;
      // Entries of a log may be cut.
      if (name === 'log') cell.title = own.value;
      cell.classList.toggle('odd', isCompared(own) && own.content !== common);
      cell.classList.toggle('fresh', own.since === view.step);
      cell.classList.toggle('away', lives[column] === 'down');
    });
    return row;
  }
}
