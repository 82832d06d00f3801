// Nodes, links, clients, messages and faults at one moment. The gestures find their targets by the `data-` attributes.

import './cluster.css';
import { spaced } from '../src/words.js';
import { around, clamp } from './geometry.ts';
import { isWalled, Links } from './links.tsx';
import { Messages } from './messages.tsx';
import { boxOf, detailedNotes, isMarked, NOTE_SIZE, type Note, placeNotes } from './notes.ts';
import {
  activeClients,
  arrange,
  DETAILED,
  managedPeers,
  NAMED_CLIENTS_MAX,
  nearest,
  nodePeers,
  RING_MAX,
} from './places.ts';
import type { Run } from './run.ts';
import { Sides, sidesOf } from './sides.tsx';
import { fitted, readable, resultOf, textWidth } from './text.ts';
import type { Box, ClusterProps, Detail, Frame, Point } from './view.ts';

/** The positions and sizes that the parts of a cluster share. */
export interface Plan {
  frame: Frame;
  box: Box;
  at: Map<number, Point>;
  /** The radius of a node, or half the side of a client. */
  size(peer: number): number;
  detail?: Detail;
}

/** The radius of a node that stands apart, relative to normal text. */
export const DETACHED_RADIUS = 0.85;
const ROLES = ['plain', 'rise', 'lead'];
const LIVES = { down: 'crashed', paused: 'paused' };

export function Cluster(props: ClusterProps) {
  const { frame, box, place, minor = managedPeers(frame.run), detached = [], detail } = props;
  const { run, em } = frame;
  const [nodes, clients] = [nodePeers(run), props.clients ?? activeClients(run)];
  const own = arrange(run, clients, box, em);
  const at = place ? new Map([...nodes, ...clients].map((peer) => [peer, place(peer)])) : own.at;
  const pointOf = (peer: number) => at.get(peer) ?? box;
  const apart =
    run.nodes > RING_MAX
      ? own.radius * 3
      : nearest(nodes.filter((peer) => ![...minor, ...detached].includes(peer)).map(pointOf));
  const radius = props.radius ?? Math.min(own.radius, apart / 2.8);
  const isNamed = !detail && clients.length <= NAMED_CLIENTS_MAX;
  const size = (peer: number) => {
    if (peer < 0) return em * (isNamed ? 0.95 : detail && clients.length <= 24 ? 0.45 : 0.35);
    return minor.includes(peer) ? em * 0.45 : detached.includes(peer) ? em * DETACHED_RADIUS : radius;
  };
  const plan = { frame, box, at, size, detail };
  const minorRoom = nearest(minor.map(pointOf)) > 2.2 * em ? 5 * em : 0;
  const room = (peer: number) => (detached.includes(peer) ? 0 : Math.min(detail ? Infinity : apart * 0.95, 14 * em));
  const looks = nodes.map((peer) =>
    // A minor node has its name below it, however short that is.
    minor.includes(peer)
      ? lookOf(plan, peer - 1, 0, minorRoom, props.look)
      : lookOf(plan, peer - 1, size(peer), room(peer), props.look),
  );
  const taken = [...at.keys()].map((peer) => boxOf(plan, peer));
  const notes = detail
    ? detailedNotes(
        plan,
        looks.map((look) => look.notes),
        clients,
        [...taken, ...(props.reserved ?? [])],
      )
    : usualNotes(plan, looks, isNamed ? clients : [], taken, props);
  const decorations = nodes.flatMap((peer) => {
    const [own, { x, y }] = [props.decoration?.(peer - 1, size(peer)), pointOf(peer)];
    return own ? { ...own, x: x + own.x, y: y + own.y } : [];
  });
  return (
    <g class="l-cluster">
      <Network plan={plan} links={props.links} detached={detached} />
      {props.underlay?.(pointOf, radius)}
      {clients.map((peer) => (
        <Client key={peer} plan={plan} peer={peer} isNamed={isNamed} />
      ))}
      {looks.map((look, node) => (
        <g
          key={node}
          class={minor.includes(node + 1) ? 'l-minor' : undefined}
          transform={`translate(${pointOf(node + 1).x} ${pointOf(node + 1).y})`}
        >
          <Node plan={plan} node={node} radius={size(node + 1)} look={look} />
          {props.decorate?.(node, size(node + 1))}
        </g>
      ))}
      {notes.map(({ x, y, text, isMinor }, index) => (
        <text key={index} class={isMinor ? 'l-note l-minor' : 'l-note'} x={x} y={y} font-size={em * NOTE_SIZE}>
          {text}
        </text>
      ))}
      <Messages
        plan={plan}
        taken={[...taken, ...decorations, ...notes.map((note) => note.box), ...(props.reserved ?? [])]}
        message={props.message}
        isAlarming={props.isAlarming}
      />
    </g>
  );
}

function Network({ plan: whole, links, detached = [] }: { plan: Plan } & Pick<ClusterProps, 'links' | 'detached'>) {
  const plan = { ...whole, at: new Map([...whole.at].filter(([peer]) => !detached.includes(peer))) };
  const sides = sidesOf(plan);
  return (
    <>
      <Sides plan={plan} sides={sides} />
      <Links plan={plan} links={links} sides={sides} />
    </>
  );
}

function usualNotes(plan: Plan, looks: Look[], clients: number[], taken: Box[], props: ClusterProps): Note[] {
  const { frame, minor = managedPeers(frame.run) } = props;
  const notes = clients.flatMap((peer) => placeNotes(plan, peer, clientNotes(frame, peer)));
  const isOutside = props.notes ? props.notes === 'outside' : !props.place && !props.decorate;
  looks.forEach((look, node) => {
    if (look.notes.length === 0) return;
    const obstacles = isOutside ? [...taken, ...notes.map((note) => note.box)] : undefined;
    const placed = placeNotes(plan, node + 1, look.notes, obstacles);
    const isMinor = minor.includes(node + 1);
    notes.push(...placed.map((note) => (isMinor ? { ...note, y: note.y - 0.4 * frame.em, isMinor } : note)));
  });
  return notes;
}

interface Look {
  fill: string;
  ink: string;
  notes: string[];
  /** The name inside the circle; empty if none fits. */
  label: string;
  /** The notes in full, whether or not they have room. */
  state: string;
  isTroubled: boolean;
}

/** A node's role and epoch, such as `leader, term 2`. */
export function roleOf(run: Run, node: number, time: number): string {
  const status = run.status(node, time);
  if (!status?.role) return '';
  return status.epoch > 0 ? `${status.role}, ${run.document.epoch} ${status.epoch}` : status.role;
}

const troublesOf = (run: Run, node: number, time: number) => [
  ...new Set(run.troubles(node, time).map(({ fault }) => spaced(fault).toLowerCase())),
];

/** The `data-state` of a node's element, which completes its accessible name. `running` applies while it is up. */
export function stateOf(run: Run, node: number, time: number, running: string): string {
  const life = run.life(node, time) ?? 'up';
  const parts = [...(life === 'up' ? running.split('\n') : [LIVES[life]]), ...troublesOf(run, node, time)];
  return parts.filter(Boolean).join(', ');
}

function lookOf(plan: Plan, node: number, radius: number, room: number, look: ClusterProps['look']): Look {
  const { run, time, em } = plan.frame;
  const [given, life, name] = [look?.(node), run.life(node, time) ?? 'up', run.name(node + 1)];
  const role = ROLES[run.status(node, time)?.rank ?? 0];
  const troubles = troublesOf(run, node, time);
  // A long name such as `worker7` shrinks to `w7`, but `controller0` to `co0`, because `c0` is a client.
  const names = given?.names ?? [name, name.replace(name.startsWith('c') ? /(?<=^..)\D+/ : /(?<=^.)\D+/, '')];
  const label = names.find((own) => textWidth(own, readable(plan.detail ? 0 : em * 0.65)) <= radius * 1.9) ?? '';
  const state = life === 'up' ? (given?.note ?? roleOf(run, node, time)) : LIVES[life];
  const hasRoom = run.nodes <= (plan.detail ? DETAILED.ringMax : RING_MAX) && room > 3.5 * em;
  const title = label === name || given?.names ? '' : name;
  const notes = hasRoom ? [title, ...state.split('\n'), troubles.join(', ')] : isMarked(plan, node + 1) ? [title] : [];
  return {
    fill: life === 'up' ? (given?.fill ?? `var(--${role})`) : 'var(--paper)',
    ink: life === 'up' ? (given?.ink ?? `var(--${role}-ink)`) : 'var(--muted)',
    notes: notes.filter(Boolean).map((note) => fitted(note, em * 0.8, room)),
    label,
    state: stateOf(run, node, time, given?.state ?? state),
    isTroubled: troubles.length > 0,
  };
}

function Node({ plan, node, radius, look }: { plan: Plan; node: number; radius: number; look: Look }) {
  const { run, time, step, em } = plan.frame;
  const size = readable(Math.min(radius * 0.8, em * 1.5, (radius * 1.75) / textWidth(look.label, 1)));
  return (
    <>
      {step?.who.includes(node + 1) && <circle class="l-actor" r={radius + Math.min(em * 0.3, radius / 2)} />}
      {plan.detail?.peer === node + 1 && <circle class="l-selected" r={radius + 4} />}
      {look.isTroubled && <circle class="l-troubled" r={radius + 3} />}
      <g
        data-peer={node + 1}
        data-state={look.state}
        data-walled={isWalled(plan, node + 1) || undefined}
        class={`l-node l-${run.life(node, time) ?? 'up'}`}
      >
        <circle r={radius} stroke-width={clamp(radius / 14, 0.5, 2.5)} style={{ fill: look.fill }} />
        {look.label && (
          <text font-size={size} style={{ fill: look.ink }}>
            {look.label}
          </text>
        )}
      </g>
    </>
  );
}

const latest = ({ run, time }: Frame, peer: number) =>
  run.operations.findLast(({ client, from }) => client === peer && from <= time);

/** A client's latest operation, and its result once there is one. */
function clientLines(frame: Frame, peer: number): string[] {
  const operation = latest(frame, peer);
  if (!operation) return [];
  const result =
    operation.left <= frame.time && operation.left < frame.run.ended ? `→ ${resultOf(operation)}` : 'waiting…';
  return [operation.asked, result];
}

const clientNotes = (frame: Frame, peer: number) =>
  clientLines(frame, peer).map((line) => fitted(line, frame.em * NOTE_SIZE, frame.em * 8.5));

function Client({ plan, peer, isNamed }: { plan: Plan; peer: number; isNamed: boolean }) {
  const { run, time, step, em } = plan.frame;
  const [point, half, name] = [plan.at.get(peer), plan.size(peer), run.name(peer)];
  const size = em * 0.85;
  const width = isNamed ? Math.max(2 * half, Math.min(textWidth(name, size), 6.5 * em) + em * 0.6) : 2 * half;
  const isBusy = plan.detail?.running.has(peer) ?? (latest(plan.frame, peer)?.left ?? 0) > time;
  const centre = { x: 0, y: 0 };
  return (
    <g transform={`translate(${point?.x} ${point?.y})`}>
      {step?.who.includes(peer) && (
        <rect class="l-actor" {...around(centre, width + 10, 2 * half + 10)} rx={half / 2} />
      )}
      {plan.detail?.peer === peer && <rect class="l-selected" {...around(centre, width + 8, 2 * half + 8)} />}
      <g
        data-peer={peer}
        data-state={isNamed ? clientLines(plan.frame, peer).join(' ') : undefined}
        data-walled={isWalled(plan, peer) || undefined}
        class={isBusy ? 'l-client l-busy' : 'l-client'}
      >
        <rect {...around(centre, width, 2 * half)} rx={half / 3} />
        {isNamed && <text font-size={size}>{fitted(name, size, 6.5 * em)}</text>}
      </g>
    </g>
  );
}
