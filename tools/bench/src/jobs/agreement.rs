//! Decides whether the engines give the same answers to a job. Each is compared with a reference: many runs of the bare
//! loop, which also show how much an answer varies between runs.

use std::array;

use super::{ANSWERS, Answers, Job, Sample};
use crate::bare::jobs::simulate;
use crate::bare::queues::Heap;

/// The number of runs in the reference. It has the seeds from 0, and the measurements have later ones.
pub const REFERENCE_RUNS: u64 = 400;

/// An answer may differ from the reference by this many standard errors, and by [`SLACK`].
const STANDARD_ERRORS: f64 = 5.0;

/// A share of the reference's value. It allows for runs that start empty, which the theory does not have, and for work
/// in progress at the edges of the slow period.
const SLACK: f64 = 0.005;

/// The distribution of a job's answers over runs.
#[derive(Clone, Copy, Debug)]
pub struct Reference {
    pub means: Answers,
    standard_deviations: Answers,
}

impl Reference {
    /// Runs `job` on the bare loop.
    #[must_use]
    pub fn of(job: Job) -> Reference {
        let runs: Vec<Answers> = (0..REFERENCE_RUNS).map(|seed| simulate::<Heap>(job, seed).1).collect();
        let count = runs.len() as f64;
        let means: Answers = array::from_fn(|i| runs.iter().map(|run| run[i]).sum::<f64>() / count);
        let squares =
            |i: usize| runs.iter().map(|run| (run[i] - means[i]) * (run[i] - means[i])).sum::<f64>();
        Reference { means, standard_deviations: array::from_fn(|i| (squares(i) / (count - 1.0)).sqrt()) }
    }

    /// Returns how far each mean over `runs` may be from the reference. An exact value has infinitely many runs.
    #[must_use]
    pub fn tolerances(&self, runs: f64) -> Answers {
        let scale = STANDARD_ERRORS * (1.0 / runs + 1.0 / REFERENCE_RUNS as f64).sqrt();
        array::from_fn(|i| scale * self.standard_deviations[i] + SLACK * self.means[i])
    }

    /// Returns the names of the answers that are outside the tolerance.
    #[must_use]
    pub fn disagreements(&self, means: Answers, runs: f64) -> Vec<&'static str> {
        let tolerances = self.tolerances(runs);
        let agrees = |i: usize| (means[i] - self.means[i]).abs() <= tolerances[i];
        (0..ANSWERS.len()).filter(|i| !agrees(*i)).map(|i| ANSWERS[i]).collect()
    }
}

/// Renders the answers of the engines beside the reference and the theory. Also returns whether all agree.
#[must_use]
pub fn table(job: Job, samples: &[(&str, Sample)]) -> (String, bool) {
    let reference = Reference::of(job);
    let [mean, p99, share] = reference.means;
    let mut text =
        format!("  {:<14} {:>6} {:>16} {:>16} {:>16}\n", "", "runs", "mean, ms", "p99, ms", "success, %");
    text += &format!(
        "  {:<14} {REFERENCE_RUNS:>6} {mean:>8.2} {p99:>16.2} {:>16.2}\n",
        "reference",
        share * 100.0
    );
    let theory = job.erlang_c().map(|means| ("Erlang C", means, f64::INFINITY));
    let engines = samples.iter().map(|(name, sample)| (*name, sample.means, sample.runs as f64));
    let mut all_agree = true;
    for (name, means, runs) in theory.into_iter().chain(engines) {
        let shown = if runs.is_finite() { runs.to_string() } else { "exact".into() };
        text += &format!("  {name:<14} {shown:>6}");
        for ((value, tolerance), unit) in means.iter().zip(reference.tolerances(runs)).zip([1.0, 1.0, 100.0])
        {
            text += &format!(" {:>8.2} ±{:>6.2}", value * unit, tolerance * unit);
        }
        let different = reference.disagreements(means, runs);
        if !different.is_empty() {
            all_agree = false;
            text += &format!("  DISAGREES in {}", different.join(", "));
        }
        text += "\n";
    }
    (text, all_agree)
}

#[cfg(test)]
mod tests {
    use super::Reference;

    const REFERENCE: Reference =
        Reference { means: [50.0, 200.0, 0.4], standard_deviations: [1.0, 8.0, 0.01] };

    #[test]
    fn more_runs_must_come_closer() {
        assert!(REFERENCE.disagreements([52.0, 200.0, 0.4], 1.0).is_empty());
        assert_eq!(REFERENCE.disagreements([52.0, 200.0, 0.4], 100.0), ["latency_ms_mean"]);
        assert_eq!(REFERENCE.disagreements([50.0, 196.0, 0.4], f64::INFINITY), ["latency_ms_p99"]);
    }

    #[test]
    fn an_answer_that_is_no_number_disagrees() {
        assert_eq!(REFERENCE.disagreements([50.0, 200.0, f64::NAN], 1.0), ["availability"]);
    }
}
