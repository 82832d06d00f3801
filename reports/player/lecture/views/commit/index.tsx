// The diagram of transaction commit: clients, transaction managers and resource managers, from left to right.

import './commit.css';
import { Cluster, roleOf } from '../../cluster.tsx';
import { Facts } from '../../facts.ts';
import { around, clamp, stacked } from '../../geometry.ts';
import { messageName } from '../../messages.tsx';
import { activeClients, askedNode, NAMED_CLIENTS_MAX } from '../../places.ts';
import type { Flight } from '../../run.ts';
import { fitted, TEXT_MIN } from '../../text.ts';
import type { Box, Frame, Point, Setting, View } from '../../view.ts';
import { type Card, managerCards, serviceCards } from './cards.ts';
import { Commits, KIND } from './facts.ts';
import { stepsOf } from './steps.ts';

/** More coordinators have no room for cards. */
const CARDED_MAX = 3;
/** The size of a card, in units of its title's size. */
const CARD = { width: 10.6, height: 2.7 };
/** The heights of the first clients, from 0 to 1. A further client moves none of them. */
const SEATS = { single: [0.5, 1, 0, 0.75, 0.25], several: [0, 1, 0.75, 0.25, 0.5] };

export const commit: View = {
  name: 'commit',
  scene(run) {
    if (!Facts.exist(run, KIND.manager) || !Facts.exist(run, KIND.resource)) return null;
    const commits = new Commits(run);
    // Of many transactions, the picture only counts the locks, and a saga has none.
    if (commits.isSaga && !commits.isListed) return null;
    return {
      picture: (frame) => <Picture commits={commits} frame={frame} />,
      sizeIn: (room, em) => stacked(room, 11 * commits.services.length * em),
      steps: stepsOf(commits),
      replaces: commits.isListed ? ['role'] : [],
      settings: settingsOf(commits),
    };
  },
};

function settingsOf({ rule, isSaga }: Commits): Setting[] {
  if (!rule || isSaga) return [];
  const choices = ['Wait', 'Abort', 'Commit'].map((value) => ({ label: value, value }));
  return [{ label: 'In doubt', path: rule.path, value: rule.in_doubt, choices }];
}

/** The positions of the peers and of their cards. A service's cards are beside it, or above it in a narrow picture. */
function layout({ coordinators, services }: Commits, clients: number[], { box, em }: Frame) {
  const isWide = box.width > 38 * em;
  const size = Math.max(Math.min(em * (isWide ? 0.95 : 0.9), box.height / 22), TEXT_MIN / 0.88);
  const [width, height] = [CARD.width * size, CARD.height * size];
  const radius = clamp(isWide ? box.height / 9.4 : box.height / 6 - 3.4 * em, em, 2.6 * em);
  const count = box.width > 58 * em ? 2 : 1;
  const right = box.x + box.width - (isWide ? count * (width + em / 2) + radius + em : width / 2);
  const left = box.x + (isWide ? 4.5 : 2.8) * em;
  // Cards above three coordinators would cover their links.
  const isFlanked = box.width > 48 * em && coordinators.length > 2;
  const middle = left + (right - left) * (isFlanked ? 0.6 : 0.45);
  const bottom = box.y + box.height - radius - (isWide ? 1.6 : 2.4) * em;
  const level = (share: number, hasCard: boolean) => {
    const top = box.y + 1.7 * em + radius + (hasCard ? height + em / 3 : 0);
    return top + (bottom - top) * share;
  };
  const share = (index: number, { length }: number[]) => (length > 1 ? index / (length - 1) : 0.5);
  const isLow = !isWide || (coordinators.length > 1 && !isFlanked);
  const at = new Map<number, Point>();
  for (const [index, node] of services.entries())
    at.set(node + 1, { x: right, y: level(share(index, services), !isWide) });
  for (const [index, node] of coordinators.entries()) {
    // On an arc, no link between two coordinators passes through a third.
    const bulge =
      coordinators.length > 2
        ? Math.sin(Math.PI * share(index, coordinators)) * (isFlanked ? 5.5 * em : (middle - left) / 2)
        : 0;
    at.set(node + 1, { x: middle - bulge, y: level(share(index, coordinators), isLow) });
  }
  const seats = coordinators.length > 1 ? SEATS.several : SEATS.single;
  for (const [index, peer] of clients.entries()) {
    const seat = clients.length > seats.length ? share(index, clients) : (seats[index] ?? 0);
    at.set(peer, { x: left, y: level(seat, isLow) });
  }
  const place = (peer: number) => at.get(peer) ?? box;
  const cardBox = (node: number, index: number) => {
    const { x, y } = place(node + 1);
    const beside = { x: x + radius + em + index * (width + em / 2) + width / 2, y };
    const before = { x: x - radius - em / 2 - width / 2, y };
    const above = { x, y: y - radius - em / 2 - height / 2 };
    return around(isWide && services.includes(node) ? beside : isFlanked ? before : above, width, height);
  };
  const scale = Math.min(1, CARDED_MAX / coordinators.length);
  return { place, cardBox, size, count, radius: radius * scale, columns: [middle, isWide ? right + width / 2 : right] };
}

function Picture({ commits, frame }: { commits: Commits; frame: Frame }) {
  const { run, box, em } = frame;
  const { coordinators, services, isSaga } = commits;
  const clients = activeClients(run);
  const { place, cardBox, size, count, radius, columns } = layout(commits, clients, frame);
  const cards = [...(coordinators.length <= CARDED_MAX ? coordinators : []), ...services].flatMap((node) => {
    const own = services.includes(node)
      ? serviceCards(commits, node, frame, count)
      : managerCards(commits, node, frame);
    return own.map((card, index) => ({ card, node, box: cardBox(node, index) }));
  });
  const look = (node: number) => {
    const tone = serviceCards(commits, node, frame, 1)[0]?.tone ?? 'plain';
    const own = cards.filter((shown) => shown.node === node).map(({ card }) => `${card.title}, ${card.detail}`);
    const state = [roleOf(run, node, frame.time), ...own].join('\n');
    return tone === 'plain' ? { state } : { state, fill: `var(--tc-${tone})`, ink: 'var(--ink)' };
  };
  const manager = `${isSaga ? 'saga coordinator' : 'transaction manager'}${coordinators.length > 1 ? 's' : ''}`;
  return (
    <g class="tc-picture">
      {[manager, isSaga ? 'services' : 'resource managers'].map((text, index) => (
        <text key={text} class="tc-heading" x={columns[index]} y={box.y + em * 0.6} font-size={size * 0.9}>
          {text}
        </text>
      ))}
      <Cluster
        {...{ frame, box, place, radius, clients, look }}
        links={linksOf(commits, clients, frame)}
        reserved={cards.map((own) => own.box)}
        underlay={() => cards.map((own, index) => <StateCard key={index} {...own} size={size} frame={frame} />)}
        isAlarming={(flight) => commits.reply(flight)?.[2] === false}
        message={(flight) => labelOf(commits, flight)}
      />
    </g>
  );
}

/** Services talk only to coordinators, and coordinators to each other only through Raft. */
function linksOf({ coordinators, services, isReplicated }: Commits, clients: number[], { run, time }: Frame) {
  const inner = coordinators.flatMap((node, index) =>
    [...(isReplicated ? coordinators.slice(index + 1) : []), ...services].map((other) => [node + 1, other + 1]),
  );
  const outer = clients.length <= NAMED_CLIENTS_MAX ? clients.map((peer) => [peer, askedNode(run, peer, time)]) : [];
  return [...outer, ...inner] as [number, number][];
}

/** Leaves out Raft's heartbeats and their replies, which would hide the transaction. */
function labelOf(commits: Commits, flight: Flight): string | null {
  const { run } = commits;
  const kind = commits.kind(flight);
  if (kind === 'heartbeat' || commits.cause(run.stepOf(flight.sent)) === 'heartbeat') return null;
  if (kind === 'do' || kind === 'undo') return `run ${kind === 'do' ? 'T' : 'C'}${commits.position(flight.to - 1)}`;
  const [, request, isYes] = commits.reply(flight) ?? [];
  if (!request) return messageName(run, flight);
  if (request === 'prepare') return isYes ? 'Prepared' : 'Aborted';
  return isYes ? 'ack' : request === 'do' ? 'refused' : 'failed';
}

function StateCard({
  card,
  node,
  box,
  size,
  frame,
}: {
  card: Card;
  node: number;
  box: Box;
  size: number;
  frame: Frame;
}) {
  const isDown = frame.run.life(node, frame.time) === 'down';
  const x = box.x + box.width / 2;
  return (
    <g class={`tc-card${isDown ? ' tc-down' : ''}`} data-card={frame.run.name(node + 1)}>
      <rect {...box} rx={size / 3} style={{ fill: `var(--tc-${card.tone})` }} />
      <text class="tc-title" x={x} y={box.y + size * 0.85} font-size={size}>
        {card.title}
      </text>
      <text x={x} y={box.y + size * 1.95} font-size={size * 0.88}>
        {fitted(card.detail, size * 0.8, box.width)}
      </text>
    </g>
  );
}
