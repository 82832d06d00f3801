// A viewer who changes a run at random, with the page's own moves and the program's engine.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { type Move, Moves } from '../../lecture/moves.ts';
import { Options } from '../../lecture/options.ts';
import { type Host, LecturePage } from '../../lecture/page.tsx';
import { activeClients, nodePeers } from '../../lecture/places.ts';
import type { Run } from '../../lecture/run.ts';
import { Refusal } from '../../src/engine.js';
import { Run as RecordedRun } from '../../src/run.js';
import { News } from '../../state/news.ts';
import { World } from '../../state/world.ts';
import type { Scenario } from './oracle.ts';

/** The changed runs of one game. Each adds a gesture to the one before. */
const GESTURES = 5;

/** Asks the engine as the server of `squall play` does. */
async function ask(request: object) {
  const child = spawn(process.env.SQUALL ?? 'squall', ['play', '--answer-request']);
  child.stdin.write(`${JSON.stringify(request)}\n`);
  const [output, trouble] = await Promise.all([text(child.stdout), text(child.stderr)]);
  if (!output) throw new Error(trouble);
  const reply = JSON.parse(output);
  if (reply.error) throw new Refusal(reply.error);
  return reply;
}

export async function worldOf(scenario: Scenario): Promise<World> {
  const [name = '', ...set] = [scenario].flat();
  const isLibrary = !name.endsWith('.ron');
  const source = isLibrary ? (await ask({ show: name })).text : readFileSync(`${process.env.ROOT}/${name}`, 'utf8');
  return new World({ name, text: source, set, seed: null, isLibrary });
}

export async function play(world: World, address = ''): Promise<LecturePage> {
  const { document } = await ask({ play: { world: world.request(), from: 0 } });
  return pageOf(document, { world }, address);
}

export function pageOf(document: object, live: object | null = null, address = ''): LecturePage {
  const host = { live, options: new Options(), news: new News(() => {}) };
  host.options.read(address);
  return new LecturePage(new RecordedRun(document) as unknown as Run, host as unknown as Host);
}

/** Draws numbers in [0, 1). */
function stream(seed: string): () => number {
  let count = 0;
  return () => createHash('sha256').update(`${seed} ${count++}`).digest().readUInt32BE() / 2 ** 32;
}

function gesture({ run, edits, scene, steps }: LecturePage, random: () => number): Move[] {
  const pick = <T>(items: T[]) => items[Math.floor(random() * items.length)];
  // A viewer mostly acts at a step, and often makes several changes at one moment.
  const time =
    pick([pick(steps)?.at, pick(steps)?.at, pick(run.document.faults)?.at, undefined]) ??
    Math.floor((random() * run.until) / 1e6) * 1e6;
  const moves = new Moves(run, time, edits, scene.entrance);
  const [nodes, clients] = [nodePeers(run), activeClients(run)];
  const node = pick(nodes) ?? 1;
  const other = pick([...nodes, ...clients.slice(0, 1)].filter((peer) => peer !== node));
  const [flight, fault] = [pick(run.flights.between(time, time)), pick(run.faultsAt(time - 1e6))];
  const side = [...nodes, ...clients].filter(() => random() < 0.5);
  const all = [
    [moves.node(node)],
    [moves.pause(node)],
    [moves.timeout(node)],
    [moves.request('Read', node)],
    [moves.request('Write', node)],
    [moves.split(side, clients)],
    other ? [moves.link([other], [node])] : [],
    flight ? [moves.drop(flight.place)] : [],
    fault ? [moves.heal(fault)] : [],
    fault ? moves.endAll() : [],
  ];
  return pick(all) ?? [];
}

/** Yields the page after each gesture of a game in `world`. */
export async function* game(world: World, start: LecturePage, seed: number) {
  const random = stream(`${start.run.document.scenario} ${seed}`);
  let page = start;
  for (let made = 0, tries = 0; made < GESTURES && tries < 20 * GESTURES; tries += 1) {
    const added = gesture(page, random).flatMap(({ add }) => add ?? []);
    if (added.length === 0) continue;
    // Some nodes take no requests, such as a log's controller. The page then keeps its run.
    const next = await play(world.with({ made: [...page.edits, ...added] }), start.host.options.address()).catch(
      (trouble) => {
        if (!(trouble instanceof Refusal) || !trouble.message.includes('takes no requests')) throw trouble;
      },
    );
    if (!next) continue;
    [page, made] = [next, made + 1];
    yield page;
  }
  assert.ok(page !== start, `no gesture changes ${start.run.document.scenario}`);
}
