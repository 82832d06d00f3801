//! The ways of looking into a program in virtual time. None of them changes its run.

use std::io::{self, Write};
use std::path::PathBuf;

/// A connection to gdb.
#[cfg(unix)]
pub type Connection = std::os::unix::net::UnixStream;
/// No program can be stopped here.
#[cfg(not(unix))]
pub type Connection = std::convert::Infallible;

/// Looks at a process. If it returns a connection, gdb takes over.
pub type Visitor = Box<dyn FnOnce(&Stopped) -> Option<Connection> + Send + Sync>;
/// Writes a core file.
pub type CoreWriter<'a> = &'a dyn Fn(&mut dyn Write) -> io::Result<()>;
/// Looks at a process that a signal is about to kill.
pub type CrashVisitor = Box<dyn FnMut(&Stopped, CoreWriter<'_>) + Send + Sync>;

/// A request to look into a program.
pub enum Inspection {
    /// Stops the image with this number when it next runs.
    Stop(u32, Visitor),
    /// Stops the process that ran last, at once.
    StopNow(Visitor),
    /// Stops each process that crashes.
    Crashes(CrashVisitor),
}

/// A process whose threads all stand still.
#[derive(Clone, Debug)]
pub struct Stopped {
    /// Its real id.
    pub pid: i32,
    /// The real path of its binary.
    pub executable: PathBuf,
    /// The real folders of its libraries. The process may know them by other paths.
    pub library_folders: Vec<PathBuf>,
}
