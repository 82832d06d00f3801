//! Summarizes a comparison in sentences: the result for each metric, any caveats, and a recommendation.

use checks::metric::descriptor::Better;
use checks::stats::paired::LEVEL;
use checks::stats::permutation_test::sign_test;
use sim_core::types::number::{difference_with_interval, rounded_to, ungrouped};

use super::Plan;
use super::answers::Question;
use super::comparison::{Bound, Comparison, MetricComparison, pairs};
use super::standing::Standing;
use super::undone::none_may_win;
use crate::harm::shortfall::Shortfalls;
use crate::intervals;
use crate::looks::Decision;

/// Returns the minimum number of seeds for a significant result. With fewer, even winning on every seed could be
/// chance, given the number of pairs tested.
fn min_seeds(found: &Comparison) -> u64 {
    let pairs = found.metrics.values().flat_map(|metric| &metric.differences);
    seeds_for_pairs(pairs.filter(|diff| diff.smaller + diff.greater > 0).count())
}

/// Returns the number of seeds on which one side must always win for a sign test to be significant, after correcting
/// for `pairs` tests.
fn seeds_for_pairs(pairs: usize) -> u64 {
    let mut chance = pairs.max(1) as f64 * 2.0;
    let mut seed_count = 0;
    while chance >= LEVEL {
        chance /= 2.0;
        seed_count += 1;
    }
    seed_count
}

/// Returns the summary sentences. The last one is the recommendation.
pub(super) fn conclusions(plan: &Plan, found: &Comparison, standing: &Standing) -> Vec<String> {
    let has_selection = !plan.metrics.is_empty();
    let missing = plan.metrics.iter().filter(|metric| !found.metrics.contains_key(&metric.name));
    let mut sentences = candidate_notes(found, &|c| found.is_sound(c) || standing.sound[c]);
    sentences.extend(standing.notes(found));
    sentences.extend(
        missing.map(|metric| format!("{}: no seed has this metric for every candidate", metric.name)),
    );
    sentences.extend(standing.reservations.sentences(found));
    if found.is_outage() || !standing.may_win.contains(&true) {
        let metrics = found.metrics.iter().filter(|_| has_selection);
        sentences.extend(metrics.filter_map(|(name, metric)| differences(found, name, metric)));
        sentences.extend(
            found.bounds.iter().filter(|_| !found.is_outage()).map(|bound| bound_summary(found, bound)),
        );
        sentences.push(if found.is_outage() { ALL_OUT } else { none_may_win(&standing.undone) }.into());
        return sentences;
    }
    if !has_selection {
        sentences.extend(all_metrics_summary(found, standing));
        return sentences;
    }
    for (name, metric) in &found.metrics {
        sentences.extend(missing_metric_note(found, name, metric));
        sentences.extend(precision_note(plan, name, metric));
    }
    // Before the recommendations, name the smallest candidate that passes its checks.
    sentences.extend(
        found
            .smallest_passing(
                &plan.candidates.iter().map(|candidate| &candidate.loaded).collect::<Vec<_>>(),
                &standing.sound,
            )
            .filter(|_| !standing.reservations.are_tried()),
    );
    sentences.extend(found.metrics.iter().map(|(name, metric)| conclude(found, standing, name, metric)));
    sentences.extend(found.bounds.iter().map(|bound| bound_summary(found, bound)));
    sentences.extend(match standing.reservations.answer(&Question::Overall, found) {
        None if found.bounds.is_empty() => overall(found, standing),
        None => best_within_bounds(plan, found, standing),
        reserved => reserved,
    });
    // Even the best candidate may be bad. Put the warning in the last sentence, which may be all the user reads.
    let is_seldom_right = |unexpected: &u64| unexpected * 2 > found.seeds.len() as u64;
    if let Some(last) = sentences.last_mut().filter(|_| found.unexpected.iter().all(is_seldom_right)) {
        last.push_str("; but every candidate had an unexpected result in most runs");
    }
    sentences
}

const ALL_OUT: &str =
    "Every candidate has an outage in most runs: none is recommended. Add capacity, or lower the load";

impl Comparison {
    /// Returns the sentences about unexpected results, failed checks and outages, the most important first.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        self.is_outage()
            .then(|| ALL_OUT.to_string())
            .into_iter()
            .chain(candidate_notes(self, &|c| self.is_sound(c)))
            .collect()
    }

    /// Returns a sentence if the comparison has too few seeds for any difference to be significant.
    #[must_use]
    pub fn few_seeds_note(&self) -> Option<String> {
        let (required, seed_count) = (min_seeds(self), self.seeds.len() as u64);
        (seed_count < required).then(|| {
            format!("{seed_count} seeds are too few for a significant difference; this comparison requires {required}")
        })
    }
}

/// Reports each candidate's unexpected results, failed checks and outages.
fn candidate_notes(found: &Comparison, is_sound: &dyn Fn(usize) -> bool) -> Vec<String> {
    let all = || 0..found.labels.len();
    let unexpected = all().filter_map(|c| unexpected_note(found, c, is_sound(c)));
    let failed = all().filter(|c| !is_sound(*c)).filter_map(|c| failed_check_note(found, c));
    unexpected.chain(failed).chain(all().filter_map(|c| found.outage_summary(c))).collect()
}

/// Reports a candidate's runs with unexpected verdicts, with a command to replay the first.
fn unexpected_note(found: &Comparison, candidate: usize, is_sound: bool) -> Option<String> {
    let (count, seed) = (found.unexpected[candidate], found.unexpected_first[candidate]?);
    let (scenario, overrides, _) = &found.scenarios[candidate];
    let but = match (0..found.labels.len()).min_by_key(|c| found.unexpected[*c]) {
        Some(soundest) if !is_sound && found.unexpected[soundest] < count => {
            format!(", more than {}; not recommended", found.labels[soundest])
        }
        _ => String::new(),
    };
    Some(format!(
        "{}: {count} of {} runs had an unexpected result{but}; the first: {}",
        found.labels[candidate],
        found.seeds.len(),
        scenarios::runner::replay::command("run", scenario, overrides, seed)
    ))
}

/// Reports a candidate that fails a check while another candidate never does, even though its scenario expects the
/// failure.
fn failed_check_note(found: &Comparison, candidate: usize) -> Option<String> {
    if found.unexpected[candidate] > 0 || found.failed[candidate] == 0 {
        return None;
    }
    let other = (0..found.labels.len()).find(|c| found.failed[*c] == 0 && found.is_sound(*c))?;
    Some(format!(
        "{}: a check fails in {} of {} runs, but in none of {}; not recommended",
        found.labels[candidate],
        found.failed[candidate],
        found.seeds.len(),
        found.labels[other]
    ))
}

/// Summarizes a comparison with no selected metrics: one sentence per metric with a significant difference, and one for
/// the rest.
fn all_metrics_summary(found: &Comparison, standing: &Standing) -> Vec<String> {
    if let Some(note) = found.few_seeds_note() {
        return vec![format!("{note}. Add seeds, or select metrics with --metric")];
    }
    let is_significant = |metric: &MetricComparison| (0..found.labels.len()).any(|c| metric.is_different(c));
    let (clear, other): (Vec<_>, Vec<_>) =
        found.metrics.iter().partition(|(_, metric)| is_significant(metric));
    let mut sentences: Vec<String> =
        clear.into_iter().map(|(name, metric)| conclude(found, standing, name, metric)).collect();
    if !other.is_empty() {
        sentences.push(format!("no significant difference in the other {} metrics", other.len()));
    }
    sentences.push("For a recommendation, select metrics: --metric NAME,NAME".into());
    sentences
}

/// Warns if, for some seeds, at least one candidate's run lacks the metric.
fn missing_metric_note(found: &Comparison, name: &str, metric: &MetricComparison) -> Option<String> {
    let (runs, seed_count) = (metric.candidates[found.baseline].runs, found.seeds.len() as u64);
    (runs < seed_count).then(|| {
        let lack = found.labels.iter().zip(&metric.missing).filter(|(_, missing)| **missing > 0);
        let lack: Vec<String> = lack.map(|(label, missing)| format!("{label} lacks it in {missing}")).collect();
        format!(
            "{name}: only {runs} of {seed_count} seeds have this metric for every candidate ({}); the result ignores the others, \
             which may be the hard cases",
            lack.join(", ")
        )
    })
}

/// Returns whether the number of seeds has reached `seeds_max`.
fn is_at_seed_limit(plan: &Plan, seed_count: u64) -> bool {
    seed_count >= plan.seeds_max
}

/// Warns if the requested precision was not reached.
fn precision_note(plan: &Plan, name: &str, metric: &MetricComparison) -> Option<String> {
    let wanted = plan.precision?;
    let base = &metric.candidates[plan.baseline];
    let widest = metric.differences.iter().map(|difference| difference.ci95).fold(0.0, f64::max);
    if base.mean == 0.0 && widest > 0.0 {
        return Some(format!("{name}: the baseline's mean is 0, so --precision does not apply"));
    }
    // The precision target was relative to the baseline's mean over the first batch of seeds. The overall mean differs
    // slightly, so the test that follows allows some slack.
    let reached = widest / base.mean.abs();
    let reason = if is_at_seed_limit(plan, base.runs) {
        format!("--seeds-max {}", plan.seeds_max)
    } else {
        "later runs vary more than those of the first stage; start with more --seeds".into()
    };
    (reached > wanted * 1.05).then(|| {
        format!(
            "{name}: {:.2}% precision not reached: ± {:.2}% after {} seeds ({reason})",
            100.0 * wanted,
            100.0 * reached,
            base.runs
        )
    })
}

/// Formats a candidate's difference from the baseline, with its confidence interval and as a percentage of the
/// baseline's mean.
fn difference(found: &Comparison, metric: &MetricComparison, candidate: usize) -> String {
    let diff = &metric.differences[candidate];
    let base = metric.candidates[found.baseline].mean;
    let share = if base == 0.0 { String::new() } else { format!(", {:+.1}%", 100.0 * diff.mean / base) };
    // The sign test can establish a winner even when the interval of the mean includes zero.
    let always = match (diff.smaller, diff.greater) {
        _ if diff.mean.abs() > diff.ci95 || !metric.is_different(candidate) => String::new(),
        (0, greater) => format!(" (greater for all {greater} seeds that differ, by widely varying amounts)"),
        (smaller, _) => format!(" (less for all {smaller} seeds that differ, by widely varying amounts)"),
    };
    format!("{}{share}{always}", difference_with_interval(diff.mean, diff.ci95, diff.worlds))
}

/// Returns the recommendation for one metric, or says that the data is inconclusive.
fn conclude(found: &Comparison, standing: &Standing, name: &str, metric: &MetricComparison) -> String {
    let reserved = standing.reservations.answer(&Question::Metric(name.into()), found);
    reserved.unwrap_or_else(|| {
        recommend(found, standing, name, metric) + &standing.failures(found, name, metric.best)
    })
}

fn recommend(found: &Comparison, standing: &Standing, name: &str, metric: &MetricComparison) -> String {
    let (labels, base) = (&found.labels, &found.labels[found.baseline]);
    let seed_count = metric.candidates[found.baseline].runs;
    let required = min_seeds(found);
    if seed_count < required {
        return format!(
            "{name}: {seed_count} seeds are too few for a significant difference; this comparison requires {required}"
        );
    }
    let different: Vec<usize> = (0..labels.len()).filter(|c| metric.is_different(*c)).collect();
    if different.is_empty() {
        return no_difference(found, name, metric);
    }
    let Some(best) = metric.best else {
        return differences(found, name, metric).unwrap_or_default();
    };
    let eligible = standing.eligible(name);
    let frugal = found.cheapest_near_best(metric, best, |c| eligible[c]);
    if frugal != best {
        let lead = metric.candidates[best].mean - metric.candidates[frugal].mean;
        let gain = if metric.better == Better::Less { -lead } else { lead };
        let more = if found.costs.is_some() { "costs more" } else { "is larger" };
        let share = 100.0 * gain / metric.candidates[frugal].mean.abs();
        let gains = match share.is_finite() {
            true => format!("but gains only {} ({share:.1}%)", ungrouped(gain)),
            false => format!("but gains only {}", ungrouped(gain)),
        };
        let gains = if gain <= 0.0 { "and gains nothing".to_string() } else { gains };
        return format!("{name}: choose {}; {} {more} {gains}", labels[frugal], labels[best]);
    }
    // Do not list the baseline as a tie if the best candidate beat it in the paired test against the baseline, which is
    // more sensitive.
    let is_open = |c: &usize| *c != found.baseline || !metric.is_different(best);
    let alike = names(found, &metric.alike.iter().copied().filter(is_open).collect::<Vec<_>>());
    let but =
        if alike.is_empty() { String::new() } else { format!("; no significant difference from {alike}") };
    let pretender = standing.pretender(found, (name, metric), best);
    if best == found.baseline {
        if let Some(objection) = pretender {
            return format!("{name}: stay with {base}{but}; {objection}");
        }
        let gain = |c: &usize| metric.gain(*c);
        let worse = different.iter().copied().filter(|c| metric.gain(*c) < 0.0);
        let Some(next) = worse.max_by(|a, b| gain(a).total_cmp(&gain(b))) else {
            return format!("{name}: stay with {base}; {}{but}", standing.objection(name));
        };
        return format!(
            "{name}: stay with {base}; {} is worse by {}{but}",
            labels[next],
            difference(found, metric, next)
        );
    }
    let words = difference(found, metric, best);
    let is_plain = eligible[found.baseline] || metric.gain(best) >= 0.0;
    let objection = pretender.or_else(|| (!is_plain).then(|| standing.objection(name).into()));
    let though = objection.map_or(String::new(), |objection| format!("; {objection}"));
    format!("{name}: choose {} ({words} against {base}, {seed_count} seeds){but}{though}", labels[best])
}

/// Lists the candidates that differ significantly from the baseline, and by how much.
fn differences(found: &Comparison, name: &str, metric: &MetricComparison) -> Option<String> {
    let different = (0..found.labels.len()).filter(|c| metric.is_different(*c));
    let each: Vec<String> =
        different.map(|c| format!("{} by {}", found.labels[c], difference(found, metric, c))).collect();
    let base = &found.labels[found.baseline];
    (!each.is_empty()).then(|| format!("{name}: differences from {base}: {}", each.join("; ")))
}

/// Reports that no difference is significant, and how large a difference the data still allows.
fn no_difference(found: &Comparison, name: &str, metric: &MetricComparison) -> String {
    let (base, seed_count) = (&found.labels[found.baseline], metric.candidates[found.baseline].runs);
    if !metric.differences.iter().any(|diff| diff.smaller + diff.greater > 0) {
        // Rule of three: n runs all miss an event of probability p with probability (1 − p)ⁿ, which is 5% at p = 3/n.
        return format!(
            "{name}: no difference in {seed_count} seeds; up to {:.1}% of all seeds may still differ",
            300.0 / seed_count as f64
        );
    }
    let widest = metric.differences.iter().map(|diff| diff.ci95).fold(0.0, f64::max);
    let mostly = (0..found.labels.len()).find_map(|c| sign_test_note(found, metric, c));
    let but = mostly.or_else(|| multiple_tests_note(found, metric)).unwrap_or_default();
    format!(
        "{name}: no significant difference from {base} ({seed_count} seeds, ± {}){but}",
        rounded_to(widest, widest)
    )
}

/// Explains that, when many pairs are tested, some confidence intervals exclude 0 by chance and do not prove a
/// difference.
fn multiple_tests_note(found: &Comparison, metric: &MetricComparison) -> Option<String> {
    let compared = metric.differences.len().saturating_sub(1) * found.metrics.len();
    let candidate =
        metric.differences.iter().position(|diff| diff.worlds > 1 && diff.mean.abs() > diff.ci95)?;
    Some(format!(
        "; the interval of {} excludes 0, but 1 in 20 does so by chance, and this comparison has {compared}: add seeds, or \
         select fewer metrics",
        found.labels[candidate]
    ))
}

/// Reports a candidate that wins on most seeds (sign test) but whose few large losses cancel the gain in the mean.
fn sign_test_note(found: &Comparison, metric: &MetricComparison, candidate: usize) -> Option<String> {
    let diff = &metric.differences[candidate];
    let pairs = metric.differences.len().saturating_sub(1) * found.metrics.len();
    let (often, way, other) = match diff.greater > diff.smaller {
        true => (diff.greater, "greater", "less"),
        false => (diff.smaller, "less", "greater"),
    };
    let rare = diff.smaller + diff.greater - often;
    if sign_test(diff.greater, diff.smaller) * pairs as f64 >= LEVEL {
        return None;
    }
    let change = |(a, b): (&f64, &f64)| if way == "less" { a - b } else { b - a };
    let values = metric.values[candidate].iter().zip(&metric.values[found.baseline]).map(change);
    let worst = values.enumerate().max_by(|a, b| a.1.total_cmp(&b.1)).map(|(index, _)| index);
    // If some runs lack the metric, value indexes do not match seed indexes.
    let seed = worst.filter(|_| diff.worlds == found.seeds.len() as u64).map(|index| found.seeds[index]);
    let seed = seed.map_or(String::new(), |seed| format!(", most with seed {seed}"));
    Some(format!(
        "; {} is {way} for {often} seeds (sign test), but {other} for {rare} that offset them in the mean{seed}",
        found.labels[candidate]
    ))
}

/// Joins candidate labels as "a, b or c".
pub(super) fn names(found: &Comparison, indexes: &[usize]) -> String {
    let labels: Vec<&str> = indexes.iter().map(|index| found.labels[*index].as_str()).collect();
    match labels.as_slice() {
        [] => String::new(),
        [one] => (*one).to_string(),
        [front @ .., last] => format!("{} or {last}", front.join(", ")),
    }
}

/// Reports that there are too few seeds for an overall recommendation, which tests all pairs of candidates and not just
/// each against the baseline.
fn too_few_seeds(found: &Comparison, metric: &MetricComparison) -> Option<String> {
    let required = min_seeds(found).max(seeds_for_pairs(pairs(found.labels.len(), found.metrics.len())));
    (metric.candidates[found.baseline].runs < required).then(|| {
        format!("Overall: too few seeds for a recommendation; comparing all candidates with each other requires {required}")
    })
}

/// Recommends a candidate that is best, or not significantly worse, on every metric with a known direction. Returns
/// `None` with fewer than two such metrics.
fn overall(found: &Comparison, standing: &Standing) -> Option<String> {
    let known: Vec<(&String, &MetricComparison)> =
        found.metrics.iter().filter(|(_, metric)| metric.better != Better::Unknown).collect();
    if known.len() < 2 {
        return None;
    }
    if let Some(sentence) = known.iter().find_map(|(_, metric)| too_few_seeds(found, metric)) {
        return Some(sentence);
    }
    if known.iter().all(|(_, metric)| metric.best.is_none()) && standing.hidden_losses.is_empty() {
        return Some("Overall: no significant difference between the candidates".into());
    }
    let scope = |chosen| {
        let is_beaten = |(name, metric): &&(&String, &MetricComparison)| {
            let mut excluded =
                standing.eligible(name).into_iter().enumerate().filter(|(_, may_win)| !may_win);
            excluded.any(|(other, _)| metric.gain(other) > metric.gain(chosen))
        };
        if known.iter().any(|(name, metric)| standing.pretender(found, (name, metric), chosen).is_some()) {
            ", among those that serve their users as well".to_string()
        } else if let Some((name, _)) = known.iter().find(is_beaten) {
            format!(", among those that may be recommended; in {name}, {}", standing.objection(name))
        } else {
            String::new()
        }
    };
    Some(match good_in_all(found, &standing.sound, &standing.shortfalls).as_slice() {
        [] => {
            let by = known
                .iter()
                .filter_map(|(name, metric)| Some(format!("{} in {name}", found.labels[metric.best?])));
            format!(
                "Overall: no candidate is best in every metric: {}; decide which metric matters most",
                by.collect::<Vec<_>>().join(", ")
            )
        }
        several => format!(
            "Overall: choose {}; in every metric it is the best, or not significantly worse{}",
            names(found, &found.smallest(several)),
            scope(several[0])
        ),
    })
}

/// Returns the sound candidates that are the best, or not significantly worse, in every metric.
pub(super) fn good_in_all(found: &Comparison, sound: &[bool], shortfalls: &Shortfalls) -> Vec<usize> {
    let names: Vec<&str> = found.metrics.keys().map(String::as_str).collect();
    let sound: Vec<bool> =
        (0..sound.len()).map(|c| sound[c] && shortfalls.against(c, &names).is_none()).collect();
    let is_good = |c: usize, metric: &MetricComparison| {
        metric.best.is_none_or(|best| {
            best == c
                || metric.alike.contains(&c)
                || found.cheapest_near_best(metric, best, |c| sound[c]) == c
        })
    };
    (0..found.labels.len())
        .filter(|c| sound[*c] && found.metrics.values().all(|metric| is_good(*c, metric)))
        .collect()
}

/// Lists the candidates whose mean meets a bound, noting individual runs that violate it.
fn bound_summary(found: &Comparison, bound: &Bound) -> String {
    let label = |c: usize| match bound.broken_worlds[c] {
        broken if broken > 0 && bound.kept[c] == Some(true) => {
            format!("{} (but not in {broken} of {} runs)", found.labels[c], found.seeds.len())
        }
        _ => found.labels[c].clone(),
    };
    let of = |wanted: Option<bool>| {
        (0..found.labels.len()).filter(|c| bound.kept[*c] == wanted).map(label).collect::<Vec<_>>()
    };
    let parts = [("met by", Some(true)), ("not met by", Some(false)), ("unclear for", None)];
    let words = parts.into_iter().filter_map(|(words, wanted)| {
        let labels: Vec<String> = of(wanted);
        (!labels.is_empty()).then(|| format!("{words} {}", labels.join(", ")))
    });
    let remedy = match bound.by_interval.contains(&Decision::Undecided) {
        true => format!("; to decide that, raise --seeds beyond {}", found.seeds.len()),
        false => String::new(),
    };
    format!("{}: {}{remedy}", bound.text, words.collect::<Vec<_>>().join("; "))
}

/// Recommends the best candidate by the first metric among those that meet all bounds. If the first metric has a bound
/// too, recommends the smallest of those candidates instead.
fn best_within_bounds(plan: &Plan, found: &Comparison, standing: &Standing) -> Option<String> {
    let keeps = |c: &usize| standing.sound[*c] && found.meets_bounds(*c);
    let name = &plan.metrics.first()?.name;
    let serves = |c: &usize| standing.shortfalls.against(*c, &[name]).is_none();
    let among: Vec<usize> = (0..found.labels.len()).filter(keeps).filter(serves).collect();
    let metric = found.metrics.get(name).filter(|metric| metric.better != Better::Unknown)?;
    let gain = |c: &usize| metric.gain(*c);
    let Some(best) = among.iter().rev().copied().max_by(|a, b| gain(a).total_cmp(&gain(b))) else {
        let objection = |c: usize| Some(standing.shortfalls.against(c, &[name])?.objection(&found.labels[c]));
        return Some(match (0..found.labels.len()).filter(keeps).find_map(objection) {
            Some(objection) => format!("Overall: no recommendation within the bounds; {objection}"),
            None => "Overall: no candidate certainly meets all bounds".into(),
        });
    };
    let smallest = found.smallest(&among);
    if smallest.len() < among.len() && plan.bounds.iter().any(|bound| bound.metric == *name) {
        let summary =
            |c: &usize| format!("{} ({name} {})", found.labels[*c], ungrouped(metric.candidates[*c].mean));
        let smallest: Vec<String> = smallest.iter().map(summary).collect();
        return Some(format!(
            "Overall: choose {}, the {} candidate that meets the bounds; the best in {name} is {}",
            smallest.join(" or "),
            found.smallest_word(),
            summary(&best)
        ));
    }
    if let Some(sentence) = too_few_seeds(found, metric).filter(|_| among.len() > 1) {
        return Some(sentence);
    }
    let best = found.cheapest_near_best(metric, best, |c| among.contains(&c));
    let pairs = pairs(found.labels.len(), found.metrics.len());
    let is_apart =
        |c| metric.differ_significantly(c, best, pairs) || c == found.baseline && metric.is_different(best);
    let alike: Vec<usize> = among.into_iter().filter(|c| *c != best && !is_apart(*c)).collect();
    let but = match names(found, &alike) {
        none if none.is_empty() => String::new(),
        alike => format!("; no significant difference from {alike}"),
    };
    let summary = &metric.candidates[best];
    let against = if best == found.baseline {
        String::new()
    } else {
        format!(", {} against {}", difference(found, metric, best), found.labels[found.baseline])
    };
    Some(format!(
        "Overall: choose {}, which meets the bounds: {name} {}{against}{but}{}",
        found.labels[best],
        intervals::text(name, summary),
        standing.failures(found, name, Some(best))
    ))
}
