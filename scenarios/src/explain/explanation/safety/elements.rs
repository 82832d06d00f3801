//! Follows an element that a read lacks, from the node that acknowledged it towards the node that answered the read.

use std::collections::BTreeSet;

use checks::__private::findings::Kind;
use sim_core::{Call, Entry, Value};

use crate::explain::explanation::index::{Line, Parties, grouped, largest, peers, whos};
use crate::explain::explanation::phrases::{at, counted, during, names, quoted, they};
use crate::explain::explanation::story::{Rank, Story};
use crate::explain::explanation::trials::Tested;

impl<'a> Story<'a> {
    /// Returns `None` unless the model's messages show their elements.
    pub(super) fn add_missing_element(&mut self) -> Option<()> {
        let (run, write, read) =
            (self.run, self.witness(self.subject.missed)?, self.witness(self.subject.read)?);
        let (Call::Insert(value), request, reply) =
            (&write.entry.operation.call, write.request?, read.reply?)
        else {
            return None;
        };
        let is_shown =
            |entry: &&Entry| entry.operation.call.value().is_some_and(|value| run.values.contains_key(value));
        self.record.history.entries.iter().find(is_shown).and(write.value.as_ref())?;
        let sends = Vec::from_iter(write.carriers.iter().copied().filter(|sent| *sent < reply));
        let mut arrivals =
            Vec::from_iter([request].into_iter().chain(sends.iter().filter_map(|sent| run.arrival(sent))));
        arrivals.retain(|arrival| *arrival < reply);
        arrivals.sort_by_key(|arrival| arrival.id);
        self.add_sends(Rank::Event, &sends, 3);
        if let Some(last) = arrivals.iter().rfind(|arrival| arrival.who == reply.who) {
            return self.add_dropped_element(value, last, reply);
        }
        let (holders, reader) = (whos(&arrivals), &reply.who);
        let text = format!(
            "No message with {value} reaches {reader} before its read at {}. Only {} it",
            at(reply.at),
            they(&holders, "receive")
        );
        let mut lost = Vec::from_iter(
            sends.iter().copied().filter(|sent| run.loss(sent).is_some() && !holders.contains(&*sent.peer)),
        );
        let target = lost.iter().rev().max_by_key(|sent| sent.peer == *reader).map(|sent| sent.peer.id);
        lost.retain(|sent| Some(sent.peer.id) == target);
        if let Some(last) = lost.last() {
            let (tested, peer) = (self.blame(run.loss(last)?), &last.peer);
            let sending = format!("{} {value} to {peer} {}", they(&whos(&lost), "send"), during(&lost));
            let fate = format!(
                "{sending}, last in {last}{}. No node sends it there again before the read",
                run.if_lost(last)
            );
            self.cause(Kind::LostMessage, fate, &[last, reply]).citing(&lost).proven(&tested);
        }
        self.add(
            if lost.is_empty() { Rank::Cause } else { Rank::Key },
            Kind::LostValue,
            text,
            &[request, reply],
        )
        .citing(&arrivals);
        _ = lost.is_empty().then(|| self.add_links(reply));
        arrivals.retain(|arrival| lost.last().is_none_or(|last| last.who == arrival.who));
        for holder in grouped(&arrivals, &|arrival| arrival.who.id).iter().rev().take(3) {
            self.add_omission(value, holder[0], lost.last().copied(), &holders, reply);
        }
        Some(())
    }

    /// Adds to whom each node of a small cluster sends the usual kind of message with values.
    fn add_links(&mut self, until: &'a Line) -> Option<()> {
        let sends = Vec::from_iter(self.run.before(until).iter().filter(|line| line.is_send()));
        let loaded = Vec::from_iter(sends.iter().copied().filter(|sent| self.run.carries_a_value(sent)));
        let kind = largest(grouped(&loaded, &|sent| sent.name), 1).pop()?[0].name;
        let usual = Vec::from_iter(sends.into_iter().filter(|sent| sent.name == kind));
        let mut senders = Some(grouped(&usual, &|sent| sent.who.id)).filter(|senders| senders.len() <= 6)?;
        senders.sort_by_key(|own| own[0].who.id);
        let links = Vec::from_iter(
            senders.iter().map(|own| format!("from {} only to {}", own[0].who, names(peers(own)))),
        );
        let firsts = Vec::from_iter(grouped(&usual, &Line::link).iter().map(|link| link[0]));
        self.add(
            Rank::Key,
            Kind::Message,
            format!("until {}, {} goes {}", at(until.at), quoted(kind), links.join("; ")),
            &firsts,
        )
        .citing(&[until]);
        Some(())
    }

    /// Adds what a node that has received an element sends to a node that lacks it: other messages, or none.
    fn add_omission(
        &mut self,
        value: &Value,
        arrival: &'a Line,
        lost: Option<&'a Line>,
        holders: &Parties<'_>,
        reply: &'a Line,
    ) -> Option<()> {
        let (run, holder) = (self.run, &arrival.who);
        let is_outward =
            |line: &&Line| line.is_send() && line.who == *holder && !holders.contains(&*line.peer);
        let mut sends = Vec::from_iter(run.before(reply).iter().filter(is_outward));
        let peer = &sends
            .iter()
            .max_by_key(|sent| (lost.is_some_and(|lost| lost.peer == sent.peer), sent.peer == reply.who))?
            .peer;
        sends.retain(|sent| sent.peer == *peer);
        let (earlier, mut later): (Vec<&Line>, Vec<&Line>) =
            sends.into_iter().partition(|sent| *sent < arrival || Some(*sent) <= lost);
        later.retain(|sent| run.arrival(sent).is_some_and(|arrival| arrival < reply));
        let down =
            run.next_down(arrival).filter(|down| *down < reply).map(|down| (down, self.goes_down(down)));
        let draft = self.cause(
            Kind::LostValue,
            format!("{holder} receives {value} at {}", at(arrival.at)),
            &[arrival],
        );
        let passed = run
            .carriers(value)
            .into_iter()
            .find(|sent| sent.who == *holder && *sent > arrival && run.arrival(sent).is_some());
        if let Some((sent, (outcome, end))) = passed.map(|sent| (sent, run.outcome_of(sent))) {
            draft
                .and(format!(". It sends {sent} to {} at {}{outcome}", sent.peer, at(sent.at)), &[sent, end]);
        }
        if let Some(last) = earlier.iter().rfind(|sent| run.carries_a_value(sent)) {
            let answer = run.answer(last).and_then(|answer| run.arrival(answer));
            let fate = answer
                .map_or(run.if_lost(last), |answer| format!(", and gets {answer} at {}", at(answer.at)));
            draft.and(
                format!(". It sends {last} to {peer} at {}{fate}", at(last.at)),
                &[last, answer.unwrap_or(last)],
            );
        }
        down.into_iter().for_each(|(down, text)| _ = draft.and(format!(". {text}"), &[down]));
        let samples = Vec::from_iter(grouped(&later, &|sent| sent.name).iter().take(3).map(|same| same[0]));
        let text = match later.len() {
            0 => format!(". No later message from {holder} reaches {peer} before the read"),
            count => format!(
                ". {peer} gets {} from {holder}, such as {}, but none has {value}",
                counted(count, "later message"),
                names(&samples)
            ),
        };
        draft.and(text, &samples).citing(&later);
        Some(())
    }

    /// Adds that the reader has received an element, and when its reads begin to lack it.
    fn add_dropped_element(&mut self, value: &Value, arrival: &'a Line, reply: &'a Line) -> Option<()> {
        let (run, node) = (self.run, &reply.who);
        let has = |line: &Line| match self.record.history.entries[line.operation? as usize].value() {
            Some(Value::List(items)) if line.is_reply() && line.who == *node => Some(items.contains(value)),
            _ => None,
        };
        let carriers = BTreeSet::from_iter(run.carriers(value).iter().map(|sent| sent.id));
        let shows = |line: &&Line| {
            has(line) == Some(true) || line.who == *node && line.is_send() && carriers.contains(&line.id)
        };
        let shown = run.between(arrival, reply).iter().rfind(shows);
        let lacking =
            run.between(shown.unwrap_or(arrival), reply).iter().find(|line| has(line) == Some(false))?;
        let mut text =
            format!("{node} receives {value} in {arrival} from {} at {}", arrival.peer, at(arrival.at));
        text.extend(shown.map(|shown| format!(", and last shows it in {shown} at {}", at(shown.at))));
        text += &format!(". Its reply {lacking} at {} lacks it", at(lacking.at));
        let down = run.next_down(shown.unwrap_or(arrival)).filter(|down| *down < lacking);
        text.extend(down.map(|down| format!(". In between, {}", self.goes_down(down))));
        let tested = down.map_or(Tested::NOT, |down| self.blame(down));
        self.cause(Kind::LostValue, text, &[arrival, lacking, shown.unwrap_or(arrival)])
            .citing(down.as_slice())
            .proven(&tested);
        // The messages that may have replaced the element, or that have made the node ignore it.
        let suspects = shown.map_or(run.before(arrival), |shown| run.between(shown, lacking));
        self.add_inputs(node, suspects);
        Some(())
    }
}
