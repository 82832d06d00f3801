//! The shape of a command's text: the answer, its evidence, the caveats, and what to type next.

use std::fmt::{self, Display};
use std::path::Path;

use reports::data::answer::Answer;
use reports::pages::folder::PAGE;
use scenarios::campaigns::Candidate;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::replay::command;
use studies::findings::failed_checks::FailedChecks;

use super::block::Block;

#[derive(Clone, Debug, Default)]
pub struct Screen {
    /// One sentence for each line.
    pub answer: Vec<String>,
    pub evidence: Vec<Block>,
    pub caveats: Vec<String>,
    /// A purpose of up to twelve characters, and the command or the option for it.
    pub next: Vec<(&'static str, String)>,
}

impl Screen {
    pub fn suggest(&mut self, purpose: &'static str, text: impl Into<String>) {
        self.next.push((purpose, text.into()));
    }

    /// Returns the same for a page. The command `replay` gives this answer again.
    pub fn for_page(&self, replay: String) -> Answer {
        Answer {
            verdict: None,
            lines: self.answer.clone(),
            evidence: self.evidence.iter().flat_map(Block::for_page).collect(),
            caveats: self.caveats.clone(),
            replay,
            next: self.next.clone(),
        }
    }

    /// Names the report in the folder `out`, or the option that writes one.
    pub fn suggest_report(&mut self, out: Option<&Path>) {
        self.suggest(
            "a chart",
            out.map_or("add --out DIR".into(), |folder| folder.join(PAGE).display().to_string()),
        );
    }

    /// Suggests the command `verb` for one run.
    pub fn suggest_run(&mut self, purpose: &'static str, verb: &str, loaded: &ValidScenario, seed: u64) {
        self.suggest(purpose, command(verb, &loaded.name, &loaded.overrides, seed));
    }

    /// Suggests the command for a run of a study that fails a check.
    pub fn suggest_failure(&mut self, checks: &FailedChecks, candidates: &[Candidate]) {
        if let Some(run) = checks.first_failure() {
            self.suggest_run("a failure", "run", &candidates[run.candidate].loaded, run.seed);
        }
    }
}

impl Display for Screen {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let answer = self.answer.join("\n");
        let caveats: String = self.caveats.iter().map(|caveat| format!("caveat: {caveat}\n")).collect();
        let next: String =
            self.next.iter().map(|(purpose, text)| format!("{purpose:<12} {text}\n")).collect();
        let evidence: Vec<String> = self.evidence.iter().map(Block::render).collect();
        let blocks = [&answer].into_iter().chain(&evidence).chain([&caveats, &next]);
        let blocks: Vec<&str> =
            blocks.map(|block| block.trim_matches('\n')).filter(|block| !block.is_empty()).collect();
        writeln!(f, "{}", blocks.join("\n\n"))
    }
}
