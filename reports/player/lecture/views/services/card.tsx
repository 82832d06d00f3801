// A service: its instances, its queue and its workers.

import { spaced } from '../../../src/words.js';
import { stateOf } from '../../cluster.tsx';
import { clamp } from '../../geometry.ts';
import { crossAt } from '../../links.tsx';
import { fitted, textWidth } from '../../text.ts';
import type { Box } from '../../view.ts';
import { type Attempt, isAbandoned } from './attempts.ts';
import { CHIP, Chip, Text } from './chip.tsx';
import type { Drawing } from './drawing.ts';
import { readings, roleOf, VACANT } from './gauges.ts';
import type { Occupancy, Service } from './graph.ts';
import { DETAIL_SIZE, GAUGE_HEIGHT, gaugeRows, INSTANCES_HEIGHT, NAME_SIZE } from './layout/sizes.ts';
import { at, sum } from './series.ts';
import { strayTint } from './walls.tsx';
import { amount } from './words.ts';

interface Props {
  drawing: Drawing;
  service: Service;
}

/** The inside of a card, in units, with the origin at its corner. */
interface Inside extends Props {
  width: number;
  y: number;
}

const PAD = 0.5;
/** The most workers that are drawn one by one. */
const WORKERS_MAX = 3;

export function Card({ drawing, service }: Props) {
  const { frame, layout } = drawing;
  const { run, time, step } = frame;
  const box = layout.cards.get(service) ?? layout.area;
  const [width, height] = [box.width / layout.unit, box.height / layout.unit];
  const [node = 0] = service.nodes;
  const isSingle = service.nodes.length === 1;
  const status = statusOf(drawing, service);
  const beside = width - 2 * PAD - textWidth(service.name, NAME_SIZE) - 0.4;
  const product = status ? '' : (service.product ?? '');
  const rows = gaugeRows(service, layout.isCompact);
  const inside = { drawing, service, width, y: 1.75 + (isSingle ? 0 : INSTANCES_HEIGHT) };
  const life = isSingle ? (run.life(node, time) ?? 'up') : 'up';
  const isActor = service.nodes.some((own) => step?.who.includes(own + 1));
  return (
    <g
      transform={`translate(${box.x} ${box.y}) scale(${layout.unit})`}
      data-service={service.name}
      data-part={service.name}
    >
      {isActor && <rect class="s-actor" x={-0.2} y={-0.2} width={width + 0.4} height={height + 0.4} rx={0.6} />}
      <g
        data-peer={isSingle ? node + 1 : undefined}
        data-state={isSingle ? nodeState(drawing, service, node) : undefined}
        class={`s-card s-${life}${status ? ' s-troubled' : ''}`}
      >
        <rect class="s-frame" width={width} height={height} rx={0.45} />
        <Text x={PAD} y={0.95} class="s-name" size={NAME_SIZE}>
          {fitted(service.name, NAME_SIZE, width - 2 * PAD)}
        </Text>
        {status && <Status text={fitted(status, 0.85, width - PAD)} width={width} room={beside} />}
        {product && textWidth(product, DETAIL_SIZE) < beside && (
          <Text x={width - PAD} y={0.95} class="s-tick s-end" size={DETAIL_SIZE}>
            {product}
          </Text>
        )}
        {service.hasQueue && <Load {...inside} />}
        <Gauges {...inside} y={height - 0.15 - rows * GAUGE_HEIGHT} rows={rows} />
        {service.isEntry && !layout.isCompact && <Users {...inside} />}
      </g>
      {!isSingle && <Instances {...inside} y={1.7} />}
    </g>
  );
}

/** All that a card tells of one instance, for its accessible name. */
function nodeState({ frame, series }: Drawing, service: Service, node: number): string {
  const { run, time } = frame;
  const own = series.occupancy(node, frame);
  const isLeader = run.status(node, time)?.rank === 2;
  const role = isLeader ? 'leader' : service.workers > 0 && roleOf(series, node, frame);
  const busy = own && service.workers > 0 && `${amount(own.busy)} of ${amount(service.workers)} workers busy`;
  const parts = [role, service.hasQueue && own && `queue ${amount(own.queued)}`, service.hasQueue && busy];
  return stateOf(run, node, time, parts.filter(Boolean).join('\n'));
}

/** Beside the name if there is room, and else on the card's upper border. */
function Status({ text, width, room }: { text: string; width: number; room: number }) {
  const own = textWidth(text, 0.85);
  const [x, y] = own <= room ? [width - PAD, 0.95] : [width - PAD / 2, -0.15];
  return (
    <>
      {own > room && (
        <rect class="s-badge" x={x - own - PAD / 2} y={y - 0.5} width={own + PAD} height={1.05} rx={0.3} />
      )}
      <Text x={x} y={y} class="s-status s-end">
        {text}
      </Text>
    </>
  );
}

/** The faults of a service in a word or two. */
function statusOf({ frame: { run, time } }: Drawing, { nodes }: Service): string {
  const states = nodes.flatMap((node) => {
    const life = run.life(node, time) ?? 'up';
    if (life !== 'up') return life === 'down' ? 'crashed' : life;
    return run.troubles(node, time).map(({ fault }) => spaced(fault).toLowerCase())[0] ?? [];
  });
  const [first = ''] = states;
  return first && nodes.length > 1 ? `${states.filter((state) => state === first).length} ${first}` : first;
}

/** A labelled bar for each pool, lock, subscription and job, and one for the pods. */
function Gauges({ drawing: { frame, series }, service, width, y, rows }: Inside & { rows: number }) {
  const [room, size] = [width - 2 * PAD, DETAIL_SIZE];
  return (
    <>
      {readings(series, service, frame, rows).map(({ label, text, share, alarm }, index) => {
        const box = { x: PAD, y: y + index * GAUGE_HEIGHT, width: room, height: GAUGE_HEIGHT - 0.2 };
        // The details after a comma give way to the label.
        const isTight = textWidth(`${label}  ${text}`, size) > room - 0.4;
        const shown = (isTight && text.split(', ')[0]) || text;
        return (
          <g key={label} data-gauge={label} class={`s-gauge s-alarm-${alarm}`}>
            <Bar box={box} share={share} kind="s-level" />
            <Text x={PAD + 0.2} y={box.y + box.height / 2} size={size}>
              {fitted(label, size, room - 0.7 - textWidth(shown, size))}
            </Text>
            <Text x={width - PAD - 0.2} y={box.y + box.height / 2} size={size} class="s-end s-reading">
              {shown}
            </Text>
          </g>
        );
      })}
    </>
  );
}

/** A cell for each instance, filled as far as its workers are busy. */
function Instances({ drawing, service, width, y }: Inside) {
  const { frame, series } = drawing;
  const { run, time } = frame;
  const [room, height, count] = [width - 2 * PAD, INSTANCES_HEIGHT - 0.25, service.nodes.length];
  const rows = Math.max(1, Math.floor(Math.sqrt((count * height) / room)));
  const columns = Math.ceil(count / rows);
  const cell = { width: Math.min(room / columns, 3), height: height / rows };
  const gap = Math.min(cell.width, cell.height) * 0.14;
  return (
    <>
      {service.nodes.map((node, index) => {
        const own = series.occupancy(node, frame);
        const life = run.life(node, time) ?? 'up';
        const [x, top] = [PAD + (index % columns) * cell.width, y + Math.floor(index / columns) * cell.height];
        const box = { x, y: top, width: cell.width - gap, height: cell.height - gap };
        const isLeader = run.status(node, time)?.rank === 2;
        const filled = box.height * (isLeader ? 1 : (own?.busy ?? 0) / (service.workers || 1));
        const state = life !== 'up' ? life : run.troubles(node, time).length > 0 ? 'troubled' : 'up';
        const role = service.workers > 0 && life === 'up' ? (roleOf(series, node, frame) ?? '') : '';
        const isOff = role ? VACANT.includes(role) : service.hasQueue && !own && life === 'up';
        const label = isLeader && box.width > 2.5 ? 'leader' : String(index);
        const middle = { x: x + box.width / 2, y: top + box.height / 2 };
        return (
          <g
            key={node}
            data-peer={node + 1}
            data-state={nodeState(drawing, service, node)}
            data-role={role || undefined}
            class={`s-instance s-${state}${isOff ? ' s-off' : ''}`}
          >
            <rect {...box} class="s-frame" stroke-width={gap / 2} style={{ fill: strayTint(drawing, service, node) }} />
            <rect {...box} y={top + box.height - filled} height={filled} class={own?.queued ? 's-full' : 's-part'} />
            {life === 'down' ? (
              <path class="s-cross" d={crossAt(middle.x, middle.y, Math.min(box.width, box.height) * 0.3)} />
            ) : (
              rows === 1 &&
              box.width > textWidth(String(count - 1), DETAIL_SIZE) + 0.25 && (
                <Text {...middle} class="s-middle" size={DETAIL_SIZE}>
                  {label}
                </Text>
              )
            )}
          </g>
        );
      })}
    </>
  );
}

/** The queue on the left, and the workers on the right. */
function Load(props: Inside) {
  const { drawing, service, width, y } = props;
  const { frame, series, layout, attempts } = drawing;
  const running = service.nodes.flatMap((node) => series.occupancy(node, frame) ?? []);
  if (running.length === 0) return null;
  const total = { busy: sum(running.map(({ busy }) => busy)), queued: sum(running.map(({ queued }) => queued)) };
  const workers = service.workers * running.length;
  const hasChips = attempts && frame.event >= 0 && !layout.isCompact && service.nodes.length === 1;
  const isEach = hasChips && workers <= WORKERS_MAX;
  const right = workers === 0 ? 0 : isEach ? workers * (CHIP + 0.1) : width * 0.36;
  const height = layout.isCompact ? 0.35 : CHIP;
  const queue = { x: PAD, y, width: width - 2 * PAD - right - (right ? 0.4 : 0), height };
  const pool = { x: width - PAD - right, y, width: right, height };
  // A queue without a limit approaches the end of its bar, and never reaches it.
  const limit = (service.queueCapacity ?? 0) * running.length || total.queued + Math.max(4 * workers, 10);
  const held = hasChips && workers > 0 ? attempts.heldAt(service.nodes[0] ?? 0, frame.event) : null;
  return (
    <>
      <Bar box={queue} share={held ? 0 : total.queued / limit} kind="s-queued" />
      {held && <QueueChips drawing={drawing} box={queue} queued={held.queued} count={total.queued} />}
      {!isEach && workers > 0 && <Bar box={pool} share={total.busy / workers} kind="s-busy" />}
      {isEach &&
        Array.from({ length: workers }, (_, index) => (
          <g key={index} transform={`translate(${pool.x + index * (CHIP + 0.1) + CHIP / 2} ${y + CHIP / 2})`}>
            <circle class="s-worker" r={CHIP * 0.58} />
            {held?.running[index] && <HeldChip attempt={held.running[index]} time={frame.time} />}
          </g>
        ))}
      {!layout.isCompact && <Counts {...props} total={total} workers={workers} />}
    </>
  );
}

function Counts({ drawing, service, width, y, total, workers }: Inside & { total: Occupancy; workers: number }) {
  const rejected = drawing.isSparse ? 0 : at(drawing.series.services.get(service)?.rejected ?? [], drawing.bin);
  const busy = workers === 1 ? (total.busy ? 'busy' : 'idle') : `${amount(total.busy)}/${amount(workers)} busy`;
  const right = workers > 0 ? busy : '';
  const left = `queue ${amount(total.queued)}`;
  const size = clamp((width - 2 * PAD - 0.4) / textWidth(left + right, 1), DETAIL_SIZE, 0.85);
  const shed = `, rejects ${amount(rejected)}/s`;
  const hasRoom = rejected > 0 && textWidth(left + shed + right, 0.8) < width - 2 * PAD;
  return (
    <g>
      <Text x={PAD} y={y + CHIP + 0.7} size={hasRoom ? 0.8 : size}>
        {left}
        {hasRoom && <tspan class="s-bad">{shed}</tspan>}
      </Text>
      <Text x={width - PAD} y={y + CHIP + 0.7} size={hasRoom ? 0.8 : size} class="s-end">
        {right}
      </Text>
    </g>
  );
}

/** A bar that fills from the right for a queue, whose head is at the workers, and else from the left. */
function Bar({ box, share, kind }: { box: Box; share: number; kind: string }) {
  const width = share > 0 ? Math.max(Math.min(share, 1) * box.width, 0.1) : 0;
  return (
    <>
      <rect {...box} class="s-track" />
      <rect {...box} x={kind === 's-queued' ? box.x + box.width - width : box.x} width={width} class={kind} />
    </>
  );
}

function QueueChips(props: { drawing: Drawing; box: Box; queued: Attempt[]; count: number }) {
  const { drawing, box, queued, count } = props;
  const slots = Math.floor(box.width / CHIP);
  const shown = queued.slice(0, count > slots ? slots - 2 : slots);
  return (
    <>
      {shown.map((attempt, index) => (
        <g key={index} transform={`translate(${box.x + box.width - (index + 0.5) * CHIP} ${box.y + CHIP / 2})`}>
          <HeldChip attempt={attempt} time={drawing.frame.time} />
        </g>
      ))}
      {count > shown.length && (
        <Text x={box.x + 0.2} y={box.y + CHIP / 2} class="s-name">
          +{amount(count - shown.length)}
        </Text>
      )}
    </>
  );
}

function HeldChip({ attempt, time }: { attempt: Attempt; time: number }) {
  return (
    <Chip
      request={attempt.request}
      kind={isAbandoned(attempt, time) ? 'abandoned' : attempt.number > 1 ? 'retry' : 'first'}
    />
  );
}

/** The users' rate and, in a short run, their latest requests. */
function Users({ drawing: { frame, series, attempts, isSparse, bin }, width, y }: Inside) {
  const { run, time } = frame;
  const offered = at(series.offered, bin);
  const rate = offered >= 0 ? `send ${amount(offered)}/s` : '';
  if (!attempts) {
    return (
      <Text x={PAD} y={y + 0.6}>
        {rate}
      </Text>
    );
  }
  const begun = run.operations.filter(({ from }) => from <= time);
  const count = (end: string) =>
    begun.filter((own) => own.left <= time && (own.end === 'ok') === (end === 'ok')).length;
  const line = isSparse || !rate ? `${count('ok')} ok, ${count('failed')} failed` : rate;
  return (
    <>
      {begun.slice(-Math.floor((width - 2 * PAD) / CHIP)).map(({ place, left, end }, index) => (
        <g key={place} transform={`translate(${PAD + (index + 0.5) * CHIP} ${y + CHIP / 2})`}>
          <Chip request={place} kind={left > time ? 'waiting' : end === 'ok' ? 'ok' : 'error'} />
        </g>
      ))}
      <Text x={PAD} y={y + CHIP + 0.7}>
        {line}
      </Text>
    </>
  );
}
