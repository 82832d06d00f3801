// The moment in the page's address: `#t=5.12s&node=n3` opens where its sender stood.

import { exact, instant, parse } from './time.js';

/** A link without the characters that end a shell's quotes, or at which mail programs cut it. */
export const portable = (link) => link.replace(/[!'()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`);

/** A value in an address. */
export const escaped = (value) => portable(encodeURIComponent(value));

/** Puts a link's run between the keys `begin` and `end`, so that a reader can detect a link that was cut short. */
export function enclosed(link) {
  const page = link.slice(0, link.indexOf('#') + 1);
  const [moment, ...rest] = link.slice(page.length).split('&').filter((part) => part !== 'begin' && part !== 'end');
  return rest.some((part) => part.startsWith('scenario=')) ? [page + moment, 'begin', ...rest, 'end'].join('&') : link;
}

/** The step of the story that a page shows with the same time: who types `4.4s` means what the page says of 4.400 s. */
function typed(run, beats, time) {
  const shown = instant(time, run.ended);
  const isRounded = parse(shown) === time;
  const same = isRounded ? beats.filter(({ at }) => instant(at, run.ended) === shown) : [];
  const best = same.find(({ at }) => at === time) ?? same.sort((a, b) => b.rank - a.rank)[0];
  return best?.at ?? time;
}

/** What an address says; nothing that is no moment. */
export function readAddress(run, beats, hash) {
  const parts = new URLSearchParams(hash.replace(/^#/, ''));
  const asked = parse(parts.get('t') ?? '');
  if (asked === null) return null;
  const names = Array.from({ length: run.nodes }, (_, node) => run.name(node + 1));
  const node = names.indexOf(parts.get('node') ?? '');
  const line = Number(parts.get('line') ?? NaN);
  const event = run.events.line.indexOf(line);
  const operation = Number(parts.get('operation') ?? NaN);
  const isKnown = run.operationAt.has(operation);
  const sent = Number(parts.get('message') ?? NaN);
  const flight = run.flights.all.find((own) => run.events.line[own.sent] === sent);
  const selected = node >= 0 ? { node } : isKnown ? { operation } : flight ? { flight: flight.place } : null;
  const time = event < 0 ? typed(run, beats, asked) : asked;
  return { time, event: event < 0 ? null : event, selected };
}

/** The start of the recorded part that an address names, if any. */
export const recordedFrom = (hash) => parse(new URLSearchParams(hash.replace(/^#/, '')).get('from') ?? '');

export const CUT_SHORT = 'This link was cut short, so changes may be missing. Ask for the whole link.';

export function isCutShort(hash) {
  const parts = new URLSearchParams(hash.replace(/^#/, ''));
  return parts.has('begin') && !parts.has('end');
}

/** What an address asks for that this run does not have, in words; empty if there is all. */
export function missing(run, hash) {
  const parts = new URLSearchParams(hash.replace(/^#/, ''));
  const [time, node] = [parts.get('t'), parts.get('node')];
  const all = [];
  if (isCutShort(hash)) all.push(CUT_SHORT);
  if (time !== null && parse(time) === null) all.push(`“${time}” in the address is no time; write it as in #t=5.12s`);
  if (parse(time ?? '') > run.ended && !run.document.sandbox?.is_endless) all.push(`The address says ${time}, but the run ends at ${instant(run.ended, run.ended)}.`);
  const isKnown = Array.from({ length: run.nodes }, (_, own) => run.name(own + 1)).includes(node);
  if (node !== null && !isKnown) all.push(`The address says ${node}, but the run has no such node.`);
  return all.join('\n');
}

/** The address of a moment. */
export function address(run, { time, event, isExact }, selected) {
  const parts = [`t=${exact(time)}`];
  if (selected?.node !== undefined) parts.push(`node=${escaped(run.name(selected.node + 1))}`);
  if (selected?.operation) parts.push(`operation=${selected.operation}`);
  if (selected?.flight !== undefined) parts.push(`message=${run.events.line[run.flights.all[selected.flight].sent]}`);
  // Several events may share an instant; a line is numbered as `squall replay` numbers it.
  if (isExact && event >= 0) parts.push(`line=${run.events.line[run.stepOf(event)]}`);
  return `#${parts.join('&')}`;
}
