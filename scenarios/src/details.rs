//! The other types that this crate's signatures name. Most programs need none of them.

pub use crate::campaigns::Progress;
pub use crate::campaigns::folder::Folder;
pub use crate::campaigns::log::Log;
pub use crate::campaigns::run_summary::RunKey;
pub use crate::campaigns::seeds::SeedShard;
pub use crate::compat::released::{Failure, ShrinkProgress, Strategy, Summarize};
pub use crate::explain::diagnose::{FaultRole, NearestPass, TippingPoint};
pub use crate::explain::explanation::{Explanation, Step};
pub use crate::format::header_comment::{Action, Header, Suggestion};
pub use crate::format::schema::registry::Extension;
pub use crate::search::explore::{FailedCheck, SeedRun, SeedSummary};
pub use crate::search::hunt::{Cause, Changed, Unjudged};
pub use crate::search::shrink::Size;
pub use crate::syntax::Diagnostic;
