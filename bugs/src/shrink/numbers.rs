//! Lowers the numbers in a model's settings. For example, with a snapshot every 50 entries, a failure needs 50
//! operations before the first snapshot.

use scenarios::format::schema::Scenario;
use scenarios::runner::failure::oracle::FailureOracle;
use scenarios::runner::parallel::par_find_first;
use scenarios::syntax::write::{at, at_mut, fields, tree};
use scenarios::syntax::{Kind, Node, read_node};

/// Replacement values to try, in ascending order.
const REPLACEMENTS: [u64; 9] = [1, 2, 3, 5, 10, 20, 50, 100, 200];
/// Settings below this value are not worth lowering.
const MIN_TO_SHRINK: u64 = 10;

/// Lowers each numeric model setting to the smallest value with which the scenario still fails.
pub(super) fn smaller_numbers(judge: &FailureOracle<'_>, scenario: &Scenario) -> Option<Scenario> {
    // A smaller pool or queue fails an aggregate check without any bug.
    if judge.is_aggregate {
        return None;
    }
    let (mut root, mut smaller) = (tree(&scenario.to_brief_text())?, scenario.clone());
    for path in fields(&root).into_iter().filter(|path| is_setting(&root, path)).collect::<Vec<_>>() {
        let Some(number) = at(&root, &path).and_then(number).filter(|number| *number >= MIN_TO_SHRINK) else {
            continue;
        };
        let candidates =
            REPLACEMENTS.into_iter().take_while(|candidate| *candidate < number).filter_map(|candidate| {
                let mut root = root.clone();
                at_mut(&mut root, &path)?.kind = Kind::Number(candidate.to_string());
                Some((read_node::<Scenario>(&root)?, root))
            });
        let candidates: Vec<(Scenario, Node)> = candidates.collect();
        if let Some(found) = par_find_first(candidates, |(candidate, _)| judge.fails(candidate)) {
            (smaller, root) = found;
        }
    }
    (smaller != *scenario).then_some(smaller)
}

/// Returns whether `path` lies within the scenario's `model` field.
fn is_setting(root: &Node, path: &[usize]) -> bool {
    match (path.first(), &root.kind) {
        (Some(index), Kind::Record(_, fields)) => fields[*index].0.text == "model",
        _ => false,
    }
}

fn number(node: &Node) -> Option<u64> {
    match &node.kind {
        Kind::Number(text) => text.parse().ok(),
        _ => None,
    }
}
