// The elements of the debugger's panels, from player.html.

export const find = <T extends HTMLElement = HTMLElement>(id: string) => document.getElementById(`p-${id}`) as T;

export function element<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  properties: Partial<HTMLElementTagNameMap[K]>,
  ...children: (Node | string)[]
): HTMLElementTagNameMap[K] {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

/** A button that looks like a link. */
export const textButton = (text: string, onclick: () => void) =>
  element('button', { type: 'button', className: 'p-text', onclick }, text);
