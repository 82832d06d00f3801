//! Damage to a node's files, and the changes that a power loss takes.

use std::path::{Path, PathBuf};

use programs::secrets;
use sim_core::Time;
use sim_core::faults::Fault;
use sim_core::nodes::machine::{DelegatedFault, LostChange};
use supervisor::{Damage, Loss};

use super::diagnosis::Diagnosis;
use super::{Ctx, Site, nanoseconds};
use crate::plan::FOLDER;

/// Applies a fault if it is one that damages files. It spares the scenario's own `files`.
pub(super) fn apply(injection: &DelegatedFault, site: &Site, ctx: Ctx<'_, '_>) -> Result<(), Diagnosis> {
    let damage = match injection.fault {
        Fault::BitFlips(bits) => Damage::FlipBits(bits),
        Fault::Truncate(bytes) => Damage::Truncate(bytes.0),
        Fault::Misdirect(sectors) => Damage::Misdirect(sectors),
        _ => return Ok(()),
    };
    let spared: Vec<PathBuf> =
        site.node().files.iter().map(|(name, _)| Path::new(FOLDER).join(name)).collect();
    for damaged in site.machine.damage(damage, injection.seed, &spared)? {
        injection.note_effect();
        site.session.shared().wiped.insert(site.index);
        ctx.log(format!("squall: the fault {}", damaged.describe(damage, short)));
    }
    Ok(())
}

pub(super) fn lost_change(loss: &Loss) -> LostChange {
    LostChange { written_at: Time(nanoseconds(loss.written_at)), description: describe(loss) }
}

/// Completes "the power loss took …".
pub(super) fn describe(loss: &Loss) -> String {
    loss.describe(short)
}

/// Names a path within the node's folder from there.
fn short(path: &Path) -> String {
    let within = path.strip_prefix(FOLDER).ok().filter(|rest| !rest.as_os_str().is_empty());
    secrets::masked(&within.unwrap_or(path).to_string_lossy()).escape_debug().to_string()
}
