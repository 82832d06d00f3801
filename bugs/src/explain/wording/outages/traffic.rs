//! Words the fate of many messages.

use checks::findings::Kind;
use sim_core::types::number::{counted, whole};

use crate::explain::findings::{LossNote, Side, Traffic};
use crate::explain::index::{Line, actors_of, first_and_last, peers_of};
use crate::explain::wording::Sentence;
use crate::explain::wording::phrases::{at, because, during, kinds, names, span, they};

pub fn word(finding: &Traffic<'_>) -> Sentence {
    match finding {
        Traffic::Losses { losses, note } => lost(losses, note),
        Traffic::Split { blocked, sides, spares } => {
            let (first, last) = first_and_last(blocked);
            let mut clauses = Vec::from_iter(sides.iter().map(side));
            if !spares.is_empty() {
                clauses.push(format!("it drops none to {}", names(spares)));
            }
            let mut text = format!("From {} to {}, a partition drops", at(first.at), at(last.at));
            text += &format!(
                " {} between nodes: {}",
                counted(blocked.len() as u64, "message"),
                clauses.join("; ")
            );
            Sentence::new(Kind::LostMessage, text, blocked)
        }
        Traffic::Queueing { waiting, handled, median, longest, timers_are_prompt } => {
            let mut text =
                format!("The messages that {} {}", they(&actors_of(waiting), "handle"), during(handled));
            text += &format!(" have waited there: {} in the median, up to {}", span(*median), span(*longest));
            if *timers_are_prompt {
                text += ". Timers there fire on time";
            }
            Sentence::new(Kind::Wait, text, waiting)
        }
    }
}

fn side(Side { nodes, hear, reach }: &Side<'_>) -> String {
    let whom = if hear.is_empty() { "from no node".into() } else { format!("only from {}", names(hear)) };
    let one_way = reach.first().map(|_| format!(", but its own messages reach {}", names(reach)));
    format!("{} {whom}{}", they(nodes, "hear"), one_way.unwrap_or_default())
}

fn lost(losses: &[&Line], note: &LossNote<'_>) -> Sentence {
    let mut text = format!("A message of kind {} from {}", kinds(losses), names(peers_of(losses)));
    text += &format!(" to {} is lost {}: {}", names(actors_of(losses)), during(losses), because(losses[0]));
    let mut sentence = Sentence::new(Kind::LostMessage, text, losses);
    match note {
        LossNote::TooLarge { bytes, mtu, passing } => {
            sentence.text += &format!(". Each has at least {} bytes", whole(*bytes));
            if let Some(mtu) = mtu {
                sentence.text += &format!(", more than the MTU of {}", whole(*mtu));
            }
            if let Some(passing) = passing {
                sentence.text += &format!(". Messages of up to {} bytes arrive", whole(*passing));
            }
        }
        LossNote::OthersAreUp { others, turns } => {
            if !others.is_empty() {
                sentence.text += &format!(", while {} up", they(others, "are"));
            }
            if !turns.is_empty() {
                let (early, late) = first_and_last(turns);
                let turning = format!("{} to them", they(&peers_of(turns), "turn"));
                sentence.add(
                    format!(". After the first loss, {turning} between {} and {}", at(early.at), at(late.at)),
                    turns,
                );
            }
        }
        LossNote::OthersArrive(0) => {}
        LossNote::OthersArrive(count) => {
            sentence.text += &format!(". Meanwhile, {} others arrive", whole(*count as u64));
        }
    }
    sentence
}
