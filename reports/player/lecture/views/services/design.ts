// The viewer's changes of the graph of services, written as overrides.

import type { Item } from '../../../generated/teaching.ts';
import type { Edit } from '../../moves.ts';
import type { LecturePage } from '../../page.tsx';
import type { Graph, Service } from './graph.ts';
import { isSame, itemsOf, type Outline, type Path, pathText } from './outline.ts';
import { calleeOf, NO_STEP, without } from './overrides.ts';

/** A path with its new value. */
type Assignment = [path: Path, value: string];

export class Design {
  readonly graph: Graph;
  readonly outline: Outline;
  private readonly page: LecturePage;

  constructor(page: LecturePage, graph: Graph, outline: Outline) {
    [this.page, this.graph, this.outline] = [page, graph, outline];
  }

  /** The path of a service, or of a value below it. */
  path(name: string, ...below: Path): Path {
    return [...this.outline.root, 'services', name, ...below];
  }

  /** Undefined for the users, a topic or a database. */
  steps(name: string): Item[] | undefined {
    return itemsOf(this.outline.at(this.path(name, 'steps')));
  }

  /** The path of a step after the last one. */
  nextStep(name: string): Path {
    return this.path(name, 'steps', this.steps(name)?.length ?? 0);
  }

  /** The paths of a service's calls, apart from those within another step. */
  calls({ name, isEntry }: Service): Path[] {
    const list = isEntry ? this.userCalls : this.path(name, 'steps');
    const items = this.outline.at(list)?.parts ?? [];
    if (isEntry) return items.map(([index]) => [...list, index]);
    return items.filter(([, step]) => calleeOf(step)).map(([index]) => [...list, index, 'Call']);
  }

  /** Sets a value in place of its earlier override. `label` names it in a refusal. */
  choose(label: string, path: Path, value: string) {
    const others = this.page.edits.filter((edit) => !isSame(this.outline.overrideOf(edit)?.path ?? [], path));
    this.make(label, [[path, value]], others);
  }

  /** The users get the new service in front of the one that they call. */
  add(from: Service, name: string) {
    if (!/^[a-z][\w-]*$/.test(name)) return this.refuse('Begin the name with a small letter, and use no spaces.');
    if (this.outline.at(this.path(name))) return this.refuse(`The name ${name} is taken.`);
    const next = from.isEntry ? `,${callTo(this.graph.outOf(from)[0]?.to.name)}` : '';
    const service = `(workers:4,steps:[Work(Fixed("10ms"))${next}])`;
    this.make(`Cannot add ${name}`, [[this.path(name), service], this.call(from, name)]);
  }

  connect(from: Service, to: Service) {
    if (!from.isEntry && !this.steps(from.name)) this.refuse(`${from.name} has no steps that could make a call.`);
    else if (to.isEntry) this.refuse('The users take no calls.');
    else if (this.graph.outOf(from).some((edge) => edge.to === to))
      this.refuse(`${from.name} calls ${to.name} already.`);
    else this.make(`Cannot connect ${from.name} to ${to.name}`, [this.call(from, to.name)]);
  }

  disconnect(step: Path) {
    this.make('Cannot disconnect', [[step, NO_STEP]]);
  }

  remove(service: Service) {
    const assignments: Assignment[] = [[this.path(service.name, 'steps'), '[]']];
    for (const { from, calls, subscriptions } of this.graph.into(service).filter((edge) => edge.from !== service)) {
      if (from.isEntry) return this.refuse(`The users call ${service.name}. Connect them to another service first.`);
      if (subscriptions.length > 0)
        return this.refuse(
          `${service.name} subscribes to ${from.name}. Remove the subscription in the debugger’s text.`,
        );
      if (calls.some(({ path }) => !path))
        return this.refuse(`The call from ${from.name} is part of another step. Remove it in the debugger’s text.`);
      this.steps(from.name)?.forEach((step, index) => {
        if (calleeOf(step) === service.name) assignments.push([this.path(from.name, 'steps', index), NO_STEP]);
      });
    }
    this.make(`Cannot remove ${service.name}`, assignments);
  }

  /** Takes back a change, and the later ones that need it. */
  undo(edit: Edit) {
    this.make('Cannot undo this', [], without(this.outline, this.page.edits, edit));
  }

  private get userCalls(): Path {
    return [...this.outline.root, 'users', 'calls'];
  }

  private call(from: Service, to: string): Assignment {
    return from.isEntry ? [[...this.userCalls, 0, 'to'], JSON.stringify(to)] : [this.nextStep(from.name), callTo(to)];
  }

  private refuse(wrong: string) {
    this.page.host.news.tell({ wrong });
  }

  private make(label: string, assignments: Assignment[], kept = this.page.edits) {
    const { news } = this.page.host;
    const added = assignments.map(([path, value]) => ({ list: 'set', line: `${pathText(path)}=${value}` }));
    this.page.change(async (live) => {
      await live.remake([...kept, ...added]);
      // The rest of a refusal quotes an override, which the viewer has not typed.
      if (news.wrong) this.refuse(`${label}: ${news.wrong.split('\n')[0]}`);
    });
  }
}

const callTo = (name = '') => `Call((to:${JSON.stringify(name)},policies:[Retry((attempts:1)),Timeout("1s")]))`;
