//! The rules for which test commands run together, and in which order. All nodes of a run share one schedule.

use sim_core::Rng;

use crate::antithesis::template::Phase;
use crate::plan::{Plan, TestCommand};

/// A command on a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Test {
    pub(super) node: usize,
    index: usize,
    pub(super) phase: Phase,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    Setup,
    First,
    Drivers,
    /// Faults are over, and no further driver starts.
    End,
}

pub(super) struct Schedule {
    pub(super) stage: Stage,
    first: Option<Test>,
    singleton: Option<Test>,
    /// The commands that start again and again.
    repeated: Vec<Test>,
    /// The last command, and the `eventually_` that replaces a `finally_` after a kill.
    last: Option<Test>,
    substitute: Option<Test>,
    /// A command that waits until the others that it excludes have ended.
    pub(super) next: Option<Test>,
    pub(super) running: Vec<Test>,
    has_lost_a_command: bool,
}

impl Test {
    pub(super) fn of(self, plan: &Plan) -> &TestCommand {
        &plan.nodes[self.node].tests[self.index]
    }
}

impl Schedule {
    /// Draws one of the plan's templates, and the commands of it that run once.
    pub(super) fn draw(plan: &Plan, rng: &mut Rng) -> Schedule {
        let of_nodes = plan.nodes.iter().enumerate().flat_map(|(node, own)| {
            own.tests.iter().enumerate().map(move |(index, test)| Test { node, index, phase: test.phase })
        });
        let mut tests: Vec<Test> = of_nodes.collect();
        let template = pick(tests.iter(), rng).map(|test| &test.of(plan).template);
        tests.retain(|test| Some(&test.of(plan).template) == template);
        Schedule::of(&tests, rng)
    }

    fn of(tests: &[Test], rng: &mut Rng) -> Schedule {
        let mut one_of =
            |phases: &[Phase]| pick(tests.iter().filter(|test| phases.contains(&test.phase)), rng);
        let driver = one_of(&[Phase::Parallel, Phase::Serial, Phase::Singleton]);
        let singleton = driver.filter(|driver| driver.phase == Phase::Singleton);
        let repeats = |test: &&Test| match test.phase {
            Phase::Parallel | Phase::Serial => singleton.is_none(),
            phase => phase == Phase::Anytime,
        };
        Schedule {
            stage: Stage::Setup,
            first: one_of(&[Phase::First]),
            singleton,
            repeated: tests.iter().filter(repeats).copied().collect(),
            last: one_of(&[Phase::Eventually, Phase::Finally]),
            substitute: one_of(&[Phase::Eventually]),
            next: None,
            running: Vec::new(),
            has_lost_a_command: false,
        }
    }

    pub(super) fn is_idle(&self) -> bool {
        self.next.is_none() && self.running.is_empty()
    }

    pub(super) fn enter(&mut self, stage: Stage) {
        self.stage = stage;
        self.next = match stage {
            Stage::Setup => None,
            Stage::First => self.first,
            Stage::Drivers => self.singleton,
            Stage::End => self.last_command(),
        };
    }

    fn last_command(&self) -> Option<Test> {
        self.last.filter(|last| last.phase != Phase::Finally || !self.has_lost_a_command).or(self.substitute)
    }

    pub(super) fn skips_last_command(&self) -> bool {
        self.last.is_some() && self.last_command().is_none()
    }

    /// Returns whether all running commands must be killed.
    pub(super) fn cancels(&self) -> bool {
        self.next.is_some_and(|next| next.phase == Phase::Eventually)
    }

    /// Forgets the commands of a node, and returns their number.
    pub(super) fn kill(&mut self, node: usize) -> usize {
        let count = self.running.extract_if(.., |test| test.node == node).count();
        self.has_lost_a_command |= count > 0;
        count
    }

    pub(super) fn finish(&mut self, test: Test) {
        if let Some(index) = self.running.iter().position(|other| *other == test) {
            self.running.remove(index);
        }
    }

    /// Starts the command that waits, if it is this node's and the others allow it.
    pub(super) fn start_next(&mut self, node: usize) -> Option<Test> {
        let may_join = |next: &Test, other: &Test| next.phase.is_driver() && other.phase == Phase::Anytime;
        let next = self
            .next
            .take_if(|next| next.node == node && self.running.iter().all(|other| may_join(next, other)))?;
        self.running.push(next);
        Some(next)
    }

    /// Starts one of the node's repeated commands. A serial driver only gets in line.
    pub(super) fn start_repeated(&mut self, node: usize, parallel_max: u32, rng: &mut Rng) -> Option<Test> {
        let count = |phase| self.running.iter().filter(|test| test.phase == phase).count();
        let is_open = self.next.is_none() && count(Phase::Serial) == 0;
        let may_start = |test: &&Test| match test.phase {
            _ if test.node != node => false,
            Phase::Parallel => is_open && count(Phase::Parallel) < parallel_max as usize,
            Phase::Serial => is_open,
            _ => !self.running.contains(test),
        };
        let test = pick(self.repeated.iter().filter(may_start), rng)?;
        if test.phase == Phase::Serial {
            self.next = Some(test);
            return None;
        }
        self.running.push(test);
        Some(test)
    }

    /// Returns the commands that run or are yet to run, each once.
    pub(super) fn unfinished(&self) -> Vec<Test> {
        let last = if self.stage == Stage::End { self.next } else { self.last_command() };
        let mut tests: Vec<Test> = self.running.iter().copied().chain(last).collect();
        tests.sort_by_key(|test| (test.node, test.index));
        tests.dedup();
        tests
    }
}

fn pick<'a>(tests: impl Iterator<Item = &'a Test> + Clone, rng: &mut Rng) -> Option<Test> {
    let count = tests.clone().count().max(1);
    tests.copied().nth(rng.below(count as u64) as usize)
}

#[cfg(test)]
mod tests {
    use sim_core::Rng;

    use super::Phase::{Anytime, Eventually, Finally, First, Parallel, Serial, Singleton};
    use super::{Schedule, Stage, Test};

    #[test]
    fn commands_overlap_only_as_their_phases_allow() {
        let phases = [First, Parallel, Serial, Singleton, Anytime, Eventually, Finally];
        let on = |node| phases.into_iter().enumerate().map(move |(index, phase)| Test { node, index, phase });
        let tests: Vec<Test> = on(0).chain(on(1)).collect();
        let (mut seen, mut parallel_max) = (Vec::new(), 0);
        for seed in 0..100 {
            let rng = &mut Rng::from_key(seed);
            let (mut schedule, mut started, mut has_killed) = (Schedule::of(&tests, rng), Vec::new(), false);
            for step in 0..300 {
                match step {
                    0 => schedule.enter(Stage::First),
                    100 => schedule.enter(Stage::Drivers),
                    150 if seed % 2 == 0 => has_killed = schedule.kill(0) > 0,
                    200 => schedule.enter(Stage::End),
                    _ => {}
                }
                let node = rng.below(2) as usize;
                if schedule.stage == Stage::Drivers {
                    started.extend(schedule.start_repeated(node, 2, rng).map(|test| test.phase));
                }
                started.extend(schedule.start_next(node).map(|test| test.phase));
                let count = |phase| schedule.running.iter().filter(|test| test.phase == phase).count();
                let (all, exclusive) = (schedule.running.len(), count(Serial) + count(Singleton));
                assert!(count(First) + count(Eventually) + count(Finally) == 0 || all == 1, "{seed}");
                assert!(exclusive == 0 || all - count(Anytime) == 1, "{seed}");
                parallel_max = parallel_max.max(count(Parallel));
                if all > 0 && rng.chance(0.3) {
                    schedule.finish(schedule.running[rng.below(all as u64) as usize]);
                }
            }
            let count = |phase| started.iter().filter(|own| **own == phase).count();
            assert_eq!((started[0], count(First), count(Eventually) + count(Finally)), (First, 1, 1));
            assert!(count(Singleton) == 0 || count(Singleton) + count(Parallel) + count(Serial) == 1);
            assert!(!has_killed || count(Finally) == 0);
            assert_eq!(schedule.unfinished(), []);
            seen.extend(started);
        }
        assert!(phases.iter().all(|phase| seen.contains(phase)));
        assert_eq!(parallel_max, 2);
    }
}
