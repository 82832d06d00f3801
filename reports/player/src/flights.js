// Messages, requests and replies on their way: where from and to, since when, until when, and what became of them.

import { IS } from './kinds.js';

export const FATE = { delivered: 0, lost: 1, underWay: 2, again: 3 };

/** How many flights share an entry of the index by time. */
const BLOCK = 64;

/** Finds the event that received what each event sent. */
function receipts({ events }) {
  const { what, cause, count } = events;
  const all = [];
  const first = new Int32Array(count).fill(-1);
  for (let i = 0; i < count; i += 1) {
    const from = cause[i];
    if (from < 0 || what[from] < IS.attempt) continue;
    const isSent = what[from] === IS.send || what[from] === IS.reply || what[from] === IS.attempt;
    // An operation also ends when its client gives up, which is of an attempt.
    const isAnswer = what[i] === IS.complete && what[from] === IS.reply;
    const isReceipt = what[i] === IS.message || what[i] === IS.request || what[i] === IS.drop || isAnswer;
    if (!isSent || !isReceipt) continue;
    if (first[from] < 0) first[from] = i;
    else all.push([from, i, FATE.again]);
  }
  return { first, again: all };
}

function middle(values) {
  const sorted = Float64Array.from(values).sort();
  return sorted[sorted.length >> 1];
}

export function flightsOf(run) {
  const { events } = run;
  const { what, at, who, peer, word, arrived, count } = events;
  const { first, again } = receipts(run);
  const flights = [];
  const add = (sent, received, fate) => {
    const isLost = received >= 0 && what[received] === IS.drop;
    const reached = fate === FATE.again ? at[received] : arrived[sent] > 0 ? at[sent] + arrived[sent] - 1 : null;
    // Lost where it was sent, or at the door of a node that is down.
    const until = reached ?? (received >= 0 ? at[received] : Infinity);
    const end = isLost ? FATE.lost : reached === null && received < 0 ? FATE.underWay : fate;
    const handled = received >= 0 && !isLost ? Math.max(until, at[received]) : until;
    flights.push({ sent, received, from: who[sent], to: peer[sent], at: at[sent], until, handled, fate: end, kind: word[sent] });
  };
  for (let i = 0; i < count; i += 1) {
    if (what[i] === IS.send || what[i] === IS.reply || what[i] === IS.attempt) add(i, first[i], FATE.delivered);
  }
  again.forEach(([sent, received, fate]) => add(sent, received, fate));
  flights.sort((a, b) => a.at - b.at || a.sent - b.sent);
  const took = flights.filter((flight) => flight.fate === FATE.delivered && flight.until > flight.at)
    .map((flight) => flight.until - flight.at);
  const usual = took.length > 0 ? middle(took) : 1e6;
  for (const flight of flights) {
    const isInstant = flight.until === flight.at;
    flight.isLate = flight.fate === FATE.delivered && flight.until - flight.at > 5 * usual;
    // What is lost flies half of its way on the page, and shows where it ended for a while.
    flight.shownUntil = flight.fate === FATE.lost ? Math.max(flight.until, flight.at + 1.6 * usual)
      : Math.min(flight.until, run.until + usual);
    if (isInstant && flight.fate === FATE.delivered) flight.shownUntil = flight.at;
  }
  return new Flights(flights, usual);
}

export class Flights {
  constructor(all, usual) {
    this.all = all;
    this.usual = usual;
    all.forEach((flight, place) => { flight.place = place; });
    this.latest = [];
    for (let from = 0; from < all.length; from += BLOCK) {
      this.latest.push(all.slice(from, from + BLOCK).reduce((most, { shownUntil }) => Math.max(most, shownUntil), 0));
    }
  }

  /** Those that are on their way, or seen to be lost, between two instants. */
  between(from, until) {
    const found = [];
    for (let block = 0; block < this.latest.length; block += 1) {
      if (this.latest[block] < from) continue;
      const start = block * BLOCK;
      if (this.all[start].at > until) break;
      for (let i = start; i < Math.min(start + BLOCK, this.all.length); i += 1) {
        const flight = this.all[i];
        if (flight.at <= until && flight.shownUntil >= from) found.push(flight);
      }
    }
    return found;
  }
}
