//! Keeps a program off the real network. It may use socket pairs, and every `connect` fails.

use nix::errno::Errno;
use nix::libc;

use super::Outcome;
use crate::traced::Program;
use crate::traced::tracee::{CallError, Result};

impl Program {
    pub(in crate::traced) fn socket(&mut self, family: i32, kind: i32) -> Result<Outcome> {
        let is_stream = kind & !(libc::SOCK_CLOEXEC | libc::SOCK_NONBLOCK) == libc::SOCK_STREAM;
        match family {
            // The C library looks for a name service daemon, and does without.
            libc::AF_UNIX => Ok(Outcome::Pass),
            // Probes must fail softly: Java's for IPv4 when it opens a file, libuuid's for a MAC address through a
            // datagram socket, and those of many libraries for IPv6.
            libc::AF_INET if is_stream && !self.is_java() => {
                Err(CallError::Unsupported("socket(AF_INET)".into()))
            }
            _ => Err(Errno::EAFNOSUPPORT.into()),
        }
    }

    pub(in crate::traced) fn socket_option(&mut self, [_, level, name, ..]: [u64; 6]) -> Result<Outcome> {
        let reveals_real_id = (level as i32, name as i32) == (libc::SOL_SOCKET, libc::SO_PEERCRED);
        if reveals_real_id { Err(Errno::ENOPROTOOPT.into()) } else { Ok(Outcome::Pass) }
    }
}
