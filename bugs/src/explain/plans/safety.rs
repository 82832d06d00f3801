//! The plan for contradictory replies, a violated invariant or a panic.

use checks::findings::Kind;

use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::detectors::safety::handover::{self, Replication};
use crate::explain::detectors::safety::{
    disturbances, elements, entries, forgetting, messages, missed_write, operations, passes, roles, stored,
    unsynced, violation,
};
use crate::explain::detectors::{exchanges, reports};
use crate::explain::story::Story;
use crate::explain::subject::Symptom;

/// The kinds of cause that name a mechanism, such as a lost sync.
const MECHANISMS: [Kind; 8] = [
    Kind::UnsyncedWrite,
    Kind::ForgottenState,
    Kind::Retry,
    Kind::Fault,
    Kind::Duplicate,
    Kind::LateMessage,
    Kind::LostMessage,
    Kind::WriteOrder,
];

pub fn follow<'a>(case: &Case<'a>, story: &mut Story<'a>) {
    mechanisms(case, story);
    let replication = Replication::of(case);
    story.consider(replication.as_ref().and_then(|own| handover::handover(case, own)));
    match elements::missing_element(case) {
        Some(candidates) => {
            story.consider(candidates);
        }
        None => missed(case, story, replication.as_ref()),
    }
    story.consider(roles::roles(case));
    if case.subject.symptom == Symptom::Replies {
        let has_takeovers = replication.as_ref().is_some_and(|own| takeovers(case, story, own));
        if story.has(&[Kind::MissedWrite]) && !story.has(&[Kind::Role]) {
            story.consider(roles::new_leader(case));
        }
        calls(case, story, has_takeovers);
        story.consider(operations::outcomes(case, &story.lines_of(Kind::Exchange)));
        // The numbers in the messages of replicated programs are terms and indexes as well as values.
        if replication.is_none() {
            objects(case, story);
        }
        story.decide_in(case.read().or(case.witnesses.last()).and_then(|trail| trail.reply));
    } else {
        story.consider(violation::last_handlers(case));
        log_entries(case, story);
    }
    if !case.run.has_calls() {
        story.consider(violation::rare_marks(case, &story.cited()));
    }
}

fn mechanisms<'a>(case: &Case<'a>, story: &mut Story<'a>) {
    let run = case.run;
    // The files of a server or an async node are outside the engine, and `lost_changes` follows them.
    if !run.has_servers() && run.scenario.model.runtime().is_none() {
        story.choose(unsynced::early_answers(case));
    }
    story.choose(forgetting::forgotten_state(case, story.faults()));
    story.consider(operations::late_write(case));
    story.consider(operations::repeated_request(case));
    let by_origin = case.witness(case.subject.origin).into_iter().chain(case.witnesses);
    story.choose(by_origin.filter_map(|trail| passes::repeated(case, trail)));
    story.consider(operations::clock_error(case));
    if case.record.own_nodes() > 1 {
        story.choose(disturbances::acts_after_pauses(case));
    }
    // TCP hides the order and the duplicates of a server's packets.
    if !run.has_servers() {
        story.choose(messages::odd_deliveries(case, !story.has(&MECHANISMS)));
    }
    story.choose(disturbances::damaged_disks(case));
    if !story.has(&MECHANISMS) {
        story.consider(operations::concurrent_writes(case));
    }
}

/// Adds why a read lacks the missed write.
fn missed<'a>(case: &Case<'a>, story: &mut Story<'a>, replication: Option<&Replication<'a>>) {
    let Some(write) = case.missed() else { return };
    let spread = missed_write::spread(case, write);
    story.consider(roles::outdated_server(case, write));
    if !story.consider(missed_write::lost(case, write, &spread.lost)) {
        if story.has(&MECHANISMS) {
            return;
        }
        let ignored = replication.and_then(|own| handover::ignored_copy(case, own));
        story.consider(missed_write::unseen(case, write, &spread, story.has(&[Kind::Election])).or(ignored));
    }
    story.consider(missed_write::early_read(case, write));
    story.consider(missed_write::answers_alone(case, write));
}

/// Adds the changes of leader among replicated programs. Returns whether there are any.
fn takeovers<'a>(case: &Case<'a>, story: &mut Story<'a>, replication: &Replication<'a>) -> bool {
    story.consider(handover::new_server(
        case,
        Rank::Key.or_cause(story.has(&[Kind::MissedWrite])),
        replication,
    ));
    story.consider(handover::takeovers_around(case, replication, &story.lines_of(Kind::Role)));
    replication.has_takeovers()
}

/// Adds how the subject's operations are served, if the model declares its calls. Where a leader orders the updates, the
/// others say little.
fn calls<'a>(case: &Case<'a>, story: &mut Story<'a>, has_leader: bool) {
    let Some(last) = case.witnesses.last().filter(|_| case.run.has_calls()) else { return };
    let is_followed = story.has(&[Kind::LostValue]);
    let has_asked = !last.answers().is_empty();
    let remark = exchanges::remark(case, case.witnesses);
    let is_explained = remark.as_ref().is_some_and(|(rank, _)| rank.is_cause());
    story.consider(remark.map(|(rank, finding)| Candidate::new(rank, finding)));
    story.consider(passes::copy_of_aborted(case));
    story.consider(exchanges::of_witnesses(case, is_followed, has_leader));
    story.consider(reports::logs(case, last, &story.cited()));
    if !is_explained && !has_leader && (has_asked || !is_followed) {
        story.consider(exchanges::other_updates(case));
    }
    let Some(request) = last.request.filter(|_| !has_asked && !is_followed && !has_leader) else { return };
    if last.entry.operation.key.is_some() {
        story.consider(exchanges::earlier_question(case, last));
    } else {
        story.consider(reports::inputs(case, &request.who, case.run.before(request)));
    }
}

/// Adds which nodes store the witness's values or, if the model does not show that, the messages that carry the write.
fn objects<'a>(case: &Case<'a>, story: &mut Story<'a>) {
    let subject = case.subject;
    let changes = stored::object_changes(case);
    if !changes.is_empty() {
        story.consider(stored::holders(case, &changes, Rank::Key.or_cause(!story.has(&MECHANISMS))));
        story.consider(stored::values(case, &changes));
    } else if let Some(write) = case.witness(subject.missed.or(subject.repeated))
        && !story.has(&[Kind::LostValue])
    {
        let told = story.lines_of(Kind::Exchange);
        let mut sends = write.carriers.clone();
        sends.retain(|sent| sent.at <= subject.until && !told.contains(sent) && !write.is_relayed_in(sent));
        story.consider(reports::sends(case, Rank::Event, &sends, 6));
    }
}

fn log_entries<'a>(case: &Case<'a>, story: &mut Story<'a>) {
    story.consider(entries::lost_commits(case));
    if !case.run.states.beliefs.is_empty() && story.consider(entries::disagreement(case, case.run.last())) {
        story.consider(case.subject.nodes.iter().filter_map(|node| entries::belief(case, *node)));
    }
    story.consider(entries::commits(case));
    let mut votes = entries::forgotten_votes(case);
    let is_explained = story.has(&MECHANISMS);
    // The other lost votes are harmless if one explains the failure.
    match votes.iter().find(|loss| !is_explained && story.consider(entries::changed_mind(case, loss))) {
        Some(cause) => votes = vec![cause],
        None => votes.truncate(2),
    }
    story.consider(votes.into_iter().map(|loss| stored::changed(Rank::Key, vec![loss])));
    story.consider(entries::unearned_vote(case));
    story.consider(entries::stores(case));
}
