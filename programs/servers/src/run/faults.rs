//! The faults that a node applies itself: to its files, to the threads of its server, and to one of its connections.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddrV4;

use sim_core::faults::{Fault, StallScope};
use sim_core::nodes::machine::DelegatedFault;
use supervisor::Stalled;
use transport::Packet;

use super::diagnosis::Diagnosis;
use super::services::Services;
use super::{Ctx, Site, damage};

/// The stalls and holds that have begun in this life of the node, by the ids of their injections.
#[derive(Default)]
pub(super) struct Faults {
    stalls: BTreeSet<u32>,
    holds: BTreeMap<u32, Hold>,
}

#[derive(Default)]
struct Hold {
    /// The sender and the receiver, once data has arrived.
    connection: Option<[SocketAddrV4; 2]>,
    packets: Vec<Packet>,
}

impl Faults {
    /// Begins the new faults, and ends those that are over.
    pub(super) fn update(
        &mut self,
        site: &Site,
        services: &mut Services,
        ctx: Ctx<'_, '_>,
    ) -> Result<(), Diagnosis> {
        let active = ctx.delegated_faults();
        let is_over = |id: &u32| active.iter().all(|fault| fault.id != *id);
        for id in self.stalls.extract_if(.., is_over) {
            services.server_mut().into_iter().for_each(|server| server.set_stall(id, None));
        }
        let released = Vec::from_iter(self.holds.extract_if(.., |id, _| is_over(id)));
        released
            .into_iter()
            .flat_map(|(_, hold)| hold.packets)
            .for_each(|packet| self.receive(packet, site, ctx));
        for injection in active.iter().filter(|injection| injection.take()) {
            match &injection.fault {
                Fault::Stall(scope) => {
                    let part = match scope {
                        StallScope::Thread => Stalled::Thread,
                        StallScope::Process => Stalled::Process,
                        _ => Stalled::Program,
                    };
                    self.stalls.insert(injection.id);
                    let stall = Some((part, injection.seed));
                    services
                        .server_mut()
                        .into_iter()
                        .for_each(|server| server.set_stall(injection.id, stall));
                }
                Fault::Hold { .. } => drop(self.holds.insert(injection.id, Hold::default())),
                Fault::Reset { .. } => {}
                Fault::Run(name) if services.run(name, site) => injection.note_effect(),
                _ => damage::apply(injection, site, ctx)?,
            }
        }
        Ok(())
    }

    /// Hands a packet to the network stack, unless a fault holds its connection.
    pub(super) fn receive(&mut self, packet: Packet, site: &Site, ctx: Ctx<'_, '_>) {
        let ends = [packet.from(), packet.to()];
        for injection in ctx.delegated_faults() {
            if let Some(reset) = packet.as_reset()
                && injection.resets(|name| is_sender(name, &packet, site))
            {
                ctx.log(format!("squall: resetting the connection of {packet:?}"));
                // The broken socket answers the packet with a reset of its own.
                site.machine.with_stack(|stack| stack.receive(&reset));
            }
            let Some(hold) = self.holds.get_mut(&injection.id) else { continue };
            if hold.connection.is_none() && begins(injection, &packet, site) {
                let sender = site.plan.nodes.iter().find(|node| node.address == *ends[0].ip());
                let [from, to] = ends.map(|end| end.port());
                let name = sender.map_or("", |node| &node.name);
                ctx.log(format!("squall: holding the connection from {name}:{from} to port {to}"));
                injection.note_effect();
                hold.connection = Some(ends);
            }
            if hold.connection == Some(ends) {
                return hold.packets.push(packet);
            }
        }
        site.machine.with_stack(|stack| stack.receive(&packet));
    }

    /// Follows a step of the processes.
    pub(super) fn note_effects(site: &Site, services: &mut Services, ctx: Ctx<'_, '_>) {
        let active = ctx.delegated_faults();
        let lacked_space = site.machine.take_refusal();
        if lacked_space {
            ctx.log("squall: a call has failed with ENOSPC".into());
        }
        for injection in active {
            let has_effect = match injection.fault {
                Fault::DiskFull => lacked_space,
                Fault::Stall(_) => {
                    services.server_mut().is_some_and(|server| server.has_delayed(injection.id))
                }
                _ => false,
            };
            if has_effect {
                injection.note_effect();
            }
        }
    }
}

pub(super) fn is_disk_full(ctx: Ctx<'_, '_>) -> bool {
    ctx.delegated_faults().iter().any(|injection| injection.fault == Fault::DiskFull)
}

/// Returns whether a hold takes the connection of this packet.
fn begins(injection: &DelegatedFault, packet: &Packet, site: &Site) -> bool {
    let Fault::Hold { from, port } = &injection.fault else { return false };
    packet.kind() == "data"
        && from.as_ref().is_none_or(|name| is_sender(name, packet, site))
        && port.is_none_or(|port| [packet.from().port(), packet.to().port()].contains(&port))
}

fn is_sender(name: &str, packet: &Packet, site: &Site) -> bool {
    site.plan.nodes.iter().any(|node| node.name == name && node.address == *packet.from().ip())
}
