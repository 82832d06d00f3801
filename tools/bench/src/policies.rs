//! Measures policies that are written as expressions, beside their built-in twins.

use std::path::Path;

use crate::binary::{Binary, Scenario};
use crate::report::median_and_range;

const ROUNDS: usize = 7;
const SECONDS: f64 = 0.3;

/// A decision, and the settings of the built-in policy and of its twin.
const TWINS: [(&str, [&[&str]; 2]); 3] = [
    (
        "retry",
        [
            &["users->api=[Retry(attempts: 5, backoff: Exponential(base: 20ms, cap: 400ms, jitter: Full))]"],
            &[
                r#"users->api=[RetryBy(decide: ["retry = attempt < 5", "wait = random() * min(0.4, 0.01 * 2 ** attempt)"])]"#,
            ],
        ],
    ),
    (
        "admit",
        [&["services.api.shed=[Depth(4)]"], &[r#"services.api.admit_by=(decide: ["admit = queue < 4"])"#]],
    ),
    (
        "balance",
        [
            &["users->api.balancer=(algorithm: PowerOfTwo)"],
            &[r#"users->api.balance_by=(sample: 2, decide: ["score = in_flight"])"#],
        ],
    ),
];

/// Prints each twin's speed as a share of the built-in policy's.
///
/// # Errors
/// Fails if the binary prints no result.
pub fn compare(home: &Path, squall: &Binary) -> Result<(), String> {
    for (decision, settings) in TWINS {
        let [built_in, twin] =
            settings.map(|settings| Scenario { file: home.join("scenarios/policies.yaml"), settings });
        let seeds = squall.seeds_in(&built_in, SECONDS)?;
        let time =
            |scenario: &Scenario| squall.explore(scenario, 1..1 + seeds, 1).map(|(_, usage)| usage.cpu_s);
        let mut ratios = Vec::new();
        for _ in 0..ROUNDS {
            ratios.push(time(&built_in)? / time(&twin)?);
        }
        let [median, low, high] = median_and_range(ratios.into_iter());
        crate::print(&format!("{decision}: {median:.2} of the built-in speed ({low:.2} to {high:.2})"))?;
    }
    Ok(())
}
