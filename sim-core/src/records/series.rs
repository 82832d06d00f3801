//! Measures that exist once for each edge, pool or subscription. A record stores each under a name such as
//! `calls web→db`, which only this module writes and reads.

/// The measure of a user node's attempts minus its calls. A retry or a hedge adds one, and a call that is never sent
/// subtracts one.
pub const EXTRA_ATTEMPTS: &str = "extra_attempts";

/// What a measure says about its subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Series {
    /// Calls on an edge.
    Calls,
    /// Attempts on an edge, including retries and hedges.
    Attempts,
    /// Failed calls on an edge.
    Failures,
    /// Degraded replies on an edge.
    Degraded,
    /// State of an edge's circuit breaker: 0 closed, 1 half-open, 2 open.
    Breaker,
    /// Hosts of an edge whose own breaker is open.
    OpenHosts,
    /// Calls on an edge whose caller stopped waiting before they had an outcome. A window without any has no measure.
    Abandoned,
    /// Units of a pool or a lock that are held.
    Held,
    /// Size of a pool.
    Size,
    /// Requests that wait for a pool or a lock.
    Waiting,
    /// Waits for a pool or a lock that timed out.
    WaitTimeouts,
    /// A pool or a lock is part of a deadlock.
    Deadlocked,
    /// Messages that a subscription has not finished.
    Lag,
    /// Nanoseconds from the publication of a message until a subscription has finished it.
    Done,
    /// Age in nanoseconds of each message that a subscription has not finished when the run ends.
    Open,
}

impl Series {
    /// The series of an edge.
    pub const OF_EDGES: [Series; 7] = [
        Series::Calls,
        Series::Attempts,
        Series::Failures,
        Series::Degraded,
        Series::Breaker,
        Series::OpenHosts,
        Series::Abandoned,
    ];
    /// The series of a pool or a lock.
    pub const OF_RESOURCES: [Series; 5] =
        [Series::Held, Series::Size, Series::Waiting, Series::WaitTimeouts, Series::Deadlocked];

    /// Returns the stored text before and after the subject.
    fn affixes(self) -> (&'static str, &'static str) {
        match self {
            Series::Calls => ("calls ", ""),
            Series::Attempts => ("attempts ", ""),
            Series::Failures => ("failures ", ""),
            Series::Degraded => ("lesser ", ""),
            Series::Breaker => ("breaker ", ""),
            Series::OpenHosts => ("hosts open ", ""),
            Series::Abandoned => ("abandoned ", ""),
            Series::Held => ("held ", ""),
            Series::Size => ("size ", ""),
            Series::Waiting => ("waiting ", ""),
            Series::WaitTimeouts => ("wait timeouts ", ""),
            Series::Deadlocked => ("deadlocked ", ""),
            Series::Lag => ("lag ", ""),
            Series::Done => ("done ", "_ns"),
            Series::Open => ("still open ", "_ns"),
        }
    }

    /// Returns the name of the measure that holds this series of `subject`.
    #[must_use]
    pub fn of(self, subject: &str) -> String {
        let (before, after) = self.affixes();
        [before, subject, after].concat()
    }

    /// Returns the subject of the measure `name`, if the measure holds this series.
    #[must_use]
    pub fn subject_in(self, name: &str) -> Option<&str> {
        let (before, after) = self.affixes();
        name.strip_prefix(before)?.strip_suffix(after)
    }

    /// Returns the subject that stands for the edge between two services.
    #[must_use]
    pub fn edge(from: &str, to: &str) -> String {
        format!("{from}→{to}")
    }

    /// Returns the caller and the callee of an edge.
    #[must_use]
    pub fn ends_of(edge: &str) -> Option<(&str, &str)> {
        edge.split_once('→')
    }

    /// Returns whether a service graph's measure `name` counts the events of a window, so that its samples add up.
    #[must_use]
    pub fn is_count(name: &str) -> bool {
        use Series::{Abandoned, Attempts, Calls, Degraded, Failures, WaitTimeouts};
        let counts = [Calls, Attempts, Failures, Degraded, Abandoned, WaitTimeouts];
        ["requests", "errors", "turned away", "taken back"].contains(&name)
            || counts.iter().any(|series| series.subject_in(name).is_some())
    }

    /// Returns whether the measure `name` belongs to an edge, a pool or a lock, or is a subscription's lag.
    #[must_use]
    pub fn is_of_graph(name: &str) -> bool {
        let mut kinds = Series::OF_EDGES.iter().chain(&Series::OF_RESOURCES).chain(&[Series::Lag]);
        kinds.any(|series| series.subject_in(name).is_some())
    }
}

#[cfg(test)]
mod tests {
    use super::Series;

    #[test]
    fn names_are_those_of_stored_records() {
        let names = Series::OF_EDGES.map(|series| series.of(&Series::edge("a", "b")));
        assert_eq!(
            names.join(","),
            "calls a→b,attempts a→b,failures a→b,lesser a→b,breaker a→b,hosts open a→b,abandoned a→b"
        );
        let names = Series::OF_RESOURCES.map(|series| series.of("db"));
        assert_eq!(names.join(","), "held db,size db,waiting db,wait timeouts db,deadlocked db");
        assert_eq!(Series::Done.subject_in("done orders/mail_ns"), Some("orders/mail"));
        assert_eq!(Series::Done.subject_in("done us"), None);
    }
}
