//! Words why nodes hold wrong views.

use checks::findings::Kind;
use sim_core::types::number::counted;

use crate::explain::case::Case;
use crate::explain::findings::Replica;
use crate::explain::index::{Index, Line, Party, actors_of};
use crate::explain::wording::Sentence;
use crate::explain::wording::phrases::{
    at, call, during, gap, if_lost, kinds, names, on, quoted, so_far, span, they, trigger,
};

pub fn word(case: &Case<'_>, finding: &Replica<'_>) -> Sentence {
    let run = case.run;
    match *finding {
        Replica::Accusations { ref lines, total, are_faulty } => {
            let mut text = format!(
                "{} running nodes dead {}, of {total} in all",
                they(&actors_of(lines), "declare"),
                during(lines)
            );
            if are_faulty {
                text += ". These accusers are the targets of a fault";
            }
            Sentence::new(Kind::Suspicion, text, lines)
        }
        Replica::SignOfLife(sent) => {
            let fate = match run.fate(sent) {
                Some(loss) if loss.is_lost() => if_lost(run, sent),
                Some(arrival) => format!(", which handles it only {} later", gap(sent, arrival)),
                None => format!(", which never handles it{}", so_far(run)),
            };
            let text =
                format!("{} is up:{} it sends {sent} to {}{fate}", sent.who, trigger(run, sent), sent.peer);
            Sentence::new(Kind::Message, text, &[sent]).dated()
        }
        Replica::Accusation { line, accused } => Sentence::new(
            Kind::Suspicion,
            format!("{} declares {accused} dead{}", line.who, trigger(run, line)),
            &[line],
        ),
        Replica::Difference { node, now, ref own, ref items, ref usual, changed, ref behind } => {
            let mut text =
                format!("At {}, {node} still has {} {} = {}", at(now.at), own.name, names(items), own.value);
            text += &format!(", where other nodes have {usual}");
            if let Some(line) = changed {
                text += &format!(". It last changed this at {}{}", at(line.at), on(run, line));
            }
            if behind.len() > 1 {
                text += &format!(". In all, {} behind", they(behind, "stay"));
            }
            Sentence::new(Kind::State, text, &[now]).citing(changed.as_slice())
        }
        Replica::Correspondence { node, span, ref heard, ref sent } => {
            correspondence(run, node, span, heard, sent)
        }
        Replica::Ceased { last, healed } => {
            let mut text = format!("{} sends its last {}{}", last.who, quoted(last.name), so_far(run));
            text += &format!(", {} before the last fault ends: {last}", span(healed.since(last.at)));
            Sentence::new(Kind::Message, text, &[last]).dated()
        }
        Replica::Unrepaired { operation, sent, end } => {
            let mut text = format!("{} is the last acknowledged write of its key", call(run, operation));
            text +=
                &format!(". {} sends it to {} at {}{}", sent.who, sent.peer, at(sent.at), if_lost(run, sent));
            text += &format!(". No node sends it there again{}", so_far(run));
            Sentence::new(Kind::LostMessage, text, &[sent, end])
        }
    }
}

fn correspondence(run: &Index<'_>, node: &Party, span: &[Line], heard: &[&Line], sent: &[&Line]) -> Sentence {
    let first = &span[0];
    let last = &span[span.len() - 1];
    let mut text = format!(
        "From {} to {}, {node} receives {}",
        at(first.at),
        at(last.at),
        counted(heard.len() as u64, "message")
    );
    text += " from the nodes that are up to date";
    if let Some(example) = heard.last() {
        text += &format!(", such as {example}, and none of them corrects it");
    }
    text += &match sent.last() {
        None => ". It sends them nothing".into(),
        Some(example) if sent.iter().all(|own| run.cause(own).is_some_and(Line::is_arrival)) => {
            format!(". It only answers, as with {example}")
        }
        Some(_) => {
            format!(". It sends them {} of kind {}", counted(sent.len() as u64, "message"), kinds(sent))
        }
    };
    Sentence::new(Kind::Message, text, &[first, last]).citing(heard).citing(sent)
}
