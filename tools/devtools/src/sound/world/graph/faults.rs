//! Draws a swarm of faults for a graph: a random subset of all kinds, each with a random target.

use super::super::faults::kinds;
use super::{DURATION_S, Graph, pick};

/// The largest clock drift that the leases of `Chain` and `Replication` tolerate.
const DRIFT_PPM_MAX: u64 = 9_000;

impl Graph<'_> {
    pub(super) fn faults(&mut self) -> Vec<String> {
        let mut faults = Vec::new();
        let share = [0.05, 0.15, 0.25][self.draw.between(0, 2) as usize];
        for kind in kinds(self.draw, (!self.is_reckless).then_some(DRIFT_PPM_MAX)) {
            // A lease that is granted on a clock that is ahead lasts that much longer.
            let is_jump = kind.starts_with("ClockForward") || kind.starts_with("ClockBack");
            let kind = match kind.split_once('(') {
                Some((name, _)) if is_jump && self.has_leases && !self.is_reckless => {
                    format!("{name}(\"700ms\")")
                }
                _ => kind,
            };
            let ends_process = kind.starts_with("Crash") || kind == "Restart";
            if !self.draw.chance(if ends_process { 0.3 } else { share }) {
                continue;
            }
            let (count, target) = (self.draw.between(1, 8), self.target(ends_process));
            let lasts = self.draw.one(&["100ms", "500ms", "2s", "20s"]);
            faults.push(format!(
                "(when: Randomly(rate: \"{}/min\"), target: {target}, fault: {kind}, duration: Uniform(min: \"1ms\", max: \"{lasts}\"))",
                count * 60 / self.duration_s
            ));
        }
        if self.duration_s > DURATION_S && !self.replaceable.is_empty() {
            let service = pick(self.draw, &self.replaceable);
            let kind = self.draw.one(&["Crash(LoseUnsynced)", "Pause", "Partition(shape: Isolate)"]);
            faults.push(format!(
                "(when: At(\"1s\"), target: Nodes([\"{service}0\"]), fault: {kind}, duration: \"18s\")"
            ));
        }
        faults
    }

    fn target(&mut self, ends_process: bool) -> String {
        let group = pick(self.draw, &self.mortal);
        match self.draw.between(0, 5) {
            0 if !self.roles.is_empty() => {
                format!(
                    "{}(\"{}\")",
                    self.draw.one(&["Role", "Role", "NotRole"]),
                    pick(self.draw, &self.roles)
                )
            }
            1 => format!("Group(\"{group}\")"),
            2 => format!("OneOf([\"{group}\"])"),
            _ if ends_process && !self.is_reckless => format!("OneOf({:?})", self.mortal),
            _ => self.draw.one(&["One", "One", "Minority", "All"]).into(),
        }
    }
}
