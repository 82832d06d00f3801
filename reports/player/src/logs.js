// What a server's log holds at places that the server no longer showed: it shows the last entries only.
//
// Two logs with an entry of the same index and term are equal up to there (Raft's log matching). So an entry tells which one is
// before it in every log, whoever showed them together. Where a bug breaks this rule, the page says that it does not know.

import { after } from './time.js';

/** What stands for an entry that the recording does not tell. */
export const UNKNOWN = '…';

/** The entry that a field's value shows, if it has a term. */
const read = (run, value) => {
  const { term = null, content } = run.logEntries.get(value) ?? {};
  return term === null ? null : { term, text: content };
};

/** Whether a field's value is an entry of a log with terms. */
export const isEntry = (run, value) => read(run, value) !== null;

export class Logs {
  constructor(run) {
    /** By index and term: the entry's text, and the term of the entry before it; -1 where servers differ in it. */
    this.entries = new Map();
    this.run = run;
    const known = run.texts.map((text) => read(run, text));
    const places = new Map(run.fields.map(([name, item], field) => [field, name === 'log' ? Number(item) : NaN]));
    for (const tracks of run.tracks) {
      const log = new Map(tracks.map((track) => [places.get(track.field), track]));
      /** The term at a place after an event; undefined if it was not shown. */
      const termAt = (index, event) => {
        const track = log.get(index);
        return index === 0 ? 0 : track && known[track.value[after(track.at, event) - 1]]?.term;
      };
      for (const [index, { at, value }] of log) {
        value.forEach((text, i) => {
          // An entry that is committed now is the same entry.
          const isNew = index > 0 && known[text] && known[text].text !== known[value[i - 1]]?.text;
          if (isNew) this.learn(index, known[text], termAt(index - 1, at[i]));
        });
      }
    }
  }

  learn(index, { term, text }, before) {
    const own = this.entries.get(index);
    const entry = own?.get(term);
    if (!own) this.entries.set(index, new Map([[term, { text, before }]]));
    else if (!entry) own.set(term, { text, before });
    else if (entry.text !== text) [entry.text, entry.before] = [UNKNOWN, -1];
    else if (entry.before === undefined) entry.before = before;
    else if (before !== undefined && entry.before !== before) entry.before = -1;
  }

  /**
   * What a server has at some places before the first entry that it shows, which is `text` at `first`. `committed` says how far it
   * knows its log to be committed. Answers `value` and `content` by place, `UNKNOWN` where the recording does not tell.
   */
  before(first, text, committed, places) {
    const found = new Map();
    const least = Math.min(...places);
    let term = read(this.run, text)?.term;
    for (let index = first - 1; index >= least; index -= 1) {
      term = this.entries.get(index + 1)?.get(term)?.before;
      if (!places.has(index)) continue;
      const known = this.entries.get(index)?.get(term)?.text ?? UNKNOWN;
      found.set(index, { value: known !== UNKNOWN && index <= committed ? `${known} ✓` : known, content: known });
    }
    return found;
  }
}
