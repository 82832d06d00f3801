//! Reads files and folders, and tells traces, manifests and metrics apart by their content.

use std::io::{self, Read};
use std::path::{Path, PathBuf};

use crate::error::ImportError;
use crate::spans::{self, Spans};

/// Endings of the files that are read from a folder, before an optional `.gz`.
const ENDINGS: [&str; 6] = [".json", ".jsonl", ".ndjson", ".yaml", ".yml", ".prom"];

/// Receives the number of bytes read so far, and of all files together.
pub type Progress<'a> = &'a mut dyn FnMut(u64, u64);

/// The content of all input files.
#[derive(Default)]
pub struct Input {
    pub spans: Spans,
    /// Name and text of each manifest file.
    pub(crate) manifests: Vec<(String, String)>,
    /// Name and text of each file of Prometheus metrics.
    pub(crate) metrics: Vec<(String, String)>,
    /// The files and folders as the user named them.
    pub(crate) names: Vec<String>,
}

impl Input {
    /// Reads files, folders with their subfolders, and `-` for standard input.
    ///
    /// # Errors
    /// Fails on the first file that cannot be read or has no known format.
    pub fn read(paths: &[PathBuf], progress: Progress<'_>) -> Result<Input, ImportError> {
        let mut input = Input::default();
        let mut found = Vec::new();
        for path in paths {
            let (name, before) = (path.display().to_string(), found.len());
            list(path, &mut found).map_err(|error| ImportError::in_file(&name, error))?;
            if found.len() == before {
                let reason = format!("this folder has no file that ends in {}", ENDINGS.join(", "));
                return Err(ImportError::in_file(&name, reason));
            }
            input.names.push(name);
        }
        let total = found.iter().filter_map(|path| path.metadata().ok()).map(|data| data.len()).sum();
        let mut done = 0;
        for path in found {
            let name = path.display().to_string();
            let source: Box<dyn Read> = match name.as_str() {
                "-" => Box::new(io::stdin()),
                _ => {
                    Box::new(std::fs::File::open(&path).map_err(|error| ImportError::in_file(&name, error))?)
                }
            };
            let report = |bytes: usize| {
                done += bytes as u64;
                progress(done, total);
            };
            input.add(&name, Counted { source, report })?;
        }
        Ok(input)
    }

    /// Reads one file's content.
    ///
    /// # Errors
    /// Fails if the content has no known format.
    pub fn add(&mut self, name: &str, source: impl Read) -> Result<(), ImportError> {
        let unreadable = |error: io::Error| ImportError::in_file(name, error);
        let (head, rest) = files::stream(source).map_err(unreadable)?;
        let start = String::from_utf8_lossy(&head).into_owned();
        let mut content = io::Cursor::new(head).chain(rest);
        if is_binary_otlp(&start) {
            let reason = "this is binary data, perhaps OTLP as protobuf; export it as JSON (`format: json`)";
            return Err(ImportError::in_file(name, reason));
        }
        if start.trim_start().starts_with(['{', '[']) && !start.contains("\"apiVersion\":") {
            return spans::read(name, &mut content, &mut self.spans);
        }
        if start.trim().is_empty() {
            return Err(ImportError::in_file(name, "this file is empty"));
        }
        let mut bytes = Vec::new();
        content.read_to_end(&mut bytes).map_err(unreadable)?;
        let text = files::text(&bytes).map_err(unreadable)?.into_owned();
        let is_metric = |line: &str| line.starts_with("# TYPE ") || line.contains("_bucket{");
        if text.contains("apiVersion") {
            self.manifests.push((name.into(), text));
        } else if text.lines().any(is_metric) {
            self.metrics.push((name.into(), text));
        } else if text.lines().any(|line| line.starts_with("services:")) {
            let reason = "this looks like a Compose file, whose `depends_on` says nothing about calls; \
                          import traces or Kubernetes manifests";
            return Err(ImportError::in_file(name, reason));
        } else if self.names.iter().any(|given| given == name) || !text.contains(':') || self.names.is_empty()
        {
            let reason = "expected traces as JSON (OTLP, Jaeger or Zipkin), Kubernetes manifests with \
                          `apiVersion`, or Prometheus metrics";
            return Err(ImportError::in_file(name, reason));
        } else {
            // A folder of manifests often has other YAML too, such as Helm's values.
            self.manifests.push((name.into(), text));
        }
        Ok(())
    }
}

fn is_binary_otlp(start: &str) -> bool {
    start.chars().take(256).any(|character| matches!(character, '\0'..='\u{8}' | '\u{12}'))
}

/// Appends `path`, or the files below it in the order of their names.
fn list(path: &Path, found: &mut Vec<PathBuf>) -> io::Result<()> {
    if !path.is_dir() {
        found.push(path.into());
        return Ok(());
    }
    let mut entries = std::fs::read_dir(path)?.collect::<io::Result<Vec<_>>>()?;
    entries.sort_by_key(std::fs::DirEntry::file_name);
    for entry in entries {
        let name = entry.file_name().to_string_lossy().to_lowercase();
        let is_input = ENDINGS.iter().any(|ending| name.trim_end_matches(".gz").ends_with(ending));
        // Links to folders are not followed, because they can form a cycle.
        if !name.starts_with('.') && (entry.file_type()?.is_dir() || (is_input && entry.path().is_file())) {
            list(&entry.path(), found)?;
        }
    }
    Ok(())
}

/// Reports the size of each read.
struct Counted<R, F> {
    source: R,
    report: F,
}

impl<R: Read, F: FnMut(usize)> Read for Counted<R, F> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.source.read(buffer).inspect(|bytes| (self.report)(*bytes))
    }
}
