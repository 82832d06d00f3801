//! Keeps a candidate from winning a metric by giving users fewer replies, or lesser ones, than another gives them.

use std::collections::BTreeSet;

use checks::metric;
use checks::metric::declaration::Kind;
use checks::metric::served::{Aspect, Percentile};
use scenarios::campaigns::run_summary::ERROR_RATE;
use scenarios::campaigns::{Candidate, RunTable};

use super::pair::{covers, means};
use super::{Loss, Pair};
use crate::options::goal::Requirement;

/// A loss of replies, or of one entry point's speed, against the candidate that is best in that.
#[derive(Clone, Debug)]
pub(crate) struct Shortfall {
    loss: Loss,
    rival: String,
}

/// The shortfalls of each candidate, the largest first.
#[derive(Clone, Debug)]
pub(crate) struct Shortfalls(Vec<Vec<Shortfall>>);

/// The runs of a study, and the failures that its user accepts.
pub(crate) struct Field<'a> {
    pub(crate) candidates: &'a [Candidate],
    pub(crate) runs: &'a RunTable,
    pub(crate) seeds: &'a [u64],
    pub(crate) bounds: &'a [Requirement],
}

impl Field<'_> {
    /// Compares the `sound` candidates. One outside the bounds sets a standard for those `within` only in hidden losses.
    pub(crate) fn shortfalls(&self, sound: &[usize], within: &[usize]) -> Shortfalls {
        let mut all = self.among(sound);
        if within.len() < sound.len() {
            let narrow = self.among(within);
            for &candidate in within {
                all[candidate] =
                    hidden(&all[candidate]).into_iter().chain(&narrow[candidate]).cloned().collect();
            }
        }
        Shortfalls(all)
    }

    /// The contender whose largest shortfall is the least has none.
    fn among(&self, contenders: &[usize]) -> Vec<Vec<Shortfall>> {
        let alone: Vec<Pair<'_>> = contenders.iter().map(|c| self.pair(*c, *c)).collect();
        let entry_points: BTreeSet<Option<&str>> = alone.iter().flat_map(Pair::entry_points).collect();
        let mut all = vec![Vec::new(); self.candidates.len()];
        for entry_point in entry_points {
            let wait = entry_point.map(|_| (Aspect::Wait(Percentile::P50), -1.0));
            for (aspect, sign) in [(Aspect::Replies, 1.0), (Aspect::FullReplies, 1.0)].into_iter().chain(wait)
            {
                let merit = |own: &Pair<'_>| {
                    Some((
                        sign * means(&own.values(&|run| run.aspect(entry_point, aspect)))?[0],
                        own.candidate,
                    ))
                };
                if let Some((_, best)) =
                    alone.iter().rev().filter_map(merit).max_by(|a, b| a.0.total_cmp(&b.0))
                {
                    contenders.iter().for_each(|c| {
                        all[*c].extend(self.shortfall(self.pair(*c, best), entry_point, aspect))
                    });
                }
            }
        }
        let largest = |own: &[Shortfall]| own.iter().map(|one| one.loss.size).fold(0.0, f64::max);
        let unavoidable = contenders.iter().map(|c| largest(&all[*c])).fold(f64::INFINITY, f64::min);
        for own in &mut all {
            own.retain(|Shortfall { loss, .. }| loss.size * (loss.least() / loss.gap()) > unavoidable);
            own.sort_by(|a, b| b.loss.size.total_cmp(&a.loss.size));
        }
        all
    }

    fn pair(&self, candidate: usize, rival: usize) -> Pair<'_> {
        Pair { runs: self.runs, seeds: self.seeds, candidate, rival, margin: 0.0 }
    }

    fn shortfall(&self, pair: Pair<'_>, entry_point: Option<&str>, aspect: Aspect) -> Option<Shortfall> {
        let loss = pair.of_aspect(entry_point, aspect).filter(|loss| loss.least() > loss.tolerance())?;
        // A system that is slower everywhere hides nothing.
        let is_plain = matches!(aspect, Aspect::Wait(_))
            && pair.of_aspect(None, aspect).is_some_and(|total| covers(&total, &loss));
        (!is_plain && !self.accepts(&loss, aspect))
            .then(|| Shortfall { loss, rival: self.candidates[pair.rival].label.clone() })
    }

    /// Returns whether the closest bound allows what is left after a loss.
    fn accepts(&self, loss: &Loss, aspect: Aspect) -> bool {
        let [_, left] = loss.means;
        if let Aspect::Wait(_) = aspect {
            let is_of_time =
                |bound: &Requirement| matches!(metric::kind(&bound.metric), Some(Kind::Latency | Kind::Wait));
            return self.bounds.iter().any(|bound| is_of_time(bound) && bound.holds(left));
        }
        let holds = |name: &str, value: f64| {
            Some(self.bounds.iter().find(|bound| bound.metric == name)?.holds(value))
        };
        let names = [loss.metric.clone(), aspect.metric(None), Aspect::Replies.metric(None)];
        names
            .iter()
            .find_map(|name| holds(name, left))
            .or_else(|| holds(ERROR_RATE, 1.0 - left))
            .unwrap_or(false)
    }
}

impl Shortfalls {
    /// Returns the reason why a candidate may not win by `metrics`, taken together.
    pub(crate) fn against(&self, candidate: usize, metrics: &[&str]) -> Option<&Shortfall> {
        let own = Some(&self.0[candidate]).filter(|own| !own.is_empty())?;
        let has =
            |is_meant: fn(Kind) -> bool| metrics.iter().filter_map(|name| metric::kind(name)).any(is_meant);
        if has(Kind::counts_replies) {
            // Such a metric weighs the failures of all operations itself.
            hidden(own)
        } else {
            hidden(own).or(total(own)).filter(|_| has(Kind::rewards_failures))
        }
    }
}

fn total(all: &[Shortfall]) -> Option<&Shortfall> {
    all.iter().find(|one| !one.loss.is_hidden())
}

fn hidden(all: &[Shortfall]) -> Option<&Shortfall> {
    all.iter().find(|one| {
        one.loss.is_hidden() && total(all).is_none_or(|total| one.loss.size > 2.0 * total.loss.size)
    })
}

impl Shortfall {
    /// Says why the candidate with this label does not win, and how to let it.
    pub(crate) fn objection(&self, label: &str) -> String {
        let [best, own] = self.loss.amounts();
        format!(
            "{label} only looks better: its {} is {own}, against {best} with {}. To accept that, bound it with --require",
            self.loss.subject(),
            self.rival
        )
    }
}
