// The call graph, from the facts of `models/src/interface/facts/service.rs`.

import type {
  Dependency,
  HeldResource,
  Instance,
  Occupancy,
  PeriodicJob,
  TopicSubscription as Subscription,
} from '../../../generated/facts.ts';
import { Facts } from '../../facts.ts';
import type { Run } from '../../run.ts';

export type {
  Breaker,
  Dependency,
  HeldResource,
  Instance,
  Occupancy,
  PeriodicJob,
  TopicSubscription as Subscription,
} from '../../../generated/facts.ts';

/** A row on a service's card. */
export interface Gauge {
  kind: 'pool' | 'lock' | 'subscription' | 'job' | 'pods';
  name: string;
  /** A job's interval. */
  every?: number;
}

export interface Service {
  name: string;
  product: string | null;
  nodes: number[];
  gauges: Gauge[];
  /** The workers of one instance; 0 if the service has none. */
  workers: number;
  queueCapacity: number | null;
  hasQueue: boolean;
  /** Whether the clients send their requests to it. */
  isEntry: boolean;
  /** The length of the longest chain of calls that leads to it. */
  layer: number;
}

export interface Edge {
  from: Service;
  to: Service;
  /** The calls that the edge stands for, as they are at first. */
  calls: Dependency[];
  /** The nodes that make the calls: those of `from`, or the consumers of a broker. */
  callers: number[];
  /** The subscriptions whose messages take this edge. */
  subscriptions: string[];
}

export class Graph {
  readonly services: Service[];
  readonly edges: Edge[] = [];
  readonly instances: Facts<Instance>;
  readonly occupancy: Facts<Occupancy>;
  readonly dependencies: Facts<Dependency>;
  readonly resources: Facts<HeldResource>;
  readonly subscriptions: Facts<Subscription>;
  readonly jobs: Facts<PeriodicJob>;
  private readonly byNode: Service[] = [];

  /** The graph leaves out the services in `removed`, unless something calls them. */
  constructor(run: Run, removed: (string | undefined)[]) {
    this.instances = Facts.of(run, 'instance');
    this.occupancy = Facts.of(run, 'occupancy');
    this.dependencies = Facts.of(run, 'dependency');
    this.resources = Facts.of(run, 'held resource');
    this.subscriptions = Facts.of(run, 'subscription');
    this.jobs = Facts.of(run, 'periodic job');
    const first = new Map(this.instances.changes().map(({ node, before, now }) => [node, now ?? before]));
    const byName = new Map<string, Service>();
    for (let node = 0; node < run.nodes; node += 1) {
      // A node that is down throughout the recorded part shows no facts.
      const name = first.get(node)?.service ?? run.document.traffic.groups[node] ?? '';
      const empty = { name, nodes: [], workers: 0, queueCapacity: null, hasQueue: false, isEntry: false, layer: 0 };
      const service: Service = byName.get(name) ?? { ...empty, product: null, gauges: [] };
      byName.set(name, service);
      service.nodes.push(node);
      service.product ??= first.get(node)?.product ?? null;
      service.workers ||= first.get(node)?.workers ?? 0;
      service.queueCapacity ??= first.get(node)?.queue_capacity ?? null;
      service.hasQueue ||= this.occupancy.at(node, run.events.count).length > 0;
      this.byNode.push(service);
    }
    this.readEdges(byName);
    this.readGauges(run, byName);
    const isGone = (own: Service) => removed.includes(own.name) && this.into(own).length + this.outOf(own).length === 0;
    this.services = [...byName.values()].filter((service) => !isGone(service));
    for (const service of this.services) {
      const calls = this.outOf(service).some((edge) => edge.subscriptions.length === 0);
      service.isEntry = !service.hasQueue && this.into(service).length === 0 && calls;
    }
    this.assignLayers();
  }

  of(node: number): Service | undefined {
    return this.byNode[node];
  }

  into(service: Service): Edge[] {
    return this.edges.filter(({ to }) => to === service);
  }

  outOf(service: Service): Edge[] {
    return this.edges.filter(({ from }) => from === service);
  }

  /** The edge on which a node calls a service. */
  edge(node: number, to: string): Edge | undefined {
    return this.edges.find((edge) => edge.callers.includes(node) && edge.to.name === to);
  }

  private readEdges(byName: Map<string, Service>) {
    const seen = new Set<string>();
    for (const { node, key, now } of this.dependencies.changes()) {
      const [caller, to] = [this.of(node), now && byName.get(now.to)];
      if (!now || !caller || !to || seen.has(`${key} ${caller.name}`)) continue;
      seen.add(`${key} ${caller.name}`);
      const edge = this.connect(byName.get(now.from ?? caller.name) ?? caller, to);
      edge.calls.push(now);
      edge.callers = [...new Set([...edge.callers, ...caller.nodes])];
    }
  }

  /** Finds or adds an edge. */
  private connect(from: Service, to: Service): Edge {
    const known = this.edges.find((edge) => edge.from === from && edge.to === to);
    const edge = known ?? { from, to, calls: [], callers: [], subscriptions: [] };
    if (!known) this.edges.push(edge);
    return edge;
  }

  /** A subscription also makes an edge, even if none of its consumers runs in the recorded part. */
  private readGauges(run: Run, byName: Map<string, Service>) {
    const add = (node: number, gauge: Gauge) => {
      const gauges = this.of(node)?.gauges ?? [];
      const isNew = !gauges.some(({ kind, name }) => kind === gauge.kind && name === gauge.name);
      if (isNew) gauges.push(gauge);
      return isNew;
    };
    for (let node = 0; node < run.nodes; node += 1) {
      const isPod = this.instances.at(node, run.events.count).some(({ is_ready }) => is_ready !== null);
      if (isPod || (this.of(node)?.workers && run.status(node, run.ended))) add(node, { kind: 'pods', name: 'pods' });
    }
    for (const { node, now } of this.resources.changes()) {
      if (now) add(node, { kind: now.size === null ? 'lock' : 'pool', name: now.name });
    }
    for (const { node, now } of this.jobs.changes()) {
      if (now) add(node, { kind: 'job', name: now.name, every: now.every });
    }
    for (const { node, now } of this.subscriptions.changes()) {
      const [from, to] = [this.of(node), now && byName.get(now.to)];
      if (!now || !from || !to || !add(node, { kind: 'subscription', name: now.name })) continue;
      this.connect(from, to).subscriptions.push(now.name);
    }
  }

  /** Calls that close a cycle do not count. */
  private assignLayers() {
    const order: Service[] = [];
    const seen = new Set<Service>();
    const visit = (service: Service) => {
      if (seen.has(service)) return;
      seen.add(service);
      for (const { to } of this.outOf(service)) visit(to);
      order.unshift(service);
    };
    this.services.forEach(visit);
    order.forEach((service, index) => {
      const callers = this.into(service).filter(({ from }) => order.indexOf(from) < index);
      service.layer = Math.max(0, ...callers.map(({ from }) => from.layer + 1));
    });
  }
}

/** The longest time for which a caller waits for an attempt; Infinity if one has no timeout. */
export const timeoutOf = (edges: Edge[]) =>
  Math.max(0, ...edges.flatMap(({ calls }) => calls.map(({ timeout }) => timeout?.[0] ?? Infinity))) || Infinity;

export const hasBreaker = ({ calls }: Edge) => calls.some(({ breaker }) => breaker);
export const isHedged = ({ calls }: Edge) => calls.some(({ is_hedged }) => is_hedged);
export const retries = ({ calls }: Edge) => calls.some((own) => own.retries_by_policy || (own.attempts?.[0] ?? 1) > 1);
/** Whether a call can make several attempts. */
export const repeats = (edge: Edge) => retries(edge) || isHedged(edge);

export const peersOf = ({ nodes }: Service) => nodes.map((node) => node + 1);
