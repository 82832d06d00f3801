//! Tells the user of a dev build how to get a release build, once a campaign turns out to be long.

use std::ffi::OsStr;
use std::path::Path;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread;
use std::time::Duration;

use models::interface::IS_RELEASE_BUILD;

use crate::terminal::progress_format::{clear, has_line};

/// Wall-clock time after which a campaign counts as long.
const LONG: Duration = Duration::from_secs(5);

/// Calls `campaign`. A dev build prints one line to standard error if the campaign is still running after `LONG`.
pub fn with_hint<T>(campaign: impl FnOnce() -> T) -> T {
    if IS_RELEASE_BUILD {
        return campaign();
    }
    let print = || {
        clear(has_line());
        say!("squall: {}", hint(&std::env::current_exe().unwrap_or_default()));
    };
    with_alarm(LONG, print, campaign)
}

/// Returns the advice for a program: Squall itself, or a crate that calls `squall::main!`.
fn hint(program: &Path) -> String {
    let remedy = if program.file_stem() == Some(OsStr::new("squall")) {
        "run `cargo install --path . --locked` in Squall's folder, then use `squall`"
    } else {
        "use `cargo run --release --`"
    };
    format!("this dev build is slow; for long campaigns, {remedy}")
}

/// Calls `work`. Another thread calls `alarm` if `work` has not returned after `delay`.
fn with_alarm<T>(delay: Duration, alarm: impl FnOnce() + Send, work: impl FnOnce() -> T) -> T {
    let (ended, end) = channel::<()>();
    thread::scope(|scope| {
        // The work does not depend on this thread, so a failure to start it is no error.
        let _ = thread::Builder::new().spawn_scoped(scope, move || {
            if end.recv_timeout(delay) == Err(RecvTimeoutError::Timeout) {
                alarm();
            }
        });
        let result = work();
        drop(ended);
        result
    })
}

#[cfg(test)]
mod tests {
    use std::panic::catch_unwind;
    use std::path::Path;
    use std::sync::mpsc::channel;
    use std::time::Duration;

    use super::{hint, with_alarm};

    #[test]
    fn the_alarm_comes_while_long_work_runs() {
        let (alarm, alarms) = channel();
        let alarm = move || alarm.send(()).expect("a receiver");
        assert_eq!(with_alarm(Duration::ZERO, alarm, || alarms.iter().count()), 1);
    }

    #[test]
    fn work_that_returns_or_panics_cancels_the_alarm() {
        let alarm = || panic!("the alarm");
        assert_eq!(with_alarm(Duration::MAX, alarm, || 7), 7);
        assert!(catch_unwind(|| with_alarm(Duration::MAX, alarm, || panic!("the work"))).is_err());
    }

    #[test]
    fn the_hint_suits_the_crate() {
        for (program, command) in [
            ("target/debug/squall", "`cargo install --path . --locked`"),
            ("target/debug/squall.exe", "`cargo install --path . --locked`"),
            ("squall/target/debug/store", "`cargo run --release --`"),
        ] {
            let hint = hint(Path::new(program));
            assert!(hint.contains(command) && !hint.contains('\n'), "{hint}");
        }
    }
}
