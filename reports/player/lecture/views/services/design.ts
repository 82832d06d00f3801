// Changes of the graph of services as overrides: how to write them, tell them in words, and take them back.

import type { Edit } from '../../moves.ts';
import type { LecturePage } from '../../page.tsx';
import type { Graph, Service } from './graph.ts';
import { find, type Item, outline, split, unquoted } from './outline.ts';

/** `--set` cannot delete an item of a list. This step takes the place of a call, so that later steps keep their paths. */
export const NO_STEP = 'Work(Fixed("0"))';
export const FIELDS = { instances: 'Instances', workers: 'Workers', queue_capacity: 'Queue limit' };

const set = (line: string): Edit => ({ list: 'set', line });
const firstText = (value: string) => /"(.*?)"/.exec(value)?.[1] ?? value;
const isBelow = (line: string, path: string) => line.startsWith(`${path}.`) || line.startsWith(`${path}[`);

/** The service that a change removes. It stays in the scenario, without steps or callers. */
export const removedBy = ({ line }: Edit) => /\.services\.([^.]+)\.steps=\[\]$/.exec(line)?.[1];

export class Design {
  readonly graph: Graph;
  readonly now: Item;
  private readonly page: LecturePage;
  /** The path of the model. */
  private readonly root: string;
  private readonly earlier = new Map<Edit, Item>();

  constructor(page: LecturePage, graph: Graph, root: string) {
    [this.page, this.graph, this.root] = [page, graph, root];
    this.now = this.after(page.edits);
  }

  path(name: string): string {
    return `${this.root}.services.${name}`;
  }

  /** Undefined for the users, a topic or a database. */
  steps(name: string): Item[] | undefined {
    return find(this.now, `${this.path(name)}.steps`)?.items;
  }

  /** The path of a step after the last one. */
  nextStep(name: string): string {
    return `${this.path(name)}.steps[${this.steps(name)?.length}]`;
  }

  /** Sets a value in place of its earlier override. `label` names it in a refusal. */
  choose(label: string, path: string, value: string) {
    const others = this.page.edits.filter(({ line }) => !line.startsWith(`${path}=`));
    this.make(label, [`${path}=${value}`], others);
  }

  /** The users get the new service in front of the one that they call. */
  add(from: Service, name: string) {
    if (!/^[a-z][\w-]*$/.test(name)) return this.refuse('Begin the name with a small letter, and use no spaces.');
    if (find(this.now, this.path(name))) return this.refuse(`The name ${name} is taken.`);
    const next = from.isEntry ? `,${callTo(this.graph.outOf(from)[0]?.to.name)}` : '';
    const line = `${this.path(name)}=(workers:4,steps:[Work(Fixed("10ms"))${next}])`;
    this.make(`Cannot add ${name}`, [line, this.call(from, name)]);
  }

  connect(from: Service, to: Service) {
    if (!from.isEntry && !this.steps(from.name)) this.refuse(`${from.name} has no steps that could make a call.`);
    else if (to.isEntry) this.refuse('The users take no calls.');
    else if (this.graph.outOf(from).some((edge) => edge.to === to))
      this.refuse(`${from.name} calls ${to.name} already.`);
    else this.make(`Cannot connect ${from.name} to ${to.name}`, [this.call(from, to.name)]);
  }

  disconnect(step: string) {
    this.make('Cannot disconnect', [`${step}=${NO_STEP}`]);
  }

  remove(service: Service) {
    const lines = [`${this.path(service.name)}.steps=[]`];
    for (const { from, calls, subscriptions } of this.graph.into(service).filter((edge) => edge.from !== service)) {
      if (from.isEntry) return this.refuse(`The users call ${service.name}. Connect them to another service first.`);
      if (subscriptions.length > 0)
        return this.refuse(
          `${service.name} subscribes to ${from.name}. Remove the subscription in the debugger’s text.`,
        );
      if (calls.some(({ path }) => !path))
        return this.refuse(`The call from ${from.name} is part of another step. Remove it in the debugger’s text.`);
      this.steps(from.name)?.forEach((step, index) => {
        const isCall = unquoted(find(step, 'Call.to')?.head) === service.name;
        if (isCall) lines.push(`${this.path(from.name)}.steps[${index}]=${NO_STEP}`);
      });
    }
    this.make(`Cannot remove ${service.name}`, lines);
  }

  /** Null for a line that belongs to the one before it; undefined for one that is not about the graph. */
  words(edit: Edit): string | null | undefined {
    const [path, value = ''] = split(edit.line);
    const [, users, service, rest] = /\.(?:(users)|services\.([^.]+))(.*)/.exec(path) ?? [];
    const name = users ?? service;
    if (edit.list !== 'set' || !name) return undefined;
    if (this.leadOf(edit) !== edit) return null;
    const to = (call: string) => unquoted(find(this.before(edit), `${call}.to`)?.head);
    const [call = '', policy = ''] = path.split('.policies');
    const text = firstText(value);
    const field = Object.entries(FIELDS)
      .find(([key]) => rest === `.${key}`)?.[1]
      .toLowerCase();
    if (field) return `Set the ${field} of ${name} to ${value.toLowerCase()}`;
    if (service && !rest) return `Add ${name}`;
    if (removedBy(edit)) return `Remove ${name}`;
    if (value === NO_STEP) return `Disconnect ${name} from ${to(`${path}.Call`)}`;
    if (value.startsWith('Call(') || path.endsWith('.to')) return `Connect ${name} to ${text}`;
    if (/Work[=(]/.test(edit.line)) return `Set the work time of ${name} to ${text}`;
    const attempts = /(?:\.attempts=|=\[Retry\(\(attempts:)(\d+)/.exec(edit.line)?.[1];
    if (attempts) return `Set the attempts from ${name} to ${to(call)} to ${attempts}`;
    if (/^\[\d+\].Timeout/.test(`${policy}=${value}`)) return `Set the timeout from ${name} to ${to(call)} to ${text}`;
    return undefined;
  }

  /** Takes back a change, and the later ones that need it. Later steps of its list move up. */
  undo(edit: Edit) {
    const { edits } = this.page;
    const gone = new Set([edit]);
    const kept = edits.flatMap((own) => {
      let { line } = own;
      if (gone.has(this.leadOf(own))) gone.add(own);
      for (const earlier of [...gone].reverse()) {
        const [path] = split(earlier.line);
        const isNew = !find(this.before(earlier), path);
        const name = isNew && /\.services\.([^.]+)$/.exec(path)?.[1];
        const [, list, index] = (isNew && /(.*\[)(\d+)\]$/.exec(path)) || [];
        if (edits.indexOf(earlier) > edits.indexOf(own) || own.list !== 'set' || earlier === own) continue;
        const isNeeded = isNew || path.endsWith('.policies');
        if (isNeeded && (isBelow(own.line, path) || (list && own.line.startsWith(`${path}=`)))) gone.add(own);
        else if (name && own.line.includes(`"${name}"`)) gone.add(own);
        else if (list && line.startsWith(list))
          line = list + line.slice(list.length).replace(/\d+/, (at) => `${+at > Number(index) ? +at - 1 : at}`);
      }
      return gone.has(own) ? [] : { ...own, line };
    });
    this.make('Cannot undo this', [], kept);
  }

  /** The first line of the viewer's action: a new service comes with a call, and a removal with the ends of calls. */
  private leadOf(edit: Edit): Edit {
    const { edits } = this.page;
    const last = edits[edits.indexOf(edit) - 1];
    const [path, value = ''] = split(edit.line);
    if (!last) return edit;
    if (last.line.startsWith(`${this.path(firstText(value))}=`)) return last;
    if (value !== NO_STEP) return edit;
    const lead = this.leadOf(last);
    return removedBy(lead) === unquoted(find(this.before(edit), `${path}.Call.to`)?.head) ? lead : edit;
  }

  private call(from: Service, to: string): string {
    return from.isEntry ? `${this.root}.users.calls[0].to="${to}"` : `${this.nextStep(from.name)}=${callTo(to)}`;
  }

  private after(edits: Edit[]): Item {
    const lines = edits.flatMap(({ list, line }) => (list === 'set' ? line : []));
    return outline(this.page.host.live?.world.text ?? '', lines);
  }

  private before(edit: Edit): Item {
    const { edits } = this.page;
    const item = this.earlier.get(edit) ?? this.after(edits.slice(0, edits.indexOf(edit)));
    this.earlier.set(edit, item);
    return item;
  }

  private refuse(wrong: string) {
    this.page.host.news.tell({ wrong });
  }

  private make(label: string, lines: string[], kept = this.page.edits) {
    const { news } = this.page.host;
    this.page.change(async (live) => {
      await live.remake([...kept, ...lines.map(set)]);
      // The rest of a refusal quotes an override, which the viewer has not typed.
      if (news.wrong) this.refuse(`${label}: ${news.wrong.split('\n')[0]}`);
    });
  }
}

const callTo = (name = '') => `Call((to:"${name}",policies:[Retry((attempts:1)),Timeout("1s")]))`;
