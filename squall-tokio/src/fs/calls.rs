//! The course of every file call: it takes effect, and then lets the other tasks run, as tokio's thread pool does.

use std::future::poll_fn;
use std::io;
use std::path::Path;
use std::task::{Context, Poll};

use sim_core::nodes::tasks::TaskEvent;

use super::names::shown;
use super::pending::Write;
use super::store::Store;
use crate::runtime::ambient;
use crate::runtime::process::Process;

/// [`TaskEvent::Reads`] or [`TaskEvent::Writes`].
pub(super) type Access = fn(String) -> TaskEvent;

pub(super) fn with_store<T>(process: &Process, work: impl FnOnce(&mut Store) -> T) -> T {
    let mut kernel = process.kernel.lock();
    let store = kernel.store.get_or_insert_with(|| Box::new(Store::new(process.run.settings.file_system)));
    store.advance(ambient::now());
    work(store)
}

/// Makes some pending writes now.
pub(super) fn flush(process: &Process, is_meant: impl Fn(&Write) -> bool) {
    if let Some(store) = &mut process.kernel.lock().store {
        store.pending.flush(is_meant);
        store.advance(ambient::now());
    }
}

pub(super) async fn call<T>(work: impl FnOnce() -> T) -> T {
    tokio::task::coop::consume_budget().await;
    let (result, mut owes_yield) = (work(), true);
    poll_fn(|context| poll_yield(&mut owes_yield, context)).await;
    result
}

/// Calls `work` with the normal form of a path.
pub(super) async fn call_at<T>(
    path: impl AsRef<Path>,
    access: Option<Access>,
    work: impl FnOnce(&mut Store, &Path) -> io::Result<T>,
) -> io::Result<T> {
    let process = Process::current();
    let is_observed = process.run.is_observed;
    let at = move |store: &mut Store| {
        let named =
            |error: io::Error| io::Error::new(error.kind(), format!("{error}: {}", path.as_ref().display()));
        let path = store.names.resolve(path.as_ref()).map_err(named)?;
        if let Some(event) = access.filter(|_| is_observed).map(|access| access(shown(&path))) {
            store.valued.extend(matches!(event, TaskEvent::Reads(_)).then(|| shown(&path)));
            Process::current().trace(|| event);
        }
        work(store, &path)
    };
    call(|| with_store(&process, at)).await
}

pub(super) fn poll_yield(owes_yield: &mut bool, context: &Context<'_>) -> Poll<()> {
    if !std::mem::take(owes_yield) {
        return Poll::Ready(());
    }
    context.waker().wake_by_ref();
    Poll::Pending
}
