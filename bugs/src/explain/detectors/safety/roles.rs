//! The findings that need the classes of roles: elections, and nodes that hold an exclusive role at the same time.

use sim_core::SimDuration;

use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::findings::{Role, Takeover};
use crate::explain::index::{Event, Index, Line, Lines};
use crate::explain::subject::Symptom;
use crate::explain::trail::Trail;

/// Time for which a leader counts as new.
pub(super) const NEW_FOR: SimDuration = SimDuration::ms(100);

/// The status with which a node takes an exclusive role, and the line that ends it.
#[derive(Clone, Copy)]
struct Tenure<'a> {
    begin: &'a Line,
    end: Option<&'a Line>,
}

/// A node that serves one of the subject's operations, and another with the same exclusive role.
struct Rivalry<'a> {
    operation: usize,
    reply: &'a Line,
    own: Tenure<'a>,
    other: Tenure<'a>,
}

impl Tenure<'_> {
    fn lasts_beyond(self, line: &Line) -> bool {
        self.end.is_none_or(|end| end.at > line.at)
    }
}

fn tenures<'a>(run: &'a Index<'a>) -> Vec<Tenure<'a>> {
    let changes = Vec::from_iter(run.lines.iter().filter(|line| line.status().is_some() || line.is_down()));
    let tenure = |(index, begin): (usize, &&'a Line)| {
        let is_exclusive = matches!(begin.event, Event::Status { class, .. } if class.is_exclusive());
        let end = || changes[index + 1..].iter().copied().find(|line| line.who == begin.who);
        is_exclusive.then(|| Tenure { begin, end: end() })
    };
    changes.iter().enumerate().filter_map(tenure).collect()
}

/// Two nodes that hold one role at the same time, and how the nodes of the failure got their roles.
pub fn roles<'a>(case: &Case<'a>) -> Vec<Candidate<'a>> {
    let Case { run, subject, .. } = *case;
    let tenures = tenures(run);
    let past = || tenures.iter().rev().map(|tenure| tenure.begin).filter(|begin| begin.at <= subject.until);
    let mut begins =
        Vec::from_iter(subject.nodes.iter().filter_map(|node| past().find(|begin| begin.who.id == *node)));
    let mut found = Vec::new();
    if subject.symptom == Symptom::Replies {
        if let Some(Rivalry { operation, reply, own, other }) = rivalry(case, &tenures) {
            let end = own.end.into_iter().chain(other.end).min_by_key(|end| end.id);
            let finding = Role::Rivals { operation, reply, own: own.begin, other: other.begin, end };
            found.push(Candidate::cause(finding));
            begins.extend([other.begin, own.begin]);
        }
        let is_new = |begin: &&Line| begin.leads() && begin.at > subject.since;
        let serving =
            case.witnesses.iter().rev().filter_map(|trail| run.status_line(trail.reply.or(trail.request)?));
        begins.extend(serving.filter(is_new).chain(past().rfind(is_new)));
    } else {
        begins.sort_by_key(|begin| std::cmp::Reverse(begin.id));
        begins.extend(past().filter(|begin| begin.leads()).take(2));
    }
    for (position, begin) in begins.into_iter().enumerate() {
        found.push(match election(run, begin) {
            late @ Role::Takeover(Takeover { earlier_candidacy: Some(_), .. }) => {
                Candidate::cause(late).decided_in(begin)
            }
            other => Candidate::new(if position < 2 { Rank::Key } else { Rank::Detail }, other),
        });
    }
    found
}

/// Prefers the serving node that has had its role longest.
fn rivalry<'a>(case: &Case<'a>, tenures: &[Tenure<'a>]) -> Option<Rivalry<'a>> {
    let subject = case.subject;
    let is_key = |trail: &&Trail<'_>| {
        subject.read.is_none() || [subject.read, subject.missed].contains(&Some(trail.operation))
    };
    let rivalry = |trail: &Trail<'a>| {
        let request = trail.request?;
        let reply = trail.reply?;
        let during =
            tenures.iter().filter(|own| own.begin < reply && own.end.is_none_or(|end| end > request));
        let own = *during.clone().find(|own| own.begin.who == reply.who)?;
        let is_rival = |other: &&Tenure<'_>| {
            let is_same_role = other.begin.name == own.begin.name && other.begin.who.group == reply.who.group;
            other.begin.who != reply.who
                && is_same_role
                && other.lasts_beyond(own.begin)
                && own.lasts_beyond(other.begin)
        };
        Some(Rivalry { operation: trail.operation, reply, own, other: *during.clone().find(is_rival)? })
    };
    case.witnesses.iter().filter(is_key).filter_map(rivalry).min_by_key(|rivalry| rivalry.own.begin.id)
}

/// The write's server still serves clients at the time of the read, although the read's server has taken over its role. A
/// role counts only if no other node has it in the same epoch.
pub fn outdated_server<'a>(case: &Case<'a>, write: &Trail<'a>) -> Option<Candidate<'a>> {
    let run = case.run;
    let reply = case.read()?.reply?;
    let begin = run.status_line(write.reply?)?;
    let takeover = run.status_line(reply)?;
    let old = begin.status()?;
    let new = takeover.status()?;
    let is_shared = run.lines.iter().any(|line| line.who != begin.who && line.status() == Some(old));
    let own = || run.after(begin).iter().filter(|line| line.who == begin.who);
    let ends_role = |line: &&Line| line.is_down() || line.status().is_some_and(|status| status != old);
    let end = own().find(ends_role).unwrap_or(run.last());
    let serves = |line: &&Line| {
        (takeover..=end).contains(line) && matches!(line.event, Event::Reply { is_done: true, .. })
    };
    let served = Vec::from_iter(own().filter(serves));
    if is_shared || old.role != new.role || old.epoch >= new.epoch || end < reply || served.is_empty() {
        return None;
    }
    Some(Candidate::cause(Role::Outdated { begin, takeover, reply, served }))
}

/// The node which answers without the missed write has only just become leader.
pub fn new_leader<'a>(case: &Case<'a>) -> Option<Candidate<'a>> {
    let request = case.read()?.request?;
    let begin =
        case.run.status_line(request).filter(|begin| begin.leads() && begin.at > case.subject.since)?;
    (request.at.since(begin.at) < NEW_FOR).then(|| Candidate::cause(Role::NewLeader { begin, request }))
}

/// How a node got its role. A model with labels for its messages has the words of the player for a regular election.
fn election<'a>(run: &'a Index<'a>, begin: &'a Line) -> Role<'a> {
    let takeover = takeover(run, begin);
    let candidacy = previous_status(run, begin);
    let is_regular = |vote: &&'a Line| {
        run.question(vote) > candidacy && run.terminology.labels().any(|(kind, _)| kind == vote.name)
    };
    if takeover.is_tallied && takeover.triggers.iter().all(is_regular) {
        Role::Elected { begin, votes: takeover.triggers }
    } else {
        Role::Takeover(takeover)
    }
}

fn previous_status<'a>(run: &'a Index<'a>, begin: &Line) -> Option<&'a Line> {
    run.before(begin).iter().rfind(|line| line.who == begin.who && line.status().is_some())
}

/// Returns the messages on which a node has taken the role of the status `begin`.
pub(super) fn takeover<'a>(run: &'a Index<'a>, begin: &'a Line) -> Takeover<'a> {
    let handler = run.cause(begin).filter(|_| run.has_programs());
    let log = handler.and_then(|handler| run.effects(handler).filter(|line| run.is_own_log(line)).last());
    let mut takeover = Takeover {
        begin,
        triggers: Vec::new(),
        asked: None,
        earlier_candidacy: None,
        is_tallied: false,
        log,
        copy: None,
    };
    // The packets of a server are no votes.
    let inputs = run.inputs_of(begin).into_iter().filter(|step| step.is_arrival() && !run.has_servers());
    let Some(trigger) = inputs.max_by_key(|step| run.question(step).is_some()) else { return takeover };
    let previous = previous_status(run, begin);
    let earlier = run.before(begin).iter().rev().filter(|line| line.who == begin.who);
    let recent = earlier.take_while(|line| Some(*line) > previous);
    let alike = Lines::from_iter(recent.filter(|line| line.is_arrival() && line.name == trigger.name));
    let was_candidate = previous.is_some_and(Line::campaigns);
    let is_same = |line: &&Line| line.text == trigger.text;
    takeover.is_tallied = was_candidate && alike.iter().all(is_same);
    // Squall knows nothing else of what a program has offered, or of how it reads an answer.
    takeover.triggers = if run.has_programs() { alike } else { alike.into_iter().filter(is_same).collect() };
    takeover.asked = run.question(trigger).filter(|_| run.has_programs() || !was_candidate);
    let asking = takeover.asked.and_then(|asked| run.status_line(run.cause(asked)?));
    let epoch = |status: &Line| status.status().map(|status| status.epoch);
    takeover.earlier_candidacy =
        asking.filter(|own| own.campaigns() && was_candidate && Some(epoch(own)) < previous.map(epoch));
    takeover
}
