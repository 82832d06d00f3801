//! The gates of a comparison as JUnit's XML, which continuous integration systems show.

use std::fmt::Write as _;
use std::path::Path;

use reports::text::escape;
use scenarios::compare::Comparison;

use crate::atomic_write;
use crate::trouble::Trouble;

/// Writes a test case for each candidate at each gate.
pub fn write(path: &Path, found: &Comparison) -> Result<(), Trouble> {
    let passages = &found.passages;
    let failures = passages.iter().filter(|own| !own.passes).count();
    let (count, baseline) = (passages.len(), escape(&found.labels[found.baseline]));
    let mut text = format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites tests=\"{count}\" failures=\"{failures}\">\n  \
         <testsuite name=\"squall compare against {baseline}\" tests=\"{count}\" failures=\"{failures}\">\n"
    );
    for own in passages {
        let (candidate, gate, words) = (escape(&own.candidate), escape(&own.gate), escape(&own.words()));
        // Writing to a string does not fail.
        let _ = write!(text, "    <testcase classname=\"{candidate}\" name=\"{gate}\">");
        let _ = match own.passes {
            true => writeln!(text, "<system-out>{words}</system-out></testcase>"),
            false => writeln!(text, "<failure message=\"{words}\"/></testcase>"),
        };
    }
    text.push_str("  </testsuite>\n</testsuites>\n");
    atomic_write::write_whole(path, text.as_bytes())
}
