//! The warning for runs that take a service beyond the load that was recorded for it.

use std::collections::BTreeSet;

use models::__private::PAST_RECORDED_LOAD;

/// Most services that the warning names.
const NAMES_MAX: usize = 12;

/// Returns the warning if any of the marks asks for it.
pub fn warning<'a>(marks: impl IntoIterator<Item = &'a str>) -> Option<String> {
    let services: BTreeSet<&str> =
        marks.into_iter().filter_map(|mark| mark.strip_prefix(PAST_RECORDED_LOAD)).collect();
    let mut names = services.iter().take(NAMES_MAX).copied().collect::<Vec<_>>().join(", ");
    if services.len() > NAMES_MAX {
        names = format!("{names} and {} more", services.len() - NAMES_MAX);
    }
    (!services.is_empty()).then(|| {
        format!(
            "{names} ran past the recorded load with a capacity that is unknown or guessed, so the real system may be \
             slower"
        )
    })
}
