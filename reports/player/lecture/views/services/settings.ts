// Controls for the load, the attempts and the timeout.

import type { Run } from '../../run.ts';
import type { Setting } from '../../view.ts';
import type { Edge, Graph } from './graph.ts';
import { amount, span } from './words.ts';

/** The most edges that have a control for their attempts. */
const EDGES_MAX = 3;
const ATTEMPTS = [1, 2, 3, 5];

/** The path of a call's word, from that of its policies. */
const wordOf = (policies: string | null, word: string) => String(policies).replace(/policies$/, word);

function setting(
  label: string,
  path: string,
  now: number,
  values: number[],
  forms: (value: number) => [string, string],
) {
  const choices = [...new Set([...values, now])].sort((a, b) => a - b).map(forms);
  return { label, path, value: forms(now)[1], choices: choices.map(([text, value]) => ({ label: text, value })) };
}

export function settingsOf(run: Run, graph: Graph): Setting[] {
  const { annotations, clients } = run.document;
  const loads = annotations.rates.slice(0, annotations.rates.length === 1 ? 1 : 0).map(([path, text]) => {
    const [rate, label] = [Number(text), clients.length > 1 ? 'Load per client' : 'Load'];
    return setting(label, path, rate, [rate / 2, rate * 2], (value) => [`${amount(value)}/s`, `${value}/s`]);
  });
  const calls = graph.edges
    .toSorted((a, b) => a.from.layer - b.from.layer)
    .flatMap((edge) => edge.calls.slice(0, 1).flatMap((call) => (call.path ? { ...call, edge } : [])));
  const retrying = calls.filter(({ attempts }) => attempts).slice(0, EDGES_MAX);
  const named = (label: string, { from, to }: Edge) => {
    if (graph.into(to).length > 1) return `${label} ${from.name}→${to.name}`;
    return graph.edges.length > 1 ? `${label} to ${to.name}` : label;
  };
  const attempts = retrying.flatMap(({ edge, path, attempts: own }) => {
    if (!own) return [];
    const values = retrying.length > 1 ? [1, 2, 3] : ATTEMPTS;
    const forms = (value: number): [string, string] => [`${value}`, `${value - 1}`];
    return setting(named('Attempts', edge), wordOf(path, 'retries'), own[0], values, forms);
  });
  // Beside the attempts of several edges, there is no room for their timeouts.
  const timed = retrying.length > 1 ? undefined : [...retrying, ...calls.toReversed()].find(({ timeout }) => timeout);
  if (!timed?.timeout) return [...loads, ...attempts];
  const [timeout, layer] = timed.timeout;
  const values = [Math.ceil(timeout / 2), timeout * 2];
  const forms = (value: number): [string, string] => [span(value), `${value / 1e6}ms`];
  // The word is the timeout of one attempt.
  const path = layer > (timed.attempts?.[1] ?? -1) ? wordOf(timed.path, 'timeout') : `${timed.path}[${layer}].Timeout`;
  return [...loads, ...attempts, setting(named('Timeout', timed.edge), path, timeout, values, forms)];
}
