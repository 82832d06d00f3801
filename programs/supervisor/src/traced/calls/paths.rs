//! The names by which a program knows files. Its folder has a fixed name, and most of `/proc` and `/sys` is hidden.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::libc;

use super::Outcome;
use crate::command::COMMANDS;
use crate::command::Command;
use crate::environment;
use crate::inputs::Input;
use crate::traced::Program;
use crate::traced::arguments::{Address, Fd};
use crate::traced::machine::inputs::is_outside;
use crate::traced::tracee::{PAGE_BYTES, Result};
use crate::traced::vdso::SCRATCH;

/// The name of the program's folder, whatever its real name is.
pub(in crate::traced) const FOLDER: &str = "/squall-node";

/// The name of the user's home folder.
pub(super) const HOME: &str = "/squall-home";
/// These variables give the environment the same size in every shell.
const PADDING: [&str; 2] = ["SQUALL_PADDING", "SQUALL_PADDING_2"];

/// The entries of `/proc/self` that are equal in equal runs. The C library finds the main stack in `maps`.
pub(super) const OWN_ENTRIES: [&str; 7] = ["exe", "cwd", "fd", "maps", "cmdline", "environ", "auxv"];

/// Java and libuuid keep state here, which would pass from one run to another.
const SHARED_STATE: [&str; 2] = ["/tmp/hsperfdata_", "/var/lib/libuuid"];

/// Returns the environment of a program in virtual time.
pub(in crate::traced) fn variables(command: &Command) -> BTreeMap<OsString, OsString> {
    let places = [
        ("PATH", COMMANDS),
        ("HOME", HOME),
        ("TMPDIR", FOLDER),
        ("npm_config_cache", FOLDER),
        (PADDING[0], ""),
    ];
    let mut all = environment::variables(command, places.map(|(name, value)| (name, value.into())));
    // The stack begins below the variables and their pointers, and is aligned to two pointers.
    all.extend((all.len() % 2 == 1).then(|| (PADDING[1].into(), OsString::new())));
    let size: usize =
        all.iter().map(|(name, value)| name.len() + value.len() + "=\0".len() + size_of::<u64>()).sum();
    all.insert(PADDING[0].into(), ".".repeat(size.next_multiple_of(PAGE_BYTES as usize) - size).into());
    all
}

pub(super) fn reject_shared_state(path: &Path) -> Result<()> {
    let is_shared =
        SHARED_STATE.iter().any(|prefix| path.as_os_str().as_bytes().starts_with(prefix.as_bytes()));
    if is_shared { Err(Errno::EACCES.into()) } else { Ok(()) }
}

impl Program {
    pub(in crate::traced) fn with_paths(&mut self, args: [u64; 6], indices: &[usize]) -> Result<Outcome> {
        let real = self.real_args(args, indices)?;
        if real == args { Ok(Outcome::Pass) } else { self.execute(real).map(Outcome::Return) }
    }

    pub(in crate::traced) fn open(
        &mut self,
        args: [u64; 6],
        base: Fd,
        index: usize,
        flags: i32,
    ) -> Result<Outcome> {
        let path = self.path_at(Address(args[index]))?;
        if path == Path::new("/proc") || path == Path::new("/proc/self") {
            return Err(Errno::EACCES.into());
        }
        self.note_library(&path);
        if flags & (libc::O_ACCMODE | libc::O_CREAT) == libc::O_RDONLY {
            self.note_source(&path);
        }
        if flags & libc::O_ACCMODE != libc::O_RDONLY && path.is_absolute() {
            let file = Input::File(self.real_path(&path)?.unwrap_or(path.clone()));
            if is_outside(&file, &self.files.folder) {
                file.note_written();
            }
        }
        if flags & libc::O_CREAT == 0 {
            return self.with_paths(args, &[index]);
        }
        let file = self.base_folder(base).join(self.real_path(&path)?.unwrap_or(path));
        let is_new = file.symlink_metadata().is_err();
        let is_read = flags & libc::O_ACCMODE != libc::O_WRONLY;
        let real = self.replace_paths(args, &[index], is_read)?;
        let result = self.execute(real)?;
        if is_new && let Ok(metadata) = file.symlink_metadata() {
            self.files.renumber(&metadata);
        }
        Ok(Outcome::Return(result))
    }

    pub(in crate::traced) fn read_link(&mut self, args: [u64; 6], index: usize) -> Result<Outcome> {
        let (buffer, size) = (Address(args[index + 1]), args[index + 2] as i32);
        let size = usize::try_from(size).map_err(|_| Errno::EINVAL)?;
        let mut target = self.process_id().to_string().into_bytes();
        let path = self.path_at(Address(args[index]))?;
        if let Some(command) = self.command_at(&path)? {
            target = command.into_os_string().into_vec();
        } else if path != Path::new("/proc/self") {
            let mut real = self.real_args(args, &[index])?;
            (real[index + 1], real[index + 2]) = (SCRATCH[1].0, PAGE_BYTES);
            let length = self.execute(real)?;
            if length < 0 {
                return Ok(Outcome::Return(length));
            }
            target = self.shown_path(self.tracee().read(SCRATCH[1], length as usize)?);
        }
        target.truncate(size);
        self.tracee().write(buffer, &target)?;
        Ok(Outcome::Return(target.len() as i64))
    }

    pub(in crate::traced) fn working_folder(&mut self, buffer: Address, size: u64) -> Result<Outcome> {
        let mut path =
            self.shown_path(std::fs::read_link(self.tracee().proc("cwd"))?.into_os_string().into_vec());
        path.push(0);
        if path.len() as u64 > size {
            return Err(Errno::ERANGE.into());
        }
        self.tracee().write(buffer, &path)?;
        Ok(Outcome::Return(path.len() as i64))
    }

    /// Returns a name of the folder with the descriptor `base`, from which a relative path counts.
    pub(super) fn base_folder(&self, base: Fd) -> PathBuf {
        let base = if base == Fd::CWD { "cwd".into() } else { format!("fd/{}", base.0) };
        self.tracee().proc(base).into()
    }

    pub(super) fn path_at(&self, address: Address) -> Result<PathBuf> {
        Ok(OsStr::from_bytes(&self.tracee().read_path(address)?).into())
    }

    /// Returns the arguments with the paths at `indices` replaced by their real names.
    pub(super) fn real_args(&mut self, args: [u64; 6], indices: &[usize]) -> Result<[u64; 6]> {
        self.replace_paths(args, indices, true)
    }

    fn replace_paths(&mut self, mut args: [u64; 6], indices: &[usize], is_read: bool) -> Result<[u64; 6]> {
        for (index, scratch) in indices.iter().zip(SCRATCH) {
            if args[*index] == 0 {
                continue;
            }
            let path = self.path_at(Address(args[*index]))?;
            let real = self.real_path(&path)?;
            if is_read {
                // A call such as `openat` has the descriptor of a folder before its path.
                let base = if indices == [1] { Fd::of(args[0]) } else { Fd::CWD };
                self.note_path(base, real.as_ref().unwrap_or(&path));
            }
            if let Some(real) = real {
                if real.as_os_str().len() as u64 >= PAGE_BYTES {
                    return Err(Errno::ENAMETOOLONG.into());
                }
                self.tracee().write(scratch, &[real.as_os_str().as_bytes(), &[0]].concat())?;
                args[*index] = scratch.0;
            }
        }
        Ok(args)
    }

    /// Returns the real name of `path`, or nothing if it is the same. A program on a machine uses `view` instead.
    fn real_path(&mut self, path: &Path) -> Result<Option<PathBuf>> {
        if let Ok(rest) = path.strip_prefix(FOLDER) {
            let is_folder_itself = rest.as_os_str().is_empty();
            return Ok(Some(if is_folder_itself {
                self.files.folder.clone()
            } else {
                self.files.folder.join(rest)
            }));
        }
        if let Ok(rest) = path.strip_prefix(COMMANDS) {
            return Ok(self.command_at(path)?.or_else(|| Some(self.beside_commands(rest))));
        }
        if let Ok(rest) = path.strip_prefix(HOME) {
            let home = std::env::home_dir().filter(|home| home.is_dir());
            return Ok(Some(home.as_ref().unwrap_or(&self.files.folder).join(rest)));
        }
        if path == Path::new("/dev/tty") {
            return Err(Errno::ENXIO.into());
        }
        reject_shared_state(path)?;
        if !path.starts_with("/proc") && !path.starts_with("/sys") || path == Path::new("/proc") {
            return Ok(None);
        }
        let own = ["self".into(), "thread-self".into(), self.process_id().to_string()];
        let entry = own.iter().find_map(|name| path.strip_prefix(Path::new("/proc").join(name)).ok());
        let path = entry.map_or(path.to_owned(), |entry| Path::new("/proc/self").join(entry));
        let is_visible = |entry: &Path| OWN_ENTRIES.iter().any(|name| entry.starts_with(name));
        if entry.is_some_and(|entry| entry.as_os_str().is_empty() || is_visible(entry)) {
            return Ok(Some(path));
        }
        self.synthetic_file(&path).map(Some)
    }

    fn note_path(&self, base: Fd, path: &Path) {
        if path.is_absolute() {
            self.note_input(Input::File(path.into()));
        } else if !path.as_os_str().is_empty()
            && let Ok(folder) = std::fs::read_link(self.base_folder(base))
        {
            self.note_input(Input::File(folder.join(path)));
        }
    }

    /// Python lists the folder of its script for its first import, and has no use for the other names in it.
    pub(super) fn note_listing(&mut self, real: PathBuf) {
        let is_import = !self.files.has_listed_modules
            && self.command.sources.contains(&real)
            && self.has_interpreter_lock();
        self.files.has_listed_modules |= is_import;
        self.note_input(if is_import { Input::Modules(real) } else { Input::Listing(real) });
    }

    /// Records what a program takes from the real machine. A machine that has not booted also has a list of its own.
    pub(in crate::traced) fn note_input(&self, input: Input) {
        let Some(seat) = &self.seat else {
            if is_outside(&input, &self.files.folder) {
                input.note();
            }
            return;
        };
        let layout = &seat.machine.layout;
        let is_of_machine =
            matches!(&input, Input::File(real) | Input::Listing(real) if layout.keeper(real).is_some());
        if is_outside(&input, layout.root()) && !is_of_machine {
            input.note();
            if let Some(inputs) = &mut seat.machine.lock().inputs {
                inputs.insert(input);
            }
        }
    }

    /// Returns the name that the program sees for a real name.
    pub(super) fn shown_path(&self, real: Vec<u8>) -> Vec<u8> {
        if let Some(kind) = ["pipe:[", "socket:["].iter().find(|kind| real.starts_with(kind.as_bytes())) {
            return format!("{kind}1]").into_bytes();
        }
        if self.seat.is_some() {
            return self.shown_on_machine(OsStr::from_bytes(&real).as_ref()).into_os_string().into_vec();
        }
        match real.strip_prefix(self.files.folder.as_os_str().as_bytes()) {
            Some(rest @ ([] | [b'/', ..])) => [FOLDER.as_bytes(), rest].concat(),
            _ => real,
        }
    }
}
