// The steps between a client's first attempt and its result: redirects and retries.

import { FATE } from '../src/flights.js';
import { IS } from '../src/kinds.js';
import { duration } from '../src/time.js';
import type { Flight, Operation, Run, Step } from './run.ts';

/** The most retries of one operation that have steps, besides its last one. */
const RETRIES_MAX = 5;

/** By the kind of a reply. */
const REPLIES: Record<string, string> = {
  redirect: 'the redirect',
  rejected: 'a rejection',
  failed: 'an error',
  reset: 'a connection reset',
};

function refusalsOf(run: Run, operation: Operation): Flight[] {
  const { what, number } = run.events;
  return run.flights
    .between(operation.from, operation.left)
    .filter(
      ({ sent, kind }) => what[sent] === IS.reply && number[sent] === operation.place && run.texts[kind] !== 'done',
    );
}

/** Why an operation failed. Its history says “rejected” also after a redirect, and when the node was down. */
export function failureOf(run: Run, operation: Operation): string {
  const last = refusalsOf(run, operation).find(({ until }) => until === operation.left);
  if (last && run.texts[last.kind] === 'redirect') return 'the client gives up after the redirect';
  const attempt = operation.attempts.at(-1);
  const request = run.flights.between(operation.from, operation.left).find(({ sent }) => sent === attempt);
  const wasDown = request && request.until <= operation.left && run.life(request.to - 1, request.until) === 'down';
  return wasDown ? `${run.name(request.to)} was down` : operation.answer;
}

export function retrySteps(run: Run, operation: Operation): Step[] {
  const [{ at }, replies] = [run.events, refusalsOf(run, operation)];
  return operation.attempts.flatMap((attempt, index, all) => {
    if (index > RETRIES_MAX && index < all.length - 1) return [];
    const [from = 0, until = operation.left] = [at[attempt], at[all[index + 1] ?? -1]];
    const redirects = replies.filter((own) => run.texts[own.kind] === 'redirect' && from <= own.at && own.at < until);
    const retries = index > 0 ? [retry(run, operation, index, replies)] : [];
    return [...retries, ...redirects.map((reply) => redirect(run, operation, reply))];
  });
}

const verbOf = ({ asked }: Operation) => asked.split(' ')[0];

/** The role of the nodes that took the successful operations of this kind; undefined unless they all had the same. */
function servingRole(run: Run, operation: Operation): string | undefined {
  const served = run.operations.filter(
    (own) => own.end === 'ok' && own.attempts.length > 0 && verbOf(own) === verbOf(operation),
  );
  // A node can gain or lose its role while the operation is under way.
  const rolesOf = ({ attempts, until }: Operation) => {
    const last = attempts.at(-1) ?? 0;
    return [run.events.at[last] ?? 0, until].map((time) => run.status((run.events.peer[last] ?? 0) - 1, time)?.role);
  };
  const [first = [], ...others] = served.map(rolesOf);
  return first.findLast((role) => role && others.every((roles) => roles.includes(role)));
}

function redirect(run: Run, operation: Operation, { at, from, to }: Flight): Step {
  const [needed, own] = [servingRole(run, operation), run.status(from - 1, at)?.role];
  const why = needed && own && own !== needed ? `is not the ${needed}` : 'does not serve the request';
  const text = `${run.name(from)} ${why}, and tells ${run.name(to)} to ask another node`;
  return { at, text, kind: 'retry', rank: 1, who: [from] };
}

function retry(run: Run, { attempts, client, asked }: Operation, index: number, replies: Flight[]): Step {
  const events = attempts.slice(index - 1, index + 1);
  const [since = 0, at = 0] = events.map((event) => run.events.at[event]);
  const [previous, next] = events.map((event) => run.name(run.events.peer[event] ?? 0));
  const reply = replies.findLast((own) => own.fate === FATE.delivered && own.at >= since && own.until <= at);
  const why = reply
    ? `${REPLIES[run.texts[reply.kind] ?? '']} from ${run.name(reply.from)}`
    : `${duration(at - since)} without a result from ${previous}`;
  const text = `After ${why}, ${run.name(client)} sends “${asked}” to ${next}${next === previous ? ' again' : ''}`;
  return { at, text, kind: 'retry', rank: 1, who: [client] };
}
