// A scenario's puzzle with the judge's answer.

import type { JudgedPuzzle } from '../../generated/teaching.ts';
import type { RunDocument } from '../run.ts';

export type {
  JudgedPrediction as Prediction,
  JudgedPuzzle as Puzzle,
  OfferedSetting as PuzzleSetting,
} from '../../generated/teaching.ts';

/** Whether the puzzle has variants, and the run is none of them. `grade` then refuses its link. */
export const lacksName = ({ variants, student }: JudgedPuzzle) => variants > 0 && !student;

/** Whether moves must wait for the student's name. The library's puzzles are also for practice, which needs none. */
export const awaitsName = ({ puzzle, in_library: isLibrary }: RunDocument) =>
  Boolean(puzzle && !isLibrary && lacksName(puzzle));
