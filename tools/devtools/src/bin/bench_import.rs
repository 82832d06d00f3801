//! Measures the import of generated OTLP JSON lines: `bench_import [SPANS…]`, by default one and ten million.
//!
//! Each size is written to a temporary file and imported in a process of its own, which reports its time and peak memory.
//! For scale, the same file is also parsed by `serde_json` without building anything.

use std::error::Error;
use std::fs::File;
use std::io::{BufReader, BufWriter, Write};
use std::path::Path;
use std::process::Command;
use std::time::Instant;

use import::Input;
use serde::de::IgnoredAny;
use serde_json::{Value, json};

const SERVICES: u64 = 5;
/// Traces in one line for each service, as a collector batches them.
const BATCH: u64 = 200;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if let [flag, file] = &arguments[..]
        && flag == "--file"
    {
        return measure(Path::new(file));
    }
    let sizes: Vec<u64> =
        arguments.iter().map(|size| size.replace('_', "").parse()).collect::<Result<_, _>>()?;
    for spans in if sizes.is_empty() { vec![1_000_000, 10_000_000] } else { sizes } {
        let file = tempfile::NamedTempFile::new()?;
        generate(spans, file.path())?;
        if !Command::new(std::env::current_exe()?).arg("--file").arg(file.path()).status()?.success() {
            return Err("the import failed".into());
        }
    }
    Ok(())
}

#[expect(clippy::disallowed_methods, reason = "a benchmark measures wall-clock time")]
fn measure(file: &Path) -> Result<(), Box<dyn Error>> {
    let start = Instant::now();
    for value in
        serde_json::Deserializer::from_reader(BufReader::new(File::open(file)?)).into_iter::<IgnoredAny>()
    {
        value?;
    }
    let (skipping, start) = (start.elapsed().as_secs_f64(), Instant::now());
    let imported = import::import(Input::read(&[file.into()], &mut |_, _| {})?, None)?;
    let seconds = start.elapsed().as_secs_f64();
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let kibibytes = status
        .lines()
        .find_map(|line| line.strip_prefix("VmHWM:")?.trim().strip_suffix(" kB")?.parse::<f64>().ok());
    println!(
        "{} spans, {:.0} MB: {seconds:.1} s ({:.1} times as long as skipping the JSON), peak memory {}",
        imported.traces.map_or(0, |counts| counts.spans),
        file.metadata()?.len() as f64 / 1e6,
        seconds / skipping,
        kibibytes.map_or("unknown".into(), |size| format!("{:.0} MB", size * 1024.0 / 1e6)),
    );
    Ok(())
}

/// Writes traces through a chain of services. Each has a server span and a client span, and the last calls a database.
fn generate(spans: u64, path: &Path) -> std::io::Result<()> {
    let mut out = BufWriter::new(File::create(path)?);
    let traces = spans / (2 * SERVICES);
    for first in (0..traces).step_by(BATCH as usize) {
        for service in 0..SERVICES {
            let batch = (first..traces.min(first + BATCH))
                .flat_map(|trace| [0, 1].map(|side| span(trace, 2 * service + side)));
            let resource = attributes(&[
                ("service.name", &format!("service-{service}")),
                ("k8s.pod.name", &format!("pod-{}", first / BATCH % 3)),
            ]);
            let scope = json!({ "scope": { "name": "bench" }, "spans": batch.collect::<Vec<_>>() });
            writeln!(
                out,
                "{}",
                json!({ "resourceSpans": [{ "resource": { "attributes": resource }, "scopeSpans": [scope] }] })
            )?;
        }
    }
    out.flush()
}

fn span(trace: u64, depth: u64) -> Value {
    let random = |salt: u64| xxhash_rust::xxh3::xxh3_64_with_seed(&trace.to_le_bytes(), salt);
    let start = 1_800_000_000_000_000_000
        + trace * 2_000_000
        + (0..=depth).map(|level| random(level) % 2_000_000).sum::<u64>();
    let length: u64 = (depth + 1..=2 * SERVICES)
        .map(|level| random(level) % 2_000_000 + random(50 + level) % 500_000)
        .sum();
    let id = |depth: u64| format!("{:016x}", random(100 + depth));
    let url = format!("http://service-{}:8080/items/{}", depth / 2 + 1, random(99) % 10_000);
    json!({
        "traceId": format!("{:016x}{:016x}", random(97), random(98)),
        "spanId": id(depth),
        "parentSpanId": depth.checked_sub(1).map(id).unwrap_or_default(),
        "name": format!("GET /v{}/items/{{id}}", random(96) % 4),
        "kind": 2 + depth % 2,
        "startTimeUnixNano": start.to_string(),
        "endTimeUnixNano": (start + length).to_string(),
        "attributes": attributes(&[
            ("http.request.method", "GET"),
            ("url.full", &url),
            ("http.response.status_code", "200"),
            ("network.protocol.version", "1.1"),
            ("user_agent.original", "Go-http-client/1.1"),
        ]),
        "status": {},
    })
}

fn attributes(pairs: &[(&str, &str)]) -> Value {
    pairs.iter().map(|(key, value)| json!({ "key": key, "value": { "stringValue": value } })).collect()
}
