//! A node goes on from a damaged disk, or acts after a pause on what it knew before.

use sim_core::Time;
use sim_core::faults::Fault;
use sim_core::records::ProcessEvent;

use crate::explain::candidate::Candidate;
use crate::explain::case::Case;
use crate::explain::findings::Crash;
use crate::explain::index::{Event, Line, is_crash};
use crate::explain::trail::Trail;
use crate::explain::trials::Experiment;

/// Maximum number of boots to examine, from the latest, and of faults to test.
const EXAMINED_MAX: usize = 32;
const TESTED_MAX: usize = 3;

/// Returns the latest fault that changed a node's disk since its previous boot.
pub(super) fn damage_before(case: &Case<'_>, boot: &Line) -> Option<usize> {
    let previous =
        case.run.before(boot).iter().rfind(|line| line.event == Event::Boot && line.who == boot.who);
    let times = previous.map_or(Time::ZERO, |line| line.at)..=boot.at;
    case.injections().into_iter().find(|index| {
        let fault = &case.record.faults[*index];
        case.run.planned(*index).is_some_and(|own| own.destroys_data() && !is_crash(own))
            && times.contains(&fault.at)
            && fault.targets.contains(&boot.who.id)
    })
}

/// Alternatives: the latest boots from a damaged disk after which a node goes on.
pub fn damaged_disks<'a>(case: &Case<'a>) -> Vec<Candidate<'a>> {
    let run = case.run;
    let boots = case.past().iter().rev().filter(|line| line.event == Event::Boot && line.at > Time::ZERO);
    let goes_on = |boot: &&Line| {
        run.next_down(boot)
            .is_none_or(|down| down.at > boot.at && down.event != Event::Life(ProcessEvent::Halted))
    };
    let candidate = |boot| {
        let injection = damage_before(case, boot)?;
        let finding = Crash::DamagedDisk { injection, line: run.id_of(injection)?, boot };
        Some(Candidate::cause(finding).resting_on([injection]).needing(Experiment::Without(injection)))
    };
    boots.take(EXAMINED_MAX).filter(goes_on).filter_map(candidate).take(TESTED_MAX).collect()
}

/// Alternatives: the latest pauses after which a node acts before it has any news.
pub fn acts_after_pauses<'a>(case: &Case<'a>) -> Vec<Candidate<'a>> {
    let run = case.run;
    let candidate = |injection: usize| {
        let act = act_after(case, injection)?;
        let served =
            case.witnesses.iter().find(|trail| trail.reply == Some(act)).map(|trail| trail.operation);
        let is_rival = |line: &&Line| {
            line.is_arrival()
                && line.who == act.peer
                && line.peer != act.who
                && line.name == act.name
                && *line < act
        };
        let since_pause = run.during(case.record.faults[injection].at, act.at);
        let rival = run.arrival(act).and_then(|_| since_pause.iter().rfind(is_rival));
        let finding = Crash::ActAfterPause { injection, line: run.id_of(injection)?, act, served, rival };
        let candidate = Candidate::cause(finding).resting_on([injection]).decided_in(act);
        Some(candidate.needing(Experiment::Without(injection)))
    };
    let pauses = case.injections().into_iter().filter(|index| run.planned(*index) == Some(&Fault::Pause));
    pauses.filter_map(candidate).take(TESTED_MAX).collect()
}

/// Returns what a node sends after a pause, before it handles any message that was sent to it since the pause began.
/// Prefers a reply to one of the subject's operations.
fn act_after<'a>(case: &Case<'a>, injection: usize) -> Option<&'a Line> {
    let run = case.run;
    let fault = &case.record.faults[injection];
    let lines = run.during(fault.until?, case.subject.until);
    let is_news = |line: &Line| {
        line.is_down() || line.is_arrival() && run.cause(line).is_some_and(|sent| sent.at > fault.at)
    };
    let is_subject = |line: &&Line| case.witnesses.iter().any(|trail| trail.reply == Some(line));
    fault.targets.iter().find_map(|node| {
        let unaware = || lines.iter().filter(|line| line.who.id == *node).take_while(|line| !is_news(line));
        // A node that serves none of the witness's operations across the pause does not act on them.
        let serves = |trail: &Trail<'_>| {
            trail.request.is_some_and(|own| own.who.id == *node) && trail.end.at > fault.at
        };
        let is_involved = case.witnesses.is_empty() || case.witnesses.iter().any(serves);
        unaware().find(is_subject).or_else(|| unaware().find(|line| line.is_send() && is_involved))
    })
}
