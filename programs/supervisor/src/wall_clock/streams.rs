//! The standard streams of a child process, each served by a thread so that a step never blocks on a pipe.

use std::io::{self, Read, Write};
use std::process::{Child, ChildStdin};
use std::sync::mpsc::{self, Sender};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::Duration;

pub(super) struct Streams {
    input: Sender<Vec<u8>>,
    #[cfg(target_os = "linux")]
    stdin: std::os::fd::OwnedFd,
    stdout: Output,
    stderr: Output,
}

struct Output {
    bytes: Arc<Mutex<Vec<u8>>>,
    reader: JoinHandle<()>,
}

impl Streams {
    /// Takes the pipes of `child`. A reader stops once it holds more than `limit` bytes.
    pub(super) fn of(child: &mut Child, limit: u64) -> io::Result<Streams> {
        let stdin = child.stdin.take().expect("a piped standard input");
        Ok(Streams {
            #[cfg(target_os = "linux")]
            stdin: std::os::fd::AsFd::as_fd(&stdin).try_clone_to_owned()?,
            input: writer(stdin)?,
            stdout: Output::of(child.stdout.take().expect("a piped standard output"), limit)?,
            stderr: Output::of(child.stderr.take().expect("a piped standard error"), limit)?,
        })
    }

    pub(super) fn send(&self, input: &[u8]) {
        if !input.is_empty() {
            // A program may close its input.
            let _ = self.input.send(input.to_vec());
        }
    }

    #[cfg(target_os = "linux")]
    pub(super) fn has_unread_input(&self) -> bool {
        rustix::io::ioctl_fionread(&self.stdin).is_ok_and(|bytes| bytes > 0)
    }

    #[cfg(not(target_os = "linux"))]
    pub(super) fn has_unread_input(&self) -> bool {
        false
    }

    /// Waits for the last output of a program that has ended, but only briefly: a descendant may hold the pipes.
    pub(super) fn finish(&self) {
        for _ in 0..500 {
            if self.stdout.reader.is_finished() && self.stderr.reader.is_finished() {
                return;
            }
            thread::sleep(Duration::from_millis(1));
        }
    }

    /// Returns the standard output and standard error since the last call.
    pub(super) fn take(&self) -> (Vec<u8>, Vec<u8>) {
        (self.stdout.take(), self.stderr.take())
    }
}

impl Output {
    fn of(mut pipe: impl Read + Send + 'static, limit: u64) -> io::Result<Output> {
        let bytes = Arc::new(Mutex::new(Vec::new()));
        let shared = Arc::clone(&bytes);
        let reader = thread::Builder::new().name("program output".into()).spawn(move || {
            let mut buffer = vec![0; 1 << 16];
            while let Ok(length @ 1..) = pipe.read(&mut buffer) {
                let mut bytes = shared.lock().unwrap_or_else(PoisonError::into_inner);
                bytes.extend_from_slice(&buffer[..length]);
                if bytes.len() as u64 > limit {
                    return;
                }
            }
        })?;
        Ok(Output { bytes, reader })
    }

    fn take(&self) -> Vec<u8> {
        std::mem::take(&mut self.bytes.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

fn writer(mut stdin: ChildStdin) -> io::Result<Sender<Vec<u8>>> {
    let (sender, receiver) = mpsc::channel::<Vec<u8>>();
    let copy = move || receiver.iter().try_for_each(|bytes| stdin.write_all(&bytes));
    thread::Builder::new().name("program input".into()).spawn(copy)?;
    Ok(sender)
}
