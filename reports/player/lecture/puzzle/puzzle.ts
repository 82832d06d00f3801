// A scenario's puzzle with the judge's answer, as `scenarios/src/teaching/player.rs` writes it.

export interface PuzzleSetting {
  label: string;
  /** The path for `--set`. */
  path: string;
  choices: { label: string; value: string }[];
  /** The choice in force; null if the run has none of the choices. */
  value: string | null;
  /** The choice that the scenario's file has; null if it has none of the choices. */
  written: string | null;
}

export interface Puzzle {
  goal: string;
  /** Empty if there is none. */
  hint: string;
  /** The kinds of moves that are allowed, such as `Crash`. */
  moves: string[];
  settings: PuzzleSetting[];
  /** Moves and changed settings together. */
  moves_used: number;
  max_moves: number | null;
  solved: boolean;
  /** Why the changes are no solution, whatever the verdicts. */
  broken_rules: string[];
  /** The verdicts that a solution must have. `detail` is the check's explanation of this run. */
  subgoals: { check: string; text: string; met: boolean; verdict: string; detail: string }[];
}
