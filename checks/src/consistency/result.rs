//! The result of checking an external history, and its text format.

use std::fmt;

use serde::Serialize;

use crate::consistency::transactions::{self, Analysis};
use crate::verdict::{Verdict, Witness};

/// The result of checking a history: the verdict and any further findings.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct QueryResult {
    /// The verdict, with its witness.
    pub verdict: Verdict,
    /// For transactions: the name and count of each anomaly found.
    pub anomalies: Vec<(String, usize)>,
    /// For transactions: the weakest consistency models that are ruled out.
    pub not: Vec<String>,
    /// For transactions: the stronger models that are ruled out as a consequence.
    pub also_not: Vec<String>,
    /// For transactions: the strongest models that may still hold.
    pub strongest: Vec<String>,
    /// Further remarks, such as properties that were left undecided.
    pub notes: Vec<String>,
}

impl From<Verdict> for QueryResult {
    fn from(verdict: Verdict) -> QueryResult {
        QueryResult {
            verdict,
            anomalies: Vec::new(),
            not: Vec::new(),
            also_not: Vec::new(),
            strongest: Vec::new(),
            notes: Vec::new(),
        }
    }
}

impl From<Analysis> for QueryResult {
    fn from(analysis: Analysis) -> QueryResult {
        let names = |models: &[transactions::Model]| {
            models.iter().map(|model| model.name().to_owned()).collect::<Vec<_>>()
        };
        QueryResult {
            anomalies: analysis
                .findings
                .iter()
                .map(|finding| (finding.anomaly.name().to_owned(), finding.count))
                .collect(),
            not: names(&analysis.not),
            also_not: names(&analysis.also_not),
            strongest: names(&analysis.strongest),
            notes: Vec::new(),
            verdict: analysis.verdict,
        }
    }
}

impl fmt::Display for QueryResult {
    /// Writes the detail lines that follow the verdict. Writes nothing for a pass without findings.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.verdict {
            Verdict::Pass => {}
            Verdict::Unknown(reason) => writeln!(f, "  {reason}")?,
            Verdict::Fail(witness) => write_witness(witness, f)?,
        }
        if !self.anomalies.is_empty() {
            let found: Vec<String> =
                self.anomalies.iter().map(|(name, count)| format!("{name} ×{count}")).collect();
            writeln!(f, "  anomalies: {}", found.join(", "))?;
        }
        for (label, models) in [("not", &self.not), ("nor", &self.also_not)] {
            if !models.is_empty() {
                writeln!(f, "  {label}: {}", models.join(", "))?;
            }
        }
        if !self.strongest.is_empty() && !self.anomalies.is_empty() {
            writeln!(f, "  at most: {}", self.strongest.join(", "))?;
        }
        self.notes.iter().try_for_each(|note| writeln!(f, "  {note}"))
    }
}

fn write_witness(witness: &Witness, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    writeln!(f, "  {}: {}", witness.anomaly, witness.headline)?;
    witness.story.iter().try_for_each(|line| writeln!(f, "    {line}"))
}
