//! Writes test results as JUnit XML, which CI systems and graders read.

use maud::{Html, html};
use output::Target;
use reports::draw::markup;

use crate::cli::error::CliError;

pub struct TestSuite {
    pub name: String,
    pub cases: Vec<TestCase>,
}

pub struct TestCase {
    pub class: String,
    pub name: String,
    /// Pairs of a name and a value.
    pub properties: Vec<(&'static str, String)>,
    /// The reason in one line, if the test has failed.
    pub failure: Option<String>,
    pub output: String,
}

impl TestSuite {
    fn failures(&self) -> usize {
        self.cases.iter().filter(|case| case.failure.is_some()).count()
    }
}

pub fn write(file: &Target, suites: &[TestSuite]) -> Result<(), CliError> {
    let tests: usize = suites.iter().map(|suite| suite.cases.len()).sum();
    let failures: usize = suites.iter().map(TestSuite::failures).sum();
    let document = html! {
        (Html::from_already_escaped_const("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"))
        testsuites tests=(tests) failures=(failures) {
            @for suite in suites {
                "\n  "
                testsuite name=(suite.name) tests=(suite.cases.len()) failures=(suite.failures()) {
                    @for case in &suite.cases {
                        "\n    "
                        testcase classname=(case.class) name=(case.name) {
                            @if !case.properties.is_empty() {
                                properties {
                                    @for (name, value) in &case.properties { property name=(name) value=(value) {} }
                                }
                            }
                            @match &case.failure {
                                Some(message) => failure message=(message) { (case.output) },
                                None => system-out { (case.output) },
                            }
                        }
                    }
                    "\n  "
                }
            }
            "\n"
        }
        "\n"
    };
    Ok(file.write(&markup::finish(document))?)
}
