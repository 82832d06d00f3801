// Plays the games of a family, and judges every caption. Corrupted captions show that the rules can fail.

import assert from 'node:assert/strict';
import type { LecturePage } from '../../lecture/page.tsx';
import { stepsOf } from '../../lecture/steps.ts';
import { documentOf, programPage } from '../programs.js';
import { COMMON } from './common.ts';
import { game, pageOf, play, worldOf } from './game.ts';
import { accepts, type Family, type Rule, State } from './oracle.ts';

/** The share of corrupted statements that must be rejected. A few are true by chance. */
const REJECTED_MIN = 0.85;
/** The most statements of one rule that are corrupted. */
const CORRUPTED_MAX = 10;

/** Splits a caption, at the ends of sentences and at semicolons, into statements that each have a rule. */
function statements(text: string, find: (statement: string) => Rule | undefined): [string, Rule][] | null {
  for (const { index, 0: gap } of text.matchAll(/(?<=[.?!]) |; |$/g)) {
    const [first, rest] = [text.slice(0, index), text.slice(index + gap.length)];
    const found = find(first);
    const others = found && (rest ? statements(rest, find) : []);
    if (found && others) return [[first, found], ...others];
  }
  return null;
}

/** The statement with one name or number changed, in every way. */
function corruptions(text: string, { nodes }: State): string[] {
  return [...text.matchAll(/[\w-]*\d\b/g)].map(({ index, 0: word }) => {
    const isNode = nodes.length > 1 && nodes.includes(word);
    const other = isNode ? nodes.at(nodes.indexOf(word) - 1) : word.replace(/\d+$/, (own) => `${2 * Number(own) + 7}`);
    return text.slice(0, index) + other + text.slice(index + word.length);
  });
}

class Judge {
  readonly rules: Rule[];
  /** One example of each form of a wrong caption. */
  readonly wrong = new Map<string, string>();
  readonly trials = new Map<Rule, { uses: number; rejected: number; accepted: string[] }>();
  captions = 0;

  constructor(rules: Rule[]) {
    this.rules = rules;
  }

  read({ run, scene }: LecturePage, link: string) {
    const steps = [true, false].flatMap((isRevealed) => stepsOf(run, scene, isRevealed));
    for (const { at, text } of new Map(steps.map((step) => [`${step.at} ${step.text}`, step])).values()) {
      if (process.env.SQUALL_CAPTIONS_LOG) console.log(at, text);
      this.captions += 1;
      const state = new State(run, at);
      const proof = statements(text, (own) => this.rules.find((rule) => accepts(rule, state, own)));
      for (const [own, rule] of proof ?? []) this.corrupt(rule, state, own);
      const example = `false, or known to no rule: ${text}\n    squall play '#t=${at}ns${link}'`;
      const form = text.replace(/\d+/g, '');
      if (!proof && !this.wrong.has(form)) this.wrong.set(form, example);
    }
  }

  private corrupt(rule: Rule, state: State, text: string) {
    const trial = this.trials.get(rule) ?? { uses: 0, rejected: 0, accepted: [] };
    this.trials.set(rule, trial);
    trial.uses += 1;
    if (trial.uses > CORRUPTED_MAX) return;
    const changed = corruptions(text, state).map((own) => [state, own] as const);
    for (const [when, own] of [...changed, [state.when(Math.floor(state.at / 7) - 1), text] as const]) {
      if (accepts(rule, when, own)) trial.accepted.push(`${own} (${when === state ? `was: ${text}` : 'too early'})`);
      else trial.rejected += 1;
    }
  }
}

/** Throws unless all captions are true. Returns a summary. */
export async function campaign(family: Family): Promise<string> {
  const { view, address, check, scenarios, more = [], programs = [], rules } = family;
  const games = process.env.SQUALL_CAPTIONS;
  assert.match(games ?? '1', /^\d+$/, 'SQUALL_CAPTIONS must be a number of games');
  const judge = new Judge([...rules, ...COMMON]);
  for (const scenario of games ? [...scenarios, ...more] : scenarios) {
    const world = await worldOf(scenario);
    const start = await play(world, address);
    assert.equal(start.viewName, view, `the view of ${scenario}`);
    const read = (page: LecturePage) => {
      check?.(page.run);
      judge.read(page, world.with({ made: page.edits }).link() + page.host.options.address());
    };
    read(start);
    for (let seed = 1; seed <= Number(games ?? 1); seed += 1) {
      for await (const page of game(world, start, seed)) read(page);
    }
  }
  for (const mode of programs) {
    const page = pageOf(documentOf(programPage(mode)));
    assert.equal(page.viewName, view, `the view of the program in mode ${mode}`);
    judge.read(page, '');
  }
  assert.ok(judge.wrong.size === 0, [...judge.wrong.values()].join('\n'));
  for (const [{ pattern }, { rejected }] of judge.trials) assert.ok(rejected > 0, `${pattern} rejects nothing`);
  const trials = [...judge.trials.values()];
  const rejected = trials.reduce((sum, trial) => sum + trial.rejected, 0);
  const all = trials.reduce((sum, trial) => sum + trial.accepted.length, rejected);
  const summary = `${rejected} of ${all} corruptions rejected`;
  assert.ok(
    rejected / all >= REJECTED_MIN,
    [summary, ...trials.flatMap(({ accepted }) => accepted[0] ?? [])].join('\n'),
  );
  const used = rules.filter((rule) => judge.trials.has(rule)).length;
  return `${judge.captions} captions, ${used} of the view's ${rules.length} rules used, ${summary}`;
}
