//! The released `Fault`. It holds `Errors` and all newer faults as a `Slow` whose factor is invalid.

use super::frozen::{Frozen, like_living, opaque_duration};
use crate::env::network::link::GilbertElliott;
use crate::env::random::distribution::Distribution;
use crate::faults::target::Names;
use crate::faults::{self as living, ByzantineMode, Crash, PartitionShape};
use crate::types::time::SimDuration;
use crate::types::units::{Bandwidth, Bytes, Ratio};

/// The factor of the `Slow` that carries a fault newer than `Errors`.
const CARRIER_FACTOR: f64 = f64::MIN.next_up();

/// Kind of fault to inject into the targets.
///
/// A fault without a variant here, such as `DiskFull`, is an opaque `Slow` with a negative factor. [`Fault::name`] returns
/// its real name.
#[derive(Clone, Debug, PartialEq)]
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
        factor: f64,
        /// Time added to each handler, even one with no service time. Default: 0.
        extra: SimDuration,
    },
    /// Messages between groups of nodes are blocked.
    Partition {
        /// How the nodes are split into groups that cannot reach each other.
        shape: PartitionShape,
        /// Also cut off clients. With `Halves` and `Minority`, clients cannot reach the smaller side. With `Groups`,
        /// they cannot reach the first group. With all other shapes, they cannot reach the targets. Default: false.
        clients: bool,
        /// Share of messages blocked. Default: 100%.
        share: Ratio,
        /// Block only this kind of message. Default: all kinds.
        only: Option<String>,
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
    /// This many random bits flip on the disk. The process reads the corrupted data at its next boot.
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
    Unusual(Ratio),
    /// A Byzantine fault: the targets send false messages to other nodes. Their own state and their replies to clients
    /// stay correct.
    Lie {
        /// Kind of Byzantine behavior.
        how: ByzantineMode,
        /// Share of messages affected. Default: 100%.
        share: Ratio,
    },
}

/// Converts the variants that both types have. `$other` handles the rest.
macro_rules! convert {
    ($fault:expr, $from:ty => $to:ty $(, $other:pat => $result:expr)*) => {{
        type Source = $from;
        type Target = $to;
        match $fault {
            Source::Crash(value) => Target::Crash(value),
            Source::Restart => Target::Restart,
            Source::Pause => Target::Pause,
            Source::Slow { factor, extra } => Target::Slow { factor, extra },
            Source::Partition { shape, clients, share, only } => Target::Partition { shape, clients, share, only },
            Source::Loss(value) => Target::Loss(value),
            Source::Delay(value) => Target::Delay(value),
            Source::Duplicate(value) => Target::Duplicate(value),
            Source::Reorder { share, by } => Target::Reorder { share, by },
            Source::Bandwidth(value) => Target::Bandwidth(value),
            Source::BurstLoss(value) => Target::BurstLoss(value),
            Source::Corrupt(value) => Target::Corrupt(value),
            Source::Mtu(value) => Target::Mtu(value),
            Source::ClockForward(value) => Target::ClockForward(value),
            Source::ClockBack(value) => Target::ClockBack(value),
            Source::ClockDrift { ppm } => Target::ClockDrift { ppm },
            Source::SlowDisk { factor } => Target::SlowDisk { factor },
            Source::SyncFails(value) => Target::SyncFails(value),
            Source::SyncLies(value) => Target::SyncLies(value),
            Source::BitFlips(value) => Target::BitFlips(value),
            Source::Truncate(value) => Target::Truncate(value),
            Source::Misdirect(value) => Target::Misdirect(value),
            Source::Stale(value) => Target::Stale(value),
            Source::HotKey(value) => Target::HotKey(value),
            Source::Unusual(value) => Target::Unusual(value),
            Source::Lie { how, share } => Target::Lie { how, share },
            $($other => $result,)*
        }
    }};
}

impl Frozen for Fault {
    type Living = living::Fault;

    fn thaw(&self) -> living::Fault {
        let newer = self.error_share().map(living::Fault::Errors).or_else(|| self.carried());
        newer.unwrap_or_else(|| convert!(self.clone(), Fault => living::Fault))
    }

    fn freeze(fault: &living::Fault) -> Fault {
        convert!(
            fault.clone(), living::Fault => Fault,
            living::Fault::Errors(share) => Fault::errors(share),
            _ => Fault::carry(fault, |text| Fault::Slow { factor: CARRIER_FACTOR, extra: opaque_duration(&text) })
        )
    }

    fn can_hold(fault: &living::Fault) -> bool {
        Fault::CATALOGUE.iter().any(|(name, _)| *name == fault.name())
    }
}

like_living!(Fault);

impl Fault {
    /// The name and a one-line description of each fault, for listings.
    pub const CATALOGUE: &'static [(&'static str, &'static str)] =
        living::FaultKind::CATALOGUE.split_at(27).0;

    /// Creates the fault `Errors(share)`: the targets answer this share of requests with an error. A `match` cannot
    /// recognize it; use [`Fault::error_share`].
    #[must_use]
    pub fn errors(share: Ratio) -> Fault {
        Fault::Slow { factor: f64::MIN, extra: SimDuration(share.get().to_bits()) }
    }

    /// Returns the share of requests that fail, if this is the fault `Errors`.
    #[must_use]
    pub fn error_share(&self) -> Option<Ratio> {
        match self {
            Fault::Slow { factor, extra } if factor.to_bits() == f64::MIN.to_bits() => {
                Ratio::new(f64::from_bits(extra.0))
            }
            _ => None,
        }
    }

    /// Creates a partition that blocks all messages between its groups. Clients still reach every node.
    #[must_use]
    pub fn partition(shape: PartitionShape) -> Fault {
        Fault::freeze(&living::Fault::partition(shape))
    }

    /// Returns the fault's name as shown in records and charts.
    #[must_use]
    pub fn name(&self) -> &'static str {
        self.thaw().name()
    }

    /// Returns true if the fault happens at one instant and so takes no duration.
    #[must_use]
    pub fn is_momentary(&self) -> bool {
        self.thaw().is_momentary()
    }

    /// Returns true if the fault destroys durable data.
    #[must_use]
    pub fn destroys_data(&self) -> bool {
        self.thaw().destroys_data()
    }

    /// Returns true if the fault affects network links, including those of clients.
    #[must_use]
    pub fn affects_links(&self) -> bool {
        self.thaw().affects_links()
    }

    /// Returns true if the fault can target clients.
    #[must_use]
    pub fn can_target_clients(&self) -> bool {
        self.thaw().can_target_clients()
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self, names: &Names) -> Result<(), String> {
        self.thaw().validate(names)
    }

    /// One row per fault: its name, the other testing tools that document such a fault, and our test that shows the
    /// fault starting and ending.
    pub const ORIGINS: &'static [(&'static str, &'static str, &'static str)] = &[
        ("Crash", "Jepsen, VOPR, FoundationDB, Chaos Mesh, turmoil", "a_crash_loses_memory_and_ends"),
        ("Restart", "Jepsen, VOPR, FoundationDB, moonpool", "a_dead_lifes_timers_do_not_fire_in_the_next"),
        (
            "Pause",
            "Jepsen, VOPR, Antithesis, FoundationDB",
            "a_pause_holds_everything_back_and_loses_nothing",
        ),
        ("Slow", "Antithesis, Chaos Mesh, stability-sim", "a_slow_node_is_late_even_where_work_is_free"),
        (
            "Partition",
            "Jepsen, VOPR, FoundationDB, Antithesis, Chaos Mesh",
            "an_isolated_node_hears_nobody_and_what_is_in_flight_is_lost",
        ),
        ("Loss", "Jepsen, Chaos Mesh, VOPR, Antithesis", "links_lose_delay_repeat_hold_back_and_narrow"),
        (
            "Delay",
            "Jepsen, Chaos Mesh, Toxiproxy, FoundationDB",
            "links_lose_delay_repeat_hold_back_and_narrow",
        ),
        ("Duplicate", "Jepsen, Chaos Mesh", "links_lose_delay_repeat_hold_back_and_narrow"),
        ("Reorder", "Jepsen, Chaos Mesh", "links_lose_delay_repeat_hold_back_and_narrow"),
        ("Bandwidth", "Jepsen, Chaos Mesh, Toxiproxy", "links_lose_delay_repeat_hold_back_and_narrow"),
        ("BurstLoss", "Jepsen, Chaos Mesh", "links_lose_in_bursts_damage_and_turn_large_messages_away"),
        (
            "Corrupt",
            "Jepsen, Chaos Mesh, moonpool",
            "links_lose_in_bursts_damage_and_turn_large_messages_away",
        ),
        ("Mtu", "", "links_lose_in_bursts_damage_and_turn_large_messages_away"),
        (
            "ClockForward",
            "Jepsen, Antithesis, Chaos Mesh",
            "clocks_step_and_drift_and_timers_follow_the_clock",
        ),
        ("ClockBack", "Jepsen, Antithesis, Chaos Mesh", "clocks_step_and_drift_and_timers_follow_the_clock"),
        ("ClockDrift", "Jepsen, VOPR", "clocks_step_and_drift_and_timers_follow_the_clock"),
        (
            "SlowDisk",
            "FoundationDB, moonpool, Chaos Mesh",
            "what_is_left_of_a_sync_proceeds_at_the_usual_speed",
        ),
        ("SyncFails", "moonpool", "a_sync_fails_while_the_fault_lasts_and_not_after"),
        ("SyncLies", "moonpool", "a_sync_that_was_not_carried_out_loses_what_it_covered"),
        ("BitFlips", "Jepsen, FoundationDB", "flipped_bits_show_at_the_next_boot"),
        ("Truncate", "Jepsen", "the_end_of_a_file_is_lost"),
        ("Misdirect", "VOPR, moonpool", "misdirected_writes_replace_other_sectors"),
        ("Stale", "Jepsen", "sectors_return_to_what_they_held_when_the_fault_began"),
        ("HotKey", "", "a_skewed_workload_asks_for_one_thing_while_the_fault_lasts"),
        ("Unusual", "FoundationDB", "the_unusual_is_done_while_the_fault_lasts"),
        ("Lie", "", "a_liar_repeats_itself_and_uses_other_names"),
        ("Errors", "", "a_share_of_requests_ends_with_an_error_and_has_no_effect"),
    ];
}
