//! The kinds of fault, without their settings. A record's injections have a kind, and so do interventions.

use std::fmt;

use super::Fault;

/// The part of a system that a fault disturbs. Charts have one colour for each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultArea {
    Process,
    /// Clock or disk.
    Machine,
    /// Links, messages and requests.
    Traffic,
}

/// Declares each fault's kind, area and summary, and then the kinds that only interventions have.
macro_rules! fault_kinds {
    ($($fault:ident: $area:ident, $summary:literal;)* @interventions $($intervention:ident),*) => {
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum FaultKind {
            $($fault,)*
            $($intervention,)*
            /// A name that this build does not know, from a record of another program.
            Other(Box<str>),
        }

        impl FaultKind {
            /// The name and a one-line description of each fault, for listings.
            pub const CATALOGUE: &[(&str, &str)] = &[$((stringify!($fault), $summary)),*];

            #[must_use]
            pub fn named(name: &str) -> FaultKind {
                match name {
                    $(stringify!($fault) => FaultKind::$fault,)*
                    $(stringify!($intervention) => FaultKind::$intervention,)*
                    other => FaultKind::Other(other.into()),
                }
            }

            /// Returns the name in files, records and charts.
            #[must_use]
            pub fn name(&self) -> &str {
                match self {
                    $(FaultKind::$fault => stringify!($fault),)*
                    $(FaultKind::$intervention => stringify!($intervention),)*
                    FaultKind::Other(name) => name,
                }
            }

            #[must_use]
            #[doc(hidden)]
            pub fn area(&self) -> FaultArea {
                match self {
                    $(FaultKind::$fault => FaultArea::$area,)*
                    _ => FaultArea::Traffic,
                }
            }
        }

        impl Fault {
            #[must_use]
            pub fn kind(&self) -> FaultKind {
                match self {
                    $(Fault::$fault { .. } => FaultKind::$fault,)*
                }
            }

            /// Returns the name in files, records and charts.
            #[must_use]
            pub fn name(&self) -> &'static str {
                match self {
                    $(Fault::$fault { .. } => stringify!($fault),)*
                }
            }
        }
    };
}

fault_kinds! {
    Crash: Process, "the process stops, and boots again when the fault ends: LoseUnsynced, KeepAll, Torn writes, or Wipe the disk";
    Restart: Process, "a planned stop: the process hands over if its model can, stops, and boots again";
    Pause: Process, "the process is suspended; incoming messages wait";
    Slow: Process, "all CPU work takes longer: factor, extra";
    Partition: Traffic, "messages between groups are stopped: Isolate, Shatter, Halves, Minority, Bridge, MajoritiesRing, Outbound, Inbound, Groups, Clients";
    Loss: Traffic, "links to and from the target lose a share of messages";
    Delay: Traffic, "links to and from the target take longer";
    Duplicate: Traffic, "links to and from the target deliver a share of messages twice";
    Reorder: Traffic, "links to and from the target hold back a share of messages";
    Bandwidth: Traffic, "links to and from the target have limited bandwidth";
    BurstLoss: Traffic, "links to and from the target lose messages in bursts";
    Corrupt: Traffic, "links to and from the target damage a share of messages, which are dropped";
    Mtu: Traffic, "links to and from the target drop large messages";
    ClockForward: Machine, "the wall clock jumps forwards";
    ClockBack: Machine, "the wall clock jumps backwards";
    ClockDrift: Machine, "the clock runs fast or slow, by parts per million";
    SlowDisk: Machine, "syncs take a multiple of their time";
    SyncFails: Machine, "a share of syncs fails";
    SyncLies: Machine, "a share of syncs is reported as done, and the data is still in a volatile cache";
    BitFlips: Machine, "random bits flip on the disk; the next boot reads them";
    Truncate: Machine, "the end of the longest file is lost";
    Misdirect: Machine, "sectors of the disk are overwritten with other sectors";
    Stale: Machine, "disk sectors revert to their contents from when the fault began";
    HotKey: Traffic, "a share of the clients' operations is of one kind and on one key";
    Buggify: Traffic, "the target takes legal but rare code paths: small batches, early timeouts";
    Lie: Traffic, "the target lies to other nodes: Replay old messages, Forge the sender, or Equivocate";
    Errors: Process, "the target answers a share of requests with an error";
    DiskFull: Machine, "a real server's disk has no free space";
    Stall: Process, "a real Server, or one Process or Thread of it, gets no CPU time";
    Hold: Traffic, "the packets of one connection to a real server wait until the fault ends";
    Run: Process, "a real server's node runs one of its `commands`";
    Reset: Traffic, "one TCP connection to a real server or an async node breaks";
    @interventions Drop, Deliver, Timeout, Reseed
}

impl fmt::Display for FaultKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}
