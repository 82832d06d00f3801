// The rows below a card's queue: pools, locks, subscriptions, periodic jobs and pods, at any moment of a run.

import type { Frame } from '../../view.ts';
import type { Gauge, Service } from './graph.ts';
import { peak, type Series, sum } from './series.ts';
import { amount, span } from './words.ts';

/** The state of a gauge. */
export interface Reading {
  label: string;
  text: string;
  /** The filled part of the bar, from 0 to 1. */
  share: number;
  /** 0 if all is well, 1 if something waits, and 2 for a deadlock. */
  alarm: 0 | 1 | 2;
}

/** A resource at all instances of a service. */
export interface Use {
  held: number;
  size: number;
  waiting: number;
  isDeadlocked: boolean;
}

type Moment = Pick<Frame, 'time' | 'event'>;

/** The lag at which a subscription's bar is half full. A lag has no limit, so the bar never fills. */
const LAG_HALF = 200;
/** A lag of fewer messages than this is the normal work in progress. */
export const LAG_MIN = 50;

/** The nodes that run a process. Outside the recorded part, no node has facts. */
const running = (series: Series, nodes: number[], moment: Moment) =>
  moment.event < 0 ? [] : nodes.filter((node) => series.occupancy(node, moment));

/** In the recorded part, the state at the moment. Elsewhere, and for a shared resource, the peaks of the last bin. */
export function useOf(series: Series, { nodes }: Service, name: string, { time, event }: Moment): Use {
  const shown = running(series, nodes, { time, event }).flatMap((node) => series.graph.resources.at(node, event));
  const all = shown.filter((own) => own.name === name);
  const isExact = all.some(({ used }) => used);
  const measured = (what: string) => Math.round(series.total(`${what} ${name}`, nodes, series.binAt(time)));
  const held = isExact ? sum(all.map(({ used }) => used?.[0] ?? 0)) : measured('held');
  const waiting = isExact ? sum(all.map(({ used }) => used?.[1] ?? 0)) : measured('waiting');
  const size = isExact ? sum(all.map((own) => own.size ?? 0)) : (all[0]?.size ?? measured('size'));
  const isDeadlocked = nodes.some((node) => series.mean(`deadlocked ${name}`, node, series.binAt(time)) > 0);
  return { held, size, waiting, isDeadlocked: isDeadlocked && waiting > 0 };
}

function resource(series: Series, service: Service, { kind, name }: Gauge, moment: Moment): Reading {
  const { held, size, waiting, isDeadlocked } = useOf(series, service, name, moment);
  const lock = held === 0 ? 'free' : `${amount(held)} held`;
  const state = isDeadlocked ? 'deadlock' : kind === 'pool' ? `${amount(held)}/${amount(size)}` : lock;
  return {
    label: `${kind} ${name}`,
    text: waiting > 0 ? `${state}, ${amount(waiting)} wait` : state,
    share: kind === 'pool' ? held / (size || 1) : Math.min(held, 1),
    alarm: isDeadlocked ? 2 : waiting > 0 ? 1 : 0,
  };
}

function subscription(series: Series, service: Service, { name }: Gauge, { time, event }: Moment): Reading {
  const lag = Math.round(series.lag(service, name, series.binAt(time)));
  const [text, share] = lag >= 0 ? [`lag ${amount(lag)}`, lag / (lag + LAG_HALF)] : ['lag –', 0];
  const shown = event < 0 ? [] : service.nodes.flatMap((node) => series.graph.subscriptions.at(node, event));
  const dead = peak(shown.map((own) => (own.name === name ? own.dead_letters : 0)));
  return { label: name, text: dead > 0 ? `${text}, ${amount(dead)} dead` : text, share, alarm: lag >= LAG_MIN ? 1 : 0 };
}

function job(series: Series, service: Service, { name, every = 0 }: Gauge, { time, event }: Moment): Reading {
  const nodes = running(series, service.nodes, { time, event });
  const runs = nodes.some((node) =>
    series.graph.jobs.at(node, event).some((own) => own.name === name && own.is_running),
  );
  return { label: `job ${name}`, text: runs ? 'running' : `every ${span(every)}`, share: runs ? 1 : 0, alarm: 0 };
}

/** The roles of a node that runs no pod. */
export const VACANT = ['empty', 'idle'];

/** A pod's role, such as `serving` or `starting`. Only the recorded part has the platform's view of its readiness. */
export function roleOf({ run, graph }: Series, node: number, { time, event }: Moment): string | undefined {
  const role = run.status(node, time)?.role;
  if (role && VACANT.includes(role)) return role;
  if (run.life(node, time) === 'down') return 'down';
  const isReady = event < 0 ? null : (graph.instances.at(node, event)[0]?.is_ready ?? null);
  if (isReady === null || (role && role !== 'serving')) return role;
  return isReady ? 'serving' : 'unready';
}

/** Counts the ready pods, and those with the most common other role. */
function pods(series: Series, { nodes }: Service, _: Gauge, moment: Moment): Reading {
  const all = nodes.map((node) => roleOf(series, node, moment));
  if (all.every((role) => !role || role === 'down') && all.includes(undefined))
    return { label: 'pods', text: '–', share: 0, alarm: 0 };
  const roles = all.filter((role) => role && !VACANT.includes(role));
  const serving = roles.filter((role) => role === 'serving').length;
  const others = [...Map.groupBy(roles, (role) => role)].filter(([role]) => role !== 'serving');
  const [role, { length } = []] = others.toSorted((a, b) => b[1].length - a[1].length)[0] ?? [];
  const ready = `${serving}/${roles.length} ready`;
  const text = role ? `${ready}, ${length} ${role}` : ready;
  return { label: 'pods', text, share: serving / (roles.length || 1), alarm: role ? 1 : 0 };
}

const READERS = { pool: resource, lock: resource, subscription, job, pods };

/** The readings that fit into `rows`: the most alarming ones, in their usual order. */
export function readings(series: Series, service: Service, moment: Moment, rows: number): Reading[] {
  const all = service.gauges.map((gauge) => READERS[gauge.kind](series, service, gauge, moment));
  const worst = all.toSorted((a, b) => b.alarm - a.alarm).slice(0, rows);
  return all.filter((reading) => worst.includes(reading));
}
