//! The progress that SWIM promises: every member detects each crash, and every suspicion ends (SWIM §3.1, §4.2).
//!
//! The verdict "dead" is final in the paper. Only the periodic exchange of full states is certain to bring a live member
//! back into every list. A deadline must leave time for two exchanges: one to tell the member, and one to spread its reply.

use sim_core::Peer;
use sim_core::records::progress::{Gap, Topic};

use super::config::Swim;
use super::members::Status;
use super::node::SwimNode;
use crate::interface::progress::{Observed, ProgressProbe, Promise, Scope};

impl ProgressProbe<SwimNode> for Swim {
    fn promise(&self) -> Promise {
        Promise::News
    }

    fn progress(&self, nodes: &[(Peer, &SwimNode)], scope: &Scope<'_>) -> Observed {
        let indexes = (0..).zip(scope.connected);
        let down: Vec<u32> = indexes.filter(|(_, is_up)| !**is_up).map(|(index, _)| index).collect();
        let promises_return = self.sync.is_some_and(|sync| sync.times(2.0) <= scope.within);
        let (_, longest_suspicion, _) = self.suspicion(scope.connected.len() as u32);
        let (mut gaps, mut exception) = (Vec::new(), None);
        for &(peer, node) in nodes {
            let mut lacks = |topic| gaps.push(Gap { node: peer, topic, version: 0 });
            let mut rightly_doubted = 0;
            for &member in &down {
                let status = node.belief(member).status;
                rightly_doubted += u32::from(status != Status::Alive);
                if status != Status::Dead {
                    lacks(Topic::Down(Peer::node(member)));
                }
            }
            // Reading all lists would take quadratic time.
            if node.doubted() == rightly_doubted {
                continue;
            }
            for &(member, _) in nodes {
                match node.belief(member.raw()).status {
                    Status::Alive => {}
                    Status::Dead if !promises_return => {
                        exception =
                            Some("live members that were declared dead wait for an exchange of full states");
                    }
                    // A member that has missed the refutation waits for its timer.
                    Status::Suspect if !promises_return && longest_suspicion >= scope.within => {
                        exception = exception.or(Some("suspicions of live members may last longer"));
                    }
                    Status::Suspect | Status::Dead => lacks(Topic::Alive(member)),
                }
            }
        }
        Observed::News { gaps, exception }
    }
}
