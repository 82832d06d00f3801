//! The seed that a user selects for `cargo test`.

/// Environment variable that restricts tests to a single seed.
pub const SEED_VARIABLE: &str = "SQUALL_SEED";

/// Returns the seed set in `SQUALL_SEED`, if any.
#[must_use]
pub fn only_seed() -> Option<u64> {
    #[expect(clippy::disallowed_methods, reason = "chooses the seed of a test, which its failure prints")]
    let text = std::env::var(SEED_VARIABLE).ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("{SEED_VARIABLE}: expected a number, found \"{text}\"")))
}
