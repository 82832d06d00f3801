//! Hedged and tied requests: when a request is slow, a copy goes to another instance, and the first reply wins (Dean
//! and Barroso, "The Tail at Scale", CACM 2013, "Within Request Short-Term Adaptations"). The load balancer or the
//! client's routing picks the other instance.

use serde::{Deserialize, Serialize};

use super::window::Window;
use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;
use crate::types::time::SimDuration;
use crate::types::units::Ratio;

/// Settings of hedged requests.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct HedgeConfig {
    /// Delay before each hedged copy is sent.
    pub after: HedgeDelay,
    /// Maximum number of copies besides the first request, from 1 to 100. Default: 1.
    #[serde(default = "one")]
    #[describe(size)]
    pub copies: u32,
    /// Use tied requests: whichever of the two requests starts executing first cancels the other, if the other is still
    /// queued. Requires `copies: 1`. Default: false.
    #[serde(default)]
    pub tied: bool,
}

/// Delay before a hedged copy.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum HedgeDelay {
    /// Constant delay; 0 sends the copy at once.
    Fixed(SimDuration),
    /// Percentile of the latest 1,000 latencies.
    Percentile {
        /// Percentile: `95%` hedges about 5% of the calls.
        share: Ratio,
        /// Delay to use until 100 latencies have been measured.
        #[serde(alias = "first")]
        initial_delay: SimDuration,
    },
}

fn one() -> u32 {
    1
}

/// Maximum number of copies besides the first request.
const COPIES_MAX: u32 = 100;

/// Number of recent latencies from which the percentile is computed.
const LATENCY_SAMPLES: usize = 1000;

/// A hedging policy's runtime state.
#[derive(Clone, Debug)]
pub struct Hedge {
    config: HedgeConfig,
    window: Window,
}

impl HedgeConfig {
    /// Creates settings for one untied copy, sent after the given delay.
    #[must_use]
    pub fn new(after: HedgeDelay) -> HedgeConfig {
        HedgeConfig { after, copies: one(), tied: false }
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        match self.copies {
            0 => Err(ConfigError::new("Hedge.copies", "at least 1")),
            copies if copies > COPIES_MAX => Err(ConfigError::new(
                "Hedge.copies",
                format!("at most {COPIES_MAX} besides the first, found {copies}"),
            )),
            copies if self.tied && copies > 1 => Err(ConfigError::new(
                "Hedge.copies",
                format!("must be 1 when `tied` is true, found {copies}"),
            )),
            _ => Ok(()),
        }
    }
}

impl Hedge {
    /// Creates a hedging policy with no latency samples.
    #[must_use]
    pub fn new(config: HedgeConfig) -> Hedge {
        Hedge { config, window: Window::new(LATENCY_SAMPLES) }
    }
    /// Returns the delay before the next copy, given that `sent` requests have gone out. `None` if no copies are left.
    #[must_use]
    pub fn delay(&self, sent: u32) -> Option<SimDuration> {
        if sent > self.config.copies {
            return None;
        }
        Some(match self.config.after {
            HedgeDelay::Fixed(span) => span,
            HedgeDelay::Percentile { share, initial_delay } => {
                self.window.quantile(share.get()).unwrap_or(initial_delay)
            }
        })
    }
    /// Returns true for tied requests, where the first copy to start cancels the other.
    #[must_use]
    pub fn tied(&self) -> bool {
        self.config.tied
    }
    /// Records the latency of a call.
    pub fn took(&mut self, span: SimDuration) {
        if matches!(self.config.after, HedgeDelay::Percentile { .. }) {
            self.window.add(span);
        }
    }
}
