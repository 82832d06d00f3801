// The debugger's panel with the story of a violation. Each sentence leads to its instant.

import { element } from '../panels/elements.ts';
import { explainedCheck, fetchExplanation } from './explanation.js';
import { instant } from './time.js';

export class Why {
  /** `told` is called when the engine has told the story. */
  constructor(run, live, cursor, told) {
    [this.run, this.live, this.cursor, this.told] = [run, live, cursor, told];
    [this.box, this.button] = [document.getElementById('p-why'), document.getElementById('p-ask-why')];
    this.check = explainedCheck(run);
    this.isOpen = false;
    this.button.hidden = !this.check;
    this.button.addEventListener('click', () => this.show(!this.isOpen));
  }

  /** Opens or closes the panel. It stays open for the next run that fails. */
  async show(isOpen) {
    const { box, check, run } = this;
    this.isOpen = isOpen;
    this.button.setAttribute('aria-expanded', isOpen);
    box.hidden = !isOpen || !check;
    if (box.hidden) return;
    const headline = element('p', { textContent: `${check.name}: ${check.headline || check.detail}` });
    box.replaceChildren(headline, element('p', { role: 'status', textContent: 'Looking for the cause…' }));
    const trouble = await fetchExplanation(run, this.live);
    const { causes = [], events = [] } = run.document.explanation ?? {};
    const when = ({ at }) => `${instant(at, run.ended)} `;
    box.replaceChildren(headline, ...this.list('Why it fails', causes, () => ''), ...this.list('How it came about', events, when));
    if (trouble) box.append(element('p', { role: 'status', textContent: trouble }));
    box.scrollIntoView({ block: 'nearest' });
    this.told();
  }

  list(title, steps, prefix) {
    if (steps.length === 0) return [];
    const list = element('ol');
    for (const step of steps) {
      const button = element('button', { type: 'button', className: 'p-text', onclick: () => this.cursor.seek(step.at) });
      button.append(element('b', { textContent: prefix(step) }), element('span', { textContent: step.text }));
      list.appendChild(element('li')).append(button);
    }
    return [element('h2', { textContent: title }), list];
  }
}
