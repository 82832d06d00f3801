// What each gesture does to the run, as a change in the notation of scenario files.

import { addressOf } from '../src/changes.js';
import { FATE } from '../src/flights.js';
import { exact, lectureTime } from '../src/time.js';
import type { Edit } from '../state/world.ts';
import { canGoOn } from './endless.ts';
import { blocks, inForce } from './links.tsx';
import { messageName } from './messages.tsx';
import { ownPeers } from './places.ts';
import type { Fault, Run } from './run.ts';

/** A gesture's effect: a new change, the end of an earlier one, or the reason why it has none. */
export interface Move {
  label: string;
  add?: Edit;
  undo?: Edit;
  refusal?: string;
}

/** The kinds of moves, as a puzzle names them, with the words for a refusal. */
const KINDS = {
  Crash: 'crash a node',
  Cut: 'cut a link',
  Partition: 'split the network',
  Read: 'send a read',
  Write: 'send a write',
  Drop: 'drop a message',
  Timeout: 'time a node out',
  Pause: 'pause a node',
  Heal: 'end a fault that the scenario causes',
};

export type Kind = keyof typeof KINDS;

/** The moves at one moment of a run. */
export class Moves {
  private readonly run: Run;
  private readonly edits: Edit[];
  /** A change comes after all that the picture shows. */
  readonly at: number;
  /** See `Scene.entrance`. */
  readonly entrance: number | undefined;

  constructor(run: Run, time: number, edits: Edit[], entrance?: number) {
    this.entrance = entrance;
    this.run = run;
    this.edits = edits;
    this.at = Math.ceil(time) + (run.events.at[run.eventAt(time)] === time ? 1 : 0);
  }

  allows(kind: Kind): boolean {
    const { puzzle, clients } = this.run.document;
    if ((kind === 'Read' || kind === 'Write') && clients.length === 0) return false;
    return puzzle?.moves.includes(kind) ?? true;
  }

  node(peer: number): Move {
    const { run, at } = this;
    const name = run.name(peer);
    const life = run.life(peer - 1, at) ?? 'up';
    if (life === 'up') {
      return this.fault('Crash', `Crash ${name}`, `target: Nodes([${this.quoted(peer)}]), fault: Crash(LoseUnsynced)`);
    }
    const [kind, verb] = life === 'down' ? ['Crash', 'Start'] : ['Pause', 'Resume'];
    const fault = inForce(run, at).find((own) => own.fault === kind && own.targets.includes(peer));
    return this.end(`${verb} ${name}`, fault);
  }

  pause(peer: number): Move {
    if ((this.run.life(peer - 1, this.at) ?? 'up') !== 'up') return this.node(peer);
    return this.fault('Pause', `Pause ${this.run.name(peer)}`, `target: Nodes([${this.quoted(peer)}]), fault: Pause`);
  }

  /** Ends all faults in force. */
  endAll(): Move[] {
    const faults = new Map(inForce(this.run, this.at).map((fault) => [fault.line, fault]));
    return [...faults.values()].map((fault) => this.end('End the fault', fault));
  }

  /** Each end is a peer, or all instances of a service. */
  link(from: number[], to: number[]): Move {
    const name = ([first = 0, ...others]: number[]) =>
      `${this.run.name(first)}${others.length > 0 ? `…${this.run.name(others.at(-1) ?? 0)}` : ''}`;
    const ends = `the link between ${name(from)} and ${name(to)}`;
    const cut = inForce(this.run, this.at).findLast((own) =>
      from.every((a) => to.every((b) => blocks(own, a, b) || blocks(own, b, a))),
    );
    if (!cut) return this.fault('Cut', `Cut ${ends}`, this.partition([from, to]));
    const isOnlyLink = cut.groups.flat().length === from.length + to.length && !cut.without_clients?.length;
    return isOnlyLink ? this.end(`Mend ${ends}`, cut) : this.heal(cut);
  }

  heal(fault: Fault | undefined): Move {
    return this.end('Heal the partition', fault);
  }

  /** Separates `side` from the other nodes and from the other `clients`. */
  split(side: number[], clients: number[]): Move {
    const nodes = ownPeers(this.run);
    // The clients of the viewer's requests are the last ones. They are on no side, so that Undo can remove them.
    const own = this.run.document.clients.length - this.edits.filter(({ list }) => list === 'requests').length;
    const all = [...nodes, ...clients.filter((peer) => -peer <= own)];
    const groups = [all.filter((peer) => side.includes(peer)), all.filter((peer) => !side.includes(peer))];
    const label = 'Split the network';
    if (groups.some((group) => group.length === 0)) {
      return { label, refusal: 'Everybody is on the same side. A partition needs somebody on each side.' };
    }
    return this.fault('Partition', label, this.partition(groups));
  }

  request(kind: 'Read' | 'Write', peer: number): Move {
    const [word, name] = [kind.toLowerCase(), this.run.name(this.entrance === undefined ? peer : this.entrance + 1)];
    return this.timed(kind, `Send a ${word} to ${name}`, {
      list: 'requests',
      line: `${exact(this.at)} ${name} ${word}`,
    });
  }

  timeout(peer: number): Move {
    const line = `Timeout(node: ${this.quoted(peer)}, at: "${exact(this.at)}")`;
    const label = `Time ${this.run.name(peer)} out`;
    if ((this.run.life(peer - 1, this.at) ?? 'up') !== 'up')
      return { label, refusal: 'Only a running node has timers.' };
    return this.timed('Timeout', label, { list: 'changes', line });
  }

  drop(place: number): Move {
    const { run } = this;
    const flight = run.flights.all[place];
    if (!flight) return { label: 'Drop', refusal: 'The run has no such message.' };
    const label = `Drop the ${messageName(run, flight)} from ${run.name(flight.from)} to ${run.name(flight.to)}`;
    const address = addressOf(run, flight);
    const add = { list: 'changes', line: `Drop(${address})` };
    const own = this.edits.find(({ line }) => line === add.line);
    if (own) return { label: 'Deliver this message after all', undo: own };
    if (flight.fate === FATE.lost) return { label, refusal: 'This message is lost anyway.' };
    if (!address) return { label, refusal: 'This message cannot be dropped by itself. Cut its link before it leaves.' };
    return this.allowed('Drop', { label, add });
  }

  private quoted(peer: number): string {
    return JSON.stringify(peer > 0 ? this.run.name(peer) : `c${-peer - 1}`);
  }

  private partition(groups: number[][]): string {
    const sides = groups.map((group) => `[${group.map((peer) => this.quoted(peer)).join(', ')}]`);
    return `fault: Partition(shape: Groups([${sides.join(', ')}]))`;
  }

  private fault(kind: Kind, label: string, fields: string): Move {
    const id = Math.max(-1, ...this.run.document.fault_lines) + 1;
    return this.timed(kind, label, { list: 'faults', line: `(id: ${id}, when: At("${exact(this.at)}"), ${fields})` });
  }

  private end(label: string, fault: Fault | undefined): Move {
    if (!fault || fault.line === null) return { label, refusal: 'No fault causes this, so there is none to end.' };
    // The viewer's faults are the last ones of the scenario.
    const added = this.edits.filter(({ list }) => list === 'faults');
    const ids = this.run.document.fault_lines;
    const own = added[ids.indexOf(fault.line) - (ids.length - added.length)];
    // A second click at the same moment takes the first one back.
    if (own && this.at - fault.at <= 1000) return { label, undo: own };
    const move = { label, add: { list: 'changes', line: `End(fault: ${fault.line}, at: "${exact(this.at)}")` } };
    return own ? move : this.allowed('Heal', move);
  }

  private timed(kind: Kind, label: string, add: Edit): Move {
    const { ended, document } = this.run;
    if (this.at < Math.min(document.heals, ended)) return this.allowed(kind, { label, add });
    const why =
      document.heals < ended
        ? `From ${lectureTime(document.heals, ended)} on, the run only recovers`
        : 'The run ends here';
    const other = canGoOn(this.run) ? ', or press Keep going' : '';
    return this.allowed(kind, { label, refusal: `${why}. Go back to ${KINDS[kind]}${other}.` });
  }

  private allowed(kind: Kind, move: Move): Move {
    return this.allows(kind) ? move : { label: move.label, refusal: `This puzzle does not let you ${KINDS[kind]}.` };
  }
}
