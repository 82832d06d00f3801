//! The other types that this crate's signatures name. Most programs need none of them.

pub use crate::interface::spans::SpanKind;
pub use crate::interface::surviving_writes::{Acknowledged, WriteId};
pub use crate::interface::{Contents, DiskView, Loop};
pub use crate::kit::wal::Lsn;
pub use crate::kit::wal::codec::{Reader, Sink, Writer};
pub use crate::kit::wal::lazy_record::{NoRecord, Record};
