// What the scenario's author says of a run: what it is, what to look for, what to change next.

import { addressOfCommand } from './commands.js';
import { copy } from './copy.js';

/** `Change next: squall run … --set …: what it does`; a command may have colons between quotes. */
const CHANGE = /^Change next: (squall (?:'[^']*'|"[^"]*"|[^'":]|:(?! ))*): (.*)$/s;

function paragraph(box, text) {
  const made = box.appendChild(document.createElement('p'));
  const [, label, rest] = /^(Source|Look for|Change next): (.*)$/s.exec(text) ?? [null, '', text];
  if (label) made.appendChild(document.createElement('b')).textContent = `${label}: `;
  quote(made, rest);
}

/** Adds a text, with what is between backticks as code. */
function quote(box, text) {
  text.split('`').forEach((part, place) => {
    if (place % 2 === 0) box.append(part);
    else box.appendChild(document.createElement('code')).textContent = part;
  });
}

/** A command with a button that copies it and, where the page can run it, a link that does. */
function command(box, line, effect, isLive) {
  const made = box.appendChild(document.createElement('p'));
  made.appendChild(document.createElement('code')).textContent = line;
  const button = made.appendChild(document.createElement('button'));
  [button.type, button.textContent] = ['button', 'Copy'];
  button.addEventListener('click', () => copy(button, line));
  const address = isLive && addressOfCommand(line);
  if (address) {
    const link = made.appendChild(document.createElement('a'));
    [link.href, link.textContent] = [address, 'Run here'];
  }
  if (!effect) return;
  made.append(document.createElement('br'));
  quote(made, effect);
}

/** `isChanged` where the page shows another run than the one that these words are about. */
export function tell(box, { about, notes, replay }, isLive, isChanged) {
  if (isChanged) paragraph(box, 'This run was changed. Without the changes:');
  if (about) paragraph(box, about);
  let isFirst = true;
  for (const note of notes) {
    const [, line, effect] = CHANGE.exec(note) ?? [];
    if (!line) {
      paragraph(box, note);
      continue;
    }
    if (isFirst) paragraph(box, 'Change next: ');
    isFirst = false;
    command(box, line, effect, isLive);
  }
  paragraph(box, 'Every event in a terminal:');
  command(box, replay, '', false);
}
