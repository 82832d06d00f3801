//! Notices when a node's tasks change or miss a real file, open a real socket, start a real thread or process, or exit.

use std::ffi::{CStr, c_char, c_int, c_long, c_uint, c_void};
use std::sync::{Arc, Weak};

use libc::{pthread_attr_t, pthread_t};

use super::fail;
use crate::runtime::escapes::Kind;
use crate::runtime::process::Process;
use crate::runtime::{ambient, panics, threads};

type Text = *const c_char;
type Data = *const c_void;
type Routine = extern "C-unwind" fn(*mut c_void) -> *mut c_void;
type Action = Option<(Kind, String)>;

/// Defines functions that report their action, if it has one. They return the refusal if the action stops the run.
macro_rules! watch {
    ($refusal:expr; $($name:ident($($argument:ident: $type:ty),*) -> $result:ty = $action:expr;)+) => {$(
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name($($argument: $type),*) -> $result {
            if ambient::is_inside()
                && let Some((kind, action)) = $action
                && Process::current().escape(kind, action)
            {
                return $refusal;
            }
            real!($name($($argument: $type),*) -> $result)
        }
    )+};
}

watch! {
    fail(libc::EPERM);
    open64(path: Text, flags: c_int, mode: c_uint) -> c_int = opens(path, flags);
    openat(folder: c_int, path: Text, flags: c_int, mode: c_uint) -> c_int = opens(path, flags);
    openat64(folder: c_int, path: Text, flags: c_int, mode: c_uint) -> c_int = opens(path, flags);
    write(file: c_int, bytes: Data, length: usize) -> isize = writes(file);
    writev(file: c_int, slices: Data, count: c_int) -> isize = writes(file);
    pwrite(file: c_int, bytes: Data, length: usize, offset: i64) -> isize = writes(file);
    pwrite64(file: c_int, bytes: Data, length: usize, offset: i64) -> isize = writes(file);
    ftruncate64(file: c_int, length: i64) -> c_int = writes(file);
    mkdir(path: Text, mode: c_uint) -> c_int = changes("creates the real folder", path);
    rmdir(path: Text) -> c_int = changes("deletes the real folder", path);
    rename(from: Text, to: Text) -> c_int = changes("renames the real file", from);
    unlink(path: Text) -> c_int = changes("deletes the real file", path);
    unlinkat(folder: c_int, path: Text, flags: c_int) -> c_int = changes("deletes the real file", path);
    linkat(old: c_int, from: Text, new: c_int, to: Text, flags: c_int) -> c_int = changes("creates the real link", to);
    symlink(from: Text, to: Text) -> c_int = changes("creates the real link", to);
    socket(domain: c_int, kind: c_int, protocol: c_int) -> c_int = Some((Kind::Socket, "opens a real socket".into()));
    send(socket: c_int, bytes: Data, length: usize, flags: c_int) -> isize = sends();
    sendto(socket: c_int, bytes: Data, length: usize, flags: c_int, to: Data, size: c_uint) -> isize = sends();
    fork() -> c_int = Some((Kind::Process, "starts a real process".into()));
}

/// The compiler requires the C library's signature for this name. With 64 bits, it is the same function as `open64`.
#[unsafe(no_mangle)]
unsafe extern "C" fn open(path: Text, flags: c_int, mut rest: ...) -> c_int {
    let has_mode = flags & libc::O_CREAT != 0 || flags & libc::O_TMPFILE == libc::O_TMPFILE;
    // SAFETY: These are the caller's arguments, and open(2) requires a mode with those flags.
    unsafe { open64(path, flags, if has_mode { rest.next_arg() } else { 0 }) }
}

watch! {
    libc::EPERM;
    posix_spawnp(id: Data, path: Text, actions: Data, settings: Data, arguments: Data, variables: Data) -> c_int =
        Some((Kind::Process, format!("starts the real process {}", text(path))));
}

watch! {
    libc::EAI_FAIL;
    getaddrinfo(host: Text, service: Text, hints: Data, result: Data) -> c_int =
        Some((Kind::Socket, format!("asks the real resolver for {}", text(host))));
}

watch! {
    std::ptr::null();
    opendir(path: Text) -> Data = misses(path);
}

/// glibc has this function only since 2.28.
#[unsafe(no_mangle)]
unsafe extern "C" fn statx(folder: c_int, path: Text, flags: c_int, mask: c_uint, result: Data) -> c_int {
    if ambient::is_inside()
        && folder == libc::AT_FDCWD
        && let Some((kind, action)) = misses(path)
    {
        Process::current().escape(kind, action);
    }
    // SAFETY: These are the caller's arguments.
    unsafe {
        libc::syscall(
            libc::SYS_statx,
            c_long::from(folder),
            path,
            c_long::from(flags),
            c_long::from(mask),
            result,
        ) as c_int
    }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn exit(code: c_int) -> ! {
    let code = if ambient::is_inside() { panics::on_exit(code) } else { code };
    ambient::outside(|| real!(exit(code: c_int) -> !))
}

/// A real thread starts even if it stops the run, because a failure would poison a library's shared pool for all runs.
#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_create(
    id: *mut pthread_t,
    settings: *const pthread_attr_t,
    routine: Routine,
    data: *mut c_void,
) -> c_int {
    type Start = (Routine, *mut c_void, Weak<Process>, Arc<()>);
    extern "C-unwind" fn tracked(start: *mut c_void) -> *mut c_void {
        // SAFETY: This is the box from below.
        let (routine, data, starter, _is_running) = *unsafe { Box::from_raw(start.cast::<Start>()) };
        panics::adopt_thread(starter);
        routine(data)
    }
    let create = |routine, data| {
        real!(
            pthread_create(
                id: *mut pthread_t,
                settings: *const pthread_attr_t,
                routine: Routine,
                data: *mut c_void,
            ) -> c_int
        )
    };
    let create_tracked = |start: Start| create(tracked, Box::into_raw(Box::new(start)).cast());
    if !ambient::is_inside() {
        return match panics::starter() {
            Some(process) => create_tracked((routine, data, Arc::downgrade(&process), Arc::default())),
            None => create(routine, data),
        };
    }
    let process = Process::current();
    if threads::is_announced() {
        let error = create(routine, data);
        process.threads.after_creation(error == 0);
        return error;
    }
    create_tracked((routine, data, Arc::downgrade(&process), process.start_real_thread()))
}

fn opens(path: Text, flags: c_int) -> Action {
    let is_device = |path: String| path.starts_with("/dev/") && !path.starts_with("/dev/shm/");
    let is_write = flags & (libc::O_ACCMODE | libc::O_CREAT | libc::O_TRUNC) != 0 && !is_device(text(path));
    if is_write { changes("writes the real file", path) } else { misses(path) }
}

fn misses(path: Text) -> Action {
    let name = text(path);
    // SAFETY: No file has an empty name, so the path is a C string.
    let is_missed =
        Process::current().has_file(name.as_ref()) && unsafe { libc::access(path, libc::F_OK) } != 0;
    is_missed.then(|| (Kind::Read, format!("looks for {name} on the real disk")))
}

/// A file may have been open before the run. Standard output and standard error may be files too.
fn writes(file: c_int) -> Action {
    let link = (file > libc::STDERR_FILENO).then(|| format!("/proc/self/fd/{file}"))?;
    let path = std::fs::metadata(&link).ok()?.is_file().then(|| std::fs::read_link(link))?.ok()?;
    Some((Kind::Write, format!("writes the real file {}", path.display())))
}

fn changes(action: &str, path: Text) -> Action {
    Some((Kind::Write, format!("{action} {}", text(path))))
}

fn sends() -> Action {
    Some((Kind::Socket, "sends on a real socket".into()))
}

fn text(text: Text) -> String {
    // SAFETY: The C library's caller passes a C string or null.
    if text.is_null() { String::new() } else { unsafe { CStr::from_ptr(text) }.to_string_lossy().into() }
}

#[cfg(test)]
mod tests {
    use std::ffi::CString;
    use std::fs::File;
    use std::os::fd::FromRawFd as _;
    use std::os::unix::ffi::OsStrExt as _;
    use std::os::unix::fs::PermissionsExt as _;

    #[test]
    fn open_passes_on_the_mode_of_a_new_file() {
        let folder = tempfile::tempdir().unwrap();
        let path = CString::new(folder.path().join("new").as_os_str().as_bytes()).unwrap();
        // SAFETY: The path is a C string, and these flags take a mode.
        let descriptor = unsafe { super::open(path.as_ptr(), libc::O_CREAT | libc::O_WRONLY, 0o600u32) };
        assert!(descriptor >= 0);
        // SAFETY: Nothing else owns the descriptor.
        let file = unsafe { File::from_raw_fd(descriptor) };
        assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    }
}
