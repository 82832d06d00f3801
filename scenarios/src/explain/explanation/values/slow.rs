//! Finds where the work for a value waits, and what the other nodes of that group do meanwhile.

use checks::__private::findings::Kind;

use super::{HOPS_MAX, Journey};
use crate::explain::explanation::index::{Line, Parties, whos};
use crate::explain::explanation::phrases::{at, counted, gap, span, they};
use crate::explain::explanation::story::{Rank, Story};

/// Maximum number of nodes whose work is compared.
const PROBED_MAX: usize = 200;

impl<'a> Story<'a> {
    pub fn add_slow_work(&mut self) {
        let Some(journey) = self.witnesses.first().and_then(|trail| self.journey(trail)) else { return };
        let (run, end) = (self.run, journey.done.first().copied().unwrap_or(self.run.last()));
        let stops =
            Vec::from_iter(journey.arrivals.iter().copied().filter(|arrival| *arrival < end).chain([end]));
        if let Some(&[from, until]) = stops.windows(2).max_by_key(|pair| pair[1].at.since(pair[0].at)) {
            // The wait is at the node that passes the value on.
            let next =
                journey.sends.iter().copied().find(|sent| run.arrival(sent) == Some(until)).unwrap_or(until);
            let arrival = stops.iter().rfind(|stop| **stop <= from && stop.who == next.who && **stop < next);
            arrival.into_iter().for_each(|arrival| self.add_queue(&journey, arrival, next));
        }
        self.add_work(
            journey.trail.end,
            &Vec::from_iter(run.nodes.iter().map(|node| &**node).take(PROBED_MAX)),
        );
        self.add_outcome(Rank::Key, journey.trail, None);
        self.add_sends(Rank::Event, &journey.sends, HOPS_MAX);
        self.add_overload(run.between(journey.trail.lines[0], end), &Parties::new());
    }

    /// Adds that a value, which a node received at `arrival`, waits until `next` passes it on.
    fn add_queue(&mut self, Journey { name, .. }: &Journey<'a>, arrival: &'a Line, next: &'a Line) {
        let (run, node) = (self.run, &arrival.who);
        let like = |model: &Line| -> (Vec<&'a Line>, Vec<&'a Line>) {
            let inside = run.between(arrival, next).iter().filter(|line| *line != arrival && *line != next);
            inside
                .filter(|line| (line.what, line.hop()) == (model.what, model.hop()))
                .partition(|line| line.who == *node)
        };
        let ((ahead, elsewhere), (piled, _)) = (like(next), like(arrival));
        let mut text = format!("{name} waits {} at {node}, from {} on", gap(arrival, next), at(arrival.at));
        let stops = [&[arrival][..], &ahead, &[next]].concat();
        let longest =
            stops.windows(2).map(|pair| pair[1].at.since(pair[0].at)).max().filter(|_| !ahead.is_empty());
        text.extend(longest.map(|longest| {
            format!(
                ". That node finishes {} first, up to {} apart",
                counted(ahead.len(), "other"),
                span(longest)
            )
        }));
        self.cause(Kind::Wait, text, &[arrival, next]).citing(&ahead);
        if !elsewhere.is_empty() {
            let mut text = format!(
                "Meanwhile, {} {}",
                they(&whos(&elsewhere), "complete"),
                counted(elsewhere.len(), "other")
            );
            text += &format!(
                ". {} does not hand {name} to them, and {node} receives {} more",
                arrival.peer,
                piled.len()
            );
            self.cause(Kind::Wait, text, &[arrival, next]).citing(&elsewhere);
        }
    }
}
