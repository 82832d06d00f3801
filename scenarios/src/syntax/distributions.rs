//! Random durations in a syntax tree. An override of the `mean` scales one that has no such field, and keeps its shape.

use sim_core::types::describe::Shape;
use sim_core::{Describe as _, Distribution, SimDuration};

use crate::syntax::aliases::target_shape;
use crate::syntax::error::ParseError;
use crate::syntax::path::{Segment, Step};
use crate::syntax::tree::Node;
use crate::syntax::{de, locate};

pub(crate) const MEAN: &str = "mean";

/// Reads a node, if its shape is that of a distribution.
pub(crate) fn read(node: &Node, shape: Shape) -> Option<Distribution> {
    let is_distribution = shape.description()?.is_same(&Distribution::SHAPE.description()?);
    is_distribution.then(|| de::read_at::<Option<Distribution>>(node).ok().flatten())?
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
    let text = ron::to_string(&scaled as &dyn erased_serde::Serialize).expect("a distribution has a text");
    Ok(Node::built(&text, value.span))
}
