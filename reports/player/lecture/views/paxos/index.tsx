// The view of Paxos: proposers, acceptors and learners, beside a table of promises and accepted proposals.

import './paxos.css';
import { Cluster } from '../../cluster.tsx';
import { Facts } from '../../facts.ts';
import { isWide, stacked } from '../../geometry.ts';
import { activeClients, isViewers } from '../../places.ts';
import type { Flight } from '../../run.ts';
import { textWidth } from '../../text.ts';
import type { Box, Frame, View } from '../../view.ts';
import { titleOf } from './facts.ts';
import { Ledger } from './ledger.ts';
import { colorOf } from './rows.ts';
import { stepsOf } from './steps.ts';
import { heightOf, Table } from './table.tsx';

/** More clients than this are background load, which would hide the protocol. */
const CLIENTS_MAX = 4;
/** With more nodes than this, links would fill the picture. */
const LINKED_MAX = 16;
/** The position of the acceptors on the way from the proposers to the learners. */
const ACCEPTORS_AT = 0.6;

export const paxos: View = {
  name: 'paxos',
  scene(run) {
    if (!Facts.exist(run, 'acceptor')) return null;
    const ledger = new Ledger(run);
    const steps = stepsOf(ledger);
    const instances = new Map(steps.map(({ at, instance }) => [at, instance]));
    const Nodes = ledger.isSingle ? Roles : Servers;
    const picture = (frame: Frame) => {
      const { cluster, table } = layout(ledger, frame);
      return (
        <g>
          <Nodes ledger={ledger} frame={frame} box={cluster} table={table} />
          {frame.event >= 0 && <Table ledger={ledger} frame={frame} box={table} focus={instances.get(frame.time)} />}
        </g>
      );
    };
    const height = heightOf(ledger, 3) + Math.max(20, 3.6 * ledger.acceptors.length);
    return { picture, sizeIn: (room, em) => stacked(room, height * em), steps, replaces: ['role', 'leader', 'mark'] };
  },
};

function layout(ledger: Ledger, { box, em }: Frame): { cluster: Box; table: Box } {
  if (isWide(box)) {
    const width = Math.min(
      box.width * (ledger.acceptors.length > 3 ? 0.52 : 0.46),
      (12 + 6 * ledger.acceptors.length) * em,
    );
    return {
      cluster: { ...box, width: box.width - width - 1.5 * em },
      table: { ...box, x: box.x + box.width - width - em / 2, width },
    };
  }
  const height = Math.min(heightOf(ledger, 3) * em, box.height * 0.45);
  const table = { x: box.x + em / 2, y: box.y + box.height - height - em / 4, width: box.width - em, height };
  return { cluster: { ...box, height: box.height - height - em / 2 }, table };
}

interface Props {
  ledger: Ledger;
  frame: Frame;
  box: Box;
  table: Box;
}

/** A single decree: a column for each role. A node has the colour of the value that it proposes, holds or has learned. */
function Roles({ ledger, frame, box, table }: Props) {
  const { run, event, em } = frame;
  const { proposers, acceptors, learners } = ledger;
  const [left, right] = [box.x + 3.8 * em, box.x + box.width - 3.2 * em];
  const columns = [
    { title: 'proposer', nodes: proposers, x: left },
    { title: 'acceptor', nodes: acceptors, x: left + ACCEPTORS_AT * (right - left) },
    { title: 'learner', nodes: learners, x: right },
  ];
  const height = box.height - 1.8 * em;
  const pitch = height / Math.max(3, ...columns.map(({ nodes }) => nodes.length));
  const apart = Math.min(pitch, (1 - ACCEPTORS_AT) * (right - left));
  const place = (peer: number) => {
    const { nodes, x } = columns.find((own) => own.nodes.includes(peer - 1)) ?? { nodes: [peer - 1], x: right };
    return { x, y: box.y + 1.3 * em + (height * (nodes.indexOf(peer - 1) + 0.5)) / nodes.length };
  };
  const links = acceptors.flatMap((own) =>
    [...proposers, ...learners].map((other): [number, number] => [Math.min(own, other) + 1, Math.max(own, other) + 1]),
  );
  const look = (node: number) => {
    const [proposer] = ledger.proposer.at(node, event);
    const proposal = ledger.issued.at(node, event)[0] ?? ledger.accepted.at(node, event)[0]?.proposal;
    const learned = ledger.learner.at(node, event)[0]?.value;
    const value = proposal?.value ?? learned;
    const note = proposer
      ? `wants${textWidth(`wants ${proposer.own_value}`, em) > apart ? '\n' : ' '}${proposer.own_value}`
      : proposal
        ? titleOf(proposal)
        : (learned ?? '');
    const state = note.replace('\n', ' ');
    return value ? { note, state, fill: colorOf(ledger, value), ink: 'var(--paper)' } : { note, state };
  };
  const message = ({ sent }: Flight) => run.texts[run.events.text[sent] ?? 0] ?? '';
  return (
    <>
      {columns.map(({ title, nodes, x }) => (
        <text key={title} class="px-role" x={x} y={box.y + 1.1 * em} font-size={0.85 * em}>
          {nodes.length > 1 ? `${title}s` : title}
        </text>
      ))}
      <Cluster
        {...{ frame, box, place, look, message }}
        radius={Math.min(pitch / 3.8, apart / 3, 2.2 * em)}
        links={run.nodes <= LINKED_MAX ? links : []}
        clients={[]}
        reserved={[{ ...box, height: 1.4 * em }, table]}
      />
    </>
  );
}

/** Multi-Paxos: every server is an acceptor and a learner, and some are proposers too. */
function Servers({ ledger, frame, box, table }: Props) {
  const { run, time } = frame;
  const all = activeClients(run);
  const viewers = all.filter((client) => isViewers(run, client));
  const look = (node: number) => {
    // Unlike the facts, the status also covers the time outside the recording. Its rank is the proposer's phase.
    const { rank = 0, epoch = 0 } = run.status(node, time) ?? {};
    return { note: rank > 0 ? `proposer #${epoch}\nphase ${rank}` : 'acceptor' };
  };
  return (
    <Cluster
      frame={frame}
      box={{ ...box, height: box.height - frame.em }}
      look={look}
      reserved={[table]}
      decorate={(node, radius) => ledger.timers.arc(frame, node, radius)}
      clients={all.length - viewers.length > CLIENTS_MAX ? viewers : all}
    />
  );
}
