// Selects the place of an engine's refusal in the field with the scenario's text.

import type { Span } from '../generated/teaching.ts';

/** The lines that stay visible above the selection. */
const LINES_ABOVE = 4;

export function selectSpan(field: HTMLTextAreaElement, { line, start, end }: Span) {
  const lines = field.value.split('\n');
  const offset = lines.slice(0, line).reduce((sum, own) => sum + own.length + 1, 0);
  field.focus({ preventScroll: true });
  // A browser scrolls to a selection only when somebody types.
  field.scrollTop = (field.scrollHeight / lines.length) * Math.max(line - LINES_ABOVE, 0);
  // An empty span, as at the end of a line, would be invisible.
  field.setSelectionRange(offset + start, offset + Math.max(end, start + 1));
}
