//! The words of a service graph that are policies of calls, such as `timeout` and `retries`.

use std::ops::Range;

use super::super::edges::{self, Call};
use super::{Change, Word, attempts_of};
use crate::syntax::write::on_one_line;
use crate::syntax::{Kind, Node, ParseError, SourceSpan, Step, read_at, steps_of};

/// The policies that retry, each with its field for the number of attempts.
const RETRYING: [(&str, &str); 2] = [("Retry", "attempts"), ("GrpcRetry", "maxAttempts")];

const BREAKER: &str = r#"Breaker(opens_when: Consecutive(5), open_for: "5s", probes: 1)"#;

/// An override changes the calls of `scope` that have the policy. If none has it, all of them get it. A word in a file is
/// for the calls that do not state it themselves.
pub(super) fn changes(
    root: &Node,
    scope: &str,
    word: Word,
    value: &Node,
) -> Result<Option<Vec<Change>>, ParseError> {
    let all = edges::calls(root);
    let is_named = |names: &[String], name: &str| names.iter().any(|own| own == name);
    let select = |is_meant: &dyn Fn(&Call) -> bool| Vec::from_iter(all.iter().filter(|call| is_meant(call)));
    let mut calls = match scope.split_once("->").or(scope.split_once('→')) {
        Some((from, to)) => {
            select(&|call| is_named(&call.from, from.trim()) && is_named(&call.to, to.trim()))
        }
        None => select(&|call| scope.is_empty() || is_named(&call.from, scope)),
    };
    // A part that makes no calls can only mean those that it gets.
    if calls.is_empty() {
        calls = select(&|call| is_named(&call.to, scope));
    }
    let is_in_file = value.span.source == 0;
    if (!is_in_file || word == Word::Backoff) && calls.iter().any(|call| position(&call.node, word).is_some())
    {
        calls.retain(|call| position(&call.node, word).is_some());
    }
    if is_in_file && !calls.is_empty() {
        // A default has the span of the file's beginning.
        calls.retain(|call| own_value(&call.node, word).is_none_or(|own| own.span == root.head()));
        if calls.is_empty() {
            return Err(ParseError::new(format!("each call has its own `{}`; remove this one", word.name()))
                .at(value.span));
        }
    }
    let mut found = Vec::new();
    for call in calls {
        found.extend(of_call(call, word, value)?);
    }
    Ok(Some(found).filter(|found| !found.is_empty()))
}

fn own_value(call: &Node, word: Word) -> Option<&Node> {
    let layer = policies(call)[position(call, word)?].unwrapped();
    match word {
        Word::Backoff => layer.field("backoff"),
        Word::Retries => layer.field("attempts").or(Some(layer)),
        _ => Some(layer),
    }
}

/// Returns the value of a call's word as text. `None` if the word cannot be set, and empty if nothing states it.
pub(crate) fn text_of(call: &Call, word: Word) -> Option<String> {
    let layer = position(&call.node, word).map(|index| &policies(&call.node)[index]);
    let text = |node: &Node| node.scalar().map_or_else(|| on_one_line(node), String::from);
    match (word, layer) {
        (Word::CircuitBreaker, _) => Some(layer.is_some().to_string()),
        (Word::Retries, None) => Some("0".into()),
        (Word::Retries, Some(layer)) => {
            let (_, field) = RETRYING.iter().find(|(own, _)| layer.name() == Some(own))?;
            let attempts = layer.unwrapped().field(field).and_then(|node| read_at::<u32>(node).ok());
            Some(attempts.map(|attempts| attempts.saturating_sub(1).to_string()).unwrap_or_default())
        }
        (Word::Backoff, None) => None,
        _ => Some(own_value(&call.node, word).map(text).unwrap_or_default()),
    }
}

fn policies(call: &Node) -> &[Node] {
    call.field("policies").map_or(&[], Node::items)
}

/// Returns the index of the policy that a word sets. A timeout must be that of each attempt.
fn position(call: &Node, word: Word) -> Option<usize> {
    let layers = policies(call);
    let last = |names: &[&str]| {
        layers.iter().rposition(|layer| layer.name().is_some_and(|name| names.contains(&name)))
    };
    let retry = last(&["Retry", "GrpcRetry", "RetryBy"]);
    match word {
        Word::Retries => retry,
        Word::Backoff => last(&["Retry"]),
        Word::CircuitBreaker => last(&["Breaker", "Resilience4j"]),
        _ => last(&["Timeout"]).filter(|timeout| Some(*timeout) > retry),
    }
}

/// Sets a word of one call, and adds its policy if the call lacks it.
pub(in super::super) fn of_call(call: &Call, word: Word, value: &Node) -> Result<Vec<Change>, ParseError> {
    let (layers, span) = (policies(&call.node), value.span);
    let refuse = |what: &str| {
        Err(ParseError::new(format!("the call {}->{} {what}", call.from[0], call.to[0])).at(span))
    };
    let set = |index: usize, field: &[&str], value: Node| {
        let names =
            layers[index].name().into_iter().chain(field.iter().copied()).map(|name| Step::Name(name.into()));
        let steps = [Step::Name("policies".into()), Step::Index(index)].into_iter().chain(names);
        Ok(vec![Change { path: call.path.iter().cloned().chain(steps).collect(), value }])
    };
    let inner = position(&call.node, Word::Timeout).unwrap_or(layers.len());
    match (word, position(&call.node, word)) {
        (Word::Retries, Some(index)) => {
            match RETRYING.iter().find(|(own, _)| layers[index].name() == Some(own)) {
                Some((_, field)) => set(index, &[field], attempts_of(value)?),
                None => refuse("has a policy of your own, which decides its retries"),
            }
        }
        (Word::Retries, None) => {
            let mut retry = Node::built("Retry()", span);
            retry.set("attempts", attempts_of(value)?);
            let index = position(&call.node, Word::CircuitBreaker).unwrap_or(inner).min(inner);
            Ok(spliced(call, index..index, Some(retry), span))
        }
        (Word::Backoff, Some(index)) => set(index, &["backoff"], value.clone()),
        (Word::Backoff, None) => refuse("has no `retries`, so it has no backoff"),
        (Word::CircuitBreaker, found) => Ok(match (read_at(value)?, found) {
            (true, None) => spliced(call, inner..inner, Some(Node::built(BREAKER, span)), span),
            (false, Some(index)) => spliced(call, index..index + 1, None, span),
            _ => spliced(call, 0..0, None, span),
        }),
        (_, found) if value.scalar().is_some_and(|text| text.eq_ignore_ascii_case("none")) => {
            Ok(spliced(call, found.map_or(0..0, |index| index..index + 1), None, span))
        }
        (_, Some(index)) => set(index, &[], value.clone()),
        (_, None) => {
            Ok(spliced(call, layers.len()..layers.len(), Some(Node::variant("Timeout", value.clone())), span))
        }
    }
}

/// Replaces some of a call's policies by another.
fn spliced(call: &Call, range: Range<usize>, layer: Option<Node>, span: SourceSpan) -> Vec<Change> {
    let change = |field: &str, items: &[Node], item: Option<Node>| {
        let mut items = items.to_vec();
        items.splice(range.clone(), item);
        Change {
            path: [&call.path[..], &steps_of(field)].concat(),
            value: Node { span, kind: Kind::List(items) },
        }
    };
    // The names under which calls share their policies go by position.
    let shared =
        call.node.field("shared").and_then(|shared| shared.field("policies")).map_or(&[][..], Node::items);
    let names = (range.start < shared.len())
        .then(|| change("shared.policies", shared, layer.as_ref().map(|_| Node::text("", span))));
    [change("policies", policies(&call.node), layer)].into_iter().chain(names).collect()
}
