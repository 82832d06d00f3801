//! The full name and the definition of a figure of some operations, such as `latency_read_ms_p95_during`.

use std::fmt;

/// The names of the kinds of operation.
const KINDS: [&str; 18] = [
    "read",
    "write",
    "cas",
    "delete",
    "append",
    "add",
    "insert",
    "remove",
    "contains",
    "enqueue",
    "dequeue",
    "push",
    "insert-at",
    "remove-at",
    "pop",
    "acquire",
    "release",
    "txn",
];

/// A figure of the operations that `whom` and `when` select.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Selection {
    pub figure: Figure,
    /// A kind of operation, a client, an entry point, a service or an edge. `None` selects all operations.
    pub whom: Option<String>,
    pub when: Option<Phase>,
}

/// A quantity that any set of operations has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Figure {
    Latency(Statistic),
    Availability,
    ErrorRate,
    Errors,
    Throughput,
    Retries,
    Downtime,
}

/// A summary of many values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Statistic {
    Mean,
    Max,
    /// The digits of the share after its decimal point: `999` for the 99.9th percentile, `05` for the 5th.
    Percentile(String),
}

/// A part of a run, relative to its faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    Before,
    During,
    After,
    /// The quiet period.
    Calm,
}

/// Returns whether `word` names a kind of operation (`read`, `invoke0`) or a client (`c0`).
#[must_use]
pub fn is_kind_or_client(word: &str) -> bool {
    let is_numbered = |prefix| word.strip_prefix(prefix).is_some_and(|number| number.parse::<u32>().is_ok());
    KINDS.contains(&word) || is_numbered("invoke") || is_numbered("c")
}

impl Selection {
    /// Reads a full name.
    #[must_use]
    pub fn parse(name: &str) -> Option<Selection> {
        let phased = name.rsplit_once('_').and_then(|(rest, last)| Some((rest, Phase::parse(last)?)));
        let (name, when) = phased.map_or((name, None), |(rest, phase)| (rest, Some(phase)));
        let selection =
            |figure, whom: Option<&str>| Some(Selection { figure, whom: whom.map(String::from), when });
        if let Some(rest) = name.strip_prefix("latency_") {
            let (rest, statistic) = rest.rsplit_once('_')?;
            let figure = Figure::Latency(Statistic::parse(statistic)?);
            let kind = rest.strip_suffix("_ms").filter(|kind| is_kind_or_client(kind));
            let whom = if rest == "ms" { None } else { Some(kind.or(rest.strip_prefix("of_"))?) };
            return selection(figure, whom);
        }
        let (word, whom) = name.split_once("_of_").map_or((name, None), |(word, whom)| (word, Some(whom)));
        let all = [
            Figure::Availability,
            Figure::ErrorRate,
            Figure::Errors,
            Figure::Throughput,
            Figure::Retries,
            Figure::Downtime,
        ];
        selection(all.into_iter().find(|figure| figure.word() == word)?, whom)
    }

    /// Returns the full name.
    #[must_use]
    pub fn name(&self) -> String {
        let name = match (&self.figure, &self.whom) {
            (Figure::Latency(statistic), None) => format!("latency_ms_{statistic}"),
            (Figure::Latency(statistic), Some(whom)) if is_kind_or_client(whom) => {
                format!("latency_{whom}_ms_{statistic}")
            }
            (Figure::Latency(statistic), Some(whom)) => format!("latency_of_{whom}_{statistic}"),
            (figure, None) => figure.word().into(),
            (figure, Some(whom)) => format!("{}_of_{whom}", figure.word()),
        };
        self.when.map_or(name.clone(), |phase| format!("{name}_{}", phase.word()))
    }

    /// Returns the definition, as a phrase.
    #[must_use]
    pub fn definition(&self) -> String {
        let operations = match self.whom.as_deref() {
            None => "operations".into(),
            Some(edge) if edge.contains('→') => format!("calls on the edge {edge}"),
            Some(whom) if is_kind_or_client(whom) => format!("{whom} operations"),
            Some(whom) => format!("requests to {whom}"),
        };
        let figure = match &self.figure {
            Figure::Latency(statistic) => {
                format!("{statistic} of the latency of successful {operations}, in ms")
            }
            Figure::Availability => format!("share of {operations} that succeeded"),
            Figure::ErrorRate => format!("share of {operations} that did not succeed"),
            Figure::Errors => format!("number of {operations} that did not succeed"),
            Figure::Throughput => format!("successful {operations} per second"),
            Figure::Retries if self.whom.is_none() => {
                "attempts beyond one for each call, hedges included".into()
            }
            Figure::Retries => format!("attempts beyond one for each of the {operations}, hedges included"),
            Figure::Downtime if self.whom.is_none() => {
                "longest outage of the reads, the updates or one entry point, in ms".into()
            }
            Figure::Downtime => format!("longest outage of the {operations}, in ms"),
        };
        match self.when {
            None => figure,
            Some(Phase::Calm) => format!("{figure}, in the quiet period"),
            Some(phase) => format!("{figure}, {} the faults", phase.word()),
        }
    }
}

impl Figure {
    /// Returns the start of a full name.
    pub(super) fn word(&self) -> &'static str {
        match self {
            Figure::Latency(_) => "latency",
            Figure::Availability => "availability",
            Figure::ErrorRate => "error_rate",
            Figure::Errors => "errors",
            Figure::Throughput => "throughput_per_s",
            Figure::Retries => "retries",
            Figure::Downtime => "downtime_ms",
        }
    }
}

impl Statistic {
    /// Reads `mean`, `max`, or a percentile such as `p5`, `p95`, `p999` or `p99.9`.
    #[must_use]
    pub fn parse(word: &str) -> Option<Statistic> {
        match word {
            "mean" => return Some(Statistic::Mean),
            "max" | "p100" => return Some(Statistic::Max),
            _ => {}
        }
        let number = word.strip_prefix('p').filter(|number| !number.starts_with("100"))?;
        let digits = match number.split_once('.') {
            Some((whole, _)) if whole.len() > 2 => return None,
            Some((whole, decimals)) => format!("{whole:0>2}{decimals}"),
            None => format!("{number:0>2}"),
        };
        let digits = digits.trim_end_matches('0');
        let is_share = !digits.is_empty() && digits.bytes().all(|digit| digit.is_ascii_digit());
        is_share.then(|| Statistic::Percentile(format!("{digits:0<2}")))
    }

    /// Returns the share of the values that are at most this one, or `None` for the mean.
    #[must_use]
    pub fn share(&self) -> Option<f64> {
        match self {
            Statistic::Mean => None,
            Statistic::Max => Some(1.0),
            Statistic::Percentile(digits) => format!("0.{digits}").parse().ok(),
        }
    }
}

impl fmt::Display for Statistic {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Statistic::Mean => write!(out, "mean"),
            Statistic::Max => write!(out, "max"),
            Statistic::Percentile(digits) => {
                write!(out, "p{}", digits.strip_prefix('0').filter(|rest| rest.len() == 1).unwrap_or(digits))
            }
        }
    }
}

impl Phase {
    #[must_use]
    pub fn parse(word: &str) -> Option<Phase> {
        [Phase::Before, Phase::During, Phase::After, Phase::Calm]
            .into_iter()
            .find(|phase| phase.word() == word)
    }

    #[must_use]
    pub fn word(self) -> &'static str {
        match self {
            Phase::Before => "before",
            Phase::During => "during",
            Phase::After => "after",
            Phase::Calm => "calm",
        }
    }
}
