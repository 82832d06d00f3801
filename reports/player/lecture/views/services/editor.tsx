// The panel for one part of a graph: its forms, and the buttons that add, connect and remove services.

import './editor.css';
import { useState } from 'preact/hooks';
import type { Live } from '../../../state/live.ts';
import { NOTATIONS, type Notation, notationOf, save } from '../../../state/save.ts';
import { scenarioOf, World } from '../../../state/world.ts';
import type { Hands } from '../../hands.ts';
import type { LecturePage } from '../../page.tsx';
import type { Editor } from '../../view.ts';
import { Design } from './design.ts';
import { type Action, type Field, formsOf, partsOf } from './forms.ts';
import type { Graph } from './graph.ts';
import { type Outline, pathText } from './outline.ts';
import { wordsOf } from './overrides.ts';

/** The smallest graph, with which a viewer's own begins. */
const NEW_GRAPH = 'services:\n  web: {workers: 4, work: 10ms}\nload: 50/s\nduration: 30s\n';

/** Makes a change, and resolves to success. `label` names it in a refusal. */
type Make = (label: string, action: Action) => Promise<boolean>;

/** The design of each page that has an editor. */
const designs = new WeakMap<LecturePage, Design>();

/** Enter or leaving the field sets it. The typed text stays until its run ends, and gives way if that is refused. */
function Input({ field: { label, value, empty, set }, make }: { field: Field; make: Make }) {
  const isSwitch = value === 'true' || value === 'false';
  const [typed, setTyped] = useState<string | null>(null);
  const changed = async ({ currentTarget: input }: { currentTarget: HTMLInputElement }) => {
    const text = isSwitch ? String(input.checked) : input.value;
    setTyped(text);
    await make(label, set(text.trim()));
    // The page draws the new run in the next frame.
    requestAnimationFrame(() => setTyped((now) => (now === text ? null : now)));
  };
  const shown = typed ?? value;
  const kind = isSwitch
    ? ({ type: 'checkbox', checked: shown === 'true' } as const)
    : ({ type: 'text', value: shown, placeholder: empty, autocapitalize: 'none' } as const);
  return (
    <label>
      {label}
      <input
        {...kind}
        onInput={(event) => isSwitch || setTyped(event.currentTarget.value)}
        onChange={changed}
        onBlur={() => typed === value && setTyped(null)}
      />
    </label>
  );
}

/** A form with one value. */
const submit = (action: (value: string) => void) => (event: Event) => {
  event.preventDefault();
  action(`${new FormData(event.currentTarget as HTMLFormElement).get('value')}`.trim());
};

function Part({ design, name, make }: { design: Design; name: string; make: Make }) {
  const forms = formsOf(design, name);
  return (
    <>
      {forms.length === 0 && <p>{name} has its settings in the debugger’s text.</p>}
      {forms.map(({ key, title, fields, disconnect }) => (
        <fieldset key={key} aria-label={title}>
          <b>
            {title}
            {disconnect && (
              <button type="button" onClick={() => make('Cannot disconnect', disconnect)}>
                Disconnect
              </button>
            )}
          </b>
          {fields.map((field) => (
            <Input key={field.label} field={field} make={make} />
          ))}
        </fieldset>
      ))}
      <Connections design={design} name={name} make={make} />
    </>
  );
}

function Connections({ design, name, make }: { design: Design; name: string; make: Make }) {
  const { graph } = design;
  const service = graph.services.find((own) => own.name === name);
  if (!service || !(service.isEntry || design.isService(name))) return null;
  const called = graph.outOf(service).map(({ to }) => to);
  const others = graph.services.filter((own) => own.hasQueue && own !== service && !called.includes(own));
  return (
    <>
      <form key={graph.services.length} onSubmit={submit((to) => make(`Cannot add ${to}`, (now) => now.add(name, to)))}>
        <input type="text" name="value" aria-label="New service" placeholder="new service" autocapitalize="none" />
        <button type="submit">Add and call</button>
      </form>
      {others.length > 0 && (
        <form onSubmit={submit((to) => connect(make, name, to))}>
          <select name="value" aria-label="Service to call">
            {others.map((own) => (
              <option key={own.name}>{own.name}</option>
            ))}
          </select>
          <button type="submit">{service.isEntry ? 'Call instead' : 'Connect'}</button>
        </form>
      )}
      {!service.isEntry && (
        <button type="button" onClick={() => make(`Cannot remove ${name}`, (now) => now.remove(name))}>
          Remove {name}
        </button>
      )}
    </>
  );
}

const connect = (make: Make, from: string, to: string) =>
  make(`Cannot connect ${from} to ${to}`, (now) => now.connect(from, to));

function Files({ live, hands }: { live: Live; hands: Hands }) {
  const [notation, setNotation] = useState(notationOf(live.world));
  const begin = async () => {
    const scenario = scenarioOf('graph.yaml', NEW_GRAPH, false);
    const plan = ({ source }: World) => ({ world: new World(source, scenario), from: null, startsOver: true });
    if (await live.change(plan)) hands.setPart('web');
  };
  return (
    <form onSubmit={submit(() => save(live, notation))}>
      <button type="submit" id="s-save">
        Save
      </button>
      <select
        aria-label="Notation of the saved file"
        value={notation}
        onChange={(event) => setNotation(event.currentTarget.value as Notation)}
      >
        {NOTATIONS.map((own) => (
          <option key={own} value={own}>
            {own.toUpperCase()}
          </option>
        ))}
      </select>
      <button type="button" onClick={begin}>
        New graph
      </button>
    </form>
  );
}

function Panel({ design, live, hands, make }: { design: Design; live: Live; hands: Hands; make: Make }) {
  const names = partsOf(design);
  const part = names.find((name) => name === hands.part);
  return (
    <section id="s-editor" aria-label="Edit a service">
      <Files key={live.world.scenario.name} live={live} hands={hands} />
      <header>
        <select aria-label="Service" value={part ?? ''} onChange={(event) => hands.setPart(event.currentTarget.value)}>
          {!part && <option value="">Choose a service</option>}
          {names.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
        <button type="button" onClick={hands.letGo}>
          Close
        </button>
      </header>
      {part && <Part key={part} design={design} name={part} make={make} />}
    </section>
  );
}

/** Undefined in a puzzle, and without an engine. */
export function editorOf(page: LecturePage, graph: Graph, outline: Outline): Editor | undefined {
  const { live } = page.host;
  if (!live || page.run.document.puzzle) return undefined;
  const design = new Design(graph, outline);
  designs.set(page, design);
  const words = new Map(page.edits.map((edit) => [edit, wordsOf(outline, page.edits, edit)]));
  const make: Make = (label, action) =>
    page.change((current, world) => {
      const now = designs.get(current);
      if (!now) return null;
      const added = action(now).map(([path, value]) => ({ list: 'set', line: `${pathText(path)}=${value}` }));
      return { world: world.with({ made: [...world.made, ...added] }), label };
    });
  return {
    connect: (from, to) => from !== to && connect(make, from, to),
    words: (edit) => words.get(edit),
    panel: (hands) => <Panel design={design} live={live} hands={hands} make={make} />,
  };
}
