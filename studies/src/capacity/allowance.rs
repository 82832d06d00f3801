//! Applies an objective to each entry point, to degraded replies and to the waits of failed operations.
//!
//! Each part of the objective allows a share of the operations to miss it. A trial is hopeless once it has spent that.

use std::collections::BTreeMap;

use checks::metric;
use checks::metric::availability::in_flight::is_open;
use checks::metric::declaration::Kind;
use checks::metric::on_request::{Figure, Selection, Statistic};
use checks::metric::served::{Aspect, Percentile, Waits, entry_point};
use scenarios::campaigns::run_summary::{AVAILABILITY, ERROR_RATE};
use scenarios::format::schema::CheckSpec;
use sim_core::records::Record;
use sim_core::records::terminology::MethodNames;
use sim_core::types::number::percent_trimmed;
use sim_core::{Entry, SimDuration, Time};

use crate::options::goal::Requirement;

/// The share of degraded replies that any objective allows.
const DEGRADED_MIN: f64 = 0.01;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Miss {
    Failure,
    Degraded,
    Slower(SimDuration),
}

/// The operations of an entry point, and those with each miss.
#[derive(Clone)]
struct Counts {
    operations: f64,
    misses: Vec<f64>,
}

/// By entry point. `None` stands for all.
type Tally<'m> = BTreeMap<Option<&'m str>, Counts>;

pub(super) struct Allowances {
    misses: Vec<Miss>,
    /// The share of each miss that an entry point may have.
    shares: Vec<(Option<String>, Vec<f64>)>,
    methods: MethodNames,
    /// A phrase for each miss that is beyond the objective even under a light load.
    pub(super) exemptions: Vec<String>,
}

impl Allowances {
    /// An entry point may have the misses of `light`, a run under a light load, and those of the objective besides.
    pub(super) fn of(bounds: &[Requirement], checks: &[CheckSpec], light: &Record) -> Allowances {
        let (misses, stated): (Vec<Miss>, Vec<f64>) = stated(bounds, checks).into_iter().unzip();
        let empty =
            Allowances { misses, shares: Vec::new(), methods: light.methods.clone(), exemptions: Vec::new() };
        let (mut shares, mut exemptions) = (Vec::new(), Vec::new());
        for (name, Counts { operations, misses }) in empty.tally(light, Time::ZERO, light.ended) {
            let mut own = Vec::new();
            for ((miss, share), usual) in empty.misses.iter().zip(&stated).zip(misses) {
                let is_bounded =
                    name.is_some_and(|name| bounds.iter().any(|bound| miss.is_bounded_by(bound, name)));
                own.push(if is_bounded { 1.0 } else { share + with_chance(usual) / operations });
                if !is_bounded && usual > with_chance(share * operations) {
                    exemptions.push(miss.phrase(name, usual / operations));
                }
            }
            shares.push((name.map(String::from), own));
        }
        Allowances { shares, exemptions, ..empty }
    }

    /// Returns a phrase for the first allowance that the operations since `from` have spent, `now` that the share
    /// `progress` of them has arrived.
    pub(super) fn spent(&self, record: &Record, [from, now]: [Time; 2], progress: f64) -> Option<String> {
        let tally = self.tally(record, from, now);
        self.shares.iter().find_map(|(name, shares)| {
            let Counts { operations, misses } = tally.get(&name.as_deref())?;
            let index = (0..shares.len())
                .find(|index| misses[*index] > with_chance(shares[*index] * operations / progress))?;
            Some(self.misses[index].phrase(name.as_deref(), misses[index] / operations))
        })
    }

    fn tally(&self, record: &Record, from: Time, now: Time) -> Tally<'_> {
        let (entries, waits) = (&record.history.entries, Waits::of(record, now));
        let zero = Counts { operations: 0.0, misses: vec![0.0; self.misses.len()] };
        let mut total = zero.clone();
        let mut tally = Tally::new();
        for entry in &entries[entries.partition_point(|entry| entry.invoked < from)..] {
            let own = tally.entry(Some(entry_point(&self.methods, entry))).or_insert_with(|| zero.clone());
            own.operations += 1.0;
            total.operations += 1.0;
            for (index, _) in self.misses.iter().enumerate().filter(|(_, miss)| miss.is_in(entry, &waits)) {
                own.misses[index] += 1.0;
                total.misses[index] += 1.0;
            }
        }
        if tally.len() == 1 {
            tally.clear();
        }
        tally.insert(None, total);
        tally
    }
}

impl Miss {
    fn phrase(self, entry_point: Option<&str>, share: f64) -> String {
        let whose = entry_point.map_or(String::new(), |name| format!(" of {name}"));
        let what = match self {
            Miss::Failure => "fail".into(),
            Miss::Degraded => "get a degraded reply".into(),
            Miss::Slower(limit) => format!("take over {limit}"),
        };
        format!("{} of the operations{whose} {what}", percent_trimmed(share, 1))
    }

    /// Returns whether a bound states this miss for one entry point.
    fn is_bounded_by(self, Requirement { metric: name, .. }: &Requirement, entry_point: &str) -> bool {
        match self {
            Miss::Failure => *name == Aspect::Replies.metric(Some(entry_point)),
            Miss::Degraded => *name == Aspect::FullReplies.metric(Some(entry_point)),
            Miss::Slower(_) => {
                matches!(metric::kind(name), Some(Kind::Latency | Kind::Wait))
                    && (metric::family(name).is_some_and(|(_, part)| part == entry_point)
                        || Selection::parse(name).is_some_and(|own| own.whom.as_deref() == Some(entry_point)))
            }
        }
    }

    fn is_in(self, entry: &Entry, waits: &Waits) -> bool {
        match self {
            Miss::Failure => !entry.is_ok() && !is_open(entry),
            Miss::Degraded => entry.is_degraded(),
            Miss::Slower(limit) => waits.get(entry) > limit,
        }
    }
}

/// Returns the share of all operations above the percentile that a metric takes of their latencies or waits.
fn tail_of(name: &str) -> Option<f64> {
    Percentile::of_metric(name).map(Percentile::tail).or_else(|| match Selection::parse(name)? {
        Selection { figure: Figure::Latency(rank @ Statistic::Percentile(_)), whom: None, when: None } => {
            Some(1.0 - rank.share()?)
        }
        _ => None,
    })
}

/// Returns a number that a Poisson count with this mean rarely exceeds.
fn with_chance(count: f64) -> f64 {
    count + 2.0 * count.sqrt() + 3.0
}

/// Returns the share of each miss that an objective allows.
fn stated(bounds: &[Requirement], checks: &[CheckSpec]) -> Vec<(Miss, f64)> {
    let mut all = Vec::new();
    for Requirement { metric, below, bound, .. } in bounds {
        let slower = |tail| (Miss::Slower(SimDuration::from_secs_f64(bound.max(0.0) / 1e3)), tail);
        all.extend(match (metric.as_str(), below) {
            (AVAILABILITY, false) => Some((Miss::Failure, 1.0 - bound)),
            (name, false) if name == Aspect::FullReplies.metric(None) => Some((Miss::Degraded, 1.0 - bound)),
            (ERROR_RATE, true) => Some((Miss::Failure, *bound)),
            (name, true) => tail_of(name).map(slower),
            _ => None,
        });
    }
    for check in checks {
        match check {
            CheckSpec::Available(share) => all.push((Miss::Failure, 1.0 - share.get())),
            CheckSpec::Latency { share, below } => all.push((Miss::Slower(*below), 1.0 - share.get())),
            CheckSpec::Objective { share, within, .. } => {
                all.extend([Miss::Failure, Miss::Slower(*within)].map(|miss| (miss, 1.0 - share.get())));
            }
            _ => {}
        }
    }
    if bounds.iter().all(|bound| bound.metric != Aspect::FullReplies.metric(None)) {
        let failures = all.iter().filter(|(miss, _)| *miss == Miss::Failure).map(|(_, share)| *share);
        all.push((Miss::Degraded, failures.fold(DEGRADED_MIN, f64::max)));
    }
    all
}
