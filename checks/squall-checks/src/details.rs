//! The other types that this crate's signatures name. Most programs need none of them.

pub use crate::histories::{Clock, KeyNames, NilReads, Reading};
pub use crate::metric::descriptor::Better;
pub use crate::metric::gossip::infection_curve::{Curve, SpreadKind};
