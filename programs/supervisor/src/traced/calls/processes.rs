//! Creating, ending and waiting for threads and processes, under ids that are the same in every run.

use nix::errno::Errno;
use nix::libc;
use nix::sys::ptrace;
use nix::unistd::Pid;

use super::Outcome;
use super::time::Spin;
use crate::traced::Program;
use crate::traced::arch::Registers;
use crate::traced::arguments::{Address, Fd};
use crate::traced::events::Event;
use crate::traced::state::{Id, Next, Origin, State, Thread, Wait, Zombie};
use crate::traced::tracee::{CallError, Result, Tracee, gone};

/// Beyond this, creating a thread fails as it does at the system's limit.
const THREADS_MAX: usize = 2048;
const PROCESSES_MAX: usize = 128;
const RUSAGE_BYTES: usize = size_of::<libc::rusage>();

/// The children that a call waits for.
#[derive(Clone, Copy)]
enum Children {
    All,
    One(Id),
    Group(Id),
}

impl Program {
    /// Handles `clone`, `fork` and `vfork`. The kernel stores the new id at `in_parent` and `in_child` if `flags` say so.
    pub(in crate::traced) fn clone_thread(
        &mut self,
        flags: i32,
        in_parent: Address,
        in_child: Address,
    ) -> Result<Outcome> {
        let has = |flag: i32| flags & flag != 0;
        if has(libc::CLONE_PIDFD | libc::CLONE_PARENT | libc::CLONE_UNTRACED | libc::CLONE_NEWPID)
            || has(libc::CLONE_FILES) != has(libc::CLONE_THREAD)
        {
            return self.refuse(&format!("clone({flags:#x})"), Errno::EINVAL);
        }
        if self.threads.len() >= THREADS_MAX
            || (!has(libc::CLONE_THREAD) && self.members.len() >= PROCESSES_MAX)
        {
            return self.refuse(
                &format!("clone beyond {THREADS_MAX} threads or {PROCESSES_MAX} processes"),
                Errno::EAGAIN,
            );
        }
        let (parent, registers) = (self.tracee(), self.call().registers);
        if self.begin(registers.number(), registers.args())? != Event::Clone {
            return Ok(Outcome::Return(Registers::of(parent)?.result()));
        }
        let child = Tracee(Pid::from_raw(ptrace::getevent(parent.0).map_err(gone)? as i32));
        if let event @ Event::Ended(_) = self.events.wait(child) {
            self.events.put_back(child, event);
        }
        if has(libc::CLONE_THREAD) {
            let leader = self.member().leader;
            self.events.add_leader(leader);
        }
        self.last_id += 1;
        let (id, process, group) = (self.last_id, self.process_id(), self.member().group);
        if !has(libc::CLONE_THREAD) {
            self.add_member(id, child, process, group)
                .map_err(|_| CallError::Unsupported("fork without a free descriptor".into()))?;
        }
        let mut thread = Thread::new(child, if has(libc::CLONE_THREAD) { process } else { id });
        thread.exit_futex = if has(libc::CLONE_CHILD_CLEARTID) { in_child } else { Address::NULL };
        thread.has_real_cpuid = self.thread().has_real_cpuid;
        let earlier = self.threads.insert(id, thread);
        assert!(earlier.is_none(), "no id of a thread repeats");
        // The kernel too ignores bad addresses here.
        if has(libc::CLONE_PARENT_SETTID) {
            let _ = parent.write_i32(in_parent, id);
        }
        if has(libc::CLONE_CHILD_SETTID) {
            let _ = child.write_i32(in_child, id);
        }
        self.thread().state =
            if has(libc::CLONE_VFORK) { State::InVfork(id) } else { State::Ready(Next::FinishClone(id)) };
        Ok(Outcome::Switch)
    }

    /// Handles `execve`, whose path is the argument at `index`.
    pub(in crate::traced) fn execute_program(&mut self, args: [u64; 6], index: usize) -> Result<Outcome> {
        let (tracee, process) = (self.tracee(), self.process_id());
        if self.current != process {
            return Err(CallError::Unsupported("execve outside the main thread".into()));
        }
        let (number, real) = (self.call().registers.number(), self.real_execution(args, index)?);
        self.member().copies.clear();
        if self.begin(number, real)? != Event::Exec {
            return Ok(Outcome::Return(Registers::of(tracee)?.result()));
        }
        for (_, thread) in
            self.threads.extract_if(.., |id, thread| thread.process == process && *id != process)
        {
            self.events.reap(thread.tracee);
        }
        while self.events.advance(tracee)? != Event::Boundary {}
        self.thread().exit_futex = Address::NULL;
        self.timers.forget_image(process);
        self.release_vfork(process);
        self.prepare_image()?;
        Ok(Outcome::Pass)
    }

    pub(in crate::traced) fn exit_thread(&mut self) -> Result<Outcome> {
        let (tracee, process, futex) = (self.tracee(), self.process_id(), self.thread().exit_futex);
        let count = self.threads.values().filter(|thread| thread.process == process).count();
        assert!(self.threads.contains_key(&process), "the first thread stays until its process ends");
        if count == 1 {
            return self.exit_process();
        }
        if !futex.is_null() && tracee.write_i32(futex, 0).is_ok() {
            self.wake_futex(futex, u32::MAX, true, 1);
        }
        if self.current == process {
            self.thread().state = State::Retired;
            return Ok(Outcome::Switch);
        }
        ptrace::cont(tracee.0, None).map_err(gone)?;
        self.events.reap(tracee);
        self.threads.remove(&self.current);
        if let Some(leader @ Thread { state: State::Retired, .. }) = self.threads.get_mut(&process)
            && count == 2
        {
            leader.state = State::Ready(Next::Attempt);
        }
        Ok(Outcome::Switch)
    }

    pub(in crate::traced) fn exit_process(&mut self) -> Result<Outcome> {
        self.note_closing(&(Fd(0)..=Fd(i32::MAX)));
        let leader = self.member().leader;
        self.watch.remove(leader);
        Ok(Outcome::Pass)
    }

    pub(in crate::traced) fn set_exit_futex(&mut self, address: Address) -> Result<Outcome> {
        self.thread().exit_futex = address;
        Ok(Outcome::Return(self.current.into()))
    }

    pub(in crate::traced) fn wait4(
        &mut self,
        id: Id,
        status: Address,
        options: u64,
        usage: Address,
    ) -> Result<Outcome> {
        let children = match id {
            -1 => Children::All,
            0 => Children::Group(self.member().group),
            id @ 1.. => Children::One(id),
            id => Children::Group(id.wrapping_neg()),
        };
        let Some(zombie) = self.zombie(children)? else {
            return self.wait_for_child(options);
        };
        let result =
            self.execute([zombie.real.id() as u64, status.0, options | libc::WNOHANG as u64, 0, 0, 0])?;
        self.zombies.retain(|other| other.id != zombie.id);
        self.zero(usage, RUSAGE_BYTES)?;
        Ok(Outcome::Return(if result > 0 { zombie.id.into() } else { result }))
    }

    pub(in crate::traced) fn waitid(
        &mut self,
        kind: u32,
        id: Id,
        info: Address,
        options: u64,
        usage: Address,
    ) -> Result<Outcome> {
        let children = match (kind, id) {
            (libc::P_ALL, _) => Children::All,
            (libc::P_PID, id) => Children::One(id),
            (libc::P_PGID, 0) => Children::Group(self.member().group),
            (libc::P_PGID, id) => Children::Group(id),
            _ => return Err(Errno::EINVAL.into()),
        };
        let Some(zombie) = self.zombie(children)? else {
            self.zero(info, size_of::<libc::siginfo_t>())?;
            return self.wait_for_child(options);
        };
        let at_once = options | libc::WNOHANG as u64;
        let result = self.execute([libc::P_PID.into(), zombie.real.id() as u64, info.0, at_once, 0, 0])?;
        if options as i32 & libc::WNOWAIT == 0 || result < 0 {
            self.zombies.retain(|other| other.id != zombie.id);
        }
        if result == 0 && !info.is_null() {
            self.write_origin(info, Origin::Process(zombie.id))?;
        }
        self.zero(usage, RUSAGE_BYTES)?;
        Ok(Outcome::Return(result))
    }

    pub(in crate::traced) fn group_of(&mut self, id: Id) -> Result<Outcome> {
        let id = if id == 0 { self.process_id() } else { id };
        Ok(Outcome::Return(self.members.get(&id).ok_or(Errno::ESRCH)?.group.into()))
    }

    /// Changes only the virtual group, so that no process can leave the real one. Returns the group.
    pub(in crate::traced) fn set_group(&mut self, id: Id, group: Id) -> Result<Id> {
        let id = if id == 0 { self.process_id() } else { id };
        let member = self.members.get_mut(&id).ok_or(Errno::ESRCH)?;
        member.group = if group == 0 { id } else { group };
        Ok(member.group)
    }

    /// Handles a call whose first argument is a thread's id, or 0 for the caller.
    pub(in crate::traced) fn with_real_id(&mut self, mut args: [u64; 6]) -> Result<Outcome> {
        if args[0] as Id == 0 {
            return Ok(Outcome::Pass);
        }
        args[0] = self.threads.get(&(args[0] as Id)).ok_or(Errno::ESRCH)?.tracee.id() as u64;
        self.execute(args).map(Outcome::Return)
    }

    /// Returns the oldest zombie among `children`, or nothing if all of them are alive.
    fn zombie(&self, children: Children) -> Result<Option<Zombie>> {
        let selects = |id: Id, parent: Id, group: Id| {
            parent == self.process_id()
                && match children {
                    Children::All => true,
                    Children::One(wanted) => id == wanted,
                    Children::Group(wanted) => group == wanted,
                }
        };
        let zombie = self.zombies.iter().find(|zombie| selects(zombie.id, zombie.parent, zombie.group));
        if zombie.is_none()
            && !self.members.iter().any(|(id, member)| selects(*id, member.parent, member.group))
        {
            return Err(Errno::ECHILD.into());
        }
        Ok(zombie.copied())
    }

    fn wait_for_child(&mut self, options: u64) -> Result<Outcome> {
        if options as i32 & libc::WNOHANG != 0 {
            self.back_off(Spin::Poll);
        } else if self.call().is_interrupted {
            return self.interrupt();
        }
        Ok(self.block_or(Wait::Child, 0))
    }
}
