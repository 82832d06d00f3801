// The table of promises, accepted proposals and chosen values.

import { around, clamp } from '../../geometry.ts';
import { fitted, readable, TEXT_MIN, textWidth } from '../../text.ts';
import type { Box, Frame, Point } from '../../view.ts';
import type { Ledger } from './ledger.ts';
import { type Cell, contentOf } from './rows.ts';

const COLUMNS_MAX = 7;
const ROWS_MAX = 5;
/** Sizes in em: the heights of a heading and of rows with one and two lines, and the width of the rows' titles. */
const [HEADING, LOW, HIGH, TITLES] = [1.7, 1.9, 2.7, 5];

/** The height of a table in em, with `count` rows of proposals or instances. */
export const heightOf = ({ isSingle }: Ledger, count: number) =>
  2 * HEADING + LOW + (isSingle ? HIGH + count * LOW : count * HIGH);

export function Table({ ledger, frame, box, focus }: { ledger: Ledger; frame: Frame; box: Box; focus?: number }) {
  const { run, time, event, step } = frame;
  const acceptors = ledger.acceptors.slice(0, COLUMNS_MAX);
  const wanted = clamp(box.width / (TITLES + 4.3 * (acceptors.length + 1)), 0.85 * frame.em, 1.25 * frame.em);
  const em = Math.max(Math.min(wanted, box.height / heightOf(ledger, 3)), TEXT_MIN / 0.85);
  const rowHeight = ledger.isSingle ? LOW : HIGH;
  const count = clamp(Math.floor((box.height / em - heightOf(ledger, 0)) / rowHeight + 0.01), 3, ROWS_MAX);
  const width = (box.width - TITLES * em) / (acceptors.length + 1);
  const xOf = (column: number) => box.x + TITLES * em + (column + 0.5) * width;
  const { state, title, history } = contentOf(ledger, event, count, focus);
  const top = box.y + (box.height - heightOf(ledger, count) * em) / 2;
  const middle = top + heightOf(ledger, 0) * em;
  const rows = [
    ...state.map((row, index) => ({
      row,
      y: top + (HEADING + (index ? LOW + HIGH / 2 : LOW / 2)) * em,
      height: index ? HIGH : LOW,
    })),
    ...history.map((row, index) => ({ row, y: middle + (index + 0.5) * rowHeight * em, height: rowHeight })),
  ];
  const hidden = ledger.acceptors.length - acceptors.length;
  const heading = (column: number, text: string) => (
    <Chip
      cell={{ lines: [text], look: 'plain' }}
      at={{ x: xOf(column), y: top + (HEADING * em) / 2 }}
      {...{ em, width }}
      height={HEADING}
    />
  );
  return (
    <g class="px-table" font-size={em * 0.85}>
      <path class="px-line" d={`M${box.x} ${top + HEADING * em}h${box.width}M${box.x} ${middle}h${box.width}`} />
      <text class="px-quiet" x={box.x} y={middle - 0.65 * em}>
        {hidden > 0 ? `${acceptors.length} of ${ledger.acceptors.length} acceptors are shown` : title}
      </text>
      {rows.map(({ row, y }) => (
        <text key={y} x={box.x} y={y}>
          {row.title}
        </text>
      ))}
      {acceptors.map((node, column) => (
        <g key={node} data-column={ledger.name(node)} class={run.life(node, time) === 'down' ? 'px-down' : undefined}>
          {step?.who.includes(node + 1) && (
            <path class="l-actor" d={`M${xOf(column - 0.4)} ${top + HEADING * em}h${width * 0.8}`} />
          )}
          {heading(column, ledger.name(node))}
          {rows.map(({ row, y, height }) => (
            <Chip key={y} cell={row.cell(node)} at={{ x: xOf(column), y }} {...{ em, width, height }} />
          ))}
        </g>
      ))}
      <g data-column="chosen">
        {heading(acceptors.length, 'chosen')}
        {rows.map(({ row, y, height }) => (
          <Chip key={y} cell={row.chosen} at={{ x: xOf(acceptors.length), y }} {...{ em, width, height }} />
        ))}
      </g>
    </g>
  );
}

function Chip({ cell, at, em, width, height }: { cell?: Cell; at: Point; em: number; width: number; height: number }) {
  if (!cell) return null;
  const room = width - 0.3 * em;
  return (
    <g class={`px-cell px-${cell.look}`} style={{ color: cell.color }}>
      <title>{cell.lines.join(' ')}</title>
      <rect {...around(at, width - 0.3 * em, (height - 0.35) * em)} rx={em / 4} />
      {cell.lines.map((line, index) => {
        const size = readable(clamp((room - 0.3 * em) / textWidth(line, 1), 0.65 * em, 0.9 * em));
        return (
          <text key={index} x={at.x} y={at.y + (index - (cell.lines.length - 1) / 2) * em} font-size={size}>
            {fitted(line, size, room)}
          </text>
        );
      })}
    </g>
  );
}
