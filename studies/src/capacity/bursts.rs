//! Spends the bursts of rate limits and retry budgets. They start full, and would hide their steady rates from a trial.

use scenarios::catalog::field_paths::FieldPath;

/// The ends of the paths of such reserves.
const RESERVES: [&str; 2] = [".TokenBucket.burst", ".Tokens.size"];
/// This many tokens still absorb the chance of arrivals.
pub const TOKENS_LEFT: u32 = 200;

pub(super) fn spent(fields: &[FieldPath]) -> Vec<String> {
    let mut fields = Vec::from_iter(fields);
    fields.retain(|field| RESERVES.iter().any(|end| field.path.ends_with(end)));
    fields.retain(|field| field.value.parse().is_ok_and(|tokens: f64| tokens > TOKENS_LEFT.into()));
    fields.iter().map(|field| format!("{}={TOKENS_LEFT}", field.path)).collect()
}

/// Returns whether a custom policy may have a reserve, which Squall cannot spend.
pub(super) fn may_hide(fields: &[FieldPath]) -> bool {
    let has_memory = |field: &FieldPath| {
        let own = [".admit_by.", ".RetryBy."].iter().find_map(|setting| field.path.split_once(setting));
        own.is_some_and(|(_, rest)| rest.contains("state.") || rest == "rust" && field.value.contains('"'))
    };
    fields.iter().any(has_memory)
}
