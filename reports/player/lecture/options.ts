// The keys of an address that choose how the page looks: `view`, `verdict` and `embed`.

import type { RunDocument } from './run.ts';

/** Keys that only the debugger can show. Links from before the lecture view have them, and no `view`. */
const SELECTIONS = ['node', 'message', 'operation', 'line'];

export class Options {
  view: 'lecture' | 'debugger' = 'lecture';
  /** Null leaves it to the scenario. */
  verdict: 'hidden' | 'shown' | null = null;
  isEmbedded = false;
  /** The scenarios that had captions or a puzzle. A change can end the captions, but the verdict stays hidden. */
  private readonly lessons = new Set<string>();

  read(hash: string) {
    const keys = new URLSearchParams(hash.replace(/^#/, ''));
    const view = keys.get('view') ?? (SELECTIONS.some((key) => keys.has(key)) ? 'debugger' : this.view);
    const verdict = keys.get('verdict');
    // A link inside an embedded page stays embedded.
    this.isEmbedded ||= keys.has('embed');
    this.view = view === 'debugger' && !this.isEmbedded ? view : 'lecture';
    this.verdict = verdict === 'hidden' || verdict === 'shown' ? verdict : null;
  }

  /** These options as the end of an address. */
  address(): string {
    const keys = [
      this.view === 'debugger' && 'view=debugger',
      this.verdict && `verdict=${this.verdict}`,
      this.isEmbedded && 'embed',
    ];
    return keys.flatMap((key) => (key ? `&${key}` : [])).join('');
  }

  /** Whether the page may tell a run's verdict. Lessons and puzzles hide it until the viewer asks. */
  reveals({ scenario, captions, puzzle }: RunDocument): boolean {
    if (captions?.length || puzzle) this.lessons.add(scenario);
    return this.verdict ? this.verdict === 'shown' : !this.isEmbedded && !this.lessons.has(scenario);
  }
}
