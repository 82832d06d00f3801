//! Reads the files that commands are given. `-` is standard input.

use std::collections::BTreeMap;
use std::io::{self, Read as _};
use std::path::Path;
use std::sync::{Mutex, PoisonError};

use sim_core::env::fingerprint::content_hash;

/// The name of standard input.
pub const STDIN: &str = "-";

/// The texts of pipes, which can be read only once.
static PIPED: Mutex<BTreeMap<String, io::Result<String>>> = Mutex::new(BTreeMap::new());

/// The texts that the program has supplied, by their names.
static SUPPLIED: Mutex<BTreeMap<String, String>> = Mutex::new(BTreeMap::new());

/// Returns a name under which [`read`] finds `text`, until the process ends.
#[must_use]
pub fn name_for(text: &str) -> String {
    let name = format!("text-{:016x}", content_hash(text));
    SUPPLIED.lock().unwrap_or_else(PoisonError::into_inner).insert(name.clone(), text.into());
    name
}

/// Returns whether a name comes from [`name_for`], so that no other process knows it.
#[must_use]
pub fn is_text(name: &str) -> bool {
    SUPPLIED.lock().unwrap_or_else(PoisonError::into_inner).contains_key(name)
}

/// Returns the text of a file, a pipe or standard input, as often as it is asked for.
///
/// # Errors
/// See [`files::read`].
pub fn read(name: &str) -> io::Result<String> {
    if let Some(text) = SUPPLIED.lock().unwrap_or_else(PoisonError::into_inner).get(name) {
        return Ok(text.clone());
    }
    let path = Path::new(name);
    if is_dotenv(path) {
        // An error in its syntax would quote a line.
        return Err(io::Error::other("this is a file of variables, which only a server's scenario reads"));
    }
    if name != STDIN && (path.is_file() || !path.exists()) {
        return files::read(path);
    }
    let once = || if name == STDIN { standard_input() } else { files::read(path) };
    let mut piped = PIPED.lock().unwrap_or_else(PoisonError::into_inner);
    let text = piped.entry(name.into()).or_insert_with(once).as_ref();
    text.cloned().map_err(|reason| io::Error::new(reason.kind(), reason.to_string()))
}

/// Returns whether a file has a name such as `.env`, `.env.local` or `prod.env`.
fn is_dotenv(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let is_scenario = [".yaml", ".yml", ".json", ".ron"].iter().any(|ending| name.ends_with(ending));
    path.is_file() && (name.ends_with(".env") || name.starts_with(".env.") && !is_scenario)
}

fn standard_input() -> io::Result<String> {
    let mut bytes = Vec::new();
    io::stdin().read_to_end(&mut bytes)?;
    Ok(files::text(&bytes)?.into_owned())
}
