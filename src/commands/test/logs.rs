//! The logs of a run's nodes: their files, and the lines that explain a failure.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufWriter, Write as _};
use std::path::Path;

use checks::verdict::Verdict;
use programs::checks::{expects_refusals, node_of};
use programs::signs::Sign;
use scenarios::format::escape::visible;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::{Outcome, replay};
use serde::Serialize;
use sim_core::{SimDuration, Time};

use crate::cli::error::CliError;
use crate::out_dir::{NODE_LOGS, sharing};

/// An excerpt has at most this many lines and characters in each, from this span of time.
const EXCERPT: (usize, usize, SimDuration) = (24, 300, SimDuration::ms(5));

#[derive(Default)]
pub struct Logs {
    lines: BTreeMap<String, Vec<(Time, String)>>,
    /// For the first mark of each name: its node, and the index of that node's next line.
    marks: BTreeMap<String, (String, usize)>,
}

/// A part of one node's log.
#[derive(Serialize)]
pub struct Excerpt {
    what: &'static str,
    node: String,
    at_ns: u64,
    lines: Vec<String>,
}

impl Logs {
    /// Runs a scenario, and prints the lines of its trace whose kind is in `shown`.
    pub fn record(loaded: &ValidScenario, seed: u64, shown: &[&str]) -> (Outcome, Logs) {
        let mut logs = Logs::default();
        let outcome = replay::follow(loaded, seed, &mut |line| {
            if shown.contains(&line.what) {
                say!("{}", replay::text(line));
            }
            if line.what == "log" {
                logs.lines.entry(line.who.clone()).or_default().push((line.at, line.text.clone()));
            } else if line.what == "mark" {
                let next = logs.lines.get(&line.who).map_or(0, Vec::len);
                logs.marks.entry(line.text.clone()).or_insert((line.who.clone(), next));
            }
        });
        (outcome, logs)
    }

    /// Returns whether the logs of a run may have evidence. The diagnosis of a broken program has its own.
    pub fn may_explain(outcome: &Outcome) -> bool {
        let has_ended = outcome.record.violation.is_none();
        has_ended
            && (outcome.record.marks.contains_key(Sign::Traceback.mark()) || first_miss(outcome).is_some())
    }

    /// Returns the first line with each sign of trouble. Without any, returns what a node logged on a request that it missed.
    pub fn evidence(&self, outcome: &Outcome) -> Vec<Excerpt> {
        let missed = first_miss(outcome);
        let expects_refusals = expects_refusals(outcome.checks.iter().map(|check| check.name.as_str()));
        let of_sign = |sign: Sign| {
            let (node, index) = self.marks.get(sign.mark())?;
            match sign {
                // The exception's message may precede its frames.
                Sign::Traceback => {
                    let lines = self.lines.get(node)?;
                    let is_frame = !lines.get(*index)?.1.starts_with("Traceback");
                    let is_near =
                        |before: &usize| is_frame && lines[*index].0.since(lines[*before].0) < EXCERPT.2;
                    self.excerpt(
                        sign.mark(),
                        node,
                        index.checked_sub(1).filter(is_near).unwrap_or(*index),
                        EXCERPT.0,
                    )
                }
                Sign::ErrorReply if expects_refusals => None,
                _ => missed.and(self.excerpt(sign.mark(), node, *index, 1)),
            }
        };
        let of_request = || {
            let entry = &outcome.record.history.entries[missed?];
            let node = outcome.record.name_of(node_of(&outcome.record, entry)?);
            let index = self.lines.get(&node)?.partition_point(|(at, _)| *at < entry.invoked);
            self.excerpt("log after a request without a result", &node, index, EXCERPT.0)
        };
        let found: Vec<Excerpt> = Sign::ALL.into_iter().filter_map(of_sign).collect();
        if found.is_empty() && !expects_refusals { of_request().into_iter().collect() } else { found }
    }

    fn excerpt(&self, what: &'static str, node: &str, index: usize, count: usize) -> Option<Excerpt> {
        let rest = self.lines.get(node)?.get(index..)?;
        let (start, _) = rest.first()?;
        let lines = rest.iter().take(count).take_while(|(at, _)| at.since(*start) <= EXCERPT.2);
        Some(Excerpt {
            what,
            node: node.into(),
            at_ns: start.0,
            lines: lines.map(|(_, line)| files::shortened(line, EXCERPT.1)).collect(),
        })
    }

    /// Writes a file for each of these nodes, with the simulated second before each line. Returns the folder's path, or
    /// the reason why there are no files.
    pub fn write(&self, nodes: impl Iterator<Item = String>, dir: &Path) -> Result<String, CliError> {
        let omission = sharing::omission();
        output::folder::write_tree(dir, NODE_LOGS, |folder| {
            for node in nodes.filter(|_| omission.is_none()) {
                let mut out = BufWriter::new(File::create(folder.join(format!("{node}.log")))?);
                for (at, line) in self.lines.get(&node).into_iter().flatten() {
                    writeln!(out, "{:10.6} {line}", at.as_secs_f64())?;
                }
                out.flush()?;
            }
            Ok(())
        })?;
        Ok(omission.map_or_else(|| dir.join(NODE_LOGS).display().to_string(), String::from))
    }
}

impl Excerpt {
    pub fn to_text(&self) -> String {
        let lines: String =
            self.lines.iter().map(|line| format!("  {}\n", visible(&line.replace('\t', "    ")))).collect();
        format!("\n{}, from {} at {:.3} s\n{lines}", self.what, self.node, Time(self.at_ns).as_secs_f64())
    }
}

/// Returns an operation without a result that matters: one that a failed check names, or else the first of a run that has
/// not passed or has a reply to no request.
fn first_miss(outcome: &Outcome) -> Option<usize> {
    let entries = &outcome.record.history.entries;
    let witnesses = outcome.checks.iter().filter_map(|check| match &check.verdict {
        Verdict::Fail(witness) => Some(witness),
        _ => None,
    });
    let named: Vec<usize> = witnesses.flat_map(|witness| witness.entries.clone()).collect();
    let is_open = named.is_empty() && !outcome.as_expected
        || outcome.record.marks.contains_key(Sign::StrayReply.mark());
    named.into_iter().chain((0..entries.len()).filter(|_| is_open)).find(|index| !entries[*index].is_ok())
}
