//! Finds a client's update in the messages of programs, which usually keep the protocol's names for its fields.

use std::collections::BTreeSet;

use sim_core::{Call, Entry};

use super::{Index, Line, Lines, Service};

impl Index<'_> {
    /// Returns whether one object of a message has the key and the values of a write or a compare-and-set.
    pub fn mentions(&self, sent: &Line, entry: &Entry) -> bool {
        let Some(key) = entry.operation.key.filter(|_| self.has_programs() && sent.is_send()) else {
            return false;
        };
        let mut wanted = match &entry.operation.call {
            Call::Write(value) => vec![format!("value={value}")],
            Call::Cas { from, to } => vec![format!("from={from}"), format!("to={to}")],
            _ => return false,
        };
        wanted.push(format!("key={key}"));
        sent.text.split(['{', '}']).any(|object| {
            let fields = object.split([',', ' ']).map(|field| field.replace('"', "").replace(':', "="));
            let fields = BTreeSet::from_iter(fields);
            wanted.iter().all(|field| fields.contains(field))
        })
    }

    /// Picks the messages that pass an update on, among those that have its value. That number may also be a term or an
    /// index, as it is in a kind of message that has it before the update `begins`.
    pub fn true_carriers<'a>(&self, sends: &[&'a Line], begins: &Line, entry: &Entry) -> Lines<'a> {
        let mentions = Lines::from_iter(sends.iter().copied().filter(|sent| self.mentions(sent, entry)));
        if !mentions.is_empty() {
            return mentions;
        }
        let early = BTreeSet::from_iter(sends.iter().filter(|sent| **sent < begins).map(|sent| sent.name));
        sends.iter().copied().filter(|sent| !early.contains(sent.name)).collect()
    }

    /// Returns the messages in which a node passes an update on to one other node, before it replies to the client. There
    /// are none if an equal update is in progress, since its messages look the same.
    pub fn passes<'a>(&'a self, own: Service<'a>, operation: usize) -> Lines<'a> {
        let entries = &self.record.history.entries;
        let entry = &entries[operation];
        let is_pass = |line: &&Line| {
            line.who == own.request.who && self.mentions(line, entry) && !self.is_broadcast(line.name)
        };
        let passes = Lines::from_iter(self.between(own.request, own.reply).iter().filter(is_pass));
        let is_twin = |(index, other): (usize, &Entry)| {
            index != operation
                && other.operation == entry.operation
                && other.invoked <= entry.completed
                && (entry.invoked <= other.completed || !other.is_ok())
                && self
                    .of_operation(index)
                    .iter()
                    .any(|line| line.is_request() && line.who == own.request.who)
        };
        if passes.is_empty() || entries.iter().enumerate().any(is_twin) { Vec::new() } else { passes }
    }
}
