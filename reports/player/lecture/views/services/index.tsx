// The view of services: the call graph with its traffic, queues and breakers, and charts of the run so far.

import './services.css';
import { Facts } from '../../facts.ts';
import type { LecturePage } from '../../page.tsx';
import type { Run, Step } from '../../run.ts';
import type { Frame, Scene, View } from '../../view.ts';
import { Attempts } from './attempts.ts';
import { loadSteps } from './captions/load-steps.ts';
import { policySteps } from './captions/policy-steps.ts';
import { requestSteps, witnessSteps } from './captions/request-steps.ts';
import { Card } from './card.tsx';
import { Charts, chartsOf } from './charts.tsx';
import { Edges } from './edges.tsx';
import { editorOf } from './editor.tsx';
import { Flights } from './flights.tsx';
import { Graph } from './graph.ts';
import { layoutsOf } from './layout/index.ts';
import { Outline } from './outline.ts';
import { removedBy } from './overrides.ts';
import { Series, sum } from './series.ts';
import { settingsOf } from './settings.ts';
import { Timeline } from './timeline.tsx';
import { sidesAt, Walls } from './walls.tsx';

/** In a run with at most this many requests, the view follows each one, and shows no rates. */
const SPARSE_MAX = 12;
/** The most services whose cards have room for single requests. */
const CHIPS_SERVICES_MAX = 4;
/** The most services that stay readable beside the story. */
const NARROW_SERVICES_MAX = 6;
/** The kinds of the run's own steps that the view's captions do not cover. */
const KEPT = ['fault', 'heal', 'leader', 'role'];
/** A mark of this rank is an action of the platform, such as a rollout. */
const ACTION_RANK = 2;
const VERDICTS = ['violation', 'end'];

function scene(run: Run, page: LecturePage): Scene | null {
  if (!Facts.exist(run, 'instance')) return null;
  const outline = Outline.of(run, page.edits);
  const removed = page.edits.map((edit) => removedBy(outline?.overrideOf(edit)));
  const graph = new Graph(run, removed);
  const series = new Series(run, graph);
  const attempts = graph.services.length <= CHIPS_SERVICES_MAX ? Attempts.of(run) : null;
  const isSparse = attempts !== null && sum(run.document.traffic.offered) <= SPARSE_MAX;
  const charts = chartsOf(series);
  const { sizeIn, layoutOf } = layoutsOf(series, attempts !== null);
  const picture = (frame: Frame) => {
    const layout = layoutOf(frame.box, frame.em);
    const drawing = { frame, layout, series, attempts, isSparse, sides: sidesAt(frame), bin: series.binAt(frame.time) };
    return (
      <g class="s-view">
        <Walls drawing={drawing} />
        <Edges drawing={drawing} />
        {graph.services.map((service) => (
          <Card key={service.name} drawing={drawing} service={service} />
        ))}
        {attempts && <Flights drawing={drawing} />}
        {isSparse ? <Timeline drawing={drawing} /> : <Charts drawing={drawing} charts={charts} />}
      </g>
    );
  };
  const steps = [
    ...(attempts ? requestSteps(run, graph, attempts, isSparse) : []),
    ...(isSparse ? [] : witnessSteps(run)),
    ...policySteps(series),
    ...(isSparse ? [] : loadSteps(series)),
  ];
  const told = new Set(steps.map(({ at }) => at));
  const isKept = ({ kind, at, rank }: Step) =>
    (KEPT.includes(kind) || (kind === 'mark' && (!attempts || rank >= ACTION_RANK) && !told.has(at))) &&
    // A lost message has a caption of its own.
    !(isSparse && run.document.faults.some((fault) => fault.fault === 'Drop' && fault.at === at));
  const own = run.document.steps.filter(({ kind }) => !VERDICTS.includes(kind));
  const replaces = ['operation', ...own.map(({ kind }) => kind)];
  const coversWholeRun = run.document.traffic.window !== null;
  return {
    picture,
    sizeIn,
    coversWholeRun,
    needsWidth: graph.services.length > NARROW_SERVICES_MAX,
    entrance: graph.services.find(({ isEntry }) => isEntry)?.nodes[0],
    steps: [...own.filter(isKept), ...steps],
    replaces,
    operationName: ({ place }) => `request ${place}`,
    settings: settingsOf(run, graph),
    editor: outline && editorOf(page, graph, outline),
  };
}

export const services: View = { name: 'services', scene };
