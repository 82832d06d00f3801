//! Starts a node's test commands, and judges their exits.

use programs::{intern, shortened};
use sim_core::SimDuration;
use supervisor::End;

use super::schedule::{Schedule, Stage, Test};
use super::{Evidence, satisfy};
use crate::antithesis::template::Phase;
use crate::antithesis::{FINALLY_SKIPPED, FINISHED, KILLED, Kind, STARTED};
use crate::config::{Antithesis, SetupSign};
use crate::run::diagnosis::Diagnosis;
use crate::run::process::{LINE_CHARS_MAX, Supervised};
use crate::run::{Ctx, Site};

/// The interval at which a node consults the schedule. A timer for the end of the faults would make the events before
/// it depend on the run's length.
const POLL: SimDuration = SimDuration::ms(50);

pub(super) struct Composer {
    settings: Antithesis,
    running: Vec<(Test, Supervised)>,
    /// None once the schedule has nothing more to start.
    poll_at: Option<u64>,
    /// The time of the next attempt to start a repeated command.
    attempt_at: u64,
}

/// Tells the schedule that the node's commands are gone.
pub(super) fn note_kill(site: &Site, ctx: Ctx<'_, '_>) {
    let mut shared = site.session.shared();
    let count = shared.evidence.schedule.as_mut().map_or(0, |schedule| schedule.kill(site.index));
    (0..count).for_each(|_| ctx.mark(KILLED));
}

impl Composer {
    pub(super) fn boot(settings: Antithesis, site: &Site, ctx: Ctx<'_, '_>) -> Composer {
        let drawn = Schedule::draw(&site.plan, ctx.rng());
        site.session.shared().evidence.schedule.get_or_insert(drawn);
        note_kill(site, ctx);
        Composer { settings, running: Vec::new(), poll_at: Some(0), attempt_at: 0 }
    }

    pub(super) fn wake_at(&self) -> Option<u64> {
        self.running.iter().filter_map(|(_, process)| process.wake_at()).chain(self.poll_at).min()
    }

    pub(super) fn step(&mut self, site: &Site, ctx: Ctx<'_, '_>) -> Result<(), Diagnosis> {
        if self.poll_at.is_some_and(|at| at <= site.now.monotonic) {
            for test in self.poll(site, ctx)? {
                let job = &test.of(&site.plan).job;
                ctx.mark(intern(&format!("{STARTED}{}", job.name)));
                self.running
                    .push((test, Supervised::spawn(&site.machine, job, ctx.rng().bits(), site.now, false)?));
            }
        }
        for (test, mut process) in std::mem::take(&mut self.running) {
            let output = process.step(site.now);
            for line in output.iter().flat_map(|output| output.stdout.iter().chain(&output.stderr)) {
                ctx.log(format!("{}: {}", process.name, shortened(line, LINE_CHARS_MAX)));
            }
            let report = output.as_ref().and_then(|output| Diagnosis::reported(&process, &output.stderr));
            report.map_or(Ok(()), Err)?;
            let Some(end) = output.and_then(|output| output.end) else {
                self.running.push((test, process));
                continue;
            };
            let property = Kind::Command.name(&test.of(&site.plan).job.name);
            // The test builds on its first command, and nothing follows the last.
            let may_go_on =
                test.phase != Phase::First && !test.phase.is_last() && matches!(end, End::Exited(_));
            if end == End::Exited(0) {
                satisfy(property, site, ctx);
            } else if !(may_go_on && site.session.shared().reports.ignores(&property)) {
                return Err(Diagnosis::ended(&process, &end).violating(intern(&property)));
            }
            if test.phase.is_last() {
                ctx.mark(FINISHED);
            }
            site.session.shared().evidence.schedule.iter_mut().for_each(|schedule| schedule.finish(test));
        }
        Ok(())
    }

    /// Advances the schedule, and returns the commands that start now.
    fn poll(&mut self, site: &Site, ctx: Ctx<'_, '_>) -> Result<Vec<Test>, Diagnosis> {
        let (now, Antithesis { waits_for, start, gap, parallel, .. }) = (site.now.monotonic, &self.settings);
        let is_formed = site.session.is_initialized();
        let mut shared = site.session.shared();
        let Evidence { schedule: Some(schedule), is_setup_complete, .. } = &mut shared.evidence else {
            unreachable!("the node has drawn a schedule at its boot")
        };
        if schedule.stage == Stage::Setup
            && is_formed
            && (*is_setup_complete || *waits_for == SetupSign::Ready)
        {
            schedule.enter(Stage::First);
        }
        match schedule.stage {
            Stage::First if now >= start.0 && schedule.is_idle() => schedule.enter(Stage::Drivers),
            Stage::Setup | Stage::First if now >= start.0 => return Err(self.late(schedule.stage, is_formed)),
            Stage::Drivers if now > site.session.heal_at.0 => {
                schedule.enter(Stage::End);
                schedule.skips_last_command().then(|| ctx.mark(FINALLY_SKIPPED));
            }
            _ => {}
        }
        if schedule.cancels() {
            self.running.clear();
            (0..schedule.kill(site.index)).for_each(|_| ctx.mark(KILLED));
        }
        let mut tests = Vec::from_iter(schedule.start_next(site.index));
        if schedule.stage == Stage::Drivers && now >= self.attempt_at {
            self.attempt_at = now.saturating_add(1 + ctx.rng().below(gap.0.saturating_mul(2)));
            tests.extend(schedule.start_repeated(site.index, *parallel, ctx.rng()));
            tests.extend(schedule.start_next(site.index));
        }
        self.poll_at = match schedule.stage {
            Stage::Setup | Stage::First => Some(site.after(POLL).min(start.0)),
            Stage::Drivers => Some(site.after(POLL).min(self.attempt_at)),
            Stage::End => schedule.next.map(|_| site.after(POLL)),
        };
        Ok(tests)
    }

    /// Describes a test that is not ready for its faults.
    fn late(&self, stage: Stage, is_formed: bool) -> Diagnosis {
        let (reason, or) = match stage {
            Stage::First => ("the `first_` command has not ended", ""),
            _ if is_formed => ("no program has called `setup_complete`", ", or set `waits_for: Ready` there"),
            _ => ("a node is not ready, or `init` has not succeeded", ""),
        };
        let late = Diagnosis::cannot_start(format!(
            "drivers and faults are due, but {reason}; raise model.Servers.antithesis.start{or}"
        ));
        self.running.iter().map(|(_, process)| process).fold(late, Diagnosis::with_log)
    }
}
