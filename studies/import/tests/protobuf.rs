//! Tests OTLP as protobuf, in the frames and with the compressions of the collector.

use ruzstd::encoding::{CompressionLevel, compress_to_vec};

use crate::common::{has_note, import_named, summary};

/// A `TracesData` that the Python package opentelemetry-proto has encoded: `web` calls `api`, which answers 503 in 7 ms.
const PROTOBUF: &str = "\
    0a93010a170a150a0c736572766963652e6e616d6512050a03776562127812350a10010101010101010101010101010101011208010101\
    01010101012a0367657430023900002a36fe9c971741001be136fe9c9717123f0a10010101010101010101010101010101011208020202\
    0202020202220801010101010101012a0367657430033940423936fe9c971741c0d8d136fe9c97170a82010a170a150a0c736572766963\
    652e6e616d6512050a03617069126712650a10010101010101010101010101010101011208030303030303030322080202020202020202\
    2a0367657430023980844836fe9c9717414054b336fe9c97174a200a19687474702e726573706f6e73652e7374617475735f636f646512\
    0318f7037a021802";

fn message() -> Vec<u8> {
    (0..PROTOBUF.len()).step_by(2).map(|at| u8::from_str_radix(&PROTOBUF[at..at + 2], 16).unwrap()).collect()
}

fn frame(bytes: &[u8]) -> Vec<u8> {
    [&(bytes.len() as u32).to_be_bytes(), bytes].concat()
}

fn zstd(bytes: &[u8]) -> Vec<u8> {
    compress_to_vec(bytes, CompressionLevel::Fastest)
}

/// Checks a file that has the message twice.
#[track_caller]
fn check(content: &[u8], is_torn: bool) {
    let imported = import_named(&[("traces.pb", content)]).unwrap();
    assert_eq!(imported.traces.as_ref().unwrap().spans, 6);
    assert_eq!(summary(&imported, "web").calls, ["api"]);
    assert_eq!(summary(&imported, "api").work_ms, Some(7.0));
    assert!(imported.text.contains("Reject: 100%"));
    assert_eq!(has_note(&imported, "traces.pb"), is_torn);
}

#[test]
fn frames_and_compression_change_nothing() {
    let bare = message();
    for form in [frame(&bare), frame(&zstd(&bare)), zstd(&frame(&bare)), zstd(&bare), bare] {
        check(&form.repeat(2), false);
    }
}

#[test]
fn a_damaged_frame_is_named_and_the_others_count() {
    let whole = &frame(&message())[..];
    check(&[whole, whole, &whole[..50]].concat(), true);
    check(&[whole, &frame(&message()[..50]), whole].concat(), true);
}

#[test]
fn a_file_that_is_cut_within_a_frame_never_passes_in_silence() {
    for whole in [frame(&message()), zstd(&frame(&message()))] {
        for length in 1..whole.len() {
            let result = import_named(&[("traces.pb", [&whole, &whole[..length]].concat())]);
            assert!(result.ok().is_none_or(|imported| has_note(&imported, "traces.pb")), "{length}");
        }
    }
}
