//! Runs external commands and quotes arguments for shell scripts.

use std::path::Path;
use std::process::Command;

use scenarios::plain::quoted;

use crate::trouble::{Trouble, cannot};

/// Runs a command and returns its standard output.
pub fn run(words: &[&str]) -> Result<String, Trouble> {
    run_in(Path::new("."), words)
}

/// Runs a command in `dir` and returns its standard output.
pub fn run_in(dir: &Path, words: &[impl AsRef<str>]) -> Result<String, Trouble> {
    let words: Vec<&str> = words.iter().map(AsRef::as_ref).collect();
    let output = Command::new(words[0]).args(&words[1..]).current_dir(dir).output();
    let output = output.map_err(|why| cannot(format!("{}: {why}", words[0])))?;
    if !output.status.success() {
        let why = String::from_utf8_lossy(&output.stderr);
        return Err(cannot(format!("`{}` failed: {}", words.join(" "), why.trim())));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// Returns the last line of a command's output, where schedulers print a new job's ID.
pub fn last_line(output: &str) -> &str {
    output.trim().lines().last().unwrap_or_default().trim()
}

/// Quotes an argument for POSIX `sh`. [`quoted`] is unsuitable because it uses `$'…'`, which dash does not support.
pub fn script_word(word: &str) -> String {
    if quoted(word) == word { word.to_string() } else { format!("'{}'", word.replace('\'', r"'\''")) }
}
