// The diagram of Byzantine agreement: the replicas and their client, beside a table of who told what to whom.

import './byzantine.css';
import { Cluster } from '../../cluster.tsx';
import { Facts } from '../../facts.ts';
import { isWide } from '../../geometry.ts';
import { messageName } from '../../messages.tsx';
import { nodePeers } from '../../places.ts';
import type { Flight } from '../../run.ts';
import type { Box, ClusterProps, Frame, Setting, Size, View } from '../../view.ts';
import { BEHAVIORS, KIND, type Sizes } from './facts.ts';
import { Ledger } from './ledger.ts';
import { stepsOf, type Told } from './steps.ts';
import { SCALE_MIN, Table, tableSize } from './table.tsx';

/** Each request has a letter. A longer run gets the grid of logs. */
const REQUESTS_MAX = 26;
/** The numbers of replicas that have a button. */
const [REPLICAS_MIN, REPLICAS_MAX] = [3, 7];
/** With more replicas, the table gets more of the width, and backups have no note. */
const ROOMY_MAX = 5;

export const byzantine: View = {
  name: 'byzantine',
  scene(run) {
    const sizes = Facts.of(run, KIND.sizes).changes()[0]?.now;
    if (!sizes || run.from > 0 || run.operations.length > REQUESTS_MAX) return null;
    const ledger = new Ledger(run, sizes);
    const steps = stepsOf(ledger);
    return {
      picture: (frame) => <Picture ledger={ledger} steps={steps} frame={frame} />,
      sizeIn: (room) => sizeIn(ledger, room),
      steps,
      replaces: ['operation', 'answer', 'retry', 'leader', 'role', 'mark'],
      settings: settingsOf(sizes),
    };
  },
};

function settingsOf({ path, replicas, replicas_min, quorum, replies, liars }: Sizes): Setting[] {
  const count = (label: string, field: string, value: number, min: number, max: number): Setting => {
    const counts = new Set([value, ...Array.from({ length: max - min + 1 }, (_, index) => min + index)]);
    const choices = [...counts].sort((a, b) => a - b).map((own) => ({ label: String(own), value: String(own) }));
    return { label, path: `${path}.${field}`, value: String(value), choices };
  };
  const settings = [
    count('Replicas', 'replicas', replicas, Math.max(REPLICAS_MIN, replicas_min), REPLICAS_MAX),
    count('Quorum', 'quorum', quorum, 2, replicas),
  ];
  if (liars.some(({ behavior }) => behavior === 'WrongAnswers'))
    settings.push(count('Replies', 'replies', replies, 1, replicas));
  if (liars.length === 0) return settings;
  const list = (chosen?: string) =>
    `[${liars.map(({ replica, behavior }) => `(replica: ${replica}, behavior: ${chosen ?? behavior})`).join(', ')}]`;
  const choices = Object.entries(BEHAVIORS).map(([behavior, label]) => ({ label, value: list(behavior) }));
  return [...settings, { label: 'Fault', path: `${path}.byzantine`, value: list(), choices }];
}

/** The shares of the picture's width and height that the table may take. */
function sharesOf({ replicas }: Ledger, room: Size): [number, number] {
  const isLarge = replicas.length > ROOMY_MAX;
  return isWide(room) ? [isLarge ? 0.62 : 0.52, 1] : [1, 0.5];
}

function sizeIn(ledger: Ledger, room: Size): Size {
  const [{ width, height }, [across, down]] = [tableSize(ledger), sharesOf(ledger, room)];
  return {
    width: Math.max(room.width, (width * SCALE_MIN) / across),
    height: Math.max(room.height, (height * SCALE_MIN) / down),
  };
}

/** Divides the picture between the cluster and the table. */
function layout(ledger: Ledger, { box, em }: Frame): { cluster: Box; table: Box } {
  const [size, [across, down]] = [tableSize(ledger), sharesOf(ledger, box)];
  const scale = Math.min((box.width * across) / size.width, (box.height * down) / size.height, em * 1.25);
  const [width, height] = [size.width * scale, size.height * scale];
  const [left, top] = [box.width - width, box.height - height];
  return isWide(box)
    ? { cluster: { ...box, width: left - em }, table: { x: box.x + left, y: box.y + top / 2, width, height } }
    : { cluster: { ...box, height: top - em / 2 }, table: { x: box.x + left / 2, y: box.y + top, width, height } };
}

/** Puts the client and the replicas on one ellipse, so that no link passes through a node. */
function ring({ client }: Ledger, box: Box, em: number) {
  const radius = Math.min(1.9 * em, Math.min(box.width, box.height) / (client + 5));
  const angle = (peer: number) => Math.PI * (1 + (2 * peer) / client);
  const right = Math.cos(angle(Math.floor(client / 2)));
  // Nodes that are this small have no notes.
  const margin = radius < 1.1 * em && client > ROOMY_MAX + 1 ? em : 5.2 * em;
  const [width, height] = [box.width - 5.4 * em, box.height - 2 * radius - margin];
  const place = (peer: number) => ({
    x: box.x + 2.4 * em + (width * (1 + Math.cos(angle(peer)))) / (1 + right),
    y: box.y + box.height / 2 + (height / 2) * Math.sin(angle(peer)),
  });
  return { radius, place };
}

function Picture({ ledger, steps, frame }: { ledger: Ledger; steps: Told[]; frame: Frame }) {
  const { run, time, event, em } = frame;
  const { cluster, table } = layout(ledger, frame);
  const sequence = steps.findLast((own) => own.at <= time && own.sequence)?.sequence ?? 1;
  const backup = ledger.replicas.length > ROOMY_MAX ? '' : 'backup';
  const look: ClusterProps['look'] = (node) => {
    if (node + 1 === ledger.client)
      return { note: '', state: 'client', names: ['client', 'c'], fill: 'var(--paper)', ink: 'var(--ink)' };
    const [{ view, primary, is_changing }, behavior] = [ledger.standing(node, event), ledger.behavior(node)];
    const role = is_changing ? `→ view ${view}` : node === primary ? 'primary' : backup;
    if (!behavior) return { note: role };
    return {
      fill: 'var(--alarm)',
      ink: 'var(--paper)',
      note: `${role}\n${behavior === 'WrongAnswers' ? 'liar' : BEHAVIORS[behavior]}`,
    };
  };
  const message = (flight: Flight) => `${messageName(run, flight)} ${ledger.content(flight)?.text ?? ''}`.trim();
  const peers = nodePeers(run);
  return (
    <g>
      <Cluster
        frame={frame}
        box={cluster}
        {...ring(ledger, cluster, em)}
        clients={[]}
        links={peers.flatMap((a) => peers.slice(a).map((b): [number, number] => [a, b]))}
        notes="outside"
        reserved={[table]}
        look={look}
        message={message}
        isAlarming={(flight) => ledger.content(flight)?.isLie ?? false}
      />
      {event >= 0 && <Table ledger={ledger} frame={frame} sequence={sequence} box={table} />}
    </g>
  );
}
