// The debugger's stage: the cluster in detail, where a click selects a node, a message or a client.

import { render } from 'preact';
import { Tints } from '../src/tints.js';
import { Cluster } from './cluster.tsx';
import { clamp, distance } from './geometry.ts';
import { GroupNames, groupsOf, numberOf } from './groups.tsx';
import { cutLinks } from './links.tsx';
import { messageName } from './messages.tsx';
import { NOTE_SIZE } from './notes.ts';
import { activeClients, arrange, DETAILED, nearest, nodePeers } from './places.ts';
import type { Flight, Operation, Run } from './run.ts';
import { textWidth } from './text.ts';
import type { ClusterProps, Frame } from './view.ts';
import { ZoneBands, ZoneNames, zonesOf } from './zones.tsx';

/** A click selects the nearest shape within this many pixels. */
const REACH = 6;
/** The least radius of a node whose state shows beside it. */
const ANNOTATED_MIN = 12;

type Field = ReturnType<Run['shown']>[number];

/** The members of `view()` in `src/debugger.js` that the stage uses. */
interface Moment {
  time: number;
  event: number;
  /** The peers that the caption is about. */
  actors: number[];
  selected: { node?: number; flight?: number; operation?: number } | null;
  running: Map<number, Operation>;
  /** Whether a message passes the filters. */
  shows(flight: Flight): boolean;
}

/** The look of the nodes, and the legend that explains it. */
interface Looks {
  look?: ClusterProps['look'];
  legend: [text: string, fill?: string][];
}

export class Stage {
  private readonly root: HTMLElement;
  private readonly run: Run;
  private readonly tints: Tints | null;

  constructor(root: HTMLElement, run: Run) {
    this.root = root;
    this.run = run;
    this.tints = run.nodes > DETAILED.ringMax ? new Tints(run) : null;
  }

  draw({ time, event, actors, selected, running, shows }: Moment) {
    const { root, run, tints } = this;
    const { clientWidth: width, clientHeight: height } = root;
    if (width === 0) return;
    const em = clamp(Math.min(width / 42, height / 15), 14, 21);
    const box = { x: em / 2, y: em / 4, width: width - em, height: height - em * (tints ? 1.8 : 0.5) };
    const step = { at: time, text: '', kind: 'event', rank: 1, who: actors };
    const frame = { run, time, event, step, box, em, isRevealed: true };
    const clients = activeClients(run, DETAILED);
    const groups = tints ? groupsOf(run, box) : undefined;
    const { at, radius } = groups ?? arrange(run, clients, box, em, DETAILED);
    const place = (peer: number) => at.get(peer) ?? box;
    const { look: own, legend } = tints
      ? tinted(tints, event)
      : radius < ANNOTATED_MIN
        ? { look: () => ({ note: '' }), legend: [] }
        : annotated(frame, nearest(nodePeers(run).map(place)));
    const look = groups ? (node: number) => ({ ...own?.(node), names: [numberOf(run.name(node + 1))] }) : own;
    const zones = tints ? [] : zonesOf(frame, place, radius);
    const operation = [...running.values()].find((own) => own.place === selected?.operation);
    const peer = selected?.node === undefined ? operation?.client : selected.node + 1;
    const keys = legend.map(([text]) => ({ x: 0, y: height - em, width: textWidth(text, em), height: em }));
    const reserved = [...zones.map((zone) => zone.box), ...keys];
    render(
      <>
        <svg aria-hidden="true">
          <ZoneBands zones={zones} radius={radius} />
          <Cluster
            {...{ frame, box, place, radius, clients, look, reserved }}
            minor={groups && []}
            links={tints ? [] : cutLinks(run, time)}
            message={(flight) => (shows(flight) ? run.label(flight.kind) || messageName(run, flight) : null)}
            detail={{ peer, flight: selected?.flight, running }}
          />
          {groups && <GroupNames groups={groups} />}
          <ZoneNames zones={zones} em={em} />
        </svg>
        <p class="p-legend">
          {legend.map(([text, fill]) => (
            <span key={text}>
              {fill && <i style={{ background: fill }} />}
              {text}
            </span>
          ))}
        </p>
      </>,
      root,
    );
  }

  /** The node, client or message nearest to a click. Among hundreds of nodes, each is too small to hit exactly. */
  hit({ clientX: x, clientY: y }: MouseEvent) {
    const shapes = [...this.root.querySelectorAll('[data-peer], [data-flight] :is(.l-head, .l-cross)')].map((shape) => {
      const { left, top, width, height } = shape.getBoundingClientRect();
      return { shape, away: distance({ x, y }, { x: left + width / 2, y: top + height / 2 }) - width / 2 };
    });
    const [best] = shapes.filter(({ away }) => away <= REACH).sort((a, b) => a.away - b.away);
    const { peer, flight } = best?.shape.closest<SVGElement>('[data-peer], [data-flight]')?.dataset ?? {};
    if (peer) return Number(peer) > 0 ? { node: Number(peer) - 1 } : { client: Number(peer) };
    return flight ? { flight: Number(flight) } : null;
  }
}

/** Nodes in rows have no room for words, so their colours show a field. */
function tinted(tints: Tints, event: number): Looks {
  const found = tints.at(event);
  if (!found) return { legend: [] };
  // The name is white on a dark fill, and black on a light one.
  const look = (fill: string) => ({ fill, ink: `lch(from ${fill} clamp(0, (58 - l) * 1000, 100) 0 0)` });
  return { look: (node) => look(found.of(node)), legend: found.legend as Looks['legend'] };
}

/** Each node's copy of the field that matters now: a violation's object, or else the latest to change that differs. */
function latestField({ run, event }: Frame): (Field | undefined)[] {
  const states = nodePeers(run).map((peer) => run.shown(peer - 1, event));
  const accused = run.document.checks.flatMap(({ objects }) => objects);
  const changed = (copies: Field[]) => Math.max(...copies.map(([, , , at]) => at));
  const [name, item] =
    run.fields.find(([name, item]) => name === 'value' && accused.includes(item)) ??
    [...Map.groupBy(states.flat(), ([name, item]) => `${name} ${item}`).values()]
      .filter((copies) => copies.length * 2 > run.ownNodes && new Set(copies.map(([, , value]) => value)).size > 1)
      .sort((a, b) => changed(b) - changed(a))[0]?.[0] ??
    [];
  return states.map((fields) => fields.find((field) => field[0] === name && field[1] === item));
}

/** A node without a role shows one field. If that is wider than `room`, the legend takes the field's name. */
function annotated(frame: Frame, room: number): Looks {
  const { run, time, em } = frame;
  const fields = latestField(frame).map((field, node) => (run.status(node, time) ? undefined : field));
  const [name, item] = fields.find(Boolean) ?? [];
  const title = item || name;
  const isShort = fields.some((field) => field && textWidth(`${title}: ${field[2]}`, em * NOTE_SIZE) > room * 1.1);
  const notes = fields.map((field) => field && (isShort ? field[2] : `${title}: ${field[2]}`));
  return { look: (node) => ({ note: notes[node] }), legend: isShort ? [[`Beside each node: ${title}`]] : [] };
}
