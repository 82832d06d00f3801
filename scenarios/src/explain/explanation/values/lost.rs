//! Finds where an acknowledged value is lost: who had it and went down, who never had it, and the hop that it never took.

use checks::__private::findings::Kind;

use super::Journey;
use super::routes::Route;
use crate::explain::explanation::failure::TrialResult;
use crate::explain::explanation::index::{Event, Line, Parties, Party, ends, grouped, peers, whos};
use crate::explain::explanation::phrases::{at, kinds, names, setting, they, times};
use crate::explain::explanation::story::{Rank, Story};

/// Maximum number of fields in the description of a node's state.
const FIELDS_MAX: usize = 4;

impl<'a> Story<'a> {
    pub(super) fn add_loss(&mut self, journey: &Journey<'a>) {
        let (run, routes, is_ok) = (self.run, Route::all(self.run), journey.trail.entry.is_ok());
        if let Some(reply) = journey.trail.reply.filter(|_| is_ok) {
            self.add_empty_acknowledgement(journey, reply);
            self.add_early_acknowledgement(journey, reply, &routes);
        } else {
            let marks =
                Vec::from_iter(journey.arrivals.iter().filter_map(|arrival| run.marks(arrival).pop()));
            grouped(&marks, &|mark| mark.name)
                .iter()
                .take(2)
                .for_each(|same| _ = self.add_report(Rank::Cause, same[0]));
        }
        let found = [
            self.add_skip(journey),
            self.add_successor(journey),
            self.add_holder_down(journey),
            self.add_last_loss(journey),
        ];
        if found == [None; 4] && is_ok {
            self.add_last_holder(journey);
        }
        self.add_missing_hop(journey, &routes);
    }

    /// Adds a consumer that confirms the position of a record that it has never received.
    fn add_skip(&mut self, Journey { name, confirmations, arrivals, trail, .. }: &Journey<'a>) -> Option<()> {
        let sent = confirmations
            .first()
            .filter(|sent| arrivals.iter().all(|arrival| arrival.who.group != sent.who.group))?;
        let text = format!(
            "{} skips {name}: it confirms a later position with {sent}, although no node of its group has received it",
            sent.who
        );
        self.cause(Kind::LostValue, text, &[sent]).dated();
        let marks = Vec::from_iter(
            self.run
                .between(trail.lines[0], sent)
                .iter()
                .rev()
                .filter(|line| line.who == sent.who && self.is_rare(line)),
        );
        grouped(&marks, &|mark| mark.name)
            .iter()
            .take(2)
            .for_each(|same| _ = self.add_report(Rank::Cause, same[0]));
        Some(())
    }

    /// Adds that a node acknowledges a retry without any work, and how the earlier attempt ended.
    fn add_empty_acknowledgement(
        &mut self,
        Journey { trail, .. }: &Journey<'a>,
        reply: &'a Line,
    ) -> Option<()> {
        let (run, node) = (self.run, &reply.who);
        let request =
            run.cause(reply).filter(|step| step.is_request() && !run.effects(step).any(Line::is_send))?;
        let earlier = *trail.select(|line| line.is_reply() && line.who == *node && line < reply).last()?;
        let text = format!(
            "{node} receives a retry of {},{} acknowledges it at once, and sends it to no node",
            trail.call,
            self.reporting(request)
        );
        self.cause(Kind::Retry, text, &[request, reply]).dated();
        let draft = self
            .cause(Kind::Retry, format!("{node} answers the earlier attempt with {earlier}"), &[earlier])
            .dated();
        for same in
            grouped(&trail.select(|line| line.is_mark() && line < earlier), &|mark| mark.name).iter().take(2)
        {
            draft.and(format!(", after {} {}", they(&whos(same), "report"), same[0]), same);
        }
        Some(())
    }

    /// Returns ` reports "…",` for a handler with marks.
    pub(super) fn reporting(&self, handler: &Line) -> String {
        let marks = self.run.marks(handler);
        if marks.is_empty() { String::new() } else { format!(" reports {},", self.run.glossed(&marks)) }
    }

    /// Adds that a value is acknowledged before it has reached a second node of a group that replicates values.
    fn add_early_acknowledgement(
        &mut self,
        journey: &Journey<'a>,
        reply: &'a Line,
        routes: &[Route<'a>],
    ) -> Option<()> {
        let (run, early) =
            (self.run, Vec::from_iter(journey.arrivals.iter().copied().filter(|arrival| *arrival < reply)));
        let replicates =
            |node: &Party| routes.iter().any(|route| (route.hop.0, route.hop.1) == (node.group, node.group));
        let only = early.iter().rfind(|arrival| {
            replicates(&arrival.who) && run.siblings(&arrival.who).is_disjoint(&whos(&early))
        })?;
        let (name, siblings) = (&journey.name, run.siblings(&only.who));
        let how = if run.cause(reply) == Some(only) { ", in the step that receives it" } else { "" };
        let mut text = format!(
            "{name} is acknowledged at {}{how}, when in its group only {} has received it",
            at(reply.at),
            only.who
        );
        text += &format!(": it has not reached {}", names(&siblings));
        let down = Parties::from_iter(siblings.into_iter().filter(|other| run.is_down(other, reply.at)));
        text.extend((!down.is_empty()).then(|| format!(". {} down", they(&down, "are"))));
        self.cause(Kind::LostValue, text, &[reply, only]);
        Some(())
    }

    /// Adds the first node that takes over from the value's leader and lacks the value.
    fn add_successor(&mut self, Journey { name, arrivals, .. }: &Journey<'a>) -> Option<()> {
        let run = self.run;
        let first = *arrivals.iter().find(|arrival| run.status_line(arrival).is_some_and(Line::leads))?;
        let is_sibling = |line: &Line| line.who != first.who && line.who.group == first.who.group;
        let elections =
            Vec::from_iter(run.after(first).iter().filter(|line| line.leads() && is_sibling(line)));
        let (election, text, cited) =
            grouped(&elections, &|line| line.who.id).iter().take(2).find_map(|own| {
                let Some(received) =
                    arrivals.iter().rfind(|arrival| **arrival < own[0] && arrival.who == own[0].who)
                else {
                    return Some((own[0], format!(", although it has not received {name}"), Vec::new()));
                };
                let mark = run
                    .between(received, run.cause(own[0])?)
                    .iter()
                    .rfind(|line| line.who == received.who && self.is_rare(line))?;
                let report = format!(
                    "reports {mark} at {}{}{}",
                    at(mark.at),
                    run.trigger(mark),
                    self.state_after(mark)
                );
                Some((
                    own[0],
                    format!(". It last received {name} at {}, but {report}", at(received.at)),
                    vec![*received, mark],
                ))
            })?;
        let is_telling =
            |mark: &&Line| !run.terminology.is_election_mark(mark.name) || mark.who != election.who;
        let mut reports = run
            .chain(election)
            .into_iter()
            .map(|link| Vec::from_iter(run.marks(link).into_iter().filter(is_telling)));
        let marks = reports.find(|marks| !marks.is_empty()).unwrap_or_default();
        let how = marks
            .first()
            .map(|mark| format!(" ({} reports {})", mark.who, kinds(&marks)))
            .unwrap_or_default();
        let text = format!("{} becomes {} at {}{how}{text}", election.who, election.name, at(election.at));
        self.cause(Kind::LostValue, text, &[election]).citing(&marks).citing(&cited);
        let discarded = run.after(election).iter().find(|line| line.who == first.who && self.is_rare(line));
        discarded.into_iter().for_each(|mark| _ = self.add_report(Rank::Event, mark));
        Some(())
    }

    /// Describes a node's state after a mark, if it is short.
    fn state_after(&self, mark: &'a Line) -> String {
        let probed = self.run.probe(self.subject, mark.at, &[&mark.who]);
        let fields = Vec::from_iter(probed.iter().flat_map(|(_, state, _)| state.as_slice()).map(setting));
        if (1..=FIELDS_MAX).contains(&fields.len()) {
            format!(" (which leaves {})", fields.join("; "))
        } else {
            String::new()
        }
    }

    /// Adds the node that goes down with the value in the most telling way, and does not receive it again.
    fn add_holder_down(&mut self, journey: &Journey<'a>) -> Option<()> {
        let (run, name) = (self.run, &journey.name);
        // A node that only redirects the client never holds the value.
        let holds = |last: &&Line| {
            last.is_arrival()
                || journey.trail.request == Some(last)
                || journey.sends.iter().any(|sent| sent.who == last.who)
        };
        let latest = grouped(&journey.arrivals, &|arrival| arrival.who.id)
            .into_iter()
            .map(|own| ends(&own).1)
            .filter(holds);
        let harmed = Vec::from_iter(latest.filter_map(|arrival| Some((arrival, run.next_down(arrival)?))));
        let harms = harmed.iter().map(|(arrival, down)| (self.harm(journey, arrival, down), *arrival, *down));
        let ((rank, harm, cited), arrival, down) =
            harms.min_by_key(|((rank, ..), _, down)| (*rank, down.id))?;
        let is_repeat = journey.arrivals.iter().any(|other| other.who == down.who && *other < arrival);
        let again = if is_repeat { " for the last time" } else { "" };
        let mut text = format!(
            "{} receives {name} from {} at {}{again}. {}{harm}",
            down.who,
            arrival.peer,
            at(arrival.at),
            self.goes_down(down)
        );
        let others = Vec::from_iter(
            harmed
                .iter()
                .map(|(_, other)| *other)
                .filter(|other| *other != down && (rank > 3 || other.at == down.at)),
        );
        text.extend((!others.is_empty()).then(|| {
            format!(". Of its other holders, {}", names(others.iter().map(|down| self.goes_down(down))))
        }));
        text += &match journey.sends.iter().any(|sent| *sent > down) {
            true => format!(". {} does not receive it again{}", down.who, run.so_far()),
            false => format!(". No node sends it again{}", run.so_far()),
        };
        let tested = self.blame(down);
        let rank = if tested.result == TrialResult::Remains { Rank::Detail } else { Rank::Cause };
        self.add(rank, Kind::LostValue, text, &[down, arrival])
            .citing(&cited)
            .citing(&others)
            .proven(&tested);
        (rank == Rank::Cause).then_some(())
    }

    /// Describes the state of a value at the end of a process. The lower the rank, the more telling it is.
    fn harm(&self, journey: &Journey<'a>, arrival: &'a Line, down: &'a Line) -> (u8, String, Vec<&'a Line>) {
        let run = self.run;
        let sent = Vec::from_iter(
            journey
                .sends
                .iter()
                .copied()
                .filter(|sent| (arrival..down).contains(sent) && sent.who == down.who),
        );
        let is_pending = |arm: &&Line| matches!(arm.event, Event::Arm { after, is_named: true } if run.fate(arm).is_none() && arm.at + after > down.at);
        let is_synced = |line: &Line| {
            matches!(line.event, Event::Synced(_)) && line.who == down.who && run.cause(line) > Some(arrival)
        };
        let is_handled = journey.done.iter().any(|done| done.who == down.who);
        if let Some(confirmed) = sent.iter().find(|sent| !is_handled && journey.confirmations.contains(sent))
        {
            (
                0,
                format!(
                    ", before it has handled it, but after it has confirmed it with {confirmed} at {}",
                    at(confirmed.at)
                ),
                vec![confirmed],
            )
        } else if let Some(arm) =
            run.effects(arrival).find(is_pending).filter(|_| sent.is_empty() && self.starts_work(arrival))
        {
            (1, format!(", before its timer {arm} fires and before it has passed the value on"), vec![arm])
        } else if !sent.is_empty() && sent.iter().all(|sent| run.loss(sent).is_some()) {
            (
                2,
                format!(
                    ". It has tried to pass the value on {}, and each message is lost",
                    times(sent.len())
                ),
                sent,
            )
        } else if self.loses_unsynced(down) && !run.between(arrival, down).iter().any(is_synced) {
            (3, ", before any sync has covered the value".into(), Vec::new())
        } else {
            let is_passed = journey.sends.iter().any(|sent| sent.who == down.who);
            (
                4 + u8::from(is_passed),
                if is_passed { "" } else { ", before it has passed the value on" }.into(),
                Vec::new(),
            )
        }
    }

    /// Returns whether messages like the one at `arrival` lead, after a timer, to a message that carries a value.
    fn starts_work(&self, arrival: &Line) -> bool {
        let run = self.run;
        let origin = |sent: &Line| run.cause(run.cause(run.cause(sent).filter(|step| step.is_timer())?)?);
        let loaded = run.lines.iter().filter(|line| line.is_send() && run.carries_a_value(line));
        loaded.filter_map(origin).any(|message| message.hop() == arrival.hop())
    }

    /// Adds that the value's last message is lost, if it is a call or its receiver never gets the value.
    fn add_last_loss(&mut self, Journey { name, sends, arrivals, .. }: &Journey<'a>) -> Option<()> {
        let run = self.run;
        let last = *sends.last().filter(|last| {
            (last.is_call() || arrivals.iter().all(|arrival| arrival.who != last.peer))
                && !self.cites(&[last])
        })?;
        let tested = self.blame(run.loss(last)?);
        let text = format!(
            "{} sends {name} to {} in {last}{}. No node sends it again{}",
            last.who,
            last.peer,
            run.if_lost(last),
            run.so_far()
        );
        self.cause(Kind::LostMessage, text, &[last]).dated().proven(&tested);
        Some(())
    }

    /// Adds the last node that receives the value, with the marks that it reports on receipt.
    fn add_last_holder(&mut self, Journey { name, arrivals, sends, .. }: &Journey<'a>) -> Option<()> {
        let run = self.run;
        let last = *arrivals.last().filter(|last| {
            last.is_arrival() && sends.iter().all(|sent| sent < last || sent.who != last.who)
        })?;
        let answer = run.answer(run.cause(last)?);
        let acts =
            self.reporting(last) + &answer.map(|answer| format!(" answers {answer},")).unwrap_or_default();
        let and = if acts.is_empty() { "" } else { " and" };
        let text = format!(
            "{} is the last node to receive {name}: it{acts}{and} passes it to no node{}",
            last.who,
            run.so_far()
        );
        self.cause(Kind::LostValue, text, &[last]).citing(answer.as_slice()).dated();
        self.add_actions_in(Rank::Cause, run.after(last), &|action| action.who == last.who);
        // The node that gives up on the value may be a few answers further.
        let onward = |handler: &&'a Line| run.arrival(run.effects(handler).find(|line| line.is_send())?);
        let mark = std::iter::successors(Some(last), onward)
            .skip(1)
            .take(3)
            .find_map(|handler| run.marks(handler).pop())?;
        self.add_report(Rank::Cause, mark);
        Some(())
    }

    /// Adds the first hop that most values take and this one does not.
    fn add_missing_hop(
        &mut self,
        Journey { name, sends, arrivals, .. }: &Journey<'a>,
        routes: &[Route<'a>],
    ) -> Option<()> {
        let (run, all) = (self.run, || routes.iter().filter(|route| !route.has_ranges));
        let route = all().find(|Route { hop: (from, to, _), sends: own, .. }| {
            let flow = all()
                .filter(|other| other.hop.0 == *from || other.hop.1 == *from)
                .map(|other| other.sends.len());
            let is_taken = sends
                .iter()
                .any(|sent| (sent.who.group, sent.peer.group) == (*from, *to) && run.arrival(sent).is_some());
            from != to
                && own.len() * 3 >= flow.fold(9, usize::max)
                && !is_taken
                && arrivals.iter().any(|arrival| arrival.who.group == *from)
        })?;
        let others =
            Vec::from_iter(route.sends.iter().map(|same| same[0]).filter(|first| !sends.contains(first)));
        let mut text = format!(
            "{name} never gets from {} to {}{}",
            names(whos(&others)),
            names(peers(&others)),
            run.so_far()
        );
        text += &format!(". Messages like {} carry other values that way", others.first()?);
        self.add(self.below(2), Kind::LostValue, text, &[arrivals.last()?]).citing(&others);
        Some(())
    }
}
