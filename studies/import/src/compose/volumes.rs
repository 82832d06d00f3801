//! The `volumes` of a service, in their short and their long syntax.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::files::Layer;
use super::project::normalized;
use super::service::Service;
use super::{Context, Remarks};
use crate::document::Node;

pub(super) struct Volume<'a> {
    pub(super) source: Source,
    pub(super) node: Node<'a>,
    /// Whether it states more than its source and its target, such as `ro`.
    pub(super) has_options: bool,
}

pub(super) enum Source {
    /// A path within the project.
    Bind(PathBuf),
    /// An anonymous volume has no name.
    Named(Option<String>),
}

/// Returns the volumes by their targets. Of two with one target, the later one counts.
pub(super) fn of<'a>(
    service: &Service<'a>,
    context: &Context<'_>,
    remarks: &mut Remarks,
) -> BTreeMap<PathBuf, Volume<'a>> {
    let mut volumes = BTreeMap::new();
    for item in service.items("volumes") {
        item.node.apply();
        match parsed(item, context) {
            Ok((target, volume)) => _ = volumes.insert(target, volume),
            Err(reason) => remarks.omit("volumes", item.node, reason),
        }
    }
    volumes
}

/// Returns the target of a volume and the rest, or the reason why a node cannot have it.
fn parsed<'a>(item: Layer<'a>, context: &Context<'_>) -> Result<(PathBuf, Volume<'a>), &'static str> {
    const KEYS: [&str; 3] = ["type", "source", "target"];
    let [mut kind, mut source, mut target] = KEYS.map(|key| context.variables.shown(item.get(key).node));
    let mut has_options = item.node.fields().any(|field| !KEYS.contains(&field.key()));
    if item.node.is_scalar() {
        let whole = context.variables.shown(item.node);
        let (first, rest) =
            whole.split_once(':').filter(|(_, rest)| rest.starts_with(['/', '$'])).unwrap_or(("", &whole));
        let (second, options) = rest.split_once(':').unwrap_or((rest, ""));
        kind = if first.starts_with(['.', '/', '~']) { "bind" } else { "volume" }.into();
        (source, target) = (first.into(), second.into());
        // The others concern SELinux or caches.
        has_options = options.split(',').any(|option| ["ro", "nocopy"].contains(&option));
    }
    if source.contains("${") || target.contains("${") {
        return Err("its path has a variable");
    }
    let source = match kind.as_str() {
        _ if !target.starts_with('/') => return Err("its target is no absolute path"),
        "bind" if Path::new(&source).ends_with(".git") => return Err("a node does not see .git"),
        "bind" => {
            Source::Bind(context.project.within(item.folder, source).ok_or("it is outside the project")?)
        }
        "" | "volume" => Source::Named(Some(source).filter(|name| !name.is_empty())),
        _ => return Err("its `type` is neither a volume nor a bind mount"),
    };
    Ok((normalized(Path::new(&target)), Volume { source, node: item.node, has_options }))
}
