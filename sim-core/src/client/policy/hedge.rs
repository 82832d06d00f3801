//! Hedged and tied requests: a copy goes to another instance when the first request is late, and the first reply counts
//! (Dean and Barroso, "The Tail at Scale", CACM 2013, "Within Request Short-Term Adaptations"). The balancer, or the
//! client's routing, chooses the other instance.

use super::window::Window;
use crate::describe::Describe;
use crate::time::Span;
use crate::units::Ratio;
use serde::{Deserialize, Serialize};

/// Settings of hedged requests.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct HedgeConfig {
    /// Delay before each further copy.
    pub after: After,
    /// Maximum number of copies besides the first request, from 1 to 100. Default: 1.
    #[serde(default = "one")]
    #[describe(size)]
    pub copies: u32,
    /// Tied requests: the copy that begins first cancels the other, which is dropped if it still waits. Requires
    /// `copies: 1`. Default: false.
    #[serde(default)]
    pub tied: bool,
}

/// Delay before a hedged copy.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum After {
    /// Constant delay; 0 sends the copy at once.
    Fixed(Span),
    /// Percentile of the latest 1,000 latencies.
    Percentile {
        /// Percentile: `95%` hedges about 5% of the calls.
        share: Ratio,
        /// Delay until 100 latencies are known.
        #[serde(alias = "initial_delay")]
        #[describe(prefer_alias)]
        first: Span,
    },
}

fn one() -> u32 {
    1
}

/// Maximum number of copies besides the first request.
const COPIES_MAX: u32 = 100;

/// Number of latencies in the percentile.
const REMEMBERED: usize = 1000;

/// Running hedges.
#[derive(Clone, Debug)]
pub struct Hedge {
    config: HedgeConfig,
    window: Window,
}

impl HedgeConfig {
    /// One further copy after this delay, which is not tied.
    #[must_use]
    pub fn new(after: After) -> HedgeConfig {
        HedgeConfig { after, copies: one(), tied: false }
    }

    /// Checks every field.
    ///
    /// # Errors
    /// The first invalid field, and why it is invalid.
    pub fn validate(&self) -> Result<(), String> {
        match self.copies {
            0 => Err("Hedge: copies: at least 1".into()),
            copies if copies > COPIES_MAX => {
                Err(format!("Hedge: copies: at most {COPIES_MAX} besides the first, found {copies}"))
            }
            copies if self.tied && copies > 1 => Err(format!(
                "Hedge: copies: two are tied to each other, so 1 besides the first, found {copies}"
            )),
            _ => Ok(()),
        }
    }
}

impl Hedge {
    /// Hedges in their initial state.
    #[must_use]
    pub fn new(config: HedgeConfig) -> Hedge {
        Hedge { config, window: Window::new(REMEMBERED) }
    }
    /// Delay before the next copy of a call that has sent `sent`; `None` after the last.
    #[must_use]
    pub fn delay(&self, sent: u32) -> Option<Span> {
        if sent > self.config.copies {
            return None;
        }
        Some(match self.config.after {
            After::Fixed(span) => span,
            After::Percentile { share, first } => self.window.quantile(share.get()).unwrap_or(first),
        })
    }
    /// Whether the copies are tied, so that the first to begin cancels the other.
    #[must_use]
    pub fn tied(&self) -> bool {
        self.config.tied
    }
    /// Registers the latency of a call.
    pub fn took(&mut self, span: Span) {
        if matches!(self.config.after, After::Percentile { .. }) {
            self.window.add(span);
        }
    }
}
