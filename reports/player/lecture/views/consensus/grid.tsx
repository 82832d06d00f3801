// The logs as a grid: a row for each server, a colour for each term, and dashes until it knows of the commit.

import { isSandbox } from '../../endless.ts';
import { clamp } from '../../geometry.ts';
import { fitted, readable, TEXT_MIN, textWidth } from '../../text.ts';
import type { Box, Frame } from '../../view.ts';
import { columnsOf, divergence } from './columns.ts';
import type { Entry } from './facts.ts';
import { ForkMark, Legend, legendOf, MatchMark, NextMark } from './legend.tsx';
import { mostUpToDate } from './logs.ts';
import { configurationAt, seatIn } from './membership.ts';
import { isLiar } from './servers.tsx';
import { nameOf, type Source } from './story.ts';

/** The colours of consecutive terms, among those of `player.css`. */
const TERM_COLORS = [0, 3, 1, 2, 6, 11, 4, 5];
const COLUMNS_MIN = 4;
const COLUMNS_MAX = 8;
/** Logs that begin with more entries than this show only terms, as in figure 7 of the Raft paper. */
const PRELOADED_MAX = 4;

interface Sheet {
  frame: Frame;
  source: Source;
  /** The indexes of the columns, which may have gaps. */
  indexes: number[];
  /** The left edge of an index. */
  x(index: number): number;
  width: number;
  height: number;
  /** The leader whose match and next positions show. */
  leader: number | undefined;
  /** The index from which a node's log differs from the leader's, or else from the most up-to-date one. */
  forks: Map<number, number | undefined>;
  showsOnlyTerms: boolean;
}

export function Grid({ frame, source, servers, box }: { frame: Frame; source: Source; servers: number[]; box: Box }) {
  const { run, time, event, em } = frame;
  const { logs } = source;
  if (event < 0 && time > 0) {
    return (
      <text class="c-note c-centred" x={box.x + box.width / 2} y={box.y + box.height / 2}>
        The logs are not recorded here.
      </text>
    );
  }
  const leaders = servers.filter((node) => run.status(node, time)?.rank === 2 && run.life(node, time) !== 'down');
  const leader = leaders.toSorted((a, b) => (run.status(b, time)?.epoch ?? 0) - (run.status(a, time)?.epoch ?? 0))[0];
  const legend = legendOf(source, box.width, em);
  const room = box.height - legend.height - 1.6 * em;
  const rows = rowsOf(servers, leaders, Math.max(2, Math.floor(room / (1.2 * em))));
  const lines = rows.length + (rows.length < servers.length ? 1 : 0);
  const pitch = Math.min(room / lines, 4.2 * em);
  const names = Math.max(...rows.map((node) => textWidth(nameOf(run, node), em))) + 1.2 * em;
  const showsOnlyTerms =
    run.from === 0 && rows.some((node) => (logs.extents.at(node, run.eventAt(0))?.last ?? 0) > PRELOADED_MAX);
  const fitting = Math.floor((box.width - names) / (em * (showsOnlyTerms ? 1.35 : logs.longest > 99 ? 4.8 : 3.6)));
  const wanted = showsOnlyTerms
    ? logs.longest + 1
    : isSandbox(run)
      ? COLUMNS_MAX
      : clamp(logs.longest + 1, COLUMNS_MIN, COLUMNS_MAX);
  const columns = Math.max(2, Math.min(wanted, fitting));
  const width = Math.min((box.width - names) / columns, 6.5 * em);
  const reference = leader ?? mostUpToDate(logs, event);
  const forks = new Map(rows.map((node) => [node, divergence(logs, event, node, reference)]));
  const notable = [
    ...violatedEntries(frame).slice(0, 1),
    ...[...forks.values()].flatMap((index) => index ?? []).sort((a, b) => a - b),
  ];
  const indexes = columnsOf(columns, (logs.extents.at(reference, event)?.last ?? 0) + 1, notable);
  const x = (index: number) => box.x + names + indexes.indexOf(index) * width;
  const height = pitch - clamp(pitch * 0.24, 0.35 * em, 0.9 * em);
  const sheet = { frame, source, indexes, x, width, height, leader, forks, showsOnlyTerms };
  const top = box.y + (room - pitch * lines) / 2 + 1.4 * em;
  return (
    <g class={Math.min(width, height) < 40 ? 'c-grid c-dense' : 'c-grid'}>
      {indexes.map((index) => (
        <text key={index} class="c-note c-centred" x={x(index) + width / 2} y={top - 0.75 * em} font-size={0.85 * em}>
          {fitted(`${width > 4.6 * em && index < 100 ? 'entry ' : ''}${logs.title(index)}`, 0.85 * em, width)}
        </text>
      ))}
      {indexes
        .filter((index, column) => column > 0 && !indexes.includes(index - 1))
        .map((index) => (
          <text key={`gap ${index}`} class="c-gap c-centred" x={x(index) - 0.15 * em} y={top - 0.75 * em}>
            ⋯
          </text>
        ))}
      {rows.map((node, row) => (
        <g key={node} data-log={node} transform={`translate(0 ${top + row * pitch})`}>
          <Name sheet={sheet} node={node} x={box.x} width={names - 0.5 * em} />
          <Row sheet={sheet} node={node} />
        </g>
      ))}
      {lines > rows.length && (
        <text class="c-note" x={box.x} y={top + rows.length * pitch + height / 2} font-size={0.85 * em}>
          and {servers.length - rows.length} more
        </text>
      )}
      <Legend legend={legend} x={box.x} y={top + lines * pitch + 0.2 * em} em={em} />
    </g>
  );
}

/** All members if they fit, and otherwise the leaders and the first others. */
function rowsOf(members: number[], leaders: number[], fitting: number): number[] {
  if (members.length <= fitting) return members;
  return [...new Set([...leaders, ...members])].slice(0, fitting - 1).sort((a, b) => a - b);
}

function violatedEntries({ run, time, isRevealed }: Frame): number[] {
  const hasHappened = isRevealed && run.document.steps.some(({ kind, at }) => kind === 'violation' && at <= time);
  return hasHappened ? run.document.annotations.violated_entries : [];
}

function Name({ sheet, node, x, width }: { sheet: Sheet; node: number; x: number; width: number }) {
  const { frame, source, height } = sheet;
  const { run, time, em } = frame;
  const rank = run.status(node, time)?.rank ?? 0;
  const isOut = rank < 2 && seatIn(configurationAt(source, frame.event), node) === 'not a member';
  const role = isOut ? 'out' : ['plain', 'rise', 'lead'][rank];
  const [side, isDown] = [Math.min(height, 1.7 * em), run.life(node, time) === 'down'];
  return (
    <g class={`c-name c-${isDown ? 'down' : role}${isLiar(frame, source, node) ? ' c-lying' : ''}`}>
      <rect x={x} y={(height - side) / 2} width={width} height={side} rx={side / 2} />
      <text class="c-centred" x={x + width / 2} y={height / 2} font-size={readable(Math.min(0.95 * em, side * 0.85))}>
        {nameOf(run, node)}
      </text>
    </g>
  );
}

function Row({ sheet, node }: { sheet: Sheet; node: number }) {
  const { frame, source, indexes, x, width, height, leader } = sheet;
  const { event, em } = frame;
  const { last = 0, committed = 0 } = source.logs.extents.at(node, event) ?? {};
  const [first = 1, fork = 0] = [indexes[0], sheet.forks.get(node)];
  const progress = leader === undefined ? undefined : source.progress.at(leader, event, node);
  const { matched = -1, next = null } = progress ?? {};
  const open = last > committed ? `, committed up to ${committed}` : '';
  return (
    <>
      {last < first && first > 1 ? (
        <text class="c-note" x={x(first)} y={height / 2} font-size={readable(Math.min(0.85 * em, height))}>
          {fitted(
            last > 0 ? `◂ ends at entry ${source.logs.title(last)}${open}` : 'empty',
            0.85 * em,
            width * indexes.length,
          )}
        </text>
      ) : (
        indexes.map((index) => <Slot key={index} sheet={sheet} node={node} index={index} />)
      )}
      {indexes.includes(fork) && <ForkMark x={x(fork) - 0.15 * em} y={height / 2} em={em} height={height + 0.4 * em} />}
      {indexes.includes(matched) && <MatchMark x={x(matched) + width - 2} y={height} em={em} />}
      {next !== null && indexes.includes(next) && <NextMark x={x(next) + 0.45 * em} y={height} em={em} />}
    </>
  );
}

function Slot({ sheet, node, index }: { sheet: Sheet; node: number; index: number }) {
  const { frame, source, indexes } = sheet;
  const { run, time, event } = frame;
  const { entries, extents } = source.logs;
  const { last = 0, committed = 0, compacted = 0 } = extents.at(node, event) ?? {};
  const change = entries.latest(node, event, index);
  if (index === indexes.at(-1) && last > index)
    return <Cell sheet={sheet} index={index} kind="c-vague" label={`+${last - index + 1}`} />;
  const isRecent = change && time - change.at < 2 * run.flights.usual;
  const lost = isRecent && change.before?.label !== change.now?.label ? change.before : undefined;
  if (index > last)
    return <Cell sheet={sheet} index={index} kind={lost ? 'c-lost' : 'c-free'} entry={lost} label={lost?.label} />;
  if (!change?.now)
    return <Cell sheet={sheet} index={index} kind="c-vague" label={index <= compacted ? 'snapshot' : '…'} />;
  const entry = change.now;
  const isLie = source.logs.members.some((liar) => {
    const lie = source.lies.at(liar, event, node);
    return lie?.index === index && lie.claim === entry.label;
  });
  const kinds = [
    index <= committed ? 'c-committed' : 'c-open',
    isLie || violatedEntries(frame).includes(index) ? 'c-accused' : '',
    change.at === time && time > 0 ? 'c-fresh' : '',
  ];
  return <Cell sheet={sheet} index={index} kind={kinds.join(' ')} entry={entry} label={entry.label} replaced={lost} />;
}

function Cell(props: { sheet: Sheet; index: number; kind: string; entry?: Entry; label?: string; replaced?: Entry }) {
  const { sheet, index, kind, entry } = props;
  const { label, replaced } =
    sheet.showsOnlyTerms && entry ? { label: String(entry.term), replaced: undefined } : props;
  const { run, em } = sheet.frame;
  const [width, height, term] = [sheet.width - 0.3 * em, sheet.height, entry?.term ?? null];
  const color = TERM_COLORS[((term ?? 1) + TERM_COLORS.length - 1) % TERM_COLORS.length];
  const epoch = `${run.document.epoch} ${term}`;
  const hasTwoLines = term !== null && !sheet.showsOnlyTerms && height >= Math.max(1.75 * em, 2.5 * TEXT_MIN);
  // An entry that was just overwritten takes the second line, or else the right half.
  const room = replaced && !hasTwoLines ? width / 2 : width;
  const [left, top] = hasTwoLines ? [0, height * 0.55] : [room, 0];
  const sized = (text: string, size: number) => clamp((room - 6) / textWidth(text, 1), 0.7 * em, size);
  const size = readable(sized(label ?? '', Math.min(1.15 * em, height * (hasTwoLines ? 0.46 : 0.8))));
  const [small, smaller] = [readable(Math.min(sized(epoch, 0.85 * em), height * 0.4)), readable(size * 0.9)];
  return (
    <g
      class={`c-cell ${kind}`}
      data-index={index}
      transform={`translate(${sheet.x(index)} 0)`}
      style={{ color: `var(--kind-${color})` }}
    >
      {entry && <title>{`${entry.label}${term === null ? '' : `, ${epoch}`}`}</title>}
      <rect class="c-halo" x={-3} y={-3} width={width + 6} height={height + 6} rx={0.35 * em} />
      <rect class="c-face" width={width} height={height} rx={0.25 * em} />
      {label && (
        <text class="c-label c-centred" x={room / 2} y={height * (hasTwoLines ? 0.33 : 0.5)} font-size={size}>
          {fitted(label, size, room - 4)}
        </text>
      )}
      {replaced && (
        <g class="c-lost" transform={`translate(${left} ${top})`}>
          <rect x={2} y={2} width={room - 4} height={height - top - 4} rx={0.2 * em} fill="var(--paper)" />
          <text class="c-label c-centred" x={room / 2} y={(height - top) / 2} font-size={smaller}>
            {fitted(replaced.label, smaller, room - 4)}
          </text>
        </g>
      )}
      {hasTwoLines && !replaced && (
        <text class="c-centred" x={width / 2} y={height * 0.74} font-size={small}>
          {kind === 'c-lost' ? 'gone' : textWidth(epoch, small) <= width ? epoch : term}
        </text>
      )}
    </g>
  );
}
