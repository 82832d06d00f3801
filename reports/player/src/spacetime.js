// The space-time diagram: a line for each node, time to the right, messages as arrows; the past and the future of what is
// selected stand out.

import { color, kindColor, roleColor } from './colors.js';
import { cone } from './causes.js';
import { FATE } from './flights.js';
import { Sheet } from './sheet.js';
import { after, duration, roundStep, tick } from './time.js';

/** The most lines; of more nodes, those that take part are shown. */
const LANES_MAX = 12;
/** The most arrows; of more, every n-th is drawn. */
const ARROWS_MAX = 1500;
/** The least arrows around a moment, where the run has them. */
const ARROWS_WANTED = 24;
/** The part of the diagram after the moment. */
const AHEAD = 0.38;
const TOP = 22;

export class SpaceTime {
  constructor(canvas, run, kinds) {
    [this.sheet, this.run, this.kinds] = [new Sheet(canvas), run, kinds];
    canvas.parentElement.style.setProperty('--lanes', Math.min(run.nodes, LANES_MAX) + 1);
    this.sent = run.flights.all.map(({ at }) => at);
    this.isChosen = false;
    [this.span, this.from] = [0, Infinity];
  }

  /** How much time to show, so that some messages are seen around a moment, however many or few there are. */
  fitting(time) {
    const spans = [8, 12, 20, 30, 50, 80, 120, 400, 1200].map((times) => times * this.run.flights.usual);
    const has = (count) => spans.find((span) => this.count(time, span) >= count);
    return Math.min(has(ARROWS_WANTED) ?? has(1) ?? spans.at(-1), Math.max(this.run.ended, 1));
  }

  /** How many messages are sent in a span around a moment. */
  count(time, span) {
    return after(this.sent, time + span * AHEAD) - after(this.sent, time - span * (1 - AHEAD));
  }

  /** From then on, the page keeps to what its user wants to see. */
  zoom(factor, time) {
    this.isChosen = true;
    const place = (time - this.from) / this.span;
    this.span = Math.min(Math.max(this.span * factor, 100), this.run.ended * 1.2);
    this.from = time - place * this.span;
  }

  /** Keeps the moment in view. */
  follow(time) {
    const place = (time - this.from) / this.span;
    const isCrowded = !this.isChosen && this.count(time, this.span) > 20 * ARROWS_WANTED;
    if (!(place >= 0.08 && place <= 0.92) || (isCrowded && this.span > this.fitting(time))) {
      if (!this.isChosen) this.span = this.fitting(time);
      this.from = time - this.span * (1 - AHEAD);
    }
    // Nothing is before the start or after the end.
    const margin = this.span * 0.04;
    this.from = Math.max(-margin, Math.min(this.from, this.run.ended - this.span + margin));
  }

  lanes(flights, view) {
    const nodes = Array.from({ length: this.run.nodes }, (_, node) => node + 1);
    if (nodes.length <= LANES_MAX) return nodes;
    const count = new Map();
    if (view.selected?.node !== undefined) count.set(view.selected.node + 1, Infinity);
    for (const peer of view.actors) if (peer > 0) count.set(peer, Infinity);
    for (const { from, to } of flights) {
      for (const peer of [from, to]) if (peer > 0) count.set(peer, (count.get(peer) ?? 0) + 1);
    }
    // Where nothing is sent, those that are down, and then any.
    const isDown = (peer) => this.run.life(peer - 1, view.time) === 'down';
    const others = nodes.filter((peer) => !count.has(peer));
    [...others.filter(isDown), ...others].slice(0, LANES_MAX).forEach((peer) => count.set(peer, 0));
    return [...count].sort((a, b) => b[1] - a[1]).slice(0, LANES_MAX).map(([peer]) => peer).sort((a, b) => a - b);
  }

  draw(view) {
    const { width, height } = this.sheet.begin();
    if (width === 0) return;
    this.follow(view.time);
    const until = this.from + this.span;
    const flights = this.run.flights.between(this.from, until).filter(view.shows);
    const lanes = this.lanes(flights, view);
    const hasClients = flights.some(({ from, to }) => from < 0 || to < 0);
    const rows = lanes.length + (hasClients ? 1 : 0);
    this.left = Math.min(Math.max(40, this.namesWidth(lanes) + 10), width / 4);
    const row = (height - TOP - 4) / Math.max(rows, 1);
    this.y = new Map(lanes.map((peer, place) => [peer, TOP + row * (place + (hasClients ? 1.5 : 0.5))]));
    this.clients = hasClients ? TOP + row / 2 : null;
    this.x = (time) => this.left + ((time - this.from) / this.span) * (width - this.left);
    this.ticks(width, height);
    lanes.forEach((peer) => this.lane(peer, row, width, view));
    if (hasClients) this.sheet.text('clients', 2, this.clients, { size: 13, fill: color('muted') });
    const { context } = this.sheet;
    context.save();
    context.beginPath();
    context.rect(this.left, 0, width - this.left, height);
    context.clip();
    this.arrows(flights, view);
    this.head(view, height);
    context.restore();
  }

  ticks(width, height) {
    const step = roundStep((this.span * 130) / (width - this.left), this.run.ended);
    for (let at = Math.max(0, Math.ceil(this.from / step) * step); at < this.from + this.span; at += step) {
      this.sheet.line(this.x(at), TOP - 4, this.x(at), height, color('line'));
      // The buttons are at the right.
      if (this.x(at) < width - 140) this.sheet.text(tick(at, this.run.ended, step), this.x(at) + 4, 9, { size: 12, fill: color('muted') });
    }
  }

  /** A node's line: thick and coloured while it leads or wants to, broken while it is down. */
  lane(peer, row, width, view) {
    const { run, sheet } = this;
    const y = this.y.get(peer);
    const node = peer - 1;
    const pieces = 160;
    const at = (piece) => Math.min(run.ended, this.from + (this.span * piece) / pieces);
    const look = (time) => `${run.life(node, time) ?? 'up'} ${run.status(node, time)?.rank ?? 0}`;
    let begun = 0;
    for (let piece = 1; piece <= pieces; piece += 1) {
      if (piece < pieces && look(at(piece)) === look(at(begun))) continue;
      const [life, rank] = look(at(begun)).split(' ');
      const [from, to] = [Math.max(this.left, this.x(Math.max(at(begun), 0))), Math.min(width, this.x(at(piece)))];
      const paint = life === 'up' ? roleColor(Number(rank)) : color('alarm');
      if (to > from) sheet.line(from, y, to, y, paint, life !== 'up' ? 1.5 : rank === '0' ? 3 : Math.min(9, row / 3), life === 'up' ? [] : [3, 5]);
      begun = piece;
    }
    const isSelected = view.selected?.node === node;
    const name = sheet.fit(run.name(peer), 14, this.left - 6);
    sheet.text(name, 2, y, { size: 14, bold: isSelected, fill: isSelected ? color('ink') : color('muted') });
    sheet.place({ node }, 16, y, 16);
  }

  namesWidth(lanes) {
    return Math.max(...lanes.map((peer) => this.sheet.width(this.run.name(peer), 14)));
  }

  arrows(flights, view) {
    const about = view.subject ?? null;
    const near = about === null ? null : cone(this.run, this.run.stepOf(about), this.from, this.from + this.span);
    const stride = Math.ceil(flights.length / ARROWS_MAX);
    const tone = (flight) => {
      if (!near) return { paint: kindColor(this.kinds.get(flight.kind)), weight: 1.3, alpha: 0.85 };
      const sent = this.run.stepOf(flight.sent);
      const isPast = flight.received >= 0 ? near.past.has(flight.received) : false;
      if (isPast || flight.received === about) return { paint: color('past'), weight: 2.4, alpha: 1 };
      if (near.future.has(sent)) return { paint: color('future'), weight: 2.4, alpha: 1 };
      return { paint: color('muted'), weight: 1, alpha: 0.22 };
    };
    flights.forEach((flight, place) => {
      if (place % stride === 0 || view.selected?.flight === flight.place) this.arrow(flight, tone(flight), view);
    });
    this.sheet.context.globalAlpha = 1;
  }

  arrow(flight, { paint, weight, alpha }, view) {
    const { sheet } = this;
    const [from, to] = [flight.from, flight.to].map((peer) => (peer < 0 ? this.clients : this.y.get(peer)));
    if (from === undefined || to === undefined || from === to) return;
    const isLost = flight.fate === FATE.lost;
    const { usual } = this.run.flights;
    // What is lost where it was sent ends at its receiver too: that is who misses it.
    const isLostAtOnce = isLost && flight.until <= flight.at;
    const until = isLostAtOnce ? flight.at + usual : Math.min(flight.until, this.run.until + usual);
    const [x1, x2, y2] = [this.x(flight.at), this.x(until), to];
    sheet.context.globalAlpha = flight.at > view.time && alpha > 0.5 ? alpha * 0.45 : alpha;
    const isSelected = view.selected?.flight === flight.place;
    sheet.line(x1, from, x2, y2, isSelected ? color('ink') : paint, isSelected ? 3.5 : weight, flight.fate === FATE.again ? [4, 3] : []);
    if (isLost) {
      // A receiver's line may be as dark as the cross.
      sheet.cross(x2, y2, 4, color('paper'), 5);
      sheet.cross(x2, y2, 4, color('alarm'), 2);
    }
    if (!isLost && flight.fate !== FATE.underWay) this.point(x1, from, x2, y2, paint);
    sheet.place({ flight: flight.place }, (x1 + x2) / 2, (from + y2) / 2, 3);
    sheet.place({ flight: flight.place }, x2, y2, 3);
  }

  /** An arrow's head. */
  point(x1, y1, x2, y2, paint) {
    const { context } = this.sheet;
    const turn = Math.atan2(y2 - y1, x2 - x1);
    context.beginPath();
    context.moveTo(x2, y2);
    for (const side of [-0.4, 0.4]) context.lineTo(x2 - 7 * Math.cos(turn + side), y2 - 7 * Math.sin(turn + side));
    context.fillStyle = paint;
    context.fill();
  }

  head(view, height) {
    const x = this.x(view.time);
    this.sheet.line(x, TOP - 6, x, height, color('ink'), 2);
    if (!view.isAt) return;
    for (const y of view.actors.map((peer) => this.y.get(peer)).filter(Boolean)) {
      this.sheet.circle(x, y, 5, { fill: color('late'), stroke: color('ink'), width: 1.5 });
    }
  }

  /** The instant at a place. */
  timeAt(event) {
    const box = this.sheet.canvas.getBoundingClientRect();
    const share = (event.clientX - box.left - this.left) / (box.width - this.left);
    return Math.max(0, this.from + share * this.span);
  }

  label() {
    return `Space-time diagram, ${duration(this.span)} of the run`;
  }
}
