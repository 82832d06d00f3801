//! The bytes of a `struct stat`, whose layout depends on the architecture.

use std::mem::offset_of;
use std::ops::Range;

use nix::libc::{self, stat};

pub(super) type Field = Range<usize>;

pub(super) const BYTES: usize = size_of::<stat>();
pub(super) const DEVICE: Field = field::<libc::dev_t>(offset_of!(stat, st_dev));
pub(super) const INODE: Field = field::<libc::ino_t>(offset_of!(stat, st_ino));
pub(super) const LINKS: Field = field::<libc::nlink_t>(offset_of!(stat, st_nlink));
pub(super) const MODE: Field = field::<libc::mode_t>(offset_of!(stat, st_mode));
pub(super) const USER: Field = field::<libc::uid_t>(offset_of!(stat, st_uid));
pub(super) const GROUP: Field = field::<libc::gid_t>(offset_of!(stat, st_gid));
/// The device that a special file stands for.
pub(super) const SPECIAL: Field = field::<libc::dev_t>(offset_of!(stat, st_rdev));
pub(super) const SIZE: Field = field::<libc::off_t>(offset_of!(stat, st_size));
pub(super) const BLOCK_SIZE: Field = field::<libc::blksize_t>(offset_of!(stat, st_blksize));
pub(super) const BLOCKS: Field = field::<libc::blkcnt_t>(offset_of!(stat, st_blocks));
pub(super) const ACCESSED: Field = field::<libc::timespec>(offset_of!(stat, st_atime));
pub(super) const MODIFIED: Field = field::<libc::timespec>(offset_of!(stat, st_mtime));
pub(super) const CHANGED: Field = field::<libc::timespec>(offset_of!(stat, st_ctime));

pub(super) struct Stat(pub(super) Vec<u8>);

impl Stat {
    pub(super) fn get(&self, field: Field) -> u64 {
        self.0[field].iter().rev().fold(0, |value, byte| value << 8 | u64::from(*byte))
    }

    pub(super) fn set(&mut self, field: Field, value: u64) {
        let bytes = &value.to_le_bytes()[..field.len()];
        self.0[field].copy_from_slice(bytes);
    }

    pub(super) fn set_time(&mut self, field: Field, time: [u64; 2]) {
        self.0[field].copy_from_slice(time.map(u64::to_le_bytes).as_flattened());
    }
}

const fn field<T>(offset: usize) -> Field {
    offset..offset + size_of::<T>()
}
