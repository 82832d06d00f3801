//! The findings of a sweep, which its text, its JSON document and its page share.

use reports::data::curve::{Curves, Spacing};
use reports::data::estimate::MetricUnit;
use reports::pages::table::Table;
use scenarios::campaigns::RunTable;
use scenarios::campaigns::caveat_tally::CaveatTally;
use serde_json::Value;
use studies::options::parameter::Values;
use studies::sweep::{Plan, Spec, Sweep};
use studies::varied::caveats;

use super::thresholds::Thresholds;
use crate::cli::campaign;
use crate::study::curves::{self, Layout, estimate};
use crate::study::failed_checks::FailedChecks;
use crate::study::saved_run::SavedRun;

pub struct Report<'a> {
    pub plan: &'a Plan,
    pub result: &'a Sweep,
    pub runs: &'a RunTable,
    pub metrics: Vec<String>,
    pub curves: Curves,
    pub caveats: CaveatTally,
    pub(super) checks: FailedChecks,
    pub thresholds: Option<Thresholds<'a>>,
    saved_run: Option<SavedRun>,
}

impl<'a> Report<'a> {
    pub fn new(
        plan: &'a Plan,
        result: &'a Sweep,
        runs: &'a RunTable,
        thresholds: Option<Thresholds<'a>>,
    ) -> Report<'a> {
        let metrics = plan.listed_metrics(runs);
        let caveats = caveats::of_study(&plan.candidates, &metrics, runs);
        let mut curves = Curves::default();
        if let Some(mut layout) = Layout::of(&plan.candidates) {
            let on_axis = plan.parameters.iter().find(|parameter| parameter.path == layout.path);
            if let Some(Values::Range(range)) =
                on_axis.map(|own| &own.values).filter(|_| layout.spacing != Spacing::Names)
            {
                layout.spacing = if range.log { Spacing::Log } else { Spacing::Linear };
            }
            curves = layout
                .curves(&metrics, runs, &|point, metric| result.points[point].metrics.get(metric).copied());
            curves.caveats = caveats.sentences();
            let onsets = thresholds.iter().flat_map(|found| &found.onsets);
            curves.brackets = onsets
                .filter_map(|own| Some([own.passes?, own.fails?].map(|point| layout.levels[point].x)))
                .collect();
        }
        if let Some([sentence]) = thresholds.as_ref().map(|found| found.sentences(plan)).as_deref()
            && let Some(first) = curves.all.first_mut().filter(|_| plan.spec.objective.is_none())
        {
            first.headline.clone_from(sentence);
        }
        let checks = FailedChecks::of(plan.candidates.iter().map(|own| own.label.clone()).collect(), runs);
        let saved_run = if result.stopped { None } else { SavedRun::of(&plan.candidates) };
        Report { plan, result, runs, metrics, curves, caveats, checks, thresholds, saved_run }
    }

    /// Returns the conclusions, the answer first.
    pub fn conclusions(&self) -> Vec<String> {
        let mut sentences: Vec<String> =
            self.thresholds.iter().flat_map(|found| found.sentences(self.plan)).collect();
        if self.result.stopped {
            return sentences;
        }
        let has_best = self.plan.spec.objective.is_some() && !self.result.conclusions.is_empty();
        let (best, others) = self.result.conclusions.split_at(usize::from(has_best));
        sentences.extend_from_slice(best);
        sentences.extend(self.curves.all.iter().map(|curve| curve.headline.clone()));
        sentences.dedup();
        sentences.extend(self.checks.sentences("points"));
        sentences.extend(self.checks.bound("point"));
        sentences.extend(self.saved_run.iter().map(SavedRun::sentence));
        sentences.extend_from_slice(others);
        sentences
    }

    /// Returns the indexes of the points in the order of a table. Those of a search stand between the grid's.
    pub fn order(&self) -> Vec<usize> {
        let mut order: Vec<usize> = (0..self.plan.points.len()).collect();
        if self.thresholds.is_some() {
            let reversed = |index: &usize| self.plan.points[*index].coordinates.iter().rev();
            order.sort_by(|a, b| reversed(a).partial_cmp(reversed(b)).expect("coordinates are finite"));
        }
        order
    }

    /// Returns a table with a row for each of `points`.
    pub fn table(&self, points: &[usize]) -> Table {
        let all = &self.result.points;
        let column = |metric: &String| {
            let summaries = || all.iter().map(|point| point.metrics.get(metric));
            let unit =
                MetricUnit::of(metric, summaries().flatten().map(|own| own.mean.abs()).fold(0.0, f64::max));
            let cells =
                summaries().map(|own| own.map_or("–".into(), |own| unit.estimate(estimate(metric, own))));
            (metric.clone(), cells.collect())
        };
        let mut columns: Vec<(String, Vec<String>)> = vec![
            ("point".into(), all.iter().map(|point| point.label.clone()).collect()),
            ("runs".into(), all.iter().map(|point| point.worlds.to_string()).collect()),
        ];
        columns.extend(self.metrics.iter().map(column));
        columns.extend(self.checks.columns(&self.metrics));
        let numbers = (1..columns.len()).collect();
        columns.push((String::new(), (0..all.len()).map(|index| self.remarks(index)).collect()));
        let rows = points
            .iter()
            .map(|point| columns.iter().map(|(_, cells)| cells[*point].clone()).collect())
            .collect();
        Table {
            title: "Points".into(),
            head: columns.into_iter().map(|(head, _)| head).collect(),
            rows,
            numbers,
        }
    }

    fn remarks(&self, index: usize) -> String {
        let point = &self.result.points[index];
        // The columns of the checks show the failures. Unexpected ones matter for the choice of a point.
        let Spec { objective, pareto, requirements, .. } = &self.plan.spec;
        let is_news =
            point.unexpected > 0 && (objective.is_some() || pareto.is_some() || !requirements.is_empty());
        let remarks = [
            (self.result.best == Some(index)).then(|| "best".to_string()),
            self.result.front.contains(&index).then(|| "Pareto front".to_string()),
            (!point.breaks.is_empty()).then(|| format!("misses {}", point.breaks.join(", "))),
            is_news.then(|| format!("{} unexpected results", point.unexpected)),
        ];
        remarks.into_iter().flatten().collect::<Vec<String>>().join(", ")
    }

    pub fn document(&self) -> Value {
        let mut document = campaign::with_caveats(self.result.document(self.plan), &self.caveats);
        document["conclusions"] = self.conclusions().into();
        document["curves"] = curves::to_json(&self.curves);
        document["failed_checks"] = self.checks.to_json();
        if let Some(thresholds) = &self.thresholds {
            document["thresholds"] = thresholds.to_json(self.plan);
        }
        if let Some(run) = &self.saved_run {
            document["saved_run"] = run.to_json(None);
        }
        document
    }
}
