//! The beginning and the end of a run, on a thread of its own.

use std::sync::Arc;

use models::interface::runtime::{Hosting, Runtime};

use super::run::{CURRENT, Run};
use super::{executor, logs, self_check, statics, watchdog};
use crate::platform;

pub(crate) struct TokioRuntime {
    /// Differs between models that run different code.
    pub(crate) model: &'static str,
    pub(crate) has_plain_names: bool,
}

impl Runtime for TokioRuntime {
    fn host(&self, hosting: &Hosting<'_>, work: &mut dyn FnMut()) {
        self_check::require();
        let run = Arc::new(Run::new(hosting, statics::of(self.model)));
        isolate(&run, work);
        statics::note_end(std::mem::take(&mut run.signatures.lock()));
    }

    fn raise_panic(&self) {
        if let Some(panic) = Run::current().and_then(|run| run.panic.lock().take()) {
            panic.raise();
        }
    }

    fn repeat_if_cold(&self, run: &mut dyn FnMut()) {
        statics::repeat_if_cold(self.model, run);
    }

    fn is_warm(&self) -> bool {
        statics::is_warm(self.model)
    }

    fn has_plain_names(&self) -> bool {
        self.has_plain_names
    }
}

pub(super) fn isolate(run: &Arc<Run>, work: &mut dyn FnMut()) {
    let _watched = watchdog::watch(run);
    platform::isolate(&mut || {
        CURRENT.set(Some(run.clone()));
        let _logs = logs::collect(run.is_observed);
        work();
        run.end();
        executor::end_all();
    });
}
