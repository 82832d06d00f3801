//! Finds why failed operations meet no working leader. It knows roles only by their classes.

use crate::explain::candidate::Candidate;
use crate::explain::case::Case;
use crate::explain::findings::Leadership;
use crate::explain::index::{Event, Index, Line, Parties, Party, grouped, peers, whos};
use crate::explain::trail::Trail;

/// Maximum number of distinct answers to candidates that a finding quotes.
const ANSWERS_MAX: usize = 3;

/// Why the failed operations among `lines` find no working leader, if that is so.
pub fn lack_of_leader<'a>(case: &Case<'a>, lines: &'a [Line], example: &Trail<'a>) -> Vec<Candidate<'a>> {
    if lines.is_empty() {
        return Vec::new();
    }
    // A leader or an election that no failed operation has met is no cause.
    let visits = |trail: &Trail<'a>| trail.select(|line| line.is_request() || line.is_arrival());
    let met = Vec::from_iter(case.witnesses.iter().flat_map(visits));
    let minority = minority(case, example);
    let cut_off = whos(&met).into_iter().find_map(|node| cut_off_leader(case.run, node, lines));
    let is_met =
        |line: &Line| line.campaigns() && met.iter().any(|own| own.is_request() && own.who == line.who);
    let matters = minority.is_none() || lines.iter().any(is_met);
    let elections = failed_elections(case.run, lines).filter(|_| matters);
    [minority, cut_off, elections].into_iter().flatten().collect()
}

/// Returns the nodes of a leader's group to which it sends anything. The others are no members.
fn followers<'a>(run: &'a Index<'a>, leader: &Party) -> Parties<'a> {
    let sends = run.lines.iter().filter(|line| line.who.id == leader.id && line.is_send());
    sends.map(|sent| &*sent.peer).filter(|peer| peer.group == leader.group).collect()
}

/// A write, which an elected leader has accepted, reaches no majority before the operation ends.
fn minority<'a>(case: &Case<'a>, trail: &Trail<'a>) -> Option<Candidate<'a>> {
    let run = case.run;
    let request = trail.request.filter(|_| !trail.is_read())?;
    let status = run.status_line(request).filter(|status| status.leads())?;
    run.terminology.role_names().find(|role| run.terminology.class_of(role).is_in_election())?;
    let followers = followers(run, &request.who);
    let since = run.between(request, trail.end).iter();
    let at_followers = since.filter(|line| followers.contains(&*line.who) && run.cause(line) > Some(request));
    let loss = at_followers.clone().find(|line| line.is_lost() && line.peer == request.who)?;
    let reaches = |line: &&Line| {
        line.is_request() && line.operation == request.operation
            || line.is_arrival() && line.peer == request.who
    };
    let reached = Vec::from_iter([request].into_iter().chain(at_followers.filter(reaches)));
    let holders = whos(&reached);
    // Squall does not know which nodes vote. A leader that acknowledges the write without the others had its quorum.
    let is_new = |line: &Line| line.is_arrival() && line.peer == request.who && !holders.contains(&*line.who);
    let has_quorum = trail.reply.is_some_and(|reply| !run.between(request, reply).iter().any(is_new));
    if holders.len() * 2 > followers.len() + 1 || has_quorum {
        return None;
    }
    let sent_to = peers(&trail.onward(run));
    let is_exact = holders.iter().all(|node| sent_to.contains(node) || node.id == request.who.id);
    let lines = vec![request, trail.end, status, loss];
    let finding = Leadership::Minority { operation: trail.operation, lines, reached, followers, is_exact };
    Some(Candidate::cause(finding).blaming(case, Some(loss)))
}

/// A node leads throughout `span`, although it hears from no majority and loses messages.
fn cut_off_leader<'a>(run: &'a Index<'a>, node: &Party, span: &'a [Line]) -> Option<Candidate<'a>> {
    let first = span.first()?;
    let is_change = |line: &&Line| *line.who == *node && (line.status().is_some() || line.is_down());
    let status = run
        .before(span.last()?)
        .iter()
        .rfind(is_change)
        .filter(|status| status.leads() && *status <= first)?;
    let followers = followers(run, node);
    let heard = &run.heard_by(node, span) & &followers;
    let commits = |line: &Line| {
        let entry = line.operation.map(|index| &run.record.history.entries[index as usize]);
        let is_new_write =
            entry.is_some_and(|entry| entry.invoked > first.at && !entry.operation.call.is_read_only());
        is_new_write && *line.who == *node && matches!(line.event, Event::Reply { is_done: true, .. })
    };
    let loses = span.iter().any(|line| line.is_lost() && (*line.who == *node || *line.peer == *node));
    if 2 * (heard.len() + 1) > followers.len() + 1 || !loses || span.iter().any(commits) {
        return None;
    }
    let is_reached = |line: &&Line| {
        line.is_arrival()
            && *line.peer == *node
            && followers.contains(&*line.who)
            && run.cause(line) > Some(first)
    };
    let reaching = span.iter().filter(is_reached).collect();
    Some(Candidate::cause(Leadership::CutOff { status, span, followers, heard, reaching }))
}

/// Nodes stand for election among `lines`, and none wins.
pub fn failed_elections<'a>(run: &'a Index<'a>, lines: &'a [Line]) -> Option<Candidate<'a>> {
    let candidacies = Vec::from_iter(lines.iter().filter(|line| line.campaigns()));
    let last = lines.last()?;
    if run.between(candidacies.first()?, last).iter().any(Line::leads) {
        return None;
    }
    // A candidate may store its vote before it asks for others.
    let synced = |handler| {
        run.effects(handler).filter(|line| line.event == Event::Sync).filter_map(|sync| run.fate(sync))
    };
    let handlers = candidacies.iter().filter_map(|line| run.cause(line));
    let steps = handlers.flat_map(|handler| synced(handler).chain([handler]));
    let requests = Vec::from_iter(steps.flat_map(|step| run.effects(step)).filter(|line| line.is_send()));
    let all = Vec::from_iter(requests.iter().rev().filter_map(|request| run.answer(request)));
    let latest = Vec::from_iter(grouped(&all, &|answer| answer.who.id).iter().map(|own| own[0]));
    let mut answers = grouped(&latest, &|answer| &*answer.text);
    answers.truncate(ANSWERS_MAX);
    let lost = requests.iter().filter_map(|request| run.loss(request)).collect();
    Some(Candidate::cause(Leadership::NoWinner {
        candidacies,
        last,
        answers,
        lost,
        requests: requests.len(),
    }))
}
