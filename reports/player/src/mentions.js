// Events that mention a word (a key, a value, the number of an entry), or that make a condition on a node's field true.

import { IS } from './kinds.js';

const OF_OPERATIONS = new Set([IS.request, IS.invoke, IS.attempt, IS.complete, IS.reply]);

const COMPARISONS = {
  '=': (a, b) => a === b, '!=': (a, b) => a !== b,
  '<': (a, b) => Number(a) < Number(b), '<=': (a, b) => Number(a) <= Number(b),
  '>': (a, b) => Number(a) > Number(b), '>=': (a, b) => Number(a) >= Number(b),
};

/** The events after which a field has a new value that meets a condition such as `term > 2`; null if the text is no condition. */
function meeting(run, text) {
  const [, field, sign, wanted] = /^(.+?)\s*(!=|<=|>=|==?|<|>)\s*(.+)$/.exec(text) ?? [];
  if (!field) return null;
  const holds = COMPARISONS[sign.replace('==', '=')];
  const isMeant = ([name, item]) => [name, item, `${name} ${item}`].includes(field);
  const tracks = run.tracks.flat().filter((track) => isMeant(run.fields[track.field]));
  const meets = (value) => value !== 0 && holds(run.texts[value], wanted);
  return new Set(tracks.flatMap(({ at, value }) => [...at].filter((_, place) => meets(value[place]))));
}

/** Answers whether an event, or the message that it is about, mentions a word; any does if the word is empty. */
export function mentions(run, word) {
  if (word === '') return () => true;
  const met = meeting(run, word);
  if (met) return (event) => met.has(event);
  const whole = new RegExp(`(?<!\\w)${word.replace(/[^\w\s]/g, '\\$&')}(?!\\w)`, 'i');
  const texts = run.texts.map((text) => whole.test(text));
  const operations = new Set(run.operations.filter(({ asked }) => whole.test(asked)).map(({ place }) => place));
  const { what, text, number, cause } = run.events;
  const own = (event) => event >= 0 && (texts[text[event]] || (OF_OPERATIONS.has(what[event]) && operations.has(number[event])));
  return (event) => own(event) || (what[event] === IS.message && own(cause[event]));
}
