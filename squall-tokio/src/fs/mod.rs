//! Files on the node's simulated disk, in place of `tokio::fs`.
//!
//! Only a sync takes time. It makes all earlier changes on the node durable, including those of names. A power loss
//! takes back the others, or with `Crash(Torn)` some of their sectors. Folders are only parts of names.

pub(crate) mod store;

use std::fmt;
use std::io::{self, ErrorKind, SeekFrom};
use std::path::{Component, Path, PathBuf};
use std::pin::Pin;
use std::task::{Context, Poll};

use sim_core::FileId;
use tokio::io::{AsyncRead, AsyncSeek, AsyncWrite, ReadBuf};

use crate::kernel::{Kernel, Shared};

/// An open file.
pub struct File {
    kernel: Shared<Kernel>,
    id: FileId,
    position: usize,
    options: OpenOptions,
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

    /// Opens a file.
    ///
    /// # Errors
    /// If it does not exist, or with `create_new` if it does.
    pub async fn open(&self, path: impl AsRef<Path>) -> io::Result<File> {
        let (kernel, path) = (Shared::<Kernel>::current(), normal(path));
        let id = {
            let store = &mut kernel.lock().store;
            let id = match store.names.get(&path) {
                Some(_) if self.create_new => return Err(ErrorKind::AlreadyExists.into()),
                Some(id) => *id,
                None if self.create || self.create_new => store.create(&path),
                None => return Err(ErrorKind::NotFound.into()),
            };
            if self.truncate {
                store.resize(id, 0);
            }
            id
        };
        Ok(File { kernel, id, position: 0, options: *self })
    }
}

impl File {
    /// Opens a file for reading.
    ///
    /// # Errors
    /// If it does not exist.
    pub async fn open(path: impl AsRef<Path>) -> io::Result<File> {
        OpenOptions::new().read(true).open(path).await
    }

    /// Creates a file for writing, or empties it.
    ///
    /// # Errors
    /// Never; the result matches tokio's.
    pub async fn create(path: impl AsRef<Path>) -> io::Result<File> {
        OpenOptions::new().write(true).create(true).truncate(true).open(path).await
    }

    /// Returns [`OpenOptions::new`].
    #[must_use]
    pub fn options() -> OpenOptions {
        OpenOptions::new()
    }

    /// Waits until all earlier changes are durable.
    ///
    /// # Errors
    /// Under the fault `SyncFails`.
    pub async fn sync_all(&self) -> io::Result<()> {
        let is_durable = self.kernel.lock().store.sync();
        if is_durable.await == Ok(true) {
            Ok(())
        } else {
            Err(io::Error::other("the disk has failed a sync"))
        }
    }

    /// Does the same as [`File::sync_all`].
    ///
    /// # Errors
    /// Under the fault `SyncFails`.
    pub async fn sync_data(&self) -> io::Result<()> {
        self.sync_all().await
    }

    /// Cuts the file short, or extends it with zeros.
    ///
    /// # Errors
    /// If it is not open for writing.
    pub async fn set_len(&self, length: u64) -> io::Result<()> {
        self.permit_writing()?;
        self.kernel.lock().store.resize(self.id, length as usize);
        Ok(())
    }

    fn len(&self) -> usize {
        self.kernel.lock().store.bytes(self.id).len()
    }

    fn permit_writing(&self) -> io::Result<()> {
        permit(self.options.write || self.options.append, "writing")
    }
}

impl AsyncRead for File {
    fn poll_read(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        permit(self.options.read, "reading")?;
        let length = self.len().saturating_sub(self.position).min(buffer.remaining());
        buffer.put_slice(
            self.kernel
                .lock()
                .store
                .bytes(self.id)
                .get(self.position..self.position + length)
                .unwrap_or_default(),
        );
        self.position += length;
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for File {
    fn poll_write(mut self: Pin<&mut Self>, _: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.permit_writing()?;
        let offset = if self.options.append { self.len() } else { self.position };
        self.kernel.lock().store.write(self.id, offset, bytes);
        self.position = offset + bytes.len();
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

impl AsyncSeek for File {
    fn start_seek(mut self: Pin<&mut Self>, to: SeekFrom) -> io::Result<()> {
        let position = match to {
            SeekFrom::Start(offset) => Some(offset as usize),
            SeekFrom::End(offset) => self.len().checked_add_signed(offset as isize),
            SeekFrom::Current(offset) => self.position.checked_add_signed(offset as isize),
        };
        self.position = position.ok_or(ErrorKind::InvalidInput)?;
        Ok(())
    }

    fn poll_complete(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<u64>> {
        Poll::Ready(Ok(self.position as u64))
    }
}

impl fmt::Debug for File {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("File").field("position", &self.position).finish_non_exhaustive()
    }
}

/// Returns the contents of a file.
///
/// # Errors
/// If it does not exist.
pub async fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    let file = File::open(path).await?;
    Ok(file.kernel.lock().store.bytes(file.id).to_vec())
}

/// Returns the contents of a file as text.
///
/// # Errors
/// If it does not exist, or is not UTF-8.
pub async fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    String::from_utf8(read(path).await?).map_err(|error| io::Error::new(ErrorKind::InvalidData, error))
}

/// Replaces the contents of a file, without a sync.
///
/// # Errors
/// Never; the result matches tokio's.
pub async fn write(path: impl AsRef<Path>, contents: impl AsRef<[u8]>) -> io::Result<()> {
    let file = File::create(path).await?;
    file.kernel.lock().store.write(file.id, 0, contents.as_ref());
    Ok(())
}

/// Renames a file atomically. It replaces any file with the new name.
///
/// # Errors
/// If it does not exist.
pub async fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    let file = File::open(from).await?;
    file.kernel.lock().store.name(Some(file.id), &normal(to));
    Ok(())
}

/// Deletes a file.
///
/// # Errors
/// If it does not exist.
pub async fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    let path = normal(path);
    File::open(&path).await?.kernel.lock().store.name(None, &path);
    Ok(())
}

/// Returns whether a file exists.
///
/// # Errors
/// Never; the result matches tokio's.
pub async fn try_exists(path: impl AsRef<Path>) -> io::Result<bool> {
    Ok(File::open(path).await.is_ok())
}

/// Does nothing, because a file needs no folder.
///
/// # Errors
/// Never; the result matches tokio's.
pub async fn create_dir_all(_: impl AsRef<Path>) -> io::Result<()> {
    Ok(())
}

/// Returns the paths of all files below a folder, in order.
pub async fn list(folder: impl AsRef<Path>) -> Vec<PathBuf> {
    let folder = normal(folder);
    Shared::<Kernel>::current()
        .lock()
        .store
        .names
        .keys()
        .filter(|path| path.starts_with(&folder))
        .cloned()
        .collect()
}

fn normal(path: impl AsRef<Path>) -> PathBuf {
    path.as_ref().components().filter(|part| *part != Component::CurDir).collect()
}

fn permit(is_open: bool, purpose: &str) -> io::Result<()> {
    let refusal =
        || io::Error::new(ErrorKind::PermissionDenied, format!("the file is not open for {purpose}"));
    if is_open { Ok(()) } else { Err(refusal()) }
}
