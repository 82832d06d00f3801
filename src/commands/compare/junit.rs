//! Writes the results of `compare --gate` as JUnit XML for CI systems.

use std::path::Path;

use maud::{PreEscaped, html};
use reports::__private::markup;
use scenarios::__private::Comparison;

use crate::cli::error::CliError;
use crate::out_dir::atomic_write;

/// Writes one test case for each pair of candidate and gate.
pub fn write(path: &Path, found: &Comparison) -> Result<(), CliError> {
    let results = &found.passages;
    let failures = results.iter().filter(|result| !result.passes).count();
    let document = html! {
        (PreEscaped("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"))
        testsuites tests=(results.len()) failures=(failures) {
            "\n  "
            testsuite name={ "squall compare against " (found.labels[found.baseline]) } tests=(results.len()) failures=(failures) {
                @for passage in results {
                    "\n    "
                    testcase classname=(passage.candidate) name=(passage.gate) {
                        @if passage.passes { system-out { (passage.summary()) } } @else { failure message=(passage.summary()) {} }
                    }
                }
                "\n  "
            }
            "\n"
        }
        "\n"
    };
    atomic_write::write_atomic(path, markup::finish(document).as_bytes())
}
