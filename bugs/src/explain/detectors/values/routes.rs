//! Counts how often each value takes each hop, so that one value's way can be compared with that of the others.

use sim_core::collections::FxIndexMap;

use crate::explain::index::{Hop, Index, Line, group_by, median};

/// Number of a route's first values that show how often it normally sends a value.
const FIRST_VALUES: usize = 21;

/// The messages of one kind from one group of nodes to another.
pub struct Route<'a> {
    pub hop: Hop,
    /// Whether its messages carry ranges of a log, not values.
    pub has_ranges: bool,
    /// The sends of each value, or of the records from each position.
    pub sends: Vec<Vec<&'a Line>>,
}

impl<'a> Route<'a> {
    /// Returns the routes of all messages that carry something, in the order of their first use.
    pub fn all(run: &'a Index<'_>) -> Vec<Route<'a>> {
        let mut ranges: FxIndexMap<(u32, u64), Vec<u64>> = FxIndexMap::default();
        for (id, log, range) in run.ranges.iter().filter(|(.., range)| !range.is_empty()) {
            ranges.entry((*log, range.start)).or_default().push(*id);
        }
        let mut routes: FxIndexMap<(Hop, bool), Vec<Vec<&Line>>> = FxIndexMap::default();
        for (ids, has_ranges) in
            run.values.values().map(|ids| (ids, false)).chain(ranges.values().map(|ids| (ids, true)))
        {
            let sends =
                Vec::from_iter(ids.iter().filter_map(|id| run.line(*id)).filter(|sent| sent.is_send()));
            for same in group_by(&sends, &Line::hop) {
                routes.entry((same[0].hop(), has_ranges)).or_default().push(same);
            }
        }
        routes.into_iter().map(|((hop, has_ranges), sends)| Route { hop, has_ranges, sends }).collect()
    }

    /// Returns the number of messages in which the route normally sends a value.
    pub fn usual_count(&self) -> usize {
        median(self.sends.iter().take(FIRST_VALUES).map(|same| same.len() as u64).collect()) as usize
    }
}
