//! Tells whether the node that takes over from a leader has a value that this leader had.

use sim_core::__private::Field;

use super::journey::Journey;
use super::log::{Event, What};
use super::story::{Part, Story};

/// Maximum number of fields in the description of a node's state.
const FIELDS_MAX: usize = 4;

impl Story<'_> {
    /// Adds the nodes that take over from the value's holder, and whether they have it. Returns the last election.
    pub(super) fn tell_successors(&mut self, journey: &Journey) -> Option<usize> {
        let log = self.log;
        let led = |arrival: &&usize| {
            let status = log.find_last(0..**arrival, &|event| {
                matches!(event.what, What::Status(_)) && event.who == log[**arrival].who
            });
            status.is_some_and(|status| log[status].leads())
        };
        let &first = journey.arrivals.iter().find(led)?;
        let (siblings, leader) = (log.siblings(log[first].who), log[first].who);
        let replaced = log.find(log.after(first), &|event| {
            event.who == leader
                && (event.what == What::Down || matches!(event.what, What::Status(_)) && !event.leads())
        })?;
        let elections = log.select(log.after(first), &|event| event.leads() && siblings.contains(&event.who));
        let winners = log.by_node(&elections);
        let mut last = None;
        for election in winners.iter().map(|winner| winner.first).take(2) {
            let node = log[election].who;
            let received = journey
                .arrivals
                .iter()
                .copied()
                .rfind(|arrival| *arrival < election && log[*arrival].who == node);
            let mut marks: Vec<usize> =
                log.chain(election).iter().rev().flat_map(|link| log.effects(*link, What::Mark)).collect();
            marks.retain(|mark| !log.terminology.is_election_mark(log[*mark].name) || log[*mark].who != node);
            let handler = marks.last().and_then(|mark| log.cause(*mark));
            marks.retain(|mark| log.cause(*mark) == handler);
            let how = marks.first().map_or_else(String::new, |mark| {
                format!(" ({} reports {})", self.who(*mark), self.quote_names(&marks))
            });
            let elected =
                format!("{} becomes {} at {}{how}", self.name(node), log[election].name, self.at(election));
            let is_telling =
                |event: &Event| event.what == What::Mark && event.who == node && self.is_rare(event.name);
            let handler = log.cause(election).unwrap_or(election);
            let (part, text) = match received
                .map(|received| (received, log.find_last(received..handler, &is_telling)))
            {
                None => (Part::Cause, format!("{elected}, although it has never received {}", journey.name)),
                Some((received, Some(mark))) => (
                    Part::Cause,
                    format!(
                        "{elected}. It received {} at {}, but reports {} at {}{}{}, and does not receive it again",
                        journey.name,
                        self.at(received),
                        self.quote(mark),
                        self.at(mark),
                        self.trigger(log.cause(mark)),
                        self.state_after(mark)
                    ),
                ),
                Some(_) if how.is_empty() => continue,
                Some(_) => (Part::Detail, format!("{} becomes {}{how}", self.name(node), log[election].name)),
            };
            self.add(part, election, text, &[]);
            if part == Part::Cause {
                last = Some(election);
                break;
            }
        }
        let discarded = log.find(log.after(last?.max(replaced)), &|event| {
            event.what == What::Mark && event.who == leader && self.is_rare(event.name)
        });
        discarded.into_iter().for_each(|mark| self.tell_marks_of(Part::Detail, mark));
        last
    }

    /// Describes a node's state after a rare mark, if it is short.
    fn state_after(&self, mark: usize) -> String {
        let state = self.log.cause(mark).and_then(|handler| self.log.after_marks.get(&handler));
        let fields = state.map_or(&[][..], |state| state.as_slice());
        if fields.is_empty() || fields.len() > FIELDS_MAX {
            return String::new();
        }
        let field = |field: &Field| {
            format!("{}: {}", format!("{} {}", field.name, field.item).trim_end(), field.value)
        };
        format!(" (which leaves {})", fields.iter().map(field).collect::<Vec<_>>().join("; "))
    }
}
