//! Repeats a comparison across the range of each unknown number, to find the answers that do not hold throughout.

use std::collections::BTreeMap;

use checks::metric;
use checks::metric::declaration::Kind;
use checks::metric::served::Aspect;
use models::interface::planning::Unknown;
use scenarios::campaigns::Campaign;
use scenarios::format::error::ScenarioError;

use super::answers::{Answers, Evidence, Question};
use super::decide::Gating;
use super::reservations::{Flip, Reservation, Reservations, Sample};
use super::{Candidate, Gate, Plan, RunKey, RunTable, analyze};
use crate::looks::Looks;

/// Most seeds of a comparison at one value of a number, unless a gate or a bound needs more.
const SEEDS_MAX: u64 = 20;
/// Most seeds that a gate or a bound gets while a flip is narrowed down. Near the flip, no number would decide it.
const SEEDS_TO_REFINE: u64 = 120;
/// The number of seeds that tell whether a value changes anything.
const SEEDS_TO_SCREEN: u64 = 3;
/// The metrics that are always watched. They also stand for all others if the user selects none.
pub(super) const MAIN_METRICS: [&str; 2] = ["availability", "latency_ms_p99"];

/// Returns the unknown numbers of all candidates.
pub(super) fn unknowns(candidates: &[Candidate]) -> Vec<Unknown> {
    let mut all: Vec<Unknown> = Vec::new();
    for number in candidates.iter().flat_map(|candidate| candidate.loaded.scenario.model.unknowns()) {
        match all.iter_mut().find(|known| known.path == number.path) {
            Some(known) if (number.tight < known.tight) == (known.tight < known.loose) => {
                known.tight = number.tight
            }
            Some(_) => {}
            None => all.push(number),
        }
    }
    all
}

/// Returns the values to try, from the tight end on.
fn ladder(number: &Unknown) -> Vec<f64> {
    if !number.is_count {
        return (0..=4)
            .map(|step| rounded(number, number.tight + (number.loose - number.tight) * f64::from(step) / 4.0))
            .collect();
    }
    let next = |value: &f64| {
        let factor = if *value < 2.0 * number.tight { 1.25 } else { 2.0 };
        (*value < number.loose).then(|| (value * factor).ceil().min(number.loose))
    };
    std::iter::successors(Some(number.tight), next).collect()
}

fn rounded(number: &Unknown, value: f64) -> f64 {
    if number.is_count { value.round() } else { (value * 1e3).round() / 1e3 }
}

/// Gives unknown numbers these values, in each candidate that has them.
pub(super) fn with_values(mut plan: Plan, values: &[(&Unknown, f64)]) -> Result<Plan, ScenarioError> {
    for candidate in &mut plan.candidates {
        let own = candidate.loaded.scenario.model.unknowns();
        let open = values.iter().filter(|(number, _)| own.iter().any(|own| own.path == number.path));
        candidate.loaded = candidate
            .loaded
            .with(&open.map(|(number, value)| format!("{}={value}", number.path)).collect::<Vec<_>>())?;
    }
    Ok(plan)
}

struct Prober<'a, 'c> {
    plan: &'a Plan,
    gates: &'a [Gate],
    /// The runs at the scenario's values.
    runs: &'a RunTable,
    campaign: &'a mut Campaign<'c>,
    samples: Vec<Sample>,
    /// The gates at the scenario's values, the stated ones first.
    asked: Vec<String>,
    /// The looks for the gates and the bounds at one value.
    looks: Looks,
}

impl Prober<'_, '_> {
    fn plan(&self, values: &[(&Unknown, f64)], seeds: u64) -> Result<Plan, ScenarioError> {
        with_values(Plan { looks: self.looks, ..self.plan.with_first_seeds(seeds) }, values)
    }

    fn check_policies(values: &[(&Unknown, f64)], runs: &RunTable) -> Result<(), ScenarioError> {
        if let Some(reason) = runs.policy_error() {
            let values =
                Vec::from_iter(values.iter().map(|(number, value)| format!("{}={value}", number.name)));
            return Err(ScenarioError::Comparison(format!("with {}, a run {reason}", values.join(" and "))));
        }
        Ok(())
    }

    /// Returns the comparison at these values, or `None` if its first runs are within 1% of those at the scenario's.
    fn probe(&mut self, values: &[(&Unknown, f64)]) -> Result<Option<Answers>, ScenarioError> {
        let plan = self.plan(values, SEEDS_TO_SCREEN)?;
        let (_, runs) = plan.run(self.campaign);
        Self::check_policies(values, &runs)?;
        let names: Vec<String> = plan
            .all_metrics()
            .into_iter()
            .map(|metric| metric.name)
            .chain(MAIN_METRICS.map(String::from))
            .chain([Aspect::FullReplies.metric(None)])
            .collect();
        let is_same = |key: RunKey, name: &String| match [&runs, self.runs]
            .map(|runs| runs.get(key).and_then(|run| run.value(name)))
        {
            [Some(own), Some(usual)] if metric::kind(name) == Some(Kind::Availability) => {
                (own - usual).abs() <= 0.01 * (1.0 - usual)
            }
            [Some(own), Some(usual)] => (own - usual).abs() <= 0.01 * usual.abs(),
            [own, usual] => own == usual,
        };
        if self.campaign.is_stopped()
            || runs.iter().all(|(key, ..)| names.iter().all(|name| is_same(key, name)))
        {
            return Ok(None);
        }
        let gating = Gating { gates: self.gates, has_waivers: false };
        let (plan, _, runs) = self.plan(values, SEEDS_MAX)?.decide(gating, self.campaign);
        Self::check_policies(values, &runs)?;
        let mut answers = analyze::answers(&plan, &runs, &Reservations::default());
        answers.found = answers.found.gated(self.gates, &runs);
        // A gate that is added only at these values counts against the first one.
        for passage in answers.found.passages.iter_mut().filter(|own| !self.asked.contains(&own.gate)) {
            passage.gate.clone_from(&self.asked[0]);
        }
        let numbers = values.iter().map(|(number, _)| number.name.clone()).collect();
        self.samples.push(Sample { numbers, runs });
        Ok((!self.campaign.is_stopped()).then_some(answers))
    }
}

/// The claim that a candidate is a good answer to a question.
#[derive(Clone, Copy)]
struct Claim<'q> {
    question: &'q Question,
    candidate: usize,
    /// The evidence that refutes it.
    evidence: Evidence,
}

/// The comparisons along one number's range. `None` stands for the comparison at the scenario's values.
struct Line<'a> {
    number: &'a Unknown,
    points: Vec<(f64, Option<Answers>)>,
}

impl<'a> Line<'a> {
    fn of(number: &'a Unknown, prober: &mut Prober<'_, '_>) -> Result<Line<'a>, ScenarioError> {
        let mut points = vec![(number.value, None)];
        for value in ladder(number).into_iter().filter(|value| *value != number.value) {
            let answers = prober.probe(&[(number, value)])?;
            let is_enough = answers.is_none() && number.value == number.loose;
            points.push((value, answers));
            if is_enough {
                break;
            }
        }
        Ok(Line { number, points })
    }

    /// Returns the value nearest to the scenario's at which `candidate` is not good, and the nearest before it.
    fn bracket(&self, Claim { question, candidate, evidence }: Claim<'_>) -> Option<(f64, f64, Vec<usize>)> {
        let distance = |value: f64| (value - self.number.value).abs();
        let goods = self
            .points
            .iter()
            .filter_map(|(value, answers)| Some((*value, answers.as_ref()?.good(question, evidence))));
        let (fails, instead) = goods
            .filter(|(_, good)| !good.contains(&candidate))
            .min_by(|a, b| distance(a.0).total_cmp(&distance(b.0)))?;
        let before =
            self.points.iter().map(|(value, _)| *value).filter(|value| {
                distance(*value) < distance(fails) && (value - fails).abs() <= distance(fails)
            });
        Some((before.max_by(|a, b| distance(*a).total_cmp(&distance(*b)))?, fails, instead))
    }

    /// Adds values until the flip lies between neighbouring counts, or within a tenth of its value.
    fn refine(&mut self, claim: Claim<'_>, prober: &mut Prober<'_, '_>) -> Result<(), ScenarioError> {
        while let Some((holds, fails, _)) = self.bracket(claim) {
            let middle = rounded(self.number, holds.midpoint(fails));
            if (holds - fails).abs() <= (0.1 * middle).max(0.02) || middle == holds || middle == fails {
                break;
            }
            self.points.push((middle, prober.probe(&[(self.number, middle)])?));
        }
        Ok(())
    }
}

/// Tests the answers of a comparison at other values of its unknown numbers.
pub(super) fn study(
    (plan, gates): (&Plan, &[Gate]),
    (usual, runs): (&Answers, &RunTable),
    campaign: &mut Campaign<'_>,
) -> Result<Reservations, ScenarioError> {
    let numbers = unknowns(&plan.candidates);
    let asked = usual.found.passages.iter().map(|passage| passage.gate.clone()).collect();
    let looks = Looks::up_to(plan.looks.seeds_max);
    let mut prober = Prober { plan, gates, runs, campaign, samples: Vec::new(), asked, looks };
    let mut lines =
        numbers.iter().map(|number| Line::of(number, &mut prober)).collect::<Result<Vec<_>, _>>()?;
    let all_tight: Vec<(&Unknown, f64)> = numbers.iter().map(|number| (number, number.tight)).collect();
    let together = if numbers.len() > 1 { prober.probe(&all_tight)? } else { None };
    prober.looks = Looks::up_to(looks.seeds_max.min(SEEDS_TO_REFINE));
    let mut questions: BTreeMap<Question, Reservation> = BTreeMap::new();
    for question in usual.questions(!plan.metrics.is_empty()) {
        let is_main = !plan.metrics.is_empty()
            || MAIN_METRICS.iter().any(|name| question == Question::Metric((*name).into()));
        let (named, tolerated) = (usual.named(&question), usual.good(&question, Evidence::Proof));
        let is_of_metrics = question == Question::Overall && plan.bounds.is_empty();
        let is_advice = named.len() == 1 && !is_of_metrics;
        let mut flips = Vec::new();
        for candidate in (0..plan.candidates.len()).filter(|c| named.contains(c) || tolerated.contains(c)) {
            let evidence = if is_advice && named[0] == candidate { Evidence::Hint } else { Evidence::Proof };
            let claim = Claim { question: &question, candidate, evidence };
            lines.iter_mut().filter(|_| is_main).try_for_each(|line| line.refine(claim, &mut prober))?;
            flips.extend(flips_of(claim, &lines, together.as_ref()));
        }
        // What does not hold for one metric does not hold for all.
        let withdrawn = questions.values().filter(|_| is_of_metrics).flat_map(Reservation::flips_of_named);
        flips.extend(withdrawn.filter(|flip| named.contains(&flip.candidate)).cloned());
        let probes = lines.iter().flat_map(|line| &line.points).filter_map(|(_, answers)| answers.as_ref());
        let all: Vec<&Answers> = probes.chain(&together).chain([usual]).collect();
        let [throughout, never_beaten] = [Evidence::Hint, Evidence::Proof].map(|evidence| {
            let goods: Vec<Vec<usize>> =
                all.iter().map(|answers| answers.good(&question, evidence)).collect();
            (0..plan.candidates.len()).filter(|c| goods.iter().all(|good| good.contains(c))).collect()
        });
        questions.insert(question, Reservation { named, throughout, never_beaten, flips, is_main });
    }
    drop(lines);
    Ok(Reservations { numbers, questions, samples: prober.samples })
}

/// Returns a flip for each number that refutes a claim by itself, or else one for all numbers `together`.
fn flips_of(claim: Claim<'_>, lines: &[Line<'_>], together: Option<&Answers>) -> Vec<Flip> {
    let flip = |number, (holds_at, fails_at, instead)| Flip {
        number,
        candidate: claim.candidate,
        holds_at,
        fails_at,
        instead,
    };
    let own: Vec<Flip> = lines
        .iter()
        .enumerate()
        .filter_map(|(index, line)| Some(flip(Some(index), line.bracket(claim)?)))
        .collect();
    match together.map(|answers| answers.good(claim.question, claim.evidence)) {
        Some(instead) if own.is_empty() && !instead.contains(&claim.candidate) => {
            vec![flip(None, (0.0, 0.0, instead))]
        }
        _ => own,
    }
}
