//! Corrects clock skew for calls without a client span, whose only times are on the callee's clock.

use std::collections::BTreeMap;

use super::{Call, Recording};
use crate::statistics::{quantile, sorted};

/// A call's index, and the start and end of its request.
type Placed = (u32, i64, i64);

/// For each pair of processes, moves the callee's times by the least amount that puts most calls within their requests.
///
/// Calls that begin within their request and end after it stay, because asynchronous calls look the same.
pub(super) fn correct(recording: &mut Recording) {
    let mut pairs: BTreeMap<(u32, u32), Vec<Placed>> = BTreeMap::new();
    for request in &recording.requests {
        for index in request.calls.clone() {
            let call = &recording.calls[index as usize];
            if !call.has_span && !call.detached {
                let callee = recording.requests[call.request as usize].process;
                pairs.entry((request.process, callee)).or_default().push((index, request.start, request.end));
            }
        }
    }
    for calls in pairs.values() {
        let at = |share: f64, measure: fn(&Call, i64, i64) -> i64| {
            let all = calls
                .iter()
                .map(|(index, start, end)| measure(&recording.calls[*index as usize], *start, *end));
            quantile(&sorted(all), share)
        };
        let least = at(0.95, |call, start, _| start - call.start);
        let most = at(0.05, |call, _, end| end - call.end);
        let starts_after_end = at(0.5, |call, _, end| call.start - end) > 0;
        let shift = match () {
            () if least > 0 => least,
            () if starts_after_end && least <= most => most,
            () => continue,
        };
        for (index, ..) in calls {
            let call = &mut recording.calls[*index as usize];
            (call.start, call.end) = (call.start + shift, call.end + shift);
        }
    }
}
