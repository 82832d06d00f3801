//! Writes a single file that the user has named, such as that of `--trace`.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use crate::disk::{folder_of, part_of};
use crate::draft::Draft;
use crate::error::{Error, Reason};
use crate::ledger::Ledger;
use crate::{checksum, copies, lock, seal, signatures};

/// The variable with which GitHub, Gitea and Forgejo name the summary of a step.
const SUMMARY: &str = "GITHUB_STEP_SUMMARY";
/// Linux follows this many links in a path.
const LINKS_MAX: usize = 40;
/// A larger file is no scenario, capsule, schema or page of Markdown, so it is not read.
const TEXT_BYTES_MAX: u64 = 1 << 28;

/// The kind of an output. It replaces an earlier output of its own kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A file for the user to edit. It replaces nothing.
    New,
    /// The user has asked to replace the file. An input still stays.
    Forced,
    /// The events of `run --trace`.
    Trace,
    /// Any format of `export`.
    Export,
    /// Test results for a CI system.
    Junit,
    /// The JSON Schema that `new` writes.
    Schema,
    /// The summary of `compare`.
    Markdown,
    /// The scenario of `test`.
    Scenario,
    /// The result of `shrink`.
    Capsule,
}

/// A path that has passed the check, and can take an output.
#[derive(Clone, Debug)]
pub struct Target {
    path: PathBuf,
    kind: Kind,
}

/// The state of a file that may be replaced.
#[derive(PartialEq, Eq)]
enum Old {
    Disposable,
    /// It has no checksum, so it may have been edited.
    Unverified,
}

impl Kind {
    /// Returns the command that seals these files.
    fn command(self) -> Option<&'static str> {
        match self {
            Kind::Markdown => Some("compare"),
            Kind::Scenario => Some("test"),
            Kind::Capsule => Some("shrink"),
            Kind::New | Kind::Forced | Kind::Trace | Kind::Export | Kind::Junit | Kind::Schema => None,
        }
    }

    fn has_attribute(self) -> bool {
        matches!(self, Kind::Trace | Kind::Export | Kind::Junit)
    }

    fn attribute(self, checksum: &str) -> String {
        format!("{self:?} {checksum}")
    }

    fn judge(self, real: &Path) -> Result<Old, Reason> {
        if !has_contents(real)? {
            return Ok(Old::Disposable);
        }
        if self != Kind::New && Ledger::has_stored(real) {
            return Err(Reason::OfFolder);
        }
        let refusal = |is_own: bool, reason| if is_own { Ok(Old::Disposable) } else { Err(reason) };
        let attached = checksum::attached(real).filter(|text| text.starts_with(&self.attribute("")));
        if let Some(attached) = attached {
            return refusal(attached == self.attribute(&checksum::of(real)?), Reason::Edited);
        }
        let is_own = match self {
            Kind::New => return Err(Reason::Exists),
            Kind::Forced => return Ok(Old::Disposable),
            Kind::Trace => signatures::is_trace,
            Kind::Export => signatures::is_export,
            Kind::Junit => signatures::is_junit,
            Kind::Schema => signatures::is_schema,
            Kind::Markdown => signatures::is_markdown,
            Kind::Scenario => signatures::is_scenario_of_test,
            Kind::Capsule => signatures::is_capsule,
        };
        if self.has_attribute() || real.metadata()?.len() > TEXT_BYTES_MAX {
            refusal(self.has_attribute() && is_own(&signatures::head(real)?), Reason::Foreign)?;
            // People edit a diagram or a table, but not a trace or a test result.
            return Ok(if self == Kind::Export { Old::Unverified } else { Old::Disposable });
        }
        let text = String::from_utf8(fs::read(real)?).map_err(|_| Reason::Foreign)?;
        match self.command().map(|command| seal::is_intact(command, &text)) {
            Some(Some(is_intact)) => refusal(is_intact, Reason::Edited),
            Some(None) if is_own(&text) => Ok(Old::Unverified),
            _ => refusal(is_own(&text), Reason::Foreign),
        }
    }
}

impl Target {
    /// Checks that an output can be written. Call it after reading the inputs, and before the first run.
    ///
    /// # Errors
    /// If the write would fail, or would replace an input or a person's work.
    pub fn check(path: &Path, kind: Kind) -> Result<Target, Error> {
        let target = Target { path: path.into(), kind };
        if target.is_appended() {
            return Ok(target);
        }
        let real = followed(path);
        let try_draft = || Draft::new(part_of(&real)).map_err(without_folder);
        kind.judge(&real).and_then(|_| try_draft()).map_err(|reason| reason.at(path))?;
        Ok(target)
    }

    /// Returns the path as the user gave it.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns whether a write adds to the earlier ones: the target is a pipe, a device, or the summary of a CI system.
    #[must_use]
    pub fn is_appended(&self) -> bool {
        let is_descriptor =
            ["/dev/stdout", "/dev/stderr", "/dev/fd", "/proc"].iter().any(|own| self.path.starts_with(own));
        let is_special = self.path.metadata().is_ok_and(|file| !file.is_file() && !file.is_dir());
        let is_summary =
            std::env::var_os(SUMMARY).is_some_and(|summary| is_same_file(&self.path, summary.as_ref()));
        (is_descriptor || is_special || is_summary) && !(self.path.is_file() && files::is_input(&self.path))
    }

    /// Writes a text.
    ///
    /// # Errors
    /// Those of [`Target::check`], and a full disk.
    pub fn write(&self, text: &str) -> Result<(), Error> {
        let command = self.kind.command().filter(|_| !self.is_appended());
        let sealed = command.map(|command| seal::sealed(command, text));
        self.write_with(|out| out.write_all(sealed.as_deref().unwrap_or(text).as_bytes()))
    }

    /// Like [`Target::write`], for contents that are too large for memory.
    ///
    /// # Errors
    /// Also those of `write`.
    pub fn write_with(&self, write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> Result<(), Error> {
        let written =
            if self.is_appended() { self.append(write).map_err(Reason::Io) } else { self.replace(write) };
        written.map_err(|reason| reason.at(&self.path))
    }

    fn replace(&self, write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> Result<(), Reason> {
        let real = followed(&self.path);
        let draft = Draft::new(part_of(&real)).map_err(without_folder)?;
        let checksum = draft.fill(write)?;
        if self.kind.has_attribute() {
            draft.attach(&self.kind.attribute(&checksum));
        }
        let is_equal = || real.is_file() && checksum::of(&real).is_ok_and(|old| old == checksum);
        lock::briefly(folder_of(&real), || {
            match self.kind.judge(&real) {
                Ok(Old::Unverified) if !is_equal() => copies::keep(&real)?,
                Ok(_) => {}
                Err(_) if is_equal() => return Ok(()),
                Err(reason) => return Err(reason),
            }
            Ok(draft.replace(&real)?)
        })
    }

    fn append(&self, write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> io::Result<()> {
        // A second descriptor of a redirected stream would have a position of its own.
        let out: Box<dyn Write> = match self.path.to_str() {
            Some("/dev/stdout" | "/dev/fd/1") => Box::new(io::stdout()),
            Some("/dev/stderr" | "/dev/fd/2") => Box::new(io::stderr()),
            _ => Box::new(File::options().append(true).create(true).open(&self.path)?),
        };
        let mut out = io::BufWriter::new(out);
        write(&mut out)?;
        out.flush()
    }
}

/// Writes a new file, and returns its path. If another text has that name, tries `NAME-2`, `NAME-3` and so on.
///
/// # Errors
/// If the folder cannot be written.
pub fn write_numbered(path: &Path, text: &str) -> Result<PathBuf, Error> {
    for path in copies::numbered(path) {
        let target = Target { path, kind: Kind::New };
        match target.write(text) {
            Err(Error {
                reason: Reason::Exists | Reason::Input | Reason::ReadOnly | Reason::IsFolder,
                ..
            }) => {}
            result => return result.map(|()| target.path),
        }
    }
    unreachable!("numbers do not end")
}

/// Returns whether two paths lead to one file, which may be missing.
#[must_use]
pub fn is_same_file(a: &Path, b: &Path) -> bool {
    let place = |path: &Path| {
        let real = followed(path);
        Some(folder_of(&real).canonicalize().ok()?.join(real.file_name()?))
    };
    a == b || place(a).is_some_and(|a| Some(a) == place(b))
}

/// Changes a file that Squall and its users both edit. `change` gets the text as it is under the lock, so no edit is lost.
///
/// # Errors
/// If the file cannot be read or written, or `change` fails.
pub fn update(path: &Path, change: impl FnOnce(&str) -> io::Result<String>) -> Result<(), Error> {
    let real = followed(path);
    let updated = lock::briefly(folder_of(&real), || {
        let old = if real.exists() { files::text(&fs::read(&real)?)?.into_owned() } else { String::new() };
        let new = change(&old)?;
        if new == old {
            return Ok(());
        }
        let draft = Draft::new(part_of(&real))?;
        draft.fill(|out| out.write_all(new.as_bytes()))?;
        draft.replace(&real)
    });
    updated.map_err(|error| Reason::Io(error).at(path))
}

/// Returns whether a file has anything to lose, or the reason why no output may replace it.
pub(crate) fn has_contents(real: &Path) -> Result<bool, Reason> {
    match real.metadata() {
        _ if real.as_os_str().as_encoded_bytes().ends_with(b"/") => Err(Reason::IsFolder),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        Err(error) => Err(error.into()),
        Ok(file) if file.is_dir() => Err(Reason::IsFolder),
        Ok(_) if files::is_input(real) => Err(Reason::Input),
        Ok(file) if !file.is_file() => Err(Reason::Foreign),
        Ok(file) if file.permissions().readonly() => Err(Reason::ReadOnly),
        Ok(file) => Ok(file.len() > 0),
    }
}

/// Returns the file that a link leads to, even if that is missing.
pub(crate) fn followed(path: &Path) -> PathBuf {
    let mut real = path.to_owned();
    for _ in 0..LINKS_MAX {
        let Ok(target) = fs::read_link(&real) else { break };
        real = folder_of(&real).join(target);
    }
    real
}

fn without_folder(error: io::Error) -> Reason {
    if error.kind() == io::ErrorKind::NotFound { Reason::NoFolder } else { error.into() }
}
