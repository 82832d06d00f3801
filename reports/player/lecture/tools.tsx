// The line that says what a gesture does, and the tools for what a plain click does not do.

import './tools.css';
import { listed } from '../src/words.js';
import type { Hands, Tool } from './hands.ts';
import type { LecturePage } from './page.tsx';

const TOOLS: [tool: Tool, label: string, prompt: string][] = [
  ['Read', 'Read', 'Choose the node that gets the read.'],
  ['Write', 'Write', 'Choose the node that gets the write.'],
  ['Timeout', 'Time out', 'Choose the node whose next timer fires now.'],
  ['Pause', 'Pause', 'Choose the node that pauses.'],
  ['Partition', 'Split', 'Draw a line through the picture, or choose everybody on one side.'],
  ['Inspect', 'Inspect', 'Choose a node or a message to see its fields.'],
  ['Edit', 'Edit', 'Choose a service to change it. Drag from one to another to add a call.'],
];

const REQUESTS = ['Write', 'Read'] as const;

function hint({ moves, host, run }: LecturePage, hands: Hands): string {
  if (hands.side.length > 0) return `On one side: ${listed(hands.side.map((peer) => run.name(peer)))}.`;
  const verb = matchMedia('(hover: none)').matches ? 'Tap' : 'Click';
  const move = hands.aim && hands.moveAt(hands.aim);
  if (host.live && move && !move.refusal)
    return `${hands.aim === document.activeElement ? 'Enter' : verb}: ${move.label}`;
  const prompt = TOOLS.find(([tool]) => tool === hands.tool)?.[2];
  if (prompt) return prompt;
  if (!host.live) return 'This page only plays the recorded run. With “squall play” you can change it.';
  const clicks = [
    moves.allows('Crash') && 'a node to crash it',
    moves.allows('Cut') && !host.options.clocks && 'a link to cut it',
    moves.allows('Drop') && 'a message to drop it',
    run.document.puzzle && moves.allows('Heal') && 'a fault to end it',
  ].filter(Boolean);
  const line = moves.allows('Partition') && verb === 'Click' ? ' Draw a line to split the network.' : '';
  const hasButtons = TOOLS.some(([tool]) => tool !== 'Inspect' && tool !== 'Edit' && moves.allows(tool));
  const gestures = `${clicks.length > 0 ? `${verb} ${clicks.join(', ')}.` : ''}${line}`;
  return gestures || (hasButtons ? 'Go to a moment, press a button, then choose a node.' : '');
}

/** Times all followers out at the same instant, which provokes a split vote. */
function AllFollowers({ page, hands }: { page: LecturePage; hands: Hands }) {
  const followers = page.scene.followers?.(page.cursor.time) ?? [];
  if (followers.length < 2) return null;
  const timeOut = () => {
    hands.take(null);
    page.make(({ moves }) => followers.map((peer) => moves.timeout(peer)));
  };
  return (
    <button type="button" id="l-followers" title="Time out all followers at once, to split the vote." onClick={timeOut}>
      All followers
    </button>
  );
}

export function Tools({ page, hands }: { page: LecturePage; hands: Hands }) {
  const { host, moves, run } = page;
  // Pause has a button only where a puzzle needs it.
  const isOffered = (tool: Tool) =>
    tool === 'Inspect'
      ? !host.options.isEmbedded
      : tool === 'Edit'
        ? page.scene.editor
        : host.live && moves.allows(tool) && (tool !== 'Pause' || run.document.puzzle);
  const request = moves.entrance === undefined ? undefined : REQUESTS.find(isOffered);
  const offered = TOOLS.filter(([tool]) => isOffered(tool) && !(request && REQUESTS.some((own) => own === tool)));
  return (
    <div class="l-tools">
      <p id="l-hint" class={hands.tool ? 'l-asking' : ''}>
        {hint(page, hands)}
      </p>
      {hands.tool === 'Timeout' && <AllFollowers page={page} hands={hands} />}
      <div>
        {request && (
          <button
            type="button"
            id="l-request"
            onClick={() => page.make((current) => [current.moves.request(request, 0)])}
          >
            Send a request
          </button>
        )}
        {offered.map(([tool, label, prompt]) => {
          const isReady = tool === 'Partition' && hands.side.length > 0;
          return (
            <button
              key={tool}
              type="button"
              id={`l-${tool.toLowerCase()}`}
              title={prompt}
              aria-pressed={hands.tool === tool}
              onClick={() => (isReady ? hands.splitChosen() : hands.take(hands.tool === tool ? null : tool))}
            >
              {isReady ? 'Split now' : label}
            </button>
          );
        })}
      </div>
    </div>
  );
}
