//! Checks how often, and in which order, each subscription handles the messages that its topic acknowledged.
//!
//! A message takes effect each time that its handler applies an effect or, if the handler has none, runs to its end. A
//! dead letter is accounted for, so it is not lost.

use sim_core::records::audit::{Fact, FactKind, RecordedFact, Subject, SubscriptionTerms};
use sim_core::{SimDuration, Time};

use super::{Trail, inflected, nothing, too_short};
use crate::consistency::anomalies::LATE_EFFECT;
use crate::consistency::workloads::consumed::DeliveryGuarantee;
use crate::intern::Table;
use crate::verdict::{DetailedVerdict, pass};

/// The messages of one request in one subscription. Most requests publish one.
#[derive(Default)]
struct Message {
    request: u64,
    /// Time and key of the first publication.
    began: Option<(Time, u64)>,
    acknowledged: Option<Time>,
    first_handled: Option<Time>,
    /// Whether the request took effect more often than it published.
    is_repeated: bool,
    is_delivered: bool,
    is_dead_letter: bool,
    is_queued: bool,
}

impl Message {
    fn is_finished(&self) -> bool {
        self.first_handled.is_some() || self.is_delivered || self.is_dead_letter
    }

    /// Returns the time from the acknowledgement, or from `healed` if that is later, until a consumer handled it.
    fn wait(&self, healed: Time) -> Option<SimDuration> {
        Some(self.first_handled?.since(self.acknowledged?.max(healed)))
    }
}

impl Trail<'_> {
    /// Checks every subscription against the delivery guarantee.
    #[must_use]
    pub fn check_consumed(&self, guarantee: &DeliveryGuarantee) -> DetailedVerdict {
        let DeliveryGuarantee { after, may_repeat, may_lose } = *guarantee;
        if self.contract.subscriptions.is_empty() {
            return nothing(
                "the graph has no subscription; add one to a topic in `topics`, and a `Publish` step",
            );
        }
        let (mut acknowledged, mut judged, mut dead_letters, mut late) = (0, 0, 0, None);
        for terms in &self.contract.subscriptions {
            let messages: Vec<Message> =
                self.facts.keys().filter_map(|request| self.message(*request, terms)).collect();
            let is_due = |message: &Message| message.acknowledged.is_some_and(|at| self.is_due(at, after));
            let is_overdue = |message: &Message| !may_lose && is_due(message) && !message.is_finished();
            let report = |anomaly: &str, what: &str, is_wrong: &dyn Fn(&Message) -> bool| {
                let first = messages.iter().find(|message| is_wrong(message))?.request;
                let count = inflected(
                    messages.iter().filter(|message| is_wrong(message)).count(),
                    "message",
                    "messages",
                );
                let (name, first_name) = (label(terms), self.describe(first));
                let headline = format!("{name} {what} {count}, such as that of {first_name}");
                Some(self.fail(anomaly, headline, self.story_of_message(first, terms), &[first]))
            };
            let found = report("repeated effect", "repeated the effect of", &|message| {
                !may_repeat && message.is_repeated
            })
            .or_else(|| report("lost effect", "lost", &|message| is_overdue(message) && !message.is_queued))
            .or_else(|| self.reordered(&messages, terms));
            if let Some(found) = found {
                return found;
            }
            let was_late = |message: &Message| !may_lose && message.wait(self.healed) > Some(after);
            late = late
                .or_else(|| report(LATE_EFFECT, &format!("has, after {after}, yet to handle"), &is_overdue))
                .or_else(|| report(LATE_EFFECT, &format!("took more than {after} to handle"), &was_late));
            acknowledged += messages.iter().filter(|message| message.acknowledged.is_some()).count();
            judged += messages
                .iter()
                .filter(|message| is_due(message) || may_lose && message.is_finished())
                .count();
            dead_letters += messages.iter().filter(|message| message.is_dead_letter).count();
        }
        match late {
            Some(late) => late,
            None if acknowledged == 0
                && self
                    .record
                    .audit_trail
                    .iter()
                    .copied()
                    .any(|it| it.fact.kind == FactKind::PublishBegan) =>
            {
                nothing("no topic acknowledged any of the published messages")
            }
            None if acknowledged == 0 => {
                nothing("no request published a message; add a `Publish` step, or load that reaches it")
            }
            None if judged == 0 => too_short("message", after),
            None => {
                let (judged, dead) = (
                    inflected(judged, "delivery", "deliveries"),
                    inflected(dead_letters, "dead letter", "dead letters"),
                );
                pass(format!("the guarantee held for {judged}, with {dead}"))
            }
        }
    }

    /// Summarises a request's facts about a subscription. Returns `None` if the request did not use the topic.
    fn message(&self, request: u64, terms: &SubscriptionTerms) -> Option<Message> {
        let topic = Subject::named(&terms.topic);
        let all = |kind| self.find(request, kind, topic);
        let own =
            |request, kind| self.find(request, kind, topic).filter(|found| found.fact.detail == terms.index);
        let at = |found: &RecordedFact| found.at;
        let began = all(FactKind::PublishBegan).next().map(|found| (found.at, found.fact.detail));
        let acknowledged = all(FactKind::Published).next().map(at);
        if began.is_none() && acknowledged.is_none() {
            return None;
        }
        // Dead letters and messages from clients have no step that begins to publish them.
        let published =
            all(if began.is_some() { FactKind::PublishBegan } else { FactKind::Published }).count();
        let effects = terms.effects.iter().map(|effect| self.applications(request, effect)).max();
        let queued = own(request, FactKind::Queued).chain(own(Fact::NONE, FactKind::Queued)).next();
        let is_in_progress = self.of(request).iter().any(|found| found.fact.kind == FactKind::InProgress);
        Some(Message {
            request,
            began,
            acknowledged,
            first_handled: own(request, FactKind::Handled).next().map(at),
            is_repeated: effects.unwrap_or_else(|| own(request, FactKind::Handled).count()) > published,
            is_delivered: own(request, FactKind::Delivered).next().is_some(),
            is_dead_letter: own(request, FactKind::DeadLettered).next().is_some(),
            is_queued: queued.is_some() || is_in_progress,
        })
    }

    /// Finds a message that was handled after one with the same key whose publication began after its acknowledgement.
    fn reordered(&self, messages: &[Message], terms: &SubscriptionTerms) -> Option<DetailedVerdict> {
        let ordered = messages.iter().filter(|message| terms.is_ordered && !message.is_dead_letter);
        let mut handled: Vec<_> = ordered.filter_map(|it| Some((it.first_handled?, it.began?, it))).collect();
        handled.sort_by_key(|(at, began, _)| (*at, *began));
        let mut newest: Table<u64, (Time, u64)> = Table::default();
        for (_, (began, key), message) in handled {
            let (later_began, later) = *newest.entry(key).or_insert((began, message.request));
            if message.acknowledged.is_some_and(|at| at < later_began) {
                let (name, first, second) =
                    (label(terms), self.describe(message.request), self.describe(later));
                let headline = format!("{name} handled the message of {first} after that of {second}");
                let mut story = vec![format!("The earlier message is that of {first}.")];
                story.extend(self.story_of_message(message.request, terms));
                story.push(format!("The later message is that of {second}."));
                story.extend(self.story_of_message(later, terms));
                return Some(self.fail("reordered effects", headline, story, &[later, message.request]));
            }
            newest.insert(key, (later_began, later).max((began, message.request)));
        }
        None
    }

    fn story_of_message(&self, request: u64, terms: &SubscriptionTerms) -> Vec<String> {
        self.story(request, |fact| match fact.kind {
            FactKind::Published => fact.subject == Subject::named(&terms.topic),
            FactKind::Handled => fact.subject == Subject::named(&terms.topic) && fact.detail == terms.index,
            _ => terms.effects.iter().any(|effect| Subject::named(effect) == fact.subject),
        })
    }
}

fn label(terms: &SubscriptionTerms) -> String {
    format!("{}/{}", terms.topic, terms.name)
}
