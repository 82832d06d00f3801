//! Exports the candidates as scenario files and comparison files, with the requirements as their checks.

use checks::metric::services::cost;
use scenarios::format::error::ScenarioError;
use scenarios::format::schema::Scenario;

use super::candidates::Design;
use super::requirements::{LOST, MetricNames, OUTAGE, Subject, check, up_to};
use super::{Advice, Study};

/// The requirements that the load test checks. The failure test checks the others.
const LOAD_TEST_SUBJECTS: [Subject; 3] = [Subject::Load, Subject::Reads, Subject::Writes];

/// A file's name and contents.
type File = (String, String);

#[derive(Clone, Copy, PartialEq)]
enum Test {
    Load,
    Failure,
}

impl Study {
    /// Returns the name and contents of a comparison file, followed by each candidate's failure test.
    ///
    /// # Errors
    /// As for [`Study::of`].
    pub fn files(&self) -> Result<Vec<(String, String)>, ScenarioError> {
        self.files_of(Test::Failure, &|_| true)
    }

    /// Returns the failure tests and the load tests as files, plus one comparison file for each kind of test. Each
    /// comparison omits the candidates that fail the other kind of test, because its own runs would not reveal that
    /// failure.
    ///
    /// # Errors
    /// As for [`Study::of`].
    pub fn all_files(&self, advice: &Advice) -> Result<Vec<(String, String)>, ScenarioError> {
        let mut files = Vec::new();
        for test in [Test::Failure, Test::Load] {
            let is_visible = |(subject, ..): &(Subject, u64, u64)| test.checks(*subject);
            files.extend(self.files_of(test, &|index| advice.evidence[index].misses.iter().all(is_visible))?);
        }
        Ok(files)
    }

    fn files_of(&self, test: Test, is_eligible: &dyn Fn(usize) -> bool) -> Result<Vec<File>, ScenarioError> {
        let (requirements, suffix) = (self.requirements(), if test == Test::Load { "-load" } else { "" });
        // Exclude designs whose guarantee is too weak. They might pass every run by chance and be recommended.
        let is_eligible =
            |index: usize| is_eligible(index) && self.designs[index].0.guarantees >= self.needs.consistency;
        let has_choice = (0..self.designs.len()).filter(|index| is_eligible(*index)).count() > 1;
        let (mut files, mut list) = (Vec::new(), String::new());
        for (index, (architecture, nodes)) in self.designs.iter().enumerate() {
            let design = Design::new(architecture, *nodes, &requirements);
            let (label, name) = (design.label(), format!("{}-{nodes}{suffix}.ron", slug(&architecture.name)));
            if !has_choice || is_eligible(index) {
                list.push_str(&format!("        (label: {label:?}, scenario: {name:?}),\n"));
            }
            let mut text = format!("// {label}: {}.\n", architecture.about);
            if test == Test::Failure && design.simulated_downtime() != self.needs.downtime {
                text.push_str(
                    "// Long waits are shortened in this scenario, and so is the limit on the outage.\n",
                );
            }
            files.push((name, text + &self.scenario(test, &design)?.to_brief_text() + "\n"));
        }
        let names = MetricNames::WHOLE_RUN;
        let metrics = match test {
            Test::Load => vec![names.mean, names.reads, names.writes, cost::NAME],
            Test::Failure => vec![OUTAGE, LOST],
        };
        let about = if self.needs.description.is_empty() { "Architectures" } else { &self.needs.description };
        let seeds = self.plan.seeds.end - self.plan.seeds.start;
        let comparison = format!(
            "// Architectures for the same requirements, as `squall advise` made them.\n(\n    description: {about:?},\n    \
             candidates: [\n{list}    ],\n    metrics: {metrics:?},\n    seeds: {seeds},\n)\n"
        );
        files.insert(0, (format!("compare{suffix}.ron"), comparison));
        Ok(files)
    }

    /// Builds one test of a design, with the requirements as its checks.
    fn scenario(&self, test: Test, design: &Design) -> Result<Scenario, ScenarioError> {
        let check = |subject: Subject| match subject {
            Subject::Downtime => Some(up_to(OUTAGE, design.simulated_downtime())),
            _ => check(&self.needs, subject, design.architecture, &MetricNames::WHOLE_RUN),
        };
        let checks =
            Subject::ALL.into_iter().filter(|subject| test.checks(*subject)).filter_map(check).collect();
        let scenario = if test == Test::Load { design.load_test() } else { design.failure_test() };
        Ok(Scenario { checks, ..scenario? })
    }
}

impl Test {
    fn checks(self, subject: Subject) -> bool {
        LOAD_TEST_SUBJECTS.contains(&subject) == (self == Test::Load)
    }
}

/// Converts a name to a file name stem, such as `primary-read-replicas`.
fn slug(name: &str) -> String {
    let words = name.split(|letter: char| !letter.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    words.map(str::to_lowercase).collect::<Vec<_>>().join("-")
}
