//! The beginnings and ends of a program's processes.

use std::path::Path;
use std::sync::Arc;

use nix::libc;
use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal};

use super::arguments::Address;
use super::calls::InterpreterLock;
use super::state::{Id, Member, Next, Origin, State, Wait, Zombie};
use super::tracee::{CallError, Result, Tracee};
use super::{Program, vdso};
use crate::inputs::Input;
use crate::step::End;

impl Program {
    pub(super) fn add_member(&mut self, id: Id, leader: Tracee, parent: Id, group: Id) -> Result<()> {
        let pidfd =
            Arc::new(pidfd_open(Pid::from_raw(leader.id()).ok_or(CallError::Gone)?, PidfdFlags::empty())?);
        self.watch.add(leader, Arc::clone(&pidfd));
        let (origins, copies) = Default::default();
        let filters = self.members.get(&parent).map(|parent| parent.filters).unwrap_or_default();
        assert!(!self.members.contains_key(&id), "no id of a process repeats");
        let interpreter_lock =
            self.members.get(&parent).map_or(InterpreterLock::Absent, |parent| parent.interpreter_lock);
        self.images += 1;
        self.members.insert(
            id,
            Member {
                leader,
                image: self.images,
                interpreter_lock,
                pidfd,
                copies,
                is_past_cpuid: None,
                filters,
                parent,
                group,
                page: None,
                is_signalled: false,
                origins,
            },
        );
        Ok(())
    }

    /// Takes the real clocks and random bytes from a program that `execve` has just loaded.
    pub(super) fn prepare_image(&mut self) -> Result<()> {
        let tracee = self.tracee();
        let vector = tracee.auxiliary_vector()?;
        let entry = |key: u64| vector.get(&key).copied();
        let random = entry(libc::AT_RANDOM).ok_or(CallError::Unsupported("a 32-bit program".into()))?;
        tracee.write(Address(random), &self.entropy.bytes(16))?;
        if let (Some(name), Some(address)) = (self.files.executed.take(), entry(libc::AT_EXECFN)) {
            tracee.write(Address(address), &name)?;
        }
        (self.member().page, self.member().is_past_cpuid, self.thread().has_real_cpuid) = (None, None, false);
        let replaced = self.member().image;
        self.debugger.end_image(replaced, &End::Exited(0));
        self.images += 1;
        self.member().image = self.images;
        self.member().interpreter_lock = InterpreterLock::of(tracee);
        if let Ok(executable) = std::fs::read_link(tracee.proc("exe")) {
            self.note_source(&executable);
        }
        if !self.has_served {
            self.loaded_at = self.clock.now();
        }
        // The kernel has read these itself: the binary or the interpreter, and the dynamic loader.
        let maps = std::fs::read_to_string(tracee.proc("maps"))?;
        for file in maps.lines().filter_map(|line| Some(&line[line.find('/')?..])) {
            self.note_input(Input::File(file.into()));
        }
        vdso::install_clock(tracee, &mut self.events, entry(libc::AT_SYSINFO_EHDR))?;
        self.guard_log()
    }

    pub(super) fn note_source(&mut self, path: &Path) {
        if self.command.sources.iter().any(|folder| path.starts_with(folder)) {
            self.opened.push(path.into());
        }
    }

    pub(super) fn has_library(&self, name: &str) -> bool {
        std::fs::read_to_string(self.tracee().proc("maps")).is_ok_and(|maps| maps.contains(name))
    }

    /// Resumes the thread that created `child` with `vfork`, if there is one.
    pub(super) fn release_vfork(&mut self, child: Id) {
        for thread in self.threads.values_mut() {
            if matches!(thread.state, State::InVfork(id) if id == child) {
                thread.state = State::Ready(Next::FinishClone(child));
            }
        }
    }

    /// Kills a process unless it is already dying, reaps its threads, and notifies its parent.
    pub(super) fn kill_member(&mut self, id: Id) {
        let Some(member) = self.members.remove(&id) else { return };
        self.watch.remove(member.leader);
        let _ = pidfd_send_signal(&member.pidfd, Signal::KILL);
        for (_, thread) in self.threads.extract_if(.., |_, thread| thread.process == id) {
            let end = self.events.reap(thread.tracee);
            if thread.tracee == member.leader {
                self.debugger.end_image(member.image, &end);
            }
            if id == self.root && thread.tracee == member.leader {
                let detaches =
                    end == End::Exited(0) && self.seat.as_ref().is_some_and(|seat| seat.may_detach);
                match self.members.keys().next().filter(|_| detaches) {
                    Some(heir) => self.root = *heir,
                    None => drop(self.end.get_or_insert(end)),
                }
            }
        }
        self.has_transferred = true;
        self.release_vfork(id);
        self.timers.forget_process(id);
        self.ipc.forget_process(id);
        self.zombies.retain(|zombie| zombie.parent != id);
        for orphan in self.members.values_mut().filter(|other| other.parent == id) {
            orphan.parent = 1;
        }
        let Some(parent) = self.members.get_mut(&member.parent) else { return };
        parent.is_signalled =
            !self.ipc.divert(member.parent, libc::SIGCHLD, Origin::Child(id)) || parent.is_signalled;
        parent.origins.insert(libc::SIGCHLD, Origin::Child(id));
        self.zombies.push(Zombie { id, real: member.leader, parent: member.parent, group: member.group });
        for thread in self.threads.values_mut() {
            if thread.process == member.parent && matches!(thread.state, State::Blocked(Wait::Child)) {
                thread.state = State::Ready(Next::Attempt);
            }
        }
    }

    pub(super) fn shut_down(&mut self) {
        for member in std::mem::take(&mut self.members).into_values() {
            self.watch.remove(member.leader);
        }
        self.threads.clear();
        self.events.kill_all();
    }
}
