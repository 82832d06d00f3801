//! The names of the methods that clients invoke by number, such as the routes of a service graph.

use crate::records::{Measure, Record};
use crate::types::peer::Peer;
use crate::types::time::Time;
use crate::types::value::{Call, Operation, Value};

/// Prefix of the name of the measure that stores a method's numbers. The method's name follows the prefix.
pub(super) const METHOD: &str = "squall: method ";

/// The names that a model declares for the method numbers of [`Call::Invoke`].
///
/// ```
/// use sim_core::__private::MethodNames;
/// use sim_core::{Call, Operation, Value};
///
/// let names = MethodNames::new(vec!["shop/checkout".into()]);
/// let operation = Operation { key: None, call: Call::Invoke { method: 0, payload: Value::Int(7) } };
/// assert_eq!(names.describe(&operation), "shop/checkout request 7");
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MethodNames(Vec<(u32, String)>);

/// The number under which the name of [`Call::Insert`] is stored.
const INSERT: u32 = u32::MAX / 2;

impl MethodNames {
    /// Names the methods from number 0 on.
    #[must_use]
    pub fn new(names: Vec<String>) -> MethodNames {
        MethodNames((0..).zip(names).collect())
    }

    /// Gives the insertion into a set the protocol's own name, such as `broadcast`.
    #[doc(hidden)]
    #[must_use]
    pub fn with_insert(mut self, name: &str) -> MethodNames {
        self.0.push((INSERT, name.into()));
        self
    }

    /// The names that [`MethodNames::store`] left in a record.
    #[must_use]
    pub fn of(record: &Record) -> MethodNames {
        let mut names = Vec::new();
        for (name, series) in &record.measures {
            let Some(name) = name.strip_prefix(METHOD) else { continue };
            let numbers = series.iter().filter_map(|measure| u32::try_from(measure.value).ok());
            names.extend(numbers.map(|number| (number, name.to_string())));
        }
        names.sort();
        MethodNames(names)
    }

    /// Stores the names in a record, as measures with reserved names.
    pub fn store(&self, record: &mut Record) {
        record.measures.retain(|name, _| !name.starts_with(METHOD));
        for (number, name) in &self.0 {
            let measure = Measure { at: Time::ZERO, node: Peer::node(0), value: i64::from(*number) };
            record.measures.entry(format!("{METHOD}{name}")).or_default().push(measure);
        }
    }

    /// The name of the method that a call invokes, if it has one.
    #[must_use]
    pub fn name_of(&self, call: &Call) -> Option<&str> {
        let method = match call {
            Call::Invoke { method, .. } => *method,
            Call::Insert(_) => INSERT,
            _ => return None,
        };
        self.0.iter().find(|(number, _)| *number == method).map(|(_, name)| name.as_str())
    }

    /// Formats an operation, as in `shop/checkout request 7 for x3`. An operation without a named method has its usual
    /// form, such as `write x3 5`.
    #[must_use]
    pub fn describe(&self, operation: &Operation) -> String {
        if let (Call::Insert(value), Some(name)) = (&operation.call, self.name_of(&operation.call)) {
            return format!("{name} {value}");
        }
        let (Some(name), Call::Invoke { payload, .. }) = (self.name_of(&operation.call), &operation.call)
        else {
            return operation.to_string();
        };
        match operation.key {
            Some(key) => format!("{name} request {payload} for x{key}"),
            None if *payload == Value::Nil => format!("{name} request"),
            None => format!("{name} request {payload}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::MethodNames;
    use crate::records::Record;
    use crate::records::terminology::Roles;
    use crate::types::value::{Call, Key, Operation, Value};

    #[test]
    fn a_record_carries_the_names_of_its_methods() {
        let names = MethodNames::new(["shop", "shop/pay", "shop"].map(String::from).to_vec());
        let mut record = Record::default();
        names.store(&mut record);
        names.store(&mut record);
        assert_eq!(MethodNames::of(&record), names);
        assert!(record.measures.keys().all(|name| Roles::is_declaration(name)));
        let invoke =
            |method| Operation { key: Some(Key(3)), call: Call::Invoke { method, payload: Value::Int(7) } };
        assert_eq!(names.describe(&invoke(1)), "shop/pay request 7 for x3");
        assert_eq!(names.describe(&invoke(3)), "invoke x3 m3 7");
    }
}
