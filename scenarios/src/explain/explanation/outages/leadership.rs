//! Finds why no working leader is elected, or why leaders do not stay. It knows roles only by their classes.

use std::collections::{BTreeMap, BTreeSet};

use checks::__private::findings::Kind;
use sim_core::__private::Roles;

use crate::explain::explanation::index::{Event, Line, Parties, Party, ends, grouped, largest, peers, whos};
use crate::explain::explanation::phrases::{at, counted, during, kinds, names, they, times};
use crate::explain::explanation::story::{Rank, Story};
use crate::explain::explanation::trail::Trail;

/// Maximum number of distinct answers to candidates that a finding quotes.
const ANSWERS_MAX: usize = 3;

impl<'a> Story<'a> {
    /// Adds why the failed operations among `lines` find no working leader. Returns whether that is so.
    pub(super) fn add_leadership(&mut self, lines: &'a [Line], example: &Trail<'a>) -> bool {
        let Some(middle) = lines.get(lines.len() / 2) else { return false };
        // A leader or an election that no failed operation has met is no cause.
        let met = Vec::from_iter(
            self.witnesses
                .iter()
                .flat_map(|trail| trail.select(|line| line.is_request() || line.is_arrival())),
        );
        let minority = self.add_minority(example);
        let cut_off = whos(&met).into_iter().find_map(|node| self.add_cut_off_leader(node, lines));
        let is_met = minority.is_none()
            || lines.iter().any(|line| {
                line.campaigns() && met.iter().any(|own| own.is_request() && own.who == line.who)
            });
        let elections = is_met.then(|| self.add_failed_elections(lines)).flatten();
        minority.or(cut_off).or(elections).map(|()| self.add_disagreement(middle)).is_some()
    }

    /// Returns the nodes of a leader's group to which it sends anything. The others are no members.
    fn followers(&self, leader: &Party) -> Parties<'a> {
        let sends = self.run.lines.iter().filter(|line| line.who.id == leader.id && line.is_send());
        sends.map(|sent| &*sent.peer).filter(|peer| peer.group == leader.group).collect()
    }

    /// Adds that a write, which an elected leader has accepted, reaches no majority before the operation ends.
    fn add_minority(&mut self, trail: &Trail<'a>) -> Option<()> {
        let (run, request) = (self.run, trail.request.filter(|_| !trail.is_read())?);
        let status = run.status_line(request).filter(|status| status.leads())?;
        run.terminology.role_names().find(|role| run.terminology.class_of(role).is_in_election())?;
        let (others, mut reached, mut lost) = (self.followers(&request.who), vec![request], Vec::new());
        for line in run
            .between(request, trail.end)
            .iter()
            .filter(|line| others.contains(&*line.who) && run.cause(line) > Some(request))
        {
            reached.extend(
                (line.is_request() && line.operation == request.operation
                    || line.is_arrival() && line.peer == request.who)
                    .then_some(line),
            );
            lost.extend((line.is_lost() && line.peer == request.who).then_some(line));
        }
        let (holders, nodes, loss) = (whos(&reached), others.len() + 1, *lost.first()?);
        // Squall does not know which nodes vote. A leader that acknowledges the write without the others had its quorum.
        let is_new =
            |line: &Line| line.is_arrival() && line.peer == request.who && !holders.contains(&*line.who);
        let has_quorum = trail.reply.is_some_and(|reply| !run.between(request, reply).iter().any(is_new));
        let tested = (holders.len() * 2 <= nodes && !has_quorum).then(|| self.blame(loss))?;
        let sent_to = peers(&trail.onward(run));
        let most = if holders.iter().all(|node| sent_to.contains(node) || node.id == request.who.id) {
            ""
        } else {
            "at most "
        };
        let mut text = format!("{} accepts {} at {}", run.titled(request), trail.call, at(request.at));
        text += &format!(
            ". When the operation ends, it has {most}{} of {nodes} copies ({}), which is no majority",
            holders.len(),
            names(&holders)
        );
        text += &format!(": no message since has reached {}", names(others.difference(&holders)));
        self.cause(Kind::NoMajority, text, &[request, trail.end, status, loss])
            .citing(&reached)
            .proven(&tested);
        Some(())
    }

    /// Adds that a node leads throughout `lines`, although it hears from no majority and loses messages.
    fn add_cut_off_leader(&mut self, node: &Party, lines: &'a [Line]) -> Option<()> {
        let (run, first, last) = (self.run, lines.first()?, lines.last()?);
        let status = run
            .before(last)
            .iter()
            .rfind(|line| *line.who == *node && (line.status().is_some() || line.is_down()))?;
        let others = self.followers(node);
        let heard = &self.heard_by(node, lines) & &others;
        let commits = |line: &Line| {
            let entry = line.operation.map(|index| &self.record.history.entries[index as usize]);
            let is_new_write =
                entry.is_some_and(|entry| entry.invoked > first.at && !entry.operation.call.is_read_only());
            is_new_write && *line.who == *node && matches!(line.event, Event::Reply { is_done: true, .. })
        };
        let loses = lines.iter().any(|line| line.is_lost() && (*line.who == *node || *line.peer == *node));
        if !status.leads()
            || status > first
            || 2 * (heard.len() + 1) > others.len() + 1
            || !loses
            || lines.iter().any(commits)
        {
            return None;
        }
        let whom = if heard.is_empty() { "none".into() } else { format!("only {}", names(&heard)) };
        let mut text = format!(
            "{node} stays {} from {} to {} and does not step down",
            status.name,
            at(first.at),
            at(last.at)
        );
        text += &format!(", although of its {} it hears from {whom}", counted(others.len(), "peer"));
        text += &format!(
            ": with itself, {} of {} nodes, which is no majority",
            heard.len() + 1,
            others.len() + 1
        );
        let is_reached = |line: &&Line| {
            line.is_arrival()
                && *line.peer == *node
                && others.contains(&*line.who)
                && run.cause(line) > Some(first)
        };
        let reaching = Vec::from_iter(lines.iter().filter(is_reached));
        let reached = whos(&reaching);
        if !reached.is_subset(&heard) {
            text += &format!(". Its {} messages keep reaching {}", kinds(&reaching), names(&reached));
            text.extend(
                (!lines.iter().any(|line| line.campaigns() && reached.contains(&*line.who)))
                    .then_some(", and none of these stands for election"),
            );
        }
        self.cause(Kind::NoMajority, text, &[first, last, status]).citing(&reaching);
        Some(())
    }

    /// If nodes stand for election among `lines` and none wins, adds the answers that they get.
    fn add_failed_elections(&mut self, lines: &'a [Line]) -> Option<()> {
        let (run, candidacies) = (self.run, Vec::from_iter(lines.iter().filter(|line| line.campaigns())));
        let last = lines.last().filter(|last| {
            candidacies.first().is_some_and(|first| !run.between(first, last).iter().any(Line::leads))
        })?;
        // A candidate may store its vote before it asks for others.
        let synced = |handler| {
            run.effects(handler).filter(|line| line.event == Event::Sync).filter_map(|sync| run.fate(sync))
        };
        let handlers = candidacies
            .iter()
            .filter_map(|line| run.cause(line))
            .flat_map(|handler| synced(handler).chain([handler]));
        let requests =
            Vec::from_iter(handlers.flat_map(|handler| run.effects(handler)).filter(|line| line.is_send()));
        let answers = Vec::from_iter(requests.iter().rev().filter_map(|request| run.answer(request)));
        let latest = Vec::from_iter(grouped(&answers, &|answer| answer.who.id).iter().map(|own| own[0]));
        let text = format!(
            "{} for election {}, and nobody has won by {}",
            they(&whos(&candidacies), "stand"),
            during(&candidacies),
            at(last.at)
        );
        let draft = self.cause(Kind::Election, text, &candidacies).citing(&[last]);
        for same in grouped(&latest, &|answer| &*answer.text).iter().take(ANSWERS_MAX) {
            draft.and(format!("; {} {}", they(&whos(same), "answer"), same[0]), same);
        }
        let lost = Vec::from_iter(requests.iter().filter_map(|request| run.loss(request)));
        if !lost.is_empty() {
            draft.and(
                format!("; {} of {} never arrive", lost.len(), counted(requests.len(), "request")),
                &lost,
            );
        }
        Some(())
    }

    /// Adds why leaders lose their role among `lines`.
    pub fn add_depositions(&mut self, lines: &'a [Line]) {
        let (run, mut leading) = (self.run, BTreeSet::new());
        let changes =
            Vec::from_iter(run.lines.iter().filter(|line| line.status().is_some() || line.is_down()));
        let ends_rule = |line: &&&Line| {
            let has_led = leading.remove(&line.who);
            leading.extend(line.leads().then(|| line.who.clone()));
            has_led && !line.leads() && line.at >= self.subject.since
        };
        let (downs, depositions): (Vec<&Line>, Vec<&Line>) =
            changes.iter().filter(ends_rule).partition(|line| line.is_down());
        if !downs.is_empty() && downs.len() * 2 >= depositions.len() {
            self.cause(
                Kind::Election,
                format!("A leader goes down {}: {}", during(&downs), names(whos(&downs))),
                &downs,
            );
        }
        if self.add_disruptors(lines, &changes, &depositions).is_none() {
            for same in largest(grouped(&depositions, &|line| run.cause(line).map(|handler| handler.name)), 1)
            {
                let text = format!(
                    "{} down {}; {} does so{}",
                    they(&whos(&depositions), "step"),
                    during(&depositions),
                    same[0].who,
                    run.trigger(same[0])
                );
                self.cause(Kind::Election, text, &same[..1]).citing(&depositions);
            }
        }
        let wins = Vec::from_iter(lines.iter().filter(|line| line.leads()));
        if let Some(last) = wins.last() {
            let text = format!("in all, {} {} {}", they(&whos(&wins), "become"), last.name, during(&wins));
            self.add(Rank::Key, Kind::Role, text, &[last]).citing(&wins);
            self.add_disagreement(wins[wins.len() / 2]);
        }
        self.add_losses(Rank::Cause, self.during_fault(lines));
        self.add_queueing(lines);
        _ = (self.below(1) == Rank::Cause).then(|| self.add_failed_elections(self.during_fault(lines)));
    }

    /// Adds the nodes whose higher epochs depose leaders, and the first time that this happens.
    fn add_disruptors(
        &mut self,
        lines: &'a [Line],
        changes: &[&'a Line],
        depositions: &[&'a Line],
    ) -> Option<()> {
        let (run, epoch) = (self.run, |line: &Line| line.status().map(|status| status.epoch));
        let firsts =
            BTreeMap::from_iter(grouped(changes, &epoch).iter().map(|same| (epoch(same[0]), same[0])));
        // The candidacy that began the epoch in which a leader steps down.
        let origin = |end: &Line| {
            firsts
                .get(&epoch(end))
                .copied()
                .filter(|first| first.who != end.who && first.campaigns() && epoch(end) > Some(0))
        };
        let mut frequent = largest(
            grouped(&Vec::from_iter(depositions.iter().filter_map(|end| origin(end))), &|line| line.who.id),
            3,
        );
        frequent.retain(|own| own.len() * 5 >= depositions.len());
        let (count, nodes) = (frequent.concat().len(), whos(&frequent.concat()));
        let examples = depositions
            .iter()
            .filter_map(|end| Some((origin(end).filter(|first| nodes.contains(&*first.who))?, *end)));
        let (first, end) = examples.min_by_key(|(_, end)| nodes.contains(&*end.who))?;
        let own = || lines.iter().filter(|line| nodes.contains(&*line.who));
        let candidacies =
            Some(Vec::from_iter(own().filter(|line| line.campaigns()))).filter(|all| !all.is_empty())?;
        let (wins, word) = (
            counted(own().filter(|line| line.leads()).count(), "win"),
            Roles::of(self.record).epoch().word(),
        );
        let mut text =
            format!("{} for election {}, with {wins}", they(&nodes, "stand"), during(&candidacies));
        text += &format!(
            ". A leader steps down into such a higher {word} {}, of {} in all",
            times(count),
            depositions.len()
        );
        self.cause(Kind::Election, text, &candidacies);
        self.add_silent_leaders(&nodes, ends(&candidacies));
        let messenger = run.cause(end).map(|handler| &handler.peer).filter(|peer| **peer != first.who);
        let adopted = run
            .between(first, end)
            .iter()
            .find(|line| Some(&line.who) == messenger && epoch(line) == epoch(end));
        for line in
            [first, end].into_iter().chain(adopted).chain(run.after(end).iter().find(|line| line.leads()))
        {
            let verb = if line == end { "steps down to" } else { "becomes" };
            self.add(
                Rank::Key,
                Kind::Role,
                format!("{} {verb} {}{}", line.who, run.role(line), run.trigger(line)),
                &[line],
            );
        }
        Some(())
    }

    /// Adds that `nodes` hardly hear from leaders between two lines, because these send little to them or it is lost.
    fn add_silent_leaders(&mut self, nodes: &Parties<'_>, (from, until): (&'a Line, &'a Line)) -> Option<()> {
        let (run, mut leads, mut sends) = (self.run, BTreeMap::new(), Vec::new());
        for line in run.before(until) {
            leads.extend((line.status().is_some() || line.is_down()).then(|| (line.who.id, line.leads())));
            sends.extend(
                (line.is_send() && line > from && leads.get(&line.who.id) == Some(&true)).then_some(line),
            );
        }
        let usual = largest(grouped(&sends, &|sent| sent.peer.id), 1).pop()?.len();
        sends.retain(|sent| nodes.contains(&*sent.peer));
        let fate = match sends.iter().filter_map(|sent| run.arrival(sent)).count() {
            _ if sends.len() * 10 < usual => format!("but up to {usual} to each other node"),
            arrived if arrived * 2 < sends.len() => format!("and {arrived} of them arrive"),
            _ => return None,
        };
        let sent = counted(sends.len(), "message");
        let text = format!(
            "From {} to {}, leaders send {sent} to {}, {fate}",
            at(from.at),
            at(until.at),
            names(nodes)
        );
        self.cause(Kind::Election, text, &[from, until]).citing(&sends);
        Some(())
    }
}
