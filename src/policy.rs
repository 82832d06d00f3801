//! Your own policy for retries, admission, balancing or scaling, in Rust.
//!
//! ```
//! use std::time::Duration;
//! use squall::policy::{FailedAttempt, NamedPolicy, Params, Policy, Result, Rng};
//!
//! struct Linear(Duration);
//!
//! impl Policy for Linear {
//!     fn retry(&mut self, failure: &FailedAttempt, _: &mut Rng) -> Result<Option<Duration>> {
//!         Ok((failure.attempt < 5).then(|| self.0 * failure.attempt))
//!     }
//! }
//!
//! impl NamedPolicy for Linear {
//!     const NAME: &str = "Linear";
//!     const PARAMS: &[(&str, f64)] = &[("step", 0.1)];
//!
//!     fn new(params: &Params) -> Result<Linear> {
//!         Ok(Linear(Duration::try_from_secs_f64(params["step"])?))
//!     }
//! }
//!
//! squall::add!(Linear);
//! ```
//!
//! A scenario then says `RetryBy(rust: "Linear", params: {"step": "50ms"})` among its `policies`.

pub use sim_core::Rng;
#[doc(inline)]
pub use sim_core::policy::custom::inputs::{
    Arrival, Candidate, Completion, FailedAttempt, Response, ServiceLoad,
};
#[doc(inline)]
pub use sim_core::policy::custom::interface::{Admission, Policy, Result};
#[doc(inline)]
pub use sim_core::policy::custom::registry::{NamedPolicy, Params};
