//! The `Fault` enum, which lists every fault that a scenario can inject.

use serde::{Deserialize, Serialize};

use crate::env::disk::Crash;
use crate::env::network::link::GilbertElliott;
use crate::env::random::distribution::Distribution;
use crate::faults::target::{Names, unknown_name_error};
use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;
use crate::types::time::SimDuration;
use crate::types::units::{Bandwidth, Bytes, Ratio};

/// Kind of fault to inject into the targets.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Fault {
    /// The process crashes, and restarts when the fault ends.
    Crash(Crash),
    /// A planned stop and a new start. In a model with planned stops, the process hands over its work, exits, and stays
    /// down for `duration` (default: 0). In the other models, it stops and boots at once, and only synced data
    /// survives.
    Restart,
    /// The process is suspended, as in a long GC pause. Incoming messages wait, and its clock keeps running.
    Pause,
    /// All CPU work takes longer. If faults overlap, the largest factor and the largest extra time apply.
    Slow {
        /// Multiplier of each service time. Default: 1.
        #[serde(default = "one")]
        factor: f64,
        /// Time added to each handler, even one with no service time. Default: 0.
        #[serde(default)]
        extra: SimDuration,
    },
    /// Messages between groups of nodes are blocked.
    Partition {
        /// How the nodes are split into groups that cannot reach each other.
        shape: PartitionShape,
        /// Also cut off clients. With `Halves` and `Minority`, clients cannot reach the smaller side. With `Groups`,
        /// they cannot reach the first group. With all other shapes, they cannot reach the targets. Default: false.
        #[serde(default)]
        clients: bool,
        /// Share of messages blocked. Default: 100%.
        #[serde(default = "whole")]
        share: Ratio,
        /// Block only this kind of message. Default: all kinds.
        #[serde(default, alias = "only")]
        message_kind: Option<String>,
    },
    /// Links to and from the targets lose this share of messages.
    Loss(Ratio),
    /// Links to and from the targets add this latency. If faults overlap, the longest delay applies.
    Delay(Distribution),
    /// Links to and from the targets deliver this share of messages twice.
    Duplicate(Ratio),
    /// Links to and from the targets hold back some messages, so that later ones overtake them.
    Reorder {
        /// Share of messages held back.
        share: Ratio,
        /// Maximum time for which a message is held back.
        by: SimDuration,
    },
    /// Links to and from the targets carry at most this bandwidth.
    Bandwidth(Bandwidth),
    /// Links to and from the targets lose messages in bursts.
    BurstLoss(GilbertElliott),
    /// Links to and from the targets corrupt this share of messages. A checksum detects the corruption, so the message
    /// is dropped.
    Corrupt(Ratio),
    /// Links to and from the targets silently drop messages larger than this size (an MTU black hole).
    Mtu(Bytes),
    /// The wall clock jumps forwards by this much, and back when the fault ends.
    ClockForward(SimDuration),
    /// The wall clock jumps backwards by this much, and forwards when the fault ends.
    ClockBack(SimDuration),
    /// The clock runs fast, or slow if the drift is negative. The wall clock is corrected when the fault ends.
    ClockDrift {
        /// Drift in parts per million. −1,000,000 freezes the clock.
        ppm: f64,
    },
    /// Disk syncs take longer. If faults overlap, the largest factor applies.
    SlowDisk {
        /// Multiplier of the sync time, at least 1.
        factor: f64,
    },
    /// This share of disk syncs fails. A process that halts on such a failure restarts when the fault ends.
    SyncFails(Ratio),
    /// The disk acknowledges this share of syncs while the data is still in its volatile cache. The next real sync
    /// makes that data durable; a power loss before then loses it.
    SyncLies(Ratio),
    /// This many random bits flip on the disk. The process reads the corrupted data at its next boot, and a real server
    /// at its next read.
    BitFlips(u32),
    /// The longest file on the disk loses this many bytes from its end. The process reads the shortened file at its
    /// next boot.
    Truncate(Bytes),
    /// Misdirected writes: this many random 512-byte sectors are overwritten with other sectors. The process reads the
    /// corrupted data at its next boot.
    Misdirect(u32),
    /// Lost writes: when the fault ends, this share of disk sectors reverts to its contents from when the fault began.
    /// The process reads the stale data at its next boot. Requires `duration`.
    Stale(Ratio),
    /// A hot key: this share of client operations uses one operation kind and one key. Each client group draws that
    /// kind and key from its workload when the fault starts. Requires `target: Clients`.
    HotKey(Ratio),
    /// With this probability, the targets take legal but rare code paths, such as a small batch, an early timeout or an
    /// extra retry (like FoundationDB's BUGGIFY). A correct system tolerates this. Each path taken is recorded as a
    /// mark.
    #[serde(alias = "Unusual")]
    Buggify(Ratio),
    /// A Byzantine fault: the targets send false messages to other nodes. Their own state and their replies to clients
    /// stay correct.
    Lie {
        /// Kind of Byzantine behavior.
        #[serde(alias = "how")]
        kind: ByzantineMode,
        /// Share of messages affected. Default: 100%.
        #[serde(default = "whole")]
        share: Ratio,
    },
    /// The targets answer this share of requests with an error, like an HTTP 500. These requests have no effect. Applies
    /// to requests of clients and producers, and to calls between services, but not to a protocol's own messages.
    Errors(Ratio),
    /// The disk of a real server has no free space: a call that needs some fails with `ENOSPC`.
    DiskFull,
    /// A real server, or a part of it, gets no CPU time. Unlike in a `Pause`, its kernel still receives packets.
    Stall(StallScope),
    /// The packets that one connection brings to a real server wait, and arrive together when the fault ends. It is the
    /// next connection on which data arrives.
    Hold {
        /// Node at the other end. Default: any.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        from: Option<String>,
        /// TCP port at either end. Default: any.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        port: Option<u16>,
    },
    /// A real server's node runs the command that has this name in its group's `commands`, such as a membership change.
    Run(String),
    /// The next TCP connection that brings data to a real server or an async node breaks. That data is lost, and both
    /// ends get a reset.
    Reset {
        /// Node at the other end. Default: any.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        from: Option<String>,
    },
}

/// Part of a real server that stalls.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum StallScope {
    /// All its processes, as after SIGSTOP.
    Server,
    /// One process, in the middle of its work.
    Process,
    /// One thread, in the middle of its work.
    Thread,
}

/// Byzantine behavior that works with any protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum ByzantineMode {
    /// Replace the message with one of the last 64 messages that the node sent, to any receiver.
    Replay,
    /// Claim that the message comes from a random node.
    Forge,
    /// Send the true message to even-numbered nodes, and the previous message of the same kind to the others.
    Equivocate,
}

/// Shape of a partition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum PartitionShape {
    /// The targets, as one group, are cut off from all other nodes.
    Isolate,
    /// Each target is cut off from all other nodes, the other targets included.
    Shatter,
    /// Two random halves. With an odd number of nodes, one half is larger by one.
    Halves,
    /// The largest possible minority, including the targets, is cut off from the rest. If the targets are more than a
    /// minority, only the first ones are cut off.
    Minority,
    /// Two halves that cannot reach each other, with the first target as a bridge that reaches both.
    Bridge,
    /// Overlapping majorities: each node reaches a different majority. Nodes form a ring in random order, and each
    /// reaches its nearest neighbours.
    MajoritiesRing,
    /// One-way partition: messages from the targets are lost; messages to them arrive.
    Outbound,
    /// One-way partition: messages to the targets are lost; messages from them arrive.
    Inbound,
    /// Explicit groups of node names that cannot reach each other. A node in no group reaches every node.
    Groups(Vec<Vec<String>>),
    /// Clients and the targets cannot reach each other.
    Clients,
}

fn one() -> f64 {
    1.0
}

fn whole() -> Ratio {
    Ratio::ONE
}

impl Fault {
    /// Creates a partition that blocks all messages between its groups. Clients still reach every node.
    #[must_use]
    pub fn partition(shape: PartitionShape) -> Fault {
        Fault::Partition { shape, clients: false, share: Ratio::ONE, message_kind: None }
    }

    /// Returns true if the fault happens at one instant and so takes no duration. A `Restart` can take time, but
    /// only in a model with planned stops.
    #[must_use]
    pub fn is_momentary(&self) -> bool {
        matches!(
            self,
            Fault::Restart | Fault::BitFlips(_) | Fault::Truncate(_) | Fault::Misdirect(_) | Fault::Run(_)
        )
    }

    /// Returns true if only a node with a machine of its own can apply the fault.
    #[must_use]
    pub fn needs_machine(&self) -> bool {
        matches!(
            self,
            Fault::DiskFull | Fault::Stall(_) | Fault::Hold { .. } | Fault::Reset { .. } | Fault::Run(_)
        )
    }

    /// Returns true if the fault destroys durable data.
    #[must_use]
    pub fn destroys_data(&self) -> bool {
        matches!(
            self,
            Fault::Crash(Crash::Wipe)
                | Fault::BitFlips(_)
                | Fault::Truncate(_)
                | Fault::Misdirect(_)
                | Fault::Stale(_)
        )
    }

    /// Returns true if the fault affects network links, including those of clients.
    #[must_use]
    pub fn affects_links(&self) -> bool {
        matches!(
            self,
            Fault::Partition { .. }
                | Fault::Loss(_)
                | Fault::Delay(_)
                | Fault::Duplicate(_)
                | Fault::Reorder { .. }
                | Fault::Bandwidth(_)
                | Fault::BurstLoss(_)
                | Fault::Corrupt(_)
                | Fault::Mtu(_)
        )
    }

    /// Returns true if the fault can target clients.
    #[must_use]
    pub fn can_target_clients(&self) -> bool {
        self.affects_links() || matches!(self, Fault::HotKey(_))
    }

    /// Returns the setting that makes the fault a no-op, such as "a share of 0", if any.
    pub(crate) fn no_op_reason(&self) -> Option<&'static str> {
        match self {
            Fault::Slow { factor, extra: SimDuration::ZERO } | Fault::SlowDisk { factor }
                if *factor <= 1.0 =>
            {
                Some("a factor of 1")
            }
            Fault::Loss(share)
            | Fault::Duplicate(share)
            | Fault::Corrupt(share)
            | Fault::SyncFails(share)
            | Fault::SyncLies(share)
            | Fault::Reorder { share, .. }
            | Fault::Partition { share, .. }
            | Fault::Stale(share)
            | Fault::HotKey(share)
            | Fault::Buggify(share)
            | Fault::Errors(share)
            | Fault::Lie { share, .. }
                if share.get() <= 0.0 =>
            {
                Some("a share of 0")
            }
            Fault::Delay(delay) if delay.mean() == Some(SimDuration::ZERO) => Some("a delay of 0"),
            Fault::ClockForward(SimDuration::ZERO) | Fault::ClockBack(SimDuration::ZERO) => {
                Some("a step of 0")
            }
            Fault::ClockDrift { ppm } if *ppm == 0.0 => Some("a drift of 0"),
            _ => None,
        }
    }

    /// Returns true if the fault needs at least one target to have any effect.
    #[must_use]
    #[doc(hidden)]
    pub fn needs_targets(&self) -> bool {
        let whole = [PartitionShape::Halves, PartitionShape::MajoritiesRing, PartitionShape::Minority];
        !matches!(self, Fault::Partition { shape, .. } if whole.contains(shape) || matches!(shape, PartitionShape::Groups(_)))
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self, names: &Names) -> Result<(), ConfigError> {
        match self {
            Fault::Slow { factor, .. } | Fault::SlowDisk { factor }
                if !(factor.is_finite() && *factor >= 1.0) =>
            {
                Err(ConfigError::new("factor", format!("a finite number, 1 or more, found {factor}")))
            }
            Fault::ClockDrift { ppm } if !(ppm.is_finite() && *ppm >= -1e6 && *ppm <= 1e9) => {
                Err(ConfigError::new(
                    "ppm",
                    format!("a number from -1000000 (frozen) to 1000000000, found {ppm}"),
                ))
            }
            Fault::Delay(distribution) => distribution.validate(),
            Fault::Mtu(Bytes(0)) => Err(ConfigError::new("", "at least 1 byte")),
            Fault::BitFlips(0) => Err(ConfigError::new("", "at least 1 bit")),
            Fault::Misdirect(0) => Err(ConfigError::new("", "at least 1 sector")),
            Fault::Truncate(Bytes(0)) => Err(ConfigError::new("", "at least 1 byte")),
            Fault::Hold { from: Some(name), .. } | Fault::Reset { from: Some(name) }
                if names.peer(name).is_none_or(|peer| peer.is_client()) =>
            {
                Err(ConfigError::new("from", unknown_name_error("node", name, &names.nodes)))
            }
            Fault::Reorder { by, .. } if *by == SimDuration::ZERO => {
                Err(ConfigError::new("by", "a length above 0"))
            }
            Fault::Partition { shape: PartitionShape::Groups(groups), .. } => {
                if groups.len() < 2 {
                    return Err(ConfigError::new("shape.Groups", "a partition needs at least two groups"));
                }
                let mut named: Vec<&String> = Vec::new();
                for name in groups.iter().flatten() {
                    if names.peer(name).is_none() {
                        return Err(ConfigError::new("", unknown_name_error("node", name, &names.nodes)));
                    }
                    if named.contains(&name) {
                        return Err(ConfigError::new("shape.Groups", format!("{name} is in two groups")));
                    }
                    named.push(name);
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }
}
