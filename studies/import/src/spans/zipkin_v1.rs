//! Zipkin's first format, in which annotations carry the kind, the service and the times of both sides of a call.

use serde::Deserialize;
use serde_json::Value;

use super::attributes::{Attribute, Attributes};
use super::{Kind, Span, Spans};

/// An annotation, or with `key` a binary annotation.
#[derive(Deserialize)]
pub(super) struct Annotation {
    key: Option<String>,
    #[serde(default)]
    value: Value,
    /// Microseconds.
    timestamp: Option<u64>,
    endpoint: Option<Attributes>,
}

impl Annotation {
    fn time(&self) -> Option<i64> {
        i64::try_from(self.timestamp?.checked_mul(1000)?).ok().filter(|time| *time < i64::MAX / 2)
    }

    fn process(&self, spans: &mut Spans) -> Option<u32> {
        let endpoint =
            self.endpoint.as_ref().filter(|endpoint| endpoint.get(Attribute::Service).is_some())?;
        let process = spans.described(endpoint);
        Some(spans.process(process))
    }
}

/// Adds the binary annotations to a span's attributes.
pub(super) fn add_tags(annotations: &[Annotation], attributes: &mut Attributes) {
    for annotation in annotations {
        let Some(key) = &annotation.key else { continue };
        let service = annotation.endpoint.as_ref().and_then(|endpoint| endpoint.get(Attribute::Service));
        match (Attribute::named(key), &annotation.value, service) {
            (_, _, Some(service)) if key == "sa" || key == "ma" => {
                attributes.set(Attribute::PeerService, service)
            }
            (Some(attribute), Value::String(text), _) => attributes.set(attribute, text),
            (Some(attribute), value, _) => attributes.set(attribute, &value.to_string()),
            _ => {}
        }
    }
}

/// Stores a span for each side that the annotations describe. Returns false if they describe none.
pub(super) fn store(span: Span, annotations: &[Annotation], spans: &mut Spans) -> bool {
    let times = span.has_times().then_some((span.start, span.end));
    let find = |word: &str| annotations.iter().find(|one| one.key.is_none() && one.value == word);
    let sides = [
        ("cs", "cr", Kind::Client),
        ("sr", "ss", Kind::Server),
        ("ms", "ws", Kind::Producer),
        ("mr", "", Kind::Consumer),
    ];
    let before = spans.all.len();
    for (opens, closes, kind) in sides {
        let Some((first, start)) = find(opens).and_then(|first| Some((first, first.time()?))) else {
            continue;
        };
        let Some(process) = first.process(spans) else { continue };
        let end = find(closes).and_then(Annotation::time).or(times.map(|(_, end)| end)).unwrap_or(start);
        spans.all.push(Span { start, end: end.max(start), kind, process, ..span });
    }
    if spans.all.len() == before
        && let Some((start, end)) = times
        && let Some(local) =
            annotations.iter().find(|one| !matches!(one.key.as_deref(), Some("sa" | "ca" | "ma")))
        && let Some(process) = local.process(spans)
    {
        spans.all.push(Span { start, end, process, ..span });
    }
    spans.all.len() > before
}
