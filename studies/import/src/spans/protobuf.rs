//! Reads OTLP as protobuf: one message, as the collector's exporter for S3 writes it, or the frames of its exporter `file`.
//!
//! Fields: `opentelemetry/proto/{trace,common,resource}/v1/` in <https://github.com/open-telemetry/opentelemetry-proto>.
//! A frame is a length of four bytes, big-endian, and then a message or JSON, perhaps in zstd: `file_writer.go` and
//! `codec.go` of `exporter/fileexporter` in <https://github.com/open-telemetry/opentelemetry-collector-contrib>.

use std::error::Error;
use std::io::{self, BufReader, Read};

use prost::Message;

use super::attributes::{Attribute, Attributes};
use super::values::folded;
use super::{Span, Spans, json};
use crate::error::ImportError;
use crate::zstd;

/// The first byte of a `TracesData`: field 1, with a length.
const RESOURCE_SPANS: u8 = 0x0a;
/// Largest size of a message after decompression.
const BYTES_MAX: u64 = 1 << 30;

#[derive(Message)]
struct TracesData {
    #[prost(message, repeated, tag = "1")]
    resource_spans: Vec<ResourceSpans>,
}

#[derive(Message)]
struct ResourceSpans {
    #[prost(message, optional, tag = "1")]
    resource: Option<Resource>,
    #[prost(message, repeated, tag = "2")]
    scope_spans: Vec<ScopeSpans>,
}

#[derive(Message)]
struct Resource {
    #[prost(message, repeated, tag = "1")]
    attributes: Vec<KeyValue>,
}

#[derive(Message)]
struct ScopeSpans {
    #[prost(message, repeated, tag = "2")]
    spans: Vec<OtlpSpan>,
}

#[derive(Message)]
struct OtlpSpan {
    #[prost(bytes, tag = "1")]
    trace_id: Vec<u8>,
    #[prost(bytes, tag = "2")]
    span_id: Vec<u8>,
    #[prost(string, tag = "3")]
    trace_state: String,
    #[prost(bytes, tag = "4")]
    parent_span_id: Vec<u8>,
    #[prost(string, tag = "5")]
    name: String,
    #[prost(int32, tag = "6")]
    kind: i32,
    #[prost(fixed64, tag = "7")]
    start_time_unix_nano: u64,
    #[prost(fixed64, tag = "8")]
    end_time_unix_nano: u64,
    #[prost(message, repeated, tag = "9")]
    attributes: Vec<KeyValue>,
    #[prost(message, optional, tag = "15")]
    status: Option<OtlpStatus>,
}

#[derive(Message)]
struct OtlpStatus {
    #[prost(int32, tag = "3")]
    code: i32,
}

#[derive(Message)]
struct KeyValue {
    #[prost(string, tag = "1")]
    key: String,
    #[prost(message, optional, tag = "2")]
    value: Option<AnyValue>,
}

#[derive(Message)]
struct AnyValue {
    #[prost(bytes, optional, tag = "1")]
    string_value: Option<Vec<u8>>,
    #[prost(bool, optional, tag = "2")]
    bool_value: Option<bool>,
    #[prost(int64, optional, tag = "3")]
    int_value: Option<i64>,
    #[prost(double, optional, tag = "4")]
    double_value: Option<f64>,
}

/// Appends the spans of a file that begins with `head`. A message that cannot be read is skipped and counted.
pub(crate) fn read(
    file: &str,
    head: &[u8],
    source: &mut dyn Read,
    spans: &mut Spans,
) -> Result<(), ImportError> {
    let is_bare = head.first() == Some(&RESOURCE_SPANS);
    if !is_bare && head.get(4) != Some(&RESOURCE_SPANS) && head.get(4..8) != Some(&zstd::MAGIC) {
        let reason = "this is binary data, but not OTLP as protobuf; if it is UTF-16 text, save it as UTF-8";
        return Err(ImportError::in_file(file, reason));
    }
    let (mut source, mut bytes, first) = (BufReader::new(source), Vec::new(), spans.all.len());
    let (mut torn, mut first_error) = (0, None);
    for number in 1.. {
        let result = match next(&mut source, is_bare, &mut bytes) {
            Ok(false) => break,
            Ok(true) => decode(file, &bytes, is_bare, spans),
            Err(cause) if cause.kind() == io::ErrorKind::UnexpectedEof => {
                let reason =
                    format!("message {number} is cut off, so the last {} bytes are lost", bytes.len());
                torn += 1;
                first_error = Some(match first_error {
                    Some(earlier) => format!("{earlier}; {reason}"),
                    None => reason,
                });
                break;
            }
            Err(cause) => {
                return Err(ImportError::in_file(file, format!("message {number} is damaged ({cause})")));
            }
        };
        if let Err(cause) = result {
            torn += 1;
            first_error.get_or_insert_with(|| format!("message {number} holds no OTLP traces ({cause})"));
        }
    }
    if spans.all.len() == first {
        return Err(ImportError::in_file(
            file,
            first_error.as_deref().unwrap_or("this protobuf has no spans; expected OTLP traces"),
        ));
    }
    spans.torn.extend(first_error.map(|reason| (ImportError::in_file(file, reason), torn)));
    Ok(())
}

/// Stores the spans of a frame, or of one `ResourceSpans` of a bare message.
fn decode(file: &str, frame: &[u8], is_bare: bool, spans: &mut Spans) -> Result<(), Box<dyn Error>> {
    let (mut unpacked, mut bytes) = (Vec::new(), frame);
    if bytes.starts_with(&zstd::MAGIC) {
        zstd::Frames::new(bytes).take(BYTES_MAX).read_to_end(&mut unpacked)?;
        bytes = &unpacked;
    }
    if is_bare {
        store(&ResourceSpans::decode(bytes)?, spans);
    } else if bytes.starts_with(b"{") {
        json::read(file, &mut bytes, spans)?;
    } else {
        TracesData::decode(bytes)?.resource_spans.iter().for_each(|resource| store(resource, spans));
    }
    Ok(())
}

/// Reads the next frame, or the next `ResourceSpans` of a bare message. Returns false at the end of the file.
fn next(source: &mut impl Read, is_bare: bool, bytes: &mut Vec<u8>) -> io::Result<bool> {
    bytes.clear();
    let mut head = [0; 4];
    if source.read(&mut head[..1])? == 0 {
        return Ok(false);
    }
    let length = if is_bare {
        let mut varint = Vec::new();
        while varint.last().is_none_or(|byte| *byte >= 0x80) && varint.len() < 10 {
            source.read_exact(&mut head[1..2])?;
            varint.push(head[1]);
        }
        prost::decode_length_delimiter(&varint[..]).map_err(io::Error::other)? as u64
    } else {
        source.read_exact(&mut head[1..])?;
        u32::from_be_bytes(head).into()
    };
    if (source.take(length).read_to_end(bytes)? as u64) < length {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    Ok(true)
}

fn store(resource: &ResourceSpans, spans: &mut Spans) {
    let mut attributes = Attributes::default();
    resource.resource.iter().for_each(|resource| add(&resource.attributes, &mut attributes));
    let process = spans.described(&attributes);
    let process = spans.process(process);
    let sampling = attributes.sampling().map_or(0, |probability| spans.sampling(probability));
    let id = |bytes: &[u8]| folded(bytes.iter().fold(0, |id, byte| id << 8 | u128::from(*byte)));
    for span in resource.scope_spans.iter().flat_map(|scope| &scope.spans) {
        attributes.clear();
        attributes.set(Attribute::Kind, &span.kind.to_string());
        attributes.set(Attribute::TraceState, &span.trace_state);
        span.status.iter().for_each(|status| attributes.set(Attribute::Status, &status.code.to_string()));
        add(&span.attributes, &mut attributes);
        let (trace, parent) = (id(&span.trace_id), id(&span.parent_span_id));
        let ids = Span { trace, id: id(&span.span_id), parent, process, ..Span::default() };
        let times = span.start_time_unix_nano.try_into().ok().zip(span.end_time_unix_nano.try_into().ok());
        let span = spans.completed(ids, &span.name, &attributes, times);
        spans.all.push(Span { sampling: if span.sampling == 0 { sampling } else { span.sampling }, ..span });
        if let Some(own) = spans.described_by_span(&attributes) {
            spans.refine(spans.all.len() - 1, own);
        }
    }
}

fn add(pairs: &[KeyValue], attributes: &mut Attributes) {
    for (attribute, value) in
        pairs.iter().filter_map(|pair| Attribute::named(&pair.key).zip(pair.value.as_ref()))
    {
        let text = match value {
            AnyValue { string_value: Some(text), .. } => String::from_utf8_lossy(text),
            AnyValue { bool_value: Some(value), .. } => value.to_string().into(),
            AnyValue { int_value: Some(value), .. } => value.to_string().into(),
            AnyValue { double_value, .. } => {
                double_value.map(|value| value.to_string()).unwrap_or_default().into()
            }
        };
        attributes.set(attribute, &text);
    }
}
