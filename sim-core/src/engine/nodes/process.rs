//! The start and the end of a node's process.

use std::ops::ControlFlow;

use crate::engine::erased::{Adapter, AnyObserver, Injector};
use crate::engine::injection::plan::TriggerEvent;
use crate::engine::nodes::dispatch::{EngineNode, NodeInput};
use crate::engine::observer::{Observer, SimEvent};
use crate::engine::{Core, Flow, Kind, World};
use crate::env::random::Purpose;
use crate::faults::Crash;
use crate::records::{ProcessChange, ProcessEvent};
use crate::types::peer::Peer;

impl<N: EngineNode> World<N> {
    /// Starts or restarts a node's process.
    #[inline(never)]
    pub(in crate::engine) fn boot<O: Observer<N>>(&mut self, node: Peer, observer: &mut O) -> Flow {
        self.core.record_boot(node, &mut Adapter::new(observer).erased())?;
        self.deliver(node, NodeInput::Boot, observer)?;
        if self.core.plan.listens() {
            self.core.check_triggers(TriggerEvent::Boots, node);
        }
        ControlFlow::Continue(())
    }
}

impl Core {
    fn record_boot(&mut self, node: Peer, observer: &mut AnyObserver<'_>) -> Flow {
        let rest = &mut self.cold_slots[node.index()];
        rest.boot += 1;
        let boot = rest.boot;
        // Record only restarts: a cluster may have ten million first boots at time zero.
        if boot > 1 {
            if let Some(disk) = &mut rest.disk {
                self.plan.unnoticed.notice(disk.damaged_by.drain(..));
            }
            rest.is_powerless = false;
            self.record_process_event(node, ProcessEvent::Up, observer)?;
        }
        self.hash_event(u64::from(node.raw()), Kind::Boot, node, u64::from(boot));
        ControlFlow::Continue(())
    }

    pub(in crate::engine) fn record_process_event(
        &mut self,
        node: Peer,
        life: ProcessEvent,
        observer: &mut AnyObserver<'_>,
    ) -> Flow {
        self.record.lives.push(ProcessChange { at: self.now, node, life });
        self.notify_before(observer, &SimEvent::Life { node, life })
    }
}

impl Injector<'_> {
    /// Stops a node's process.
    pub(in crate::engine) fn crash(&mut self, node: Peer, how: Crash, life: ProcessEvent) -> Flow {
        self.collect_last_samples(node, false);
        if !self.slots.kill(node) {
            return ControlFlow::Continue(());
        }
        let core = &mut *self.core;
        let rest = &mut core.cold_slots[node.index()];
        (rest.role, rest.epoch) = ("", 0);
        // Pick this crash's random generator (block). Syncs number theirs up from 0 and crashes down from `u64::MAX`,
        // so the two never share one.
        let block = u64::MAX - u64::from(rest.boot);
        let mut tears = core.streams.block(Purpose::Disk, u64::from(node.raw()), block);
        if let Some(disk) = &mut rest.disk {
            if matches!(how, Crash::LoseUnsynced | Crash::Torn) {
                core.plan.unnoticed.notice(disk.unflushed_faults());
            }
            disk.last_crash = Some(how);
            match how {
                Crash::LoseUnsynced => disk.crash(),
                Crash::KeepAll => disk.flush(),
                Crash::Torn => disk.tear(&mut tears),
                Crash::Wipe => disk.wipe(),
            }
        }
        core.recoveries.on_exit(node);
        core.note_exit(node);
        core.hash_event(u64::from(node.raw()), Kind::Crash, node, how as u64);
        core.record_process_event(node, life, &mut self.observer)?;
        core.check_triggers(TriggerEvent::Crashes, node);
        ControlFlow::Continue(())
    }
}
