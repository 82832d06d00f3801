// The stage: nodes with their roles, clients with their operations, and what is on its way between them.

import { color, kindColor, roleColors } from './colors.js';
import { FATE } from './flights.js';
import { Layout, RING_MAX } from './layout.js';
import { Sheet } from './sheet.js';
import { Tints } from './tints.js';
import { Walls } from './walls.js';
import { spaced } from './words.js';

/** The most messages on their way that are labelled. */
const LABELS_MAX = 7;
/** Half the side of a client's square. */
const CLIENT = 7;

const fieldOf = ([name, item]) => `${name} ${item}`;

/** The field with the object that a violation is about, such as `value x7` for a stale read of x7. */
function accusedField({ document, fields }) {
  const objects = new Set(document.checks.flatMap((check) => check.objects));
  const field = fields.find(([name, item]) => name === 'value' && objects.has(item));
  return field ? fieldOf(field) : null;
}

export class Ring {
  constructor(canvas, run, kinds, before = null) {
    this.sheet = new Sheet(canvas);
    this.run = run;
    this.kinds = kinds;
    this.layout = new Layout(run, before);
    this.walls = new Walls(this.sheet, run, this.layout);
    this.tints = run.nodes > RING_MAX ? new Tints(run) : null;
    this.accused = accusedField(run);
  }

  /** Draws a moment. `view` has the time, the event at it, what is selected and what is filtered. */
  draw(view) {
    const { width, height } = this.sheet.begin();
    if (width === 0) return;
    this.layout.fit(width, height);
    this.letter = Math.max(12, Math.min(19, width / 44));
    this.walls.zones();
    const tints = this.tints?.at(view.event);
    this.tint = tints?.of;
    this.telling = this.run.nodes > RING_MAX ? null : this.tellingField(view.event);
    this.walls.draw(view.time);
    this.layout.clients.forEach((client) => this.client(client, view));
    this.flights(view);
    this.shortened = '';
    this.layout.order.forEach((node) => this.node(node, view));
    if (this.shortened) this.sheet.text(`Beside each node: ${this.shortened}`, 14, height - 10, { size: this.letter * 0.85, fill: color('muted') });
    this.sheet.drawLabels();
    this.zoneNames();
    if (tints) this.legend(tints.legend, height - 9);
  }

  legend(entries, y) {
    let x = 16;
    for (const [text, fill] of entries) {
      this.sheet.circle(x, y, 6, { fill, stroke: color('ink') });
      this.sheet.text(text, x + 11, y, { size: 13, fill: color('ink'), halo: color('ground') });
      x += this.sheet.width(text, 13) + 34;
    }
  }

  /** The names of zones, at the inner side of the ring. */
  zoneNames() {
    const { layout } = this;
    for (const [name, members] of layout.zones) {
      const points = members.map((node) => layout.at.get(node + 1));
      const middle = (axis) => points.reduce((sum, point) => sum + point[axis], 0) / points.length;
      const [x, y] = [middle('x'), middle('y')];
      const away = (layout.radius + 22) / (Math.hypot(layout.center - x, layout.middle - y) || 1);
      const style = { size: this.letter * 0.8, align: 'center', fill: color('muted'), halo: color('ground') };
      this.sheet.text(name, x + (layout.center - x) * away, y + (layout.middle - y) * away, style);
    }
  }

  flights(view) {
    const all = this.run.flights.between(view.time, view.time).filter(view.shows);
    const isLabelled = all.length <= LABELS_MAX && this.run.nodes <= RING_MAX;
    for (const flight of all) this.flight(flight, view, isLabelled);
  }

  flight(flight, view, isLabelled) {
    const [from, to] = [this.layout.of(flight.from, flight.to), this.layout.of(flight.to, flight.from)];
    if (!from || !to || flight.from === flight.to) return;
    const { usual } = this.run.flights;
    const isLost = flight.fate === FATE.lost;
    const took = isLost || flight.until === Infinity ? usual * 1.6 : Math.max(flight.until - flight.at, 1);
    const gone = Math.min((view.time - flight.at) / took, 1);
    const share = isLost ? Math.min(gone, 0.5) : gone;
    // Each direction keeps to its side, so that a message and its reply do not meet.
    const length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
    const [aside, upward] = [(-(to.y - from.y) / length) * 5, ((to.x - from.x) / length) * 5];
    // It is seen from the edge of its sender on.
    const size = Math.max(3, Math.min(8, this.layout.radius / 4.5));
    const edge = (peer) => Math.min(length / 3, (peer > 0 ? this.layout.radius : CLIENT) + size);
    const [first, last] = [edge(flight.from) / length, 1 - edge(flight.to) / length];
    const at = (part) => {
      const way = first + (last - first) * part;
      return [from.x + (to.x - from.x) * way + aside, from.y + (to.y - from.y) * way + upward];
    };
    const [x, y] = at(share);
    const paint = isLost && gone >= 0.5 ? color('alarm') : kindColor(this.kinds.get(flight.kind));
    const isSelected = view.selected?.flight === flight.place;
    this.sheet.line(...at(0), x, y, paint, isSelected ? 4 : 2);
    if (isSelected) this.sheet.line(x, y, ...at(1), paint, 2, [3, 6]);
    if (isLost && gone >= 0.5) this.sheet.cross(x, y, size, paint);
    else this.sheet.circle(x, y, size, { fill: paint, stroke: flight.isLate ? color('late') : color('paper'), width: flight.isLate ? 3 : 1.5 });
    if (flight.fate === FATE.again) this.sheet.circle(x, y, size + 4, { stroke: paint, width: 2 });
    const word = this.run.label(flight.kind) || (flight.from < 0 ? 'request' : 'reply');
    if (isLabelled) {
      // On the side where the nearer end is not.
      const isRight = x >= (share < 0.5 ? from : to).x;
      const [left, right] = [[x - size - 5, y, 'right'], [x + size + 5, y, 'left']];
      const style = { size: this.letter * 0.85, fill: color('ink'), halo: color('ground') };
      this.sheet.label(isSelected ? 0 : 2, isLost && gone >= 0.5 ? `${word} lost` : word, isRight ? [right, left] : [left, right], style);
    }
    this.sheet.place({ flight: flight.place }, x, y, size);
  }

  /** The field that tells most of nodes without roles: of a violation; else one in which they differ, and that changed last. */
  tellingField(event) {
    if (this.accused) return this.accused;
    const fields = new Map();
    this.layout.order.forEach((node) => this.run.shown(node, event).forEach((field) => {
      const known = fields.get(fieldOf(field)) ?? { values: new Set(), since: 0, count: 0 };
      known.values.add(field[2]);
      fields.set(fieldOf(field), { ...known, since: Math.max(known.since, field[3]), count: known.count + 1 });
    }));
    const differing = [...fields].filter(([, { values, count }]) => values.size > 1 && count * 2 > this.run.nodes);
    return differing.sort((a, b) => b[1].since - a[1].since)[0]?.[0] ?? null;
  }

  /** What stands beside a node: its role and epoch, or the field that tells most. */
  brief(node, view, life, room) {
    if (life === 'down' || life === 'paused') return life;
    const status = this.run.status(node, view.time);
    const epoch = this.sheet.canvas.clientWidth < 500 ? '' : `· ${this.run.document.epoch} `;
    if (status) return status.epoch > 0 ? `${status.role} ${epoch}${status.epoch}` : status.role;
    const [name, item, value] = this.run.shown(node, view.event).find((field) => fieldOf(field) === this.telling) ?? [];
    if (!name) return '';
    const words = `${item || name}: ${value}`;
    if (this.sheet.width(words, this.letter) < Math.min(room, this.layout.apart * 1.1)) return words;
    // Among many nodes there is room for values alone. What they are is said once.
    this.shortened = item || name;
    return value;
  }

  node(node, view) {
    const { sheet, run, layout } = this;
    const { x, y } = layout.at.get(node + 1);
    const { radius } = layout;
    const life = run.life(node, view.time);
    const isDown = life === 'down';
    const { fill, ink } = roleColors(run.status(node, view.time)?.rank);
    if (view.actors.includes(node + 1)) sheet.circle(x, y, radius + 6, { stroke: color('late'), width: 4 });
    if (view.selected?.node === node) sheet.circle(x, y, radius + 5, { stroke: color('ink'), width: 3 });
    const dash = isDown || life === 'paused' ? [5, 5] : [];
    const paint = isDown || life === 'paused' ? color('paper') : this.tint?.(node) ?? fill;
    sheet.circle(x, y, radius, { fill: paint, stroke: isDown ? color('alarm') : color('ink'), width: radius > 8 ? 2 : 0.7, dash });
    sheet.place({ node }, x, y, radius);
    // What a fault does to a node that goes on working.
    const troubles = run.troubles(node, view.time);
    if (troubles.length > 0) sheet.circle(x, y, radius * 1.12 + 2, { stroke: color('wall'), width: Math.max(1.5, radius * 0.08), dash: [3, 4] });
    const isMarked = view.actors.includes(node + 1) || view.selected?.node === node;
    if (run.nodes > RING_MAX) {
      // Among many, those are named that something happens to.
      const off = radius + 15;
      if (isMarked) sheet.label(0, run.name(node + 1), [[x, y - off, 'center'], [x, y + off, 'center']], { size: 14, bold: true, fill: color('ink'), halo: color('ground') });
      return;
    }
    sheet.keepOff(x, y, radius * 0.8);
    const name = run.name(node + 1);
    // A name that is too long for the circle stands beside it.
    const isInside = sheet.width(name, 11) <= radius * 1.8;
    if (isInside) {
      const most = Math.max(11, Math.min(radius * 0.72, 26));
      const size = Math.max(11, Math.min(most, most * radius * 1.55 / sheet.width(name, most)));
      sheet.text(name, x, y, { size, bold: true, align: 'center', fill: isDown || life === 'paused' ? color('ink') : ink });
    }
    const isNarrow = sheet.canvas.clientWidth < 500;
    const room = Math.min(190, (sheet.canvas.clientWidth / run.nodes) * (isNarrow ? 1.25 : 1.9));
    const brief = radius < 14 ? '' : this.brief(node, view, life, room);
    const letter = radius < 14 ? 11 : this.letter;
    const words = sheet.fit([isInside ? '' : name, brief].filter(Boolean).join(' '), letter, Math.max(room, isInside ? 0 : 90));
    const half = sheet.width(words, letter) / 2 + 4;
    const middle = Math.max(half, Math.min(sheet.canvas.clientWidth - half, x));
    // Outside the ring, where no other node is.
    const around = this.walls.nodes.has(node + 1) ? 19 : isMarked ? 7 : troubles.length > 0 ? 5 : 0;
    const off = radius + letter * 0.95 + around;
    const outward = y < layout.middle - radius * 0.3 ? -1 : 1;
    const sides = [[x - radius - around - 5, y, 'right'], [x + radius + around + 5, y, 'left']];
    if (x >= layout.center) sides.reverse();
    const places = [[middle, y + outward * off, 'center'], sides[0], [middle, y - outward * off, 'center'], sides[1]];
    sheet.label(isMarked || !isInside ? 0 : 1, words, places, { size: letter, fill: isDown ? color('alarm') : color('ink'), halo: color('ground') });
    const trouble = troubles.map(({ fault }) => spaced(fault).toLowerCase()).join(', ');
    const beyond = off + letter * 1.1;
    sheet.label(1, trouble, [[middle, y + outward * beyond, 'center'], ...places], { size: letter * 0.9, fill: color('wall'), halo: color('ground') });
  }

  client(client, view) {
    const { sheet, run } = this;
    const { x, y } = this.layout.at.get(client);
    const { context } = sheet;
    const isBusy = view.running.has(client);
    const size = this.layout.clients.length > 24 ? 4 : CLIENT;
    context.fillStyle = isBusy ? color('good') : color('line');
    context.fillRect(x - size, y - size, 2 * size, 2 * size);
    const frame = (distance, width, paint) => {
      [context.strokeStyle, context.lineWidth] = [paint, width];
      context.strokeRect(x - size - distance, y - size - distance, 2 * (size + distance), 2 * (size + distance));
    };
    if (this.walls.clients.has(client)) frame(-1.5, 3, color('wall'));
    if (view.actors.includes(client)) frame(4, 3, color('late'));
    if (view.selected?.operation && view.running.get(client)?.place === view.selected.operation) frame(3, 2, color('ink'));
    sheet.place({ client }, x, y, size);
    sheet.keepOff(x, y, size);
    // Where there is little room, those are named that the caption or a violation is about.
    const isAccused = run.document.checks.some(({ operations }) => operations.includes(view.running.get(client)?.place));
    const isActor = isAccused || view.actors.includes(client);
    if (!isActor && (this.layout.clients.length > 16 || sheet.canvas.clientWidth < 500)) return;
    const letter = this.letter * 0.85;
    const asked = view.running.get(client)?.asked;
    const words = sheet.fit(asked ? `${run.name(client)} ${asked}` : run.name(client), letter, letter * 11);
    const isRight = x > sheet.canvas.clientWidth / 2;
    const style = { size: letter, fill: color('muted'), halo: color('ground') };
    const at = (side) => [isRight ? x + size : x - size, y + side * (size + letter * 0.7), isRight ? 'right' : 'left'];
    sheet.label(isActor ? 0 : 3, words, [at(-1), at(1)], isActor ? { ...style, fill: color('ink') } : style);
  }
}
