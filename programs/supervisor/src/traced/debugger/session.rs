//! One connection to gdb. If it breaks, the run goes on without it.

use std::io::{self, BufReader, BufWriter, Read, Write};
use std::os::unix::net::UnixStream;

use gdbstub::common::Signal as GdbSignal;
use gdbstub::stub::state_machine::GdbStubStateMachine as Stub;
use gdbstub::stub::{GdbStub, MultiThreadStopReason as StopReason};
use nix::sys::signal::Signal;
use rustix::event::{PollFd, PollFlags};

use super::target::{Target, thread_id};
use crate::step::End;
use crate::traced::calls::any_ready;

pub(super) struct Session {
    pub(super) target: Target,
    input: BufReader<UnixStream>,
    /// `None` once gdb has left.
    stub: Option<Stub<'static, Target, Output>>,
}

/// The reason why the current thread has paused.
pub(super) enum Reason {
    Breakpoint,
    Signal(Signal),
}

struct Output(BufWriter<UnixStream>);

impl Session {
    pub(super) fn new(connection: UnixStream) -> Box<Session> {
        let mut target = Target::default();
        let output = connection.try_clone().ok().map(|copy| Output(BufWriter::new(copy)));
        let stub = output.and_then(|output| GdbStub::new(output).run_state_machine(&mut target).ok());
        Box::new(Session { target, input: BufReader::new(connection), stub })
    }

    pub(super) fn is_open(&self) -> bool {
        self.stub.is_some()
    }

    /// Returns whether the user has pressed Ctrl-C in gdb, or gdb has left.
    pub(super) fn is_interrupted(&mut self) -> bool {
        while matches!(self.stub, Some(Stub::Running(_))) {
            if self.input.buffer().is_empty()
                && !any_ready([PollFd::new(self.input.get_ref(), PollFlags::IN)])
            {
                return false;
            }
            self.receive();
        }
        true
    }

    /// Reports a stop of the target's first thread, and answers until gdb resumes it or leaves.
    pub(super) fn pause(&mut self, reason: Reason) {
        let tid = thread_id(self.target.threads[0].0);
        self.report(match reason {
            Reason::Breakpoint => StopReason::SwBreak(tid),
            Reason::Signal(signal) => StopReason::SignalWithThread { tid, signal: gdb_signal(signal) },
        });
        while !matches!(self.stub, None | Some(Stub::Running(_))) {
            self.receive();
        }
    }

    pub(super) fn end(mut self, end: &End) {
        self.report(match end {
            End::Exited(status) => StopReason::Exited(*status as u8),
            End::Killed { signal } => {
                StopReason::Terminated(signal.parse().map_or(GdbSignal::UNKNOWN, gdb_signal))
            }
            _ => StopReason::Terminated(GdbSignal::SIGKILL),
        });
    }

    fn report(&mut self, reason: StopReason<u64>) {
        self.stub = match self.stub.take() {
            Some(Stub::Running(stub)) => stub.report_stop(&mut self.target, reason).ok(),
            Some(Stub::CtrlCInterrupt(stub)) => stub.interrupt_handled(&mut self.target, Some(reason)).ok(),
            other => other,
        };
    }

    /// Waits for one byte from gdb, and handles it.
    fn receive(&mut self) {
        let mut read = || self.input.by_ref().bytes().next()?.ok();
        let target = &mut self.target;
        self.stub = match self.stub.take() {
            Some(Stub::Idle(stub)) => read().and_then(|byte| stub.incoming_data(target, byte).ok()),
            Some(Stub::Running(stub)) => read().and_then(|byte| stub.incoming_data(target, byte).ok()),
            // The process has paused already.
            Some(Stub::CtrlCInterrupt(stub)) => stub.interrupt_handled(target, None::<StopReason<u64>>).ok(),
            Some(Stub::Disconnected(_)) | None => None,
        };
        if let Some(Stub::Running(stub)) = &mut self.stub {
            // The acknowledgement of a packet without a reply. A broken connection shows at the next read.
            let _ = stub.borrow_conn().0.flush();
        } else if self.stub.is_none() {
            let _ = self.input.get_ref().shutdown(std::net::Shutdown::Both);
        }
    }
}

impl gdbstub::conn::Connection for Output {
    type Error = io::Error;

    fn write(&mut self, byte: u8) -> io::Result<()> {
        self.0.write_all(&[byte])
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

/// gdb has its own numbers, which are Linux's for most of the first 15.
fn gdb_signal(signal: Signal) -> GdbSignal {
    match signal {
        Signal::SIGBUS => GdbSignal::SIGBUS,
        Signal::SIGUSR1 => GdbSignal::SIGUSR1,
        Signal::SIGUSR2 => GdbSignal::SIGUSR2,
        _ if signal <= Signal::SIGTERM => GdbSignal(signal as u8),
        _ => GdbSignal::UNKNOWN,
    }
}
