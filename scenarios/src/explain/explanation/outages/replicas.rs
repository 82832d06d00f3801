//! Finds why nodes hold wrong views: replicas that stay behind, and failure detectors that accuse running nodes.

use std::collections::BTreeSet;

use checks::__private::findings::Kind;
use sim_core::{Entry, Peer, SimDuration, Time};

use crate::explain::explanation::index::{
    Event, Line, Parties, Party, StateChange, ends, grouped, is_nothing, largest, whos,
};
use crate::explain::explanation::phrases::{at, counted, during, gap, kinds, names, quoted, span, they};
use crate::explain::explanation::story::{Rank, Story};
use crate::explain::explanation::subject::{BEHIND, samples};
use crate::explain::explanation::trail::Trail;

/// The measure by which a failure detector tells the checkers which node it considers dead.
const DECLARED_DEAD: &str = "declared_dead";
/// Maximum number of keys whose last write is followed, and of nodes whose states are compared.
const WRITES_MAX: usize = 500;
const PROBED_MAX: usize = 200;

impl<'a> Story<'a> {
    /// Adds who declares running nodes dead, and what has become of the messages of one accused node.
    pub fn add_accusations(&mut self, lines: &'a [Line]) {
        let (run, faulty) =
            (self.run, BTreeSet::from_iter(self.record.effective_faults().flat_map(|fault| &fault.targets)));
        let accused = |line: &Line| match line.event {
            Event::Measure(node) if line.name == DECLARED_DEAD => {
                run.nodes.get(node as usize).filter(|node| !run.is_down(node, line.at))
            }
            _ => None,
        };
        let wrong = Vec::from_iter(run.lines.iter().filter(|line| accused(line).is_some()));
        let is_healthy = |line: &&Line| accused(line).is_some_and(|node| !faulty.contains(&node.id));
        let most = grouped(&wrong, &|line| faulty.contains(&line.who.id))
            .into_iter()
            .max_by_key(|own| (own.iter().copied().filter(is_healthy).count(), own.len()));
        let Some(most) = most else { return self.add_metric(None, lines) };
        let mut text = format!(
            "{} running nodes dead {}, of {} in all",
            they(&whos(&most), "declare"),
            during(&most),
            wrong.len()
        );
        text.extend(
            faulty.contains(&most[0].who.id).then_some(". These accusers are the targets of a fault"),
        );
        self.cause(Kind::Suspicion, text, &most);
        self.add_queueing(lines);
        let first = most.iter().copied().find(is_healthy).unwrap_or(most[0]);
        let (accuser, Some(accused)) = (&first.who, accused(first)) else { return };
        let sends = lines
            .iter()
            .rev()
            .filter(|line| *line < first && line.is_send() && line.link() == (accused.id, accuser.id));
        let delay =
            |sent: &Line| run.arrival(sent).map_or(SimDuration::FOREVER, |arrival| arrival.at.since(sent.at));
        if let Some(sent) =
            sends.max_by_key(|sent| (run.cause(sent).is_some_and(|step| step.peer == *accuser), delay(sent)))
        {
            let fate = match run.fate(sent) {
                Some(arrival) if !arrival.is_lost() => {
                    format!(", which handles it only {} later", gap(sent, arrival))
                }
                Some(_) => run.if_lost(sent),
                None => format!(", which never handles it{}", run.so_far()),
            };
            self.cause(
                Kind::Message,
                format!("{accused} is up:{} it sends {sent} to {accuser}{fate}", run.trigger(sent)),
                &[sent],
            )
            .dated();
        }
        self.add(
            Rank::Key,
            Kind::Suspicion,
            format!("{accuser} declares {accused} dead{}", run.trigger(first)),
            &[first],
        );
        self.add_losses(self.below(3), lines);
    }

    /// Adds the state in which a replica differs from the others, when it last changed, and what reaches it afterwards.
    pub fn add_divergence(&mut self, node: Peer) {
        let (run, lagging) =
            (self.run, || samples(self.record, BEHIND).iter().filter(|sample| sample.value > 0));
        let last = lagging().next_back().map(|sample| sample.at);
        let behind = lagging().filter(|sample| Some(sample.at) == last);
        let behind =
            Parties::from_iter(behind.filter_map(|sample| Some(&**run.nodes.get(sample.node.index())?)));
        self.add_unrepaired_write(&behind);
        self.add_difference(node, &behind).and_then(|changed| self.add_correspondence(changed, &behind));
        self.add_losses(self.below(3), run.during(self.subject.since, Time::NEVER));
    }

    /// Adds the fields on which a node differs from most others. Returns the handler that last changed one of them.
    fn add_difference(&mut self, node: Peer, behind: &Parties<'a>) -> Option<&'a Line> {
        let (run, now, node) = (self.run, self.past().last()?, &**self.run.nodes.get(node.index())?);
        let is_control =
            |other: &&Party| *other != node && (!behind.contains(other) || behind.len() == run.nodes.len());
        let controls = run.nodes.iter().map(|other| &**other).filter(is_control).take(PROBED_MAX);
        let mut probed = run.probe(self.subject, now.at, &Vec::from_iter(controls.chain([node])));
        let (_, own, _) = probed.pop_if(|(last, ..)| *last == node)?;
        let differences = Vec::from_iter(own.fields().filter(|(_, item, _)| !item.is_empty()).filter_map(
            |(name, item, value)| {
                let others = probed.iter().filter_map(|(_, state, _)| {
                    state.fields().find(|field| (field.0, field.1) == (name, item))
                });
                let values = Vec::from_iter(others.map(|field| field.2).filter(|value| !is_nothing(value)));
                let usual = values
                    .iter()
                    .find(|usual| values.iter().filter(|other| other == usual).count() * 2 >= values.len())?;
                (*usual != value).then_some(((name, value, *usual), item))
            },
        ));
        let (first @ (name, value, usual), _) = *differences.first()?;
        let items =
            Vec::from_iter(differences.iter().filter(|(other, _)| *other == first).map(|(_, item)| *item));
        let is_own = |change: &&StateChange| {
            *change.node == *node
                && change.line <= now.id
                && change.after.name == name
                && items.contains(&&*change.after.item)
        };
        let changed = run.states.changes.iter().rfind(is_own).and_then(|change| run.line(change.line));
        let mut text = format!(
            "At {}, {node} still has {name} {} = {value}, where other nodes have {usual}",
            at(now.at),
            names(items)
        );
        text.extend(changed.map(|line| format!(". It last changed this at {}{}", at(line.at), run.on(line))));
        text.extend((behind.len() > 1).then(|| format!(". In all, {} behind", they(behind, "stay"))));
        self.cause(Kind::State, text, &[now, changed.unwrap_or(now)]);
        changed.or_else(|| run.lines.iter().find(|line| *line.who == *node))
    }

    /// Adds which messages a replica that is behind exchanges with the others once the faults have ended.
    fn add_correspondence(&mut self, changed: &'a Line, behind: &Parties<'a>) -> Option<()> {
        let (run, node, healed) = (self.run, &changed.who, self.healed().unwrap_or(Time::ZERO));
        let lines = run.during(healed.max(changed.at), self.subject.until);
        let (first, last) = (lines.first()?, lines.last()?);
        let own = lines.iter().filter(|line| {
            line.who == *node && !behind.contains(&*line.peer) && (line.is_send() || line.is_arrival())
        });
        let (sent, heard): (Vec<&Line>, Vec<&Line>) = own.partition(|line| line.is_send());
        let mut text = format!(
            "From {} to {}, {node} receives {}",
            at(first.at),
            at(last.at),
            counted(heard.len(), "message")
        );
        text += " from the nodes that are up to date";
        text.extend(heard.last().map(|last| format!(", such as {last}, and none of them corrects it")));
        text += &match sent.last() {
            None => ". It sends them nothing".into(),
            Some(last) if sent.iter().all(|own| run.cause(own).is_some_and(Line::is_arrival)) => {
                format!(". It only answers, as with {last}")
            }
            Some(_) => format!(". It sends them {} of kind {}", counted(sent.len(), "message"), kinds(&sent)),
        };
        self.cause(Kind::Message, text, &[first, last]).citing(&heard).citing(&sent);
        // News that spreads only for a while misses the nodes that are down meanwhile.
        let mut ceased = grouped(
            &Vec::from_iter(run.lines.iter().filter(|line| line.is_send() && line.who == *node)),
            &|sent| sent.name,
        );
        ceased.retain(|same| {
            ends(same).1 > changed && healed.since(ends(same).1.at).0 > self.record.ended.0 / 20
        });
        let last = *largest(ceased, 1).first()?.last()?;
        let text = format!(
            "{node} sends its last {}{}, {} before the last fault ends: {last}",
            quoted(last.name),
            run.so_far(),
            span(healed.since(last.at))
        );
        self.cause(Kind::Message, text, &[last]).dated();
        Some(())
    }

    /// Adds a key's last write whose message to a replica that is `behind` is lost, and that never reaches it later.
    fn add_unrepaired_write(&mut self, behind: &Parties<'a>) -> Option<()> {
        let (run, mut keys) = (self.run, BTreeSet::new());
        let is_last = |(_, entry): &(usize, &Entry)| {
            entry.is_ok() && !entry.operation.call.is_read_only() && keys.insert(entry.operation.key)
        };
        let latest = self.record.history.entries.iter().enumerate().rev().filter(is_last).take(WRITES_MAX);
        let (sent, write) = latest.filter_map(|(index, _)| Trail::of(run, index)).find_map(|write| {
            let is_lost = |same: &Vec<&Line>| {
                behind.contains(&*same[0].peer) && same.iter().all(|sent| run.loss(sent).is_some())
            };
            Some((grouped(&write.carriers, &|sent| sent.peer.id).into_iter().rfind(is_lost)?.pop()?, write))
        })?;
        let mut text = format!(
            "{} is the last acknowledged write of its key. {} sends it to {}",
            write.call, sent.who, sent.peer
        );
        text += &format!(
            " at {}{}. No node sends it there again{}",
            at(sent.at),
            run.if_lost(sent),
            run.so_far()
        );
        self.cause(Kind::LostMessage, text, &[sent, write.end]);
        self.add_outcome(Rank::Key, &write, None);
        Some(())
    }
}
