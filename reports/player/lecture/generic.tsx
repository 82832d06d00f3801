// The picture of a model that has no view: the cluster, with the main state of each node.

import { Cluster, roleOf } from './cluster.tsx';
import { RING_MAX } from './places.ts';
import type { Run } from './run.ts';
import type { Frame, Scene } from './view.ts';

/** The most lines of state below a node. */
const LINES_MAX = 2;
const TINTS = ['var(--plain)', 'var(--rise)', 'var(--good)', 'var(--future)'];

type Field = [name: string, item: string, value: string, event: number];

const keyOf = ([name, item]: Field) => `${name} ${item}`;

/** Ranks the fields: a violation's objects, the model's headlines, then those that differ and changed last. */
function mainFields({ run, isRevealed }: Frame, states: Field[][]): string[] {
  const accused = isRevealed ? run.document.checks.flatMap(({ objects }) => objects) : [];
  const ranked = [...Map.groupBy(states.flat(), keyOf)].map(([key, fields]) => {
    const [name = '', item = ''] = fields[0] ?? [];
    const differs = new Set(fields.map(([, , value]) => value)).size > 1;
    const isShort = fields.every(([, , value]) => value.length <= 16);
    const weights = [accused.includes(item), run.headlines.has(name), isShort, item === '' || differs];
    const rank = weights.reduce((sum, holds) => 2 * sum + Number(holds), 0);
    return { key, rank, changed: item === '' ? 0 : Math.max(...fields.map(([, , , event]) => event)) };
  });
  return ranked.sort((a, b) => b.rank - a.rank || b.changed - a.changed).map(({ key }) => key);
}

function picture(frame: Frame) {
  const { run, time, event, box, em } = frame;
  const states = Array.from({ length: run.nodes }, (_, node) => (event < 0 ? [] : run.shown(node, event)));
  const main = mainFields(frame, states);
  const fieldsOf = (node: number) => {
    const own = new Map(states[node]?.map((field) => [keyOf(field), field]));
    const isSaid = (key: string) => key === 'role ' || key === `${run.document.epoch} `;
    return main.flatMap((key) => (own.has(key) && !isSaid(key) ? [own.get(key) as Field] : []));
  };
  if (run.nodes > RING_MAX) {
    // Many nodes have no room for words. Their colours show which ones agree.
    const values = states.map((own) => own.find((field) => keyOf(field) === main[0])?.[2]);
    const groups = [...Map.groupBy(values, (value) => value).keys()].sort();
    const look = (node: number) => (run.status(node, time) ? {} : { fill: TINTS[groups.indexOf(values[node])] });
    return <Cluster frame={frame} box={box} look={look} />;
  }
  const look = (node: number) => {
    const lines = fieldsOf(node).map(([name, item, value]) => `${[name, item].join(' ').trim()}: ${value}`);
    return { note: [roleOf(run, node, time), ...lines].filter(Boolean).slice(0, LINES_MAX).join('\n') };
  };
  return <Cluster frame={frame} box={{ ...box, height: box.height - em * (LINES_MAX - 1) }} look={look} />;
}

export const generic = (run: Run): Scene => ({ picture, steps: [], followsMessages: run.document.is_external });
