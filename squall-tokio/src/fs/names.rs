//! The names of a node's files, with the errors of `path_resolution(7)`, `rename(2)` and `rmdir(2)`.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::ops::Bound;
use std::path::{Component, Path, PathBuf};

use disk::{NameChange, NameKind};

use super::inode::Inode;

/// The paths begin at the root, which is the empty path and the working folder.
pub(super) struct Names {
    all: BTreeMap<PathBuf, Inode>,
    last_id: u64,
}

/// The means to take back a change of `path`.
pub(super) struct Undo {
    path: PathBuf,
    /// The old name of its file.
    from: Option<PathBuf>,
    /// The file that had the name.
    before: Option<Inode>,
}

pub(super) type Change = NameChange<Undo>;

impl Names {
    pub(super) fn new() -> Names {
        let all = [("", 0), ("tmp", 1)].map(|(path, id)| (path.into(), Inode::new(id, true)));
        Names { all: all.into(), last_id: 1 }
    }

    /// Returns the normal form of a path whose folders exist.
    pub(super) fn resolve(&self, path: &Path) -> io::Result<PathBuf> {
        path.components().next().ok_or(ErrorKind::NotFound)?;
        path.components().try_fold(PathBuf::new(), |mut normal, part| {
            self.folder(&normal)?;
            match part {
                Component::Normal(name) => normal.push(name),
                Component::ParentDir => _ = normal.pop(),
                Component::Prefix(_) | Component::RootDir | Component::CurDir => {}
            }
            Ok(normal)
        })
    }

    pub(super) fn get(&self, path: &Path) -> io::Result<&Inode> {
        Ok(self.all.get(path).ok_or(ErrorKind::NotFound)?)
    }

    pub(super) fn folder(&self, path: &Path) -> io::Result<&Inode> {
        Ok(Some(self.get(path)?).filter(|inode| inode.is_folder).ok_or(ErrorKind::NotADirectory)?)
    }

    pub(super) fn file(&self, path: &Path) -> io::Result<&Inode> {
        Ok(Some(self.get(path)?).filter(|inode| !inode.is_folder).ok_or(ErrorKind::IsADirectory)?)
    }

    /// Returns `path` and all names below it, in order.
    pub(super) fn tree(&self, path: &Path) -> impl Iterator<Item = (&PathBuf, &Inode)> {
        let from = self.all.range::<Path, _>((Bound::Included(path), Bound::Unbounded));
        from.take_while(move |(name, _)| name.starts_with(path))
    }

    pub(super) fn create(&mut self, path: &Path, is_folder: bool) -> io::Result<Change> {
        self.last_id += 1;
        self.add(NameKind::Create, path, Inode::new(self.last_id, is_folder))
    }

    pub(super) fn link(&mut self, from: &Path, to: &Path) -> io::Result<Change> {
        let file =
            Some(self.get(from)?).filter(|inode| !inode.is_folder).ok_or(ErrorKind::PermissionDenied)?;
        self.add(NameKind::Link, to, file.clone())
    }

    pub(super) fn delete(&mut self, path: &Path, is_folder: bool) -> io::Result<Change> {
        let inode = self.removable(path, is_folder)?;
        self.all.remove(path);
        self.change(
            NameKind::Delete,
            &inode,
            Undo { path: path.into(), from: None, before: Some(inode.clone()) },
        )
    }

    /// Returns `None` if both are names of one file.
    pub(super) fn rename(&mut self, from: &Path, to: &Path) -> io::Result<Option<Change>> {
        let inode = self.get(from)?.clone();
        let before = match self.all.get(to) {
            Some(other) if other.id == inode.id => return Ok(None),
            _ if to.starts_with(from) => return Err(ErrorKind::InvalidInput.into()),
            _ if from.starts_with(to) => return Err(ErrorKind::DirectoryNotEmpty.into()),
            Some(_) => Some(self.removable(to, inode.is_folder)?),
            None => None,
        };
        self.move_tree(from, Some(to));
        let kind = NameKind::Rename { from: from.into(), replaced: before.as_ref().map(|other| other.id) };
        self.change(kind, &inode, Undo { path: to.into(), from: Some(from.into()), before }).map(Some)
    }

    pub(super) fn undo(&mut self, Undo { path, from, before }: Undo) {
        self.move_tree(&path, from.as_deref());
        self.all.extend(before.map(|inode| (path, inode)));
    }

    fn add(&mut self, kind: NameKind, path: &Path, inode: Inode) -> io::Result<Change> {
        if self.all.contains_key(path) {
            return Err(ErrorKind::AlreadyExists.into());
        }
        self.all.insert(path.into(), inode.clone());
        self.change(kind, &inode, Undo { path: path.into(), from: None, before: None })
    }

    fn removable(&self, path: &Path, is_folder: bool) -> io::Result<Inode> {
        let inode = if is_folder { self.folder(path) } else { self.file(path) }?;
        path.parent().ok_or(ErrorKind::ResourceBusy)?;
        if self.tree(path).nth(1).is_some() {
            Err(ErrorKind::DirectoryNotEmpty.into())
        } else {
            Ok(inode.clone())
        }
    }

    /// Without `to`, the names are deleted.
    fn move_tree(&mut self, from: &Path, to: Option<&Path>) {
        for old in Vec::from_iter(self.tree(from).map(|(name, _)| name.clone())) {
            let new = to
                .map(|to| to.components().chain(old.components().skip(from.components().count())).collect());
            let inode = self.all.remove(&old);
            self.all.extend(new.zip(inode));
        }
    }

    fn change(&self, kind: NameKind, inode: &Inode, undo: Undo) -> io::Result<Change> {
        let folder = |path: &Path| {
            self.get(path.parent().unwrap_or(path)).inspect(|folder| folder.touch()).map(|folder| folder.id)
        };
        let folders = [folder(&undo.path)?, folder(undo.from.as_ref().unwrap_or(&undo.path))?];
        Ok(NameChange { kind, path: undo.path.clone(), file: inode.id, folders, undo })
    }
}

/// Names a normal path in a trace, alike on all platforms.
pub(super) fn shown(path: &Path) -> String {
    let parts = Vec::from_iter(path.iter().map(|part| part.to_string_lossy().escape_debug().to_string()));
    if parts.is_empty() { "/".into() } else { parts.join("/") }
}
