//! Reads spans from a stream of JSON: OTLP, Jaeger, and Zipkin v1 and v2, in one document or in many.
//!
//! The formats nest differently but share almost no keys. One reader therefore descends through the containers of all
//! of them, and an object is a span if it has a span's ids.

use std::collections::BTreeMap;
use std::fmt;
use std::io::Read;
use std::marker::PhantomData;

use serde::Deserialize;
use serde::de::{DeserializeOwned, DeserializeSeed, Error, IgnoredAny, MapAccess, Visitor};
use serde_json::Value;

use super::attributes::{Attribute, AttributeList, Attributes};
use super::cursor::Cursor;
use super::values::{Key, Text, any_value, id, nanoseconds};
use super::zipkin_v1::{self, Annotation};
use super::{Dependency, Process, Span, Spans};
use crate::error::ImportError;

const DEPTH_MAX: usize = 32;
/// Most unknown fields that a note names. One whose value is as short as `null` or `[]` is not named.
const UNREAD_MAX: usize = 20;

/// Marks a `Span::process` that is still Jaeger's `processID`, as a name.
const UNRESOLVED: u32 = 1 << 31;

/// Appends the spans of a file. In a file of JSON lines, a line that cannot be read is skipped and counted.
pub(crate) fn read(file: &str, source: &mut dyn Read, spans: &mut Spans) -> Result<(), ImportError> {
    let size = |spans: &Spans| (spans.all.len(), spans.dependencies.len());
    let before = size(spans);
    let mut reader = Reader { json: Cursor::new(file, source), spans, text: String::new(), own: Vec::new() };
    let (mut whole, mut torn, mut first_error) = (0, 0, None);
    while reader.json.peek()?.is_some() {
        let (start, known) = (reader.json.offset(), reader.spans.all.len());
        match reader.document() {
            Ok(()) => whole += u64::from(reader.spans.all.len() > known),
            Err(error) => {
                reader.spans.all.truncate(known);
                first_error.get_or_insert(error);
                torn += 1;
                // A collector that is killed tears a line, and a rotation one at each end of a file.
                if torn > whole + 2 || !reader.json.skip_line(start)? {
                    break;
                }
            }
        }
    }
    match first_error {
        Some(error) if whole == 0 || torn > whole + 1 => return Err(error),
        Some(error) => spans.torn.push((error, torn)),
        None => {}
    }
    if size(spans) == before {
        let reason = "this JSON has no spans; expected OTLP (`resourceSpans`), Jaeger (`data` with `spans`) or \
                      Zipkin (a list of objects with `traceId` and `id`)";
        return Err(ImportError::in_file(file, reason));
    }
    Ok(())
}

#[derive(Clone, Copy)]
enum Field {
    Container,
    Trace,
    Id,
    Parent,
    /// The ids in the output of the console exporter of OpenTelemetry for Python.
    Context,
    References,
    Name,
    /// A time, with its unit in nanoseconds.
    Start(i64),
    End,
    Duration,
    Attribute(Attribute),
    Attributes,
    Status,
    Process,
    ProcessId,
    Processes,
    RemoteEndpoint,
    Annotations,
    Caller,
    Callee,
    Calls,
    /// A field of a known format that says nothing about calls or times.
    Irrelevant,
    Unknown,
}

impl Field {
    fn named(key: &str) -> Field {
        match key {
            "resourceSpans"
            | "resource_spans"
            | "batches"
            | "scopeSpans"
            | "scope_spans"
            | "spans"
            | "data"
            | "instrumentationLibrarySpans"
            | "instrumentation_library_spans"
            | "result"
            | "trace"
            | "traces" => Field::Container,
            "traceId" | "traceID" | "trace_id" => Field::Trace,
            "spanId" | "spanID" | "span_id" | "id" => Field::Id,
            "parentSpanId" | "parentSpanID" | "parent_span_id" | "parentId" | "parent_id" => Field::Parent,
            "context" => Field::Context,
            "references" => Field::References,
            "name" | "operationName" => Field::Name,
            "startTimeUnixNano" | "start_time_unix_nano" | "start_time" => Field::Start(1),
            "startTime" | "timestamp" => Field::Start(1000),
            "endTimeUnixNano" | "end_time_unix_nano" | "end_time" => Field::End,
            "duration" => Field::Duration,
            "kind" => Field::Attribute(Attribute::Kind),
            "traceState" | "trace_state" => Field::Attribute(Attribute::TraceState),
            "serviceName" => Field::Attribute(Attribute::Service),
            "ipv4" | "ipv6" => Field::Attribute(Attribute::Address),
            "code" | "status_code" => Field::Attribute(Attribute::Status),
            "attributes" | "tags" => Field::Attributes,
            "status" => Field::Status,
            "resource" | "process" | "localEndpoint" => Field::Process,
            "processID" => Field::ProcessId,
            "processes" => Field::Processes,
            "remoteEndpoint" => Field::RemoteEndpoint,
            "annotations" | "binaryAnnotations" => Field::Annotations,
            "parent" => Field::Caller,
            "child" => Field::Callee,
            "callCount" => Field::Calls,
            "scope"
            | "instrumentationLibrary"
            | "instrumentation_library"
            | "schemaUrl"
            | "schema_url"
            | "flags"
            | "events"
            | "logs"
            | "warnings"
            | "shared"
            | "debug"
            | "childSpanIds"
            | "hasChildren"
            | "relativeStartTime"
            | "depth"
            | "total"
            | "limit"
            | "offset"
            | "droppedAttributesCount"
            | "droppedEventsCount"
            | "droppedLinksCount" => Field::Irrelevant,
            _ => Field::Unknown,
        }
    }
}

/// A link from a Jaeger span to its parent.
#[derive(Deserialize)]
struct Reference {
    #[serde(default, rename = "refType")]
    kind: String,
    #[serde(default, rename = "traceID", alias = "traceId")]
    trace: String,
    #[serde(default, rename = "spanID", alias = "spanId")]
    span: String,
}

/// The fields of one JSON object.
#[derive(Default)]
struct Object {
    trace: Option<u64>,
    id: Option<u64>,
    parent: u64,
    references: Vec<Reference>,
    name: String,
    start: Option<i64>,
    end: Option<i64>,
    duration: Option<i64>,
    attributes: Attributes,
    process: Option<Attributes>,
    process_id: Option<u32>,
    processes: BTreeMap<String, Attributes>,
    annotations: Vec<Annotation>,
    dependency: (String, String, Option<u64>),
}

struct Reader<'a> {
    json: Cursor<'a>,
    spans: &'a mut Spans,
    /// The latest value that was read as text.
    text: String,
    /// The spans of the current document that describe their own process, by index.
    own: Vec<(usize, Process)>,
}

impl Reader<'_> {
    /// Reads a value at the top of the file.
    fn document(&mut self) -> Result<(), ImportError> {
        let first = self.spans.all.len();
        self.own.clear();
        self.container(0)?;
        if self.json.peek()? == Some(b',') {
            return Err(self.json.expected("an object or a list"));
        }
        let unresolved = self.spans.all[first..].iter_mut().filter(|span| span.process >= UNRESOLVED);
        unresolved.for_each(|span| span.process = 0);
        self.own.iter().for_each(|(index, own)| self.spans.refine(*index, *own));
        Ok(())
    }

    /// Reads a list or an object, and stores the spans in it.
    fn container(&mut self, depth: usize) -> Result<(), ImportError> {
        let mut is_first = true;
        if depth > DEPTH_MAX {
            return Err(self.json.error(format!("lists and objects nest deeper than {DEPTH_MAX} levels")));
        } else if self.json.skip(b'[')? {
            while self.json.has_item(b']', std::mem::take(&mut is_first))? {
                self.container(depth + 1)?;
            }
        } else if self.json.skip(b'{')? {
            let (first, mut object) = (self.spans.all.len(), Object::default());
            while self.json.has_item(b'}', std::mem::take(&mut is_first))? {
                let (field, unknown) = self.json.parse(Key(|key: &str| {
                    let field = Field::named(key);
                    (
                        field,
                        matches!(field, Field::Unknown).then(|| files::truncate_middle(key, 40).to_string()),
                    )
                }))?;
                if !self.json.skip(b':')? {
                    return Err(self.json.expected("`:`"));
                }
                self.json.peek()?;
                let start = self.json.offset();
                self.read_field(field, &mut object, depth)?;
                let is_listed =
                    self.json.offset() - start > "null".len() && self.spans.unread_fields.len() < UNREAD_MAX;
                self.spans.unread_fields.extend(unknown.filter(|_| is_listed));
            }
            self.store(&mut object)?;
            self.assign(first, object.process.as_ref(), &object.processes);
        } else if depth == 0 {
            return Err(self.json.expected("an object or a list"));
        } else {
            self.json.parse(PhantomData::<IgnoredAny>)?;
        }
        Ok(())
    }

    fn read_field(&mut self, field: Field, object: &mut Object, depth: usize) -> Result<(), ImportError> {
        let (json, text) = (&mut self.json, &mut self.text);
        match field {
            Field::Container => self.container(depth + 1)?,
            Field::Trace => object.trace = Some(id(self.text()?)),
            Field::Id => object.id = Some(id(self.text()?)),
            Field::Parent => object.parent = id(self.text()?),
            Field::Context => {
                let context: Value = self.value()?;
                let own = |key: &str| context[key].as_str().map(id);
                (object.trace, object.id) = (own("trace_id").or(object.trace), own("span_id").or(object.id));
            }
            Field::References => object.references = self.value()?,
            Field::Name => json.parse(Text(&mut object.name))?,
            Field::Start(unit) => object.start = self.time(unit)?,
            Field::End => object.end = self.time(1)?,
            Field::Duration => object.duration = self.time(1000)?,
            Field::Attribute(attribute) => object.attributes.set(attribute, self.text()?),
            Field::Attributes => json.parse(AttributeList(&mut object.attributes, text))?,
            Field::Status => json.parse(Properties(&mut object.attributes, text))?,
            Field::Process => object.process = Some(self.value()?),
            Field::ProcessId => {
                json.parse(Text(text))?;
                object.process_id = Some(self.spans.intern(text));
            }
            Field::Processes => object.processes = self.value()?,
            Field::RemoteEndpoint => {
                let remote: Attributes = self.value()?;
                remote
                    .get(Attribute::Service)
                    .inspect(|name| object.attributes.set(Attribute::PeerService, name));
            }
            Field::Annotations => object.annotations.extend(self.value::<Vec<_>>()?),
            Field::Caller => json.parse(Text(&mut object.dependency.0))?,
            Field::Callee => json.parse(Text(&mut object.dependency.1))?,
            Field::Calls => object.dependency.2 = self.text()?.parse().ok(),
            Field::Irrelevant | Field::Unknown => _ = json.parse(PhantomData::<IgnoredAny>)?,
        }
        Ok(())
    }

    fn text(&mut self) -> Result<&str, ImportError> {
        self.json.parse(Text(&mut self.text))?;
        Ok(&self.text)
    }

    fn time(&mut self, unit_ns: i64) -> Result<Option<i64>, ImportError> {
        nanoseconds(self.text()?, unit_ns).map_err(|reason| self.json.error(reason))
    }

    /// Reads a value that may be null.
    fn value<T: DeserializeOwned + Default>(&mut self) -> Result<T, ImportError> {
        self.json.parse(PhantomData::<Option<T>>).map(Option::unwrap_or_default)
    }

    /// Stores the object if it is a span or an edge of a dependency graph.
    fn store(&mut self, object: &mut Object) -> Result<(), ImportError> {
        if let (caller, callee, Some(calls)) = std::mem::take(&mut object.dependency) {
            self.spans.dependencies.push(Dependency { caller, callee, calls });
        }
        let (trace, span_id) = match (object.trace, object.id) {
            (Some(trace), Some(span_id)) => (trace, span_id),
            (None, Some(_)) | (Some(_), None) if object.start.is_some() && !object.name.is_empty() => {
                let missing = if object.trace.is_none() { "trace" } else { "span" };
                return Err(self.json.error(format!("the span that ends here has no {missing} id")));
            }
            _ => return Ok(()),
        };
        zipkin_v1::add_tags(&object.annotations, &mut object.attributes);
        let own = object.references.iter().filter(|link| link.trace.is_empty() || id(&link.trace) == trace);
        let link = own.min_by_key(|link| link.kind == "FOLLOWS_FROM");
        let (attributes, spans) = (&object.attributes, &mut *self.spans);
        let ids = Span {
            trace,
            id: span_id,
            parent: link.map_or(object.parent, |link| id(&link.span)),
            process: object.process_id.map_or(0, |name| name | UNRESOLVED),
            follows: link.is_some_and(|link| link.kind == "FOLLOWS_FROM"),
            ..Span::default()
        };
        let end = object.end.or(object.start.zip(object.duration).map(|(start, length)| start + length));
        let span = spans.completed(ids, &object.name, attributes, object.start.zip(end));
        if !zipkin_v1::store(span, &object.annotations, spans) {
            self.own.extend(spans.described_by_span(attributes).map(|own| (spans.all.len(), own)));
            spans.all.push(span);
        }
        Ok(())
    }

    /// Gives the spans from index `first` on their process. It may follow them in the file.
    fn assign(&mut self, first: usize, process: Option<&Attributes>, by_id: &BTreeMap<String, Attributes>) {
        let spans = &mut *self.spans;
        let mut register = |name: Option<&str>, attributes: &Attributes| {
            let process = spans.described(attributes);
            let sampling = attributes.sampling().map_or(0, |probability| spans.sampling(probability));
            (name.map_or(0, |name| spans.intern(name) | UNRESOLVED), (spans.process(process), sampling))
        };
        let all = process.map(|process| (None, process)).into_iter();
        let all = all.chain(by_id.iter().map(|(name, process)| (Some(name.as_str()), process)));
        let known: BTreeMap<u32, (u32, u8)> = all.map(|(name, process)| register(name, process)).collect();
        if known.is_empty() {
            return;
        }
        for span in &mut spans.all[first..] {
            if let Some((process, sampling)) = known.get(&span.process) {
                span.process = *process;
                span.sampling = if span.sampling == 0 { *sampling } else { span.sampling };
            }
        }
    }
}

/// Reads a resource, process, endpoint or status as attributes. The second field is a buffer.
struct Properties<'a>(&'a mut Attributes, &'a mut String);
any_value!(Properties<'_>);

impl<'de> Visitor<'de> for Properties<'_> {
    type Value = ();
    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }
    fn visit_unit<E: Error>(self) -> Result<(), E> {
        Ok(())
    }
    fn visit_str<E: Error>(self, _: &str) -> Result<(), E> {
        Ok(())
    }
    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        while let Some(field) = map.next_key_seed(Key(Field::named))? {
            match field {
                Field::Attributes => map.next_value_seed(AttributeList(self.0, self.1))?,
                Field::Attribute(attribute) => {
                    map.next_value_seed(Text(self.1))?;
                    self.0.set(attribute, self.1);
                }
                _ => _ = map.next_value::<IgnoredAny>()?,
            }
        }
        Ok(())
    }
}

impl<'de> Deserialize<'de> for Attributes {
    fn deserialize<D: serde::Deserializer<'de>>(json: D) -> Result<Attributes, D::Error> {
        let mut attributes = Attributes::default();
        Properties(&mut attributes, &mut String::new()).deserialize(json)?;
        Ok(attributes)
    }
}
