//! The recommendation for all days, with its trade, as sentences and as JSON.

use scenarios::runner::replay::command;
use serde::Serialize;

use super::balance::{Balance, Item, Verdict};
use super::days::Coverage;
use super::recommendation::Objection;
use super::review::Review;
use crate::bad_days::Severity;
use crate::findings::doubts::Doubt;

/// Most candidates whose trade gets sentences of its own.
const TRADES_MAX: usize = 5;

/// The answer of a comparison on all days.
enum Advice {
    Choose,
    Stay,
    NoDifference,
    /// The reason why there is no recommendation.
    Open(String),
}

/// The recommendation for all days, in a document.
#[derive(Clone, Debug, Serialize)]
pub struct AdviceEntry {
    pub choose: Vec<String>,
    pub candidates: Vec<BalanceEntry>,
    /// The names of the bad days.
    pub tried: Vec<String>,
}

#[derive(Clone, Debug, Serialize)]
pub struct BalanceEntry {
    pub candidate: String,
    pub verdict: &'static str,
    pub gain: Option<EffectEntry>,
    pub loss: Option<EffectEntry>,
    /// The loss on the mildest day that rules the candidate out.
    pub mildest: Option<EffectEntry>,
    pub unknowns: Vec<String>,
}

/// A gain or a loss on one day.
#[derive(Clone, Debug, Serialize)]
pub struct EffectEntry {
    pub day: String,
    pub kind: &'static str,
    pub severity: &'static str,
    pub effect: &'static str,
    pub metric: String,
    pub before: f64,
    pub after: f64,
    pub command: String,
}

impl Review {
    fn label(&self, candidate: usize) -> &str {
        &self.usual().found.labels[candidate]
    }

    fn advice(&self) -> Advice {
        let all = self.recommendation();
        let baseline = self.usual().found.baseline;
        let allowed = || all.balances.iter().filter(|own| all.objections[own.candidate].is_none());
        let unknowns = self.deciding_unknowns();
        let is_undecided = |own: &Balance| {
            matches!(all.objections[own.candidate], Some(Objection::UndecidedGate(..)))
                && own.reversals.is_empty()
        };
        if self.is_stopped() {
            Advice::Open("the comparison was stopped".into())
        } else if let Some(day) = self.days.iter().find(|day| day.is_incomplete()) {
            Advice::Open(format!("runs ended early ({})", day.name()))
        } else if let Some(note) = self.days.iter().find_map(|day| day.found.few_seeds_note()) {
            Advice::Open(note)
        } else if all.objections.iter().all(|own| *own == Some(Objection::Unsound)) {
            Advice::Open("no candidate copes even without a failure".into())
        } else if let Some(doubt) = self.doubt.as_ref().filter(|own| !matches!(own, Doubt::Unknowns(_))) {
            Advice::Open(doubt.to_string())
        } else if !all.chosen.is_empty() {
            Advice::Choose
        } else if !unknowns.is_empty() {
            Advice::Open(format!("the answer depends on the unknown {}", unknowns.join(", ")))
        } else if all.balances.iter().any(is_undecided) {
            Advice::Open("a gate is undecided".into())
        } else if let Some(objection) = &all.objections[baseline] {
            Advice::Open(format!("{} {}", self.label(baseline), self.objection(objection)))
        } else if allowed().any(|own| own.verdict() == Verdict::Trade) {
            Advice::Open("each side has a large loss".into())
        } else if allowed().filter(|own| own.verdict() == Verdict::Same).count() == all.balances.len() {
            Advice::NoDifference
        } else {
            Advice::Stay
        }
    }

    /// Returns the last line, if there are bad days.
    pub fn answer(&self) -> Option<String> {
        self.coverage.as_ref()?;
        if self.is_stopped() {
            return Some("Stopped early: not all bad days were tried".into());
        }
        let advice = match self.advice() {
            Advice::Choose => format!("choose {}", self.chosen().join(" or ")),
            Advice::Stay => format!("stay with {}", self.label(self.usual().found.baseline)),
            Advice::NoDifference
                if self.recommendation().balances.iter().any(|own| own.worst().is_some()) =>
            {
                "only small differences between the candidates".into()
            }
            Advice::NoDifference => "no significant difference between the candidates".into(),
            Advice::Open(reason) => format!("no recommendation, because {reason}"),
        };
        let trade = self.main_balance().and_then(|balance| self.trade(balance));
        Some(format!("On all days: {advice}{}", trade.map_or(String::new(), |trade| format!("; {trade}"))))
    }

    fn chosen(&self) -> Vec<&str> {
        self.recommendation().chosen.iter().map(|candidate| self.label(*candidate)).collect()
    }

    /// Returns the balance that the answer states.
    fn main_balance(&self) -> Option<&Balance> {
        let all = self.recommendation();
        all.balances.iter().find(|own| all.balances.len() == 1 || all.chosen.first() == Some(&own.candidate))
    }

    /// Returns the trades that the answer leaves out, and each candidate's mildest reversal.
    pub fn trades(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        let stated = self.main_balance().filter(|_| self.has_bad_days()).map(|balance| balance.candidate);
        for balance in self.recommendation().balances.iter().take(TRADES_MAX).filter(|_| !self.is_stopped()) {
            sentences.extend(self.trade(balance).filter(|_| stated != Some(balance.candidate)));
            if let Some(item) = balance.mildest(&self.days).filter(|item| item.severity > Severity::AsWritten)
            {
                let [before, after] = item.loss.amounts();
                sentences.push(format!(
                    "The mildest day that rules out {}: {}, with {} at {after} against {before}",
                    self.label(balance.candidate),
                    self.day_of(item),
                    item.loss.subject()
                ));
            }
        }
        sentences
    }

    /// Returns the name of each candidate's mildest reversal, or else of its largest loss, and a command that runs it.
    pub fn replays(&self) -> Vec<(String, String)> {
        let replay = |balance: &Balance| {
            let item = balance.mildest(&self.days).or(balance.worst())?;
            let name = format!("A run of {} ({})", self.label(balance.candidate), self.days[item.day].name());
            Some((name, self.command(balance.candidate, item)))
        };
        self.recommendation().balances.iter().take(TRADES_MAX).filter_map(replay).collect()
    }

    fn command(&self, candidate: usize, item: &Item) -> String {
        let loaded = &self.days[item.day].plan.candidates[candidate].loaded;
        command("run", &loaded.name, &loaded.overrides, item.loss.seed)
    }

    /// States a candidate's largest gain and its largest loss.
    fn trade(&self, balance: &Balance) -> Option<String> {
        let gain = balance.gains.first().map(|item| {
            let [own, other] = item.loss.amounts();
            format!("gains in {}, from {other} to {own} ({})", item.loss.subject(), self.day_of(item))
        });
        let loss = balance.worst().map(|item| {
            let [other, own] = item.loss.amounts();
            format!("loses in {}, from {other} to {own} ({})", item.loss.subject(), self.day_of(item))
        });
        let mut parts: Vec<String> = if balance.reversals.is_empty() {
            gain.into_iter().chain(loss).collect()
        } else {
            loss.into_iter().chain(gain).collect()
        };
        if balance.reversals.is_empty() {
            let objection = self.recommendation().objections[balance.candidate].as_ref();
            parts.extend(objection.map(|objection| self.objection(objection)));
            if !balance.unknowns.is_empty() {
                parts.push(format!("loses too much at some values of {}", balance.unknowns.join(", ")));
            }
        }
        (!parts.is_empty()).then(|| format!("{} {}", self.label(balance.candidate), parts.join(". It ")))
    }

    fn day_of(&self, item: &Item) -> String {
        let name = self.days[item.day].name();
        match item.severity {
            Severity::AsWritten | Severity::Common => name.into(),
            severity => format!("{name}, which is {}", severity.name()),
        }
    }

    fn objection(&self, objection: &Objection) -> String {
        match objection {
            Objection::Unsound => "fails checks, has outages or leaves work undone (as written)".into(),
            Objection::Gate(day, gate) => format!("breaks the gate {gate} ({})", self.days[*day].name()),
            Objection::UndecidedGate(day, gate) => {
                format!("leaves the gate {gate} undecided ({})", self.days[*day].name())
            }
            Objection::Bound(day, bound) => format!("does not meet {bound} ({})", self.days[*day].name()),
        }
    }

    pub(crate) fn advice_entry(&self, coverage: &Coverage) -> AdviceEntry {
        let item = |candidate: usize, item: &Item, [before, after]: [f64; 2]| EffectEntry {
            day: self.days[item.day].name().into(),
            kind: self.days[item.day].kind(),
            severity: item.severity.name(),
            effect: item.loss.harm.name(),
            metric: item.loss.metric.clone(),
            before,
            after,
            command: self.command(candidate, item),
        };
        let candidate = |balance: &Balance| {
            let loss = |own: &Item| item(balance.candidate, own, own.loss.means);
            let gain = |own: &Item| item(balance.candidate, own, [own.loss.means[1], own.loss.means[0]]);
            BalanceEntry {
                candidate: self.label(balance.candidate).into(),
                verdict: balance.verdict().name(),
                gain: balance.gains.first().map(gain),
                loss: balance.worst().map(loss),
                mildest: balance.mildest(&self.days).map(loss),
                unknowns: balance.unknowns.clone(),
            }
        };
        let chosen = match self.advice() {
            Advice::Choose => self.chosen(),
            Advice::Stay => vec![self.label(self.usual().found.baseline)],
            Advice::NoDifference | Advice::Open(_) => Vec::new(),
        };
        let balances = self.recommendation().balances.iter().filter(|_| !self.is_stopped());
        AdviceEntry {
            choose: chosen.into_iter().map(String::from).collect(),
            candidates: balances.map(candidate).collect(),
            tried: coverage.tried.clone(),
        }
    }
}
