// A scenario's puzzle with the judge's answer.

export type {
  JudgedPrediction as Prediction,
  JudgedPuzzle as Puzzle,
  OfferedSetting as PuzzleSetting,
} from '../../generated/teaching.ts';

/** The parts of a link that a student enters. */
export interface Homework {
  student: string | null;
  prediction: string | null;
}
