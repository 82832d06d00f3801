//! Reads the `bugs.json` of each system.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use serde_json::Value;

/// A system with one of its bugs, or with `none`.
#[derive(Clone)]
pub struct Case {
    /// `machine`, `async`, `program` or `application`.
    pub kind: String,
    pub system: String,
    pub bug: String,
    pub folder: PathBuf,
    /// Empty for an async test.
    pub scenario: String,
    /// The overrides that plant the bug.
    pub set: Vec<String>,
}

impl Case {
    pub fn path(&self) -> String {
        format!("{}/{}/{}", self.kind, self.system, self.bug)
    }
}

pub fn read(systems: &Path, twins: bool) -> Result<Vec<Case>> {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_string();
    let mut cases = Vec::new();
    for entry in fs::read_dir(systems).with_context(|| systems.display().to_string())? {
        let folder = entry?.path();
        let list: Value = serde_json::from_slice(&fs::read(folder.join("bugs.json"))?)?;
        let twin = Case {
            kind: text(&list["kind"]),
            system: folder.file_name().context("a system has a name")?.to_string_lossy().into(),
            bug: "none".into(),
            scenario: text(&list["scenario"]),
            set: Vec::new(),
            folder,
        };
        if twins {
            cases.push(twin);
            continue;
        }
        for bug in list["bugs"].as_array().context("a system lists its `bugs`")? {
            let set = bug["set"].as_array().into_iter().flatten().map(text).collect();
            cases.push(Case { bug: text(&bug["name"]), set, ..twin.clone() });
        }
    }
    cases.sort_by_key(Case::path);
    Ok(cases)
}
