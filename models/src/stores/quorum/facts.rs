//! The facts that a quorum node shows for the player's diagram: its copies and hints, N, R and W, and the operations
//! that it coordinates.

use sim_core::{ConsistencyLevel, Peer};

use super::coordinator::PendingOp;
use super::message::OpId;
use super::node::QuorumNode;
use super::versions::{Cell, Object};
use crate::interface::StateView;
use crate::interface::facts::{QuorumRound, QuorumSizes, ReplicaValue, SizeControl};

/// The number of pending operations that a node shows. An overloaded node has thousands, and shows the latest.
const ROUNDS_MAX: usize = 16;

impl QuorumNode {
    /// Shows the facts about the keys that `view` asks for.
    pub(super) fn show_facts(&self, view: &mut StateView<'_>) {
        if !view.wants_facts() {
            return;
        }
        view.show(&self.sizes());
        let keys = view.keys().to_vec();
        for &key in &keys {
            let homes = self.shared.homes(key, self.epoch);
            if homes.now.iter().chain(homes.also.iter().flatten()).any(|home| *home == self.me) {
                view.show(&copy(key, self.held.get(&key).map_or(&Cell::default(), |held| &held.cell)));
            }
        }
        for ((home, key), hint) in self.hints.iter().filter(|((_, key), _)| keys.contains(key)) {
            view.show(&copy(*key, &hint.cell).hint_for(*home));
        }
        let mut pending: Vec<_> =
            self.operations.iter().filter(|(_, op)| keys.contains(&op.object)).collect();
        pending.sort_unstable_by_key(|(number, _)| **number);
        for (number, op) in pending.into_iter().rev().take(ROUNDS_MAX) {
            view.show(&self.round(*number, op, op.is_done()));
        }
        if let Some((number, op)) = self.last_finished.as_ref().filter(|(_, op)| keys.contains(&op.object)) {
            view.show(&self.round(*number, op, true));
        }
    }

    fn sizes(&self) -> QuorumSizes {
        let quorum = &self.shared.quorum;
        let count = |level| self.shared.needed(level).map(|count| count as u32);
        let fixed = |level| if let ConsistencyLevel::Replicas(count) = level { count } else { 1 };
        // `per_region` determines N, and a membership change may need every node that N leaves over.
        let valid_n = if quorum.per_region.is_some() {
            quorum.n..=quorum.n
        } else {
            let members = quorum.members.unwrap_or(self.shared.nodes);
            fixed(quorum.r).max(fixed(quorum.w))..=if quorum.admin.is_empty() { members } else { quorum.n }
        };
        let level = |path| SizeControl::new(path, "Replicas({})", 1..=quorum.n);
        let n = SizeControl::new("model.Quorum.n", "{}", valid_n);
        QuorumSizes::new(quorum.n, count(quorum.r), count(quorum.w))
            .sloppy(quorum.sloppy.is_some_and(|sloppy| sloppy.hints_count_toward_quorum))
            .controls(n, level("model.Quorum.r"), level("model.Quorum.w"))
    }

    fn round(&self, number: OpId, op: &PendingOp, has_ended: bool) -> QuorumRound {
        let (id, (needed, counted)) = (number - self.incarnation, self.progress(op));
        let round = match &op.write {
            None => QuorumRound::read(id, copy(op.object, &op.merged), needed, &op.contacted),
            Some(value) => {
                let value =
                    ReplicaValue::new(op.object, &value.clone().unwrap_or_default(), version(&op.merged));
                QuorumRound::write(id, value, needed, &op.contacted)
            }
        };
        let mut round = round
            .storing(!op.is_read_round())
            .replies(op.cells.iter().map(|(node, cell)| (*node, copy(op.object, cell))))
            .acknowledged(if op.is_read_round() { &[] } else { &op.responded });
        if let Some(count) = counted {
            round = round.counted(count);
        }
        // A write that ends in its read round has stored nothing, however many replies it has.
        let is_last_round = op.write.is_none() || !op.is_read_round();
        if op.is_done() && is_last_round && self.is_quorum(op, op.level(), &op.responded) {
            round.succeeded()
        } else if has_ended {
            round.failed()
        } else {
            round
        }
    }

    /// Returns the number of answers that the current round needs and, unless all answers count, the number that it has.
    fn progress(&self, op: &PendingOp) -> (u32, Option<u32>) {
        let has_only_replicas = op.responded.iter().all(|node| op.replicas.contains(node));
        match self.shared.needed(op.level()) {
            Some(needed) if has_only_replicas && op.extra_replicas.is_empty() => (needed as u32, None),
            _ => {
                let needed = self.missing(op, &[]);
                (needed, Some(needed.saturating_sub(self.missing(op, &op.responded))))
            }
        }
    }

    /// Returns the number of further replicas that would complete a quorum with `responded`.
    fn missing(&self, op: &PendingOp, responded: &[Peer]) -> u32 {
        // Replicas of both rings come last, so that they remain: they count twice during a membership change.
        let mut spare: Vec<Peer> = op.replicas.iter().chain(&op.extra_replicas).copied().collect();
        spare.retain(|node| !responded.contains(node));
        spare.sort_by_key(|node| (op.replicas.contains(node) && op.extra_replicas.contains(node), *node));
        spare.dedup();
        let mut quorum = [responded, &spare].concat();
        for node in spare {
            quorum.retain(|other| *other != node);
            if !self.is_quorum(op, op.level(), &quorum) {
                quorum.push(node);
            }
        }
        (quorum.len() - responded.len()) as u32
    }
}

fn copy(key: Object, cell: &Cell) -> ReplicaValue {
    ReplicaValue::new(key, &cell.answer(), version(cell))
}

/// Returns the stamp of the cell's latest version, or zeros if the cell is empty.
fn version(cell: &Cell) -> (u64, u64) {
    cell.0.last().map_or((0, 0), |version| (version.stamp.at, version.stamp.dot.node.index() as u64 + 1))
}
