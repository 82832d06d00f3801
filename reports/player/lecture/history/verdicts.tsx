// Each model's verdict from the engine, and the order or the counterexample in words.

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { SketchModel as Model, SketchVerdict as Verdict } from '../../generated/sketch.ts';
import { joined } from '../text.ts';
import { type Bar, content, KEYS, letter, verb } from './bars.ts';

export type { SketchModel as Model, SketchVerdict as Verdict } from '../../generated/sketch.ts';

export interface Checker {
  ask(request: { check: Bar[] }): Promise<{ models: Verdict[] }>;
}

export interface Judged {
  bars: Bar[];
  models: Verdict[];
  error?: string;
}

const NO_ENGINE = 'This page has no engine, so it cannot check a history. Open its link with “squall play”.';

/** The latest answer. One request runs at a time, so a drag skips the positions that it has already left. */
export function useVerdicts(engine: Checker | undefined, bars: Bar[]): Judged | null {
  const [judged, setJudged] = useState<Judged | null>(null);
  const isAsking = useRef(false);
  useLayoutEffect(() => {
    if (isAsking.current || judged?.bars === bars) return;
    isAsking.current = true;
    (engine?.ask({ check: bars }) ?? Promise.reject(new Error(NO_ENGINE)))
      .catch((error: Error) => ({ models: [], error: error.message }))
      .then((reply) => {
        isAsking.current = false;
        setJudged({ ...reply, bars });
      });
  }, [bars, judged]);
  return judged;
}

const HEADINGS = {
  pass: {
    linearizable: 'Each operation can take effect at its dot, in this order:',
    sequential: 'This order keeps each client’s order, and explains every read:',
    causal: 'No read misses a write that happened before it. If several wrote its key, the last in this order wins:',
    'causal-memory':
      'Each client has its own order of the writes, which keeps “happened before” and explains its reads.',
  },
  fail: {
    linearizable: 'No order satisfies all of these:',
    sequential: 'No order satisfies all of these:',
    causal: 'These cannot all hold, if all clients agree on the winners (→ is “happened before”):',
    'causal-memory': 'These cannot all hold, even if each client has its own order (→ is “happened before”):',
  },
};

export function Grounds({ bars, verdict: { model, verdict, bars: involved } }: { bars: Bar[]; verdict: Verdict }) {
  if (verdict === 'unknown')
    return <p>This check must know which write a read saw. Give each write of a key its own value.</p>;
  if (verdict === 'pass' && model === 'causal-memory') return <p>{HEADINGS.pass[model]}</p>;
  if (involved.length === 0 && bars.some((bar) => bar.isWrite))
    return <p>For some choice of the write that each read saw, the model holds.</p>;
  if (involved.length === 0) return <p>Nobody writes, so there is nothing to order.</p>;
  const named = involved.map((index) => ({ ...(bars[index] as Bar), name: letter(index) }));
  const lines =
    verdict === 'fail'
      ? demands(named, model)
      : named.map((bar) => `${bar.name}: c${bar.client} ${verb(bar)}s ${content(bar)}`);
  const List = verdict === 'fail' ? 'ul' : 'ol';
  return (
    <>
      <p>{HEADINGS[verdict][model]}</p>
      <List>
        {lines.map((line) => (
          <li key={line}>{line}</li>
        ))}
      </List>
    </>
  );
}

/** The demands of a model's definition on the bars of a counterexample. */
function demands(bars: (Bar & { name: string })[], model: Model): string[] {
  const isCausal = model === 'causal' || model === 'causal-memory';
  const precedes = (a: Bar, b: Bar) => a.end <= b.start && (model === 'linearizable' || a.client === b.client);
  return bars.flatMap((bar) => {
    const { name, client, isWrite, value } = bar;
    const order = bars
      .filter((own) => precedes(own, bar) && !bars.some((other) => precedes(own, other) && precedes(other, bar)))
      .map((own) => {
        const why = model === 'linearizable' ? `it ends before ${name} begins` : `c${client} does them in that order`;
        return `${own.name} ${isCausal ? '→' : 'is before'} ${name}: ${why}.`;
      });
    if (isWrite) return order;
    const writes = bars.filter((own) => own.isWrite && own.key === bar.key);
    const [key, sources] = [KEYS[bar.key], writes.filter((own) => own.value === value)];
    const [source, any] = [sources, writes].map((some) => some.map((own) => own.name).join(' or '));
    const wins =
      writes.length > 1 ? `, and ${source} wins over each other write of ${key} that happened before ${name}` : '';
    const [none, one] = isCausal
      ? [`${joined(writes.map((own) => own.name))} did not happen before it`, `${source} → ${name}${wins}`]
      : [`it is not after ${any}`, `${source} is the last write of ${key} before it`];
    const demand = value === null ? `so ${none}` : source ? `so ${one}` : 'but nobody writes that';
    return [...order, `${name} reads ${content(bar)}, ${demand}.`];
  });
}
