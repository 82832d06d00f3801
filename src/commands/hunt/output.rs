//! The result of `squall hunt`, as text, for its page, and as JSON.

use std::fmt::Write as _;
use std::path::Path;

use bugs::hunt::{Bug, Cause, Changed, Hunt, Unjudged, is_hunted};
use bugs::regressions::{Failing, Recheck, Review};
use bugs::safety::judges;
use indexmap::IndexSet;
use reports::data::answer::Answer;
use scenarios::format::build_id::program;
use scenarios::format::escape::file_argument;
use scenarios::format::schema::Scenario;
use scenarios::format::short_forms::FaultLines;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::verdicts::rule::is_optional;
use serde_json::{Value, json};
use sim_core::types::number::{counted, number};

use crate::findings::recheck_note;
use crate::out_dir::sharing;
use crate::terminal::block::Block;
use crate::terminal::phrases;
use crate::terminal::screen::Screen;
use crate::terminal::table::Column::{Left, Right};
use crate::terminal::table::Table;

/// Most added faults that the summary names for a failure.
const FAULTS_SHOWN: usize = 3;

/// Length at which the list of changed settings wraps.
const WIDTH: usize = 116;

/// Most changed settings that a summary names.
const SETTINGS_SHOWN: usize = 3;

/// A finished hunt.
#[derive(Clone, Copy)]
pub struct Report<'a> {
    /// The scenario's name or path, as given on the command line.
    pub name: &'a str,
    pub loaded: &'a ValidScenario,
    pub found: &'a Hunt,
    /// Path of each failure's capsule; empty without `--out`.
    pub files: &'a [String],
    pub extent: &'a SearchScope,
    /// The cause of an early end.
    pub stopped: Option<Stop>,
    /// The results of the saved runs.
    pub kept: &'a Review,
    pub regressions: Option<&'a RegressionFile>,
    /// Whether the text lists every change and caveat.
    pub all: bool,
}

/// The cause of a hunt's early end.
#[derive(Clone, Copy)]
pub enum Stop {
    /// The time of `--max-time` ran out.
    Time,
    Signal,
}

/// How a hunt chose its runs.
pub enum SearchScope {
    /// Random sampling.
    Sample,
    /// Exhaustive search of the runs that differ from one base run by at most `changes` restarts or lost, delayed or
    /// duplicated messages.
    Near { changes: u32, orders: usize, is_complete: bool, never_restarted: Vec<String> },
}

/// State of the scenario's regression file after a hunt.
pub struct RegressionFile {
    pub path: String,
    /// For each failure of the hunt, the name under which it was added to the regression file. `None` if it was not
    /// added.
    pub names: Vec<Option<String>>,
    /// Number of previously saved runs that still fail.
    pub failing: usize,
}

// Writing to a string does not fail.
impl Report<'_> {
    /// Returns the verdict of the new runs and the saved ones together.
    pub fn verdict(&self) -> &'static str {
        let of_new_runs = self.found.verdict(&self.loaded.scenario);
        // An exhaustive search meets its second order of events after all runs with one change.
        let has_barely_begun =
            self.found.runs == 0 || matches!(self.extent, SearchScope::Near { orders: ..=1, .. });
        let is_cut = matches!(self.stopped, Some(Stop::Signal)) || has_barely_begun && self.stopped.is_some();
        if of_new_runs == "fail" || !self.kept.failing.is_empty() {
            "fail"
        } else if is_cut || !self.kept.undecided.is_empty() || self.kept.stale().next().is_some() {
            "unknown"
        } else if self.found.runs == 0 && self.kept.passing > 0 {
            "pass"
        } else {
            of_new_runs
        }
    }

    /// Returns the reasons why a hunt without a failure is no pass, apart from an early end and a lack of any verdict.
    fn doubts(&self) -> Vec<String> {
        let stale = self.kept.others.iter().filter(|(_, state)| matches!(state, Recheck::Stale(_)));
        let mut doubts: Vec<String> = stale.filter_map(|(name, state)| recheck_note(name, state)).collect();
        let has_kept = !(self.kept.others.is_empty() && self.kept.failing.is_empty());
        if self.found.runs == 0 && self.stopped.is_none() && !has_kept {
            let file = Path::new(self.name).with_extension("capsules");
            doubts.push(if self.loaded.overrides.iter().any(|line| !line.starts_with("run.limits.")) {
                "saved runs count only without --set, so this hunt has tested nothing; change the file instead".into()
            } else {
                format!("there is no saved run in {}, so this hunt has tested nothing; remove --runs 0", file.display())
            });
        }
        doubts.extend(self.found.doubts(&self.loaded.scenario));
        doubts
    }

    /// `keep` says how to write the failures that have no file.
    pub fn summary(&self, keep: &str) -> String {
        let Report { found, loaded, all, .. } = self;
        let tried = (*all || found.bugs.is_empty()).then(|| found.tried.summary(&loaded.scenario, *all));
        self.screen(keep, tried.unwrap_or_default().into(), found.broken.as_deref()).to_string()
    }

    /// Returns the same for a page, with the whole table of what was tried. `replay` repeats the hunt.
    pub fn for_page(&self, replay: String) -> Answer {
        let Hunt { tried, broken, .. } = self.found;
        let (mut rows, mut table) = (tried.table().into_iter(), Table::new(0, &[Left(0), Right(0)]));
        table.head(rows.next().unwrap_or_default());
        rows.for_each(|row| table.row(row));
        let tried = Block::from(table) + tried.gaps(&self.loaded.scenario, true);
        // A diagnosis quotes logs.
        let diagnosis = broken.as_deref().map(|text| sharing::omission().unwrap_or(text));
        let mut screen = self.screen("", tried, diagnosis);
        if matches!(self.stopped, Some(Stop::Signal)) {
            screen.answer.insert(0, "stopped early: the results cover only the finished runs".into());
        }
        screen.caveats.extend(self.loaded.scenario.model.caveat().map(String::from));
        Answer { verdict: Some(self.verdict()), ..screen.for_page(replay) }
    }

    /// `diagnosis` says why the system does not run without faults.
    fn screen(&self, keep: &str, tried: Block, diagnosis: Option<&str>) -> Screen {
        let Report { name, found, files, regressions, .. } = self;
        let headline = format!("{name}: {}", self.headline(regressions.map_or(0, |own| own.failing)));
        let mut screen = Screen { answer: vec![headline], ..Screen::default() };
        if let Some(diagnosis) = diagnosis {
            let lines = Vec::from_iter(diagnosis.lines()).join("\n  ");
            let text = "the system does not run even without faults, so this hunt has tested nothing";
            screen.answer.push(format!("{}{text}:\n  {lines}", self.failures()));
            return screen;
        }
        let mut is_kept = true;
        for index in 0..found.bugs.len() {
            let kept = regressions.and_then(|regressions| regressions.names.get(index)?.as_ref());
            match files.get(index).or(kept) {
                Some(file) => {
                    screen.suggest("smaller", format!("{} shrink {}", program(), file_argument(file)))
                }
                None => is_kept = false,
            }
        }
        if !is_kept {
            screen.suggest("keep it", keep);
        }
        screen.answer.push(self.failures() + &self.untested() + &found.properties.summary());
        screen.caveats = if self.all {
            found.caveats.sentences()
        } else if !found.bugs.is_empty() {
            found.caveats.clone().without_chaos().sentences()
        } else {
            found.caveats.clone().without_chaos().without_doubts(&self.loaded.scenario).sentences()
        };
        if found.runs > 0 {
            screen.evidence =
                vec![tried, (self.changed_settings() + &self.scope() + &self.coverage()).into()];
            if !self.all {
                screen.suggest("details", "add --all");
            }
        }
        screen
    }

    /// Formats the new failures and the kept ones.
    fn failures(&self) -> String {
        let mut text: String = self.found.bugs.iter().map(|bug| self.failure(bug)).collect();
        let new = self.regressions.map_or(0, |regressions| regressions.names.iter().flatten().count());
        if let Some(RegressionFile { path, failing, .. }) =
            self.regressions.filter(|own| new + own.failing > 0)
        {
            let new = counted(new as u64, "new failure");
            let fail = if *failing == 1 { "one still fails" } else { "ones still fail" };
            let _ = writeln!(text, "{path}: {new} kept, {failing} earlier {fail}");
        }
        for name in &self.kept.undecided {
            let _ = writeln!(
                text,
                "{name}: undecided, because the hunt stopped before it had checked this kept run"
            );
        }
        text
    }

    /// Formats what the hunt has no verdict on.
    fn untested(&self) -> String {
        let (found, mut text) = (self.found, String::new());
        if found.has_judged_nothing() {
            let advice = found.advice.as_ref().map_or(String::new(), |advice| format!(": {advice}"));
            let _ = writeln!(text, "no run has a verdict, so this hunt has tested nothing{advice}");
        } else {
            for check in found.undecided_checks().filter(|check| is_optional(&self.loaded.scenario, check)) {
                let _ = writeln!(text, "{check} has no verdict in any run, so this hunt has not tested it");
            }
        }
        text.extend(self.doubts().iter().map(|doubt| format!("no verdict: {doubt}\n")));
        text
    }

    /// Formats the numbers of runs and failures, or the reason why there are no runs. `failing` counts kept runs.
    fn headline(&self, failing: usize) -> String {
        let reason = match (self.found.runs, self.stopped) {
            (0, Some(Stop::Time)) => ", because the time of --max-time ran out first",
            (0, Some(Stop::Signal)) => ", because the hunt was interrupted first",
            (0, None) if failing > 0 => ", because an earlier failure is still there",
            (0, None) => ", because --runs is 0",
            (runs, _) => {
                let kinds = counted(self.found.bugs.len() as u64, "kind");
                return format!("{}, {kinds} of failure", counted(runs, "run"));
            }
        };
        format!("no new runs{reason}")
    }

    fn failure(&self, bug: &Bug) -> String {
        let Bug { check, anomaly, first, detail, .. } = bug;
        let mut text =
            format!("  {check}, {anomaly}: in {}, first in run {first}\n", counted(bug.count, "run"));
        let _ = writeln!(text, "    shortest run: {detail}");
        let changed = bug.changed(&self.loaded.scenario);
        if changed.is_empty() {
            text.push_str("    no setting changed\n");
        }
        if !self.all {
            return text + &self.brief_changes(bug, &changed);
        }
        for Changed { setting, from, to, .. } in changed {
            let _ = match from {
                Some(from) => writeln!(text, "    changed {setting} from {from} to {to}"),
                None => writeln!(text, "    added to {setting}: {to}"),
            };
        }
        text
    }

    /// Names the first faults that a failing run has gained, and its first changed settings.
    fn brief_changes(&self, bug: &Bug, changed: &[Changed]) -> String {
        let mut text = String::new();
        let faults = bug.capsule.loaded.scenario.faults.iter();
        let added = faults.filter(|line| !self.loaded.scenario.faults.contains(line));
        let (lines, added) = (FaultLines::of(&bug.capsule.loaded.scenario), Vec::from_iter(added));
        for fault in added.iter().take(FAULTS_SHOWN) {
            let _ = writeln!(text, "    added to faults: {}", lines.text(fault));
        }
        if added.len() > FAULTS_SHOWN {
            let _ = writeln!(text, "    … and {} more", added.len() - FAULTS_SHOWN);
        }
        let added =
            bug.capsule.loaded.scenario.interventions.iter().skip(self.loaded.scenario.interventions.len());
        let messages = added.filter(|change| change.message().is_some()).count();
        if messages > 0 {
            let _ =
                writeln!(text, "    dropped, delayed or duplicated {}", counted(messages as u64, "message"));
        }
        if bug.capsule.loaded.scenario.clients.len() > self.loaded.scenario.clients.len() {
            text.push_str("    added clients that only read\n");
        }
        let brief = |own: &Changed| {
            if own.to.contains('(') { own.setting.into() } else { format!("{}={}", own.setting, own.to) }
        };
        let settings: Vec<String> = changed.iter().filter(|own| own.from.is_some()).map(brief).collect();
        if !settings.is_empty() {
            let _ = writeln!(text, "    changed {}", first_of(&settings));
        }
        text
    }

    /// Formats the settings that the hunt changed in any run.
    fn changed_settings(&self) -> String {
        // The hunt also counts the runs to which it added faults or changed messages.
        let is_setting = |path: &str| !matches!(path, "faults" | "interventions");
        let settings = Vec::from_iter(self.found.changed.iter().filter(|(path, _)| is_setting(path)));
        if !self.all && !settings.is_empty() {
            let parts: IndexSet<&str> =
                settings.iter().filter_map(|(path, _)| path.split(['.', '[']).next()).collect();
            return format!(
                "changed settings: {} in the whole hunt, under {}\n",
                settings.len(),
                Vec::from_iter(parts).join(", ")
            );
        }
        let mut text = String::new();
        let mut width = 0;
        for (setting, runs) in settings {
            let item = format!("{setting} in {}", counted(*runs, "run"));
            let separator = match width {
                0 => "changed settings: ",
                _ if width + item.len() > WIDTH => ",\n  ",
                _ => ", ",
            };
            let _ = write!(text, "{separator}{item}");
            width = text.lines().last().map_or(0, str::len);
        }
        if width > 0 {
            text.push('\n');
        }
        text
    }

    /// Formats the checks that the hunt skipped, and the runs without a verdict.
    fn scope(&self) -> String {
        let mut text = String::new();
        let skipped = self.skipped_checks();
        if !skipped.is_empty() {
            let _ = writeln!(
                text,
                "checks skipped, because random faults may break them: {}",
                skipped.join(", ")
            );
        }
        for (cause, Unjudged { runs, first, detail, .. }) in &self.found.unjudged {
            let reason = match cause {
                Cause::Invalid => "the changes made the scenario invalid",
                Cause::Limit if self.found.caveats.has_policy_error() => "ended early",
                Cause::Limit => "stopped at a limit",
                _ => "no check could decide",
            };
            let _ = writeln!(text, "no verdict in {}: {reason}", counted(*runs, "run"));
            // The hunt's own faults leave some runs without evidence, so their advice is not for the user.
            if self.all || *cause != Cause::Undecided || self.verdict() == "unknown" {
                let _ = writeln!(text, "  run {first}: {detail}");
            }
        }
        text
    }

    fn skipped_checks(&self) -> Vec<String> {
        let Scenario { checks, demonstrates, .. } = &self.loaded.scenario;
        let is_sample = matches!(self.extent, SearchScope::Sample);
        let skipped = checks.iter().filter(|check| !(is_sample && is_hunted(check))).chain(demonstrates);
        skipped.map(|check| check.name()).filter(|name| !judges(self.loaded, name)).collect()
    }

    fn coverage(&self) -> String {
        let found = self.found;
        match *self.extent {
            SearchScope::Sample => {
                phrases::behaviours(found.behaviours, found.chance_of_new, found.runs, "run") + "\n"
            }
            SearchScope::Near { changes, orders, is_complete, ref never_restarted } => {
                let whole = if is_complete { "every run was tried" } else { "not every run was tried" };
                let orders = number(orders as f64);
                let changes = match changes {
                    1 => "1 message or restart".to_string(),
                    _ => format!("{changes} messages or restarts"),
                };
                let spared = if never_restarted.is_empty() {
                    String::new()
                } else {
                    format!(",\n  restarts of {}", first_of(never_restarted))
                };
                format!(
                    "{whole} that differs from seed {} in at most {changes} (orders of events: {orders})\n  \
                     tried: a lost message, a copy between nodes, a delay past the receiver's next event, a restart after a send\n  \
                     not tried: longer delays, other timing of the same order, other faults, restarts outside the fault phase{spared}\n",
                    found.seed
                )
            }
        }
    }

    pub fn document(&self) -> Value {
        let Report { name, loaded, found, files, extent, stopped, .. } = self;
        let Review { failing, undecided, .. } = self.kept;
        let bug = |(index, bug): (usize, &Bug)| {
            json!({
                "check": bug.check,
                "anomaly": bug.anomaly,
                "detail": bug.detail,
                "runs": bug.count,
                "first": bug.first,
                "seed": bug.capsule.seed,
                "file": files.get(index),
                "changed": bug.changed(&loaded.scenario),
            })
        };
        let kept = |run: &Failing| {
            let (check, detail) = run.result().map(|check| (check.name, check.detail)).unzip();
            json!({ "file": run.name, "check": check, "detail": detail })
        };
        let mut document = json!({
            "schema": 1,
            "scenario": name,
            "seed": found.seed,
            "verdict": self.verdict(),
            "doubts": self.doubts(),
            "runs": found.runs,
            "failures": found.bugs.iter().enumerate().map(bug).collect::<Value>(),
            "kept": failing.iter().map(kept).collect::<Value>(),
            "kept_undecided": undecided,
            "stopped": stopped.is_some(),
            "behaviours": found.behaviours,
            "chance_of_new": found.chance_of_new,
            "changed": found.changed,
            "skipped_checks": self.skipped_checks(),
            "unjudged": found.unjudged,
            "undecided_checks": found.undecided_checks().collect::<Vec<_>>(),
            "advice": found.broken.as_ref().or(found.advice.as_ref()).filter(|_| found.has_judged_nothing()),
            "tried": found.tried,
            "caveats": found.caveats.to_json(),
        });
        found.properties.add_to(&mut document);
        if let SearchScope::Near { changes, orders, is_complete, never_restarted } = extent {
            document["exhaustive"] = json!({ "changes": changes, "orders": orders, "complete": is_complete, "never_restarted": never_restarted });
        }
        document
    }
}

fn first_of(names: &[String]) -> String {
    match names.split_at_checked(SETTINGS_SHOWN) {
        Some((first, more @ [_, ..])) => format!("{} and {} more", first.join(", "), more.len()),
        _ => names.join(", "),
    }
}
