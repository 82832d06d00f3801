//! Finds why failed operations meet no working leader. It knows roles only by their classes.

use crate::explain::candidate::Candidate;
use crate::explain::case::Case;
use crate::explain::findings::Leadership;
use crate::explain::index::{Event, Index, Line, Lines, Parties, Party, actors_of, group_by, peers_of};
use crate::explain::trail::Trail;

/// Maximum number of distinct answers to candidates that a finding quotes.
const ANSWERS_MAX: usize = 3;

/// Why the failed operations among `lines` find no working leader, if that is so.
pub fn lack_of_leader<'a>(case: &Case<'a>, lines: &'a [Line], example: &Trail<'a>) -> Vec<Candidate<'a>> {
    if lines.is_empty() {
        return Vec::new();
    }
    // A leader or an election that no failed operation has met is no cause.
    let visits_of = |trail: &Trail<'a>| trail.select(|line| line.is_request() || line.is_arrival());
    let visits: Lines<'a> = case.witnesses.iter().flat_map(visits_of).collect();
    let minority = minority(case, example);
    let cut_off = actors_of(&visits).into_iter().find_map(|node| cut_off_leader(case.run, node, lines));
    let is_visited_candidate = |line: &Line| {
        line.campaigns() && visits.iter().any(|visit| visit.is_request() && visit.who == line.who)
    };
    let elections_matter = minority.is_none() || lines.iter().any(is_visited_candidate);
    let elections = if elections_matter { failed_elections(case.run, lines) } else { None };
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
    let request = trail.request?;
    let terminology = &run.terminology;
    let has_elections = terminology.role_names().any(|role| terminology.class_of(role).is_in_election());
    if trail.is_read() || !has_elections {
        return None;
    }
    let status = run.status_line(request).filter(|status| status.leads())?;
    let leader = &request.who;
    let followers = followers(run, leader);
    let is_at_follower = |line: &&Line| followers.contains(&*line.who) && run.cause(line) > Some(request);
    let at_followers = run.between(request, trail.end).iter().filter(is_at_follower);
    let loss = at_followers.clone().find(|line| line.is_lost() && line.peer == *leader)?;
    let is_from_leader = |line: &Line| line.is_arrival() && line.peer == *leader;
    let is_same_request = |line: &Line| line.is_request() && line.operation == request.operation;
    let mut reached = vec![request];
    reached.extend(at_followers.filter(|line| is_same_request(line) || is_from_leader(line)));
    let holders = actors_of(&reached);
    let has_majority = holders.len() * 2 > followers.len() + 1;
    // Squall does not know which nodes vote. A leader that acknowledges the write without the others had its quorum.
    let reaches_another = |line: &Line| is_from_leader(line) && !holders.contains(&*line.who);
    let has_quorum =
        trail.reply.is_some_and(|reply| !run.between(request, reply).iter().any(reaches_another));
    if has_majority || has_quorum {
        return None;
    }
    let sent_to = peers_of(&trail.onward(run));
    let is_exact = holders.iter().all(|node| sent_to.contains(node) || node.id == leader.id);
    let lines = vec![request, trail.end, status, loss];
    let finding = Leadership::Minority { operation: trail.operation, lines, reached, followers, is_exact };
    Some(Candidate::cause(finding).blaming(case, Some(loss)))
}

/// A node leads throughout `span`, although it hears from no majority and loses messages.
fn cut_off_leader<'a>(run: &'a Index<'a>, node: &Party, span: &'a [Line]) -> Option<Candidate<'a>> {
    let first = span.first()?;
    let changes_status = |line: &&Line| *line.who == *node && (line.status().is_some() || line.is_down());
    let status = run.before(span.last()?).iter().rfind(changes_status)?;
    if !status.leads() || status > first {
        return None;
    }
    let followers = followers(run, node);
    let heard = &run.heard_by(node, span) & &followers;
    let hears_majority = 2 * (heard.len() + 1) > followers.len() + 1;
    let loses_messages =
        span.iter().any(|line| line.is_lost() && (*line.who == *node || *line.peer == *node));
    let commits_new_write = |line: &Line| {
        let entry = line.operation.map(|index| &run.record.history.entries[index as usize]);
        let is_new_write =
            entry.is_some_and(|entry| entry.invoked > first.at && !entry.operation.call.is_read_only());
        is_new_write && *line.who == *node && matches!(line.event, Event::Reply { is_done: true, .. })
    };
    if hears_majority || !loses_messages || span.iter().any(commits_new_write) {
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
    let requests = vote_requests(run, &candidacies);
    let newest_first: Lines<'a> = requests.iter().rev().filter_map(|request| run.answer(request)).collect();
    let by_voter = group_by(&newest_first, &|answer| answer.who.id);
    let latest_answers: Lines<'a> = by_voter.iter().map(|answers| answers[0]).collect();
    let mut answers = group_by(&latest_answers, &|answer| &*answer.text);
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

/// Returns the messages that nodes send when they stand for election.
fn vote_requests<'a>(run: &'a Index<'a>, candidacies: &[&'a Line]) -> Lines<'a> {
    let mut requests = Vec::new();
    for handler in candidacies.iter().filter_map(|candidacy| run.cause(candidacy)) {
        // A candidate may store its vote before it asks for others.
        let syncs = run.effects(handler).filter(|line| line.event == Event::Sync);
        for step in syncs.filter_map(|sync| run.fate(sync)).chain([handler]) {
            requests.extend(run.effects(step).filter(|line| line.is_send()));
        }
    }
    requests
}
