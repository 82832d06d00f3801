//! Tells why no working leader is elected, or why leaders do not stay. It knows roles only by their classes.

use std::collections::BTreeSet;
use std::ops::Range;

use sim_core::__private::{Roles, counted, whole};
use sim_core::{Peer, RoleClass};

use super::log::{Event, What, largest};
use super::story::{Part, Story, times};

/// Maximum number of distinct answers to candidates that a sentence quotes.
const ANSWERS_MAX: usize = 3;

fn stands(event: &Event) -> bool {
    matches!(event.what, What::Status(class) if class.is_in_election())
}

impl Story<'_> {
    /// Adds a leader that keeps its role throughout `range` although it cannot hear other nodes.
    pub(super) fn tell_cut_off_leader(&mut self, range: &Range<usize>) {
        let log = self.log;
        let statuses = log.select(0..range.end, &|event| matches!(event.what, What::Status(_) | What::Down));
        for latest in log.by_node(&statuses) {
            let (leader, role) = (log[latest.last].who, log[latest.last].name);
            if !log[latest.last].leads() || latest.last > range.start {
                continue;
            }
            let others = log.siblings(leader);
            let heard: BTreeSet<Peer> = self.heard_by(leader, range).intersection(&others).copied().collect();
            if others.is_empty() || 2 * (heard.len() + 1) > others.len() + 1 {
                continue;
            }
            let whom = if heard.is_empty() { "none".into() } else { format!("only {}", self.names(&heard)) };
            let mut text = format!(
                "{} stays {role} from {} to {} and does not step down, although of its {} it hears from {whom}",
                self.name(leader),
                self.at(range.start),
                self.at(range.end - 1),
                counted(others.len() as u64, "peer"),
            );
            let reaching = log.select(range.clone(), &|event| {
                event.is_heard() && event.peer == leader && others.contains(&event.who)
            });
            if let Some(reached) = log.summary(&reaching) {
                let rival =
                    log.find(range.clone(), &|event| stands(event) && reached.whos.contains(&event.who));
                text += &format!(
                    ". Its {} messages keep reaching {}{}",
                    self.quote_names(&reaching),
                    self.names(&reached.whos),
                    match (rival, reached.whos.len()) {
                        (Some(_), _) => "",
                        (None, 1) => ", which never stands for election",
                        (None, _) => ", which never stand for election",
                    },
                );
            }
            self.add(Part::Cause, range.start, text, &reaching[..reaching.len().min(1)]);
        }
    }

    /// If nodes stand for election in `range` and none wins, adds the answers that they get.
    pub(super) fn tell_failed_elections(&mut self, range: &Range<usize>) {
        let log = self.log;
        let candidacies = log.select(range.clone(), &stands);
        let Some(all) = log.summary(&candidacies) else { return };
        if log.find(all.first..range.end, &Event::leads).is_some() {
            return;
        }
        let handlers = candidacies.iter().filter_map(|candidacy| log.cause(*candidacy));
        // A candidate may store its vote before it asks for others.
        let synced =
            |handler| log.effects(handler, What::Sync).into_iter().filter_map(|sync| log.result(sync));
        let handlers = handlers.flat_map(|handler| [handler].into_iter().chain(synced(handler)));
        let requests: Vec<usize> = handlers.flat_map(|handler| log.effects(handler, What::Send)).collect();
        let arrivals: Vec<usize> = requests.iter().filter_map(|request| log.arrival(*request)).collect();
        let answers: Vec<usize> = arrivals.iter().filter_map(|arrival| log.answer(*arrival)).collect();
        let by_node = log.by_node(&answers);
        let latest: Vec<usize> = by_node.iter().map(|tally| tally.last).collect();
        let mut clauses = Vec::new();
        for alike in log.tally(&latest, &|answer| (0, 0, log.text(answer))).iter().take(ANSWERS_MAX) {
            let same = answers.iter().filter(|answer| {
                alike.whos.contains(&log[**answer].who) && log.text(**answer) == log.text(alike.first)
            });
            let count = times(same.count() as u64);
            clauses.push(format!("{} {} {count}", self.they(&alike.whos, "answer"), self.quote(alike.first)));
        }
        if requests.len() > arrivals.len() {
            let lost = (requests.len() - arrivals.len()) as u64;
            clauses.push(format!(
                "{} of {} never arrive",
                whole(lost),
                counted(requests.len() as u64, "request")
            ));
        }
        let text = format!(
            "{} for election {}, and nobody wins{}{}",
            self.they(&all.whos, "stand"),
            self.during(&all),
            if clauses.is_empty() { "" } else { ": " },
            clauses.join("; ")
        );
        let evidence: Vec<usize> =
            latest.iter().filter_map(|answer| log.result(*answer)).take(ANSWERS_MAX).collect();
        self.add(Part::Cause, all.first, text, &evidence);
    }

    /// Adds the nodes whose higher epochs depose leaders in `range`, and the first time that this happens.
    pub(super) fn tell_depositions(&mut self, range: &Range<usize>) {
        let log = self.log;
        let (mut leading, mut depositions) = (BTreeSet::new(), Vec::new());
        let mut statuses =
            log.select(0..range.end, &|event| matches!(event.what, What::Status(_) | What::Down));
        for &status in &statuses {
            let event = &log[status];
            if event.leads() {
                leading.insert(event.who);
            } else if leading.remove(&event.who) && status >= range.start {
                depositions.push(status);
            }
        }
        self.tell_fallen_leaders(&depositions, range);
        depositions.retain(|status| log[*status].what != What::Down);
        statuses.retain(|status| log[*status].what != What::Down);
        // The candidacy that began the epoch in which a leader steps down.
        let origin = |deposition: usize| {
            let first =
                statuses.iter().copied().find(|status| log[*status].number == log[deposition].number)?;
            (log[first].who != log[deposition].who && stands(&log[first])).then_some(first)
        };
        let origins: Vec<usize> = depositions.iter().filter_map(|deposition| origin(*deposition)).collect();
        let mut frequent = largest(log.by_node(&origins), 3);
        frequent.retain(|tally| tally.count as usize * 5 >= depositions.len());
        let nodes: BTreeSet<Peer> = frequent.iter().map(|tally| log[tally.first].who).collect();
        let examples = depositions.iter().filter_map(|deposition| {
            Some((origin(*deposition).filter(|origin| nodes.contains(&log[*origin].who))?, *deposition))
        });
        let Some((origin, deposition)) =
            examples.min_by_key(|(_, deposition)| nodes.contains(&log[*deposition].who))
        else {
            return self.tell_resignations(&depositions);
        };
        let candidacies = log.select(range.clone(), &|event| {
            event.what == What::Status(RoleClass::Candidate) && nodes.contains(&event.who)
        });
        let wins = log.select(range.clone(), &|event| event.leads() && nodes.contains(&event.who));
        let count: u64 = frequent.iter().map(|tally| tally.count).sum();
        let text = format!(
            "{} for election {}, with {}. The higher {} makes a leader step down {}, of {} in all",
            self.they(&nodes, "stand"),
            times(count.max(candidacies.len() as u64)),
            if wins.is_empty() { "no win".into() } else { counted(wins.len() as u64, "win") },
            Roles::of(log.record).epoch().word(),
            times(count),
            whole(depositions.len() as u64),
        );
        self.add(Part::Cause, origin, text, &[]);
        let first = frequent.iter().map(|tally| tally.first).min().unwrap_or(origin);
        self.tell_silence_of_leaders(&nodes, &(first..candidacies.last().copied().unwrap_or(origin)));
        self.tell_deposition(origin, deposition);
    }

    /// Adds why leaders give up their role, if no other node's candidacy explains it.
    fn tell_resignations(&mut self, depositions: &[usize]) {
        let log = self.log;
        let key =
            |deposition: usize| log.cause(deposition).map_or((0, 0, ""), |handler| (0, 0, log[handler].name));
        for tally in largest(log.tally(depositions, &key), 1) {
            let trigger = self.trigger(log.cause(tally.first));
            let text = format!(
                "{} down {}; {} does so first{trigger}",
                self.they(&tally.whos, "step"),
                self.during(&tally),
                self.who(tally.first)
            );
            self.add(Part::Cause, tally.first, text, log.cause(tally.first).as_slice());
        }
    }

    /// Adds how the epoch of the candidacy at `origin` reaches a leader, and who leads next.
    fn tell_deposition(&mut self, origin: usize, deposition: usize) {
        let log = self.log;
        let (epoch, number) = (Roles::of(log.record).epoch().word(), log[origin].number);
        let text = format!(
            "{} stands for election in {epoch} {number}{}",
            self.who(origin),
            self.trigger(log.cause(origin))
        );
        self.add(Part::Event, origin, text, &[]);
        let handler = log.cause(deposition);
        let messenger = handler.map(|handler| log[handler].peer).filter(|peer| *peer != log[origin].who);
        let adopts = |event: &Event| {
            matches!(event.what, What::Status(_)) && Some(event.who) == messenger && event.number == number
        };
        if let Some(adopted) = log.find(origin..deposition, &adopts) {
            let text =
                format!("{} adopts {epoch} {number}{}", self.who(adopted), self.trigger(log.cause(adopted)));
            self.add(Part::Event, adopted, text, log.cause(adopted).as_slice());
        }
        let text = format!("{} steps down{}", self.who(deposition), self.trigger(handler));
        self.add(Part::Event, deposition, text, handler.as_slice());
        if let Some(next) = log.find(log.after(deposition), &Event::leads) {
            let text =
                format!("{} becomes {} of {epoch} {}", self.who(next), log[next].name, log[next].number);
            self.add(Part::Event, next, text, &[]);
        }
    }

    /// Adds that `nodes` hardly hear from leaders in `range`, because these send little to them or it is lost.
    fn tell_silence_of_leaders(&mut self, nodes: &BTreeSet<Peer>, range: &Range<usize>) {
        let log = self.log;
        let (mut leading, mut sends) = (BTreeSet::new(), Vec::new());
        for position in 0..range.end {
            let event = &log[position];
            match event.what {
                What::Status(class) if class.leads() => _ = leading.insert(event.who),
                What::Status(_) | What::Down => _ = leading.remove(&event.who),
                What::Send if position >= range.start && leading.contains(&event.who) => sends.push(position),
                _ => {}
            }
        }
        let usual =
            log.tally(&sends, &|send| (log[send].peer.raw(), 0, "")).iter().map(|tally| tally.count).max();
        let Some(usual) = usual else { return };
        sends.retain(|send| nodes.contains(&log[*send].peer));
        let (sent, lost) =
            (sends.len() as u64, sends.iter().filter(|send| log.arrival(**send).is_none()).count() as u64);
        let fate = if sent * 10 < usual {
            format!("but up to {} to each other node", whole(usual))
        } else if lost * 2 > sent {
            format!("and {} of them arrive", if lost == sent { "none".into() } else { whole(sent - lost) })
        } else {
            return;
        };
        let (from, until, sent) = (self.at(range.start), self.at(range.end), counted(sent, "message"));
        let text = format!("from {from} to {until}, leaders send {sent} to {}, {fate}", self.names(nodes));
        self.add(Part::Cause, range.start, text, &[]);
    }

    /// Adds the views of nodes that differ on a state on which all should agree.
    pub(super) fn tell_disagreement(&mut self) {
        let log = self.log;
        let mut views: Vec<(String, BTreeSet<Peer>)> = Vec::new();
        for (node, state) in log.probed.iter().filter(|(_, state)| !state.agreements().is_empty()) {
            let view: Vec<String> =
                state.agreements().iter().map(|(name, value)| format!("{name} {value}")).collect();
            let view = view.join(", ");
            match views.iter_mut().find(|(other, _)| *other == view) {
                Some((_, nodes)) => _ = nodes.insert(*node),
                None => views.push((view, BTreeSet::from([*node]))),
            }
        }
        let position = log.between(self.subject.probe, sim_core::Time::NEVER).start;
        if views.len() > 1 && position < log.events.len() {
            let views = views
                .iter()
                .take(ANSWERS_MAX)
                .map(|(view, nodes)| format!("{view} for {}", self.names(nodes)));
            let text = format!(
                "at {}, the nodes differ: {}",
                self.at(position),
                views.collect::<Vec<_>>().join("; ")
            );
            self.add(Part::Cause, position, text, &[]);
        }
    }

    /// Adds the elections in `range`, and the leaders that go down if they are a third of those whose rule `ends`.
    fn tell_fallen_leaders(&mut self, ends: &[usize], range: &Range<usize>) {
        let log = self.log;
        let downs: Vec<usize> = ends.iter().copied().filter(|end| log[*end].what == What::Down).collect();
        if let Some(all) = log.summary(&downs).filter(|_| downs.len() * 3 >= ends.len()) {
            let text = format!("a leader goes down {}: {}", self.during(&all), self.names(&all.whos));
            self.add(Part::Cause, all.first, text, &[]);
        }
        if let Some(all) = log.summary(&log.select(range.clone(), &Event::leads)) {
            let text = format!(
                "in all, {} {} {}",
                self.they(&all.whos, "become"),
                log[all.last].name,
                self.during(&all)
            );
            self.add(Part::Event, all.last, text, &[]);
        }
    }
}
