//! File contents with lazy appends, which are materialized on the first read. A log that is never read back is never
//! serialized. Readers cannot distinguish lazy bytes from ordinary ones.

use std::cell::OnceCell;
use std::fmt::Debug;
use std::ptr;
use std::sync::Arc;

use crate::room;

/// A source of bytes that were appended to a file lazily.
pub trait Owed: Debug {
    /// Appends all pending bytes to `file`, leaving none pending.
    fn pay(&self, file: &mut Vec<u8>);
}

/// A file's contents, possibly ending in lazy bytes that have not been generated yet.
#[derive(Debug, Default)]
pub(super) struct Seen {
    /// Total length, including lazy bytes.
    len: usize,
    /// The materialized prefix. `owed` generates the rest.
    made: Vec<u8>,
    /// The full contents, if they were materialized through a shared reference. `owed` is then drained, and the next
    /// mutation moves these bytes into `made`.
    whole: OnceCell<Vec<u8>>,
    owed: Option<Arc<dyn Owed + Send + Sync>>,
}

impl Clone for Seen {
    fn clone(&self) -> Seen {
        Seen::of(self.bytes().to_vec())
    }
}

impl Seen {
    /// Wraps bytes that are already materialized.
    pub(super) fn of(made: Vec<u8>) -> Seen {
        Seen { len: made.len(), made, whole: OnceCell::new(), owed: None }
    }

    /// Returns the length, including lazy bytes.
    #[inline]
    pub(super) fn len(&self) -> usize {
        self.len
    }

    /// Returns the full contents, materializing them into a cache if needed.
    #[inline]
    pub(super) fn bytes(&self) -> &[u8] {
        if self.made.len() == self.len { &self.made } else { self.look() }
    }

    #[cold]
    fn look(&self) -> &[u8] {
        self.whole.get_or_init(|| {
            let mut whole = Vec::with_capacity(self.len);
            whole.extend_from_slice(&self.made);
            self.pay(&mut whole);
            whole
        })
    }

    fn pay(&self, file: &mut Vec<u8>) {
        if let Some(owed) = &self.owed {
            owed.pay(file);
        }
        let (len, owed) = (file.len(), self.len);
        assert!(
            len == owed,
            "expected {owed} bytes after lazy appends, found {len}; use one `LazyBytes` per file until it is truncated"
        );
    }

    /// Materializes the contents in place and returns them. Avoids the copy that `bytes` makes.
    #[inline]
    pub(super) fn made(&mut self) -> &[u8] {
        if self.made.len() != self.len {
            self.make();
        }
        &self.made
    }

    /// Materializes the contents and lets `change` edit them.
    #[inline]
    pub(super) fn change<T>(&mut self, change: impl FnOnce(&mut Vec<u8>) -> T) -> T {
        self.made();
        let answer = change(&mut self.made);
        self.len = self.made.len();
        answer
    }

    #[cold]
    fn make(&mut self) {
        if let Some(whole) = self.whole.take() {
            self.made = whole;
            return;
        }
        let mut made = std::mem::take(&mut self.made);
        made.reserve(self.len - made.len());
        self.pay(&mut made);
        self.made = made;
    }

    /// Appends bytes, after materializing any lazy ones.
    #[inline]
    pub(super) fn append(&mut self, bytes: &[u8]) {
        self.change(|made| {
            room::make(made, bytes.len());
            made.extend_from_slice(bytes);
        });
    }

    /// Appends `len` lazy bytes that `owed` will generate.
    #[inline(always)]
    pub(super) fn owe<O: Owed + Send + Sync + 'static>(&mut self, owed: &Arc<O>, len: usize) {
        let same = self.owed.as_ref().is_some_and(|own| ptr::addr_eq(Arc::as_ptr(own), Arc::as_ptr(owed)));
        if !same || self.whole.get().is_some() {
            self.owe_first(owed.clone());
        }
        self.len += len;
    }

    /// Materializes the pending bytes, then makes `owed` the source of lazy bytes.
    #[cold]
    fn owe_first(&mut self, owed: Arc<dyn Owed + Send + Sync>) {
        self.made();
        self.owed = Some(owed);
    }

    /// Truncates to `len` bytes. Shorter contents are unchanged.
    pub(super) fn truncate(&mut self, len: usize) {
        if len == 0 {
            // Drop the lazy bytes without generating them.
            *self = Seen::default();
        } else if len < self.len {
            self.change(|made| made.truncate(len));
        }
    }
}
