//! The reasons why a program cannot start, most of which show in its first bytes.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use crate::command::Command;
use crate::{environment, windows};

/// The reason why a program did not start.
#[derive(Debug, thiserror::Error)]
pub enum SpawnError {
    /// The program does not exist.
    #[error("{} does not exist", .0.display())]
    Missing(PathBuf),
    /// The program is a folder or a device.
    #[error("{} is not a file", .0.display())]
    NotAFile(PathBuf),
    /// The program lacks the permission to execute.
    #[error("{path} is not executable; run `chmod +x {path}`", path = .0.display())]
    NotExecutable(PathBuf),
    /// The `#!` line names an interpreter that is not installed.
    #[error("{} requires the interpreter {interpreter}, which is not installed", program.display())]
    MissingInterpreter {
        /// The script.
        program: PathBuf,
        /// The interpreter as the script names it.
        interpreter: String,
    },
    /// The program is a binary whose dynamic loader is not installed.
    #[error("{} requires a dynamic loader that is not installed; build it on this machine", .0.display())]
    MissingLoader(PathBuf),
    /// The `#!` line ends with a carriage return.
    #[error("the #! line of {} ends with CRLF; save the file with Unix line endings (LF)", .0.display())]
    CarriageReturn(PathBuf),
    /// The program is neither a binary nor a script with a `#!` line.
    #[error("{} is not a binary and has no #! line; compile it, or begin it with a line such as `#!/usr/bin/env python3`", .0.display())]
    NoInterpreterLine(PathBuf),
    /// The program is a binary for another CPU or operating system.
    #[error("{} was built for another architecture or operating system; build it on this machine", .0.display())]
    OtherArchitecture(PathBuf),
    /// The operating system reported another error.
    #[error("cannot start {}: {cause}", program.display())]
    System {
        /// The program.
        program: PathBuf,
        /// The operating system's error.
        cause: io::Error,
    },
}

/// The start of a file that Linux reads to find its format.
pub(crate) const HEAD_BYTES: u64 = 256;
const ELF: &[u8] = b"\x7fELF";

impl Command {
    /// Checks that the program can start, without starting it.
    ///
    /// # Errors
    /// The reason why it cannot, as far as its file shows.
    pub fn check(&self) -> Result<(), SpawnError> {
        runnable(self, &Path::to_owned).map(drop)
    }
}

/// Returns the command that starts a program. Rejects one that cannot start, with a more precise cause than the
/// operating system would give. `real` returns the real name of a path that the program sees.
pub(crate) fn runnable(command: &Command, real: &dyn Fn(&Path) -> PathBuf) -> Result<Command, SpawnError> {
    let mut command = command.clone();
    let program = command.program.clone();
    let file = real(&program);
    match fs::metadata(&file) {
        Err(cause) if cause.kind() == io::ErrorKind::NotFound => return Err(SpawnError::Missing(program)),
        Err(cause) => return Err(SpawnError::System { program, cause }),
        Ok(metadata) if !metadata.is_file() => return Err(SpawnError::NotAFile(program)),
        Ok(_) => {}
    }
    if !command.folder.is_dir() {
        let cause = io::Error::other(format!("the folder {} does not exist", command.folder.display()));
        return Err(SpawnError::System { program, cause });
    }
    if !is_executable(&file) {
        return Err(SpawnError::NotExecutable(program));
    }
    let Ok(head) = head_of(&file) else { return Ok(command) };
    if cfg!(windows) {
        let path = environment::real(&command).remove(OsStr::new("PATH")).unwrap_or_default();
        let folders = Vec::from_iter(std::env::split_paths(&path).flat_map(std::path::absolute));
        return windows::runnable(command, &head, &folders);
    }
    match head.strip_prefix(b"#!") {
        Some(rest) => check_script(&command, rest.split(|byte| *byte == b'\n').next().unwrap_or(rest), real)?,
        None if is_for_shell(&program, &head) => {
            command.args.insert(0, program.to_string_lossy().into_owned());
            command.program = "/bin/sh".into();
        }
        None => check_binary(program, &head)?,
    }
    Ok(command)
}

/// Returns whether a file is meant to be started.
#[must_use]
pub fn is_program(path: &Path) -> bool {
    is_executable(path)
        && (!cfg!(windows) || head_of(path).is_ok_and(|head| windows::is_program(path, &head)))
}

fn head_of(file: &Path) -> io::Result<Vec<u8>> {
    let mut head = Vec::new();
    File::open(file)?.take(HEAD_BYTES).read_to_end(&mut head).map(|_| head)
}

/// Like execvp(3) and Java, Squall hands text without a `#!` line to the shell. It does not if the name shows another
/// language, or if a byte order mark hides the line.
fn is_for_shell(program: &Path, head: &[u8]) -> bool {
    let languages = [
        "py", "js", "mjs", "cjs", "ts", "rb", "pl", "php", "lua", "clj", "exs", "erl", "hs", "go", "rs",
        "java",
    ];
    let is_other = program.extension().is_some_and(|ending| languages.iter().any(|other| ending == *other));
    !is_other
        && head.first().is_some_and(|first| first.is_ascii_graphic() || first.is_ascii_whitespace())
        && !head.contains(&0)
}

/// Explains why the operating system refused a program that passed [`runnable`].
pub(crate) fn explain(command: &Command, cause: io::Error) -> SpawnError {
    let program = command.program.clone();
    if cause.kind() == io::ErrorKind::NotFound {
        SpawnError::MissingLoader(program)
    } else {
        SpawnError::System { program, cause }
    }
}

fn check_script(command: &Command, line: &[u8], real: &dyn Fn(&Path) -> PathBuf) -> Result<(), SpawnError> {
    let program = command.program.clone();
    if line.ends_with(b"\r") {
        return Err(SpawnError::CarriageReturn(program));
    }
    let line = String::from_utf8_lossy(line);
    let mut words = line.split_whitespace();
    let Some(first) = words.next() else { return Err(SpawnError::NoInterpreterLine(program)) };
    if !is_executable(&command.folder.join(real(first.as_ref()))) {
        return Err(SpawnError::MissingInterpreter { program, interpreter: first.into() });
    }
    let is_name = |word: &&str| first.ends_with("/env") && !word.starts_with('-') && !word.contains('=');
    let Some(name) = words.find(|word| *word != "-S").filter(is_name) else { return Ok(()) };
    let variables = environment::real(command);
    let Some(path) = variables.get(OsStr::new("PATH")) else { return Ok(()) };
    if std::env::split_paths(path)
        .chain(command.path.clone())
        .any(|folder| is_executable(&real(&folder.join(name))))
    {
        return Ok(());
    }
    Err(SpawnError::MissingInterpreter { program, interpreter: name.into() })
}

pub(crate) fn is_binary(head: &[u8]) -> bool {
    head.starts_with(ELF) || is_mach_o(head) || head.starts_with(b"MZ")
}

fn is_mach_o(head: &[u8]) -> bool {
    head.starts_with(b"\xcf\xfa\xed\xfe") || head.starts_with(b"\xca\xfe\xba\xbe")
}

fn check_binary(program: PathBuf, head: &[u8]) -> Result<(), SpawnError> {
    let is_elf = head.starts_with(ELF);
    if !is_binary(head) {
        return Err(SpawnError::NoInterpreterLine(program));
    }
    // ELF's field `e_machine`.
    let is_for = |machine: u16| head.get(18..20) == Some(&machine.to_le_bytes());
    let is_native = match std::env::consts::ARCH {
        _ if cfg!(target_os = "macos") => is_mach_o(head),
        "x86_64" => is_elf && is_for(62),
        "aarch64" => is_elf && is_for(183),
        _ => is_elf,
    };
    if is_native { Ok(()) } else { Err(SpawnError::OtherArchitecture(program)) }
}

#[cfg(unix)]
pub(crate) fn is_executable(path: &Path) -> bool {
    path.is_file() && nix::unistd::access(path, nix::unistd::AccessFlags::X_OK).is_ok()
}

#[cfg(not(unix))]
fn is_executable(path: &Path) -> bool {
    path.is_file()
}
