// The slider is the run's timeline: who leads or how clients fare, what is broken, the steps of the story, the part that was recorded.

import { color } from './colors.js';
import { Sheet } from './sheet.js';
import { instant, roundStep, tick } from './time.js';

const EDGE = 10;

/** The stretches in which somebody leads: from, until, node. Who is down leads nobody. */
function reigns({ document, ended }) {
  const { statuses, lives } = document;
  const falls = lives.at.flatMap((time, i) => (lives.life[i] === 'down' ? [[time, lives.node[i], 0]] : []));
  const changes = [...statuses.at.map((time, i) => [time, statuses.node[i], statuses.rank[i]]), ...falls];
  changes.sort((a, b) => a[0] - b[0]);
  const since = new Map();
  const all = [];
  const end = (who, time) => {
    if (since.has(who)) all.push([since.get(who), time, who]);
    since.delete(who);
  };
  for (const [time, node, rank] of changes) {
    if (rank === 2 && !since.has(node)) since.set(node, time);
    else if (rank < 2) end(node, time);
  }
  [...since.keys()].forEach((who) => end(who, ended));
  return all;
}

export class Timeline {
  constructor(box, run, cursor) {
    [this.box, this.run, this.cursor] = [box, run, cursor];
    this.sheet = new Sheet(box.querySelector('canvas'));
    this.reigns = reigns(run);
    box.setAttribute('aria-valuemax', run.ended);
    const drag = (event) => {
      const place = box.getBoundingClientRect();
      const share = (event.clientX - place.left - EDGE) / (place.width - 2 * EDGE);
      cursor.seek(Math.max(0, Math.min(1, share)) * run.ended);
    };
    box.addEventListener('pointerdown', (event) => {
      box.setPointerCapture(event.pointerId);
      drag(event);
    });
    box.addEventListener('pointermove', (event) => box.hasPointerCapture(event.pointerId) && drag(event));
  }

  draw() {
    const { sheet, run, cursor } = this;
    const { width } = sheet.begin();
    const x = (time) => EDGE + (time / Math.max(run.ended, 1)) * (width - 2 * EDGE);
    const bar = (from, until, top, height, paint) => {
      sheet.context.fillStyle = paint;
      sheet.context.fillRect(x(from), top, Math.max(x(until) - x(from), 2), height);
    };
    bar(0, run.ended, 14, 26, color('ground'));
    for (const fault of run.document.faults.filter((each) => !each.is_idle)) {
      bar(fault.at, fault.until ?? run.ended, 14, 8, color('wall'));
    }
    if (this.reigns.length === 0) this.outcomes(bar);
    const top = (place) => 24 + (place % 2) * 5;
    this.reigns.forEach(([from, until], place) => bar(from, until, top(place), 10, color('lead')));
    // Where several lead at once, their names stand one after the other.
    let free = 0;
    this.reigns.forEach(([from, until, node], place) => {
      const name = run.name(node + 1);
      const [at, width] = [Math.max(x(from) + 4, free), sheet.width(name, 12)];
      if (at + width + 4 > x(until)) return;
      sheet.text(name, at, top(place) + 5, { size: 12, bold: true, fill: color('lead-ink') });
      free = at + width + 12;
    });
    if (run.from > 0 || run.until < run.ended) this.part(x, bar);
    this.steps(x);
    const step = roundStep((run.ended * 110) / width, run.ended);
    for (let at = 0; at <= run.ended; at += step) {
      if (x(at) < width - 50) sheet.text(tick(at, run.ended, step), x(at), 53, { size: 12, fill: color('muted') });
    }
    sheet.line(x(cursor.time), 3, x(cursor.time), 44, color('ink'), 3);
    sheet.circle(x(cursor.time), 7, 6, { fill: color('ink') });
    this.box.setAttribute('aria-valuenow', Math.round(cursor.time));
    this.box.setAttribute('aria-valuetext', instant(cursor.time, run.ended));
  }

  /** Operations by the time of their start: those that succeeded, and the others on top. */
  outcomes(bar) {
    const { outcomes } = this.run.document;
    const [most, length] = [Math.max(1, ...outcomes.map(([ok, not]) => ok + not)), this.run.ended / outcomes.length];
    outcomes.forEach(([ok, not], place) => {
      const [low, high] = [(17 * ok) / most, (17 * not) / most];
      bar(place * length, (place + 1) * length, 40 - low, low, color('good'));
      bar(place * length, (place + 1) * length, 40 - low - high, high, color('alarm'));
    });
  }

  /** Only a part was recorded event by event. */
  part(x, bar) {
    const { run, sheet } = this;
    bar(run.from, run.until, 40, 4, color('good'));
    sheet.context.globalAlpha = 0.55;
    bar(0, run.from, 14, 26, color('paper'));
    bar(run.until, run.ended, 14, 26, color('paper'));
    sheet.context.globalAlpha = 1;
  }

  steps(x) {
    for (const beat of this.cursor.beats) {
      const isViolation = beat.kind === 'violation';
      const paint = isViolation ? color('alarm') : color('muted');
      if (isViolation) this.sheet.line(x(beat.at), 12, x(beat.at), 42, paint, 3);
      this.sheet.circle(x(beat.at), 9, isViolation ? 4.5 : 2.5, { fill: paint });
    }
  }
}
