//! Shared helpers for running the `squall` binary in tests.

pub mod served;
pub mod skip;

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

pub fn squall(arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_squall"))
        .args(arguments)
        .env("NO_COLOR", "1")
        .output()
        .expect("squall runs")
}

pub fn code(output: &Output) -> i32 {
    output.status.code().expect("it ended by itself")
}

/// The start of the line that a dev build prints during a long campaign.
pub const DEV_BUILD_HINT: &str = "squall: this dev build is slow";

/// Returns standard error without the hint of a dev build, which depends on the load of the machine.
pub fn err(output: &Output) -> String {
    let text = String::from_utf8_lossy(&output.stderr);
    text.split_inclusive('\n').filter(|line| !line.starts_with(DEV_BUILD_HINT)).collect()
}

pub fn out(output: &Output) -> String {
    String::from_utf8(output.stdout.clone()).expect("text")
}

pub fn json(output: &Output) -> serde_json::Value {
    serde_json::from_str(&out(output)).unwrap_or_else(|error| panic!("{error}: {}", out(output)))
}

/// Returns the files at or below `path` that contain a text.
pub fn files_with(path: &Path, text: &str) -> Vec<String> {
    if path.is_dir() {
        let entries = std::fs::read_dir(path).expect("a folder").flatten();
        return entries.flat_map(|entry| files_with(&entry.path(), text)).collect();
    }
    let has_text = std::fs::read(path).is_ok_and(|bytes| String::from_utf8_lossy(&bytes).contains(text));
    Vec::from_iter(has_text.then(|| path.display().to_string()))
}

/// Creates an empty temporary folder for a test. `name` may contain slashes.
pub fn folder(name: &str) -> PathBuf {
    let path = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(name);
    let _ = std::fs::remove_dir_all(&path);
    std::fs::create_dir_all(&path).expect("a folder");
    path
}
