// The kinds of events of a recording, in the words of `squall replay`.

/** Those from `send` on are effects: what a node asked for while it handled the event before them. */
export const WHATS = ['boot', 'message', 'timer', 'request', 'synced', 'faster', 'slower', 'stop', 'disconnect', 'drop', 'invoke',
  'attempt', 'complete', 'fault', 'heal', 'up', 'crash', 'halted', 'pause', 'resume', 'send', 'reply', 'mark', 'status', 'halt', 'log'];

/** The number of each kind. */
export const IS = Object.fromEntries(WHATS.map((word, place) => [word, place]));
