// The debugger's list of changes, the command that repeats the run, and the earlier runs of this visit.

import { withoutEdit } from '../lecture/added.ts';
import type { Run } from '../lecture/run.ts';
import { quoted } from '../src/commands.js';
import { copy } from '../src/copy.js';
import type { Live } from '../state/live.ts';
import { type Notation, savedName } from '../state/save.ts';
import type { Edit } from '../state/world.ts';
import { element, find, textButton } from './elements.ts';

const PREFIXES: Record<string, string> = { set: '--set ', requests: 'request at ' };

export class ChangesPanel {
  private readonly live: Live;
  private readonly recordedVerdict: string;
  private run: Run | null = null;

  constructor(live: Live, recordedVerdict: string) {
    this.live = live;
    this.recordedVerdict = recordedVerdict;
    find('copy').addEventListener('click', () => copy(find('copy'), find('command').textContent));
    find('notation').addEventListener('change', () => this.drawCommand());
    find('undo-all').addEventListener('click', () =>
      live.change((world) => ({ world: world.with({ made: world.givenEdits }) })),
    );
  }

  draw(run: Run) {
    const { world, about } = this.live;
    this.run = run;
    this.drawEarlier();
    this.drawCommand();
    find('made').hidden = world.isRecorded;
    find('lines').replaceChildren(...world.made.map((edit) => this.item(edit)));
    find('undo-all').hidden = world.ownEdits.length < 2;
    const recorded = world.scenario === world.source ? ` Recorded run: ${this.recordedVerdict}.` : '';
    find('now-then').textContent = `Verdict: ${run.document.verdict}.${recorded}`;
    find('print').textContent = about ? `Fingerprint ${about.fingerprint}` : '';
    find('notes').textContent = about?.notes.join('\n') ?? '';
    find('notes').hidden = !about?.notes.length;
  }

  private drawCommand() {
    const { world, about } = this.live;
    const file = savedName(world, find<HTMLSelectElement>('notation').value as Notation);
    find('command').textContent = world.needsSaving ? `squall run ${quoted(file)}` : (about?.command ?? '');
    find('where').textContent = `Same run in a terminal${world.needsSaving ? ', once the scenario is saved' : ''}:`;
  }

  private item(edit: Edit): HTMLElement {
    const line = (PREFIXES[edit.list] ?? '') + edit.line;
    const onclick = () =>
      this.live.change((world) => this.run && { world: world.with({ made: withoutEdit(this.run, world.made, edit) }) });
    const undo = element('button', { type: 'button', ariaLabel: `Undo ${line}`, onclick }, 'Undo');
    return element('li', {}, element('code', {}, line), undo);
  }

  private drawEarlier() {
    const { live } = this;
    const others = [...live.earlier].filter(([address]) => address !== '' && address !== live.world.address());
    const items = others.map(([, { world, verdict }]) => {
      const button = textButton(world.label(), () => live.change(() => ({ world, from: null })));
      return element('li', {}, button, `: ${verdict}`);
    });
    find('earlier').hidden = items.length === 0;
    find('earlier')
      .querySelector('ul')
      ?.replaceChildren(...items);
  }
}
