//! The changes that a power loss took from the files of a server or an async node, and the file systems on which that does harm.

use checks::__private::findings::Kind;
use sim_core::__private::Fault;
use sim_core::{Crash, Time};

use super::index::{Event, Line, grouped};
use super::story::{Rank, Story};
use super::trials::Tested;
use crate::format::schema::Scenario;
use crate::format::validated::ValidScenario;

/// Maximum number of power losses to test, and of changes to name.
const TESTED_MAX: usize = 3;
const NAMED_MAX: usize = 5;

impl<'a> Story<'a> {
    /// Adds what a power loss took, as a cause if the failure needs that loss.
    pub fn add_lost_changes(&mut self) -> Option<()> {
        // The missing write is in a change that is no older, but it may depend on an older one, such as a new file.
        let write = self.witness(self.subject.missed).map(|write| write.entry.invoked);
        let is_suspect = |line: &&Line| matches!(line.event, Event::LostChange(at) if Some(at) >= write);
        let lost =
            Vec::from_iter(self.past().iter().filter(|line| matches!(line.event, Event::LostChange(_))));
        let mut losses = grouped(&lost, &|line| (line.at, line.who.id));
        losses.retain(|lines| lines.iter().any(is_suspect));
        losses.iter_mut().for_each(|lines| lines.sort_by_key(|line| !is_suspect(line)));
        if write.is_none() {
            losses.reverse();
        }
        let with_crash = |lines: Vec<&'a Line>| {
            let crash =
                self.run.before(lines[0]).iter().rfind(|line| line.is_down() && line.who == lines[0].who)?;
            // A test's own code can cut the power too.
            Some((self.faults_behind(crash).first().copied(), crash, lines))
        };
        let losses = Vec::from_iter(losses.into_iter().filter_map(with_crash).take(TESTED_MAX));
        let keeping =
            |injection, crash: &Line| self.instead(injection, crash.at, &Fault::Crash(Crash::KeepAll));
        let mut alone =
            losses.iter().map(|loss| (loss, loss.0.map_or(Tested::NOT, |_| keeping(loss.0, loss.1))));
        let together =
            || losses.first().map(|loss| (loss, loss.0.map_or(Tested::NOT, |_| keeping(None, loss.1))));
        let ((injection, crash, lines), tested) =
            alone.find(|(_, tested)| tested.cures()).or_else(together)?;
        if tested.refutes() {
            return None;
        }
        let named = Vec::from_iter(lines.iter().take(NAMED_MAX).map(|line| &*line.text));
        let mut text = format!("{}, and {}", self.goes_down(crash), named.join(". Also, "));
        text.extend((lines.len() > NAMED_MAX).then(|| format!(". It took {} more", lines.len() - NAMED_MAX)));
        let rank =
            if tested.cures() || write.is_some() || injection.is_none() { Rank::Cause } else { Rank::Key };
        self.told_faults.extend(*injection);
        self.add(rank, Kind::UnsyncedWrite, text, &[crash]).citing(lines).proven(&tested);
        tested.cures().then(|| self.add_file_systems(crash))?
    }

    /// Adds whether the failure also occurs on the other file systems.
    fn add_file_systems(&mut self, crash: &Line) -> Option<()> {
        let (base, trials) = (&self.trials.base, self.trials);
        let all = match base.model.external() {
            Some(model) => model.file_systems(),
            None => base.runtime.file_system.alternatives("runtime.file_system"),
        };
        let ((own, _), others) = all.split_first()?;
        let test = |(name, setting): &(&str, String)| {
            let changed =
                ValidScenario::parse("a trial", &base.to_brief_text(), std::slice::from_ref(setting)).ok()?;
            let Scenario { model, runtime, .. } = changed.scenario;
            let scenario = Scenario { model, runtime, ..base.clone() };
            Some(
                trials.with(&format!("If the disk follows {name}"), Time::ZERO, &|own| {
                    own.clone_from(&scenario)
                }),
            )
        };
        let tested = Vec::from_iter(others.iter().filter_map(test).filter(|tested| tested.claim.is_some()));
        let draft = self.add(
            Rank::Cause,
            Kind::Setting,
            tested.first().map(|_| format!("The disk follows {own}"))?,
            &[crash],
        );
        tested.iter().for_each(|tested| _ = draft.tried(tested));
        Some(())
    }
}
