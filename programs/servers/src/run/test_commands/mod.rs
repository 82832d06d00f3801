//! Runs an application's `load` and `check`, and tests that were written for Antithesis. Each node has a `sink` for the
//! SDKs' output, and a `composer` that starts its test commands when the run's `schedule` allows.

mod composer;
mod retries;
mod schedule;
mod sink;

use std::collections::BTreeMap;

use programs::message::intern;

use super::diagnosis::Diagnosis;
use super::{Ctx, Session, Site};
use crate::antithesis::output::{self, Message};
use crate::antithesis::{Kind, MALFORMED, SILENT, UNFINISHED, UNSATISFIED};
use crate::config::Antithesis;
use composer::Composer;
use schedule::Schedule;
use sink::Sink;

/// A node's part in one of its lives.
pub(super) struct Tests {
    sink: Sink,
    composer: Option<Composer>,
}

/// The part that outlives a node's crash.
#[derive(Default)]
pub(super) struct Evidence {
    /// Whether the run has satisfied each property that a campaign must.
    properties: BTreeMap<String, bool>,
    /// The beginning of each node's next message.
    unread: BTreeMap<usize, Vec<u8>>,
    first_malformed: Option<String>,
    is_setup_complete: bool,
    schedule: Option<Schedule>,
}

impl Tests {
    /// Returns nothing if the scenario has no such tests.
    pub(super) fn boot(site: &Site, ctx: Ctx<'_, '_>) -> Result<Option<Tests>, Diagnosis> {
        let Some(settings) = site.session.settings.antithesis() else { return Ok(None) };
        let composer = (!site.node().tests.is_empty()).then(|| Composer::boot(settings, site, ctx));
        Ok(Some(Tests { sink: Sink::open(site)?, composer }))
    }

    pub(super) fn wake_at(&self) -> Option<u64> {
        self.composer.as_ref()?.wake_at()
    }

    pub(super) fn stop(&mut self, site: &Site, ctx: Ctx<'_, '_>) {
        if self.composer.take().is_some() {
            composer::note_kill(site, ctx);
        }
    }

    /// Steps the test commands, after the node's other programs.
    pub(super) fn step(&mut self, site: &Site, ctx: Ctx<'_, '_>) -> Result<(), Diagnosis> {
        let stepped = self.composer.as_mut().map_or(Ok(()), |composer| composer.step(site, ctx));
        // An assertion says more than the exit that follows it.
        if self.sink.drain(site, ctx)? {
            site.machine.wake_all();
        }
        stepped
    }
}

impl Session {
    /// Returns the marks for all that the run has left undone. Commands count only if it `has_ended` by itself.
    pub(super) fn marks_of_tests(&self, has_ended: bool) -> Vec<&'static str> {
        let (Some(Antithesis { optional, .. }), Ok(plan)) = (self.settings.antithesis(), self.plan()) else {
            return Vec::new();
        };
        let silent = if has_ended { self.silent_groups() } else { Vec::new() };
        let Evidence { properties, unread, first_malformed, schedule, .. } = &mut self.shared().evidence;
        for test in plan.nodes.iter().flat_map(|node| &node.tests) {
            properties.entry(Kind::Command.name(&test.name)).or_default();
        }
        let is_required = |name: &str| {
            !optional.iter().any(|part| name.contains(part))
                && !self.settings.ignored.iter().any(|own| own == name)
        };
        let missing = properties.iter().filter(|(name, is_satisfied)| !**is_satisfied && is_required(name));
        let mut marks: Vec<String> = missing.map(|(name, _)| format!("{UNSATISFIED}{name}")).collect();
        if has_ended {
            let unfinished = schedule.iter().flat_map(Schedule::unfinished);
            marks.extend(unfinished.map(|test| format!("{UNFINISHED}{}", test.of(&plan).name)));
            let mut rests = unread.values().flat_map(|rest| output::take(&mut [rest, &b"\n"[..]].concat()));
            let cut =
                rests.find_map(|rest| if let Message::Malformed(line) = rest { Some(line) } else { None });
            marks.extend(first_malformed.clone().or(cut).map(|line| format!("{MALFORMED}{line}")));
        }
        marks.extend(silent.iter().map(|name| format!("{SILENT}{name}")));
        marks.iter().map(|mark| intern(mark)).collect()
    }

    /// Returns the application's own groups that have sent nothing since the `load` began.
    fn silent_groups(&self) -> Vec<&str> {
        let senders = &self.shared().senders;
        let groups = self.settings.groups.iter().enumerate().filter(|_| self.settings.load.is_some());
        let silent = groups
            .filter(|(index, own)| own.recipe.is_none() && own.command.is_some() && !senders.contains(index));
        silent.map(|(_, group)| group.name.as_str()).collect()
    }
}

/// Records that the run has satisfied a property. The mark lets a hunt aim at the moment.
fn satisfy(name: String, site: &Site, ctx: Ctx<'_, '_>) {
    ctx.mark(intern(&name));
    site.session.shared().evidence.properties.insert(name, true);
}
