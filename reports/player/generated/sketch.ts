// Generated from the Rust types. Do not edit; run `SQUALL_UPDATE_GOLDEN=1 cargo test --workspace --lib typescript`.

/**
 * A read or a write that succeeded. A bar precedes those that start at its end or later.
 */
export type Bar = { client: number, isWrite: boolean, key: number,
/**
 * `None` is nil, the initial value.
 */
value: number | null, start: number, end: number, };

export type SketchModel = "linearizable" | "sequential" | "causal" | "causal-memory";

export type SketchResult = "pass" | "fail" | "unknown";

/**
 * One model's verdict on the bars.
 */
export type SketchVerdict = { model: SketchModel, verdict: SketchResult,
/**
 * Indexes of bars: the order that shows a pass, or a minimal counterexample.
 */
bars: Array<number>, };
