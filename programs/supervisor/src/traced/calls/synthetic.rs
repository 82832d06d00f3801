//! The files of `/proc` and `/sys` that runtimes rely on, with the contents of a fixed machine.

use std::fs::File;
use std::io::Write;
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use rustix::fs::{MemfdFlags, memfd_create};

use super::system::MEMORY_BYTES;
use crate::traced::Program;
use crate::traced::clock::{EPOCH_NS, SECOND_NS};
use crate::traced::machine::Place;
use crate::traced::tracee::Result;

/// A machine's file systems, with their mount points, types and sources. RabbitMQ asks `df`, which needs these.
const MOUNTS: [(Place, &str, &str, &str); 3] = [
    (Place::Disk, "/", "ext4", "/dev/sda"),
    (Place::Memory, "/dev/shm", "tmpfs", "tmpfs"),
    (Place::Memory, "/run", "tmpfs", "tmpfs"),
];

impl Program {
    /// Returns a real name under which the current call finds the contents of `path`.
    pub(super) fn synthetic_file(&mut self, path: &Path) -> Result<PathBuf> {
        let contents = path.to_str().and_then(|path| self.contents(path)).ok_or(Errno::ENOENT)?;
        let mut file = File::from(memfd_create("synthetic", MemfdFlags::CLOEXEC)?);
        file.write_all(contents.as_bytes())?;
        let real = format!("/proc/{}/fd/{}", std::process::id(), file.as_raw_fd());
        self.files.synthetic = Some(file);
        Ok(real.into())
    }

    /// Returns the real list of mappings, without the real names, devices and inodes of their files.
    pub(in crate::traced) fn mappings(&self) -> Option<String> {
        let line = |line: &str| {
            let Some(start) = line.find('/') else { return format!("{line}\n") };
            let fields: Vec<&str> = line.split(' ').take(3).collect();
            let name = self.shown_on_machine(line[start..].as_ref());
            format!("{:72} {}\n", fields.join(" ") + " 00:01 1", name.display())
        };
        Some(
            String::from_utf8_lossy(&std::fs::read(self.tracee().proc("maps")).ok()?)
                .lines()
                .map(line)
                .collect(),
        )
    }

    fn contents(&mut self, path: &str) -> Option<String> {
        let (id, parent, cpus) = (self.process_id(), self.member().parent, 0..self.cpus);
        let kibibytes = MEMORY_BYTES / 1024;
        Some(match path {
            "/proc/self/stat" => {
                format!(
                    "{id} (node) R {parent} {id} {id} 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 0 67108864 8192{}\n",
                    " 0".repeat(28)
                )
            }
            "/proc/self/maps" => self.mappings()?,
            "/proc/mounts" | "/proc/self/mounts" if self.seat.is_some() => {
                MOUNTS.map(|(_, at, kind, source)| format!("{source} {at} {kind} rw 0 0\n")).concat()
            }
            "/proc/self/mountinfo" if self.seat.is_some() => {
                let line = |(id, (place, at, kind, source)): (u32, (Place, _, _, _))| {
                    format!("{id} 1 0:{} / {at} rw - {kind} {source} rw\n", place.device())
                };
                (1..).zip(MOUNTS).map(line).collect()
            }
            "/proc/self/statm" => "16384 8192 0 0 0 0 0\n".into(),
            "/proc/self/status" => format!(
                "Name:\tnode\nPid:\t{id}\nPPid:\t{parent}\nVmSize:\t65536 kB\nVmRSS:\t32768 kB\nThreads:\t1\n"
            ),
            "/proc/meminfo" => {
                format!("MemTotal: {kibibytes} kB\nMemFree: {kibibytes} kB\nMemAvailable: {kibibytes} kB\n")
            }
            "/proc/cpuinfo" => cpus
                .map(|cpu| format!("processor\t: {cpu}\nmodel name\t: Squall\ncpu MHz\t\t: 1000.000\n\n"))
                .collect(),
            "/proc/stat" => {
                let names = [" ".into()].into_iter().chain(cpus.map(|cpu| cpu.to_string()));
                let lines: String = names.map(|name| format!("cpu{name}{}\n", " 0".repeat(10))).collect();
                format!("{lines}btime {}\n", EPOCH_NS / SECOND_NS)
            }
            "/proc/loadavg" => format!("0.00 0.00 0.00 1/1 {id}\n"),
            "/proc/uptime" => format!("{}.00 0.00\n", self.clock.monotonic() / SECOND_NS),
            "/proc/sys/kernel/random/uuid" => {
                let hex = format!("{:016x}{:016x}", self.entropy.next(), self.entropy.next());
                format!("{}-{}-4{}-8{}-{}\n", &hex[..8], &hex[8..12], &hex[13..16], &hex[17..20], &hex[20..])
            }
            "/sys/devices/system/cpu/online"
            | "/sys/devices/system/cpu/possible"
            | "/sys/devices/system/cpu/present" => {
                format!("0-{}\n", self.cpus - 1)
            }
            _ => return self.file_of_architecture(path),
        })
    }
}
