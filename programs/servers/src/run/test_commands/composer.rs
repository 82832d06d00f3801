//! Starts a node's test commands, and judges their exits.

use programs::message::intern;
use sim_core::SimDuration;
use supervisor::End;

use super::retries::Retries;
use super::schedule::{Schedule, Stage, Test};
use super::{Evidence, satisfy};
use crate::antithesis::template::{CHECK, Phase};
use crate::antithesis::{FINALLY_SKIPPED, FINISHED, KILLED, Kind, REPEATED, STARTED};
use crate::config::{Antithesis, SetupSign};
use crate::run::diagnosis::Diagnosis;
use crate::run::process::{Supervised, log};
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
    /// Set once an application's `check` has begun.
    retries: Option<Retries>,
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
        Composer { settings, running: Vec::new(), poll_at: Some(0), attempt_at: 0, retries: None }
    }

    pub(super) fn wake_at(&self) -> Option<u64> {
        let steps = self.running.iter().filter_map(|(_, process)| process.wake_at());
        steps.chain(self.poll_at).chain(self.retries.as_ref().map(Retries::wake_at)).min()
    }

    pub(super) fn step(&mut self, site: &Site, ctx: Ctx<'_, '_>) -> Result<(), Diagnosis> {
        let now = site.now.monotonic;
        if self.poll_at.is_some_and(|at| at <= now) {
            for test in self.poll(site, ctx)? {
                let name = &test.of(&site.plan).name;
                ctx.mark(intern(&format!("{STARTED}{name}")));
                self.retries =
                    (name == CHECK).then(|| Retries::new(test, now, site.session.settings.deadline()));
                self.spawn(test, site, ctx)?;
            }
        }
        if let Some(retries) = self.retries.as_mut().filter(|retries| retries.wake_at() <= now) {
            if let Some((_, process)) = self.running.first() {
                let late = format!(
                    "{CHECK} has not ended within its deadline of {}",
                    site.session.settings.deadline()
                );
                return Err(Diagnosis::new(intern(&Kind::Command.name(CHECK)), late).with_log(process));
            }
            let test = retries.begin_attempt(now);
            self.spawn(test, site, ctx)?;
        }
        for (test, mut process) in std::mem::take(&mut self.running) {
            let output = process.step(site.now);
            for line in output.iter().flat_map(|output| output.stdout.iter().chain(&output.stderr)) {
                log(&format!("{}: {line}", process.name), ctx);
            }
            let report = output.as_ref().and_then(|output| Diagnosis::reported(&process, &output.stderr));
            report.map_or(Ok(()), Err)?;
            match output.and_then(|output| output.end) {
                Some(end) => self.judge(test, &process, &end, site, ctx)?,
                None => self.running.push((test, process)),
            }
        }
        Ok(())
    }

    fn spawn(&mut self, test: Test, site: &Site, ctx: Ctx<'_, '_>) -> Result<(), Diagnosis> {
        let command = test.of(&site.plan);
        let mut process = Supervised::spawn(&site.machine, &command.job, ctx.rng().bits(), site.now, false)?;
        process.name = command.name.rsplit('/').next().unwrap_or_default().into();
        self.running.push((test, process));
        Ok(())
    }

    fn judge(
        &mut self,
        test: Test,
        process: &Supervised,
        end: &End,
        site: &Site,
        ctx: Ctx<'_, '_>,
    ) -> Result<(), Diagnosis> {
        let property = Kind::Command.name(&test.of(&site.plan).name);
        let has_exited = matches!(end, End::Exited(_));
        // The test builds on its first command, and nothing follows the last.
        let may_go_on = test.phase != Phase::First && !test.phase.is_last() && has_exited;
        if *end == End::Exited(0) {
            satisfy(property, site, ctx);
        } else if has_exited && self.retries.as_mut().is_some_and(|own| own.plan_another(site.now.monotonic))
        {
            ctx.mark(REPEATED);
            return Ok(());
        } else if !(may_go_on && site.session.shared().reports.ignores(&property)) {
            let mut exits = site.session.shared().exits.clone();
            if self.retries.is_some() && !exits.is_empty() {
                exits.push(
                    "If the application only needs longer to recover, raise `deadline` and `run.recovery`."
                        .into(),
                );
            }
            return Err(Diagnosis::ended(process, end).violating(intern(&property)).with_preface(exits));
        }
        self.retries = None;
        if test.phase.is_last() {
            ctx.mark(FINISHED);
        }
        site.session.shared().evidence.schedule.iter_mut().for_each(|schedule| schedule.finish(test));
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
            Stage::Setup if now >= start.0 && !is_formed => {
                return Err(
                    shared.late(&site.plan, &format!("raise {}", site.session.settings.start_setting()))
                );
            }
            Stage::Setup | Stage::First if now >= start.0 => return Err(self.late(schedule.stage, site)),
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

    /// Describes a test that is not ready for its faults, although its nodes are.
    fn late(&self, stage: Stage, site: &Site) -> Diagnosis {
        let (reason, or) = match stage {
            Stage::First => ("the `first_` command has not ended", ""),
            _ => ("no program has called `setup_complete`", ", or set `waits_for: Ready` there"),
        };
        let setting = site.session.settings.start_setting();
        let late =
            Diagnosis::cannot_start(format!("drivers and faults are due, but {reason}; raise {setting}{or}"));
        self.running.iter().map(|(_, process)| process).fold(late, Diagnosis::with_log)
    }
}
