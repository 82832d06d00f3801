//! Brings the entries of `load` into one form, the fields of [`Traffic`], so that overrides can address each field.

use sim_core::Describe as _;

use super::path_of;
use crate::format::schema::load::Traffic;
use crate::syntax::{Diagnostic, Document, Kind, Node, ParseError, read_at};

/// Applies an override of `load`. `may_add` allows an entry in a file that states all its load in `clients`.
pub(super) fn apply(document: &mut Document, line: &str, may_add: bool) -> Result<(), Box<Diagnostic>> {
    let is_whole = path_of(line) == "load";
    let root = document.root_mut();
    let before = root.field("load").cloned();
    let has_clients = root.field("clients").is_some_and(|clients| !clients.items().is_empty());
    root.field_or("load", "{}");
    document.apply(line)?;
    if before.is_none() && has_clients && !is_whole && !may_add {
        let problem = ParseError::new("this scenario has no `load` to change, because it lists `clients`")
            .at(document.last_override())
            .help("set `clients[0].load`, or add traffic with `load={\"NAME\": \"10/s\"}`");
        return Err(document.report(problem.within("load")));
    }
    normalize(document.root_mut(), before.as_ref().filter(|_| !is_whole));
    Ok(())
}

/// Turns each bare rate or pattern into a record. If it replaced a record of `before`, it keeps the other fields.
pub(super) fn normalize(root: &mut Node, before: Option<&Node>) {
    let Some(Node { kind: Kind::Map(entries), .. }) = root.field_mut("load") else { return };
    for (name, entry) in entries {
        let before = before.and_then(|before| before.field(name.as_text()?));
        match &mut entry.kind {
            Kind::List(items) => {
                let before = before.map_or(&[][..], Node::items);
                items.iter_mut().enumerate().for_each(|(i, item)| make_record(item, before.get(i)));
            }
            _ => make_record(entry, before),
        }
    }
}

fn make_record(traffic: &mut Node, before: Option<&Node>) {
    let field = match (&traffic.kind, traffic.name()) {
        (Kind::Quantity(_) | Kind::Text(_) | Kind::Number(_), _) => Some("rate"),
        (_, Some(name)) if Traffic::SHAPE.description().is_some_and(|own| own.name != name) => {
            Some("pattern")
        }
        _ => None,
    };
    if let Some(field) = field {
        let kept = before.filter(|before| matches!(before.kind, Kind::Record(..)));
        let mut record = kept.cloned().unwrap_or_else(|| Node::built("()", traffic.span));
        record.span = traffic.span;
        let value = std::mem::replace(traffic, record);
        traffic.set(field, value);
    }
    // An override of `rate` replaces an earlier `pattern`, and the other way round.
    let source = |field| traffic.stated(field).map(|value| value.span.source);
    let (rate, pattern, arrivals) = (source("rate"), source("pattern"), source("arrivals"));
    if rate > pattern {
        traffic.take("pattern");
    }
    for (field, source) in [("rate", rate), ("arrivals", arrivals)] {
        if pattern > source {
            traffic.take(field);
        }
    }
}

/// Returns each kind of traffic of one entry, with its path below the entry.
pub(super) fn of_entry(entry: &Node) -> Vec<(String, &Node)> {
    match &entry.kind {
        Kind::List(items) => items.iter().enumerate().map(|(i, item)| (format!("[{i}]"), item)).collect(),
        _ => vec![(String::new(), entry)],
    }
}

/// Deserializes and validates a normalized record.
pub(super) fn read(node: &Node) -> Result<Traffic, ParseError> {
    let traffic: Traffic = read_at(node)?;
    let refuse = |field: &str, message: &str| {
        let span = node.field(field).map_or(node.head(), Node::head);
        Err(ParseError::new(message).at(span).within(field))
    };
    match (&traffic.rate, &traffic.pattern) {
        (None, None) => refuse("rate", "traffic requires a `rate`, such as \"100/s\", or a `pattern`"),
        (Some(_), Some(_)) => refuse("pattern", "`pattern` replaces `rate`; set only one of them"),
        (None, Some(_)) if traffic.arrivals.is_some() => {
            refuse("arrivals", "`arrivals` requires `rate`; a pattern has its own `arrivals`")
        }
        _ => Ok(traffic),
    }
}
