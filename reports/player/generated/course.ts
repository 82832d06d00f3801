// Generated from the Rust types. Do not edit; run `SQUALL_UPDATE_GOLDEN=1 cargo test --workspace --lib typescript`.

/**
 * The data from which the course's script makes its pages.
 */
export type Content = {
/**
 * The Markdown of each page, by its path without `.md`.
 */
texts: { [key in string]: string }, scenarios: Array<Scenario>, };

/**
 * A scenario of the library.
 */
export type Scenario = { name: string, about: string, tags: Array<string>,
/**
 * Further text for the search.
 */
story: string, };
