// The content of the course: the book's pages and the library, from src/commands/play/course.rs.

import { lexer, type Token, type Tokens } from 'marked';
import type { Content, Scenario } from '../generated/course.ts';
import { words } from '../src/commands.js';

export type { Scenario };

export interface Lesson {
  page: string;
  number: number;
  title: string;
  problem: string;
  ideas: string;
  puzzles: Scenario[];
}

declare const squallCourse: Content;

export const { texts, scenarios } = squallCourse;

/** This page's path in the course, without `.html`. */
export const PAGE = document.documentElement.dataset.page ?? '';
export const ROOT = '../'.repeat(PAGE.split('/').length - 1);

export const tokensOf = (page: string): Token[] => lexer(texts[page] ?? '');
export const isTable = (token: Token): token is Tokens.Table => token.type === 'table';
export const isHeading = (token: Token): token is Tokens.Heading => token.type === 'heading';
export const linksOf = (cell?: Tokens.TableCell) =>
  cell?.tokens.filter((token): token is Tokens.Link => token.type === 'link') ?? [];
export const capitalized = (text: string) => text.charAt(0).toUpperCase() + text.slice(1);
export const playerOf = (scenario: string) => `${ROOT}index.html?scenario=${scenario}`;

/** The run of a `squall play` command. Its `url` selects the first run, and the player applies the `fragment` to it. */
export interface Play {
  scenario: string;
  url: string;
  fragment: string;
}

/** Reads `squall play SCENARIO-OR-LINK [--set …] [--seed …]`. Returns null for anything that needs a terminal. */
export function playOf(command: string): Play | null {
  const [program, verb, target, ...options] = (words(command) ?? []) as string[];
  if (program !== 'squall' || verb !== 'play' || !target || command.includes('\n')) return null;
  const link = target.startsWith('#') ? new URLSearchParams(target.slice(1)) : null;
  const scenario = link?.get('scenario') ?? target;
  if (!scenarios.some(({ name }) => name === scenario)) return null;
  let changes = '';
  while (options.length > 0) {
    const [, key, value] = /^--(set|seed)(?:=(.*))?$/s.exec(options.shift() ?? '') ?? [];
    if (!key) return null;
    changes += `&${key}=${encodeURIComponent(value ?? options.shift() ?? '')}`;
  }
  const url = playerOf(scenario);
  return link ? { scenario, url, fragment: target.slice(1) + changes } : { scenario, url: url + changes, fragment: '' };
}

/** The run that a code block embeds. */
export const embeddedBy = (token: Token) => (token.type === 'code' && token.lang === 'sh' ? playOf(token.text) : null);

/** The lessons, from the table in lessons.md. A lesson's puzzles are those that it embeds. */
export function readLessons(): Lesson[] {
  const rows = tokensOf('lessons').find(isTable)?.rows ?? [];
  return rows.map(([first, problem, ideas], index) => {
    const [link] = linksOf(first);
    const page = link?.href.replace(/\.md$/, '') ?? '';
    const played = new Set(tokensOf(page).flatMap((token) => embeddedBy(token)?.scenario ?? []));
    const names = [...played].filter((name) => name.startsWith('puzzle/'));
    const puzzles = names.flatMap((name) => scenarios.filter((scenario) => scenario.name === name));
    return {
      page,
      number: index + 1,
      title: link?.text ?? '',
      problem: problem?.text ?? '',
      ideas: ideas?.text ?? '',
      puzzles,
    };
  });
}

/** For each run that a lesson embeds, the titles of the lesson and of its sections with that run. */
export function readSubjects(): Map<string, string> {
  const subjects = new Map<string, string>();
  for (const { page, title } of readLessons()) {
    let section = '';
    for (const token of tokensOf(page)) {
      if (isHeading(token)) section = token.text;
      const scenario = embeddedBy(token)?.scenario;
      if (scenario) subjects.set(scenario, `${subjects.get(scenario) ?? ''} ${title} ${section}`);
    }
  }
  return subjects;
}
