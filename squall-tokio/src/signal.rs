//! The signals of a planned stop, in place of `tokio::signal`.
//!
//! The fault `Restart` sends SIGTERM, or SIGINT to a node that listens only for that. [`Service::run`](crate::Service::run)
//! then has 30 s to return, unless [`Node::stopping`](crate::Node::stopping) has set another time. No other signal arrives.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use crate::runtime::process::Process;
use unix::SignalKind;

/// The default of Kubernetes' `terminationGracePeriodSeconds`.
const GRACE: Duration = Duration::from_secs(30);

/// A node's handling of a planned stop.
#[derive(Default)]
pub(crate) struct Stop {
    /// The time that the node needs, if it handles the stop.
    pub(crate) grace: Option<Duration>,
    handles_terminate: bool,
    signal: Option<SignalKind>,
    waiters: BTreeMap<u64, Waker>,
    listeners: u64,
}

/// One wait for the stop. Each request's task may have its own, so dropping it removes the task from the waiters.
pub(crate) struct Listener(Arc<Process>, u64);

impl Listener {
    pub(crate) fn new(process: &Arc<Process>) -> Listener {
        let stop = &mut process.kernel.lock().stop;
        stop.listeners += 1;
        Listener(process.clone(), stop.listeners)
    }

    pub(crate) fn poll(&self, context: &Context<'_>) -> Poll<SignalKind> {
        let mut kernel = self.0.kernel.lock();
        if let Some(signal) = kernel.stop.signal {
            return Poll::Ready(signal);
        }
        let replaced = kernel.stop.waiters.insert(self.1, context.waker().clone());
        // A waker may own a socket, so it must outlive the lock.
        drop((kernel, replaced));
        Poll::Pending
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        let _waker = self.0.kernel.lock().stop.waiters.remove(&self.1);
    }
}

impl Stop {
    pub(crate) fn begin(&mut self, woken: &mut Vec<Waker>) -> Option<Duration> {
        self.signal =
            Some(if self.handles_terminate { SignalKind::terminate() } else { SignalKind::interrupt() });
        woken.extend(std::mem::take(&mut self.waiters).into_values());
        self.grace
    }
}

/// Waits for SIGINT.
pub async fn ctrl_c() -> io::Result<()> {
    unix::signal(SignalKind::interrupt())?.recv().await;
    Ok(())
}

/// Signals by their kind, on every platform.
pub mod unix {
    use std::future::poll_fn;
    use std::task::{Context, Poll, ready};
    use std::{fmt, io};

    use crate::runtime::process::Process;
    use crate::shared::cooperate;

    /// A kind of signal, with Linux's number.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
    pub struct SignalKind(i32);

    /// A listener for one kind of signal.
    pub struct Signal {
        listener: super::Listener,
        /// `None` once the signal has been sent.
        awaited: Option<SignalKind>,
    }

    macro_rules! kinds {
        ($($name:ident $signal:literal $number:literal,)+) => {$(
            #[doc = concat!("Returns ", $signal, ".")]
            #[must_use]
            pub const fn $name() -> SignalKind {
                SignalKind($number)
            }
        )+};
    }

    impl SignalKind {
        kinds! {
            hangup "SIGHUP" 1, interrupt "SIGINT" 2, quit "SIGQUIT" 3, user_defined1 "SIGUSR1" 10,
            user_defined2 "SIGUSR2" 12, pipe "SIGPIPE" 13, alarm "SIGALRM" 14, terminate "SIGTERM" 15,
            child "SIGCHLD" 17, window_change "SIGWINCH" 28, io "SIGIO" 29,
        }

        /// Returns the signal with this number.
        #[must_use]
        pub const fn from_raw(number: i32) -> SignalKind {
            SignalKind(number)
        }

        /// Returns the signal's number.
        #[must_use]
        pub const fn as_raw_value(&self) -> i32 {
            self.0
        }
    }

    /// Listens for the signals of a kind that arrive from now on.
    pub fn signal(kind: SignalKind) -> io::Result<Signal> {
        let process = Process::current();
        let listener = super::Listener::new(&process);
        let stop = &mut process.kernel.lock().stop;
        stop.handles_terminate |= kind == SignalKind::terminate();
        if [SignalKind::terminate(), SignalKind::interrupt()].contains(&kind) {
            stop.grace.get_or_insert(super::GRACE);
        }
        Ok(Signal { listener, awaited: stop.signal.is_none().then_some(kind) })
    }

    impl Signal {
        /// Waits for the next signal. It is cancel safe.
        pub async fn recv(&mut self) -> Option<()> {
            poll_fn(|context| self.poll_recv(context)).await
        }

        /// Like [`Signal::recv`], for a hand-written future.
        pub fn poll_recv(&mut self, context: &mut Context<'_>) -> Poll<Option<()>> {
            cooperate(context, |context| {
                let sent = ready!(self.listener.poll(context));
                self.awaited.take_if(|kind| *kind == sent).map_or(Poll::Pending, |_| Poll::Ready(Some(())))
            })
        }
    }

    impl fmt::Debug for Signal {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.debug_struct("Signal").finish_non_exhaustive()
        }
    }
}
