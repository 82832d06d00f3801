//! Faults of a node's process, CPU, clock and disk: how each is applied and reverted.

use std::ops::ControlFlow;

use crate::engine::erased::{AnyWorld, Injector, SpeedChange};
use crate::engine::injection::byzantine::Liar;
use crate::engine::slots::Hardware;
use crate::engine::{ClockConfig, Core, Flow};
use crate::env::disk::Disk;
use crate::env::error_replies::ErrorReplies;
use crate::env::random::Purpose;
use crate::faults::{Crash, Fault};
use crate::nodes::machine::DelegatedFault;
use crate::nodes::tasks::Command;
use crate::records::ProcessEvent;
use crate::types::peer::Peer;
use crate::types::time::SimDuration;

/// A disk has a numbered series of random generators (blocks). Those from this number up choose which data to corrupt.
const CORRUPTION_BLOCK: u64 = 1 << 62;
/// A fault has a numbered series of random generators (blocks). Those from this number up decide Byzantine behavior.
const BYZANTINE_BLOCK: u64 = 1 << 62;
/// A fault's random generators (blocks) from this number up choose the requests that fail.
const ERRORS_BLOCK: u64 = 1 << 60;
/// Those from this number up give the seed of a fault that a node applies itself.
const DELEGATED_BLOCK: u64 = 1 << 59;

impl Core {
    /// Returns whether the nodes apply this fault themselves.
    pub(super) fn delegates(&self, fault: &Fault) -> bool {
        let is_damage =
            matches!(fault, Fault::BitFlips(_) | Fault::Truncate(_) | Fault::Misdirect(_) | Fault::Stale(_));
        self.node_traits.has_machine && (is_damage || fault.needs_machine())
    }
}

impl dyn AnyWorld + '_ {
    /// Applies a process, clock or disk fault to one node.
    pub(super) fn apply_node_fault(&mut self, (id, rng_key): (u32, u64), fault: &Fault, node: Peer) -> Flow {
        let (raw, mut injector) = (u64::from(node.raw()), self.injector());
        match fault {
            _ if injector.core.delegates(fault) => {
                let seed = injector.core.streams.block(Purpose::Fault, rng_key, DELEGATED_BLOCK | raw).bits();
                injector.hardware(node).chances.delegated.push(DelegatedFault::new(id, fault.clone(), seed));
                self.call_on_delegated_fault(node);
            }
            Fault::DiskFull | Fault::Stall(_) | Fault::Hold { .. } | Fault::Reset { .. } | Fault::Run(_) => {}
            Fault::Errors(share) => {
                let rng = injector.core.streams.block(Purpose::Fault, rng_key, ERRORS_BLOCK | raw);
                injector.hardware(node).chances.errors.push(ErrorReplies::new(id, share.get(), rng));
            }
            Fault::Crash(how) => self.apply_crash(node, *how)?,
            Fault::Pause => {
                injector.hardware(node).processor.paused += 1;
                if injector.hardware(node).processor.paused == 1 {
                    injector.suspend_tasks(node);
                }
                injector.core.record_process_event(node, ProcessEvent::Paused, &mut injector.observer)?;
            }
            Fault::Slow { factor, extra } => {
                injector.hardware(node).processor.slow.push((id, *factor, *extra));
                injector.slow_processor(node, id);
                self.notify_speed_change(node, SpeedChange::Slower(SimDuration::ZERO))?;
            }
            Fault::ClockForward(by) => injector.hardware(node).clock.step(signed(*by)),
            Fault::ClockBack(by) => injector.hardware(node).clock.step(-signed(*by)),
            Fault::ClockDrift { ppm } => injector.update_drift(node, *ppm),
            Fault::SlowDisk { factor } => {
                injector.disk(node).slow.push((id, *factor));
                injector.core.slow_disk(node, id);
            }
            Fault::SyncFails(share) => injector.disk(node).failing.push((id, share.get())),
            Fault::SyncLies(share) => injector.disk(node).lying.push((id, share.get())),
            // Ignore a probability of 0. Registering it would make each `Context::unusual` call consume a random draw,
            // which changes the run.
            Fault::Buggify(share) if share.get() > 0.0 => {
                injector.hardware(node).chances.buggify.push((id, share.get()))
            }
            Fault::Lie { kind, share } => {
                let rng = injector.core.streams.block(Purpose::Fault, rng_key, BYZANTINE_BLOCK | raw);
                self.add_liar(Liar { id, node, how: *kind, share: share.get(), rng });
            }
            Fault::Stale(_) | Fault::BitFlips(_) | Fault::Truncate(_) | Fault::Misdirect(_) => {
                injector.corrupt_disk((id, rng_key), fault, node)
            }
            // These act elsewhere. The list is explicit, so that the compiler asks for the effect of a new fault.
            Fault::Restart
            | Fault::Buggify(_)
            | Fault::HotKey(_)
            | Fault::Partition { .. }
            | Fault::Loss(_)
            | Fault::Delay(_)
            | Fault::Duplicate(_)
            | Fault::Reorder { .. }
            | Fault::Bandwidth(_)
            | Fault::BurstLoss(_)
            | Fault::Corrupt(_)
            | Fault::Mtu(_) => {}
        }
        ControlFlow::Continue(())
    }

    /// `KeepAll` kills the process. All other crashes cut the power.
    fn apply_crash(&mut self, node: Peer, how: Crash) -> Flow {
        self.core().cold_slots[node.index()].down += 1;
        if how == Crash::KeepAll {
            self.reset_connections(node)?;
        }
        self.injector().crash(node, how, ProcessEvent::Crashed)?;
        if how != Crash::KeepAll {
            self.core().cold_slots[node.index()].is_powerless = true;
            self.core().recoveries.on_power_loss(node);
        }
        ControlFlow::Continue(())
    }

    pub(super) fn revert_node_fault(&mut self, id: u32, fault: &Fault, node: Peer) -> Flow {
        let mut injector = self.injector();
        match fault {
            Fault::Errors(_) => injector.hardware(node).chances.errors.retain(|of| of.id != id),
            Fault::DiskFull | Fault::Stall(_) | Fault::Hold { .. } | Fault::Reset { .. } | Fault::Run(_) => {
                injector.hardware(node).chances.delegated.retain(|of| of.id != id);
                self.call_on_delegated_fault(node);
            }
            Fault::Crash(_) => self.release(node)?,
            Fault::Restart => {
                self.end_grace(id, node)?;
                if self.core().end_stop(id, node) {
                    self.release(node)?;
                }
            }
            Fault::Pause => {
                let processor = &mut injector.hardware(node).processor;
                processor.paused -= 1;
                if processor.paused == 0 {
                    injector.core.record_process_event(
                        node,
                        ProcessEvent::Resumed,
                        &mut injector.observer,
                    )?;
                    let paused_for = injector.resume_tasks(node);
                    self.notify_speed_change(node, SpeedChange::Slower(paused_for))?;
                    self.start_queued_tasks(node)?;
                }
            }
            Fault::Slow { .. } => {
                injector.end_cpu_slowdown(node, id);
                self.notify_speed_change(node, SpeedChange::Faster)?;
            }
            Fault::ClockForward(by) => injector.hardware(node).clock.step(-signed(*by)),
            Fault::ClockBack(by) => injector.hardware(node).clock.step(signed(*by)),
            Fault::ClockDrift { .. } => injector.update_drift(node, 0.0),
            Fault::SlowDisk { .. } => injector.core.end_disk_slowdown(node, id),
            Fault::SyncFails(_) => {
                injector.disk(node).failing.retain(|(of, _)| *of != id);
                if injector.may_boot(node) {
                    injector.core.plan.unnoticed.notice([id]);
                }
                self.restart_if_disk_works(node)?;
            }
            Fault::Stale(_) if injector.core.delegates(fault) => {
                injector.hardware(node).chances.delegated.push(DelegatedFault::new(id, fault.clone(), 0));
                self.call_on_delegated_fault(node);
            }
            Fault::Stale(share) => injector.damage_disk(id, node, |disk| disk.restore_stale(id, share.get())),
            Fault::Buggify(_) => injector.hardware(node).chances.buggify.retain(|(of, _)| *of != id),
            Fault::Lie { .. } => self.remove_liars(id),
            Fault::SyncLies(_) => injector.disk(node).lying.retain(|(of, _)| *of != id),
            // These leave nothing to undo at a node.
            Fault::BitFlips(_)
            | Fault::Truncate(_)
            | Fault::Misdirect(_)
            | Fault::HotKey(_)
            | Fault::Partition { .. }
            | Fault::Loss(_)
            | Fault::Delay(_)
            | Fault::Duplicate(_)
            | Fault::Reorder { .. }
            | Fault::Bandwidth(_)
            | Fault::BurstLoss(_)
            | Fault::Corrupt(_)
            | Fault::Mtu(_) => {}
        }
        ControlFlow::Continue(())
    }

    /// Executes a test's command. It is no fault of the plan, so the record has only its effects.
    pub(super) fn obey(&mut self, node: Peer, command: Command) -> Flow {
        match command {
            Command::Crash(how) => self.apply_node_fault((0, 0), &Fault::Crash(how), node),
            Command::Boot => self.release(node),
            Command::Wake => {
                self.call_on_delegated_fault(node);
                ControlFlow::Continue(())
            }
        }
    }

    /// Boots a node that an ending fault kept down, unless another fault does too.
    fn release(&mut self, node: Peer) -> Flow {
        self.core().cold_slots[node.index()].down -= 1;
        if self.injector().may_boot(node) { self.boot(node) } else { ControlFlow::Continue(()) }
    }

    /// Restarts a stopped process once its disk no longer fails syncs, unless another fault keeps it down.
    pub(in crate::engine) fn restart_if_disk_works(&mut self, node: Peer) -> Flow {
        let disk = &self.core().cold_slots[node.index()].disk;
        let works = disk.as_ref().is_none_or(|disk| disk.failure_chance() == 0.0);
        if works && self.injector().may_boot(node) { self.boot(node) } else { ControlFlow::Continue(()) }
    }
}

impl Injector<'_> {
    /// Returns a node's clock and CPU state, creating it with a perfect clock if the node had none.
    pub(super) fn hardware(&mut self, node: Peer) -> &mut Hardware {
        self.slots.hardware_or(node, &|| {
            let mut hardware = Hardware::new(&self.core.streams, node, &ClockConfig::default());
            hardware.processor.is_for_faults = true;
            hardware
        })
    }

    fn disk(&mut self, node: Peer) -> &mut Disk {
        self.core.cold_slots[node.index()].disk.get_or_insert_default()
    }

    /// Returns whether a node is down although no fault keeps it down.
    pub(super) fn may_boot(&self, node: Peer) -> bool {
        !self.slots.is_up(node) && self.core.cold_slots[node.index()].down == 0
    }

    /// Applies a fault that corrupts the durable data of one node.
    fn corrupt_disk(&mut self, (id, rng_key): (u32, u64), fault: &Fault, node: Peer) {
        let mut rng =
            self.core.streams.block(Purpose::Disk, u64::from(node.raw()), CORRUPTION_BLOCK + rng_key);
        if let Fault::Stale(_) = fault {
            return self.disk(node).take_snapshot(id, rng);
        }
        self.damage_disk(id, node, |disk| match fault {
            Fault::BitFlips(bits) => disk.flip_bits(*bits, &mut rng),
            Fault::Truncate(bytes) => disk.truncate_longest(*bytes),
            Fault::Misdirect(sectors) => disk.misdirect(*sectors, &mut rng),
            _ => {}
        });
    }

    /// Changes the durable data of a node. Its next boot reads the result.
    fn damage_disk(&mut self, id: u32, node: Peer, change: impl FnOnce(&mut Disk)) {
        let disk = self.core.cold_slots[node.index()].disk.get_or_insert_default();
        // Faults that skipped syncs have changed how much data is durable, and thus where this damage lands. Record
        // that those faults had an effect.
        self.core.plan.unnoticed.notice(disk.unflushed_faults());
        disk.damage_by(id, change);
        if !self.slots.is_up(node) {
            disk.crash();
        }
    }

    /// Sets the clock drift that faults add to a node: the sum of its active drift faults and `new_ppm`. The sum is
    /// clamped to the range allowed for a single fault.
    fn update_drift(&mut self, node: Peer, new_ppm: f64) {
        let (plan, now) = (&self.core.plan, self.core.now);
        let lasting = plan.active.iter().filter(|active| active.targets.contains(&node));
        let by_ppb = lasting.fold(ppb(new_ppm), |sum, active| match &plan.lines[active.line].spec.fault {
            Fault::ClockDrift { ppm } => sum.saturating_add(ppb(*ppm)),
            _ => sum,
        });
        self.hardware(node).clock.set_fault_drift(now, by_ppb);
        self.rearm_all(node);
    }
}

fn ppb(ppm: f64) -> i64 {
    (ppm * 1000.0) as i64
}

fn signed(span: SimDuration) -> i64 {
    i64::try_from(span.0).unwrap_or(i64::MAX)
}
