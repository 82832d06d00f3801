// The viewer's changes of the graph of services, written as overrides.

import type { Item } from '../../../generated/teaching.ts';
import { Refusal } from '../../../src/engine.js';
import type { Graph, Service } from './graph.ts';
import { find, itemsOf, type Outline, type Path } from './outline.ts';
import { calleeOf, isNoStep, NO_STEP } from './overrides.ts';
import { workTimeOf } from './work.ts';

/** A path with its new value. */
export type Assignment = [path: Path, value: string];

/** The assignments for each action in the editor. A method throws a `Refusal` if its action is impossible. */
export class Design {
  readonly graph: Graph;
  readonly outline: Outline;

  constructor(graph: Graph, outline: Outline) {
    [this.graph, this.outline] = [graph, outline];
  }

  /** The path of a service, or of a value below it. */
  path(name: string, ...below: Path): Path {
    return [...this.outline.root, 'services', name, ...below];
  }

  isService(name: string): boolean {
    return this.outline.at(this.path(name)) !== undefined;
  }

  /** The position and the content of a service's first step of a kind. */
  step(name: string, kind: 'Work' | 'Fail'): { index: number; content: Item | undefined } {
    const steps = this.steps(name);
    const index = steps.findIndex((step) => find(step, kind) && !isNoStep(step));
    return { index, content: find(steps[index], kind) };
  }

  setWork(name: string, text: string): Assignment[] {
    return this.setStep(name, 'Work', workTimeOf(this.step(name, 'Work').content).withTime(text || '0'));
  }

  setErrors(name: string, text: string): Assignment[] {
    return this.setStep(name, 'Fail', JSON.stringify(text || '0%'));
  }

  /** The users get the new service in front of the one that they call. */
  add(caller: string, name: string): Assignment[] {
    const from = this.named(caller);
    if (!/^[a-z][\w-]*$/.test(name)) throw new Refusal('Begin the name with a small letter, and use no spaces.');
    if (this.isService(name)) throw new Refusal(`The name ${name} is taken.`);
    const next = from.isEntry ? `,${callTo(this.graph.outOf(from)[0]?.to.name)}` : '';
    return [[this.path(name), `(workers:4,steps:[Work(Fixed("10ms"))${next}])`], this.call(from, name)];
  }

  connect(caller: string, callee: string): Assignment[] {
    const [from, to] = [this.named(caller), this.named(callee)];
    if (!from.isEntry && !this.isService(caller)) throw new Refusal(`${caller} has no steps that could make a call.`);
    if (to.isEntry) throw new Refusal('The users take no calls.');
    if (this.graph.outOf(from).some((edge) => edge.to === to)) throw new Refusal(`${caller} calls ${callee} already.`);
    return [this.call(from, callee)];
  }

  /** `call` is the path of a step's call, which must still go to `callee`. */
  disconnect(call: Path, callee: string): Assignment[] {
    this.requireCall(call, callee);
    return [[call.slice(0, -1), NO_STEP]];
  }

  /** Sets a word of a call, such as `timeout`. */
  setWord(call: Path, callee: string, word: string, value: string): Assignment[] {
    this.requireCall(call, callee);
    return [[[...call, word], value]];
  }

  remove(name: string): Assignment[] {
    const assignments: Assignment[] = [[this.path(name, 'steps'), '[]']];
    for (const { path } of this.outline.calls.filter(({ to }) => to.split('/')[0] === name)) {
      const [, , kind, caller] = path;
      if (kind === 'users') throw new Refusal(`The users call ${name}. Connect them to another service first.`);
      if (kind === 'topics')
        throw new Refusal(`${name} subscribes to ${caller}. Remove the subscription in the debugger’s text.`);
      if (caller === name) continue;
      if (calleeOf(this.outline.at(path.slice(0, -1))) !== name)
        throw new Refusal(`The call from ${caller} is no step of its own. Remove it in the debugger’s text.`);
      assignments.push([path.slice(0, -1), NO_STEP]);
    }
    return assignments;
  }

  private steps(name: string): Item[] {
    return itemsOf(this.outline.at(this.path(name, 'steps'))) ?? [];
  }

  private appended(name: string, step: string): Assignment {
    const path = this.path(name, 'steps');
    return this.outline.at(path) ? [[...path, this.steps(name).length], step] : [path, `[${step}]`];
  }

  private setStep(name: string, kind: 'Work' | 'Fail', value: string): Assignment[] {
    const { index, content } = this.step(name, kind);
    return [content ? [this.path(name, 'steps', index, kind), value] : this.appended(name, `${kind}(${value})`)];
  }

  private named(name: string): Service {
    const service = this.graph.services.find((own) => own.name === name);
    if (!service) throw new Refusal(`The graph has no ${name} any more.`);
    return service;
  }

  /** An action may have waited for a change that moves its call. */
  private requireCall(call: Path, callee: string) {
    if (this.outline.callAt(call)?.to !== callee) throw new Refusal(`The call to ${callee} has moved. Try again.`);
  }

  private call(from: Service, to: string): Assignment {
    const first = [...this.outline.root, 'users', 'calls', 0, 'to'];
    return from.isEntry ? [first, JSON.stringify(to)] : this.appended(from.name, callTo(to));
  }
}

const callTo = (name = '') => `Call((to:${JSON.stringify(name)},policies:[Retry((attempts:1)),Timeout("1s")]))`;
