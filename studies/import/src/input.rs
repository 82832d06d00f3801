//! Reads files and folders, and tells traces, manifests and metrics apart by their content.

use std::io::{self, Read};
use std::path::{Path, PathBuf};

use serde::Serialize;
use sim_core::types::number::counted;

use crate::document;
use crate::error::ImportError;
use crate::metrics::Scrape;
use crate::spans::{self, Spans};
use crate::zstd;

/// Endings of the files that are read from a folder, before a rotation's number and `.gz`.
const ENDINGS: [&str; 11] =
    ["json", "jsonl", "ndjson", "yaml", "yml", "prom", "txt", "om", "pb", "binpb", "zst"];

/// Receives the number of bytes read so far, and of all files together.
pub type Progress<'a> = &'a mut dyn FnMut(u64, u64);

/// The files that were named or found in folders. A note names each that was skipped.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub struct FileCounts {
    pub found: usize,
    pub read: usize,
    pub skipped: usize,
}

/// The content of all input files.
#[derive(Default)]
pub struct Input {
    pub spans: Spans,
    pub(crate) manifests: Vec<document::File>,
    pub(crate) metrics: Vec<Scrape>,
    /// The files and folders as the user named them.
    pub(crate) names: Vec<String>,
    pub(crate) files: FileCounts,
    /// Sentences on the files that were skipped.
    pub(crate) notes: Vec<String>,
}

impl Input {
    /// Reads files, folders with their subfolders, and `-` for standard input. An empty file is skipped, and so is any
    /// unusable file in a folder.
    ///
    /// # Errors
    /// Fails if a named file cannot be read or has no known format, or if no file is usable.
    pub fn read(paths: &[PathBuf], progress: Progress<'_>) -> Result<Input, ImportError> {
        let mut input = Input::default();
        let (mut found, mut others) = (Vec::new(), Vec::new());
        for path in paths {
            let (name, before) = (path.display().to_string(), found.len());
            list(path, &mut found, &mut others).map_err(|error| ImportError::in_file(&name, error))?;
            if found.len() == before {
                let reason = format!("this folder has no file that ends in .{}", ENDINGS.join(", ."));
                return Err(ImportError::in_file(&name, reason));
            }
            input.names.push(name);
        }
        let total = found.iter().filter_map(|path| path.metadata().ok()).map(|data| data.len()).sum();
        let (mut done, mut skipped) = (0, Vec::new());
        for path in &found {
            let mut report = |bytes: usize| {
                done += bytes as u64;
                progress(done, total);
            };
            let is_empty = path.metadata().is_ok_and(|data| data.is_file() && data.len() == 0);
            match input.open(path, &mut report) {
                Err(error) if is_empty || !paths.contains(path) => skipped.push(error),
                result => result.map(|()| files::note_input(path))?,
            }
        }
        if skipped.len() == found.len() && !skipped.is_empty() {
            return Err(skipped.swap_remove(0));
        }
        input.notes.extend(skipped.iter().map(|error| format!("skipped {}", error.placed())));
        if !others.is_empty() {
            input.notes.push(format!(
                "skipped {} of other types, or hidden: {}",
                counted(others.len() as u64, "file"),
                others.join(", ")
            ));
        }
        (input.files.found, input.files.skipped) = (found.len() + others.len(), skipped.len() + others.len());
        Ok(input)
    }

    fn open(&mut self, path: &Path, report: &mut dyn FnMut(usize)) -> Result<(), ImportError> {
        let name = path.display().to_string();
        let source: Box<dyn Read> = match name.as_str() {
            "-" => Box::new(io::stdin()),
            _ => Box::new(std::fs::File::open(path).map_err(|error| ImportError::in_file(&name, error))?),
        };
        self.add(&name, Counted { source, report })
    }

    /// Reads one file's content.
    ///
    /// # Errors
    /// Fails if the content has no known format. Nothing of the file is then kept.
    pub fn add(&mut self, name: &str, source: impl Read) -> Result<(), ImportError> {
        let before = (self.spans.all.len(), self.spans.dependencies.len());
        self.add_by_content(name, source).inspect_err(|_| {
            self.spans.all.truncate(before.0);
            self.spans.dependencies.truncate(before.1);
        })?;
        self.spans.close_export(before.0);
        (self.files.found, self.files.read) = (self.files.found + 1, self.files.read + 1);
        Ok(())
    }

    fn add_by_content(&mut self, name: &str, source: impl Read) -> Result<(), ImportError> {
        let unreadable = |error: io::Error| ImportError::in_file(name, error);
        let (head, rest) = zstd::unpacked(source).and_then(files::stream).map_err(unreadable)?;
        let (start, mut content) = (String::from_utf8_lossy(&head), head.chain(rest));
        if start.chars().take(256).any(|character| matches!(character, '\0'..='\u{8}' | '\u{12}')) {
            return spans::read_protobuf(name, &head, &mut content, &mut self.spans);
        }
        let is_json =
            start.trim_start().starts_with(['{', '[']) && !start.trim_start().starts_with("{apiVersion");
        let has_spans =
            ["\"resourceSpans\"", "\"traceId\"", "\"traceID\""].iter().any(|key| start.contains(key));
        let is_manifest =
            start.split("\"apiVersion\"").skip(1).any(|rest| rest.trim_start().starts_with(':'));
        let is_reply = is_json && !has_spans && start.contains("\"resultType\"");
        if is_json && !is_reply && (has_spans || !is_manifest) {
            return spans::read_json(name, &mut content, &mut self.spans);
        }
        let mut bytes = Vec::new();
        content.read_to_end(&mut bytes).map_err(unreadable)?;
        // A rotation can cut a file within its first line.
        let is_trace = |line: &[u8]| line.starts_with(b"{\"resource") || line.starts_with(b"[{\"");
        if !is_json && bytes.split(|byte| *byte == b'\n').nth(1).is_some_and(is_trace) {
            return spans::read_json(name, &mut &bytes[..], &mut self.spans);
        }
        let text = files::text(&bytes).map_err(unreadable)?;
        let reason = if is_reply {
            return Scrape::of_reply(name, &text).map(|scrape| self.metrics.push(scrape));
        } else if !is_json
            && !text.lines().any(|line| line.starts_with("apiVersion:"))
            && Scrape::is_text(&text)
        {
            return Scrape::of_text(name, &text).map(|scrape| self.metrics.push(scrape));
        } else if text.contains("apiVersion") {
            return document::File::of_manifests(name, &text).map(|file| self.manifests.push(file));
        } else if text.trim().is_empty() {
            "this file is empty"
        } else if text.lines().any(|line| line.starts_with("services:")) {
            "this looks like a Compose file, whose `depends_on` says nothing about calls; import traces or Kubernetes \
             manifests"
        } else {
            "expected traces (OTLP, Jaeger or Zipkin), Kubernetes manifests with `apiVersion`, or Prometheus metrics"
        };
        Err(ImportError::in_file(name, reason))
    }
}

/// Appends `path`, or the files below it in the order of their names. Hidden ones, and other endings, go to `others`.
fn list(path: &Path, found: &mut Vec<PathBuf>, others: &mut Vec<String>) -> io::Result<()> {
    if !path.is_dir() {
        found.push(path.into());
        return Ok(());
    }
    let mut entries = std::fs::read_dir(path)?.collect::<io::Result<Vec<_>>>()?;
    entries.sort_by_key(std::fs::DirEntry::file_name);
    for entry in entries {
        let name = entry.file_name().to_string_lossy().to_lowercase();
        let is_suffix = |part: &&str| *part == "gz" || !part.contains(char::is_alphabetic);
        let ending = name.rsplit('.').find(|part| !is_suffix(part)).unwrap_or_default();
        // Links to folders are not followed, because they can form a cycle.
        let is_input = entry.file_type()?.is_dir() || (ENDINGS.contains(&ending) && entry.path().is_file());
        if is_input && !name.starts_with('.') {
            list(&entry.path(), found, others)?;
        } else {
            others.push(entry.path().display().to_string());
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
