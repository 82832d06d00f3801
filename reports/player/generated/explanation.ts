// Generated from the Rust types. Do not edit; run `SQUALL_UPDATE_GOLDEN=1 cargo test --workspace --lib typescript`.

/**
 * The story of the first failed check, as `squall diagnose` tells it.
 */
export type Explanation = { causes: Array<Sentence>, events: Array<Sentence>, };

/**
 * A sentence in the story of a violation.
 */
export type Sentence = { at: number, text: string, };
