// Text and numbered discs for the parts of the picture that are drawn in units of the graph's text size.

import type { ComponentChildren } from 'preact';
import { DETAIL_SIZE } from './layout/sizes.ts';

/** The room that a disc takes. */
export const CHIP = 1.45;
/** Browsers round and limit font sizes, so a text has a usual size and is then scaled down. */
const FONT_SIZE = 20;

interface TextProps {
  x?: number;
  y?: number;
  size?: number;
  class?: string;
  children: ComponentChildren;
}

export function Text({ x = 0, y = 0, size = 0.85, children, ...rest }: TextProps) {
  return (
    // The space separates the texts of a card or an edge in its accessible name.
    <>
      <text {...rest} transform={`translate(${x} ${y}) scale(${size / FONT_SIZE})`} font-size={FONT_SIZE}>
        {children}
      </text>{' '}
    </>
  );
}

/** A request as a numbered disc at the origin. */
export function Chip({ request, kind }: { request: number; kind: string }) {
  return (
    <g class={`s-chip s-${kind}`}>
      <circle r={CHIP * 0.47} />
      <Text class="s-middle" size={DETAIL_SIZE}>
        {request || ''}
      </Text>
    </g>
  );
}
