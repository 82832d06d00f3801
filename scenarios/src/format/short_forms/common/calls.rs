//! `timeout` and `retries` in a service graph, where they are policies of calls.

use super::super::edges::{self, Call};
use super::{Change, Word, attempts_of};
use crate::syntax::{Kind, Node, ParseError, Step};

/// The policies that retry, each with its field for the number of attempts.
const RETRYING: [(&str, &str); 2] = [("Retry", "attempts"), ("GrpcRetry", "maxAttempts")];

/// Changes the calls of `scope` that have the policy. If none has it, all of them get it.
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
    if calls.iter().any(|call| position(&call.node, word).is_some()) {
        calls.retain(|call| position(&call.node, word).is_some());
    }
    let mut found = Vec::new();
    for call in calls {
        found.extend(of_call(call, word, value)?);
    }
    Ok(Some(found).filter(|found| !found.is_empty()))
}

fn policies(call: &Node) -> &[Node] {
    call.field("policies").map_or(&[], Node::items)
}

fn retries(layer: &Node) -> bool {
    matches!(layer.name(), Some("Retry" | "GrpcRetry" | "RetryBy"))
}

/// Returns the index of the call's retry, or of the timeout of each attempt.
fn position(call: &Node, word: Word) -> Option<usize> {
    let layers = policies(call);
    let retry = layers.iter().rposition(retries);
    let timeout = layers.iter().rposition(|layer| layer.name() == Some("Timeout"));
    if word == Word::Retries { retry } else { timeout.filter(|_| timeout > retry) }
}

/// Sets the timeout or the retries of one call, and adds the policy if the call lacks it.
pub(in super::super) fn of_call(call: &Call, word: Word, value: &Node) -> Result<Vec<Change>, ParseError> {
    let layers = policies(&call.node);
    let below = |steps: &[Step]| [&call.path[..], steps].concat();
    let name = |name: &str| Step::Name(name.into());
    let value = if word == Word::Retries { attempts_of(value)? } else { value.clone() };
    if let Some(index) = position(&call.node, word) {
        let layer = layers[index].name().unwrap_or_default();
        let field = RETRYING.iter().find(|(own, _)| *own == layer).map(|(_, field)| name(field));
        if word == Word::Retries && field.is_none() {
            let message =
                format!("a policy of your own decides the retries of {}->{}", call.from[0], call.to[0]);
            return Err(ParseError::new(message).at(value.span));
        }
        let steps =
            Vec::from_iter([name("policies"), Step::Index(index), name(layer)].into_iter().chain(field));
        return Ok(vec![Change { path: below(&steps), value }]);
    }
    let span = value.span;
    let (index, layer) = if word == Word::Retries {
        let mut retry = Node::built("Retry()", span);
        retry.set("attempts", value);
        (position(&call.node, Word::Timeout).unwrap_or(layers.len()), retry)
    } else {
        (layers.len(), Node::variant("Timeout", value))
    };
    let inserted = |items: &[Node], item| Node {
        span,
        kind: Kind::List([&items[..index], &[item], &items[index..]].concat()),
    };
    let mut found = vec![Change { path: below(&[name("policies")]), value: inserted(layers, layer) }];
    // The names under which calls share their policies go by position.
    let shared =
        call.node.field("shared").and_then(|shared| shared.field("policies")).map_or(&[][..], Node::items);
    if index < shared.len() {
        found.push(Change {
            path: below(&[name("shared"), name("policies")]),
            value: inserted(shared, Node::text("", span)),
        });
    }
    Ok(found)
}
