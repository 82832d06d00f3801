//! What a metric says of itself, and the table of metrics by name.

use indexmap::IndexMap;

/// Names with values.
pub type Metrics = IndexMap<String, f64>;

/// Which way is better.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Better {
    /// Less is better: latencies, outages, messages.
    Less,
    /// More is better: availability, throughput.
    More,
    /// It depends; the numbers are given without advice.
    Unknown,
}

/// A metric, or all metrics whose names differ in one part.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct About {
    /// Its name, which ends in its unit or has it before its last words; `<…>` stands for a part that varies.
    pub name: &'static str,
    /// What it is, in a few words.
    pub text: &'static str,
    /// Which way it is better.
    pub better: Better,
}

impl About {
    /// One of which more is better.
    #[must_use]
    pub const fn more(name: &'static str, text: &'static str) -> About {
        About { name, text, better: Better::More }
    }

    /// One of which less is better.
    #[must_use]
    pub const fn less(name: &'static str, text: &'static str) -> About {
        About { name, text, better: Better::Less }
    }

    /// One that is given without advice.
    #[must_use]
    pub const fn open(name: &'static str, text: &'static str) -> About {
        About { name, text, better: Better::Unknown }
    }

    /// Whether a metric of this name is meant.
    #[must_use]
    pub fn fits(&self, name: &str) -> bool {
        match self.name.split_once('<') {
            Some((before, rest)) => {
                let after = rest.split_once('>').map_or("", |(_, after)| after);
                name.len() > before.len() + after.len() && name.starts_with(before) && name.ends_with(after)
            }
            None => self.name == name,
        }
    }
}

/// How many metrics several modules declare.
pub(super) const fn count(declared: &[&[About]]) -> usize {
    let (mut module, mut all) = (0, 0);
    while module < declared.len() {
        all += declared[module].len();
        module += 1;
    }
    all
}

/// The metrics of several modules in one list.
pub(super) const fn flat<const N: usize>(declared: &[&[About]]) -> [About; N] {
    let mut all = [About::open("", ""); N];
    let (mut module, mut place) = (0, 0);
    while module < declared.len() {
        let mut own = 0;
        while own < declared[module].len() {
            all[place] = declared[module][own];
            (own, place) = (own + 1, place + 1);
        }
        module += 1;
    }
    all
}

/// Names and texts alone.
pub(super) const fn pairs<const N: usize>(metrics: &[About]) -> [(&'static str, &'static str); N] {
    let mut all = [("", ""); N];
    let mut place = 0;
    while place < N {
        all[place] = (metrics[place].name, metrics[place].text);
        place += 1;
    }
    all
}
