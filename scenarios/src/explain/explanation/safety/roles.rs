//! The findings that need the classes of roles: elections, and nodes that hold an exclusive role at the same time.

use checks::__private::findings::{self, Kind};
use sim_core::SimDuration;

use crate::explain::explanation::index::{Event, Line, peers};
use crate::explain::explanation::phrases::{at, during, gap, names};
use crate::explain::explanation::story::{Rank, Story};
use crate::explain::explanation::subject::Symptom;
use crate::explain::explanation::trail::Trail;

/// Time for which a leader counts as new.
const NEW_FOR: SimDuration = SimDuration::ms(100);

/// The status with which a node takes an exclusive role, and the line that ends it.
type Tenure<'a> = (&'a Line, Option<&'a Line>);

impl<'a> Story<'a> {
    pub(super) fn add_roles(&mut self) {
        let (run, subject) = (self.run, self.subject);
        let changes =
            Vec::from_iter(run.lines.iter().filter(|line| line.status().is_some() || line.is_down()));
        let end =
            |index: usize| changes[index + 1..].iter().copied().find(|line| line.who == changes[index].who);
        let is_exclusive = |index: &usize| matches!(changes[*index].event, Event::Status { class, .. } if class.is_exclusive());
        let tenures: Vec<Tenure<'a>> =
            (0..changes.len()).filter(is_exclusive).map(|index| (changes[index], end(index))).collect();
        let past = || tenures.iter().rev().map(|(begin, _)| *begin).filter(|begin| begin.at <= subject.until);
        let mut told = Vec::from_iter(
            subject.nodes.iter().filter_map(|node| past().find(|begin| begin.who.id == *node)),
        );
        if subject.symptom == Symptom::Replies {
            let is_new = |begin: &&Line| begin.leads() && begin.at > subject.since;
            let serving = self
                .witnesses
                .iter()
                .rev()
                .filter_map(|trail| run.status_line(trail.reply.or(trail.request)?));
            told.extend(
                self.add_rivals(&tenures)
                    .into_iter()
                    .flatten()
                    .chain(serving.filter(is_new))
                    .chain(past().rfind(is_new)),
            );
            self.add_new_leader();
        } else {
            told.sort_by_key(|begin| u64::MAX - begin.id);
            told.extend(past().filter(|begin| begin.leads()).take(2));
        }
        for (position, begin) in told.into_iter().enumerate() {
            self.add_election(if position < 2 { Rank::Key } else { Rank::Detail }, begin);
        }
    }

    /// Adds that a node served one of the subject's operations while another had the same exclusive role. Prefers the node
    /// that has had the role longest. Returns the two statuses.
    fn add_rivals(&mut self, tenures: &[Tenure<'a>]) -> Option<[&'a Line; 2]> {
        let is_key = |trail: &&Trail<'_>| {
            self.subject.read.is_none()
                || [self.subject.read, self.subject.missed].contains(&Some(trail.operation))
        };
        let shared = self.witnesses.iter().filter(is_key).filter_map(|trail| {
            let (request, reply) = (trail.request?, trail.reply?);
            let during = || {
                tenures.iter().filter(|(begin, end)| *begin < reply && end.is_none_or(|end| end > request))
            };
            let own = during().find(|(begin, _)| begin.who == reply.who)?;
            let overlaps = |(begin, end): &&Tenure<'_>| {
                end.is_none_or(|end| own.0.at < end.at) && own.1.is_none_or(|end| begin.at < end.at)
            };
            let other = during().filter(overlaps).find(|(begin, _)| {
                begin.who != own.0.who && begin.name == own.0.name && begin.who.group == own.0.who.group
            })?;
            Some((trail, reply, *own, *other))
        });
        let (trail, reply, (own, own_end), (other, other_end)) =
            shared.min_by_key(|(_, _, own, _)| own.0.id)?;
        let end = own_end.into_iter().chain(other_end).min_by_key(|end| end.id);
        let [first, second] = [own, other].map(|begin| format!("{} is {}", begin.who, self.run.role(begin)));
        let (from, until) =
            (at(own.at.max(other.at)), end.map_or("on".into(), |end| format!("to {}", at(end.at))));
        let mut text = format!("{first} and {second} at the same time, from {from} {until}");
        text +=
            &format!(". {} has {} in progress then, and replies at {}", reply.who, trail.call, at(reply.at));
        self.cause(Kind::TwoLeaders, text, &[reply, own, other]).citing(end.as_slice());
        Some([other, own])
    }

    /// Adds that the write's server still serves clients at the time of the read, although the read's server has taken over
    /// its role. A role counts only if no other node has it in the same epoch.
    pub(super) fn add_outdated_server(&mut self, write: &Trail<'a>, read: &Trail<'a>) -> Option<()> {
        let (run, reply) = (self.run, read.reply?);
        let (begin, takeover) = (run.status_line(write.reply?)?, run.status_line(reply)?);
        let (old, new) = (begin.status()?, takeover.status()?);
        let is_shared = run.lines.iter().any(|line| line.who != begin.who && line.status() == Some(old));
        let own = || run.after(begin).iter().filter(|line| line.who == begin.who);
        let end = own()
            .find(|line| line.is_down() || line.status().is_some_and(|status| status != old))
            .unwrap_or(run.last());
        let served = Vec::from_iter(own().filter(|line| {
            (takeover..=end).contains(line) && matches!(line.event, Event::Reply { is_done: true, .. })
        }));
        if is_shared || old.role != new.role || old.epoch >= new.epoch || end < reply || served.is_empty() {
            return None;
        }
        let mut text = format!(
            "{} does not step down as {} when {} becomes {}",
            begin.who,
            run.role(begin),
            takeover.who,
            run.role(takeover)
        );
        text += &format!(
            " at {}. Both serve clients: {} replies {}",
            at(takeover.at),
            begin.who,
            during(&served)
        );
        self.cause(Kind::TwoLeaders, text, &[takeover, begin, reply]).citing(&served);
        Some(())
    }

    /// Adds that the node which answers without the missed write has only just become leader.
    fn add_new_leader(&mut self) -> Option<()> {
        let request = self.witness(self.subject.read).filter(|_| self.has(&[Kind::MissedWrite]))?.request?;
        let begin =
            self.run.status_line(request).filter(|begin| begin.leads() && begin.at > self.subject.since)?;
        let text = format!(
            "{} has been {} for only {} when it accepts the read",
            request.who,
            begin.name,
            gap(begin, request)
        );
        (request.at.since(begin.at) < NEW_FOR).then(|| _ = self.cause(Kind::Role, text, &[request, begin]))
    }

    /// Adds how a node got its role, with the messages that gave it the role.
    pub fn add_election(&mut self, rank: Rank, begin: &'a Line) -> Option<()> {
        let (run, text) =
            (self.run, findings::role(self.record, begin.who.id, begin.name, begin.status()?.epoch));
        let draft = self.add(rank, Kind::Role, text, &[begin]);
        // The packets of a process are no votes.
        let trigger =
            run.cause(begin).filter(|step| step.is_arrival() && run.scenario.model.external().is_none())?;
        let earlier =
            || run.before(trigger).iter().chain([trigger]).rev().filter(|line| line.who == begin.who);
        let since_status = earlier().take_while(|line| line.status().is_none());
        let alike =
            Vec::from_iter(since_status.filter(|line| line.is_arrival() && line.name == trigger.name));
        let same = Vec::from_iter(alike.iter().copied().filter(|line| line.text == trigger.text));
        draft.and(format!(" on {trigger} from {}", names(peers(&same))), &same);
        if !earlier().find(|line| line.status().is_some()).is_some_and(Line::campaigns) {
            let asked = run.causes(trigger).take(8).find(|line| line.is_send() && line.who == begin.who)?;
            draft.and(format!(", after it has sent {asked}{}", run.trigger(asked)), &[asked]);
        } else if same.len() == alike.len() {
            draft.and(
                format!(
                    ": with itself, {} of {} nodes",
                    peers(&same).len() + 1,
                    run.siblings(&begin.who).len() + 1
                ),
                &[],
            );
        }
        Some(())
    }
}
