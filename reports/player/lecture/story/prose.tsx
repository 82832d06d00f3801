// An author's text, and the names in parentheses with which it says where to look.

import type { PageHeader } from '../../generated/teaching.ts';

/** An author's text. Backticks enclose code, and nothing else is markup. */
export function Prose({ text }: { text: string }) {
  return (
    <>{text.split(/`([^`]+)`/).map((part, index) => (index % 2 === 1 ? <code key={index}>{part}</code> : part))}</>
  );
}

interface Context {
  metrics: PageHeader['metrics'];
  isLibrary: boolean;
  hasCharts: boolean;
}

/** Parentheses that hold only names in backticks. */
const POINTERS = / \(((?:`[^`]+`(?:, | and )?)+)\)/;

/** A text in which a metric in parentheses has its value, and a chart leads to that chart of the page. */
export function Pointing({ text, ...context }: { text: string } & Context) {
  const show = (part: string, index: number) =>
    index % 2 === 1 ? <Pointers key={index} names={part} {...context} /> : <Prose key={index} text={part} />;
  return <>{text.split(POINTERS).map(show)}</>;
}

function Pointers({ names, metrics, isLibrary, hasCharts }: { names: string } & Context) {
  const parts = names.split('`');
  const shown = parts.flatMap((name, index) => {
    if (index % 2 === 0) return [];
    const chart = hasCharts && document.querySelector(`[data-file="${CSS.escape(name)}"]`);
    // The library's stories end with the command that writes these files.
    if (!chart && isLibrary && /\.(svg|csv)$/.test(name)) return [];
    const pointer = chart ? (
      <button type="button" class="l-chart" onClick={() => chart.scrollIntoView()}>
        {name.replace('.svg', '')} ↓
      </button>
    ) : (
      [<code key={name}>{name}</code>, Object.hasOwn(metrics, name) && ` is ${metrics[name]} in this run`]
    );
    return [{ separator: parts[index - 1], pointer }];
  });
  if (shown.length === 0) return null;
  return <> ({shown.map(({ separator, pointer }, index) => [index > 0 && separator, pointer])})</>;
}
