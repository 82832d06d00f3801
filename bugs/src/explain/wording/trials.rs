//! Words the changes of trials, and their results.

use checks::findings;
use sim_core::faults::Fault;

use super::phrases::{at, span};
use crate::explain::Trial;
use crate::explain::case::Case;
use crate::explain::index::Line;
use crate::explain::trials::{
    Alteration, Crashes, Edit, Failure, Made, SETTLING, SettingEdit, Softer, TrialResult, Trials,
};

/// Maximum number of characters of a value that a trial replaces by its default.
const OLD_MAX: usize = 40;

/// Where a condition stands. After a finding, it can refer to that.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Place {
    AfterFinding,
    Alone,
}

pub fn trials(case: &Case<'_>, trials: &Trials<'_>) -> Vec<Trial> {
    let trial = |made: &Made<'_>| Trial {
        change: condition(case, &made.edit, Place::Alone),
        base: made.pair.base.clone(),
        scenario: made.pair.changed.clone(),
        result: made.result,
        control: made.control,
    };
    trials.log().iter().map(trial).collect()
}

/// Words a change as a condition: `Without the partition at 4.000 s`.
pub fn condition(case: &Case<'_>, edit: &Edit<'_>, place: Place) -> String {
    let message = |sent: &Line| match place {
        Place::AfterFinding => "it".into(),
        Place::Alone => format!("{sent}, sent at {},", at(sent.at)),
    };
    match edit {
        Edit::RemoveSeries(injection) if case.run.series(*injection).len() > 1 => {
            format!("Without {} and its repetitions", fault(case, *injection, place))
        }
        Edit::Remove(injection) | Edit::RemoveSeries(injection) => {
            format!("Without {}", fault(case, *injection, place))
        }
        Edit::Soften(crashes, Softer::Pause) => {
            format!("If {} is only a pause", crash(case, *crashes, place))
        }
        Edit::Soften(crashes, Softer::Kill) => {
            format!("If {} keeps unsynced writes", crash(case, *crashes, place))
        }
        Edit::DeliverAtOnce(sent) => format!("If {} arrives at once", message(sent)),
        Edit::DeliverInOrder { sent, .. } => format!("If {} arrives in order", message(sent)),
        Edit::OmitDuplicate(_) if place == Place::AfterFinding => "Without this duplicate".into(),
        Edit::OmitDuplicate(again) => format!("Without the duplicate of {again} at {}", at(again.at)),
        Edit::NoDuplicates => "If the network duplicates nothing".into(),
        Edit::NoRetries => "Without retries".into(),
        Edit::CorrectClocks => "With correct clocks".into(),
        Edit::TasksInOrder(_) => "If tasks run in the order in which they become ready".into(),
        Edit::LaterClients => format!("If the clients' operations begin {} later", span(SETTLING)),
        Edit::FileSystem(name, _) => format!("If the disk follows {name}"),
        Edit::Setting(edit) => setting(edit),
    }
}

fn fault(case: &Case<'_>, injection: usize, place: Place) -> String {
    let noun = match case.run.planned(injection) {
        Some(Fault::Partition { .. }) => "partition",
        Some(Fault::Pause) => "pause",
        Some(Fault::Crash(_)) => "crash",
        Some(_) => "fault",
        None => "intervention",
    };
    let own = findings::fault(case.record, injection);
    let name = format!("the {noun} at {}", at(own.at));
    if place == Place::Alone { format!("{name} ({})", own.text) } else { name }
}

fn crash(case: &Case<'_>, crashes: Crashes, place: Place) -> String {
    let (injection, node) = match crashes {
        Crashes::All => return "every crash".into(),
        Crashes::Of(injection) => return fault(case, injection, place),
        Crashes::OfNode(injection, node) => (injection, node),
    };
    let name =
        format!("the crash of {} at {}", case.record.name_of(node), at(case.record.faults[injection].at));
    match findings::fault_on(case.record, injection, node) {
        Some(text) if place == Place::Alone => format!("{name} ({text})"),
        _ => name,
    }
}

fn setting(SettingEdit { path, alteration, .. }: &SettingEdit) -> String {
    match alteration {
        Alteration::Scaled { old, new } => format!("If {path} is {new} instead of {old}"),
        Alteration::Default { old } if old.len() > OLD_MAX || old.contains('\n') => {
            format!("If {path} has its default")
        }
        Alteration::Default { old } => {
            format!("If {path} has its default instead of {}", old.replace('"', ""))
        }
        Alteration::Swapped { item, next } => {
            format!("If {path} ({item}) comes after the next item ({next})")
        }
    }
}

impl Failure {
    /// Words a result, to follow a condition such as "Without this fault,".
    #[must_use]
    pub fn phrase(&self, result: TrialResult) -> String {
        let element = self.id.element.as_ref().map(|element| format!("element {element}"));
        let subject = element.or(self.id.key.map(|key| format!("key x{key}"))).unwrap_or_default();
        match result {
            TrialResult::Gone => "the failure disappears".into(),
            TrialResult::Elsewhere => format!("{subject} passes the check, though others still fail it"),
            TrialResult::Shifted => "this failure ends, but it comes back with other random draws".into(),
            TrialResult::Timing => "this failure ends, but so it does if only the timing changes".into(),
            TrialResult::Later => "the same anomaly occurs later".into(),
            TrialResult::Remains => "the failure remains".into(),
            TrialResult::Hidden => "the check fails in another way".into(),
            TrialResult::Unknown => "the check has no verdict".into(),
        }
    }
}
