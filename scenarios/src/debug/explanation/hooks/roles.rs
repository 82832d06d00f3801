//! Adds the steps that need the classes of roles: elections, and nodes that hold an exclusive role at the same time.

use sim_core::__private::{ProcessEvent, duration};
use sim_core::{SimDuration, Terminology, Time};

use crate::debug::explanation::draft::{Rank, Source};
use crate::debug::explanation::explainer::Explainer;
use crate::debug::explanation::index::{Event, Line};
use crate::debug::explanation::steps::{self, at, names, quoted};
use crate::debug::explanation::subject::Kind;

/// Maximum number of other holders of a role in a sentence.
const RIVALS_MAX: usize = 2;

/// Time for which a leader counts as new.
const NEW_FOR: SimDuration = SimDuration::ms(100);

/// The time for which a node has an exclusive role.
struct Tenure<'a> {
    begin: &'a Line,
    role: &'static str,
    epoch: u64,
    until: Time,
    leads: bool,
}

impl<'a> Explainer<'a> {
    pub(super) fn add_roles(&mut self, terminology: &Terminology) {
        let tenures = self.tenures(terminology);
        let until = self.subject.until;
        let past = || tenures.iter().rev().filter(|tenure| tenure.begin.at <= until);
        let mut told: Vec<&Tenure<'a>> = Vec::new();
        if self.subject.kind == Kind::Replies {
            told.extend(self.add_rivals(&tenures));
            let serving = self
                .handlings
                .iter()
                .rev()
                .filter_map(|(_, handling)| tenure_at(&tenures, handling.reply.or(handling.request)?));
            told.extend(serving.filter(|tenure| tenure.leads && tenure.begin.at > self.subject.since));
            told.extend(past().rfind(|tenure| tenure.leads && tenure.begin.at > self.subject.since));
            self.add_new_leader(&tenures);
        } else {
            let leaders = || past().filter(|tenure| tenure.leads);
            told.extend(
                self.subject.nodes.iter().filter_map(|node| past().find(|tenure| tenure.begin.who == *node)),
            );
            told.sort_by_key(|tenure| u64::MAX - tenure.begin.id);
            told.extend(leaders().take(2));
        }
        for (position, tenure) in told.iter().enumerate() {
            let rank = if position < 2 { Rank::Key } else { Rank::Context };
            let (text, evidence) = self.election(tenure, terminology);
            self.drafts.add((Source::Roles, rank), tenure.begin, text, &evidence);
        }
    }

    fn tenures(&self, terminology: &Terminology) -> Vec<Tenure<'a>> {
        let (mut all, mut open): (Vec<Tenure<'a>>, Vec<usize>) = (Vec::new(), Vec::new());
        for line in &self.run.lines {
            if !matches!(
                line.event,
                Event::Status(_) | Event::Life(ProcessEvent::Crashed | ProcessEvent::Halted)
            ) {
                continue;
            }
            if let Some(position) = open.iter().position(|index| all[*index].begin.who == line.who) {
                all[open.swap_remove(position)].until = line.at;
            }
            let Some(status) = line.status() else { continue };
            let class = terminology.class_of(status.role);
            if class.is_exclusive() {
                open.push(all.len());
                all.push(Tenure {
                    begin: line,
                    role: status.role,
                    epoch: status.epoch,
                    until: Time::NEVER,
                    leads: class.leads(),
                });
            }
        }
        all
    }

    /// Adds that a node served one of the subject's operations while another had the same exclusive role. Prefers the node
    /// that has had the role longest. Returns the tenures that the step mentions.
    fn add_rivals<'t>(&mut self, tenures: &'t [Tenure<'a>]) -> Vec<&'t Tenure<'a>> {
        let shared = self.handlings.iter().filter_map(|(_, handling)| {
            let (request, reply) = (handling.request?, handling.reply?);
            let during =
                || tenures.iter().filter(|tenure| tenure.begin.id < reply.id && tenure.until >= request.at);
            let own = during().find(|tenure| tenure.begin.who == reply.who)?;
            let mut all = vec![own];
            for other in during().filter(|other| other.role == own.role) {
                let overlaps = |known: &&Tenure<'_>| {
                    known.begin.who != other.begin.who
                        && other.begin.at < known.until
                        && known.begin.at < other.until
                };
                if all.len() <= RIVALS_MAX && all.iter().all(overlaps) {
                    all.push(other);
                }
            }
            (all.len() > 1).then_some((handling, reply, all))
        });
        let Some((handling, reply, mut all)) = shared.min_by_key(|(.., all)| all[0].begin.id) else {
            return Vec::new();
        };
        let (own, first) = (all[0], all[1]);
        let holders: Vec<String> =
            all.iter().map(|tenure| format!("{} (term {})", tenure.begin.who, tenure.epoch)).collect();
        let from = all.iter().map(|tenure| tenure.begin.at).max().unwrap_or_default();
        let until = all.iter().map(|tenure| tenure.until).min().filter(|until| *until != Time::NEVER);
        let text = format!(
            "{} are {} at the same time, from {} {}. {} serves {} in that role, and replies at {}.",
            names(&holders),
            own.role,
            at(from),
            until.map_or_else(|| "on".into(), |until| format!("to {}", at(until))),
            reply.who,
            handling.call,
            at(reply.at)
        );
        self.drafts.add((Source::Roles, Rank::Cause), reply, text, &[first.begin]);
        all.sort_by_key(|tenure| u64::MAX - tenure.begin.id);
        all
    }

    /// Adds that the node which had received the missed write became leader between that write and the read.
    fn add_new_leader(&mut self, tenures: &[Tenure<'a>]) {
        let Some(read) = self.handling(self.subject.read).filter(|_| self.had_received) else { return };
        let Some((request, tenure)) =
            read.request.and_then(|request| Some((request, tenure_at(tenures, request)?)))
        else {
            return;
        };
        if tenure.leads && tenure.begin.at > self.subject.since && request.at.since(tenure.begin.at) < NEW_FOR
        {
            let age = duration(request.at.since(tenure.begin.at).0 as f64);
            let text =
                format!("{} has been {} for only {age} when it accepts the read.", request.who, tenure.role);
            self.drafts.add((Source::Roles, Rank::Cause), request, text, &[tenure.begin]);
        }
    }

    /// Describes how a node got its role, and returns the messages that gave it the role.
    fn election(&self, tenure: &Tenure<'a>, terminology: &Terminology) -> (String, Vec<&'a Line>) {
        let (run, node) = (self.run, tenure.begin.who.as_str());
        let mut text = format!("{node} becomes {} of term {}", tenure.role, tenure.epoch);
        let Some(trigger) = run.cause(tenure.begin).filter(|step| step.is_arrival()) else {
            return (text, Vec::new());
        };
        let earlier = || run.between(0, trigger.id + 1).iter().rev().filter(|line| line.who == node);
        let alike: Vec<&Line> = earlier()
            .take_while(|line| line.status().is_none())
            .filter(|line| line.is_arrival() && line.kind() == trigger.kind())
            .collect();
        let same: Vec<&Line> = alike.iter().copied().filter(|line| line.text == trigger.text).collect();
        let mut senders: Vec<&str> = same.iter().map(|line| line.peer.as_str()).collect();
        senders.sort_unstable();
        senders.dedup();
        text += &format!(" on {} from {}", quoted(&trigger.text), names(&senders));
        let has_campaigned = earlier()
            .find_map(Line::status)
            .is_some_and(|status| terminology.class_of(status.role).is_in_election());
        if has_campaigned && same.len() == alike.len() {
            text += &format!(": with itself, {} of {} nodes", senders.len() + 1, self.record.node_count);
        } else if let Some(asked) =
            run.causes(trigger).take(8).find(|line| line.is_send() && line.who == node && !has_campaigned)
        {
            text += &format!(", in answer to its {}", quoted(&asked.text));
            let reason =
                run.cause(asked).filter(|step| step.is_arrival()).map(|step| steps::reason(run, step));
            text.extend(reason.map(|reason| format!(", sent {reason}")));
        }
        (text, same)
    }
}

/// Returns the tenure in which a line's node is at that line.
fn tenure_at<'t, 'a>(tenures: &'t [Tenure<'a>], line: &Line) -> Option<&'t Tenure<'a>> {
    tenures
        .iter()
        .rfind(|tenure| tenure.begin.who == line.who && tenure.begin.id < line.id && tenure.until >= line.at)
}
