//! Keeps the user's `PATH` out of a run. A program has one folder in its own, in which each command of the user's seems
//! to be a link.

use std::env;
use std::ffi::OsStr;
use std::path::{self, Path, PathBuf};

use nix::errno::Errno;

use crate::command::COMMANDS;
use crate::executable::is_executable;
use crate::inputs::Input;
use crate::shims::{self, Choice};
use crate::traced::Program;
use crate::traced::arguments::{Address, Fd};
use crate::traced::tracee::{PAGE_BYTES, Result};
use crate::traced::vdso::SCRATCH;

/// Returns the folders of Squall's own `PATH`, and then `more`.
fn folders(more: &[PathBuf]) -> Vec<PathBuf> {
    let own = env::var_os("PATH").unwrap_or("/usr/bin:/bin".into());
    env::split_paths(&own).chain(more.iter().cloned()).collect()
}

pub(in crate::traced) fn find_command(name: &OsStr, more: &[PathBuf], choice: &Choice) -> Option<PathBuf> {
    let found = folders(more).iter().map(|folder| folder.join(name)).find(|file| is_executable(file))?;
    // With a merged `/usr`, two folders of `PATH` are the same.
    let merged = found.strip_prefix("/").map(|rest| Path::new("/usr").join(rest)).ok();
    let merged = merged.filter(|merged| merged.canonicalize().ok() == found.canonicalize().ok());
    shims::chosen(&found, choice).or(merged).or_else(|| path::absolute(found).ok())
}

impl Program {
    /// Returns the real file, if `path` is in the folder of commands.
    pub(super) fn command_at(&mut self, path: &Path) -> Result<Option<PathBuf>> {
        let Some(name) = path.file_name().filter(|_| path.parent() == Some(COMMANDS.as_ref())) else {
            return Ok(None);
        };
        self.note_input(Input::Command(name.into(), self.command.path.clone()));
        let real = find_command(name, &self.command.path, &self.files.choice).ok_or(Errno::ENOENT)?;
        self.files.mention(&real);
        Ok(Some(real))
    }

    /// Returns the real name of another path that begins in the folder of commands, such as `../lib`.
    pub(super) fn beside_commands(&self, rest: &Path) -> PathBuf {
        let mut all = folders(&self.command.path).into_iter().map(|folder| folder.join(rest));
        all.find(|path| rest.file_name().is_some() && path.exists())
            .unwrap_or_else(|| Path::new("/usr/bin").join(rest))
    }

    /// Returns the real arguments of execve(2), whose path is at `index`. A command gets its real path in place of its
    /// name, because interpreters find their libraries by that.
    pub(super) fn real_execution(&mut self, args: [u64; 6], index: usize) -> Result<[u64; 6]> {
        let path = self.path_at(Address(args[index]))?;
        if path.starts_with(COMMANDS) {
            self.choose_versions(Address(args[index + 2]));
        }
        if self.seat.is_some() {
            return self.execution_on_machine(args, index);
        }
        let mut real = self.real_args(args, &[index])?;
        if path.starts_with(COMMANDS)
            && let Some(mut argv) = self.pointers(Address(args[index + 1]))
            && self.path_at(Address(argv[0])).is_ok_and(|name| name.file_name() == path.file_name())
        {
            (argv[0], real[index + 1]) = (real[index], SCRATCH[1].0);
            self.tracee().write_words(SCRATCH[1], &argv)?;
        }
        Ok(real)
    }

    /// Takes the choice of versions from the working directory and the `environment` of a new program.
    fn choose_versions(&mut self, environment: Address) {
        let version = |address: &u64| {
            let variable = String::from_utf8(self.tracee().read_path(Address(*address)).ok()?).ok()?;
            let (name, value) = variable.split_once('=').filter(|(name, _)| name.ends_with("_VERSION"))?;
            Some((name.into(), value.into()))
        };
        let variables = self.pointers(environment).iter().flatten().filter_map(version).collect();
        let folder = std::fs::read_link(self.base_folder(Fd::CWD))
            .ok()
            .filter(|own| !own.starts_with(&self.files.folder));
        self.files.choice = Choice { folder, variables };
    }

    /// Reads an array with its null at the end, if it fits in a page.
    pub(super) fn pointers(&self, array: Address) -> Option<Vec<u64>> {
        let mut words = Vec::new();
        while words.last() != Some(&0) {
            let offset = Some(8 * words.len() as u64).filter(|offset| *offset < PAGE_BYTES)?;
            words.push(self.tracee().read_pointer(array + offset).ok()?.0);
        }
        Some(words)
    }
}
