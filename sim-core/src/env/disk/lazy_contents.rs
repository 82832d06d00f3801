//! File contents with lazy appends, which are materialized on the first read. A log that is never read back is never
//! serialized. Readers cannot distinguish lazy bytes from ordinary ones.

use std::any::Any;
use std::cell::OnceCell;
use std::fmt::Debug;
use std::ptr;
use std::sync::Arc;

use crate::collections::vec_growth;

/// A source of bytes that were appended to a file lazily.
pub trait LazyBytes: Debug {
    /// Appends all pending bytes to `file`, leaving none pending.
    fn pay(&self, file: &mut Vec<u8>);
}

/// A source that a file owns. Its writer gets it back by its type.
trait OwnedSource: LazyBytes + Any + Send {}

impl<S: LazyBytes + Any + Send> OwnedSource for S {}

/// A source that a file shares with its writer.
#[derive(Debug)]
pub(super) struct SharedSource(Arc<dyn LazyBytes + Send + Sync>);

impl SharedSource {
    pub(super) fn new<O: LazyBytes + Send + Sync + 'static>(source: &Arc<O>) -> SharedSource {
        SharedSource(source.clone())
    }

    pub(super) fn is<O>(&self, source: &Arc<O>) -> bool {
        ptr::addr_eq(Arc::as_ptr(&self.0), Arc::as_ptr(source))
    }
}

impl LazyBytes for SharedSource {
    fn pay(&self, file: &mut Vec<u8>) {
        self.0.pay(file);
    }
}

/// A file's contents, possibly ending in lazy bytes that have not been generated yet.
#[derive(Debug, Default)]
pub(super) struct LazyContents {
    /// Total length, including lazy bytes.
    len: usize,
    /// The materialized prefix. `source` generates the rest.
    materialized: Vec<u8>,
    /// The full contents, if a read through a shared reference has generated the lazy bytes. `source` is then empty,
    /// and the next mutation moves these bytes into `materialized`.
    cache: OnceCell<Vec<u8>>,
    source: Option<Box<dyn OwnedSource>>,
}

impl Clone for LazyContents {
    fn clone(&self) -> LazyContents {
        LazyContents::from_bytes(self.bytes().to_vec())
    }
}

impl LazyContents {
    /// Wraps bytes that are already materialized.
    pub(super) fn from_bytes(made: Vec<u8>) -> LazyContents {
        LazyContents { len: made.len(), materialized: made, cache: OnceCell::new(), source: None }
    }

    /// Returns the length, including lazy bytes.
    #[inline]
    pub(super) fn len(&self) -> usize {
        self.len
    }

    /// Returns the full contents, materializing them into a cache if needed.
    #[inline]
    pub(super) fn bytes(&self) -> &[u8] {
        if self.materialized.len() == self.len { &self.materialized } else { self.cached_bytes() }
    }

    #[cold]
    fn cached_bytes(&self) -> &[u8] {
        self.cache.get_or_init(|| {
            let mut whole = Vec::with_capacity(self.len);
            whole.extend_from_slice(&self.materialized);
            self.generate_into(&mut whole);
            whole
        })
    }

    fn generate_into(&self, file: &mut Vec<u8>) {
        if let Some(owed) = &self.source {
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
        if self.materialized.len() != self.len {
            self.materialize();
        }
        &self.materialized
    }

    /// Materializes the contents and lets `change` edit them.
    #[inline]
    pub(super) fn change<T>(&mut self, change: impl FnOnce(&mut Vec<u8>) -> T) -> T {
        self.made();
        let result = change(&mut self.materialized);
        self.len = self.materialized.len();
        result
    }

    #[cold]
    fn materialize(&mut self) {
        if let Some(whole) = self.cache.take() {
            self.materialized = whole;
            return;
        }
        let mut made = std::mem::take(&mut self.materialized);
        made.reserve(self.len - made.len());
        self.generate_into(&mut made);
        self.materialized = made;
    }

    /// Appends bytes, after materializing any lazy ones.
    #[inline]
    pub(super) fn append(&mut self, bytes: &[u8]) {
        self.change(|made| {
            vec_growth::reserve(made, bytes.len());
            made.extend_from_slice(bytes);
        });
    }

    /// Appends `len` lazy bytes, and lets `add` put them into the source. The current source stays if it `fits`.
    #[inline(always)]
    pub(super) fn append_lazy<S: LazyBytes + Send + 'static>(
        &mut self,
        len: usize,
        (fits, new): (impl FnOnce(&S) -> bool, impl FnOnce() -> S),
        add: impl FnOnce(&mut S),
    ) {
        let current = self.source.as_deref_mut().and_then(|source| (source as &mut dyn Any).downcast_mut());
        let source = match current {
            Some(source) if fits(source) && self.cache.get().is_none() => source,
            _ => self.set_source(new()),
        };
        add(source);
        self.len += len;
    }

    /// Generates the current source's pending bytes, then makes `source` the source of lazy bytes.
    #[cold]
    fn set_source<S: LazyBytes + Send + 'static>(&mut self, source: S) -> &mut S {
        self.made();
        let source: &mut dyn Any = &mut **self.source.insert(Box::new(source));
        source.downcast_mut().expect("the source has its own type")
    }

    /// Truncates to `len` bytes. Shorter contents are unchanged.
    pub(super) fn truncate(&mut self, len: usize) {
        if len == 0 {
            // Drop the lazy bytes without generating them.
            *self = LazyContents::default();
        } else if len < self.len {
            self.change(|made| made.truncate(len));
        }
    }
}
