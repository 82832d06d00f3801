//! Asserts that a node has lost no request, worker or connection, and counts none twice.

use super::{Role, ServiceNode};

impl ServiceNode {
    /// Takes time in proportion to the node's work, so it runs at the end of a run. A debug build also runs it at the
    /// end of each metrics window.
    pub(in crate::services) fn assert_conserved(&self) {
        self.caller.assert_conserved();
        match &self.role {
            Role::Users(users) => users.assert_conserved(self.caller.open_calls()),
            Role::Server(server) => server.assert_conserved(),
            Role::Store(database) => database.assert_conserved(),
            Role::Proxy(_) | Role::Topic(_) | Role::Broker | Role::Manager(_) => {}
        }
    }
}
