//! The verb and the amount of each kind of fault.

use std::str::FromStr;

use sim_core::env::disk::Crash;
use sim_core::faults::{ByzantineMode, Fault, PartitionShape, StallScope};
use sim_core::{Distribution, Ratio, SimDuration};

use crate::synonyms;
use crate::syntax::{ParseError, distributions, letters};

/// The first word of a fault's line.
#[derive(Clone, Copy, Debug)]
pub struct Verb {
    pub name: &'static str,
    /// The variant of [`Fault`].
    pub kind: &'static str,
    /// A sample of the amount, if the verb has one.
    pub sample: &'static str,
}

const fn verb(name: &'static str, kind: &'static str, sample: &'static str) -> Verb {
    Verb { name, kind, sample }
}

pub const VERBS: [Verb; 35] = [
    verb("crash", "Crash", ""),
    verb("kill", "Crash", ""),
    verb("tear", "Crash", ""),
    verb("wipe", "Crash", ""),
    verb("restart", "Restart", ""),
    verb("pause", "Pause", ""),
    verb("slow", "Slow", "3x"),
    verb("partition", "Partition", ""),
    verb("isolate", "Partition", ""),
    verb("loss", "Loss", "10%"),
    verb("delay", "Delay", "50ms"),
    verb("duplicate", "Duplicate", "10%"),
    verb("reorder", "Reorder", "10% 20ms"),
    verb("bandwidth", "Bandwidth", "1MB/s"),
    verb("corrupt", "Corrupt", "1%"),
    verb("mtu", "Mtu", "1400B"),
    verb("clock_forward", "ClockForward", "500ms"),
    verb("clock_back", "ClockBack", "500ms"),
    verb("clock_drift", "ClockDrift", "1000ppm"),
    verb("slow_disk", "SlowDisk", "10x"),
    verb("sync_fails", "SyncFails", "10%"),
    verb("sync_lies", "SyncLies", "10%"),
    verb("bit_flips", "BitFlips", "1"),
    verb("truncate", "Truncate", "100B"),
    verb("misdirect", "Misdirect", "1"),
    verb("stale", "Stale", "10% for 2s"),
    verb("hot_key", "HotKey", "50%"),
    verb("buggify", "Buggify", "10%"),
    verb("lie", "Lie", "equivocate"),
    verb("errors", "Errors", "10%"),
    verb("disk_full", "DiskFull", ""),
    verb("stall", "Stall", "server"),
    verb("hold", "Hold", ""),
    verb("run", "Run", "COMMAND"),
    verb("reset", "Reset", ""),
];

/// The shapes that a word after `partition` selects.
pub(super) const SHAPES: [(&str, PartitionShape); 8] = [
    ("halves", PartitionShape::Halves),
    ("ring", PartitionShape::MajoritiesRing),
    ("shatter", PartitionShape::Shatter),
    ("bridge", PartitionShape::Bridge),
    ("outbound", PartitionShape::Outbound),
    ("inbound", PartitionShape::Inbound),
    ("into minority", PartitionShape::Minority),
    ("from clients", PartitionShape::Clients),
];

const LIES: [(&str, ByzantineMode); 3] = [
    ("replay", ByzantineMode::Replay),
    ("forge", ByzantineMode::Forge),
    ("equivocate", ByzantineMode::Equivocate),
];

const STALLS: [(&str, StallScope); 3] =
    [("server", StallScope::Server), ("process", StallScope::Process), ("thread", StallScope::Thread)];

/// The words between a verb and the times. Reading an amount removes it, so that the target remains.
pub(super) struct Words<'a>(pub(super) Vec<&'a str>);

impl Words<'_> {
    /// Takes the last word that `read` accepts.
    fn take<T>(&mut self, read: impl Fn(&str) -> Option<T>) -> Option<T> {
        let (index, value) =
            self.0.iter().enumerate().rev().find_map(|(index, word)| Some((index, read(word)?)))?;
        self.0.remove(index);
        Some(value)
    }

    /// Takes an amount with a unit, or 0. Another bare number is a count of nodes, and so is the share in `30% of the nodes`.
    /// In `10% of stock`, the share is the amount if there is no other.
    fn amount<T: FromStr>(&mut self) -> Option<T> {
        let rest = |index: usize| &self.0[index + 1..];
        let is_count = |word: &str| word.parse::<u32>().is_ok_and(|count| count > 0);
        let words = self.0.iter().enumerate().rev().filter(|(index, word)| {
            !is_count(word)
                && !matches!(rest(*index), ["nodes", ..] | ["of", "nodes", ..] | ["of", "the", "nodes", ..])
        });
        let amounts = words.filter_map(|(index, word)| Some((index, word.parse().ok()?)));
        let (index, amount) = amounts.min_by_key(|(index, _)| rest(*index).first() == Some(&"of"))?;
        self.0.remove(index);
        Some(amount)
    }

    /// Takes a keyword and the amount after it.
    pub(super) fn after<T: FromStr>(&mut self, keyword: &str) -> Option<T> {
        let index = self.0.iter().position(|word| *word == keyword)?;
        let amount = self.0.get(index + 1)?.parse().ok()?;
        self.0.drain(index..=index + 1);
        Some(amount)
    }

    fn number(&mut self, unit: &str) -> Option<f64> {
        self.take(|word| word.strip_suffix(unit)?.parse().ok())
    }

    fn distribution(&mut self) -> Option<Distribution> {
        let places =
            (1..=3).rev().flat_map(|length| (length..=self.0.len()).map(move |end| end - length..end));
        let (place, found) = places
            .filter_map(|place| Some((place.clone(), distributions::of_words(&self.0[place])?)))
            .next()?;
        self.0.drain(place);
        Some(found)
    }

    /// Takes a phrase, and returns whether it was there.
    pub(super) fn phrase(&mut self, phrase: &str) -> bool {
        let wanted: Vec<&str> = phrase.split(' ').collect();
        let start = self.0.windows(wanted.len()).position(|words| words == wanted);
        start.map(|start| self.0.drain(start..start + wanted.len())).is_some()
    }

    pub(super) fn choice<T: Clone>(&mut self, choices: &[(&str, T)]) -> Option<T> {
        choices.iter().find(|(name, _)| self.phrase(name)).map(|(_, value)| value.clone())
    }
}

/// Returns the verb that begins `words`, its sample, and its length in words: `slow disk` is `slow_disk`.
pub(super) fn find(words: &[&str]) -> Option<(&'static str, &'static str, usize)> {
    [2, 1].into_iter().find_map(|length| {
        let typed = letters(&words.get(..length)?.concat());
        let named = |name: &str| VERBS.iter().find(|verb| letters(verb.name) == letters(name));
        named(&typed)
            .or_else(|| synonyms::FAULTS.meanings_of(&typed).find_map(named))
            .map(|verb| (verb.name, verb.sample, length))
    })
}

/// Reads the fault of a verb other than `partition` and `isolate`. Returns `None` if its amount is missing.
pub(super) fn read(verb: &str, words: &mut Words<'_>) -> Option<Fault> {
    words.phrase("by");
    Some(match verb {
        "crash" => Fault::Crash(Crash::LoseUnsynced),
        "kill" => Fault::Crash(Crash::KeepAll),
        "tear" => Fault::Crash(Crash::Torn),
        "wipe" => Fault::Crash(Crash::Wipe),
        "restart" => Fault::Restart,
        "pause" => Fault::Pause,
        "slow" => match (words.number("x"), words.amount()) {
            (None, None) => return None,
            (factor, extra) => {
                Fault::Slow { factor: factor.unwrap_or(1.0), extra: extra.unwrap_or_default() }
            }
        },
        "loss" => Fault::Loss(words.amount()?),
        "delay" => Fault::Delay(words.distribution()?),
        "duplicate" => Fault::Duplicate(words.amount()?),
        "reorder" => Fault::Reorder { share: words.amount()?, by: words.amount()? },
        "bandwidth" => Fault::Bandwidth(words.amount()?),
        "corrupt" => Fault::Corrupt(words.amount()?),
        "mtu" => Fault::Mtu(words.amount()?),
        "clock_forward" => Fault::ClockForward(words.amount()?),
        "clock_back" => Fault::ClockBack(words.amount()?),
        "clock_drift" => {
            Fault::ClockDrift { ppm: words.number("ppm").or_else(|| Some(words.number("%")? * 1e4))? }
        }
        "slow_disk" => Fault::SlowDisk { factor: words.number("x")? },
        "sync_fails" => Fault::SyncFails(words.amount()?),
        "sync_lies" => Fault::SyncLies(words.amount()?),
        "bit_flips" => Fault::BitFlips(words.take(|word| word.parse().ok())?),
        "truncate" => Fault::Truncate(words.amount()?),
        "misdirect" => Fault::Misdirect(words.take(|word| word.parse().ok())?),
        "stale" => Fault::Stale(words.amount()?),
        "hot_key" => Fault::HotKey(words.amount()?),
        "buggify" => Fault::Buggify(words.amount()?),
        "lie" => Fault::Lie {
            kind: words.choice(&LIES).unwrap_or(ByzantineMode::Equivocate),
            share: words.amount().unwrap_or(Ratio::ONE),
        },
        "errors" => Fault::Errors(words.amount()?),
        "disk_full" => Fault::DiskFull,
        "stall" => Fault::Stall(words.choice(&STALLS)?),
        "hold" => Fault::Hold { from: None, port: None },
        "run" => Fault::Run(words.0.pop()?.into()),
        "reset" => Fault::Reset { from: None },
        _ => unreachable!("{verb} is in VERBS"),
    })
}

/// The error for a verb without its amount. `head` is the line before its times.
pub(super) fn missing_amount(verb: &str, sample: &str, head: &str) -> ParseError {
    // A number at the end lacks only its unit.
    let has_number = head.rsplit(' ').next().is_some_and(|word| word.parse::<f64>().is_ok());
    let unit = sample.split(' ').next().unwrap_or(sample).trim_start_matches(char::is_numeric);
    let meant = if has_number { format!("{head}{unit}") } else { format!("{head} {sample}") };
    ParseError::new(format!("`{verb}` needs an amount, such as {sample}")).correcting(head, &meant)
}

/// Returns the verb and the amount of a fault other than a partition. They may not say all about it.
pub(super) fn write(fault: &Fault) -> Option<(&'static str, String)> {
    let amount = match fault {
        Fault::Crash(crash) => {
            let verb = match crash {
                Crash::LoseUnsynced => "crash",
                Crash::KeepAll => "kill",
                Crash::Torn => "tear",
                Crash::Wipe => "wipe",
            };
            return Some((verb, String::new()));
        }
        Fault::Slow { factor, extra: SimDuration::ZERO } | Fault::SlowDisk { factor } => format!("{factor}x"),
        Fault::Slow { factor: 1.0, extra } => extra.to_string(),
        Fault::Slow { factor, extra } => format!("{factor}x {extra}"),
        Fault::Loss(share)
        | Fault::Duplicate(share)
        | Fault::Corrupt(share)
        | Fault::SyncFails(share)
        | Fault::SyncLies(share)
        | Fault::Stale(share)
        | Fault::HotKey(share)
        | Fault::Buggify(share)
        | Fault::Errors(share) => share.to_string(),
        Fault::Delay(delay) => distributions::in_words(delay)?,
        Fault::Reorder { share, by } => format!("{share} by {by}"),
        Fault::Bandwidth(bandwidth) => bandwidth.to_string(),
        Fault::Mtu(size) | Fault::Truncate(size) => size.to_string(),
        Fault::ClockForward(step) | Fault::ClockBack(step) => step.to_string(),
        Fault::ClockDrift { ppm } => format!("{ppm}ppm"),
        Fault::BitFlips(count) | Fault::Misdirect(count) => count.to_string(),
        Fault::Lie { kind, share } if *share == Ratio::ONE => name_in(&LIES, kind)?.into(),
        Fault::Lie { kind, share } => format!("{} {share}", name_in(&LIES, kind)?),
        Fault::Stall(scope) => name_in(&STALLS, scope)?.into(),
        Fault::Run(command) => command.clone(),
        _ => String::new(),
    };
    Some((find(&[fault.name()])?.0, amount))
}

pub(super) fn name_in<T: PartialEq>(choices: &[(&'static str, T)], value: &T) -> Option<&'static str> {
    choices.iter().find(|(_, own)| own == value).map(|(name, _)| *name)
}
