//! Words where operations spend their time.

use checks::findings::Kind;
use models::interface::exchanges::Wait;
use sim_core::SimDuration;
use sim_core::types::number::{counted, whole};

use crate::explain::case::Case;
use crate::explain::findings::Waiting;
use crate::explain::index::{Event, Index, Line, Lines, Probe, actors_of, first_and_last, peers_of};
use crate::explain::wording::Sentence;
use crate::explain::wording::phrases::{
    at, call, during, gap, if_lost, item, kinds, names, quoted, replies, settings, share, span, they, trigger,
};

/// Maximum number of nodes whose work a finding lists, and of the groups of requests at each.
const NODES_MAX: usize = 3;
const WAITS_MAX: usize = 6;

pub fn word(case: &Case<'_>, finding: &Waiting<'_>) -> Sentence {
    let run = case.run;
    match *finding {
        Waiting::Longest { ref starts, example, median } => longest(case, starts, example, median),
        Waiting::RoundTrips { operation, begin, end, ref sends } => {
            let mut text =
                format!("No single wait dominates the {} of {}", gap(begin, end), call(run, operation));
            text += &format!(". For it, {} {}", they(&actors_of(sends), "send"), kinds(sends));
            text += &format!(" to {} {}", names(peers_of(sends)), during(sends));
            Sentence::new(Kind::Wait, text, sends).citing(&[begin, end])
        }
        Waiting::Work { now, ref probes } => {
            let part = |probe: &Probe<'_>| {
                let waits = Vec::from_iter(probe.waits.iter().take(WAITS_MAX).map(Wait::to_string));
                format!("{}, {}", probe.node, waits.join("; "))
            };
            let parts = Vec::from_iter(probes.iter().take(NODES_MAX).map(part));
            Sentence::new(Kind::Wait, format!("on {}", parts.join(". On ")), &[now]).dated()
        }
        Waiting::Shows { now, node, ref fields } => {
            Sentence::new(Kind::State, format!("{node} shows {}", settings(fields)), &[now])
        }
        Waiting::Imbalance { node, own, ref calls } => {
            let (first, last) = first_and_last(calls);
            let mut text = format!(
                "From {} to {}, {own} of the {}",
                at(first.at),
                at(last.at),
                counted(calls.len() as u64, "call")
            );
            text += &format!(" to its group go to {node}");
            Sentence::new(Kind::Message, text, calls)
        }
        Waiting::Callers { now, ref calls } => callers(now, calls),
        Waiting::LastReply { reply, end } => {
            let text = format!("{} {} to {}", reply.who, replies(run, reply), reply.peer);
            Sentence::new(
                Kind::Wait,
                format!("{text}, and then replies to no client until {}", at(end.at)),
                &[reply, end],
            )
        }
        Waiting::OpenCall { call, end } => {
            let mut text = format!(
                "{} sends {call} to {}{}{}",
                call.who,
                call.peer,
                trigger(run, call),
                if_lost(run, call)
            );
            text += &format!(". It still has no reply at {}", at(end.at));
            Sentence::new(Kind::Wait, text, &[call, end]).dated()
        }
        Waiting::Queued { operation, arrival, next, ref ahead } => {
            queued(run, operation, arrival, next, ahead)
        }
        Waiting::Idle { operation, arrival, next, ref elsewhere, piled } => {
            let mut text = format!(
                "Meanwhile, {} {}",
                they(&actors_of(elsewhere), "complete"),
                counted(elsewhere.len() as u64, "other")
            );
            text += &format!(". {} does not hand {} to them", arrival.peer, item(run, operation));
            text += &format!(", and {} receives {piled} more", arrival.who);
            Sentence::new(Kind::Wait, text, &[arrival, next]).citing(elsewhere)
        }
    }
}

fn longest(case: &Case<'_>, starts: &[&Line], example: &Line, median: SimDuration) -> Sentence {
    let name = quoted(example.name);
    let nodes = names(actors_of(starts));
    let others = names(peers_of(starts));
    let place = match example.event {
        Event::Send { .. } | Event::Attempt | Event::Reply { .. } => {
            format!("for the message {name} from {nodes} to be handled by {others}")
        }
        Event::Lost(_) => format!("after the message {name} from {others} to {nodes} is lost"),
        Event::Sync => format!("for a sync at {nodes}"),
        Event::Invoke => "at the client".into(),
        _ => format!("at {nodes}"),
    };
    let mut text = format!("In {}, the longest wait is {place}", share(case, starts.len(), "slow operation"));
    text += &format!(": {} in the median", span(median));
    text += &format!(". The median operation takes {} in all", span(case.run.usual_latency()));
    Sentence::new(Kind::Wait, text, starts)
}

fn callers(now: &Line, calls: &[Lines<'_>]) -> Sentence {
    let all = calls.concat();
    let part = |own: &Lines<'_>| format!("{} from {}", whole(own.len() as u64), names(actors_of(own)));
    let parts = Vec::from_iter(calls.iter().map(part)).join("; ");
    let text = format!("{} has {} to answer: {parts}", all[0].peer, counted(all.len() as u64, "call"));
    let firsts = Vec::from_iter(calls.iter().map(|own| own[0]));
    Sentence::new(Kind::Wait, text, &[now]).citing(&firsts).citing(&all).dated()
}

fn queued(run: &Index<'_>, operation: usize, arrival: &Line, next: &Line, ahead: &[&Line]) -> Sentence {
    let mut text = format!("{} waits {} at {}", item(run, operation), gap(arrival, next), arrival.who);
    text += &format!(", from {} on", at(arrival.at));
    if !ahead.is_empty() {
        let stops = [&[arrival][..], ahead, &[next]].concat();
        let longest = stops.windows(2).map(|pair| pair[1].at.since(pair[0].at)).max().unwrap_or_default();
        text += &format!(
            ". That node finishes {} first, up to {} apart",
            counted(ahead.len() as u64, "other"),
            span(longest)
        );
    }
    Sentence::new(Kind::Wait, text, &[arrival, next]).citing(ahead)
}
