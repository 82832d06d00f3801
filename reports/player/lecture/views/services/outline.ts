// The nesting of a scenario's text with its overrides, to find the place for a change. Only the engine judges the text.

/** A value such as `3`, `[…]` or `workers: Fixed(…)`. */
export interface Item {
  key?: string;
  head: string;
  brackets?: string;
  items: Item[];
}

const TOKENS = /\/\/.*|\/\*[\s\S]*?\*\/|#!\[.*|r#"[\s\S]*?"#|"(?:\\.|[^"\\])*"|[()[\]{},:]|[^\s()[\]{},:"]+/g;

export const unquoted = (text = '') => text.replaceAll('"', '');

function read(tokens: string[]): Item[] {
  const items: Item[] = [];
  let item: Item = { head: '', items: [] };
  for (;;) {
    const token = tokens.shift() ?? ')';
    const brackets = ['()', '[]', '{}'].find((pair) => pair[0] === token);
    if (brackets) item = { ...item, brackets, items: read(tokens) };
    else if (token === ':') item = { key: item.head, head: '', items: [] };
    else if (',)]}'.includes(token)) {
      if (item.head || item.brackets) items.push(item);
      if (token !== ',') return items;
      item = { head: '', items: [] };
    } else if (!/^[/#]/.test(token)) item.head += token;
  }
}

const parse = (text: string): Item => read([...(text.match(TOKENS) ?? [])])[0] ?? { head: '', items: [] };

export const written = ({ key, head, brackets, items }: Item): string =>
  `${key ? `${key}:` : ''}${head}${brackets ? brackets[0] + items.map(written).join() + brackets[1] : ''}`;

/** The value at a path of `--set`. `adds` creates what is missing. */
export function find(root: Item, path: string, adds = false): Item | undefined {
  let item: Item | undefined = root;
  for (const step of path.match(/\[\d+|[^.[\]]+/g) ?? []) {
    if (!item) break;
    const { head, items }: Item = item;
    const index = step.startsWith('[') ? Number(step.slice(1)) : -1;
    if (step === head) item = items.length === 1 && !items[0]?.key ? items[0] : item;
    else {
      item = index < 0 ? items.find(({ key }) => unquoted(key) === step) : items[index];
      if (item || !adds) continue;
      item = { ...(index < 0 && { key: step }), head: '', items: [] };
      items.push(item);
    }
  }
  return item;
}

/** The path and the value of an override. */
export const split = (line: string) => line.split(/=(.*)/s, 2) as [string, string];

/** The name by which `load` refers to a call of the users: `api` or `api/checkout`. */
export function entryName(call: Item): string {
  const route = find(call, 'route');
  const name = /"(.*)"/.exec(route ? written(route) : '')?.[1];
  return unquoted(find(call, 'to')?.head) + (name ? `/${name}` : '');
}

/** Adds the calls that `load` implies, as the engine does. A route that inherits its service's call has none. */
function addEntryPoints(root: Item) {
  for (const { key } of find(root, 'load')?.items ?? []) {
    const calls = find(root, `model.${find(root, 'model')?.head}.users.calls`, true)?.items ?? [];
    const [to, route] = unquoted(key).split('/');
    if (calls.some((call) => [unquoted(key), to].includes(entryName(call)))) continue;
    calls.push(parse(`(to:"${to}"${route ? `,route:"${route}"` : ''})`));
  }
}

export function outline(text: string, overrides: string[]): Item {
  const root = parse(text);
  addEntryPoints(root);
  for (const [path, value = ''] of overrides.map(split)) {
    const [item, next] = [find(root, path.replace(/\+$/, ''), true), parse(value)];
    if (path.endsWith('+')) item?.items.push(...(next.brackets === '[]' ? next.items : [next]));
    else if (item) Object.assign(item, { brackets: undefined }, next);
  }
  return root;
}
