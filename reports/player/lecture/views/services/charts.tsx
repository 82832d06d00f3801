// Charts of load, goodput, latency, queues and workers. They end at the time shown, so they give nothing away.

import { roundStep } from '../../../src/time.js';
import type { Fault } from '../../run.ts';
import { fitted, readable, textWidth } from '../../text.ts';
import type { Box, Frame } from '../../view.ts';
import type { Drawing } from './drawing.ts';
import { useOf } from './gauges.ts';
import type { Gauge, Service } from './graph.ts';
import { at, peak, type Series, sum, type Values } from './series.ts';
import { amount, percent, span } from './words.ts';

interface Line {
  label: string;
  values: Values;
  color: string;
  isFilled?: boolean;
  /** The value at a recorded moment, which the legend prefers to that of the last bin. */
  now?(frame: Frame): number;
}

export interface Chart {
  title: string;
  lines: Line[];
  format(value: number): string;
  /** The lowest top of the axis. */
  min: number;
}

const COLORS = ['var(--kind-2)', 'var(--kind-6)', 'var(--kind-7)'];

/** The lag, or the waiting requests, of the gauges with the highest peaks. A gauge that stays at 0 has no line. */
function gaugeLines(series: Series, kinds: Gauge['kind'][]): Line[] {
  const value = (service: Service, { kind, name }: Gauge, bin: number) =>
    kind === 'subscription'
      ? series.lag(service, name, bin)
      : useOf(series, service, name, { time: series.endOf(bin), event: -1 }).waiting;
  const all = series.graph.services.flatMap((service) =>
    service.gauges
      .filter(({ kind }) => kinds.includes(kind))
      .map((gauge) => ({
        label: `${service.name}/${gauge.name}`,
        values: series.each((bin) => value(service, gauge, bin)),
      })),
  );
  const highest = all.filter(({ values }) => peak(values) > 0).sort((a, b) => peak(b.values) - peak(a.values));
  return highest.slice(0, COLORS.length).map((line, index) => ({ ...line, color: COLORS[index] ?? '' }));
}

/** The charts of a run, the most important first. */
export function chartsOf(series: Series): Chart[] {
  const { offered, succeeded, degraded, p50, p99 } = series;
  // A service that waits for another looks busy too, so the later layer wins among the saturated ones.
  const pressure = ([{ layer }, { busy, queued }]: (typeof services)[number]) =>
    peak(busy) >= 0.95 && peak(queued) > 0 ? 1 + layer : peak(busy);
  const services = [...series.services];
  const ranked = services.toSorted((a, b) => pressure(b) - pressure(a)).slice(0, COLORS.length);
  const of = (field: 'queued' | 'busy') =>
    ranked.map(([service, own], index) => ({
      label: service.name,
      values: own[field],
      color: COLORS[index] ?? '',
      now: field === 'queued' ? (frame: Frame) => series.queued(service, frame) : undefined,
    }));
  const load: Line[] = [
    { label: 'offered', values: offered, color: 'var(--lead)' },
    { label: 'goodput', values: succeeded, color: 'var(--good)', isFilled: true },
  ];
  const [service, own] = ranked[0] ?? [];
  const gap = series.each((bin) => Math.abs(at(own?.arrivals ?? [], bin) - at(offered, bin)));
  if (service && own && sum(gap) > 0.03 * sum(offered)) {
    load.push({ label: `to ${service.name}`, values: own.arrivals, color: 'var(--late)' });
  } else if (peak(degraded) > 0) load.push({ label: 'degraded', values: degraded, color: 'var(--late)' });
  const latency = [
    { label: 'p50', values: p50, color: 'var(--lead)' },
    { label: 'p99', values: p99, color: 'var(--kind-4)' },
  ];
  const charts: Chart[] = [
    { title: 'Requests per second', lines: load, format: amount, min: 1e-9 },
    { title: 'Latency of successes', lines: latency, format: span, min: 1e3 },
    { title: 'Lag of subscriptions', lines: gaugeLines(series, ['subscription']), format: amount, min: 10 },
    { title: 'Waiting for pools and locks', lines: gaugeLines(series, ['pool', 'lock']), format: amount, min: 10 },
    { title: 'Queue', lines: of('queued'), format: amount, min: 10 },
    { title: 'Busy workers', lines: of('busy'), format: percent, min: 1 },
  ];
  const known = ({ values }: Line) => values.some(Number.isFinite);
  return charts
    .map((chart) => ({ ...chart, lines: chart.lines.filter(known) }))
    .filter(({ lines }) => lines.length > 0);
}

export function Charts({ drawing, charts }: { drawing: Drawing; charts: Chart[] }) {
  const [box, { em }] = [drawing.layout.charts, drawing.frame];
  const columns = Math.max(1, Math.min(Math.floor(box.width / (15 * em)), charts.length));
  const rows = Math.max(1, Math.min(Math.floor(box.height / (6.5 * em)), Math.floor(charts.length / columns)));
  const [width, height] = [(box.width + em) / columns, box.height / rows];
  return (
    <>
      {charts.slice(0, rows * columns).map((chart, index) => {
        const corner = { x: box.x + (index % columns) * width, y: box.y + Math.floor(index / columns) * height };
        return (
          <Plot key={chart.title} drawing={drawing} chart={chart} box={{ ...corner, width: width - em, height }} />
        );
      })}
    </>
  );
}

/** A round number that is at least `value`, and at most half as much again. */
function roundTop(value: number): number {
  const step: number = roundStep(value / 5);
  return Math.ceil(value / step - 1e-9) * step;
}

/** Runs of consecutive bins that have a value. */
function stretches(values: Values): number[][] {
  const all: number[][] = [];
  for (const [bin, value] of values.entries()) {
    if (!Number.isFinite(value)) continue;
    if (all.at(-1)?.at(-1) === bin - 1) all.at(-1)?.push(bin);
    else all.push([bin]);
  }
  return all;
}

function Plot({ drawing: { frame, series, bin }, chart, box }: { drawing: Drawing; chart: Chart; box: Box }) {
  const size = frame.em * 0.85;
  const lines = chart.lines.map((line) => ({ ...line, values: line.values.slice(0, bin + 1) }));
  const highest = peak(lines.map(({ values }) => peak(values)));
  const top = roundTop(Math.max(highest || 1, chart.min));
  const left = size * 3.6;
  const plot = { x: box.x + left, y: box.y + size * 3, width: box.width - left, height: box.height - size * 4.4 };
  const base = plot.y + plot.height;
  const x = (own: number) => plot.x + (series.endOf(own) / frame.run.ended) * plot.width;
  const y = (value: number) => base - (value / top) * plot.height;
  const legends = lines.map(({ label, values, now }) => {
    const value = now && frame.event >= 0 ? now(frame) : at(values, bin);
    return `${label} ${value >= 0 ? chart.format(value) : '–'}`;
  });
  const legendSize = Math.max(readable(size * 0.8), Math.min(size, box.width / textWidth(legends.join('    '), 1)));
  const fits = (index: number) => textWidth(legends.slice(0, index + 1).join('    '), legendSize) <= box.width + 1;
  return (
    <g font-size={size} data-chart={chart.title}>
      <text x={box.x} y={box.y + size * 0.6} class="s-name">
        {chart.title}
      </text>
      <text x={box.x} y={box.y + size * 1.8} font-size={legendSize} class="s-name">
        {lines.map(
          ({ color }, index) =>
            (index === 0 || fits(index)) && (
              <tspan key={index} dx={index > 0 ? legendSize * 0.8 : 0} style={{ fill: color }}>
                {fitted(legends[index] ?? '', legendSize, box.width)}
              </tspan>
            ),
        )}
      </text>
      <TimeAxis frame={frame} plot={plot} size={readable(size * 0.9)} />
      {(lines.some(({ values }) => values.some(Number.isFinite)) ? [0, top] : []).map((value) => (
        <text key={value} x={plot.x - size * 0.3} y={y(value)} class="s-tick s-end" font-size={readable(size * 0.9)}>
          {value === 0 ? '0' : chart.format(value)}
        </text>
      ))}
      {lines.toReversed().flatMap(({ values, color, isFilled }) =>
        stretches(values).map((bins) => {
          const points = bins.map((own) => `${x(own)} ${y(at(values, own))}`).join('L');
          return (
            <g style={{ color }}>
              {isFilled && <path class="s-area" d={`M${x(bins[0] ?? 0)} ${base}L${points}V${base}z`} />}
              <path class="s-line" d={`M${points}h0`} stroke-width={frame.em * (isFilled ? 0.2 : 0.13)} />
            </g>
          );
        }),
      )}
    </g>
  );
}

/** The ground of a chart: the times of the whole run, the faults so far, and the time shown. */
export function TimeAxis({ frame: { run, time }, plot, size }: { frame: Frame; plot: Box; size: number }) {
  const x = (own: number) => plot.x + (Math.min(own, time) / run.ended) * plot.width;
  const step: number = roundStep((run.ended * size * 4.5) / plot.width, run.ended);
  const ticks = Array.from({ length: Math.floor(run.ended / step) + 1 }, (_, index) => index * step);
  const faults = run.document.faults.filter((fault) => !fault.is_idle && fault.at <= time);
  const band = (fault: Fault) => {
    const width = Math.max(2, x(fault.until ?? time) - x(fault.at));
    return `M${x(fault.at)} ${plot.y}h${width}v${plot.height}h${-width}z`;
  };
  return (
    <>
      <rect {...plot} class="s-plot" />
      <path class="s-fault" d={faults.map(band).join('')} />
      <path class="s-now" d={`M${x(time)} ${plot.y}v${plot.height}`} />
      {ticks.map((tick) => {
        const [text, left] = [tick === 0 ? '0' : span(tick), plot.x + (tick / run.ended) * plot.width];
        const middle = Math.min(left, plot.x + plot.width - textWidth(text, size) / 2);
        return (
          <text key={tick} x={middle} y={plot.y + plot.height + size * 0.8} class="s-tick s-middle" font-size={size}>
            {text}
          </text>
        );
      })}
    </>
  );
}
