//! Reads the `bugs.json` of each system.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use serde_json::Value;

const FIXED: &str = "none";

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
    /// Whether the system had no influence on the search.
    pub is_held_out: bool,
    /// The fixed twin has none.
    pub witness: Option<Witness>,
}

/// A run that fails with the bug, and passes without it.
#[derive(Clone)]
pub struct Witness {
    pub seed: u64,
    pub set: Vec<String>,
}

impl Case {
    pub fn path(&self) -> String {
        format!("{}/{}/{}", self.kind, self.system, self.bug)
    }

    pub fn twin(&self) -> Case {
        Case { bug: FIXED.into(), set: Vec::new(), witness: None, ..self.clone() }
    }
}

pub fn read(systems: &Path, twins: bool) -> Result<Vec<Case>> {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_string();
    let texts = |list: &Value| list.as_array().into_iter().flatten().map(text).collect();
    let mut cases = Vec::new();
    for entry in fs::read_dir(systems).with_context(|| systems.display().to_string())? {
        let folder = entry?.path();
        let list: Value = serde_json::from_slice(&fs::read(folder.join("bugs.json"))?)?;
        let twin = Case {
            kind: text(&list["kind"]),
            system: folder.file_name().context("a system has a name")?.to_string_lossy().into(),
            bug: FIXED.into(),
            scenario: text(&list["scenario"]),
            set: Vec::new(),
            is_held_out: list["held_out"] == true,
            witness: None,
            folder,
        };
        if twins {
            cases.push(twin);
            continue;
        }
        for bug in list["bugs"].as_array().context("a system lists its `bugs`")? {
            let seed = bug["witness"]["seed"].as_u64().context("a bug has a `witness` with a `seed`")?;
            let witness = Some(Witness { seed, set: texts(&bug["witness"]["set"]) });
            cases.push(Case { bug: text(&bug["name"]), set: texts(&bug["set"]), witness, ..twin.clone() });
        }
    }
    cases.sort_by_key(Case::path);
    Ok(cases)
}
