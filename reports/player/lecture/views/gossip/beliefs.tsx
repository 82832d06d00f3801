// The beliefs beside the truth: a matrix for a small cluster, and a list of the accused for a large one.

import { clamp } from '../../geometry.ts';
import { allNodes } from '../../places.ts';
import { fitted, readable, textWidth } from '../../text.ts';
import type { Box, Frame } from '../../view.ts';
import { isDown } from './facts.ts';
import { type Belief, beliefOf, type Membership } from './membership.ts';
import { arrowKey, HEADING, Heading, inset, type Key, legend } from './parts.tsx';
import { counted, whole } from './words.ts';

/** The most nodes of a matrix. */
export const MATRIX_MAX = 8;

/** The nodes that accuse a member. */
export interface Charge {
  member: number;
  suspect: number[];
  dead: number[];
}

const SIGNS = { alive: '✓', suspect: '?', dead: '✕', paused: '‖', crashed: '✕' };

function swatch(em: number, kind: string, text: string): Key {
  const half = em * 0.42;
  return [
    <rect key={text} class={`g-fill ${kind}`} x={-half} y={-half} width={2 * half} height={2 * half} rx={2} />,
    text,
  ];
}

function truthOf({ run, time }: Frame, member: number) {
  const life = run.life(member, time);
  return life === 'down' ? 'crashed' : life === 'paused' ? life : 'alive';
}

export function Matrix({ frame, box, membership }: { frame: Frame; box: Box; membership: Membership }) {
  const { run, time, event, em } = frame;
  const nodes = allNodes(run);
  const hasTimeouts = nodes.some((node) => membership.expects(node, event)?.timeout_ns);
  const [keys, keysHeight] = legend(box, em, [
    swatch(em, 'g-false', 'false accusation'),
    arrowKey(em, 'g-suspect', 'suspects'),
    ...(membership.turns.some(({ now }) => now === 'dead') ? [arrowKey(em, 'g-dead', 'considers dead')] : []),
    ...(hasTimeouts ? [swatch(em, 'g-timer', 'time until suspicion')] : []),
  ]);
  const believer = (node: number) => `${run.name(node + 1)} thinks`;
  const size = readable(Math.min(em * 0.9, (box.height - keysHeight) / (run.nodes + 2.3) / 1.15));
  const left = Math.min(Math.max(...nodes.map((node) => textWidth(believer(node), size))) + em / 2, box.width / 3);
  const width = Math.min((box.width - left) / run.nodes, 7 * em);
  const height = Math.min((box.height - keysHeight - 1.5 * size) / (run.nodes + 1.3), 3.4 * em);
  const top = box.y + (box.height - keysHeight - (run.nodes + 1.3) * height + 1.5 * size) / 2;
  const cell = (row: number, column: number) => ({
    x: box.x + left + column * width,
    y: top + row * height,
    width,
    height,
  });
  const label = (row: number, text: string, kind = 'g-text') => (
    <text class={kind} x={box.x + left - em * 0.35} y={top + (row + 0.5) * height} text-anchor="end">
      {fitted(text, size, left)}
    </text>
  );
  const row = (node: number) => {
    const [beliefs, expects] = [membership.beliefs.at(node, event)[0], membership.expects(node, event)];
    const known = isDown(run, node, time) ? [] : (expects?.members ?? nodes).filter((member) => member !== node);
    return known.map((member) => {
      const belief = beliefOf(beliefs, member);
      const silence = belief === 'alive' ? membership.silence(node, member, time) : undefined;
      const left = expects?.timeout_ns && silence !== undefined ? 1 - silence / expects.timeout_ns : undefined;
      const isFalse = belief !== 'alive' && !isDown(run, member, time);
      return (
        <g key={member} data-belief={`${node} ${member} ${belief}`}>
          <Cell box={cell(node, member)} size={size} word={belief} isFalse={isFalse} left={left} />
        </g>
      );
    });
  };
  return (
    <g class="g-matrix" font-size={size}>
      {nodes.map((node) => (
        <g key={node}>
          <text class="g-title" x={cell(0, node).x + width / 2} y={top - size * 0.75} text-anchor="middle">
            {fitted(run.name(node + 1), size, width)}
          </text>
          {label(node, believer(node))}
          <rect class="g-track" {...cell(node, 0)} width={width * run.nodes} />
          {row(node)}
          <Cell box={cell(run.nodes + 0.3, node)} size={size} word={truthOf(frame, node)} />
        </g>
      ))}
      {label(run.nodes + 0.3, 'truth', 'g-title')}
      {keys}
    </g>
  );
}

interface CellProps {
  box: Box;
  size: number;
  word: Belief | 'paused' | 'crashed';
  isFalse?: boolean;
  /** The share of the timeout that remains. */
  left?: number;
}

function Cell({ box, size, word, isFalse, left }: CellProps) {
  const gap = Math.min(3, box.height / 10);
  const inner = { x: box.x + gap, y: box.y + gap, width: box.width - 2 * gap, height: box.height - 2 * gap };
  const fitting = Math.min(size, (inner.width - 2 * gap) / textWidth('crashed', 1));
  const hasWords = fitting >= readable(size * 0.75);
  const bar = Math.max(inner.height / 7, 3);
  return (
    <g class={`g-cell g-${word}`}>
      <rect class={`g-fill g-${word}`} {...inner} rx={4} />
      {left !== undefined && (
        <rect class="g-fill g-timer" {...inset(inner, inner.height - bar)} width={inner.width * clamp(left, 0, 1)} />
      )}
      {isFalse && <rect class="g-fill g-false" {...inner} rx={4} />}
      <text x={box.x + box.width / 2} y={box.y + box.height / 2} font-size={hasWords ? fitting : size}>
        {hasWords ? word : SIGNS[word]}
      </text>
    </g>
  );
}

export function Accused({ frame, box, charges }: { frame: Frame; box: Box; charges: Charge[] }) {
  const { run, time, em } = frame;
  const count = ({ suspect, dead }: Charge) => suspect.length + dead.length;
  const isFalse = (charge: Charge) => count(charge) > 0 && !isDown(run, charge.member, time);
  const listed = charges.filter((charge) => count(charge) > 0 || isDown(run, charge.member, time));
  const wronged = listed.filter(isFalse).length;
  const [keys, keysHeight] = legend(box, em, [
    swatch(em, 'g-dead', 'declare it dead'),
    swatch(em, 'g-suspect', 'suspect it'),
    swatch(em, 'g-false', 'false accusation'),
  ]);
  const [table, line, size] = [inset(box, (HEADING + 0.2) * em, keysHeight), 1.6 * em, em * 0.85];
  const room = Math.max(Math.floor(table.height / line) - 1, 1);
  const worst = listed.toSorted((a, b) => b.dead.length - a.dead.length || count(b) - count(a));
  const shown = worst.slice(0, listed.length > room ? room - 1 : room).sort((a, b) => a.member - b.member);
  const [truthX, barX] = [table.x + 3 * em, table.x + 7.8 * em];
  const barWidth = table.x + table.width - barX - textWidth(whole(run.nodes), size) - em / 2;
  const length = (nodes: number[]) => (nodes.length > 0 ? Math.max((barWidth * nodes.length) / (run.nodes - 1), 3) : 0);
  const middle = (row: number) => table.y + (row + 0.5) * line;
  const title =
    wronged > 0 ? `${counted(wronged, 'live node is', 'live nodes are')} accused` : 'No live node is accused';
  const detail = `${whole(listed.length - wronged)} of ${whole(run.nodes)} nodes crashed`;
  return (
    <g class="g-accused" font-size={size}>
      <Heading box={box} em={em} title={title} detail={detail} />
      {Object.entries({ node: table.x, truth: truthX, accusers: barX }).map(([text, x]) => (
        <text key={text} class="g-detail" x={x} y={middle(0)}>
          {text}
        </text>
      ))}
      {shown.map((charge, index) => {
        const { member, suspect, dead } = charge;
        const [y, bar] = [middle(index + 1), { y: middle(index + 1) - em / 2, height: em }];
        const truth = { x: truthX, y: y - line / 2, width: 4.5 * em, height: line };
        return (
          <g key={member} data-accused={member}>
            <text class="g-title" x={table.x} y={y}>
              {fitted(run.name(member + 1), size, 3 * em)}
            </text>
            <Cell box={truth} size={size} word={truthOf(frame, member)} isFalse={isFalse(charge)} />
            <rect class="g-track" x={barX} width={barWidth} {...bar} />
            <rect class="g-fill g-dead" x={barX} width={length(dead)} {...bar} />
            <rect class="g-fill g-suspect" x={barX + length(dead)} width={length(suspect)} {...bar} />
            <text class="g-text" x={table.x + table.width} y={y} text-anchor="end">
              {whole(count(charge))}
            </text>
          </g>
        );
      })}
      {shown.length < listed.length && (
        <text class="g-detail" x={table.x} y={middle(shown.length + 1)}>
          {`and ${whole(listed.length - shown.length)} more`}
        </text>
      )}
      {keys}
    </g>
  );
}
