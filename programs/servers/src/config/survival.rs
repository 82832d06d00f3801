//! Checks the faults that a group lists under `survives`.

use sim_core::faults::Fault;
use sim_core::faults::target::Names;
use sim_core::{ConfigError, Crash};

use super::{ServerGroup, invalid};
use crate::template;

pub(super) fn check(group: &ServerGroup, is_spared: bool) -> Result<(), ConfigError> {
    for (index, fault) in group.survives.iter().flatten().enumerate() {
        let checked = match fault {
            _ if is_spared => Err("faults spare this group; set `spared: false`".into()),
            Fault::Run(_) if group.commands.is_empty() => Err("add it to the group's `commands`".into()),
            Fault::Run(name) if !group.commands.contains_key(name) => {
                Err(template::unknown("command", name, &Vec::from_iter(group.commands.keys().map(String::as_str))))
            }
            Fault::Crash(Crash::KeepAll | Crash::LoseUnsynced | Crash::Torn)
            | Fault::Restart
            | Fault::SyncFails(_)
            | Fault::DiskFull
            | Fault::Run(_)
            | Fault::BitFlips(_)
            | Fault::Truncate(_)
            | Fault::Misdirect(_) => fault.validate(&Names::default()).map_err(|error| error.to_string()),
            _ => Err("expected Restart, Crash without Wipe, SyncFails, DiskFull, BitFlips, Truncate, Misdirect or Run. A hunt \
                      always tries pauses, stalls and a bad network; put any other fault into `faults`"
                .into()),
        };
        checked.map_err(|reason| invalid(format!("survives[{index}]"), reason))?;
    }
    Ok(())
}
