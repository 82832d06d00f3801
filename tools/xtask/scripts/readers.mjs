// Parses the Mermaid and ShiViz exports in the current folder. `cargo xtask readers` runs it.
import { readFileSync } from 'node:fs';
import mermaid from 'mermaid';

const kind = await mermaid.parse(readFileSync('run.mermaid', 'utf8'));
if (kind.diagramType !== 'sequence') throw new Error(JSON.stringify(kind));
console.log('mermaid', kind.diagramType);
const events = [...readFileSync('run.shiviz', 'utf8').matchAll(/(?<event>.*)\n(?<host>\S*) (?<clock>{.*})\n/g)];
if (events.some(({ groups }) => !(groups.host in JSON.parse(groups.clock)))) throw new Error('an event without its clock');
console.log('shiviz', events.length, 'events');
