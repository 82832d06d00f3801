// The facts of logs and queues (`models/src/interface/facts/log.rs`), gathered by partition.

import type {
  PartitionLeader as Leader,
  ConsumerOffset as Offset,
  PartitionReplica as Replica,
} from '../../../generated/facts.ts';
import { Facts } from '../../facts.ts';
import type { Run } from '../../run.ts';

export type {
  ConsumerOffset as Offset,
  HeldTasks as Tasks,
  PartitionLeader as Leader,
  PartitionReplica as Replica,
} from '../../../generated/facts.ts';

export type AtNode<T> = T & { node: number };

/** One partition at one moment. */
export interface Partition {
  number: number;
  leader: Leader | undefined;
  replicas: AtNode<Replica>[];
  offsets: AtNode<Offset>[];
}

/** The facts of one kind at all nodes after an event. */
export function everywhere<T>(run: Run, facts: Facts<T>, event: number): AtNode<T>[] {
  return Array.from({ length: run.nodes }, (_, node) =>
    facts.at(node, event).map((fact) => ({ ...fact, node })),
  ).flat();
}

export class Partitions {
  readonly run: Run;
  readonly replicas: Facts<Replica>;
  readonly leaders: Facts<Leader>;
  readonly offsets: Facts<Offset>;

  constructor(run: Run) {
    this.run = run;
    this.replicas = Facts.of(run, 'partition replica');
    this.leaders = Facts.of(run, 'partition leader');
    this.offsets = Facts.of(run, 'consumer offset');
  }

  at(event: number): Partition[] {
    const leaders = everywhere(this.run, this.leaders, event);
    const offsets = everywhere(this.run, this.offsets, event);
    const replicas = Map.groupBy(everywhere(this.run, this.replicas, event), ({ partition }) => partition);
    const all = [...replicas].map(([number, own]) => ({
      number,
      leader: leaders.find(({ partition }) => partition === number),
      replicas: own,
      offsets: offsets.filter(({ partition }) => partition === number),
    }));
    return all.sort((a, b) => a.number - b.number);
  }
}
