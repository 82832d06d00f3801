//! Builds traces for tests, and imports them.

use import::{ImportError, Imported, Input, ServiceSummary};
use serde_json::{Value, json};

/// Spans in Zipkin's format, with times in milliseconds.
#[derive(Default)]
pub struct Traces {
    pub spans: Vec<Value>,
    trace: usize,
}

/// The id and the service of a span.
pub type Parent = (usize, String);

impl Traces {
    /// Begins a trace with a server span.
    pub fn root(&mut self, service: &str, times: (f64, f64)) -> Parent {
        self.trace += 1;
        self.span(None, service, "SERVER", times)
    }

    pub fn span(
        &mut self,
        parent: Option<&Parent>,
        service: &str,
        kind: &str,
        (start, end): (f64, f64),
    ) -> Parent {
        let id = self.spans.len() + 1;
        self.spans.push(json!({
            "traceId": format!("{:x}", self.trace),
            "id": format!("{id:x}"),
            "parentId": parent.map(|(id, _)| format!("{id:x}")),
            "name": "get",
            "kind": kind,
            "timestamp": 1e12 + start * 1e3,
            "duration": (end - start) * 1e3,
            "localEndpoint": { "serviceName": service },
        }));
        (id, service.into())
    }

    /// Adds a client span and a server span with the same times.
    pub fn call(&mut self, caller: &Parent, callee: &str, times: (f64, f64)) -> Parent {
        let client = self.span(Some(caller), &caller.1, "CLIENT", times);
        self.span(Some(&client), callee, "SERVER", times)
    }

    /// Marks the last `count` spans as failed.
    pub fn fail(&mut self, count: usize) {
        self.spans.iter_mut().rev().take(count).for_each(|span| span["tags"] = json!({ "error": "" }));
    }

    pub fn text(&self) -> String {
        json!(self.spans).to_string()
    }

    pub fn import(&self) -> Imported {
        import(&[&self.text()]).unwrap()
    }
}

pub fn import(files: &[&str]) -> Result<Imported, ImportError> {
    import_named(&Vec::from_iter(files.iter().map(|text| ("file", text))))
}

pub fn import_named(files: &[(&str, impl AsRef<[u8]>)]) -> Result<Imported, ImportError> {
    let mut input = Input::default();
    files.iter().try_for_each(|(name, content)| input.add(name, content.as_ref()))?;
    let imported = import::import(input, None)?;
    if let Some(counts) = &imported.manifests {
        assert_eq!(counts.fields, counts.fields_applied + counts.fields_named);
    }
    Ok(imported)
}

pub fn has_note(imported: &Imported, part: &str) -> bool {
    imported.notes.iter().any(|note| note.contains(part))
}

pub fn scenario(imported: &Imported) -> Value {
    serde_saphyr::from_str(&imported.text).unwrap()
}

pub fn service(imported: &Imported, name: &str) -> Value {
    scenario(imported)["model"]["Service"]["services"][name].clone()
}

pub fn summary<'a>(imported: &'a Imported, name: &str) -> &'a ServiceSummary {
    imported.services.iter().find(|service| service.name == name).unwrap()
}

/// Returns an exponential draw that `index` and `salt` determine.
pub fn exponential(mean: f64, index: usize, salt: u64) -> f64 {
    let bits = xxhash_rust::xxh3::xxh3_64_with_seed(&index.to_le_bytes(), salt);
    -mean * libm::log(((bits >> 11) + 1) as f64 / (1u64 << 53) as f64)
}
