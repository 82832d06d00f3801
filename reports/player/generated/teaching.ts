// Generated from the Rust types. Do not edit; run `SQUALL_UPDATE_GOLDEN=1 cargo test --workspace --lib typescript`.

/**
 * An override in words.
 */
export type Added = {
/**
 * The list of a link that it belongs to.
 */
list: string, text: string,
/**
 * The time at which it takes effect, if it states one.
 */
at: number | null,
/**
 * The ID of the fault that it adds or ends.
 */
fault: number | null, };

export type Choice = { label: string, value: string, };

/**
 * The part of the player's document that comes from the scenario.
 */
export type Extras = { header: PageHeader,
/**
 * The author's captions that still apply to this run.
 */
captions: Array<TimedCaption>,
/**
 * The overrides in words, in the order of each list.
 */
added: Array<Added>, sandbox: Sandbox,
/**
 * Whether the nodes are processes outside Squall. Their timer events are turns on the CPU, not timeouts.
 */
is_external: boolean, puzzle: JudgedPuzzle | null,
/**
 * A link to any other scenario must hold its text.
 */
in_library: boolean, outline: Outline | null, };

/**
 * A value in a scenario, with standard names and without `Some(…)`.
 */
export type Item = {
/**
 * The value as RON. The content of a variant with several fields repeats the variant's name.
 */
text: string,
/**
 * A word, a number, a quantity or a string, without quotes. `None` for any other value.
 */
scalar: string | null,
/**
 * The items of a list, the fields of a record or the entries of a map. A variant has its content under its name.
 */
parts: Array<[PathStep, Item]>, };

/**
 * A puzzle's question, with the solver's answer.
 */
export type JudgedPrediction = {
/**
 * The question.
 */
question: string,
/**
 * The answers on offer.
 */
choices: Array<string>,
/**
 * The solver's answer, if it is one of the choices.
 */
given: string | null,
/**
 * Whether `given` is right. This and the next two are `None` until the solver may know them.
 */
right: boolean | null,
/**
 * The right answer.
 */
answer: string | null,
/**
 * The reason for the right answer.
 */
explanation: string | null, };

/**
 * The judgement with the puzzle's hint, moves and settings. The solution stays out.
 */
export type JudgedPuzzle = {
/**
 * Empty if there is none.
 */
hint: string,
/**
 * The kinds of moves that are allowed.
 */
moves: Array<Move>, settings: Array<OfferedSetting>,
/**
 * The name of the puzzle's scenario.
 */
scenario: string,
/**
 * The puzzle's task.
 */
goal: string,
/**
 * True if there are no `reasons`.
 */
solved: boolean,
/**
 * Each broken rule, then each missing verdict, as a sentence.
 */
reasons: Array<string>,
/**
 * The number of moves and changed settings.
 */
moves_used: number,
/**
 * The puzzle's limit on `moves_used`.
 */
max_moves: number | null,
/**
 * The first of `reasons`: those that concern the changes rather than the verdicts.
 */
broken_rules: Array<string>,
/**
 * The required verdicts. Empty for a run of another scenario.
 */
subgoals: Array<Subgoal>,
/**
 * The solver's name, if the attempt has one.
 */
student: string | null,
/**
 * The variant that was judged. `None` for the puzzle as written.
 */
variant: Variant | null,
/**
 * The number of the puzzle's variants, or 0.
 */
variants: number,
/**
 * The puzzle's question, if it has one. The answer does not affect `solved`.
 */
prediction: JudgedPrediction | null, };

/**
 * A kind of change that a puzzle's solver may make. Each has a fixed time and named targets.
 */
export type Move = "Crash" | "Pause" | "Cut" | "Partition" | "Heal" | "Read" | "Write" | "Drop" | "Delay" | "Timeout";

/**
 * An item of "Change next".
 */
export type OfferedChange = { effect: string,
/**
 * The command that tries the change in a terminal. `None` for an item that is plain text.
 */
command: string | null,
/**
 * `None` if only a terminal can try the change.
 */
action: PageAction | null, };

/**
 * A setting that a puzzle lets the solver change.
 */
export type OfferedSetting = { label: string,
/**
 * The path for `--set`.
 */
path: string, choices: Array<Choice>,
/**
 * The choice in force; `None` if the run has none of the choices.
 */
value: string | null,
/**
 * The choice that the scenario's file has; `None` if it has none of the choices.
 */
written: string | null, };

/**
 * The model's part of a scenario. It has only the values that an override can address, and no defaults.
 */
export type Outline = {
/**
 * The value of `model`, after all overrides.
 */
model: Item,
/**
 * The overrides that set one value below `model`, in order. Those in a short form only affect `model`.
 */
overrides: Array<Override>,
/**
 * Every call in the model, in the order of the text.
 */
calls: Array<OutlinedCall>, };

/**
 * A call, in the words of a short file.
 */
export type OutlinedCall = { path: Array<PathStep>,
/**
 * The callee, with its route if the call names one.
 */
to: string,
/**
 * The words that an override can set, with their values. A value that nothing states is empty.
 */
words: Array<[string, string]>, };

/**
 * An override and its effect.
 */
export type Override = { line: string,
/**
 * The path in full, with standard names. For `+=`, it ends with the index of the new item.
 */
path: Array<PathStep>,
/**
 * The text that sets the same value after `path=`.
 */
text: string,
/**
 * The value before the override. `None` if the override adds it. For a call's word, `old` and `new` are the policies.
 */
old: Item | null, new: Item, };

/**
 * A change that the page can make itself.
 */
export type PageAction = { "kind": "set", lines: Array<string>, changes_seed: boolean, } | { "kind": "open", scenario: string, } | { "kind": "debug", scenario: string, at: number, };

/**
 * The key `header` of the player's document. In its texts, backticks enclose code.
 */
export type PageHeader = { story: Array<string>, source: string, look_for: string, changes: Array<OfferedChange>,
/**
 * The run's value of each metric that the texts name.
 */
metrics: { [key in string]: string },
/**
 * Whether the file itself has `endless: true`. The page then shows `look_for` as the first thing to try.
 */
is_sandbox: boolean, };

/**
 * One component of a field path.
 */
export type PathStep = string | number;

/**
 * An engine's reply to a request that is invalid.
 */
export type Refusal = { error: string,
/**
 * `None` unless the error is in the text that the page sent.
 */
span: Span | null,
/**
 * Whether the scenario is valid, but has too many nodes for the player.
 */
is_too_large: boolean, };

/**
 * The facts with which the page extends a run, and tells safety from service.
 */
export type Sandbox = { is_endless: boolean, written_duration: number, has_stop: boolean, model: string,
/**
 * The names of the checks that must hold under any faults.
 */
safety_checks: Array<string>, };

/**
 * A part of one line. Columns count UTF-16 code units from 0, as JavaScript does.
 */
export type Span = {
/**
 * From 0.
 */
line: number, start: number, end: number, };

/**
 * A verdict that a puzzle requires, and how a run compares with it.
 */
export type Subgoal = {
/**
 * The name of the check.
 */
check: string,
/**
 * The requirement in words.
 */
text: string,
/**
 * True if the check has the required verdict.
 */
met: boolean,
/**
 * The check's verdict: `pass`, `fail` or `unknown`.
 */
verdict: string,
/**
 * The check's explanation of its verdict.
 */
detail: string, };

export type TimedCaption = { at: number, text: string, };

/**
 * The variant of a puzzle that a referee judges.
 */
export type Variant = {
/**
 * Its number, from 1.
 */
number: number,
/**
 * The author's sentence about it. May be empty.
 */
description: string, };
