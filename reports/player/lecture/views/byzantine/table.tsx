// Who told what to whom about one sequence number: a row for each receiver, and a column for each sender.

import { clamp } from '../../geometry.ts';
import { fitted, TEXT_MIN } from '../../text.ts';
import type { Box, Frame } from '../../view.ts';
import { type Ledger, resultsOf, type Slot, votesFor } from './ledger.ts';

/** Lengths in the table's own units, in which normal text has the size `EM`. */
const EM = 20;
const [ROW, NAMES, COUNT, HEAD, FOOT] = [33, 40, 46, 104, 104];
/** The least size of normal text in pixels, at which the small text is still readable. */
export const SCALE_MIN = TEXT_MIN / 0.8;
/** The most executed requests in a row, and the number of colours for requests. */
const LOG_MAX = 3;
const COLORS = 4;

/** The cells of up to seven replicas narrow so that the table fits a phone. */
const cellOf = ({ replicas }: Ledger) => clamp(375 / (2 * replicas.length + LOG_MAX), 22, 31);
const blockWidth = (ledger: Ledger) => Math.max(ledger.replicas.length, 4) * cellOf(ledger) + COUNT;

/** The table's size in multiples of the size of its text. */
export const tableSize = (ledger: Ledger) => ({
  width: (NAMES + 2 * blockWidth(ledger) + LOG_MAX * cellOf(ledger) + 7) / EM,
  height: (HEAD + ledger.replicas.length * ROW + FOOT) / EM,
});

interface Props {
  ledger: Ledger;
  frame: Frame;
  sequence: number;
}

export function Table({ box, ...props }: Props & { box: Box }) {
  const { ledger, frame, sequence } = props;
  const [block, width] = [blockWidth(ledger), tableSize(ledger).width * EM];
  const standings = ledger.replicas.map((node) => ledger.standing(node, frame.event));
  // A row shows the votes of its replica's own view.
  const views = [...new Set(standings.map(({ view }) => view))].sort((a, b) => a - b);
  const bottom = HEAD + ledger.replicas.length * ROW;
  return (
    <g class="b-table" transform={`translate(${box.x} ${box.y}) scale(${box.width / width})`} font-size={EM}>
      <text class="b-strong" y={12}>
        {views.length > 1 ? `Views ${views[0]}–${views.at(-1)}` : `View ${views[0]}`}, number {sequence}: who told what
        to whom
      </text>
      <text class="b-small" y={90}>
        to
      </text>
      <text class="b-small b-strong" x={NAMES} y={47}>
        ● PRE-PREPARE,
      </text>
      {['PREPARE from', 'COMMIT from', 'executed'].map((title, index) => (
        <g key={title} transform={`translate(${NAMES + index * block} 0)`}>
          <text class="b-small b-strong" y={67}>
            {title}
          </text>
          {index < 2 &&
            ledger.replicas.map((node) => (
              <text
                key={node}
                class={`b-small b-middle ${faultOf(ledger, node)}`}
                x={(node + 0.5) * cellOf(ledger)}
                y={90}
              >
                {frame.run.name(node + 1)}
              </text>
            ))}
        </g>
      ))}
      {logColumns(sequence).map((own, index) => (
        <text key={own} class="b-small b-middle" x={NAMES + 2 * block + (index + 0.5) * cellOf(ledger)} y={90}>
          {own}
        </text>
      ))}
      <path class="b-line" d={`M0 ${HEAD - 2}h${width}M0 ${bottom + 3}h${width}`} />
      {ledger.replicas.map((node) => (
        <Row key={node} {...props} node={node} />
      ))}
      {footnotes(props).map((line, index) => (
        <text key={index} class={index < 2 ? 'b-note' : 'b-small'} y={bottom + 20 + index * 24}>
          {fitted(line, EM * 0.75, width)}
        </text>
      ))}
    </g>
  );
}

const faultOf = (ledger: Ledger, node: number) => (ledger.behavior(node) ? 'b-faulty' : '');

const logColumns = (sequence: number) =>
  Array.from({ length: LOG_MAX }, (_, index) => Math.max(sequence - LOG_MAX, 0) + index + 1);

function Row({ ledger, frame: { run, event, time, isRevealed }, sequence, node }: Props & { node: number }) {
  const [slot, block] = [ledger.slot(node, sequence, event), blockWidth(ledger)];
  const isQuiet = ledger.behavior(node) || run.life(node, time) === 'down';
  const logs = ledger.honest.map((other) => ledger.executed(other, event));
  const { primary } = ledger.standing(node, event);
  return (
    <g data-row={node} transform={`translate(0 ${HEAD + (node + 0.5) * ROW})`}>
      <text class={`b-strong ${faultOf(ledger, node)}`}>{run.name(node + 1)}</text>
      <g class={isQuiet ? 'b-quiet' : undefined}>
        <Votes ledger={ledger} x={NAMES} slot={slot} phase="prepares" primary={primary} />
        <Votes ledger={ledger} x={NAMES + block} slot={slot} phase="commits" />
        <g data-phase="executed" transform={`translate(${NAMES + 2 * block} 0)`}>
          {logColumns(sequence).map((own, column) => {
            const request = ledger.executed(node, event)[own - 1];
            const differs =
              isRevealed && !ledger.behavior(node) && logs.some((log) => (log[own - 1] ?? request) !== request);
            return <Cell key={own} {...{ ledger, column, request }} look={differs ? 'b-counts b-split' : 'b-counts'} />;
          })}
        </g>
      </g>
    </g>
  );
}

interface VotesProps {
  ledger: Ledger;
  x: number;
  slot: Slot;
  phase: 'prepares' | 'commits';
  primary?: number;
}

function Votes({ ledger, x, slot, phase, primary }: VotesProps) {
  const [count, { quorum, replicas }] = [votesFor(slot[phase], slot.accepted), ledger.sizes];
  // A restart loses the votes, but not that the replica was prepared.
  const isMet = phase === 'prepares' ? slot.isPrepared : slot.isPrepared && count >= quorum;
  return (
    <g data-phase={phase} transform={`translate(${x} 0)`}>
      {ledger.replicas.map((column) => {
        const request = slot[phase].get(column);
        const look = request === slot.accepted ? 'b-counts' : '';
        return <Cell key={column} {...{ ledger, column, request, look }} isRound={column === primary} />;
      })}
      <text class={isMet ? 'b-met' : 'b-small'} x={replicas * cellOf(ledger) + 4}>
        {isMet ? '✓' : count > 0 && `${count}/${quorum}`}
      </text>
    </g>
  );
}

interface CellProps {
  ledger: Ledger;
  column: number;
  request: number | undefined;
  look: string;
  isRound?: boolean;
}

function Cell({ ledger, column, request, look, isRound }: CellProps) {
  const half = cellOf(ledger) / 2 - 2;
  const state = request === undefined ? 'b-empty' : `${look} b-request-${ledger.requests.indexOf(request) % COLORS}`;
  return (
    <g class={`b-cell ${state}`} transform={`translate(${(column + 0.5) * cellOf(ledger)} 0)`}>
      <rect x={-half} y={-half} width={2 * half} height={2 * half} rx={isRound ? half : 4} />
      {request !== undefined && <text>{ledger.letter(request)}</text>}
    </g>
  );
}

/** The latest requests, the replies that the client heard last, and the arithmetic of the quorum. */
function footnotes({ ledger, frame: { run, event } }: Props): string[] {
  const { replicas, quorum, f } = ledger.sizes;
  const calls = ledger.requests.flatMap((request) => ledger.call(request, event) ?? []).slice(-LOG_MAX);
  const latest = ledger.calls.findLast((own) => own.event <= event && own.now)?.now;
  const heard = (latest ? resultsOf(latest) : []).map(
    ({ result, nodes }) => `“${result}” from ${nodes.map((node) => run.name(node + 1)).join(', ')}`,
  );
  return [
    calls.map(({ request, operation }) => `${ledger.letter(request)}: ${operation}`).join(' · '),
    latest ? `Replies to ${ledger.letter(latest.request)}: ${heard.join(' · ') || 'none yet'}` : '',
    `Two quorums share at least ${Math.max(2 * quorum - replicas, 0)} of ${replicas} replicas; f = ${f}.`,
    `With ${f} silent, ${replicas - f} can answer; the quorum is ${quorum}.`,
  ];
}
