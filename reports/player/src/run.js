// A run as the page asks for it: events, operations, roles, lives and what nodes showed, each at any moment.
// A peer is a number: i + 1 for node i, -(i + 1) for client i, 0 for nobody.

import { keepLastFaults } from '../lecture/ending.ts';
import { after } from './time.js';
import { IS, WHATS } from './kinds.js';
import { flightsOf } from './flights.js';

/** Kinds that stepping event by event passes over: they come with others, and say little alone. */
const PASSED = new Set([IS.faster, IS.slower, IS.drop, IS.attempt, IS.up, IS.synced]);

function sums(gaps) {
  const all = new Float64Array(gaps.length);
  let sum = 0;
  for (let i = 0; i < gaps.length; i += 1) all[i] = sum += gaps[i];
  return all;
}

function eventsOf({ events, texts }) {
  const codes = Uint8Array.from(texts, (text) => Math.max(0, WHATS.indexOf(text)));
  const what = Uint8Array.from(events.what, (text) => codes[text]);
  const cause = Int32Array.from(events.cause, (back, i) => (back === 0 ? -1 : i - back));
  return {
    count: what.length, what, cause, at: sums(events.at), line: sums(events.line),
    who: Int32Array.from(events.who), peer: Int32Array.from(events.peer),
    word: Int32Array.from(events.word), text: Int32Array.from(events.text),
    number: events.number, arrived: events.arrived,
  };
}

/** The event before and after each at the same node: what a process does is in order. */
function neighbours(events, nodes) {
  const before = new Int32Array(events.count).fill(-1);
  const next = new Int32Array(events.count).fill(-1);
  const last = new Int32Array(nodes + 1).fill(-1);
  for (let i = 0; i < events.count; i += 1) {
    const who = events.who[i];
    if (who <= 0 || events.what[i] === IS.drop) continue;
    if (last[who] >= 0) [before[i], next[last[who]]] = [last[who], i];
    last[who] = i;
  }
  return { before, next };
}

/** Changes of something at each node, to be looked up by time. */
function changes(columns, nodes, read) {
  const all = Array.from({ length: nodes }, () => ({ at: [], value: [] }));
  columns.at.forEach((at, i) => {
    const own = all[columns.node[i]];
    own?.at.push(at);
    own?.value.push(read(i));
  });
  return (node, time) => {
    const own = all[node];
    return own && own.value[after(own.at, time) - 1];
  };
}

/** Whether a managed node does more than start, or is the receiver of a message. */
function usesManagedNodes({ events: { what, who, peer }, ownNodes }) {
  return what.some((kind, i) => kind !== IS.boot && Math.max(who[i], peer[i]) > ownNodes);
}

export class Run {
  constructor(document) {
    keepLastFaults(document);
    this.document = document;
    this.ended = document.ended;
    this.ownNodes = document.own_nodes || document.node_count;
    const { recording, statuses, lives } = document;
    this.texts = recording.texts;
    const { labels, requests, entries } = document.annotations;
    this.kindLabels = new Map(Object.entries(labels));
    this.requestKinds = new Map(Object.entries(requests));
    /** The texts that are log entries, each with its `content` and `term`. */
    this.logEntries = new Map(Object.entries(entries).map(([text, entry]) => [this.texts[text], entry]));
    this.from = recording.from;
    this.until = recording.until;
    this.events = eventsOf(recording);
    this.nodes = usesManagedNodes(this) ? document.node_count : this.ownNodes;
    this.order = neighbours(this.events, document.node_count);
    this.flights = flightsOf(this);
    this.steps = Int32Array.from(this.events.what.keys()).filter((i) => this.isStep(i));
    const status = (i) => ({ role: statuses.role[i], rank: statuses.rank[i], epoch: statuses.epoch[i] });
    this.status = changes(statuses, this.nodes, status);
    this.life = changes(lives, this.nodes, (i) => lives.life[i]);
    this.readTracks(recording);
    this.readOperations(document.operations);
  }

  isStep(i) {
    const { what, at } = this.events;
    return what[i] < IS.send && !PASSED.has(what[i]) && !(what[i] === IS.boot && at[i] === 0);
  }

  readTracks({ fields, nodes, headlines }) {
    this.fields = fields;
    this.headlines = new Set(headlines);
    this.tracks = nodes.slice(0, this.nodes).map((tracks) =>
      tracks.map(({ field, at, value }) => ({ field, at: sums(at), value })));
  }

  readOperations(columns) {
    this.operations = columns.place.map((place, i) => {
      const until = columns.took[i] === null ? Infinity : columns.from[i] + columns.took[i];
      return {
        place, process: columns.process[i], asked: columns.asked[i], answer: columns.answer[i], end: columns.end[i],
        from: columns.from[i], until, left: until, by: columns.by[i], client: 0, attempts: [],
      };
    });
    this.operationAt = new Map(this.operations.map((operation) => [operation.place, operation]));
    const { what, at, number, who, count } = this.events;
    for (let i = 0; i < count; i += 1) {
      if (what[i] !== IS.attempt) continue;
      const operation = this.operationAt.get(number[i]);
      operation?.attempts.push(i);
      if (operation) operation.client = who[i];
    }
    // An operation without an answer has no end in the history, but its client left it when it gave up.
    for (let i = 0; i < count; i += 1) {
      const operation = what[i] === IS.complete ? this.operationAt.get(number[i]) : null;
      if (operation) operation.left = Math.min(operation.until, at[i]);
    }
  }

  /** A peer's name. */
  name(peer) {
    if (peer === 0) return '';
    const known = peer > 0 ? this.document.nodes[peer - 1]?.name : this.document.clients[-peer - 1];
    return known ?? (peer > 0 ? `n${peer - 1}` : `c${-peer - 1}`);
  }

  /** The name that people see for a kind of message, which is an index into `texts`. */
  label(kind) {
    return this.kindLabels.get(this.texts[kind]) ?? this.texts[kind];
  }

  /** The last event at an instant or before; -1 for none. */
  eventAt(time) {
    return after(this.events.at, time) - 1;
  }

  /** The last of an event's effects; itself if it has none. */
  endOf(event) {
    const { what, count } = this.events;
    let end = event;
    while (end + 1 < count && what[end + 1] >= IS.send) end += 1;
    return end;
  }

  /** The event that an effect belongs to; itself for others. */
  stepOf(event) {
    return this.events.what[event] >= IS.send ? this.events.cause[event] : event;
  }

  /** What a node showed after an event: a list of [name, item, value, event of its last change]. */
  shown(node, event) {
    const all = [];
    for (const { field, at, value } of this.tracks[node] ?? []) {
      // A long log has many entries that are not yet there, or gone.
      if (at[0] > event || (at[at.length - 1] <= event && value[value.length - 1] === 0)) continue;
      const place = after(at, event) - 1;
      if (!value[place]) continue;
      const [name, item] = this.fields[field];
      all.push([name, item, this.texts[value[place]], at[place]]);
    }
    return all;
  }

  /** The fields of a node that changed at an event: [name, item, before, after]. */
  changed(node, event) {
    const all = [];
    for (const { field, at, value } of this.tracks[node] ?? []) {
      const place = after(at, event) - 1;
      if (place < 0 || at[place] !== event) continue;
      const was = place > 0 ? this.texts[value[place - 1]] : '';
      all.push([...this.fields[field], was, this.texts[value[place]]]);
    }
    return all;
  }

  /** The faults in force at a node that neither stop it nor part it from others with a wall. */
  troubles(node, time) {
    const isSeen = ({ fault, groups }) => ['Crash', 'Pause', 'Restart'].includes(fault) || groups.length > 1;
    return this.faultsAt(time).filter((fault) => fault.targets.includes(node + 1) && !isSeen(fault));
  }

  /** The faults in force at an instant. One without an end outlasts the run. */
  faultsAt(time) {
    return this.document.faults.filter(({ is_idle: isIdle, at, until }) => !isIdle && at <= time && (until ?? Infinity) > time);
  }
}
