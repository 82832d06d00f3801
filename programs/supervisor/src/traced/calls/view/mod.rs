//! The files of a machine as its programs see them. Every path of a call goes through [`Program::find`].

mod attributes;
mod changes;
mod execution;
mod inotify;

use std::ffi::OsStr;
use std::fs::{self, Metadata};
use std::io;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::libc;

use super::Outcome;
use super::paths::{FOLDER, HOME, OWN_ENTRIES, reject_shared_state};
use crate::command::COMMANDS;
use crate::inputs::Input;
use crate::traced::Program;
use crate::traced::arguments::{Address, Fd};
use crate::traced::machine::{Key, Place, Walk};
use crate::traced::tracee::{PAGE_BYTES, Result};
use crate::traced::vdso::SCRATCH;
pub(in crate::traced) use attributes::TimeFormat;
pub(in crate::traced) use execution::Execution;

/// The entries of `/dev`. The others lead to the real machine's hardware and terminals.
const DEVICES: [&str; 9] = ["fd", "full", "null", "random", "stderr", "stdin", "stdout", "urandom", "zero"];
/// The kernel appends this to the name of an open file that has lost it.
const DELETED: &[u8] = b" (deleted)";

/// The descriptor of the folder from which a path counts, and the path's index among the arguments.
pub(in crate::traced) type Name = (Fd, usize);

/// The treatment of a link at the end of a path.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::traced) enum Last {
    Follow,
    /// The call is about the link, unless a slash follows it.
    Keep,
    /// The call creates or removes the name.
    Entry,
}

/// The end of a path. Its folder exists.
pub(in crate::traced) struct Found {
    pub(super) shown: PathBuf,
    /// A name under which Squall and the program reach the file without following any link.
    pub(super) real: PathBuf,
    /// Absent if the file does not exist.
    pub(super) metadata: Option<Metadata>,
    pub(super) place: Place,
    /// The path that the kernel needs, if the program's own would lead it elsewhere.
    pub(super) substitute: Option<PathBuf>,
}

impl Last {
    /// Reads `AT_SYMLINK_NOFOLLOW`.
    pub(in crate::traced) fn of(flags: u64) -> Last {
        if flags as i32 & libc::AT_SYMLINK_NOFOLLOW == 0 { Last::Follow } else { Last::Keep }
    }
}

impl Found {
    pub(super) fn existing(&self) -> Result<&Metadata> {
        self.metadata.as_ref().ok_or(Errno::ENOENT.into())
    }

    pub(super) fn key(&self) -> Result<Key> {
        Ok(Key::of(&self.real, self.existing()?))
    }

    pub(super) fn writable_place(&self) -> Result<Place> {
        if self.place == Place::Outside { Err(Errno::EROFS.into()) } else { Ok(self.place) }
    }

    /// Returns whether only a descriptor leads to the file, as to a pipe or a deleted file.
    pub(super) fn is_nameless(&self) -> bool {
        self.real.starts_with("/proc")
    }
}

impl Program {
    /// Finds the path among the arguments. An empty one stands for the descriptor, as with `AT_EMPTY_PATH`.
    pub(super) fn find_argument(&mut self, args: [u64; 6], (base, index): Name, last: Last) -> Result<Found> {
        let path = self.path_at(Address(args[index]))?;
        self.find(base, &path, last)
    }

    /// Finds an existing file, for a call that the kernel does not see. The path may be empty with `AT_EMPTY_PATH`.
    fn find_existing(&mut self, base: Fd, path: &Path, flags: u64) -> Result<Found> {
        if path.as_os_str().is_empty() && flags as i32 & libc::AT_EMPTY_PATH == 0 {
            return Err(Errno::ENOENT.into());
        }
        let found = self.find(base, path, Last::of(flags))?;
        found.existing()?;
        Ok(found)
    }

    pub(super) fn find(&mut self, base: Fd, path: &Path, last: Last) -> Result<Found> {
        let text = path.as_os_str().as_bytes();
        if text.is_empty() {
            return if last == Last::Entry { Err(Errno::ENOENT.into()) } else { self.find_open(base) };
        }
        // No walk leads to a deleted folder.
        if path == Path::new(".")
            && let Ok(found) = self.find_open(base)
            && found.is_nameless()
            && found.place != Place::Outside
            && found.existing()?.is_dir()
        {
            return Ok(found);
        }
        reject_shared_state(path)?;
        let has_slash = text.ends_with(b"/");
        let follows = last == Last::Follow || (last == Last::Keep && has_slash);
        let mut walk = self.begin_walk(base, path)?;
        let mut found = self.finish_walk(&mut walk, follows)?;
        if found.place == Place::Outside {
            self.note_input(Input::File(found.real.clone()));
        }
        if has_slash && follows && found.metadata.as_ref().is_some_and(|file| !file.is_dir()) {
            return Err(Errno::ENOTDIR.into());
        }
        // The kernel has rules of its own for these endings.
        let is_dot =
            matches!(text.rsplit(|byte| *byte == b'/').find(|part| !part.is_empty()), Some(b"." | b".."));
        let ending = if is_dot { Some(".") } else { has_slash.then_some("") };
        found.substitute =
            (!walk.is_plain).then(|| ending.map_or(found.real.clone(), |end| found.real.join(end)));
        Ok(found)
    }

    /// Finds the file behind a descriptor.
    pub(super) fn find_open(&self, number: Fd) -> Result<Found> {
        self.find_behind(self.base_folder(number)).map_err(|_| Errno::EBADF.into())
    }

    /// Returns the arguments with real paths at these indices.
    pub(super) fn substituted(&self, mut args: [u64; 6], paths: &[(usize, &Found)]) -> Result<[u64; 6]> {
        for ((index, found), scratch) in paths.iter().zip(SCRATCH) {
            let Some(real) = &found.substitute else { continue };
            if real.as_os_str().len() as u64 >= PAGE_BYTES {
                return Err(Errno::ENAMETOOLONG.into());
            }
            self.tracee().write(scratch, &[real.as_os_str().as_bytes(), &[0]].concat())?;
            args[*index] = scratch.0;
        }
        Ok(args)
    }

    pub(super) fn execute_on(&mut self, args: [u64; 6], paths: &[(usize, &Found)]) -> Result<i64> {
        let real = self.substituted(args, paths)?;
        self.execute(real)
    }

    /// Leaves a call to the kernel. That saves a stop if its arguments can stay.
    pub(super) fn pass_on(&mut self, args: [u64; 6], index: usize, found: &Found) -> Result<Outcome> {
        let real = self.substituted(args, &[(index, found)])?;
        if real == self.call().registers.args() {
            Ok(Outcome::Pass)
        } else {
            self.execute(real).map(Outcome::Return)
        }
    }

    pub(in crate::traced) fn change_folder(&mut self, args: [u64; 6]) -> Result<Outcome> {
        let found = self.find_argument(args, (Fd::CWD, 0), Last::Follow)?;
        self.remember_name(&found);
        self.pass_on(args, 0, &found)
    }

    pub(in crate::traced) fn read_link_on_machine(
        &mut self,
        args: [u64; 6],
        (base, index): Name,
    ) -> Result<Outcome> {
        let size =
            usize::try_from(args[index + 2] as i32).ok().filter(|size| *size > 0).ok_or(Errno::EINVAL)?;
        let path = self.path_at(Address(args[index]))?;
        if path.as_os_str().is_empty() {
            return Ok(Outcome::Pass);
        }
        let mut target = match self.command_at(&path)? {
            Some(command) => command.into_os_string().into_vec(),
            None if path == Path::new("/proc/self") => self.process_id().to_string().into_bytes(),
            None => {
                let found = self.find(base, &path, Last::Keep)?;
                let target = fs::read_link(&found.real)?.into_os_string().into_vec();
                if found.is_nameless() { self.shown_path(target) } else { target }
            }
        };
        target.truncate(size);
        self.tracee().write(Address(args[index + 1]), &target)?;
        Ok(Outcome::Return(target.len() as i64))
    }

    /// Returns the name that a machine's program sees for a real path.
    pub(super) fn shown_on_machine(&self, real: &Path) -> PathBuf {
        if let Ok(rest) = real.strip_prefix("/proc")
            && rest.iter().next().is_some()
        {
            return Path::new("/proc/self").iter().chain(rest.iter().skip(1)).collect();
        }
        let shown = self.files.names.get(real).cloned();
        shown.or_else(|| self.machine().layout.shown(real)).unwrap_or_else(|| real.into())
    }

    /// A mounted real file has several names, and the kernel cannot tell by which one a program has opened it.
    pub(super) fn remember_name(&mut self, found: &Found) {
        if found.place == Place::Outside && self.machine().layout.is_in_source(&found.real) {
            self.files.names.insert(found.real.clone(), found.shown.clone());
        }
    }

    fn begin_walk(&self, base: Fd, path: &Path) -> Result<Walk> {
        if path.is_relative() {
            let real = fs::read_link(self.base_folder(base)).map_err(|_| Errno::EBADF)?;
            // Any other name fails by itself in what is no folder.
            if real.is_relative()
                || (path.as_os_str().as_bytes().starts_with(b".") && !self.base_folder(base).is_dir())
            {
                return Err(Errno::ENOTDIR.into());
            }
            return Ok(Walk::new(self.shown_on_machine(&real), real, path));
        }
        let text = path.as_os_str().as_bytes();
        let (folder, name) = text.split_at(text.iter().rposition(|byte| *byte == b'/').unwrap_or(0));
        let [folder, name] = [folder, &name[1..]].map(OsStr::from_bytes);
        Ok(if self.files.plain_folders.contains(folder) {
            Walk::new(folder.into(), folder.into(), name.as_ref())
        } else {
            Walk::new(PathBuf::new(), PathBuf::new(), path)
        })
    }

    fn finish_walk(&mut self, walk: &mut Walk, follows_last: bool) -> Result<Found> {
        let layout = self.machine().layout.clone();
        while let Some(name) = walk.next_name() {
            let follows = follows_last || !walk.is_at_end();
            if self.redirect(walk, &name)? {
                continue;
            }
            let found = if walk.shown.starts_with("/proc") || (walk.shown == Path::new("/") && name == "sys")
            {
                self.enter_kernel_folder(walk, &name, follows)?
            } else {
                let metadata = match walk.enter(&layout, &name, &self.files.mentions) {
                    Ok(_) if is_hidden(&walk.shown, &walk.real) => return Err(Errno::ENOENT.into()),
                    Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error.into()),
                    metadata => metadata.ok(),
                };
                if follows && metadata.as_ref().is_some_and(Metadata::is_symlink) {
                    self.follow_link(walk)?;
                    continue;
                }
                if metadata.as_ref().is_some_and(Metadata::is_dir) && !walk.is_at_end() {
                    if walk.is_plain && walk.shown.as_os_str() == walk.real.as_os_str() {
                        self.files.plain_folders.insert(walk.real.clone().into());
                    }
                    continue;
                }
                self.found_at(walk, metadata)
            };
            if walk.is_at_end() {
                return Ok(found);
            }
            if !found.metadata.as_ref().is_some_and(Metadata::is_dir) {
                self.note_input(Input::File(found.real.clone()));
                return Err(found.metadata.map_or(Errno::ENOENT, |_| Errno::ENOTDIR).into());
            }
        }
        Ok(self.found_at(walk, walk.real.symlink_metadata().ok()))
    }

    fn found_at(&self, walk: &Walk, metadata: Option<Metadata>) -> Found {
        let place = self.machine().layout.place(&walk.real);
        Found { shown: walk.shown.clone(), real: walk.real.clone(), metadata, place, substitute: None }
    }

    fn follow_link(&mut self, walk: &mut Walk) -> Result<()> {
        self.note_input(Input::File(walk.real.clone()));
        let is_real = walk.shown == walk.real;
        let target = walk.follow()?;
        // A program may be installed in the real `/tmp` or `/run`, behind a link.
        if is_real && target.is_absolute() {
            self.files.mention(&target);
        }
        Ok(())
    }

    /// Follows `name` if it stands for another path, and returns whether it does.
    fn redirect(&mut self, walk: &mut Walk, name: &OsStr) -> Result<bool> {
        let target = match (walk.shown.as_os_str().as_bytes(), name.as_bytes()) {
            (b"/", name) if name == &HOME.as_bytes()[1..] => {
                std::env::home_dir().filter(|home| home.is_dir()).unwrap_or(FOLDER.into())
            }
            (b"/", text) if text == &COMMANDS.as_bytes()[1..] => {
                let rest: PathBuf = walk.take_rest(name).iter().skip(1).collect();
                self.command_at(&Path::new(COMMANDS).join(&rest))?
                    .unwrap_or_else(|| self.beside_commands(&rest))
            }
            (b"/var", b"run") => "/run".into(),
            (b"/dev", b"tty") => return Err(Errno::ENXIO.into()),
            _ => return Ok(false),
        };
        self.files.mention(&target);
        walk.redirect(&target)?;
        Ok(true)
    }

    /// Enters `/sys` or an entry below `/proc`.
    fn enter_kernel_folder(&mut self, walk: &mut Walk, name: &OsStr, follows: bool) -> Result<Found> {
        let is_own =
            name == "self" || name == "thread-self" || name == self.process_id().to_string().as_str();
        let (folder, name_text) =
            (walk.shown.to_str().unwrap_or_default(), name.to_str().unwrap_or_default());
        let is_link = folder == "/proc/self/fd" || ["exe", "cwd"].contains(&name_text);
        walk.is_plain = false;
        if folder == "/proc" && is_own {
            (walk.shown, walk.real) =
                ("/proc/self".into(), self.tracee().proc("").trim_end_matches('/').into());
        } else if folder == "/proc/self/fd"
            || (folder == "/proc/self" && name != "maps" && OWN_ENTRIES.contains(&name_text))
        {
            walk.shown.push(name);
            walk.real.push(name);
            if is_link && follows {
                let found = self.find_behind(walk.real.clone())?;
                if found.existing()?.is_symlink() {
                    return Err(Errno::ELOOP.into());
                }
                (walk.shown, walk.real) = (found.shown.clone(), found.real.clone());
                return Ok(found);
            }
        } else {
            let rest = walk.take_rest(name);
            walk.shown.push(rest);
            walk.real = self.synthetic_file(&walk.shown)?;
            return Ok(self.found_at(walk, Some(walk.real.metadata()?)));
        }
        Ok(self.found_at(walk, walk.real.symlink_metadata().ok()))
    }

    /// Finds the file behind one of the links in `/proc` that lead to an open file.
    pub(super) fn find_behind(&self, link: PathBuf) -> io::Result<Found> {
        let (target, metadata) = (fs::read_link(&link)?, link.metadata()?);
        let text = target.as_os_str().as_bytes();
        let is_anonymous = target.is_relative() || text.starts_with(b"/memfd:");
        let place = if is_anonymous { Place::Memory } else { self.machine().layout.place(&target) };
        let real = if is_anonymous || text.ends_with(DELETED) { link } else { target };
        Ok(Found {
            shown: self.shown_on_machine(&real),
            real,
            metadata: Some(metadata),
            place,
            substitute: None,
        })
    }
}

fn is_hidden(shown: &Path, real: &Path) -> bool {
    let name = shown.as_os_str().as_bytes().strip_prefix(b"/dev/");
    name.is_some_and(|name| shown == real && !DEVICES.iter().any(|device| device.as_bytes() == name))
}
