// What a family of models adds to the lecture view: a picture, captions and settings.

import type { ComponentChildren, JSX } from 'preact';
import type { Edit } from '../state/world.ts';
import type { Hands } from './hands.ts';
import type { Move } from './moves.ts';
import type { LecturePage } from './page.tsx';
import type { Flight, Operation, Run, Step } from './run.ts';

export interface Size {
  width: number;
  height: number;
}

/** A rectangle of the picture, in CSS pixels. */
export interface Box extends Point, Size {}

export interface Point {
  x: number;
  y: number;
}

/** The moment to draw, and the room for it. */
export interface Frame {
  run: Run;
  time: number;
  /** The last event up to `time`; -1 outside the recorded part. */
  event: number;
  /** The step whose caption shows. */
  step: Step | null;
  /** The whole picture. On a phone it is higher than wide. */
  box: Box;
  /** The size of normal text in pixels: 14 on a phone, 18 on a laptop, 26 on a projector. Up to a fifth less is readable. */
  em: number;
  /** Whether the viewer has asked for the verdict. Until then, a picture must not give it away. */
  isRevealed: boolean;
}

/** A setting of the scenario that the viewer can change. */
export interface Setting {
  label: string;
  /** The path for `--set`. */
  path: string;
  /** The current value, as a `value` of `choices`. */
  value: string;
  /** `value` is in the notation of `--set`. */
  choices: { label: string; value: string }[];
}

/** Changes the system itself. Its parts are the picture's elements with `data-part="NAME"`. */
export interface Editor {
  /** Shows beside the picture while the viewer holds the tool `Edit`. */
  panel(hands: Hands): JSX.Element;
  /** The viewer has dragged from one part to another. */
  connect(from: string, to: string): void;
  /** Null for a change that belongs to an earlier one; undefined for one that the editor does not know. */
  words(edit: Edit): string | null | undefined;
}

/** A view of one run. */
export interface Scene {
  /** The content of an `<svg>` whose units are CSS pixels. */
  picture(frame: Frame): JSX.Element;
  /** The size that the picture needs for readable text, if `room` may be too small. The viewer scrolls to the rest. */
  sizeIn?(room: Size, em: number): Size;
  /** Steps whose captions say why. They replace the run's own steps of the kinds in `replaces`. */
  steps: Step[];
  replaces?: string[];
  /** Whether messages and the first operations are steps, because the run declares little else. */
  followsMessages?: boolean;
  settings?: Setting[];
  editor?: Editor | undefined;
  /** An operation's name in a witness. Default: its call, as in the history. */
  operationName?(operation: Operation): string;
  /** Whether the picture is complete outside the recorded part too. */
  coversWholeRun?: boolean;
  /** Whether the picture needs the whole width of the window, so that the story goes below it. */
  needsWidth?: boolean;
  /** The node that takes every request, in a system where the viewer can choose neither the node nor the operation. */
  entrance?: number;
  /** The running nodes, as peers, that wait for an election timeout. The viewer can time them out together. */
  followers?(time: number): number[];
  /** The name under which the system keeps or breaks its promises. Default: the verdict speaks of safety. */
  protocol?: string | undefined;
  /** The reason why an operation has no answer yet, in a few words. */
  waitsFor?(operation: Operation, time: number): string | undefined;
  /** The move of an element with `data-move="NAME"`, which takes effect at the instant `at`. */
  move?(name: string, at: number): Move | null;
  /** The words for an edit that `move` has made. */
  words?(edit: Edit): string | undefined;
}

export interface View {
  name: string;
  /** Null if the model does not show the facts that this view draws. */
  scene(run: Run, page: LecturePage): Scene | null;
}

/**
 * The debugger's additions to a cluster. With them, clients are small, notes go wherever there is room, and a message
 * shows its whole path, its arrival, and whether it is late or a duplicate.
 */
export interface Detail {
  /** The selected node or client. */
  peer?: number;
  /** The selected message. */
  flight?: number;
  /** The operation that each client waits for. */
  running: Map<number, Operation>;
}

/** The properties of `Cluster`, which draws nodes, links, clients, messages and faults, and takes the gestures. */
export interface ClusterProps {
  frame: Frame;
  box: Box;
  /** The centre of each peer. Default: nodes on a ring, and clients beside it. */
  place?: (peer: number) => Point;
  /** The radius of a node. Default: as large as fits. */
  radius?: number;
  /** The nodes to draw small and quiet, as peers. Default: the managed nodes. */
  minor?: number[];
  /** The nodes that stand apart, as peers. They are small, and have no notes, links or side of a partition. */
  detached?: number[];
  /**
   * A node's colour and the line below its name. Default: by its role. `state` has all that the picture tells of the
   * node, for its accessible name. Default: the note. `names` replace its own; the first that fits shows.
   */
  look?: (node: number) => { fill?: string; ink?: string; note?: string; state?: string; names?: string[] };
  /** Draws around a node, with the origin at its centre. */
  decorate?: (node: number, radius: number) => ComponentChildren;
  /** The room of a node's decoration, from its centre, which labels of messages must not cover. */
  decoration?: (node: number, radius: number) => Box | undefined;
  /** Draws between the links and the nodes. */
  underlay?: (place: (peer: number) => Point, radius: number) => ComponentChildren;
  /** Where the notes go. Default: `outside` the ring, unless `place` or `decorate` is given. */
  notes?: 'below' | 'outside';
  /** The parts of the picture that labels of messages must not cover. */
  reserved?: Box[];
  /** The links to draw, as pairs of peers. Default: all pairs of a few nodes, and each client with the node it asks. */
  links?: [number, number][];
  /** The clients to draw, as peers. Default: those that send a request. */
  clients?: number[];
  /** A message's label, or null to leave the message out. Default: its paper's name. */
  message?: (flight: Flight) => string | null;
  /** Whether a message has the colour of an alarm, and the first claim to a label. */
  isAlarming?: (flight: Flight) => boolean;
  detail?: Detail;
}
