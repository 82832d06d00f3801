// Command lines of `squall`, as scenarios and the book show them, and the addresses that open the same run in a page.

import { escaped } from './address.js';

/** The words of a command line as a shell reads them; null where it does more than quote. */
export function words(line) {
  const found = [];
  const word = /\s*((?:'[^']*'|"[^"$`\\]*"|[^\s'"#|<>;&$`\\])+)|\s*#.*$|\s+$/y;
  while (word.lastIndex < line.length) {
    const match = word.exec(line);
    if (!match) return null;
    if (match[1]) found.push(match[1].replace(/'([^']*)'|"([^"]*)"/g, '$1$2'));
  }
  return found;
}

/** A word as a shell takes it. */
export const quoted = (word) => (/^\w[\w.-]*$/.test(word) ? word : `'${word.replace(/^-/, './-').replaceAll("'", "'\\''")}'`);

/** The address of the run that a command makes; null for other commands. */
export function addressOfCommand(line) {
  const [program, verb, ...rest] = words(line) ?? [];
  if (program !== 'squall' || !['run', 'play', 'replay'].includes(verb)) return null;
  const parts = [];
  let name = null;
  while (rest.length > 0) {
    const word = rest.shift();
    const [, option, joined] = /^--(set|seed)(?:=(.*))?$/s.exec(word) ?? [];
    if (option) parts.push([option, joined ?? rest.shift() ?? '']);
    else if (/^--(out|from|until|at|node)$/.test(word)) rest.shift();
    else if (!word.startsWith('-')) name ??= word;
  }
  // Files of the reader's own are not here.
  if (!name?.includes('/') || name.endsWith('.ron')) return null;
  return `#${[['scenario', name], ...parts].map(([key, value]) => `${key}=${escaped(value)}`).join('&')}`;
}

/** Where an address leads: `#command=squall run …` is that command's run. */
export function resolved(hash) {
  const command = new URLSearchParams(hash.replace(/^#/, '')).get('command');
  return (command && addressOfCommand(command)) ?? hash;
}
