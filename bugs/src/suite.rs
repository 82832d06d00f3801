//! A file of named tests with points, with which a course grades programs.

use scenarios::format::error::ScenarioError;
use scenarios::format::schema::CheckSpec;
use scenarios::syntax::Document;
use serde::{Deserialize, Serialize};
use sim_core::ConfigError;
use sim_core::Describe;
use sim_core::clients::ClientConfig;
use sim_core::faults::PlannedFault;

/// The tests of an assignment.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Suite {
    /// Options of `squall test` that precede those of each test. Default: none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub options: String,
    /// The tests, in the order in which they run.
    pub tests: Vec<SuiteTest>,
}

/// One test. It earns its points if every check passes with every seed.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct SuiteTest {
    /// Name that students see.
    pub name: String,
    /// Name of the stage of an exercise. Neighbouring tests with the same stage get a subtotal. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stage: Option<String>,
    /// Description of what the test does, which precedes its output. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub about: Option<String>,
    /// Points for passing.
    pub points: f64,
    /// Options of `squall test`, as in `-w echo --time-limit 10 --seeds 5`.
    pub options: String,
    /// Clients in place of those that the options describe. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub clients: Vec<ClientConfig>,
    /// Faults beside those of `--nemesis`. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<PlannedFault>,
    /// Whether to stop at the first seed that fails, and report only its broken rule and the commands that show and
    /// explain it. That saves the many runs of a story. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub brief: bool,
    /// Checks beside the workload's own, such as bounds on metrics. Default: none.
    #[serde(default)]
    pub checks: Vec<CheckSpec>,
    /// If `--bin` is a folder: words of the name of this test's program, the best first. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub programs: Vec<String>,
}

impl Suite {
    /// Reads a suite in YAML, JSON or RON, and returns each test with what `prepare` makes of it.
    ///
    /// # Errors
    /// Reports the invalid field with its position. That includes the errors of `prepare`.
    pub fn parse<T>(
        text: &str,
        path: &str,
        prepare: &dyn Fn(&SuiteTest) -> Result<T, ConfigError>,
    ) -> Result<Vec<(SuiteTest, T)>, ScenarioError> {
        let document = Document::parse(text, path, Suite::SHAPE, &[])?;
        let Suite { options, mut tests } = document.read()?;
        if options.split_whitespace().any(|word| word == "--") {
            let reason = "`--` would turn the options of each test into arguments; move it into the tests";
            return Err(document.error_at("options", reason, &[]).into());
        }
        for test in &mut tests {
            test.options = format!("{options} {}", test.options);
        }
        if tests.is_empty() {
            return Err(document.error_at("tests", "a suite needs at least one test", &[]).into());
        }
        let mut prepared = Vec::new();
        for (index, test) in tests.iter().enumerate() {
            let error = |field: &str, reason: &str| {
                document.error_at(&format!("tests[{index}].{field}"), reason, &[])
            };
            if tests[..index].iter().any(|other| other.name == test.name) {
                return Err(error("name", "an earlier test has this name; choose another").into());
            }
            if !(test.points.is_finite() && test.points >= 0.0) {
                return Err(error("points", "use a number from 0 up").into());
            }
            prepared.push((test.clone(), prepare(test).map_err(|wrong| error(&wrong.path, &wrong.message))?));
        }
        Ok(prepared)
    }
}
