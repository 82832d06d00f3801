//! The wording of faults and interventions.

use sim_core::faults::{ByzantineMode, Fault, FaultKind, StallScope};
use sim_core::records::terminology::Roles;
use sim_core::records::{FaultParameters, ProcessEvent, Record};
use sim_core::types::number::{counted, duration, short};
use sim_core::{Crash, PartitionShape, Peer, Ratio, SimDuration, Time};

use super::{Finding, Kind, join};

/// Describes the start of the record's fault at `index`: `n0 loses power`, `the leader n4 is cut off`.
#[must_use]
pub fn fault(record: &Record, index: usize) -> Finding {
    let fault = &record.faults[index];
    let (who, detail) = (titled(record, &fault.targets, fault.at), &fault.detail);
    let text = match (&fault.fault, &fault.parameters) {
        _ if fault.no_effect.is_some() => None,
        (FaultKind::Partition, _) => Some(partition(record, index)),
        (_, Some(FaultParameters::Planned(own))) => planned(own, &who, fault.targets.len() == 1),
        (kind, Some(FaultParameters::Message(time))) => Some(match kind {
            FaultKind::Delay => format!("{detail} is delayed by {}", span(*time)),
            FaultKind::Duplicate => format!("{detail} is duplicated, with a delay of {}", span(*time)),
            _ => format!("{detail} is sent with a latency of {}", span(*time)),
        }),
        (FaultKind::Drop, _) => Some(format!("{detail} is lost")),
        (FaultKind::Timeout, _) => Some(format!("the {detail} fires early")),
        (FaultKind::Reseed, _) => Some(detail.clone()),
        // A record of an earlier release has no parameters.
        (FaultKind::Crash, _) => {
            Some(format!("{who} crash{}", if fault.targets.len() == 1 { "es" } else { "" }))
        }
        _ => None,
    };
    let text = text.unwrap_or_else(|| format!("{} on {}", fault.fault, fault.caption()));
    Finding::new(Kind::Fault, fault.at, &fault.targets, text)
}

/// Describes the start of a fault for one of its targets.
#[must_use]
pub fn fault_on(record: &Record, index: usize, node: Peer) -> Option<String> {
    planned(record.faults[index].planned()?, &record.name_of(node), true)
}

/// Describes the end of a fault that lasted for some time: `n1 starts again`, `partition ends`.
#[must_use]
pub fn heal(record: &Record, index: usize) -> Option<Finding> {
    let fault = &record.faults[index];
    let at = fault.until.filter(|until| *until > fault.at)?;
    let then = record.lives[record.lives.partition_point(|change| change.at < at)..].iter();
    let then = then.take_while(|change| change.at == at);
    let all =
        |life| fault.targets.iter().all(|node| then.clone().any(|own| own.node == *node && own.life == life));
    let who = join(fault.targets.iter().map(|peer| record.name_of(*peer)));
    let s = if fault.targets.len() == 1 { "s" } else { "" };
    let text = match &fault.fault {
        FaultKind::Crash | FaultKind::Restart if all(ProcessEvent::Up) => format!("{who} start{s} again"),
        FaultKind::Pause if all(ProcessEvent::Resumed) => format!("{who} resume{s}"),
        FaultKind::Partition => partition_end(record, index, at),
        kind => format!("the {kind} fault on {who} ends"),
    };
    Some(Finding::new(Kind::Heal, at, &fault.targets, text))
}

/// Says "partition ends" only if the network is whole afterwards.
fn partition_end(record: &Record, index: usize, at: Time) -> String {
    let mut others = record.faults.iter().enumerate().filter(|(index, other)| {
        other.fault == FaultKind::Partition
            && (other.at..other.until.unwrap_or(Time::NEVER)).contains(&at)
            && (other.no_effect.is_none() || sides(record, *index).is_some())
    });
    let Some((ends, link)) = single_link(record, index) else {
        return match others.next() {
            Some(_) => {
                format!("one partition ends ({}), but some links are still cut", record.faults[index].detail)
            }
            None => "partition ends".into(),
        };
    };
    let is_cut = others.filter_map(|(other, _)| sides(record, other)).any(|sides| {
        let [one, other] = ends.map(|peer| sides.iter().position(|side| side.contains(&peer)));
        one.zip(other).is_some_and(|(one, other)| one != other)
    });
    format!("{link} is mended{}", if is_cut { ", but a partition still separates the two" } else { "" })
}

fn sides(record: &Record, index: usize) -> Option<&[Vec<Peer>]> {
    record.parted.iter().find(|parted| parted.fault == index).map(|parted| &parted.groups[..])
}

/// Returns the ends and the name of the link, if a partition blocks all messages of one link and no others.
fn single_link(record: &Record, index: usize) -> Option<([Peer; 2], String)> {
    let Fault::Partition { clients: false, share, message_kind: None, .. } =
        record.faults[index].planned()?
    else {
        return None;
    };
    let ends: [Peer; 2] = sides(record, index)?.concat().try_into().ok()?;
    let [one, other] = ends.map(|peer| record.name_of(peer));
    (*share == Ratio::ONE).then(|| (ends, format!("the link between {one} and {other}")))
}

fn planned(fault: &Fault, who: &str, is_one: bool) -> Option<String> {
    let (s, is, its) = if is_one { ("s", "is", "its") } else { ("", "are", "their") };
    let [links, clock, disk] = ["links", "clock", "disk"].map(|part| format!("the {part} of {who}"));
    Some(match *fault {
        Fault::Crash(Crash::KeepAll) => format!("{who} {is} killed"),
        Fault::Crash(Crash::LoseUnsynced) => format!("{who} lose{s} power"),
        Fault::Crash(Crash::Torn) => format!("{who} lose{s} power (torn writes)"),
        Fault::Crash(Crash::Wipe) => format!("a crash wipes {disk}"),
        Fault::Restart => format!("{who} restart{s}"),
        Fault::Pause => format!("{who} {is} paused"),
        Fault::Slow { factor, extra } => {
            let factor = (factor > 1.0).then(|| format!("work takes {} times as long", short(factor)));
            let extra = (extra.0 > 0).then(|| format!("each handler takes {} more", span(extra)));
            let effects: Vec<String> = factor.into_iter().chain(extra).collect();
            format!("the CPU of {who} slows down: {}", effects.join(", and "))
        }
        Fault::Errors(share) => format!("{who} return{s} errors for {share} of requests"),
        Fault::DiskFull => format!("{disk} is full"),
        Fault::Stall(StallScope::Thread) => format!("one thread of {who} stalls"),
        Fault::Stall(StallScope::Process) => format!("one process of {who} stalls"),
        Fault::Stall(_) => format!("the server on {who} stalls"),
        Fault::Hold { ref from, port } => {
            let from = from.as_ref().map_or_else(String::new, |name| format!(" from {name}"));
            let port = port.map_or_else(String::new, |port| format!(" on port {port}"));
            format!("one connection{from} to {who}{port} is held")
        }
        Fault::Reset { from: Some(ref name) } => format!("one connection from {name} to {who} is reset"),
        Fault::Reset { from: None } => format!("one connection to {who} is reset"),
        Fault::Run(ref name) => format!("{who} run{s} the command \"{name}\""),
        Fault::Loss(share) => format!("{links} lose {share} of the messages"),
        Fault::Delay(ref delay) => match delay.mean() {
            Some(mean) => format!("{links} delay messages by {} on average", span(mean)),
            None => format!("{links} delay messages"),
        },
        Fault::Duplicate(share) => format!("{links} duplicate {share} of the messages"),
        Fault::Reorder { share, by } => {
            format!("{links} hold back {share} of the messages for up to {}", span(by))
        }
        Fault::Bandwidth(limit) => format!("{links} carry at most {limit}"),
        Fault::BurstLoss(model) => format!("{links} lose {} of the messages during bursts", model.loss_bad),
        Fault::Corrupt(share) => format!("{links} corrupt and drop {share} of the messages"),
        Fault::Mtu(size) => format!("{links} drop messages larger than {size}"),
        Fault::ClockForward(by) => format!("{clock} jumps {} forward", span(by)),
        Fault::ClockBack(by) => format!("{clock} jumps {} back", span(by)),
        Fault::ClockDrift { ppm } => format!("{clock} drifts by {ppm} ppm"),
        Fault::SlowDisk { factor } => format!("{disk} takes {} times as long to sync", short(factor)),
        Fault::SyncFails(share) => format!("{disk} fails {share} of syncs"),
        Fault::SyncLies(share) => format!("{disk} confirms {share} of syncs without doing them"),
        Fault::BitFlips(bits) => format!("{disk} is corrupted, with {} flipped", counted(bits.into(), "bit")),
        Fault::Truncate(size) => format!("the longest file of {who} loses up to {size} from its end"),
        Fault::Misdirect(count) => format!("{disk} has {} overwritten", counted(count.into(), "sector")),
        Fault::Stale(share) => format!("{disk} begins to lose the writes to {share} of sectors"),
        Fault::HotKey(share) => format!("a hot key takes {share} of the clients' operations"),
        Fault::Buggify(share) => format!("{who} take{s} rare code paths with a probability of {share}"),
        Fault::Lie { kind, share } => match kind {
            ByzantineMode::Replay => format!("{who} replace{s} {share} of {its} messages with earlier ones"),
            ByzantineMode::Forge => format!("{who} forge{s} the sender of {share} of {its} messages"),
            ByzantineMode::Equivocate => format!("{who} equivocate{s} in {share} of {its} messages"),
        },
        _ => return None,
    })
}

/// Says "cut off" only of a partition that blocks every message between two sides that include all nodes.
fn partition(record: &Record, index: usize) -> String {
    let fault = &record.faults[index];
    let Some(Fault::Partition { shape, clients, share, message_kind }) = fault.planned() else {
        return format!("the network splits: {}", fault.detail);
    };
    let clients = if *clients && *shape != PartitionShape::Clients { ", for clients too" } else { "" };
    let nodes = |side: &[Peer]| side.iter().filter(|peer| !peer.is_client()).count() as u32;
    let scope = match (message_kind, *share == Ratio::ONE, sides(record, index)) {
        (None, true, Some([one, other])) if nodes(one) + nodes(other) >= record.own_nodes() => {
            let (few, rest) = if nodes(one) <= nodes(other) { (one, other) } else { (other, one) };
            let is = if few.len() == 1 { "is" } else { "are" };
            let from =
                (nodes(few) == nodes(rest)).then(|| format!(" from {}", titled(record, rest, fault.at)));
            return format!(
                "{} {is} cut off{}{clients}",
                titled(record, few, fault.at),
                from.unwrap_or_default()
            );
        }
        (None, true, _) => String::new(),
        (None, false, _) => format!(" for {share} of the messages"),
        (Some(kind), true, _) => format!(" for \"{kind}\" messages"),
        (Some(kind), false, _) => format!(" for {share} of \"{kind}\" messages"),
    };
    if let Some((_, link)) = single_link(record, index) {
        return format!("{link} is cut");
    }
    let way =
        if matches!(shape, PartitionShape::Outbound | PartitionShape::Inbound) { " one way" } else { "" };
    format!("the network splits{way}{scope}{clients}: {}", fault.detail)
}

/// Lists peers, each with its role at `at` if one node holds that role at a time and this one has not gone down since.
fn titled(record: &Record, peers: &[Peer], at: Time) -> String {
    let roles = Roles::of(record);
    let before = &record.statuses[..record.statuses.partition_point(|change| change.at <= at)];
    let mut words = Vec::from_iter(peers.iter().map(|&peer| {
        let downs = record
            .lives
            .iter()
            .filter(|change| matches!(change.life, ProcessEvent::Crashed | ProcessEvent::Halted));
        let down = downs.rev().find(|change| change.node == peer && change.at < at).map(|change| change.at);
        let status =
            before.iter().rfind(|change| change.node == peer).filter(|change| Some(change.at) > down);
        match status.filter(|change| roles.class_of(&change.role).is_exclusive()) {
            Some(change) => (true, format!("the {} {}", change.role, record.name_of(peer))),
            None => (false, record.name_of(peer)),
        }
    }));
    // "The leader n0, n1 and n2" would read as three leaders.
    words.sort_by_key(|(has_title, _)| *has_title);
    join(words.into_iter().map(|(_, word)| word))
}

fn span(time: SimDuration) -> String {
    duration(time.0 as f64)
}
