//! Finds the program for a test of a suite in a folder of solutions.

use std::fs;
use std::path::{Path, PathBuf};

use supervisor::is_program;

/// Returns the executable file whose path has the first of `names` that any has. It may be in a folder of its own. A file
/// of just that name wins. A file that has one of `others`, the best names of all tests, is kept for its own test.
pub fn find(folder: &Path, names: &[String], others: &[String]) -> Result<String, String> {
    let files = entries(folder).flat_map(|path| entries(&path).chain([path]));
    let mut files: Vec<PathBuf> = files.filter(|file| is_program(file)).collect();
    files.sort();
    let words_of =
        |file: &Path| words(&file.strip_prefix(folder).unwrap_or(file).with_extension("").to_string_lossy());
    for (rank, name) in names.iter().map(|name| words(name)).enumerate() {
        let is_free = |own: &str| rank == 0 || !others.iter().any(|other| own.contains(&words(other)));
        let mut found: Vec<&PathBuf> =
            files.iter().filter(|file| words_of(file).contains(&name) && is_free(&words_of(file))).collect();
        if found.iter().any(|file| words_of(file) == name) {
            found.retain(|file| words_of(file) == name);
        }
        match &Vec::from_iter(found.iter().map(|file| file.display().to_string()))[..] {
            [] => {}
            [file] => return Ok(file.clone()),
            all => {
                return Err(format!(
                    "several programs fit: {}; test one with --only and --bin",
                    all.join(", ")
                ));
            }
        }
    }
    if names.is_empty() {
        return Err(format!(
            "{} is a folder, and the test has no `programs`; name the program in it",
            folder.display()
        ));
    }
    let mark = if cfg!(windows) { "a #! line" } else { "`chmod +x`" };
    Err(format!("no executable file has {} in its name; a script needs {mark}", names.join(" or ")))
}

fn entries(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let all = fs::read_dir(folder).into_iter().flatten().flatten();
    all.filter(|entry| !entry.file_name().to_string_lossy().starts_with('.')).map(|entry| entry.path())
}

/// Puts a hyphen around each word. A number begins one, without its leading zeros.
pub fn words(name: &str) -> String {
    let mut text = String::from("-");
    for letter in name.to_lowercase().chars().chain(['-']) {
        let begins_number = letter.is_ascii_digit() && !text.ends_with(|last: char| last.is_ascii_digit());
        if (begins_number || !letter.is_alphanumeric()) && !text.ends_with('-') {
            text.push('-');
        }
        text.extend(
            Some(letter).filter(|letter| letter.is_alphanumeric() && !(begins_number && *letter == '0')),
        );
    }
    text
}

#[cfg(test)]
mod tests {
    #[test]
    fn names_are_compared_by_their_words() {
        assert_eq!(super::words("Challenge03b/unique_ids-10"), "-challenge-3b-unique-ids-10-");
    }
}
