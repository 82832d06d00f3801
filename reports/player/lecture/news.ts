// The page's status: the work in progress, and the last thing that went wrong. Both views show it.

export const NO_ENGINE =
  'This page has no engine, so it only plays the recorded run. To change a run, open it in a terminal:';
export const LINK_NEEDS_ENGINE =
  'This link holds changes that this page cannot run, because it has no engine. You see the unchanged run. ' +
  'For the changed one, run this in a terminal:';

export class News {
  doing = '';
  wrong = '';
  private readonly changed: () => void;

  constructor(changed: () => void) {
    this.changed = changed;
  }

  /** Whether the message leads up to the command that opens the run with an engine. */
  get needsEngine(): boolean {
    return this.wrong === NO_ENGINE || this.wrong === LINK_NEEDS_ENGINE;
  }

  tell(news: { doing?: string; wrong?: string }) {
    Object.assign(this, news);
    this.changed();
  }
}
