// The page's colours, read from its style sheet so that canvases follow the reader's theme.

/** How many colours there are for kinds of messages. */
const KINDS = 12;
const NAMES = ['ink', 'muted', 'paper', 'ground', 'line', 'lead', 'lead-ink', 'rise', 'plain', 'wall',
  'alarm', 'good', 'late', 'past', 'future', ...Array.from({ length: KINDS }, (_, kind) => `kind-${kind}`)];

const current = {};

/** Reads them again. */
export function readColors() {
  const style = getComputedStyle(document.documentElement);
  for (const name of NAMES) current[name] = style.getPropertyValue(`--${name}`).trim();
}

export function color(name) {
  return current[name];
}

/** A colour that a name has in every run, unless a more frequent kind of this run has it. */
const own = (name) => [...name].reduce((sum, letter) => (sum * 31 + letter.codePointAt(0)) % 9973, 7) % KINDS;

/** The place of each kind of message among the colours. A reply has its question's, and frequent kinds do not share one. */
export function shadesOf({ texts, flights, requestKinds }) {
  const family = (kind) => requestKinds.get(texts[kind]) ?? texts[kind];
  const count = new Map();
  const kinds = new Set();
  for (const { kind } of flights.all) {
    kinds.add(kind);
    count.set(family(kind), (count.get(family(kind)) ?? 0) + 1);
  }
  const families = [...count].sort((a, b) => b[1] - a[1]).map(([name]) => name);
  const shades = new Map();
  const free = new Set(Array.from({ length: KINDS }, (_, shade) => shade));
  for (const name of families) {
    let shade = own(name);
    while (free.size > 0 && !free.has(shade)) shade = (shade + 1) % KINDS;
    free.delete(shade);
    shades.set(name, shade);
  }
  return new Map([...kinds].map((kind) => [kind, shades.get(family(kind))]));
}

export function kindColor(shade) {
  return current[`kind-${shade % KINDS}`];
}

/** The fill of a role, by its rank. */
export function roleColor(rank) {
  return current[['plain', 'rise', 'lead'][rank]];
}

/** Calls back when the theme changes, until `signal` ends it. */
export function onTheme(callback, signal) {
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', callback, { signal });
}
