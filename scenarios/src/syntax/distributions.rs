//! Random durations in a syntax tree, and in words: `20ms to 40ms`. An override of the `mean` scales one that has no such
//! field, and keeps its shape.

use sim_core::policy::backoff::Backoff;
use sim_core::types::describe::{Description, Shape};
use sim_core::{Describe as _, Distribution, SimDuration};

use crate::syntax::aliases::target_shape;
use crate::syntax::error::ParseError;
use crate::syntax::path::{Segment, Step};
use crate::syntax::tree::Node;
use crate::syntax::write::children;
use crate::syntax::{de, locate};

pub(crate) const MEAN: &str = "mean";

/// The spread of `lognormal 30ms`, at which the p99 is about three times the median.
const SIGMA: f64 = 0.5;

/// The cap of the backoff `exponential 20ms`, as a multiple of its first wait.
const CAP_FACTOR: u64 = 32;

/// The meaning of the backoff `exponential`.
const BARE_BACKOFF: &str = "exponential 100ms";

pub(super) fn is_backoff(description: &Description) -> bool {
    Backoff::SHAPE.description().is_some_and(|own| description.is_same(&own))
}

/// Replaces a backoff such as `exponential 20ms` by its long form.
pub(super) fn expand_backoff(node: &mut Node) {
    let is_bare = children(node).next().is_none() && node.name().or(node.scalar()) == Some("exponential");
    let text = if is_bare { BARE_BACKOFF } else { node.as_text().unwrap_or_default() };
    let words: Vec<&str> = text.split_whitespace().collect();
    if let Some(Distribution::Exponential { mean: base }) = of_words(&words) {
        let cap = SimDuration(base.0.saturating_mul(CAP_FACTOR));
        *node = Node::built(&format!("Exponential(base: \"{base}\", cap: \"{cap}\")"), node.span);
    }
}

pub(crate) fn is_distribution(description: &Description) -> bool {
    Distribution::SHAPE.description().is_some_and(|own| description.is_same(&own))
}

/// Reads a node, if its shape is that of a distribution.
pub(crate) fn read(node: &Node, shape: Shape) -> Option<Distribution> {
    is_distribution(&shape.description()?)
        .then(|| de::read_at::<Option<Distribution>>(node).ok().flatten())?
}

/// Reads `20ms`, `20ms to 40ms`, `exponential 30ms` or `lognormal 30ms`.
pub(crate) fn of_words(words: &[&str]) -> Option<Distribution> {
    match *words {
        [time] => time.parse().ok().map(Distribution::Fixed),
        [min, "to", max] => Some(Distribution::Uniform { min: min.parse().ok()?, max: max.parse().ok()? }),
        [kind, mean] if kind.eq_ignore_ascii_case("exponential") => {
            Some(Distribution::Exponential { mean: mean.parse().ok()? })
        }
        [kind, median] if kind.eq_ignore_ascii_case("lognormal") => {
            Some(Distribution::LogNormal { median: median.parse().ok()?, sigma: SIGMA })
        }
        _ => None,
    }
}

/// The inverse of [`of_words`].
pub(crate) fn in_words(distribution: &Distribution) -> Option<String> {
    match distribution {
        Distribution::Fixed(time) => Some(time.to_string()),
        Distribution::Uniform { min, max } => Some(format!("{min} to {max}")),
        Distribution::Exponential { mean } => Some(format!("exponential {mean}")),
        Distribution::LogNormal { median, sigma } if *sigma == SIGMA => Some(format!("lognormal {median}")),
        _ => None,
    }
}

/// Replaces a distribution in several words by its long form.
pub(super) fn expand(node: &mut Node) {
    let words: Vec<&str> = node.as_text().unwrap_or_default().split_whitespace().collect();
    if let Some(distribution) = of_words(&words).filter(|_| words.len() > 1) {
        *node = Node::of(&distribution, node.span);
    }
}

/// Returns the distribution whose mean `path` names, unless the mean is one of its fields.
pub(super) fn with_mean_at(root: &Node, shape: Shape, path: &mut [Segment]) -> Option<Distribution> {
    let (last, above) = path.split_last_mut()?;
    if !matches!(&last.step, Step::Name(name) if name == MEAN) {
        return None;
    }
    let shape = target_shape(above, Some(root), shape).ok()?;
    let node = above.iter().try_fold(root, locate::step)?;
    read(node, shape).filter(|_| locate::step(node, last).is_none())
}

/// Scales a distribution to the mean in `value`.
pub(super) fn scaled(distribution: &Distribution, value: &Node) -> Result<Node, ParseError> {
    let wanted: SimDuration = de::read_at(value).map_err(|problem| problem.at(value.span))?;
    let scaled = match (distribution, distribution.mean()) {
        (Distribution::Fixed(_), _) => Distribution::Fixed(wanted),
        (_, Some(mean)) if mean > SimDuration::ZERO => distribution.times(wanted.0 as f64 / mean.0 as f64),
        _ => {
            let problem = ParseError::new("the mean of this distribution is zero or infinite");
            return Err(problem.at(value.span).help("set the distribution's own fields"));
        }
    };
    Ok(Node::of(&scaled, value.span))
}
