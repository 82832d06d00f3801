//! Connects gdb through a socket that only this user can reach.

use std::fs::{self, Permissions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::sync::Arc;
use std::time::Duration;

use scenarios::format::escape::file_argument;
use supervisor::Stopped;
use tempfile::TempDir;

const SOCKET: &str = "squall-gdb.sock";

/// The files are local. The process refuses changes anyway, but gdb's own refusals say why.
const SETTINGS: [&str; 5] = [
    "set sysroot /",
    "set may-write-memory off",
    "set may-write-registers off",
    "set may-call-functions off",
    "set can-use-hw-watchpoints 0",
];

struct Socket {
    listener: UnixListener,
    path: PathBuf,
    _folder: TempDir,
}

impl Socket {
    fn new() -> Result<Socket, String> {
        let bind = || -> io::Result<Socket> {
            let folder = tempfile::Builder::new()
                .prefix("squall-")
                .permissions(Permissions::from_mode(0o700))
                .tempdir()?;
            let path = folder.path().join(SOCKET);
            Ok(Socket { listener: UnixListener::bind(&path)?, path, _folder: folder })
        };
        bind().map_err(|error| format!("no socket for gdb in {}: {error}", std::env::temp_dir().display()))
    }
}

/// Starts gdb in this terminal, and waits until it connects.
pub(super) fn start(
    program: &str,
    args: &[String],
    stopped: &Stopped,
) -> Result<(UnixStream, Child), String> {
    let socket = Socket::new()?;
    let failed = |error: io::Error| format!("{program}: {error}");
    let mut search_path = std::ffi::OsString::from("set solib-search-path ");
    search_path.push(std::env::join_paths(&stopped.library_folders).unwrap_or_default());
    let mut command = Command::new(program);
    command
        .arg("-quiet")
        .args(SETTINGS.iter().flat_map(|setting| ["-iex", setting]))
        .arg("-iex")
        .arg(search_path);
    command.arg(&stopped.executable).arg("-ex").arg(format!("target remote {}", socket.path.display()));
    let mut gdb = command
        .args(args)
        .spawn()
        .map_err(|error| format!("{}; install gdb, or name it with --gdb", failed(error)))?;
    // Ctrl-C now belongs to gdb.
    signal_hook::flag::register(signal_hook::consts::SIGINT, Arc::default()).map_err(failed)?;
    socket.listener.set_nonblocking(true).map_err(failed)?;
    loop {
        match socket.listener.accept() {
            Ok((connection, _)) => return Ok((connection, gdb)),
            Err(error) if error.kind() != ErrorKind::WouldBlock => return Err(failed(error)),
            Err(_) if gdb.try_wait().map_err(failed)?.is_some() => {
                return Err(format!("{program} has ended before it connected"));
            }
            Err(_) => std::thread::sleep(Duration::from_millis(10)),
        }
    }
}

/// Makes `link` lead to the socket until a gdb connects.
pub(super) fn await_at(link: &Path, stopped: &Stopped) -> Result<UnixStream, String> {
    let socket = Socket::new()?;
    let failed = |error: io::Error| format!("--listen {}: {error}", link.display());
    // An interrupted command leaves its link behind.
    if fs::read_link(link).is_ok_and(|target| target.ends_with(SOCKET)) {
        fs::remove_file(link).map_err(failed)?;
    }
    symlink(&socket.path, link).map_err(failed)?;
    say!(
        "squall: waiting for: gdb {} -ex {}",
        file_argument(&stopped.executable.to_string_lossy()),
        file_argument(&format!("target remote {}", link.display()))
    );
    let (connection, _) = socket.listener.accept().map_err(failed)?;
    fs::remove_file(link).map_err(failed)?;
    Ok(connection)
}
