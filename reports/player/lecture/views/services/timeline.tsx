// A handful of requests over time: a row for each, and a bar for each attempt of its user.

import { readable, textWidth } from '../../text.ts';
import type { Attempt } from './attempts.ts';
import { TimeAxis } from './charts.tsx';
import type { Drawing } from './drawing.ts';
import { span } from './words.ts';

function lookOf({ end, closed, isError, number }: Attempt, time: number): [kind: string, word: string] {
  if (closed > time) return [number > 1 ? 'retry' : 'first', `attempt ${number}`];
  if (end === 'answered') return isError ? ['error', 'error'] : ['ok', 'reply'];
  return ['abandoned', end];
}

export function Timeline({ drawing: { frame, layout, series, attempts } }: { drawing: Drawing }) {
  const { run, time, em } = frame;
  const box = layout.charts;
  const size = em * 0.9;
  const height = Math.min(box.height - 1.5 * size, run.operations.length * em * 4.5);
  const row = height / run.operations.length;
  const font = readable(Math.min(size, row * 0.7));
  const [left, right] = [textWidth('request 10', font), textWidth('failed, 10.5 s', font)];
  // A narrow chart has the result below the name.
  const isNarrow = box.width < 36 * em && row > 2.4 * font;
  const plot = {
    x: box.x + (isNarrow ? right : left),
    y: box.y + (box.height - height - 1.5 * size) / 2,
    width: box.width - (isNarrow ? right : left + right + font / 2),
    height,
  };
  const x = (own: number) => plot.x + (Math.min(own, time) / run.ended) * plot.width;
  const own = (attempts?.all ?? []).filter(({ from, sent }) => sent <= time && series.graph.of(from)?.isEntry);
  return (
    <g font-size={font} data-chart="Requests">
      <TimeAxis frame={frame} plot={plot} size={readable(size * 0.9)} />
      {run.operations.map(({ place, from, left: ended, end }, index) => {
        if (from > time) return null;
        const y = plot.y + (index + 0.5) * row;
        const result = isNarrow ? { x: box.x, y: y + font * 0.6 } : { x: plot.x + plot.width + font / 2, y };
        const thickness = Math.min(row * 0.75, font * 2);
        const bar = (attempt: Attempt, key: number) => {
          const [kind, word] = lookOf(attempt, time);
          const width = Math.max(x(attempt.closed) - x(attempt.sent), 3);
          return (
            <g key={key} class={`s-chip s-bar s-${kind}`}>
              <rect x={x(attempt.sent)} y={y - thickness / 2} width={width} height={thickness} rx={3} />
              <text x={x(attempt.sent) + width / 2} y={y} class="s-middle">
                {textWidth(word, font) < width - 2 ? word : ''}
              </text>
            </g>
          );
        };
        return (
          <g key={place}>
            <text x={box.x} y={isNarrow ? y - font * 0.6 : y}>
              request {place}
            </text>
            {own.filter(({ request }) => request === place).map(bar)}
            {ended <= time && (
              <text {...result} class={end === 'ok' ? 's-closed' : 's-bad'}>
                {end === 'ok' ? 'ok' : 'failed'}, {span(ended - from)}
              </text>
            )}
          </g>
        );
      })}
    </g>
  );
}
