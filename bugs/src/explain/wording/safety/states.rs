//! Words what a model shows of its nodes' state. An entry of a log with terms has the words of the player's captions.

use checks::findings::{Kind, of_epoch};
use sim_core::SimDuration;
use sim_core::observers::recording::Field;
use sim_core::records::terminology::Roles;

use crate::explain::case::Case;
use crate::explain::findings::State;
use crate::explain::index::{Index, Line, Parties, StateChange, actors_of, is_nothing};
use crate::explain::wording::Sentence;
use crate::explain::wording::phrases::{
    at, names, on, on_labelled, reading, role, shown, so_far, they, titled,
};

/// Time within which the same change on several nodes counts as one event.
const TOGETHER: SimDuration = SimDuration::ms(5);

pub fn word(case: &Case<'_>, finding: &State<'_>) -> Sentence {
    let run = case.run;
    let sentence = |text, lines: &[&Line]| Sentence::new(Kind::State, text, lines);
    match *finding {
        State::Changes { ref group, has_trigger } => changes(run, group, has_trigger),
        State::Recovery { loss, boot, back } => {
            let field = naming(run, &loss.before);
            sentence(
                format!("{} restarts, and does not show {field} again until {}", loss.node, at(back.at)),
                &[boot, back],
            )
        }
        State::AppliedLate { ref key, value, reply, gain, is_again } => {
            let again = if is_again { " again" } else { "" };
            let text = format!("{} applies {key} = {value}{again} only at {}", gain.who, at(gain.at));
            sentence(format!("{text}, after it has answered {}", reading(case)), &[reply, gain])
        }
        State::Unshown { ref key, value, request, ref gains } => {
            let who = gains.first().map_or("No node".into(), |gain| format!("Only {}", gain.who));
            sentence(format!("{who} ever shows {key} = {value}{}", so_far(run)), &[request]).citing(gains)
        }
        State::OwnReplacement { change, line } => {
            let mut text = format!("{} already stores {}", titled(run, line), naming(run, &change.before));
            text += &format!(", but puts {} in its place{}", content(run, &change.after), on(run, line));
            sentence(text, &[line]).dated()
        }
        State::Commit { change, line, ref holders, nodes, is_older } => {
            commit(run, change, line, holders, nodes, is_older)
        }
        State::FalseAnswer { answer, question, mark, ref copies } => {
            let twice = if copies.len() > 1 { " twice, as the network duplicates it" } else { "" };
            let mut text = format!("{} has sent {answer}, but does not store the entry", answer.peer);
            text += &format!(". At {}, it handles {question} from {}{twice}", at(question.at), question.peer);
            sentence(format!("{text}, and reports {mark}"), &[question, answer, mark]).citing(copies)
        }
        State::ChangedMind { loss, next, boot, line, then, now } => {
            let mut text = format!("{} has {} as {}", loss.node, naming(run, &loss.before), role(run, then));
            text += &format!(", and comes back from a crash at {} without that", at(boot.at));
            text +=
                &format!(". At {}, as {}, it has {}", at(line.at), role(run, now), naming(run, &next.after));
            Sentence::new(Kind::ForgottenState, text + &on(run, line), &[line, boot, then, now])
        }
        State::UnearnedVote { vote, entry, line } => {
            let voter = &vote.node;
            let mut text =
                format!("{voter} stores {}, which {} lacks", naming(run, &entry.after), vote.after.content());
            text +=
                &format!(". Yet at {}, {voter}: {}{}", at(line.at), naming(run, &vote.after), on(run, line));
            sentence(text, &[line])
        }
        State::UnearnedAnswer { entry, question, answer } => unearned_answer(run, entry, question, answer),
        State::Disagreement { line, ref views } => {
            let parts =
                Vec::from_iter(views.iter().map(|(view, nodes)| format!("{view} for {}", names(nodes))));
            sentence(format!("the nodes differ: {}", parts.join("; ")), &[line]).dated()
        }
        State::Belief { belief, line, uncommitted_epoch } => {
            let mut text = format!("{} changes to {}", titled(run, line), belief.text);
            if let Some(epoch) = uncommitted_epoch {
                text += &format!(", before it has committed an entry{}", of_epoch(run.record, epoch));
            }
            sentence(text + ", and keeps it from then on", &[line]).dated()
        }
    }
}

/// Names a field with its content: `x3 = 7`, `entry 4 (x1=5) from term 2` or `voted for n1`.
fn naming(run: &Index<'_>, field: &Field) -> String {
    match (field.name, field.item.as_str(), field.term) {
        (_, _, Some(term)) => format!("{} from {} {term}", entry(field), epoch_word(run)),
        (name, "", _) => format!("{name} {}", content(run, field)),
        ("value", "object", _) => format!("the object = {}", content(run, field)),
        ("value", item, _) => format!("{item} = {}", content(run, field)),
        (name, item, _) => format!("{name} {item} = {}", content(run, field)),
    }
}

fn entry(field: &Field) -> String {
    format!("entry {} ({})", field.item, label(field))
}

fn content(run: &Index<'_>, field: &Field) -> String {
    field
        .term
        .map_or_else(|| label(field), |term| format!("{} from {} {term}", label(field), epoch_word(run)))
}

fn label(field: &Field) -> String {
    shown(field.content_without_term())
}

fn epoch_word(run: &Index<'_>) -> &'static str {
    Roles::of(run.record).epoch().word()
}

fn unearned_answer(run: &Index<'_>, entry: &StateChange, question: &Line, answer: &Line) -> Sentence {
    let voter = &answer.who;
    let candidate = &answer.peer;
    let mut text = format!("{voter} stores {}, which {candidate} lacks", naming(run, &entry.after));
    text += &format!(". Yet at {}, it sends {answer} to {candidate} in answer to {question}", at(answer.at));
    Sentence::new(Kind::State, text, &[answer, question])
}

fn commit(
    run: &Index<'_>,
    change: &StateChange,
    line: &Line,
    holders: &Parties<'_>,
    nodes: usize,
    is_older: bool,
) -> Sentence {
    let field = &change.after;
    // A leader commits by its count of copies. Any other node does by what it is told.
    let leads = run.status_line(line).is_some_and(Line::leads);
    let input = if leads && field.term.is_some() { on_labelled(run, line) } else { on(run, line) };
    let what = match field.term {
        Some(term) if is_older => {
            format!("{}{input}. That is from the earlier {} {term}", entry(field), epoch_word(run))
        }
        Some(_) => format!("{}{input}", entry(field)),
        None => format!("{}{input}", naming(run, field)),
    };
    let mut text = format!("{} commits {what}", titled(run, line));
    text += &format!(". It is stored on {} of {nodes} nodes: {}", holders.len(), names(holders));
    Sentence::new(Kind::State, text, &[line]).dated()
}

fn changes(run: &Index<'_>, group: &[&StateChange], has_trigger: bool) -> Sentence {
    let change = group[0];
    let lines = Vec::from_iter(group.iter().filter_map(|change| run.line(change.line)));
    // Nodes that follow much later get a time of their own.
    let (together, later) =
        lines.split_at(lines.partition_point(|line| line.at.since(lines[0].at) < TOGETHER));
    let nodes = actors_of(together);
    let StateChange { before, after, .. } = change;
    let is_entry = change.field().term.is_some();
    let is_deleted = is_nothing(after.content());
    let is_replaced =
        change.is_loss() && group.iter().all(|other| other.before.content() == before.content());
    let mut text = if is_deleted && change.is_boot {
        format!("{} without {}", they(&nodes, "restart"), naming(run, before))
    } else if is_deleted {
        format!("{} {}", they(&nodes, if is_entry { "discard" } else { "delete" }), naming(run, before))
    } else if is_entry && is_replaced && change.is_boot {
        format!(
            "{} with {} in place of {}",
            they(&nodes, "restart"),
            content(run, after),
            naming(run, before)
        )
    } else if is_entry && is_replaced {
        format!("{} {} with {}", they(&nodes, "overwrite"), naming(run, before), content(run, after))
    } else if is_entry {
        format!("{} {}", they(&nodes, "store"), naming(run, after))
    } else if is_replaced {
        format!("{}: {}, no longer {}", names(&nodes), naming(run, after), content(run, before))
    } else {
        format!("{}: {}", names(&nodes), naming(run, after))
    };
    // What a message says explains a loss, but not the usual copy of an entry.
    let input =
        |line: &Line| if is_entry && !change.is_loss() { on_labelled(run, line) } else { on(run, line) };
    let reason = input(lines[0]);
    if has_trigger
        && !(change.is_boot && (is_deleted || is_entry && is_replaced))
        && together.iter().all(|line| input(line) == reason)
    {
        text += &reason;
    }
    if !later.is_empty() {
        let each = later.iter().map(|line| format!("{} at {}", line.who, at(line.at)));
        text += &format!("; then also {}", names(each));
    }
    Sentence::new(Kind::State, text, &lines).dated()
}
