//! The words for damage, and for the changes that a power loss takes.

use std::ops::Range;
use std::path::Path;

use crate::damage::{Damage, Damaged};
use crate::loss::{Cause, Loss, Lost};

/// Maximum number of ranges in a description.
const RANGES_MAX: usize = 4;

impl Damaged {
    /// Completes "the fault …". `short` names a path.
    #[must_use]
    pub fn describe(&self, damage: Damage, short: fn(&Path) -> String) -> String {
        let verb = match damage {
            Damage::FlipBits(_) => "flipped a bit in",
            Damage::Truncate(_) => "cut off",
            Damage::Misdirect(_) => "overwrote",
        };
        format!("{verb} {} of {}", bytes(std::slice::from_ref(&self.range)), short(&self.path))
    }
}

impl Loss {
    /// Completes "the power loss took …". `short` names a path.
    #[must_use]
    pub fn describe(&self, short: fn(&Path) -> String) -> String {
        let Loss { path, what, cause, .. } = self;
        let file = short(path);
        let change = match what {
            Lost::Data(ranges) => format!("{} of {file}", bytes(ranges)),
            Lost::Length { from, to } => {
                format!("the change of the length of {file} from {to} to {from} bytes")
            }
            Lost::Creation => format!("the creation of {file}"),
            Lost::Deletion => format!("the deletion of {file}"),
            Lost::Rename { from } => format!("the rename of {} to {file}", short(from)),
        };
        let reason = match (cause, what) {
            (Cause::NotSynced, Lost::Data(_) | Lost::Length { .. }) => "no sync of that file followed".into(),
            (Cause::NotSynced, _) => {
                format!("no sync of the folder {} followed", short(path.parent().unwrap_or(path)))
            }
            (Cause::OutOfRange, _) => "the sync that followed covered only other pages".into(),
            (Cause::SyncInProgress, _) => "the sync had not ended".into(),
            (
                Cause::SyncFailed,
                Lost::Length { .. } | Lost::Creation | Lost::Deletion | Lost::Rename { .. },
            ) => "the sync failed".into(),
            (Cause::SyncFailed, Lost::Data(_)) => {
                "the sync failed, and no later sync writes what a failed one has dropped".into()
            }
            (Cause::SyncLied, _) => String::from("the disk had confirmed the sync without doing it"),
        };
        format!("{change}, because {reason}")
    }
}

/// Names ranges with their first and last bytes.
fn bytes(ranges: &[Range<u64>]) -> String {
    let name = |range: &Range<u64>| match range.end - range.start {
        1 => range.start.to_string(),
        _ => format!("{}-{}", range.start, range.end - 1),
    };
    let shown = Vec::from_iter(ranges.iter().take(RANGES_MAX).map(name));
    let noun = if matches!(ranges, [only] if only.end - only.start == 1) { "byte" } else { "bytes" };
    let rest = match ranges.len() - shown.len() {
        0 => String::new(),
        1 => " and 1 more range".into(),
        more => format!(" and {more} more ranges"),
    };
    format!("{noun} {}{rest}", shown.join(", "))
}
