//! Fits the rate of an entry point: a constant, a curve of equal parts, or a curve that follows its bursts.

use sim_core::types::number::{counted, short};

use crate::scenario::run_seconds;
use crate::statistics::{quantile, sorted};

/// Most steps of a curve that follows bursts, and most intervals that it tells apart.
const STEPS_MAX: usize = 48;
const BINS_MAX: usize = 3_600;
/// The gain in log-likelihood from which a change of rate is no chance.
const EVIDENCE_MIN: f64 = 20.0;
/// A burst is this many times as high as the curve of equal parts.
const BURST_MIN: f64 = 1.5;

/// Rates per second for equal parts of the period, with their source.
pub(super) struct Load {
    pub(super) rates: Vec<f64>,
    pub(super) comment: String,
    pub(super) notes: Vec<String>,
}

/// Fits arrivals, which are nanoseconds with weights, within `period` seconds.
pub(super) fn fit(arrivals: &[(i64, f32)], period: Option<f64>, is_flat: bool) -> Load {
    let count = counted(arrivals.len() as u64, "trace");
    let Some(period) = period else {
        return Load {
            rates: vec![1.0],
            comment: format!("guessed: {count} cannot show a rate"),
            notes: Vec::new(),
        };
    };
    let parts = if is_flat { 1 } else { (arrivals.len() / 200).clamp(1, 12) };
    let mut rates: Vec<f64> =
        bins(arrivals, period, parts).iter().map(|bin| bin.weight * parts as f64 / period).collect();
    let mean = rates.iter().sum::<f64>() / parts as f64;
    let by_chance = (4.0 / (arrivals.len() as f64 / parts as f64).sqrt()).max(0.15);
    if rates.iter().all(|rate| (rate / mean - 1.0).abs() <= by_chance) {
        rates = vec![mean];
    }
    let mut notes = Vec::new();
    if !is_flat {
        notes.extend(only_burst(arrivals, period));
        let (steps, is_complete) = steps(arrivals, period);
        if peak(&steps) > BURST_MIN * peak(&rates) {
            notes.push(describe_peak(&steps, period, is_complete));
            rates = steps;
        }
    }
    let stretched = if rates.len() > 1 { "; the curve is stretched to the run" } else { "" };
    Load { rates, comment: format!("{count} in {period:.1} s{stretched}"), notes }
}

fn describe_peak(steps: &[f64], period: f64, is_complete: bool) -> String {
    let (top, run) = (peak(steps), run_seconds(period));
    let share = steps.iter().filter(|rate| **rate == top).count() as f64 / steps.len() as f64;
    let treatment = if run < 0.9 * period {
        format!(
            "the run is shorter than the recording, and has it for only {} s; import the minutes around it",
            short(share * run)
        )
    } else if is_complete {
        "the curve follows that burst".into()
    } else {
        "the curve follows that burst, but smooths smaller ones".into()
    };
    format!("its load peaks at {}/s for {} s; {treatment}", short(top), short(share * period))
}

/// Returns the rate of the highest burst among sorted times as a multiple of the mean, if it is well above `usual`.
pub(super) fn burst_factor(times: &[i64], usual: f64) -> Option<f64> {
    let arrivals: Vec<(i64, f32)> = times.iter().map(|at| (at - times[0], 1.0)).collect();
    let period = Some(arrivals.last()?.0 as f64 / 1e9).filter(|period| *period > 0.0)?;
    Some(peak(&steps(&arrivals, period).0) * period / times.len() as f64)
        .filter(|factor| *factor > BURST_MIN * usual)
}

fn peak(rates: &[f64]) -> f64 {
    rates.iter().copied().fold(0.0, f64::max)
}

/// The arrivals in one part of the period.
#[derive(Clone, Copy, Default)]
struct Bin {
    count: f64,
    weight: f64,
}

fn bins(arrivals: &[(i64, f32)], period: f64, parts: usize) -> Vec<Bin> {
    let mut bins = vec![Bin::default(); parts];
    for (at, weight) in arrivals {
        let bin = &mut bins[((*at as f64 / 1e9 / period * parts as f64) as usize).min(parts - 1)];
        bin.count += 1.0;
        bin.weight += f64::from(*weight);
    }
    bins
}

/// Returns a rate for about each second. It changes only where Poisson arrivals at one rate are unlikely. Also returns
/// whether it has all such changes.
fn steps(arrivals: &[(i64, f32)], period: f64) -> (Vec<f64>, bool) {
    let bins = bins(arrivals, period, (period as usize).clamp(1, BINS_MAX));
    let mut before = vec![0.0];
    bins.iter().for_each(|bin| before.push(before[before.len() - 1] + bin.count));
    let likelihood = |from: usize, until: usize| {
        let count = before[until] - before[from];
        if count > 0.0 { count * libm::log(count / (until - from) as f64) } else { 0.0 }
    };
    // The best interval to set apart within a step. It may touch an end.
    let best_part = |from: usize, until: usize| {
        let count = before[until] - before[from];
        let gain = |start: usize, end: usize| {
            let (rest, length) =
                (count - (before[end] - before[start]), (until - from - (end - start)) as f64);
            let outside = if rest > 0.0 { rest * libm::log(rest / length) } else { 0.0 };
            likelihood(start, end) + outside - likelihood(from, until)
        };
        // Lengths grow by half, which keeps the search near linear. Later rounds correct the ends.
        let lengths = std::iter::successors(Some(1), |length: &usize| Some(length + length.div_ceil(2)));
        let parts = lengths
            .take_while(|length| *length < until - from)
            .flat_map(|length| (from..=until - length).map(move |start| (start, start + length)));
        let halves = (from + 1..until).map(|middle| (from, middle));
        parts
            .chain(halves)
            .map(|(start, end)| (gain(start, end), start, end))
            .max_by(|a, b| a.0.total_cmp(&b.0))
    };
    let mut borders = vec![0, bins.len()];
    let is_complete = loop {
        let best = borders
            .windows(2)
            .filter_map(|step| best_part(step[0], step[1]))
            .max_by(|a, b| a.0.total_cmp(&b.0));
        let Some((_, start, end)) = best.filter(|(gain, ..)| *gain > EVIDENCE_MIN) else { break true };
        if borders.len() >= STEPS_MAX {
            break false;
        }
        borders.extend([start, end]);
        borders.sort_unstable();
        borders.dedup();
    };
    let rates = borders.windows(2).flat_map(|step| {
        let own = &bins[step[0]..step[1]];
        let weight: f64 = own.iter().map(|bin| bin.weight).sum();
        std::iter::repeat_n(weight / own.len() as f64 * bins.len() as f64 / period, own.len())
    });
    (rates.collect(), is_complete)
}

/// Describes arrivals that fill less than a third of the period.
fn only_burst(arrivals: &[(i64, f32)], period: f64) -> Option<String> {
    let times = sorted(arrivals.iter().map(|(at, _)| *at));
    let seconds = (quantile(&times, 0.95) - quantile(&times, 0.05)) as f64 / 0.9e9;
    let weight: f64 = arrivals.iter().map(|(_, weight)| f64::from(*weight)).sum();
    (times.len() >= 30 && seconds > 0.0 && seconds < period / 3.0).then(|| {
        let [rate, seconds, period] = [weight / seconds, seconds, period].map(short);
        format!("its requests come in a burst of {seconds} s within {period} s; if the export covers only that period, set its load to {rate}/s")
    })
}
