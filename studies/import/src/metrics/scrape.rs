//! Parses a file of Prometheus metrics in the text format or OpenMetrics.
//!
//! Formats: `docs/instrumenting/exposition_formats.md` and `docs/specs/om/open_metrics_spec.md` in
//! <https://github.com/prometheus/docs/tree/c105550aad>.

use std::collections::BTreeMap;

use crate::error::ImportError;

pub(crate) type Labels = BTreeMap<String, String>;

/// A value, with its time in seconds if the file states it.
pub(super) type Sample = (Option<f64>, f64);

/// The samples of one file, by the name and the labels of their series.
pub(crate) struct Scrape {
    pub(crate) file: String,
    pub(super) series: BTreeMap<(String, Labels), Vec<Sample>>,
    /// The numbers of the lines that cannot be read.
    pub(super) torn: Vec<usize>,
    /// Whether the last line has no line feed, so that its number may be cut.
    pub(super) lacks_end: bool,
    /// Sentences on what the file has besides its samples.
    pub(super) notes: Vec<String>,
}

impl Scrape {
    pub(super) fn new(file: &str) -> Scrape {
        Scrape {
            file: file.into(),
            series: BTreeMap::new(),
            torn: Vec::new(),
            lacks_end: false,
            notes: Vec::new(),
        }
    }

    pub(crate) fn is_text(text: &str) -> bool {
        let mut lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
        let is_sample =
            |line: &str| sample(line).is_some_and(|(name, ..)| name.contains('_') && !name.ends_with(':'));
        lines
            .clone()
            .any(|line| line.starts_with("# TYPE ") || line.contains("_bucket{") && !line.contains(": "))
            || lines.find(|line| !line.starts_with('#')).is_some_and(is_sample)
    }

    pub(crate) fn of_text(file: &str, text: &str) -> Result<Scrape, ImportError> {
        let mut scrape = Scrape::new(file);
        let (is_open_metrics, last) = (text.contains("\n# EOF"), text.lines().count());
        // OpenMetrics counts seconds, also in a file that has lost its end.
        let seconds =
            |time: f64| if is_open_metrics || (1e9..1e11).contains(&time) { time } else { time / 1e3 };
        scrape.lacks_end = !is_open_metrics && !text.ends_with('\n');
        for (number, line) in (1..).zip(text.lines().map(str::trim)) {
            match sample(line) {
                _ if line.is_empty() || line.starts_with('#') => {}
                Some((name, labels, value, time)) => scrape.add(name, labels, (time.map(seconds), value)),
                None if line.contains("_bucket{") && (number < last || scrape.series.is_empty()) => {
                    let expected = "expected a bucket such as `name_bucket{route=\"/\",le=\"0.5\"} 12`";
                    return Err(ImportError::at(file, number, expected));
                }
                None => scrape.torn.push(number),
            }
        }
        Ok(scrape)
    }

    pub(super) fn add(&mut self, name: &str, labels: Labels, sample: Sample) {
        if sample.1.is_finite() {
            let labels = labels.into_iter().map(|(label, value)| (label.replace('.', "_"), value)).collect();
            self.series.entry((name.replace('.', "_"), labels)).or_default().push(sample);
        }
    }
}

/// Parses a line as the name, the labels, the value and the timestamp.
fn sample(line: &str) -> Option<(&str, Labels, f64, Option<f64>)> {
    let (mut name, mut rest) = line.split_at(line.find(['{', ' ', '\t'])?);
    let mut labels = Labels::new();
    if let Some(list) = rest.trim_start().strip_prefix('{') {
        rest = list.trim_start();
        // A name with dots, as OpenTelemetry's, is quoted within the braces.
        if let Some(quoted) = rest.strip_prefix('"').filter(|_| name.is_empty()) {
            (name, rest) = quoted.split_once('"')?;
            rest = rest.trim_start_matches([',', ' ']);
        }
        while !rest.starts_with('}') {
            let (label, value) = rest.split_once('=')?;
            let (mut text, mut characters) = (String::new(), value.trim_start().strip_prefix('"')?.chars());
            loop {
                match characters.next()? {
                    '"' => break,
                    '\\' => text
                        .push(characters.next().map(|escaped| if escaped == 'n' { '\n' } else { escaped })?),
                    other => text.push(other),
                }
            }
            labels.insert(label.trim().trim_matches('"').into(), text);
            rest = characters.as_str().trim_start_matches([',', ' ']);
        }
        rest = &rest[1..];
    }
    let mut numbers = rest.split_whitespace().map(|word| word.parse::<f64>().ok());
    let value = numbers.next()??;
    let is_bound = |bound: &String| bound.parse::<f64>().is_ok_and(|bound| !bound.is_nan());
    let is_valid = !name.ends_with("_bucket")
        || labels.get("le").is_none_or(is_bound) && (0.0..f64::INFINITY).contains(&value);
    is_valid.then(|| (name, labels, value, numbers.next().flatten().filter(|time| time.is_finite())))
}
