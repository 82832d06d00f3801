//! Executes a file of a machine; see execve(2). The kernel would look for a script's interpreter on the real machine,
//! and would hand it the script's real name.

use std::ffi::OsStr;
use std::fs::File;
use std::io::Read;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use nix::errno::Errno;

use super::Last;
use crate::command::COMMANDS;
use crate::executable::{HEAD_BYTES, is_executable};
use crate::traced::Program;
use crate::traced::arguments::{Address, Fd};
use crate::traced::machine::Place;
use crate::traced::tracee::{PAGE_BYTES, Result};
use crate::traced::vdso::SCRATCH;

/// A script's interpreter may be a script, up to four times.
const SCRIPTS_MAX: usize = 5;
/// The path is on the new stack. Slashes pad a real one to a multiple of this, so that its length moves nothing.
const PATH_STEP_BYTES: usize = 256;

/// The arguments with which the kernel starts a program.
pub(in crate::traced) struct Execution {
    pub(in crate::traced) file: Vec<u8>,
    /// These replace the first argument, unless there are none.
    pub(in crate::traced) words: Vec<Vec<u8>>,
}

impl Program {
    /// Returns the execution of the program's own command.
    pub(in crate::traced) fn first_execution(&mut self) -> Result<Execution> {
        let program = self.command.program.clone();
        let name = program.as_os_str().as_bytes().to_vec();
        let mut execution = match self.seat {
            Some(_) => self.execution(Fd::CWD, &program, Last::Follow)?,
            None => Execution { file: name.clone(), words: Vec::new() },
        };
        execution.words.extend(execution.words.is_empty().then_some(name));
        Ok(execution)
    }

    /// Returns the real arguments of `execve`, or of `execveat` if the path's `index` is 1.
    pub(in crate::traced::calls) fn execution_on_machine(
        &mut self,
        mut args: [u64; 6],
        index: usize,
    ) -> Result<[u64; 6]> {
        let (base, last) =
            if index == 0 { (Fd::CWD, Last::Follow) } else { (Fd::of(args[0]), Last::of(args[4])) };
        let (given, argv) = (self.path_at(Address(args[index]))?, Address(args[index + 1]));
        let path = self.command_at(&given)?.unwrap_or_else(|| given.clone());
        let Execution { file, mut words } = self.execution(base, &path, last)?;
        // A command gets its real path in place of its name, because interpreters find their libraries by that.
        if words.is_empty()
            && given.starts_with(COMMANDS)
            && self.pointers(argv).is_some_and(|all| {
                self.path_at(Address(all[0])).is_ok_and(|name| name.file_name() == given.file_name())
            })
        {
            words.push(path.as_os_str().as_bytes().into());
        }
        if words.is_empty() && file == given.as_os_str().as_bytes() {
            return Ok(args);
        }
        let (mut text, mut pointers) = ([&file[..], &[0]].concat(), Vec::new());
        for word in &words {
            pointers.push(SCRATCH[0].0 + text.len() as u64);
            text.extend(word.iter().chain(&[0]));
        }
        if text.len() as u64 > PAGE_BYTES {
            return Err(Errno::ENAMETOOLONG.into());
        }
        self.tracee().write(SCRATCH[0], &text)?;
        args[index] = SCRATCH[0].0;
        if !words.is_empty() {
            let old = if argv.is_null() { Some(vec![0]) } else { self.pointers(argv) };
            let Some(old) = old.filter(|old| 8 * (old.len() + words.len()) as u64 <= PAGE_BYTES) else {
                return self.refuse("execve of a script with over 500 arguments", Errno::E2BIG).map(|_| args);
            };
            pointers.extend(&old[usize::from(old.len() > 1)..]);
            self.tracee().write_words(SCRATCH[1], &pointers)?;
            args[index + 1] = SCRATCH[1].0;
        }
        Ok(args)
    }

    fn execution(&mut self, base: Fd, path: &Path, last: Last) -> Result<Execution> {
        // A child of another thread may still hold the file open for writing.
        crate::forks::await_forks();
        self.files.executed = None;
        let mut found = self.find(base, path, last)?;
        let mut name = if base == Fd::CWD { path.to_owned() } else { found.shown.clone() };
        let (mut words, mut is_plain) = (Vec::<Vec<u8>>::new(), true);
        for _ in 0..=SCRIPTS_MAX {
            is_plain &= found.substitute.is_none();
            self.remember_name(&found);
            let line = (found.existing()?.is_file() && is_executable(&found.real))
                .then(|| interpreter_line(&found.real));
            let Some(line) = line.flatten() else {
                if is_plain {
                    return Ok(Execution { file: path.as_os_str().as_bytes().into(), words: Vec::new() });
                }
                let (real, mut shown) =
                    (found.real.as_os_str().as_bytes(), path.as_os_str().as_bytes().to_vec());
                let length = real.len().max(shown.len()).next_multiple_of(PATH_STEP_BYTES);
                shown.resize(length, 0);
                self.files.executed = Some(shown);
                return Ok(Execution { file: [&vec![b'/'; length - real.len()], real].concat(), words });
            };
            let interpreter = PathBuf::from(OsStr::from_bytes(&line[0]));
            if found.place == Place::Outside {
                self.files.mention(&interpreter);
            }
            words.splice(..words.len().min(1), line.into_iter().chain([name.as_os_str().as_bytes().into()]));
            found = self.find(Fd::CWD, &interpreter, Last::Follow)?;
            name = interpreter;
        }
        Err(Errno::ELOOP.into())
    }
}

/// Returns the interpreter of a script, and its argument if it has one.
fn interpreter_line(real: &Path) -> Option<Vec<Vec<u8>>> {
    let mut head = Vec::new();
    File::open(real).ok()?.take(HEAD_BYTES).read_to_end(&mut head).ok()?;
    let line = head.strip_prefix(b"#!")?.split(|byte| b"\n\0".contains(byte)).next()?;
    let is_blank = |byte: &u8| b" \t".contains(byte);
    let trim = |text: &[u8]| {
        let start = text.iter().position(|byte| !is_blank(byte))?;
        Some(text[start..=text.iter().rposition(|byte| !is_blank(byte))?].to_vec())
    };
    Some(trim(line)?.splitn(2, is_blank).filter_map(trim).collect())
}
