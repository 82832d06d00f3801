// Changes to a run in the notation of scenario files: lines of `faults` and of `changes`.

import { FATE } from './flights.js';
import { IS } from './kinds.js';
import { HOUR, exact } from './time.js';
import { spaced } from './words.js';

/** A string as scenario files write it. */
const quoted = (text) => JSON.stringify(text);

/** A message as `changes` addresses it: sender, receiver, kind, and its number among those. Null if it has no such address. */
export function addressOf(run, { sent, from, to }) {
  const { what, who, peer, word, number } = run.events;
  const name = (own) => quoted(own > 0 ? run.name(own) : `c${-own - 1}`);
  const address = (kind, count) => `from: ${name(from)}, to: ${name(to)}, kind: ${quoted(kind)}, number: ${count}`;
  if (what[sent] === IS.send) return number[sent] > 0 && from !== to ? address(run.texts[word[sent]], number[sent]) : null;
  // Requests are counted here, from the start of the run. Some replies are in no recording, so replies cannot be counted.
  if (what[sent] !== IS.attempt || run.from > 0) return null;
  let count = 0;
  for (let i = 0; i <= sent; i += 1) count += what[i] === IS.attempt && who[i] === from && peer[i] === to;
  return address('request', count);
}

/**
 * What can be done to a message: name of the action, explanation, a function from a length of time to the line, and
 * whether the change takes effect at the cursor.
 */
export function messageChanges(run, flight, time) {
  const address = addressOf(run, flight);
  if (!address) return [];
  const all = [
    ['Drop', 'Lose this message', () => `Drop(${address})`],
    ['Delay', 'Deliver this message later', (length) => `Delay(${address}, by: "${exact(length)}")`],
  ];
  const isOnItsWay = flight.fate !== FATE.lost && flight.at <= time && time < flight.until;
  if (isOnItsWay) all.push(['Deliver now', 'Deliver this message at this instant', (_, at) => `Deliver(${address}, after: "${exact(at - flight.at)}")`, true]);
  const isBetweenNodes = flight.from > 0 && flight.to > 0;
  if (isBetweenNodes) all.push(['Duplicate', 'Deliver this message twice', (length) => `Duplicate(${address}, after: "${exact(length)}")`]);
  return all;
}

/** What ends the faults of a node. */
const CURES = { Crash: 'Start', Pause: 'Resume', Partition: 'Reconnect' };

/** How the faults in force at a node are ended: as above. */
export function cures(run, node, time) {
  const affects = ({ line, targets, groups }) => line !== null && (targets.length > 0 ? targets : groups.flat()).includes(node + 1);
  return run.faultsAt(time).filter(affects).map(({ fault, line }) =>
    [CURES[fault] ?? `End ${spaced(fault).toLowerCase()}`, 'End this fault before its time', (_, at) => `End(fault: ${line}, at: "${exact(at)}")`, true]);
}

/** What can be done to a node: as above, from an instant on. `id` names the fault, so that it can be ended. */
export function nodeChanges(name, isUp) {
  const line = (fault) => (length, at, id) => {
    const lasts = length === Infinity ? '' : `, duration: Fixed("${exact(length)}")`;
    return `(id: ${id}, when: At("${exact(at)}"), target: Nodes([${quoted(name)}]), fault: ${typeof fault === 'string' ? fault : fault(length)}${lasts})`;
  };
  const stops = [
    ['Crash', 'Lose unsynced data, then start again', line('Crash(LoseUnsynced)')],
    ['Pause', 'Stop all work, then resume', line('Pause')],
    ['Slow', 'Make each piece of work take ten times as long, and 1 ms more', line('Slow(factor: 10.0, extra: "1ms")')],
  ];
  return [
    ...(isUp ? stops : []),
    ['Cut off', 'Block messages to and from all other nodes', line('Partition(shape: Isolate)')],
    ['Clock ahead', 'Set the wall clock forward by this time, then back', line((length) => `ClockForward("${exact(Math.min(length, HOUR))}")`)],
    ['Clock fast', 'Run the clock at twice its speed', line('ClockDrift(ppm: 1000000)')],
  ];
}

/** The node's next timer, before its time. */
export const timeoutOf = (name) => ['Time out', 'Fire the timer that is due next, such as an election timeout', (_, at) => `Timeout(node: ${quoted(name)}, at: "${exact(at)}")`, true];

/** One more request to a node. */
export const requestTo = (name) => ['Request', 'A new client sends a request to this node', (_, at) => `${exact(at)} ${name}`];
