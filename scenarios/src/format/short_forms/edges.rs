//! Overrides that address calls by their ends: `shop->stock.policies=[…]` sets the field in each call from `shop` to
//! `stock`. An end may name a route, as in `stock/GET /item`, or end in `*`. The default field is `policies`.
//! A path may also begin with the name of a service.
//!
//! The calls of one edge share the limiters, bulkheads, breakers, budgets and balancers that such an override writes.

use std::collections::BTreeSet;

use super::shared_names::Written;
use crate::format::schema::FILE_SHAPE;
use crate::syntax::{Diagnostic, Document, Kind, Node, ParseError, SourceSpan, Step, nearest};

/// Most edges that an error lists.
const LISTED_MAX: usize = 12;

/// A call in the text.
pub(crate) struct Call {
    /// The caller's name, and that with its route if it has one.
    pub(crate) from: Vec<String>,
    pub(crate) to: Vec<String>,
    pub(crate) path: Vec<Step>,
    pub(super) node: Node,
}

/// Returns the caller that an override names, and the offset of the callee.
fn caller(line: &str) -> Option<(&str, usize)> {
    let path = line.split(['=', '[']).next()?;
    ["->", "→"].iter().find_map(|arrow| path.find(arrow).map(|at| (path[..at].trim(), at + arrow.len())))
}

/// Applies an override, to each call that it addresses if it names an edge.
pub(super) fn apply(document: &mut Document, line: &str) -> Result<(), Box<Diagnostic>> {
    let Some((from, start)) = caller(line) else { return apply_to_service(document, line) };
    let path = line[start..].split('=').next().unwrap_or_default().trim_end_matches('+');
    let (all, callee) = (calls(document.root()), path.trim_start());
    let is_caller =
        |name: &String| from.strip_suffix('*').map_or(name == from, |start| name.starts_with(start));
    let matches = all.iter().filter(|call| call.from.iter().any(is_caller)).filter_map(|call| {
        Some((call.to.iter().filter_map(|name| matched_length(callee, name)).max()?, call))
    });
    // A name may contain dots, so the longest one tells where the field begins.
    let Some(length) = matches.clone().map(|(length, _)| length).max() else {
        let end = start + path.len();
        return Err(document.refuse(line, |span| unknown(&all, from, callee).at(SourceSpan { end, ..span })));
    };
    let has_field = !callee[length..].trim().is_empty();
    let default = (!has_field).then(|| Step::Name("policies".into()));
    let addressed: Vec<&Call> = matches.filter(|(own, _)| *own == length).map(|(_, call)| call).collect();
    let paths =
        addressed.iter().map(|call| call.path.iter().cloned().chain(default.clone()).collect::<Vec<_>>());
    let field = start + path.len() - if has_field { callee.len() - length - 1 } else { 0 };
    document.apply_below(&paths.collect::<Vec<_>>(), line, field)?;
    name_policies(document, &addressed, [from, &callee[..length]])
}

/// Names the policies that the last override has written after their edge. `ends` are those in the override.
fn name_policies(
    document: &mut Document,
    addressed: &[&Call],
    ends: [&str; 2],
) -> Result<(), Box<Diagnostic>> {
    let source = document.last_override().source;
    for call in calls(document.root()) {
        let places =
            addressed.iter().filter(|other| other.from[0] == call.from[0] && other.to[0] == call.to[0]);
        let has_several_places = places.count() > 1;
        let [from, to] = [(ends[0], &call.from[0]), (ends[1], &call.to[0])]
            .map(|(written, part)| if written.contains('/') { written } else { part });
        let written = Written { call: &call.node, source, has_several_places };
        for line in written.overrides(&format!("{from}->{to}")) {
            document.apply_below(std::slice::from_ref(&call.path), &line, 0)?;
        }
    }
    Ok(())
}

/// Applies an override whose path may begin with a service's name, as in `stock.workers=8`.
fn apply_to_service(document: &mut Document, line: &str) -> Result<(), Box<Diagnostic>> {
    let path = line.split('=').next().unwrap_or(line);
    let is_field = |name: &str| FILE_SHAPE.member(name).is_some();
    let services = document.root().field("model").and_then(|model| model.field("services"));
    let is_service = |name: &&str| !is_field(name) && services.is_some_and(|all| all.field(name).is_some());
    let Some(name) = path.rmatch_indices('.').map(|(dot, _)| &path[..dot]).find(is_service) else {
        return document.apply(line);
    };
    let mut steps = vec!["model", "services", name];
    // Results call `cores.count` by this name.
    let is_count = path[name.len()..].trim() == ".cores"
        && line[path.len()..].trim_start_matches('=').trim().parse::<u32>().is_ok();
    steps.extend(["cores", "count"].into_iter().filter(|_| is_count));
    let steps: Vec<Step> = steps.into_iter().map(|name| Step::Name(name.into())).collect();
    document.apply_below(&[steps], line, if is_count { path.len() } else { name.len() + 1 })
}

/// Returns the length of the start of `text` that stands for `name`.
fn matched_length(text: &str, name: &str) -> Option<usize> {
    let wildcard = text.find('*').filter(|star| name.starts_with(&text[..*star])).map(|star| star + 1);
    let is_end = |length: &usize| text[*length..].starts_with('.') || text[*length..].trim().is_empty();
    text.starts_with(name).then_some(name.len()).filter(is_end).or(wildcard.filter(is_end))
}

fn unknown(all: &[Call], from: &str, callee: &str) -> ParseError {
    let edges: BTreeSet<String> =
        all.iter().map(|call| format!("{}->{}", call.from[0], call.to[0])).collect();
    let wanted = format!("{from}->{}", callee.split('.').next().unwrap_or(callee).trim());
    let message = format!("the scenario has no call `{wanted}`");
    let with_routes = all.iter().flat_map(|call| {
        call.from.iter().flat_map(move |from| call.to.iter().map(move |to| format!("{from}->{to}")))
    });
    let with_routes: Vec<String> = with_routes.collect();
    let listed = edges.iter().take(LISTED_MAX).cloned().collect::<Vec<_>>().join(", ");
    ParseError::new(&message).help(match nearest(&wanted, with_routes.iter().map(String::as_str)) {
        Some(near) => return ParseError::new(message).correcting(&wanted, near),
        None if edges.is_empty() => "only a graph of services has calls between named ends".into(),
        None if edges.len() > LISTED_MAX => format!("it has {listed} and {} more", edges.len() - LISTED_MAX),
        None => format!("it has {listed}"),
    })
}

pub(crate) fn calls(root: &Node) -> Vec<Call> {
    let mut found = Vec::new();
    if let Some(model) = root.field("model") {
        walk(model, &mut vec![Step::Name("model".into())], &mut found);
    }
    found
}

fn walk(node: &Node, path: &mut Vec<Step>, found: &mut Vec<Call>) {
    let depth = path.len();
    path.extend(node.name().map(|name| Step::Name(name.into())));
    if let Kind::Record(..) = node.kind {
        found.extend(call(node, path));
    }
    let mut below = |step: Option<Step>, child: &Node| {
        let depth = path.len();
        path.extend(step);
        walk(child, path, found);
        path.truncate(depth);
    };
    match &node.kind {
        Kind::Tuple(Some(_), items) if items.len() == 1 => below(None, &items[0]),
        Kind::List(items) | Kind::Tuple(_, items) => {
            items.iter().enumerate().for_each(|(index, item)| below(Some(Step::Index(index)), item));
        }
        Kind::Record(_, fields) => {
            fields.iter().for_each(|(name, value)| below(Some(Step::Name(name.text.clone())), value));
        }
        Kind::Map(entries) => {
            for (key, value) in entries.iter().filter_map(|(key, value)| Some((key.as_text()?, value))) {
                below(Some(Step::Name(key.into())), value);
            }
        }
        _ => {}
    }
    path.truncate(depth);
}

fn call(node: &Node, path: &[Step]) -> Option<Call> {
    let names = |part: &str, route: Option<&str>| {
        [part.to_string()].into_iter().chain(route.map(|route| format!("{part}/{route}"))).collect()
    };
    let to = names(node.field("to")?.as_text()?, node.stated("route").and_then(Node::as_text));
    let words = path.iter().filter_map(|step| if let Step::Name(name) = step { Some(&**name) } else { None });
    let from = match words.skip(2).collect::<Vec<_>>()[..] {
        ["users", "calls", ..] => names("users", None),
        ["services", service, "routes", route, ..] => names(service, Some(route)),
        ["services" | "topics", part, _, ..] => names(part, None),
        _ => return None,
    };
    Some(Call { from, to, path: path.to_vec(), node: node.clone() })
}
