//! Writes the results of `compare --gate` as JUnit XML for CI systems.

use std::path::Path;

use maud::{PreEscaped, html};
use reports::markup;
use scenarios::compare::Comparison;

use crate::atomic_write;
use crate::trouble::Trouble;

/// Writes one test case for each pair of candidate and gate.
pub fn write(path: &Path, found: &Comparison) -> Result<(), Trouble> {
    let passages = &found.passages;
    let failures = passages.iter().filter(|own| !own.passes).count();
    let document = html! {
        (PreEscaped("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"))
        testsuites tests=(passages.len()) failures=(failures) {
            "\n  "
            testsuite name={ "squall compare against " (found.labels[found.baseline]) } tests=(passages.len()) failures=(failures) {
                @for passage in passages {
                    "\n    "
                    testcase classname=(passage.candidate) name=(passage.gate) {
                        @if passage.passes { system-out { (passage.words()) } } @else { failure message=(passage.words()) {} }
                    }
                }
                "\n  "
            }
            "\n"
        }
        "\n"
    };
    atomic_write::write_whole(path, markup::finish(document).as_bytes())
}
