//! Words where an acknowledged value is lost.

use checks::findings::Kind;

use crate::explain::case::Case;
use crate::explain::findings::{Harm, HolderDown, Lost, Succession};
use crate::explain::index::{Index, Line, actors_of, peers_of};
use crate::explain::wording::Sentence;
use crate::explain::wording::phrases::{
    at, call, glossed, goes_down, if_lost, item, kinds, names, settings, so_far, they, times, trigger,
};

pub fn word(case: &Case<'_>, finding: &Lost<'_>) -> Sentence {
    let run = case.run;
    match *finding {
        Lost::Skipped { operation, confirmation } => {
            let mut text = format!("{} skips {}", confirmation.who, item(run, operation));
            text += &format!(": it confirms a later position with {confirmation}");
            text += ", although no node of its group has received it";
            Sentence::new(Kind::LostValue, text, &[confirmation]).dated()
        }
        Lost::EmptyAcknowledgement { operation, request, reply } => {
            let mut text = format!("{} receives a retry of {},", request.who, call(run, operation));
            text += &format!("{} acknowledges it at once, and sends it to no node", reporting(run, request));
            Sentence::new(Kind::Retry, text, &[request, reply]).dated()
        }
        Lost::EarlierAnswer { reply, ref marks } => {
            let text = format!("{} answers the earlier attempt with {reply}", reply.who);
            let mut sentence = Sentence::new(Kind::Retry, text, &[reply]).dated();
            for same in marks {
                sentence.add(format!(", after {} {}", they(&actors_of(same), "report"), same[0]), same);
            }
            sentence
        }
        Lost::EarlyAcknowledgement { operation, reply, only, ref down } => {
            let how = if run.cause(reply) == Some(only) { ", in the step that receives it" } else { "" };
            let mut text = format!("{} is acknowledged at {}{how}", item(run, operation), at(reply.at));
            text += &format!(", when in its group only {} has received it", only.who);
            text += &format!(": it has not reached {}", names(run.siblings(&only.who)));
            if !down.is_empty() {
                text += &format!(". {} down", they(down, "are"));
            }
            Sentence::new(Kind::LostValue, text, &[reply, only])
        }
        Lost::Successor { operation, election, ref marks, ref succession } => {
            successor(run, &item(run, operation), election, marks, succession)
        }
        Lost::HolderDown(ref own) => holder_down(case, own),
        Lost::LastMessage { operation, sent } => {
            let mut text = format!("{} sends {} to {} in {sent}", sent.who, item(run, operation), sent.peer);
            text += &format!("{}. No node sends it again{}", if_lost(run, sent), so_far(run));
            Sentence::new(Kind::LostMessage, text, &[sent]).dated()
        }
        Lost::LastHolder { operation, arrival } => {
            let answer = run.cause(arrival).and_then(|sent| run.answer(sent));
            let acts = reporting(run, arrival)
                + &answer
                    .map(|answer| format!(" answers {answer} at {},", at(answer.at)))
                    .unwrap_or_default();
            let and = if acts.is_empty() { "" } else { " and" };
            let mut text = format!("{} is the last node to receive {}", arrival.who, item(run, operation));
            text += &format!(": it{acts}{and} passes it to no node{}", so_far(run));
            Sentence::new(Kind::LostValue, text, &[arrival]).citing(answer.as_slice()).dated()
        }
        Lost::MissingHop { operation, last, ref others } => {
            let mut text = format!("{} never gets from {}", item(run, operation), names(actors_of(others)));
            text += &format!(" to {}{}", names(peers_of(others)), so_far(run));
            text += &format!(". Messages like {} carry other values that way", others[0]);
            Sentence::new(Kind::LostValue, text, &[last]).citing(others)
        }
    }
}

/// Returns ` reports "…",` for a handler with marks.
fn reporting(run: &Index<'_>, handler: &Line) -> String {
    let marks = run.marks(handler);
    if marks.is_empty() { String::new() } else { format!(" reports {},", glossed(run, &marks)) }
}

fn successor(
    run: &Index<'_>,
    name: &str,
    election: &Line,
    marks: &[&Line],
    succession: &Succession<'_>,
) -> Sentence {
    let text = format!("{} becomes {} at {}", election.who, election.name, at(election.at));
    let mut sentence = Sentence::new(Kind::LostValue, text, &[election]);
    if let Some(mark) = marks.first() {
        sentence.add(format!(" ({} reports {})", mark.who, kinds(marks)), marks);
    }
    match succession {
        Succession::NeverReceived => sentence.text += &format!(", although it has not received {name}"),
        Succession::Discarded { received, mark, state } => {
            sentence.add(format!(". It last received {name} at {}", at(received.at)), &[received]);
            sentence.add(format!(", but reports {mark} at {}{}", at(mark.at), trigger(run, mark)), &[mark]);
            if !state.is_empty() {
                sentence.text += &format!(" (which leaves {})", settings(state));
            }
        }
    }
    sentence
}

fn holder_down(case: &Case<'_>, holder: &HolderDown<'_>) -> Sentence {
    let run = case.run;
    let HolderDown { operation, arrival, is_repeat, down, ref harm, ref others, is_sent_again } = *holder;
    let again = if is_repeat { " for the last time" } else { "" };
    let mut text = format!("{} receives {} from {}", down.who, item(run, operation), arrival.peer);
    text += &format!(" at {}{again}. {}", at(arrival.at), goes_down(case, down));
    let mut sentence = Sentence::new(Kind::LostValue, text, &[down, arrival]);
    match harm {
        Harm::Confirmed(sent) => {
            let text = format!(
                ", before it has handled it, but after it has confirmed it with {sent} at {}",
                at(sent.at)
            );
            sentence.add(text, &[sent]);
        }
        Harm::Pending(arm) => {
            sentence
                .add(format!(", before its timer {arm} fires and before it has passed the value on"), &[arm]);
        }
        Harm::AllLost(sends) => {
            let text = format!(
                ". It has tried to pass the value on {}, and each message is lost",
                times(sends.len())
            );
            sentence.add(text, sends);
        }
        Harm::Unsynced => sentence.text += ", before any sync has covered the value",
        Harm::NotPassed => sentence.text += ", before it has passed the value on",
        Harm::Passed => {}
    }
    if !others.is_empty() {
        let each = others.iter().map(|down| goes_down(case, down));
        sentence.add(format!(". Of its other holders, {}", names(each)), others);
    }
    let never = if is_sent_again { format!("{} does not receive", down.who) } else { "No node sends".into() };
    sentence.text += &format!(". {never} it again{}", so_far(run));
    sentence
}
