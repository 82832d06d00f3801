//! An open file, and the ways to open one.

use std::fmt;
use std::future::poll_fn;
use std::io::{self, ErrorKind, SeekFrom};
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Poll, ready};

use disk::Handle;
use sim_core::nodes::tasks::TaskEvent::{Reads, Writes};
use tokio::io::{AsyncRead, AsyncSeek, AsyncWrite, ReadBuf};

use super::Metadata;
use super::calls::{Access, call, call_at, flush, poll_yield, with_store};
use super::inode::Inode;
use super::names::shown;
use super::pending::{Due, Write, Writer};
use super::store::Store;
use crate::runtime::process::Process;
use crate::shared::cooperate;

/// An open file or folder. As in tokio, a write may still be under way until `flush` or the next call on this value.
pub struct File {
    open: Arc<Open>,
    writer: Writer,
    /// Whether the task must yield before its next read, write or seek.
    owes_yield: bool,
}

/// The part that clones share.
struct Open {
    process: Arc<Process>,
    inode: Inode,
    name: String,
    handle: Handle,
    options: OpenOptions,
    position: Arc<AtomicU64>,
}

/// The ways to open a file, as in [`std::fs::OpenOptions`].
#[derive(Clone, Copy, Debug, Default)]
pub struct OpenOptions {
    read: bool,
    write: bool,
    append: bool,
    truncate: bool,
    create: bool,
    create_new: bool,
}

macro_rules! setters {
    ($($name:ident)+) => {$(
        #[doc = concat!("See [`std::fs::OpenOptions::", stringify!($name), "`].")]
        pub fn $name(&mut self, $name: bool) -> &mut OpenOptions {
            self.$name = $name;
            self
        }
    )+};
}

impl OpenOptions {
    /// Returns options that permit nothing.
    #[must_use]
    pub fn new() -> OpenOptions {
        OpenOptions::default()
    }

    setters!(read write append truncate create create_new);

    /// Has no effect, because files have no permissions.
    pub fn mode(&mut self, _: u32) -> &mut OpenOptions {
        self
    }

    /// Opens a file. A folder opens only for reading, which allows a sync.
    pub async fn open(&self, path: impl AsRef<Path>) -> io::Result<File> {
        let (writes, creates) = (self.write || self.append, self.create || self.create_new);
        if !writes && (!self.read || creates || self.truncate)
            || self.append && self.truncate && !self.create_new
        {
            return Err(io::Error::new(ErrorKind::InvalidInput, format!("these options conflict: {self:?}")));
        }
        call_at(path, self.truncate.then_some(Writes as Access), |store, path| self.open_at(store, path))
            .await
    }

    pub(super) fn open_at(&self, store: &mut Store, path: &Path) -> io::Result<File> {
        let process = Process::current();
        store.valued.extend((self.read && process.run.is_observed).then(|| shown(path)));
        if self.create_new || self.create && store.names.get(path).is_err() {
            store.change(|names| names.create(path, false))?;
        }
        let inode =
            if self.write || self.append { store.names.file(path) } else { store.names.get(path) }?.clone();
        if self.truncate {
            store.resize(&inode, 0)?;
        }
        let handle = store.new_handle();
        let open =
            Open { process, inode, name: shown(path), handle, options: *self, position: Arc::default() };
        Ok(File { open: Arc::new(open), writer: Writer(handle), owes_yield: false })
    }
}

impl File {
    /// Opens a file for reading, or a folder for a sync.
    pub async fn open(path: impl AsRef<Path>) -> io::Result<File> {
        OpenOptions::new().read(true).open(path).await
    }

    /// Creates a file for writing, or empties it.
    pub async fn create(path: impl AsRef<Path>) -> io::Result<File> {
        OpenOptions::new().write(true).create(true).truncate(true).open(path).await
    }

    /// Creates a file for reading and writing, unless it exists.
    pub async fn create_new(path: impl AsRef<Path>) -> io::Result<File> {
        OpenOptions::new().read(true).write(true).create_new(true).open(path).await
    }

    /// Returns [`OpenOptions::new`].
    #[must_use]
    pub fn options() -> OpenOptions {
        OpenOptions::new()
    }

    /// Waits until the earlier changes to this file or folder are durable, as `fsync` does.
    ///
    /// # Errors
    /// Under the fault `SyncFails`.
    pub async fn sync_all(&self) -> io::Result<()> {
        self.sync(false).await
    }

    /// Like [`File::sync_all`], as `fdatasync` does.
    pub async fn sync_data(&self) -> io::Result<()> {
        self.sync(true).await
    }

    /// Cuts the file short, or extends it with zeros.
    pub async fn set_len(&self, length: u64) -> io::Result<()> {
        let Open { process, inode, .. } = &*self.open;
        self.call(|| {
            self.check_writable(ErrorKind::InvalidInput)
                .and_then(|()| with_store(process, |store| store.resize(inode, length)))
        })
        .await
    }

    /// Returns the file's length, type and times.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        self.call(|| Ok(Metadata::of(&self.open.inode))).await
    }

    /// Returns another handle, which shares the position.
    pub async fn try_clone(&self) -> io::Result<File> {
        let writer = Writer(self.call(|| with_store(&self.open.process, Store::new_handle)).await);
        Ok(File { open: self.open.clone(), writer, owes_yield: false })
    }

    fn finish_write(&self) {
        flush(&self.open.process, |write| write.writer == self.writer);
    }

    async fn call<T>(&self, work: impl FnOnce() -> T) -> T {
        self.finish_write();
        call(work).await
    }

    fn begin_write(&self, bytes: &[u8]) -> io::Result<()> {
        let Open { process, inode, handle, options, position, .. } = &*self.open;
        // A destructor must not reach the files of the node's next life.
        if process.is_dead() {
            return Err(ErrorKind::BrokenPipe.into());
        }
        self.check_writable(ErrorKind::PermissionDenied)?;
        let write = Write {
            writer: self.writer,
            file: inode.clone(),
            handle: *handle,
            position: position.clone(),
            appends: options.append,
            bytes: bytes.into(),
            due: Due::Undecided,
        };
        with_store(process, |store| store.submit(write))
    }

    fn read_now(&self, buffer: &mut ReadBuf<'_>) -> io::Result<()> {
        let Open { process, inode, name, options, position, .. } = &*self.open;
        if !options.read {
            return Err(io::Error::new(ErrorKind::PermissionDenied, "the file is not open for reading"));
        } else if inode.is_folder {
            return Err(ErrorKind::IsADirectory.into());
        }
        process.trace(|| Reads(name.clone()));
        let contents = inode.contents.lock();
        let rest = contents.bytes.get(position.load(Relaxed) as usize..).unwrap_or_default();
        let length = rest.len().min(buffer.remaining());
        buffer.put_slice(&rest[..length]);
        position.fetch_add(length as u64, Relaxed);
        Ok(())
    }

    fn check_writable(&self, refusal: ErrorKind) -> io::Result<()> {
        let Open { process, name, options, .. } = &*self.open;
        // An append overwrites no other task's update, so stories omit it.
        if options.append {
            return Ok(());
        }
        let permitted = options.write.then(|| process.trace(|| Writes(name.clone())));
        permitted.ok_or_else(|| io::Error::new(refusal, "the file is not open for writing"))
    }

    async fn sync(&self, is_data_only: bool) -> io::Result<()> {
        let Open { process, inode, name, handle, .. } = &*self.open;
        // Many programs rely on this, although tokio does not promise it.
        if !process.run.settings.strict {
            flush(process, |write| write.file.id == inode.id && !matches!(write.due, Due::AtFlush));
        }
        let begun = self.call(|| {
            with_store(process, |store| {
                store.valued.extend(process.run.is_observed.then(|| name.clone()));
                store.sync(inode, *handle, is_data_only)
            })
        });
        let Some(ticket) = begun.await? else { return Ok(()) };
        poll_fn(|context| with_store(process, |store| store.poll_sync(ticket, context))).await
    }

    fn poll_call<T>(&mut self, context: &mut Context<'_>, work: impl FnOnce(&File) -> T) -> Poll<T> {
        self.finish_write();
        cooperate(context, |context| {
            ready!(poll_yield(&mut self.owes_yield, context));
            self.owes_yield = true;
            Poll::Ready(work(self))
        })
    }
}

impl AsyncRead for File {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.poll_call(context, |file| file.read_now(buffer))
    }
}

impl AsyncWrite for File {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_call(context, |file| file.begin_write(bytes).map(|()| bytes.len()))
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.finish_write();
        poll_yield(&mut self.owes_yield, context).map(Ok)
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_flush(context)
    }
}

impl AsyncSeek for File {
    fn start_seek(mut self: Pin<&mut Self>, to: SeekFrom) -> io::Result<()> {
        self.finish_write();
        let Open { inode, position, .. } = &*self.open;
        let new = match to {
            SeekFrom::Start(offset) => Some(offset),
            SeekFrom::End(offset) => inode.len().checked_add_signed(offset),
            SeekFrom::Current(offset) => position.load(Relaxed).checked_add_signed(offset),
        };
        position.store(new.ok_or(ErrorKind::InvalidInput)?, Relaxed);
        self.owes_yield = true;
        Ok(())
    }

    fn poll_complete(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<u64>> {
        poll_yield(&mut self.owes_yield, context).map(|()| Ok(self.open.position.load(Relaxed)))
    }
}

impl fmt::Debug for File {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("File").field("position", &self.open.position).finish_non_exhaustive()
    }
}
