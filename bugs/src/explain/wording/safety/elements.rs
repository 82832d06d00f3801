//! Words the way of a set's element that a read lacks.

use checks::findings::Kind;
use sim_core::types::number::counted;

use crate::explain::case::Case;
use crate::explain::findings::{Element, Omission};
use crate::explain::index::{Line, actors_of, first_and_last, group_by, peers_of};
use crate::explain::wording::Sentence;
use crate::explain::wording::phrases::{at, during, goes_down, if_lost, names, outcome, quoted, they};

/// Maximum number of later messages that an omission quotes.
const SAMPLES_MAX: usize = 2;

pub fn word(case: &Case<'_>, finding: &Element<'_>) -> Sentence {
    match *finding {
        Element::Unreached { value, request, reply, ref arrivals } => {
            let mut text =
                format!("No message with {value} reaches {} before its read at {}", reply.who, at(reply.at));
            text += &format!(". Only {} it", they(&actors_of(arrivals), "receive"));
            Sentence::new(Kind::LostValue, text, &[request, reply]).citing(arrivals)
        }
        Element::Lost { value, ref sends, reply } => {
            let (_, last) = first_and_last(sends);
            let mut text =
                format!("{} {value} to {} {}", they(&actors_of(sends), "send"), last.peer, during(sends));
            text += &format!(", last in {last}{}", if_lost(case.run, last));
            text += ". No later message brings it there before the read";
            Sentence::new(Kind::LostMessage, text, &[last, reply]).citing(sends)
        }
        Element::Links { ref firsts, until } => {
            let mut senders = group_by(firsts, &|sent| sent.who.id);
            senders.sort_by_key(|own| own[0].who.id);
            let link = |own: &Vec<&Line>| format!("from {} only to {}", own[0].who, names(peers_of(own)));
            let links = Vec::from_iter(senders.iter().map(link)).join("; ");
            let text = format!("every {} before {} goes {links}", quoted(firsts[0].name), at(until.at));
            Sentence::new(Kind::Message, text, firsts).citing(&[until])
        }
        Element::Omission(ref own) => omission(case, own),
        Element::Dropped { value, arrival, shown, lacking, down } => {
            let text = format!(
                "{} receives {value} in {arrival} from {} at {}",
                arrival.who,
                arrival.peer,
                at(arrival.at)
            );
            let mut sentence = Sentence::new(Kind::LostValue, text, &[arrival]);
            if let Some(shown) = shown {
                let place = if shown.is_reply() { "a reply".into() } else { shown.to_string() };
                sentence.add(format!(", and last shows it in {place} at {}", at(shown.at)), &[shown]);
            }
            sentence.add(format!(". Its reply at {} lacks it", at(lacking.at)), &[lacking]);
            if let Some(down) = down {
                sentence.add(format!(". In between, {}", goes_down(case, down)), &[down]);
            }
            sentence
        }
    }
}

fn omission(case: &Case<'_>, omission: &Omission<'_>) -> Sentence {
    let run = case.run;
    let Omission { value, arrival, link, passed, last, ref later, is_silent, down } = *omission;
    let holder = &link.who;
    let peer = &link.peer;
    let text = format!("{holder} receives {value} at {}", at(arrival.at));
    let mut sentence = Sentence::new(Kind::LostValue, text, &[arrival]);
    if let Some(sent) = passed {
        let (fate, end) = outcome(run, sent);
        sentence.add(format!(". It sends {sent} to {} at {}{fate}", sent.peer, at(sent.at)), &[sent, end]);
    }
    if let Some(last) = last {
        sentence.add(format!(". It sends {last} to {peer} at {}", at(last.at)), &[last]);
        match run.answer(last).and_then(|answer| run.arrival(answer)) {
            Some(answer) => sentence.add(format!(", and gets {answer} at {}", at(answer.at)), &[answer]),
            None => sentence.text += &if_lost(run, last),
        }
    }
    if let Some(down) = down {
        sentence.add(format!(". {}", goes_down(case, down)), &[down]);
    }
    if later.is_empty() {
        sentence.text += &if is_silent {
            format!(". From {} until the read, {holder} sends nothing to {peer}", at(arrival.at))
        } else {
            format!(". No later message from {holder} reaches {peer} before the read")
        };
        return sentence;
    }
    let samples =
        Vec::from_iter(group_by(later, &|sent| sent.name).iter().take(SAMPLES_MAX).map(|same| same[0]));
    let count = counted(later.len() as u64, "later message");
    let text =
        format!(". {peer} gets {count} from {holder}, such as {}, but none has {value}", names(&samples));
    sentence.add(text, &samples);
    sentence.citing(later)
}
