//! The ways in which a node's code leaves the simulation, and their replacements.

use models::interface::runtime::FaultReach;
use sim_core::records::escape::Escape;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
    Write,
    /// A look at the real disk for a file of the simulated one.
    Read,
    Socket,
    Thread,
    Process,
    BusyLoop,
    /// Too many blocking tasks that have outlived their runs.
    EndlessTask,
    /// A second copy of a typed message, which need not be `Clone`.
    Duplicate,
}

impl Kind {
    pub(super) fn stops(self, is_strict: bool, faults: FaultReach) -> bool {
        match self {
            Kind::Duplicate => false,
            Kind::EndlessTask => true,
            _ if is_strict => true,
            Kind::Write => faults.disk,
            Kind::Socket => faults.network,
            Kind::Thread | Kind::Process => faults.process,
            Kind::Read | Kind::BusyLoop => false,
        }
    }

    pub(super) fn escape(self, node: &str, action: &str) -> Escape {
        let (name, rest) = match self {
            Kind::Write => (
                "real write",
                "`tokio::fs` and `std::fs` do not reach the simulated disk; use `squall_tokio::fs`",
            ),
            Kind::Read => (
                "real read",
                "`Path::exists`, `tokio::fs` and `std::fs` do not see the simulated disk; use `squall_tokio::fs`",
            ),
            Kind::Socket => (
                "real socket",
                "`tokio::net` and `std::net` do not reach the simulated network; use `squall_tokio::net`",
            ),
            Kind::Thread => (
                "real thread",
                "it follows neither the seed nor the faults; use `tokio::task::spawn_blocking`",
            ),
            Kind::Process => {
                ("real process", "it follows neither the seed nor the faults; make it a task or a node")
            }
            Kind::BusyLoop => {
                ("busy loop", "Squall has to force time forward; wait on a channel or `tokio::time::sleep`")
            }
            Kind::EndlessTask => (
                "endless blocking task",
                "blocking tasks of earlier runs never end, and hold too many threads; end each when its channel closes",
            ),
            Kind::Duplicate => (
                "duplicate",
                "the fault `Duplicate` cannot reach `node.send` and `node.call`; send twice, or use `UdpSocket`",
            ),
        };
        Escape { node: node.into(), name: name.into(), finding: format!("{action}: {rest}") }
    }
}
