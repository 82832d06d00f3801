// The moment that the page shows, and how it moves: steps of the story, single events, playing.

import { after } from './time.js';

/** How long a step of the story is shown while the page plays it, in milliseconds; longer for longer texts. */
const REST = (text) => 1400 + 35 * Math.min(text.length, 240);
/** How long the way to the next step takes. */
const TRAVEL = 1100;
/** How much of it is shown, in usual times of a message: what led to the step is seen, not all that was between. */
const LEAD = 4;
/** How far Next goes in an endless run without a further step, in usual times of a message. */
const IDLE = 40;
/** The most time that one frame plays, in milliseconds. A hidden tab draws no frames. */
const FRAME_MAX = 1000;

export class Cursor {
  constructor(run, beats, changed) {
    [this.run, this.changed] = [run, changed];
    this.follow(beats);
    [this.time, this.event, this.beat] = [run.from, run.eventAt(run.from), null];
    /** Simulated nanoseconds a second; 0 for the story. */
    this.speed = 0;
    this.isPlaying = false;
    this.travel = null;
    /** In an endless run, the instant at which playing waits for a longer run. */
    this.horizon = null;
    this.calm = matchMedia('(prefers-reduced-motion: reduce)');
  }

  /** Takes the steps to move between. */
  follow(beats) {
    this.beats = beats;
    this.times = beats.map((beat) => beat.at);
  }

  set(time, event = null, beat = null) {
    this.time = Math.max(0, Math.min(this.horizon ?? this.run.ended, time));
    this.event = event ?? this.run.eventAt(this.time);
    this.isExact = event !== null;
    this.beat = beat;
    this.changed();
  }

  /** Goes to an instant and stays there. */
  seek(time) {
    this.stop();
    const place = this.times.indexOf(time);
    this.set(time, null, place < 0 ? null : this.beats[place]);
  }

  /** Goes to an event, with all that it led to at its node. */
  toEvent(event) {
    this.stop();
    const step = this.run.stepOf(event);
    this.set(this.run.events.at[step], this.run.endOf(step));
  }

  /** Goes to the next event that a person would see, or back to the one before. */
  stepEvent(direction, shows) {
    const { steps } = this.run;
    const now = this.event < 0 ? -1 : this.run.stepOf(this.event);
    let place = after(steps, now) - 1;
    if (direction > 0) place += 1;
    else if (steps[place] >= now) place -= 1;
    while (place >= 0 && place < steps.length && !shows(steps[place])) place += direction;
    if (place >= 0 && place < steps.length) this.toEvent(steps[place]);
  }

  /** Goes to the next or the previous step of the story. */
  stepBeat(direction) {
    const wasThere = this.travel?.beat;
    const now = wasThere ? wasThere.at : this.time;
    this.stop();
    const place = direction > 0 ? after(this.times, now) : after(this.times, now - 1) - 1;
    const beat = this.beats[place] ?? (direction > 0 ? this.idle(now, IDLE) : null);
    const start = this.horizon === null ? 0 : this.run.from - 1;
    if (!beat) return this.seek(direction > 0 ? this.run.ended : start);
    if (direction > 0) this.go(beat);
    else this.set(beat.at, null, beat);
  }

  /** A stop without a caption, some usual times of a message after `now`. Null if the run has an end. */
  idle(now, delays) {
    return this.horizon === null ? null : { at: Math.round(now + delays * this.run.flights.usual), text: '' };
  }

  /** Shows how it came to a step, then stays there. */
  go(beat, then = null) {
    const lead = Math.min(beat.at - this.time, LEAD * this.run.flights.usual);
    if (this.calm.matches || lead <= 0 || beat.at > this.run.until) {
      this.set(beat.at, null, beat);
      then?.();
      return;
    }
    this.travel = { beat, from: beat.at - lead, lead, began: performance.now(), then };
    this.turn();
  }

  toggle() {
    if (this.isPlaying) return this.stop();
    if (this.time >= this.run.ended) this.set(0);
    this.isPlaying = true;
    if (this.speed === 0) this.tell();
    else {
      this.last = performance.now();
      this.turn();
    }
    this.changed();
  }

  /** Plays the story: a step, a rest, the next. */
  tell() {
    const beat = this.beats[after(this.times, this.time)] ?? this.idle(this.time, LEAD);
    if (!beat) return this.stop();
    this.go(beat, () => {
      this.rest = setTimeout(() => this.isPlaying && this.tell(), beat.text || this.calm.matches ? REST(beat.text) : 0);
    });
  }

  stop() {
    const wasPlaying = this.isPlaying;
    clearTimeout(this.rest);
    cancelAnimationFrame(this.frame);
    [this.isPlaying, this.travel] = [false, null];
    if (wasPlaying) this.changed();
  }

  turn() {
    // In a frame that loads late, Chromium's time of an animation frame lags behind this clock.
    this.frame = requestAnimationFrame(() => this.advance(performance.now()));
  }

  advance(now) {
    if (this.travel) {
      const { beat, from, lead, began, then } = this.travel;
      const share = (now - began) / TRAVEL;
      if (share < 1) {
        this.set(from + lead * Math.max(share, 0));
        return this.turn();
      }
      this.travel = null;
      this.set(beat.at, null, beat);
      then?.();
    } else if (this.isPlaying) {
      this.set(this.time + (this.speed * Math.min(now - this.last, FRAME_MAX)) / 1000);
      this.last = now;
      if (this.time >= this.run.ended) this.stop();
      else this.turn();
    }
  }
}
