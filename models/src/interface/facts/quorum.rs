//! Facts for the diagram of replicas and quorums.

use std::ops::RangeInclusive;

use serde::Serialize;
use sim_core::env::fingerprint::content_hash;
use sim_core::{Key, Peer, Value};

use super::Fact;

/// The number of a list's last items that the diagram shows.
const ITEMS_MAX: usize = 6;

/// A replica's copy of one key. A model that shows it gets the diagram of replicas, to which [`QuorumSizes`] and
/// [`QuorumRound`] add.
///
/// Every replica of a key shows this fact, even before the first write. The diagram marks a copy as outdated if its
/// value differs from that of the copy with the highest version.
///
/// ```
/// use sim_core::{Key, Peer, Value};
/// use models::interface::StateView;
/// use models::interface::facts::{QuorumRound, QuorumSizes, ReplicaValue};
///
/// fn inspect(view: &mut StateView<'_>) {
///     let copy = ReplicaValue::new(Some(Key(0)), &Value::Int(7), (2, 0));
///     let replicas = [0, 1, 2].map(Peer::node);
///     view.show(&copy);
///     view.show(&QuorumSizes::new(3, Some(2), Some(2)));
///     // This node coordinates the write of that value, and has one of two acknowledgements.
///     view.show(&QuorumRound::write(1, copy, 2, &replicas).acknowledged(&replicas[..1]));
/// }
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ReplicaValue {
    #[cfg_attr(test, ts(as = "Option<u64>"))]
    key: Option<Key>,
    /// `None` if the key has no value.
    value: Option<String>,
    version: (u64, u64),
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(as = "Option<u32>", optional))]
    hint_for: Option<Peer>,
}

/// The number of replicas of a key (N), and the replies that a read (R) and a write (W) wait for.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct QuorumSizes {
    n: Size,
    r: Option<Size>,
    w: Option<Size>,
    is_sloppy: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
struct Size {
    count: u32,
    control: Option<SizeControl>,
}

/// The setting with which the viewer changes one of the [`QuorumSizes`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SizeControl {
    path: &'static str,
    notation: &'static str,
    min: u32,
    max: u32,
}

/// The progress of a read or a write. Its coordinator shows this fact from the client's request on, and for at least
/// one step after the operation has [succeeded](QuorumRound::succeeded) or [failed](QuorumRound::failed).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct QuorumRound {
    #[serde(skip)]
    id: u64,
    is_write: bool,
    /// Whether the coordinator collects acknowledgements, not values.
    is_storing: bool,
    value: ReplicaValue,
    needed: u32,
    #[cfg_attr(test, ts(as = "Vec<u32>"))]
    asked: Vec<Peer>,
    #[cfg_attr(test, ts(as = "Vec<(u32, ReplicaValue)>"))]
    replies: Vec<(Peer, ReplicaValue)>,
    #[cfg_attr(test, ts(as = "Vec<u32>"))]
    acknowledged: Vec<Peer>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    counted: Option<u32>,
    outcome: Option<Outcome>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "lowercase")]
enum Outcome {
    Succeeded,
    Failed,
}

impl ReplicaValue {
    /// A copy with `value`, which is `Nil` if the key has none. Versions compare by their first number, then by their
    /// second: a timestamp and a writer, for example, or an epoch and a log index.
    #[must_use]
    pub fn new(key: Option<Key>, value: &Value, version: (u64, u64)) -> ReplicaValue {
        let value = match value {
            Value::Nil => None,
            Value::List(items) if items.len() > ITEMS_MAX => {
                let last: Vec<String> =
                    items[items.len() - ITEMS_MAX..].iter().map(Value::to_string).collect();
                Some(format!("[… {}]", last.join(" ")))
            }
            value => Some(value.to_string()),
        };
        ReplicaValue { key, value, version, hint_for: None }
    }

    /// Marks the copy as a hint, which this node stores until it can deliver it to `replica`.
    #[must_use]
    pub fn hint_for(self, replica: Peer) -> ReplicaValue {
        ReplicaValue { hint_for: Some(replica), ..self }
    }
}

impl Fact for ReplicaValue {
    const KIND: &'static str = "replica value";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);

    fn key(&self) -> String {
        let key = self.key.map(|key| key.to_string()).unwrap_or_default();
        self.hint_for.map_or_else(|| key.clone(), |replica| format!("{key} for {replica}"))
    }
}

impl QuorumSizes {
    /// `r` or `w` is `None` if a number does not describe the quorum, as with a majority in each region.
    #[must_use]
    pub fn new(n: u32, r: Option<u32>, w: Option<u32>) -> QuorumSizes {
        let size = |count| Size { count, control: None };
        QuorumSizes { n: size(n), r: r.map(size), w: w.map(size), is_sloppy: false }
    }

    /// Declares whether nodes other than the N replicas count towards a quorum. R + W > N then guarantees no overlap.
    #[must_use]
    pub fn sloppy(self, is_sloppy: bool) -> QuorumSizes {
        QuorumSizes { is_sloppy, ..self }
    }

    /// Lets the viewer change N, R and W.
    #[must_use]
    pub fn controls(self, n: SizeControl, r: SizeControl, w: SizeControl) -> QuorumSizes {
        let with = |size: Size, control| Size { control: Some(control), ..size };
        let (r, w) = (self.r.map(|size| with(size, r)), self.w.map(|size| with(size, w)));
        QuorumSizes { n: with(self.n, n), r, w, ..self }
    }
}

impl Fact for QuorumSizes {
    const KIND: &'static str = "quorum sizes";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

impl SizeControl {
    /// `path` is the setting's path for `--set`. `notation` is its value with `{}` in place of the size, such as
    /// `Replicas({})`. `sizes` are the sizes that are valid together with the other settings.
    #[must_use]
    pub fn new(path: &'static str, notation: &'static str, sizes: RangeInclusive<u32>) -> SizeControl {
        SizeControl { path, notation, min: *sizes.start(), max: *sizes.end() }
    }
}

impl QuorumRound {
    /// A read that waits for `needed` replies from the nodes in `asked`. `newest` is the newest value in the replies so
    /// far. `id` is unique among this node's operations.
    #[must_use]
    pub fn read(id: u64, newest: ReplicaValue, needed: u32, asked: &[Peer]) -> QuorumRound {
        QuorumRound {
            id,
            is_write: false,
            is_storing: false,
            value: newest,
            needed,
            asked: asked.to_vec(),
            replies: Vec::new(),
            acknowledged: Vec::new(),
            counted: None,
            outcome: None,
        }
    }

    /// A write of `value` that waits for `needed` acknowledgements from the nodes in `asked`.
    #[must_use]
    pub fn write(id: u64, value: ReplicaValue, needed: u32, asked: &[Peer]) -> QuorumRound {
        QuorumRound { is_write: true, is_storing: true, ..QuorumRound::read(id, value, needed, asked) }
    }

    /// Sets the phase of an operation that has two. A write is not yet storing while it asks for the current version. A
    /// read is storing while it writes its result back. `needed` and `asked` describe the current phase.
    #[must_use]
    pub fn storing(self, is_storing: bool) -> QuorumRound {
        QuorumRound { is_storing, ..self }
    }

    /// Adds the values that nodes have sent, in the order of their arrival.
    #[must_use]
    pub fn replies(mut self, replies: impl IntoIterator<Item = (Peer, ReplicaValue)>) -> QuorumRound {
        self.replies.extend(replies);
        self
    }

    /// Adds the nodes that have acknowledged the value, in the order of their acknowledgements.
    #[must_use]
    pub fn acknowledged(mut self, nodes: &[Peer]) -> QuorumRound {
        self.acknowledged.extend(nodes);
        self
    }

    /// Sets how many answers of the current phase count towards `needed`. Default: all.
    #[must_use]
    pub fn counted(self, count: u32) -> QuorumRound {
        QuorumRound { counted: Some(count), ..self }
    }

    /// Marks that the operation has its quorum.
    #[must_use]
    pub fn succeeded(self) -> QuorumRound {
        QuorumRound { outcome: Some(Outcome::Succeeded), ..self }
    }

    /// Marks that the coordinator has given up.
    #[must_use]
    pub fn failed(self) -> QuorumRound {
        QuorumRound { outcome: Some(Outcome::Failed), ..self }
    }
}

impl Fact for QuorumRound {
    const KIND: &'static str = "quorum round";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);

    fn key(&self) -> String {
        self.id.to_string()
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{Key, Peer, Value};

    use super::{Fact, ReplicaValue};

    #[test]
    fn a_long_list_shows_its_end() {
        let list = Value::List((1..=100).map(Value::Int).collect());
        assert_eq!(ReplicaValue::new(None, &list, (0, 0)).value.as_deref(), Some("[… 95 96 97 98 99 100]"));
    }

    #[test]
    fn a_hint_does_not_replace_the_nodes_own_copy() {
        let copy = ReplicaValue::new(Some(Key(3)), &Value::Int(1), (1, 0));
        assert_ne!(copy.key(), copy.clone().hint_for(Peer::node(2)).key());
    }
}
