//! Finds why a value takes effect twice, or after a later one.

use checks::__private::findings::Kind;

use super::Journey;
use super::routes::Route;
use crate::explain::explanation::index::{Event, Line, grouped};
use crate::explain::explanation::phrases::{at, gap, names};
use crate::explain::explanation::story::{Rank, Story};
use crate::explain::explanation::trials::Tested;

impl<'a> Story<'a> {
    /// Adds the first link on which a later value overtakes an earlier one, or else the different ways that they take.
    pub(super) fn add_overtaking(&mut self, earlier: &Journey<'a>, later: &Journey<'a>) {
        let (run, old, new) = (self.run, &earlier.name, &later.name);
        for &second in later.sends.iter().filter(|sent| !later.confirmations.contains(sent)) {
            let same_link =
                || earlier.sends.iter().filter(|sent| sent.hop() == second.hop() && sent.who == second.who);
            let late = same_link().find_map(|sent| Some((*sent, run.arrival(sent)?)));
            let (Some(&first), Some((again, late)), Some(early)) =
                (same_link().next(), late, run.arrival(second))
            else {
                continue;
            };
            if first < second && early < late && early.who == late.who {
                let mut text = format!(
                    "{} sends {old} to {} at {}{}",
                    first.who,
                    first.peer,
                    at(first.at),
                    run.if_lost(first)
                );
                text += &format!(
                    ". Before {old} has arrived, it sends {new} at {}, which arrives first",
                    at(second.at)
                );
                let tested = run.loss(first).map_or(Tested::NOT, |loss| self.blame(loss));
                self.cause(Kind::LateMessage, text, &[first, second]).proven(&tested);
                let how = (again != first).then(|| {
                    format!("{} sends {old} again at {}{}, so ", again.who, at(again.at), run.trigger(again))
                });
                let text = format!(
                    "{}{old} reaches {} {} after {new}",
                    how.unwrap_or_default(),
                    late.who,
                    gap(early, late)
                );
                self.cause(Kind::LateMessage, text, &[again, late, early]);
                return;
            }
        }
        for Journey { name, trail, done, arrivals, .. } in [earlier, later] {
            let brings =
                |arrival: &&&Line| done.first().is_none_or(|done| *arrival < done && arrival.who == done.who);
            let Some(&arrival) = arrivals.iter().rfind(brings) else { continue };
            let mut text = format!(
                "{name}, which the client sent at {}, reaches {}",
                at(trail.entry.invoked),
                arrival.who
            );
            text += &format!(" at {} in {arrival} from {}", at(arrival.at), arrival.peer);
            text.extend(done.first().map(|done| format!(", and is handled there at {}", at(done.at))));
            self.cause(Kind::Message, text, &[arrival, trail.lines[0]]).citing(done);
        }
    }

    /// Returns the first copy and the repeat of a client's request, or else of the first message that is repeated.
    fn first_repeat(&self, journey: &Journey<'a>) -> Option<(&'a Line, &'a Line)> {
        let (run, routes) = (self.run, Route::all(self.run));
        // A node that answers at once and passes nothing on has only redirected the client.
        let is_served = |request| {
            !run.effects(request).any(Line::is_reply)
                || run.effects(request).any(Line::is_send)
                || journey.sends.is_empty()
        };
        if let [first, again, ..] = journey
            .trail
            .select(|line| line.event == Event::Attempt && run.arrival(line).is_some_and(is_served))[..]
        {
            return Some((first, again));
        }
        let arrived =
            Vec::from_iter(journey.sends.iter().copied().filter(|sent| run.arrival(sent).is_some()));
        let usual = |hop| {
            routes.iter().find(|route| route.hop == hop && !route.has_ranges).map_or(1, Route::usual_count)
        };
        let hops = grouped(&arrived, &Line::hop);
        let repeats = hops.iter().filter_map(|same| Some((same[0], *same.get(usual(same[0].hop()))?)));
        // If most values are repeated, so is the usual one.
        repeats.min_by_key(|(_, again)| again.id).or_else(|| {
            hops.iter().filter(|same| same[0].is_call()).find_map(|same| Some((same[0], *same.get(1)?)))
        })
    }

    /// Adds who sends a value a second time, and what has become of the first copy.
    pub(super) fn add_repeats(&mut self, journey: &Journey<'a>) {
        let (run, name) = (self.run, &journey.name);
        if let Some((first, again)) = self.first_repeat(journey) {
            let handler = run.cause(again).filter(|_| again.is_send());
            let marks = handler.map_or_else(Vec::new, |handler| run.marks(handler));
            let mut text = format!("{} sends {name} again{}", again.who, run.trigger(again));
            text.extend(marks.first().map(|_| format!(", and reports {}", run.glossed(&marks))));
            text += &format!(
                ". This copy leaves for {} at {}, {} after the first",
                again.peer,
                at(again.at),
                gap(first, again)
            );
            let down = run.next_down(first).filter(|down| *down < again);
            text.extend(down.map(|down| format!(". In between, {}", self.goes_down(down))));
            let tested = down.map_or(Tested::NOT, |down| self.blame(down));
            self.cause(Kind::RepeatedValue, text, &[again, first])
                .citing(&marks)
                .citing(down.as_slice())
                .proven(&tested);
            self.add_first_copy(journey, first, again);
        }
        if let [.., _, last] = journey.done[..] {
            let each = names(journey.done.iter().map(|done| format!("by {} at {}", done.who, at(done.at))));
            self.cause(Kind::RepeatedValue, format!("{name} is handled {each}"), &[last])
                .citing(&journey.done);
        }
    }

    /// Adds the state of the receiver of the message `first` when its sender sends `again`.
    fn add_first_copy(&mut self, journey: &Journey<'a>, first: &'a Line, again: &'a Line) -> Option<()> {
        let (run, arrival, node) = (self.run, self.run.arrival(first)?, &first.peer);
        let answers = if first.who.id.is_client() {
            &journey.trail.select(Line::is_reply)
        } else {
            &journey.confirmations
        };
        let answer = answers.iter().copied().find(|line| line.who == *node).or(run.answer(first));
        let is_confirmed = answer.is_some_and(|answer| answer < again && run.arrival(answer).is_some());
        let works = |timer: &&Line| {
            timer.is_timer()
                && *timer > again
                && journey.sends.iter().chain(&journey.done).any(|own| run.cause(own) == Some(timer))
        };
        let timer = run.effects(arrival).filter_map(|arm| run.fate(arm)).find(works);
        let lost =
            run.between(arrival, again).iter().find(|line| line.is_lost() && line.link() == first.link());
        let down = run.next_down(arrival).filter(|down| *down < again && !is_confirmed);
        let (fate, line) = match (down, timer, answer.or(lost.and_then(|lost| run.cause(lost)))) {
            _ if arrival > again => (
                format!(
                    ", only after the second copy has left and {} after it was sent",
                    gap(first, arrival)
                ),
                first,
            ),
            (Some(down), ..) => {
                (format!(". {}, before a confirmation has arrived", self.goes_down(down)), down)
            }
            (_, Some(timer), _) => (format!(", and still works on it until {}", at(timer.at)), timer),
            (.., Some(answer)) => {
                (format!(", and sends {answer} at {}{}", at(answer.at), run.if_lost(answer)), answer)
            }
            _ => (", and is still up when the second copy leaves".into(), again),
        };
        let tested = down.or(run.loss(line)).map_or(Tested::NOT, |harm| self.blame(harm));
        let text = format!("{node} receives {} at {}{fate}", journey.name, at(arrival.at));
        self.cause(Kind::RepeatedValue, text, &[arrival, line]).proven(&tested);
        let mark =
            run.between(arrival, again).iter().rfind(|line| line.who == *node && self.is_rare(line))?;
        self.add_report(Rank::Key, mark);
        Some(())
    }
}
