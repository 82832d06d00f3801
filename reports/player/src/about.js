// What the scenario's author says of a run: what it is, what to look for, what to change next.

import { addressOfCommand } from './commands.js';
import { copy } from './copy.js';

function paragraph(box, text, label) {
  const made = box.appendChild(document.createElement('p'));
  if (label) made.appendChild(document.createElement('b')).textContent = `${label}: `;
  quote(made, text);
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

/** Adds the sections of the scenario's header comment. */
function tellHeader(box, { story, source, look_for: lookFor, changes }, isLive) {
  for (const text of story) paragraph(box, text);
  if (source) paragraph(box, source, 'Source');
  if (lookFor) paragraph(box, lookFor, 'Look for');
  if (changes.length > 0) paragraph(box, '', 'Change next');
  for (const change of changes) {
    if (change.command) command(box, change.command, change.effect, isLive);
    else paragraph(box, change.effect);
  }
}

/** `isChanged` where the page shows another run than the one that these words are about. */
export function tell(box, { about, header, replay }, isLive, isChanged) {
  if (isChanged) paragraph(box, 'This run was changed. Without the changes:');
  if (about) paragraph(box, about);
  if (header) tellHeader(box, header, isLive);
  paragraph(box, 'Every event in a terminal:');
  command(box, replay, '', false);
}
