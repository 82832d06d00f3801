//! Validation of the prices in a scenario.

use sim_core::ConfigError;

/// Checks that each (field, price) pair has a finite, non-negative price.
///
/// # Errors
/// Returns the first invalid field and the reason.
pub fn check_prices(all: &[(&'static str, f64)]) -> Result<(), ConfigError> {
    match all.iter().find(|(_, price)| !(price.is_finite() && *price >= 0.0)) {
        Some((field, price)) => {
            Err(ConfigError::new(*field, format!("a finite price of 0 or more, found {price}")))
        }
        None => Ok(()),
    }
}
