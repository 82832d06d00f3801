//! Shows how a node serves an operation, message by message. A program has no other state that Squall could show.

use std::collections::{BTreeMap, BTreeSet};

use checks::__private::findings::Kind;
use sim_core::__private::FxIndexMap;
use sim_core::{Call, Entry, SimDuration, Time};

use super::index::{Event, Line, Parties, ends, grouped};
use super::phrases::{at, counted};
use super::story::{Draft, Rank, Story};
use super::trail::Trail;
use super::trials::Tested;

/// Maximum number of messages in the finding on one operation, and of the other updates that a story examines.
const TURNS_MAX: usize = 6;
const UPDATES_MAX: usize = 2_000;

impl<'a> Story<'a> {
    /// Adds how the subject's operations are served, if the model declares its calls.
    pub fn add_exchanges(&mut self) -> Option<()> {
        let (run, last, is_followed) = (self.run, self.witnesses.last()?, self.has(&[Kind::LostValue]));
        run.scenario.model.get().capabilities().exchanges?;
        let has_remarks = self.add_remarks(self.witnesses);
        for trail in self.witnesses.iter().filter(|trail| !is_followed || !trail.answers().is_empty()) {
            let loss = trail.select(Line::is_lost).first().map(|loss| self.blame(loss));
            let draft = self.add_exchange(
                if loss.is_some() || self.ignores_error(trail) { Rank::Cause } else { Rank::Key },
                trail,
            );
            _ = draft.zip(loss).map(|(draft, tested)| draft.proven(&tested));
        }
        self.add_logs(last);
        if !has_remarks && (!is_followed || !last.answers().is_empty()) {
            self.add_updates();
        }
        let request = last.request.filter(|_| !is_followed && last.answers().is_empty())?;
        if last.entry.operation.key.is_none() {
            self.add_inputs(&request.who, run.before(request));
            return None;
        }
        // The last time that this node asked another about the key.
        let entries = &self.record.history.entries;
        let is_alike = |index: &usize| {
            (entries[*index].operation.key, entries[*index].answered_by)
                == (last.entry.operation.key, last.entry.answered_by)
        };
        let mut earlier =
            (0..last.operation).rev().filter(is_alike).filter_map(|index| Trail::of(run, index));
        self.add_exchange(Rank::Key, &earlier.find(|trail| !trail.answers().is_empty())?);
        Some(())
    }

    /// Returns whether an update succeeds although its last call has failed.
    fn ignores_error(&self, trail: &Trail<'a>) -> bool {
        let last = trail.select(Line::is_call).pop().and_then(|call| self.run.answer(call));
        let is_update =
            !trail.is_read() && !matches!(trail.entry.operation.call, Call::Cas { .. } | Call::Invoke { .. });
        is_update
            && trail.entry.is_ok()
            && last.is_some_and(|answer| matches!(answer.event, Event::Send { is_error: true, .. }))
    }

    /// Returns the messages that an operation's server sends for it.
    fn turns(&self, trail: &Trail<'a>) -> Vec<&'a Line> {
        let (run, Some(request)) = (self.run, trail.request) else { return Vec::new() };
        let is_turn = |line: &&Line| line.is_send() && line.who == request.who && *line > request;
        // A retry on a timer has no link to the request, but it has the kind of an earlier message.
        let is_retry = |line: &&Line| {
            run.chain(line).last().is_some_and(|root| root.is_timer())
                && trail.effects.iter().any(|own| own.hop() == line.hop())
        };
        let retries = run.between(request, trail.end).iter().filter(is_turn).filter(is_retry);
        let all = trail.lines.iter().chain(&trail.effects).copied().filter(is_turn).chain(retries);
        let mut turns = Vec::from_iter(BTreeMap::from_iter(all.map(|line| (line.id, line))).into_values());
        turns.dedup_by(|copy, first| {
            copy.at == first.at && copy.text == first.text && run.loss(copy).is_none()
        });
        turns
    }

    /// Adds the messages that a server sends after a request, their replies, and its own reply.
    pub fn add_exchange(&mut self, rank: Rank, trail: &Trail<'a>) -> Option<&mut Draft> {
        let (run, request, mut turns) = (self.run, trail.request?, self.turns(trail));
        // Of a long exchange, the first and the last message of each kind and reply say most.
        let alike = grouped(&turns, &|sent| (sent.name, run.answer(sent).map(|answer| answer.name)));
        let omitted = turns.len().saturating_sub(TURNS_MAX);
        turns.sort_by_key(|sent| !alike.iter().any(|same| same[0] == *sent || ends(same).1 == *sent));
        turns.truncate(TURNS_MAX);
        turns.extend(trail.select(|line| line.who == request.who && line.is_reply()).pop());
        turns.extend(
            trail
                .select(|line| {
                    line.who == request.who
                        && line.event == Event::Log
                        && !run.before(line).last().is_some_and(Line::is_mark)
                })
                .pop(),
        );
        turns.sort_by_key(|line| line.id);
        let (mut parts, mut lines) = (Vec::new(), vec![request]);
        for line in turns.iter().copied() {
            let ((outcome, end), previous) = (run.outcome_of(line), lines[lines.len() - 1]);
            let when = if line.at.since(previous.at) > SimDuration::ms(20) {
                format!(" at {}", at(line.at))
            } else {
                String::new()
            };
            parts.push(match line.event {
                Event::Log => format!("logs {line}"),
                Event::Reply { .. } => format!("replies {line} to {}{when}{outcome}", line.peer),
                _ => format!("sends {line} to {}{when}{outcome}", line.peer),
            });
            lines.extend([line, end]);
        }
        let is_silent = run
            .between(request, trail.end)
            .iter()
            .chain(turns)
            .all(|line| !line.is_send() || line.who != request.who);
        parts.extend(is_silent.then(|| "sends no message to another node meanwhile".into()));
        parts.extend((omitted > 0).then(|| format!("{} omitted", counted(omitted, "message"))));
        let text = format!("{} gets {}, and then {}", request.who, trail.call, parts.join("; "));
        (!parts.is_empty()).then(|| self.add(rank, Kind::Exchange, text, &lines).dated())
    }

    /// Adds what other nodes report as they answer the calls of some operations. That is a cause only for an operation's
    /// last call, since a further call may repair it. Returns whether there is such a cause.
    fn add_remarks(&mut self, trails: &[Trail<'a>]) -> bool {
        let (run, mut found) = (self.run, Vec::new());
        for trail in trails.iter().rev() {
            for (position, call) in trail.select(Line::is_call).into_iter().rev().enumerate() {
                let mark = run.arrival(call).and_then(|arrival| run.marks(arrival).pop());
                found.extend(
                    mark.zip(run.answer(call))
                        .map(|both| (if position == 0 { Rank::Cause } else { Rank::Detail }, both)),
                );
            }
        }
        let Some((rank, (mark, answer))) = found.into_iter().min_by_key(|(rank, _)| *rank) else {
            return false;
        };
        self.add_report(rank, mark).and(format!(", and replies {answer}"), &[answer]);
        rank == Rank::Cause
    }

    /// Adds the other updates that may have a part in the failure: one for each course that they take, the rarest first.
    /// These are the updates around the witness, or all for a witness of reads alone, such as a wrong sum.
    fn add_updates(&mut self) {
        let (run, subject, entries) = (self.run, self.subject, &self.record.history.entries);
        let is_sum = self.witnesses.iter().all(Trail::is_read);
        let since = if is_sum { Time::ZERO } else { self.witnesses[0].entry.invoked };
        let is_other = |(index, entry): &(usize, &Entry)| {
            let is_update = !entry.operation.call.is_read_only() && entry.operation.call != Call::Add(0);
            let is_related = subject.keys.contains(&None)
                || entry.operation.key.is_none()
                || subject.keys.contains(&entry.operation.key);
            is_update
                && is_related
                && entry.invoked < subject.until
                && entry.completed > since
                && !subject.operations.contains(index)
        };
        let others = entries.iter().enumerate().filter(is_other).take(UPDATES_MAX);
        let updates = Vec::from_iter(others.filter_map(|(index, _)| Trail::of(run, index)));
        let usual = self.usual_latency().0;
        let mut courses: FxIndexMap<_, Vec<&Trail<'a>>> = FxIndexMap::default();
        for trail in &updates {
            let mut answers = Vec::from_iter(
                self.turns(trail).iter().map(|sent| Some(run.arrival(run.answer(sent)?)?.name)),
            );
            let is_slow = trail.end.at.since(trail.entry.invoked).0 / 10 > usual;
            let (last, mark) = (answers.pop(), trail.select(Line::is_mark).pop().map(|mark| mark.name));
            let is_lost = trail.effects.iter().any(|line| line.is_lost());
            let is_negative = matches!(trail.entry.operation.call, Call::Add(..0));
            courses
                .entry((
                    is_lost,
                    is_slow,
                    is_negative,
                    trail.entry.is_ok(),
                    last,
                    mark,
                    BTreeSet::from_iter(answers),
                ))
                .or_default()
                .push(trail);
        }
        courses.sort_by_key(|(is_lost, is_slow, ..), same| (!is_lost, !is_slow, same.len()));
        for same in courses.values().take(if is_sum { 5 } else { 3 }) {
            let gossip =
                same.iter().rev().filter(|_| is_sum).filter_map(|trail| Some((*trail, self.gossip(trail)?)));
            let gossip =
                gossip.max_by_key(|(_, sends)| sends[1..].iter().any(|later| later.text == sends[0].text));
            let example = gossip.as_ref().map_or(same[0], |(trail, _)| trail);
            let tested = example
                .effects
                .iter()
                .find(|line| line.is_lost())
                .map_or(Tested::NOT, |loss| self.blame(loss));
            self.add_exchange(
                if tested.cures() || self.ignores_error(example) { Rank::Cause } else { Rank::Key },
                example,
            )
            .map(|draft| draft.proven(&tested));
            gossip.into_iter().for_each(|(_, sends)| self.add_gossip(&sends));
        }
        self.add_remarks(&updates);
        _ = is_sum.then(|| self.add_repeated_call());
    }

    /// Adds a call that a witness's server handles, and that comes again after its reply is lost.
    fn add_repeated_call(&mut self) -> Option<()> {
        let (run, servers) = (self.run, Parties::from_iter(self.witnesses.iter().filter_map(Trail::server)));
        let (first, answer, again) =
            self.past().iter().filter(|line| line.is_call() && servers.contains(&*line.peer)).find_map(
                |call| {
                    let (first, answer) =
                        (run.arrival(call)?, run.answer(call).filter(|answer| run.loss(answer).is_some())?);
                    let is_same = |line: &&Line| {
                        line.is_arrival() && line.link() == first.link() && line.text == first.text
                    };
                    let is_retry = |line: &&Line| run.chain(line).last().is_some_and(|root| root.is_timer());
                    Some((first, answer, run.after(answer).iter().filter(is_same).find(is_retry)?))
                },
            )?;
        let tested = self
            .faults_behind(run.loss(answer)?)
            .first()
            .map_or(Tested::NOT, |fault| self.without_any(*fault));
        let mut text = format!("{} receives {first} from {} at {}", first.who, first.peer, at(first.at));
        text += &format!(", and sends {answer} to {}{}", answer.peer, run.if_lost(answer));
        text += &format!(". {} receives {again} from {} at {} again", again.who, again.peer, at(again.at));
        self.add(
            if tested.refutes() { Rank::Key } else { Rank::Cause },
            Kind::Retry,
            text,
            &[first, answer, again],
        )
        .proven(&tested);
        Some(())
    }

    /// For an update that causes no message: returns its server's last message with values before it, and the next two
    /// to the same node.
    fn gossip(&self, trail: &Trail<'a>) -> Option<Vec<&'a Line>> {
        let (run, reply) =
            (self.run, trail.reply.filter(|_| !trail.effects.iter().any(|line| line.is_send()))?);
        let last = run
            .before(reply)
            .iter()
            .rfind(|line| line.who == reply.who && line.is_send() && run.carries_a_value(line))?;
        let next = run
            .after(reply)
            .iter()
            .filter(|line| line.is_send() && line.link() == last.link() && line.name == last.name);
        Some(Vec::from_iter([last].into_iter().chain(next.take(2)))).filter(|sends| sends.len() > 1)
    }

    /// Adds the successive messages on a link, and the last that their sender receives before each.
    fn add_gossip(&mut self, sends: &[&'a Line]) {
        let (run, first) = (self.run, sends[0]);
        let draft = self.add(
            Rank::Key,
            Kind::Message,
            format!("{} sends {first} to {}", first.who, first.peer),
            sends,
        );
        for pair in sends.windows(2) {
            let input = run
                .between(pair[0], pair[1])
                .iter()
                .rfind(|line| line.is_arrival() && (&line.who, line.name) == (&first.who, first.name));
            _ = input.map(|line| {
                draft.and(format!("; receives {line} from {} at {}", line.peer, at(line.at)), &[line])
            });
            draft.and(format!("; sends {} to {} at {}", pair[1], first.peer, at(pair[1].at)), &[]);
        }
    }
}
