//! Role classes, which say what a protocol's role does (lead, follow, campaign and so on), and their storage in a
//! record.

use super::{Terminology, conventions};
use crate::records::Record;

/// The function of a role in its protocol. Records store the discriminants, so they must not change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum RoleClass {
    /// None of the other classes.
    Other = 0,
    /// Leads the replicas of the data. The leadership metrics count this class.
    Leader = 1,
    /// Manages other nodes, like the master in chain replication. Counts as the leader in a run without a `Leader`.
    Coordinator = 2,
    /// Has a function that one node holds at a time, but does not lead, like the tail in chain replication.
    Singleton = 3,
    /// Holds a lock, and normally releases it soon.
    LockHolder = 4,
    /// Asks whether it could win an election, without starting a new epoch.
    PreCandidate = 5,
    /// Campaigns for leadership.
    Candidate = 6,
    /// Takes part in choosing a leader without campaigning, as in a view change.
    Electing = 7,
    /// Follows a leader, or serves requests as one of many.
    Follower = 8,
    /// Has no work.
    Idle = 9,
    /// Is not ready yet.
    Starting = 10,
    /// Finishes its work before it stops.
    Leaving = 11,
    /// Replaces instances during a deployment. Error budgets attribute failures to the deployment while a node has this
    /// role.
    Deploying = 12,
}

/// A protocol's name for its epochs. Records store the discriminants, so they must not change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum EpochName {
    /// "epoch", as in Zab.
    #[default]
    Epoch = 0,
    /// "term", as in Raft.
    Term = 1,
    /// "view", as in PBFT.
    View = 2,
    /// "ballot", as in Paxos.
    Ballot = 3,
    /// "token", as with fenced locks.
    Token = 4,
}

/// The class of each role in a record. The default has no declarations, so it classifies roles by their conventional
/// names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Roles {
    declared: Vec<(String, RoleClass)>,
    epoch: EpochName,
}

impl RoleClass {
    pub(crate) const ALL: [RoleClass; 13] = [
        RoleClass::Other,
        RoleClass::Leader,
        RoleClass::Coordinator,
        RoleClass::Singleton,
        RoleClass::LockHolder,
        RoleClass::PreCandidate,
        RoleClass::Candidate,
        RoleClass::Electing,
        RoleClass::Follower,
        RoleClass::Idle,
        RoleClass::Starting,
        RoleClass::Leaving,
        RoleClass::Deploying,
    ];

    /// Returns whether the class is `Leader` or `Coordinator`.
    #[must_use]
    pub fn leads(self) -> bool {
        matches!(self, RoleClass::Leader | RoleClass::Coordinator)
    }

    /// Whether the node takes part in an election.
    #[must_use]
    pub fn is_in_election(self) -> bool {
        matches!(self, RoleClass::PreCandidate | RoleClass::Candidate | RoleClass::Electing)
    }

    /// Whether one node has the role at a time, so that the role identifies the node.
    #[must_use]
    pub fn is_exclusive(self) -> bool {
        self.leads() || matches!(self, RoleClass::Singleton | RoleClass::LockHolder)
    }
}

impl EpochName {
    pub(crate) const ALL: [EpochName; 5] =
        [EpochName::Epoch, EpochName::Term, EpochName::View, EpochName::Ballot, EpochName::Token];

    /// The name as a word.
    #[must_use]
    pub fn word(self) -> &'static str {
        match self {
            EpochName::Epoch => "epoch",
            EpochName::Term => "term",
            EpochName::View => "view",
            EpochName::Ballot => "ballot",
            EpochName::Token => "token",
        }
    }
}

impl Roles {
    /// The classes of a record's roles.
    #[must_use]
    pub fn of(record: &Record) -> Roles {
        let epoch = record.epoch_name.unwrap_or_else(|| conventional_epoch(record));
        Roles { declared: record.role_classes.clone(), epoch }
    }

    /// Stores a model's role classes and epoch name in a record, except those that the naming conventions would give
    /// anyway. Also stores the phrases of the platform's actions.
    pub fn store(terminology: &Terminology, record: &mut Record) {
        for span in &mut record.mark_spans {
            span.action = terminology.action_of(&span.mark).map(String::from);
        }
        if record.statuses.is_empty() {
            return;
        }
        let unusual =
            terminology.roles.iter().filter(|(role, class)| *class != conventions::role_class(role));
        record.role_classes = unusual.map(|(role, class)| (role.to_string(), *class)).collect();
        record.epoch_name = terminology.epoch.filter(|epoch| *epoch != conventional_epoch(record));
    }

    #[must_use]
    pub fn class_of(&self, role: &str) -> RoleClass {
        let declared = self.declared.iter().find(|(name, _)| name == role);
        declared.map_or_else(|| conventions::role_class(role), |(_, class)| *class)
    }

    /// The protocol's name for its epochs.
    #[must_use]
    pub fn epoch(&self) -> EpochName {
        self.epoch
    }
}

fn conventional_epoch(record: &Record) -> EpochName {
    conventions::epoch_name(record.statuses.iter().map(|change| change.role.as_str()))
}

#[cfg(test)]
mod tests {
    use super::{EpochName, RoleClass, Roles, Terminology};
    use crate::records::{Record, StatusChange, stored};
    use crate::types::peer::Peer;
    use crate::types::time::Time;

    fn record(role: &str) -> Record {
        let status = StatusChange { at: Time::ZERO, node: Peer::node(0), role: role.into(), epoch: 1 };
        Record { statuses: vec![status], ..Record::default() }
    }

    #[test]
    fn a_record_carries_every_class_and_epoch_name() {
        for (class, epoch) in RoleClass::ALL.into_iter().zip(EpochName::ALL.into_iter().cycle()) {
            let mut record = record("leader");
            Roles::store(&Terminology::new().role("leader", class).epoch(epoch), &mut record);
            let roles = Roles::of(&stored::round_trip(&record));
            assert_eq!((roles.class_of("leader"), roles.epoch()), (class, epoch));
        }
    }

    #[test]
    fn conventional_declarations_leave_a_record_unchanged() {
        let mut declared = record("primary");
        Roles::store(
            &Terminology::new().role("primary", RoleClass::Leader).epoch(EpochName::View),
            &mut declared,
        );
        assert_eq!(declared, record("primary"));
    }
}
