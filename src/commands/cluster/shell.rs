//! Runs external commands and quotes arguments for shell scripts.

use std::path::Path;
use std::process::Command;

use scenarios::format::escape::quoted;

use crate::cli::error::{CliError, cli_error};

/// Runs a command and returns its standard output.
pub fn run(args: &[&str]) -> Result<String, CliError> {
    run_in(Path::new("."), args)
}

/// Runs a command in `dir` and returns its standard output.
pub fn run_in(dir: &Path, args: &[impl AsRef<str>]) -> Result<String, CliError> {
    let args: Vec<&str> = args.iter().map(AsRef::as_ref).collect();
    let mut command = Command::new(args[0]);
    // The job's files have only their names, and Slurm passes them on.
    #[cfg(feature = "programs")]
    command.envs(programs::consent::Consent::granted().env);
    let output = command.args(&args[1..]).current_dir(dir).output();
    let output = output.map_err(|error| cli_error(format!("{}: {error}", args[0])))?;
    if !output.status.success() {
        let error = String::from_utf8_lossy(&output.stderr);
        return Err(cli_error(format!("`{}` failed: {}", args.join(" "), error.trim())));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// Returns the last line of a command's output, where schedulers print a new job's ID.
pub fn last_line(output: &str) -> &str {
    output.trim().lines().last().unwrap_or_default().trim()
}

/// Quotes an argument for POSIX `sh`. [`quoted`] is unsuitable because it uses `$'…'`, which dash does not support.
pub fn sh_quote(word: &str) -> String {
    if quoted(word) == word { word.to_string() } else { format!("'{}'", word.replace('\'', r"'\''")) }
}
