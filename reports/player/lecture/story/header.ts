// The header comment of a scenario, as `scenarios/src/teaching/header.rs` writes it.

import type { Run } from '../run.ts';

/** In its texts, backticks enclose code. */
export interface PageHeader {
  story: string[];
  source: string;
  look_for: string;
  changes: OfferedChange[];
  /** Whether the file itself has `endless: true`. */
  is_sandbox: boolean;
}

export interface OfferedChange {
  effect: string;
  /** Null for an item that is plain text. */
  command: string | null;
  /** Null if only a terminal can try the change. */
  action: PageAction | null;
}

export type PageAction =
  | { kind: 'set'; lines: string[]; changes_seed: boolean }
  | { kind: 'open'; scenario: string }
  | { kind: 'debug'; scenario: string; at: number };

export const headerOf = (run: Run) => (run.document as { header?: PageHeader }).header;
