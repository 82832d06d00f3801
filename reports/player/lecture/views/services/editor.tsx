// The panel for one service: its settings, its calls, and the buttons that add, connect and remove services.

import './editor.css';
import type { LecturePage } from '../../page.tsx';
import type { Editor } from '../../view.ts';
import { Design } from './design.ts';
import type { Dependency, Graph, Service } from './graph.ts';
import { find, itemsOf, type Outline, pathText } from './outline.ts';
import { FIELDS, isNoStep, wordsOf } from './overrides.ts';
import { workTimeOf } from './work.ts';

interface Props {
  design: Design;
  service: Service;
}

interface FieldProps {
  label: string;
  value: string | number | null | undefined;
  empty?: string;
  onSet(text: string): void;
}

/** Enter or leaving the field sets it. The field then shows the run's value, so a refused one does not stay. */
function Field({ label, value, empty = 'none', onSet }: FieldProps) {
  const changed = ({ currentTarget: input }: { currentTarget: HTMLInputElement }) => {
    const text = input.value.trim();
    input.value = input.defaultValue;
    if (text !== input.value) onSet(text);
  };
  return (
    <label>
      {label}
      <input key={value} type="text" defaultValue={`${value ?? ''}`} placeholder={empty} onChange={changed} />
    </label>
  );
}

function Capacity({ design, service: { name, workers, queueCapacity } }: Props) {
  const steps = design.steps(name) ?? [];
  const instances = design.outline.at(design.path(name, 'instances'))?.text ?? 1;
  const values: Record<string, string | number | null> = { instances, workers, queue_capacity: queueCapacity };
  const index = steps.findIndex((step) => find(step, 'Work') && !isNoStep(step));
  const distribution = find(steps[index], 'Work');
  const work = workTimeOf(distribution);
  const setWork = (text: string) => {
    const value = work.withTime(JSON.stringify(text || '0'));
    if (distribution) design.choose('Work time', design.path(name, 'steps', index, 'Work'), value);
    else design.choose('Work time', design.nextStep(name), `Work(${value})`);
  };
  return (
    <fieldset aria-label="Capacity">
      {Object.entries(FIELDS).map(([key, label]) => (
        <Field
          key={key}
          label={label}
          value={values[key]}
          onSet={(text) => design.choose(label, design.path(name, key), ['', 'none'].includes(text) ? 'None' : text)}
        />
      ))}
      <Field
        label={work.name ? `Work (${work.name})` : 'Work time'}
        value={work.time}
        empty={distribution?.text ?? ''}
        onSet={setWork}
      />
    </fieldset>
  );
}

function Call({ design, service, call }: Props & { call: Dependency }) {
  const { to, timeout, attempts } = call;
  if (!call.path) return <p>The call to {to} has its settings in the debugger’s text.</p>;
  const path = design.calls(service).find((own) => pathText([...own, 'policies']) === call.path);
  // The text has no call for a route in `load` that inherits the policies of its service.
  if (!path) return null;
  const policies = [...path, 'policies'];
  const route = service.isEntry && find(design.outline.at(path), 'route');
  // `load` refers to a call of the users by this name.
  const name = route && route.text !== 'None' ? `${to}/${route.scalar}` : to;
  const layers = itemsOf(design.outline.at(policies))?.map(({ text }) => text) ?? [];
  const setTimeLimit = (text: string) =>
    timeout
      ? design.choose('Timeout', [...policies, timeout[1], 'Timeout'], JSON.stringify(text))
      : design.choose('Timeout', [...policies, layers.length], `Timeout(${JSON.stringify(text)})`);
  const setAttempts = (text: string) =>
    attempts
      ? design.choose('Attempts', [...policies, attempts[1], 'Retry', 'attempts'], text)
      : design.choose('Attempts', policies, `[${[`Retry((attempts:${text}))`, ...layers]}]`);
  return (
    <fieldset aria-label={`Call to ${name}`}>
      <b>
        Call to {name}
        {!service.isEntry && (
          <button type="button" onClick={() => design.disconnect(path.slice(0, -1))}>
            Disconnect
          </button>
        )}
      </b>
      <Field label="Timeout" value={timeout && `${timeout[0] / 1e6}ms`} onSet={setTimeLimit} />
      {!call.retries_by_policy && <Field label="Attempts" value={attempts?.[0] ?? 1} onSet={setAttempts} />}
    </fieldset>
  );
}

/** A form with one value. */
const submit = (action: (value: string) => void) => (event: Event) => {
  event.preventDefault();
  action(`${new FormData(event.currentTarget as HTMLFormElement).get('to')}`.trim());
};

function Panel({ design, service, connect }: Props & { connect(from: string, to: string): void }) {
  const { graph } = design;
  const { name, isEntry } = service;
  const edges = graph.outOf(service);
  if (!isEntry && !design.steps(name)) return <p>{name} has its settings in the debugger’s text.</p>;
  const others = graph.services.filter((own) => own.hasQueue && own !== service && !edges.some(({ to }) => to === own));
  return (
    <>
      {!isEntry && <Capacity design={design} service={service} />}
      {edges.flatMap(({ calls }) =>
        calls.map((call) => <Call key={call.path} design={design} service={service} call={call} />),
      )}
      <form key={graph.services.length} onSubmit={submit((to) => design.add(service, to))}>
        <input type="text" name="to" aria-label="New service" placeholder="new service" autocapitalize="none" />
        <button type="submit">Add and call</button>
      </form>
      {others.length > 0 && (
        <form onSubmit={submit((to) => connect(name, to))}>
          <select name="to" aria-label="Service to call">
            {others.map((own) => (
              <option key={own.name}>{own.name}</option>
            ))}
          </select>
          <button type="submit">{isEntry ? 'Call instead' : 'Connect'}</button>
        </form>
      )}
      {!isEntry && (
        <button type="button" onClick={() => design.remove(service)}>
          Remove {name}
        </button>
      )}
    </>
  );
}

/** Undefined in a puzzle, and without an engine. */
export function editorOf(page: LecturePage, graph: Graph, outline: Outline): Editor | undefined {
  if (!page.host.live || page.run.document.puzzle) return undefined;
  const design = new Design(page, graph, outline);
  const words = new Map(page.edits.map((edit) => [edit, wordsOf(outline, page.edits, edit)]));
  const named = (name: string | null) => graph.services.find((own) => own.name === name);
  const connect = (from: string, to: string) => {
    const [a, b] = [named(from), named(to)];
    if (a && b && a !== b) design.connect(a, b);
  };
  return {
    connect,
    words: (edit) => words.get(edit),
    undo: (edit) => design.undo(edit),
    panel({ part, setPart, letGo }) {
      const service = named(part);
      return (
        <section id="s-editor" aria-label="Edit a service">
          <header>
            <select aria-label="Service" onChange={(event) => setPart(event.currentTarget.value)}>
              {!service && <option selected>Choose a service</option>}
              {graph.services.map(({ name }) => (
                <option key={name} selected={name === part}>
                  {name}
                </option>
              ))}
            </select>
            <button type="button" onClick={letGo}>
              Close
            </button>
          </header>
          {service && <Panel key={part} design={design} service={service} connect={connect} />}
        </section>
      );
    },
  };
}
