// The page's status: the work in progress, and the last thing that went wrong. Both views show it.

import type { Span } from '../generated/teaching.ts';
import { SERVER_ENDED } from '../src/engine.js';

export const NO_ENGINE =
  'This page has no engine, so it only plays the recorded run. To change a run, open it in a terminal:';
export const LINK_NEEDS_ENGINE =
  'This link holds changes that this page cannot run, because it has no engine. You see the unchanged run. ' +
  'For the changed one, run this in a terminal:';

export class News {
  doing = '';
  wrong = '';
  /** The place of the error in the scenario's text. */
  span: Span | null = null;
  /** Repeats the work that failed, if that can help. */
  retry: (() => void) | null = null;
  private readonly changed: () => void;

  constructor(changed: () => void) {
    this.changed = changed;
  }

  /** Whether the message leads up to the command that opens the run with an engine. */
  get needsEngine(): boolean {
    return [NO_ENGINE, LINK_NEEDS_ENGINE, SERVER_ENDED].includes(this.wrong);
  }

  tell(news: Partial<Pick<News, 'doing' | 'wrong' | 'span' | 'retry'>>) {
    Object.assign(this, 'wrong' in news ? { span: null, retry: null } : {}, news);
    if (this.needsEngine) this.retry = null;
    this.changed();
  }
}
