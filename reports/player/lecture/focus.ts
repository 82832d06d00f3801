// Keeps the keyboard's place when the control with the focus disappears, as Undo does.

const CONTROLS = 'button, summary, a, input, select';

/** Runs `draw`. If that removes the focused element, the nearest control that remains within `root` gets the focus. */
export function keepingFocus(root: HTMLElement, draw: () => void) {
  const path: Element[] = [];
  for (let own = document.activeElement; own && root.contains(own); own = own.parentElement) path.push(own);
  draw();
  if (path[0]?.isConnected !== false || path[0] instanceof SVGElement) return;
  const controls = path.flatMap((own) => (own.isConnected ? [...own.querySelectorAll<HTMLElement>(CONTROLS)] : []));
  controls.find((control) => control.checkVisibility())?.focus({ preventScroll: true });
}
