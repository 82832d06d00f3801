// Colours of nodes that are too many for words: by the first thing that they show, a number or a word.

import { color, kindColor } from './colors.js';

/** The most words with a colour each. */
const WORDS_MAX = 6;

/** The field that tells nodes apart: the first that they show, or else the one that changes most, if it has a few words. */
function telling({ tracks, texts }) {
  const fields = new Map();
  for (const { field, value } of tracks.flat()) {
    const known = fields.get(field) ?? { field, changes: 0, words: new Set() };
    known.changes += value.length;
    value.filter((text) => text > 0).forEach((text) => known.words.add(texts[text]));
    fields.set(field, known);
  }
  const first = fields.get(tracks.at(-1)?.[0]?.field);
  // What a node is says less than what becomes of it.
  const isFixed = (own) => own.words.size < 2 || own.changes <= tracks.length;
  if (!first || !isFixed(first)) return first;
  const others = [...fields.values()].filter((own) => !isFixed(own) && own.words.size <= WORDS_MAX && [...own.words].some((word) => !(Number(word) >= 0)));
  return others.sort((a, b) => b.changes - a.changes)[0] ?? first;
}

export class Tints {
  constructor(run) {
    this.run = run;
    const { field, words } = telling(run) ?? { words: new Set() };
    this.field = run.fields[field] ?? ['', ''];
    // What the last node begins with comes first: a rumor starts at the first.
    const track = run.tracks.at(-1)?.find((own) => own.field === field);
    this.words = [...new Set([run.texts[track?.value[0]], ...words])].filter(Boolean);
    this.isCount = this.words.every((word) => Number(word) >= 0);
  }

  /** Answers each node's colour, and a legend of [text, colour]; null if there is nothing to tell apart. */
  at(event) {
    const { run, words, field: [name, item] } = this;
    const of = (node) => run.shown(node, event).find((own) => own[0] === name && own[1] === item)?.[2];
    // A member that a node does not list is one that it takes for alive.
    const value = (node) => of(node) ?? (name === 'members' ? 'alive' : words[0]);
    if (!this.isCount) {
      if (words.length > WORDS_MAX) return null;
      const all = name === 'members' ? [...new Set(['alive', ...words])] : words;
      const paint = (word) => (word === all[0] ? color('plain') : kindColor(all.indexOf(word) + 1));
      const title = item ? `${name} ${item}` : name;
      return { of: (node) => paint(value(node)), legend: all.map((word) => [`${title}: ${word}`, paint(word)]) };
    }
    const counts = Array.from({ length: run.nodes }, (_, node) => Number(value(node)));
    const [least, most] = [Math.min(...counts), Math.max(...counts)];
    if (!(most > least)) return null;
    const shade = (count) => `color-mix(in srgb, ${color('lead')} ${Math.round((100 * (count - least)) / (most - least))}%, ${color('plain')})`;
    return { of: (node) => shade(counts[node]), legend: [least, most].map((count) => [`${name}: ${count}`, shade(count)]) };
  }
}
