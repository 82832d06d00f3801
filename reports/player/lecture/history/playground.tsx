// The playground for histories: the viewer arranges reads and writes, and Squall's checkers judge them.

import './history.css';
import { render } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { copy } from '../../src/copy.js';
import { writeAddress } from '../../state/address-bar.ts';
import type { Options } from '../options.ts';
import { type Bar, EXAMPLES, format, fresh, KEYS, letter, objection, parse, unusedValue, VALUES } from './bars.ts';
import { Board } from './board.tsx';
import { type Checker, Grounds, type Model, useVerdicts } from './verdicts.tsx';

/** The members of `Player` in `src/main.js` that the playground uses. */
interface Host {
  root: HTMLElement;
  options: Options;
  live: { engine: Checker } | null;
  link(): string;
}

const LABELS: Record<Model, string> = {
  linearizable: 'linearizable',
  sequential: 'sequential',
  causal: 'causally convergent',
  'causal-memory': 'causal memory',
};
const MODELS = Object.keys(LABELS) as Model[];
const SIGNS = { pass: '✓', fail: '✗ not', unknown: '?' };

export function showPlayground(host: Host, history: string) {
  render(null, host.root);
  render(<Playground host={host} initial={history} />, host.root);
}

function Playground({ host, initial }: { host: Host; initial: string }) {
  const { options } = host;
  const [{ bars, error }, setSketch] = useState(() => parse(initial));
  const [selected, select] = useState(0);
  const [model, setModel] = useState<Model>('linearizable');
  const [isRevealed, setRevealed] = useState(options.verdict !== 'hidden');
  const judged = useVerdicts(host.live?.engine, bars);
  const isBusy = judged?.bars !== bars;
  const verdictOf = (name: Model) => (isRevealed ? judged?.models.find((own) => own.model === name) : undefined);
  const verdict = verdictOf(model);
  const address = `#history=${format(bars)}${isRevealed ? '' : '&verdict=hidden'}`;
  // A change is one step of Back. That of a drag begins with its first move.
  const [written, isDragging] = [useRef(format(bars)), useRef(false)];
  useLayoutEffect(() => {
    const isStep = written.current !== format(bars);
    writeAddress(address + (options.isEmbedded ? '&embed' : ''), isStep && !isDragging.current);
    written.current = format(bars);
    isDragging.current = isStep && document.querySelector('.h-board:active') !== null;
  }, [address]);
  const put = (index: number, bar: Bar | null) => {
    const others = bars.toSpliced(index, 1);
    const [next, why] = bar ? [others.toSpliced(index, 0, bar), objection(others, bar)] : [others, ''];
    setSketch({ bars: why || format(next) === format(bars) ? bars : next, error: why });
    if (!why) select(index);
  };
  const choose = (own: Model) => {
    setModel(own);
    setRevealed(true);
  };
  const current = Math.min(selected, bars.length - 1);
  return (
    <div
      class="l-shell h-shell"
      data-scene="history"
      aria-busy={isBusy}
      onPointerUp={() => {
        isDragging.current = false;
      }}
    >
      <Head host={host} address={address} text={format(bars)} load={(text) => setSketch(parse(text))} />
      <Board bars={bars} selected={current} verdict={isBusy ? undefined : verdict} select={select} put={put} />
      <Tools bars={bars} index={current} put={put} />
      <p id="h-notice" role="status" class={error || judged?.error ? 'h-error' : ''}>
        {error || judged?.error || 'Drag a bar, or one of its ends. Every key starts as nil.'}
      </p>
      <div class="h-models">
        {MODELS.map((own) => {
          const word = verdictOf(own)?.verdict;
          return (
            <button
              type="button"
              key={own}
              data-model={own}
              data-holds={word}
              aria-current={isRevealed && own === model}
              onClick={() => choose(own)}
            >
              {word ? `${SIGNS[word]} ${LABELS[own]}` : `${LABELS[own]}?`}
            </button>
          );
        })}
      </div>
      <div id="h-grounds" aria-live="polite">
        {!isRevealed && <p>Predict the four verdicts. Then press a model.</p>}
        {judged && verdict && <Grounds bars={judged.bars} verdict={verdict} />}
      </div>
    </div>
  );
}

function Head({ host, address, text, load }: { host: Host; address: string; text: string; load(text: string): void }) {
  const examples = Object.entries(EXAMPLES);
  const own = examples.some(([, example]) => example === text) ? [] : [['Your history', text]];
  return (
    <header class="l-head">
      <h1>Consistency models</h1>
      <select aria-label="Example" value={text} onChange={(event) => load(event.currentTarget.value)}>
        {[...own, ...examples].map(([name, example]) => (
          <option key={name} value={example}>
            {name}
          </option>
        ))}
      </select>
      {host.options.isEmbedded ? (
        <a href={address} target="_blank" rel="noreferrer">
          Full page
        </a>
      ) : (
        <button type="button" id="l-link" onClick={(event) => copy(event.currentTarget, host.link())}>
          Copy link
        </button>
      )}
    </header>
  );
}

function Tools({ bars, index, put }: { bars: Bar[]; index: number; put(index: number, bar: Bar | null): void }) {
  const bar = bars[index];
  const field = (label: string, names: (string | number)[], chosen: number, change: (to: number) => Partial<Bar>) =>
    bar && (
      <select
        aria-label={label}
        value={names[chosen]}
        onChange={(event) => put(index, { ...bar, ...change(event.currentTarget.selectedIndex) })}
      >
        {names.map((name) => (
          <option key={name}>{name}</option>
        ))}
      </select>
    );
  const values = bar?.isWrite ? VALUES : [null, ...VALUES];
  return (
    <div class="h-tools">
      {bar && (
        <span>
          <b>{letter(index)}:</b>
          {field('Operation', ['read', 'write'], Number(bar.isWrite), (to) =>
            to ? { isWrite: true, value: unusedValue(bars) } : { isWrite: false },
          )}
          {field('Key', KEYS, bar.key, (key) => ({ key }))}=
          {field(
            'Value',
            values.map((value) => value ?? 'nil'),
            (values as Bar['value'][]).indexOf(bar.value),
            (to) => ({ value: values[to] ?? null }),
          )}
          <button type="button" onClick={() => put(index, null)}>
            Remove
          </button>
        </span>
      )}
      <span>
        <button type="button" onClick={() => put(bars.length, fresh(bars, true))}>
          Add a write
        </button>
        <button type="button" onClick={() => put(bars.length, fresh(bars, false))}>
          Add a read
        </button>
      </span>
    </div>
  );
}
