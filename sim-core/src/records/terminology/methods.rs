//! The names of the methods that clients invoke by number, such as the routes of a service graph.

use crate::types::value::{Call, Operation, Value};

/// The names that a model declares for the method numbers of [`Call::Invoke`].
///
/// ```
/// use sim_core::records::terminology::MethodNames;
/// use sim_core::{Call, Operation, Value};
///
/// let names = MethodNames::new(vec!["shop/checkout".into()]);
/// let operation = Operation { key: None, call: Call::Invoke { method: 0, payload: Value::Int(7) } };
/// assert_eq!(names.describe(&operation), "shop/checkout request 7");
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MethodNames {
    /// In ascending order.
    pub(crate) numbered: Vec<(u32, String)>,
    /// The protocol's name for [`Call::Insert`].
    pub(crate) insert: Option<String>,
}

impl MethodNames {
    /// Names the methods from number 0 on.
    #[must_use]
    pub fn new(names: Vec<String>) -> MethodNames {
        MethodNames { numbered: (0..).zip(names).collect(), insert: None }
    }

    /// Gives the insertion into a set the protocol's own name, such as `broadcast`.
    #[must_use]
    pub fn with_insert(mut self, name: &str) -> MethodNames {
        self.insert = Some(name.into());
        self
    }

    /// The name of the method that a call invokes, if it has one.
    #[must_use]
    pub fn name_of(&self, call: &Call) -> Option<&str> {
        let method = match call {
            Call::Invoke { method, .. } => *method,
            Call::Insert(_) => return self.insert.as_deref(),
            _ => return None,
        };
        self.numbered.iter().find(|(number, _)| *number == method).map(|(_, name)| name.as_str())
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
    use crate::records::{Record, stored};
    use crate::types::value::{Call, Key, Operation, Value};

    #[test]
    fn a_record_carries_the_names_of_its_methods() {
        let names = MethodNames::new(["shop", "shop/pay", "shop"].map(String::from).to_vec());
        let record = Record { methods: names.clone().with_insert("broadcast"), ..Record::default() };
        assert_eq!(stored::round_trip(&record), record);
        let invoke =
            |method| Operation { key: Some(Key(3)), call: Call::Invoke { method, payload: Value::Int(7) } };
        assert_eq!(names.describe(&invoke(1)), "shop/pay request 7 for x3");
        assert_eq!(names.describe(&invoke(3)), "invoke x3 m3 7");
    }
}
