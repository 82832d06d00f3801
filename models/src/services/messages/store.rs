//! The messages and timers of embedded databases.

use std::fmt;

use sim_core::{Node, PayloadItem};

use crate::interface::{Model, Vocabulary};
use crate::services::settings::store::for_each_store;

macro_rules! messages {
    ($($(#[$doc:meta])* $name:ident($model:ty)),+ $(,)?) => {
        /// A message between the nodes of an embedded database.
        #[derive(Clone, PartialEq, Hash)]
        pub enum DbMessage { $($(#[$doc])* $name(<<$model as Model>::Node as Node>::Message)),+ }

        /// An engine timer of a node in the service graph. It stands for either the node's own earliest timer or a
        /// timer of its embedded database.
        #[derive(Clone, Copy, PartialEq, Eq, Hash)]
        pub enum DbTimer {
            /// The earliest timer in the node's own `Timers`.
            Own,
            $($(#[$doc])* $name(<<$model as Model>::Node as Node>::Timer)),+
        }

        /// The names of the roles, marks and message kinds of the service graph, its brokers and each database model.
        pub(crate) const WORDS: &[Option<Vocabulary>] = &[Some(crate::services::messages::vocabulary::GRAPH_VOCABULARY), Some(crate::services::settings::broker::VOCABULARY), $(<$model as Model>::WORDS),+];

        impl DbMessage {
            pub(crate) fn kind(&self) -> &'static str {
                match self { $(DbMessage::$name(message) => <$model as Model>::Node::message_kind(message)),+ }
            }

            pub(crate) fn carries(&self, emit: &mut dyn FnMut(PayloadItem<'_>)) {
                match self { $(DbMessage::$name(message) => <$model as Model>::Node::carries(message, emit)),+ }
            }

            pub(crate) fn refusal(&self) -> Option<DbMessage> {
                match self { $(DbMessage::$name(message) => <$model as Model>::Node::refusal(message).map(DbMessage::$name)),+ }
            }

            pub(crate) fn reply_while_paused(&self) -> Option<DbMessage> {
                match self { $(DbMessage::$name(message) => <$model as Model>::Node::reply_while_paused(message).map(DbMessage::$name)),+ }
            }

            pub(crate) fn bytes(&self) -> u32 {
                match self { $(DbMessage::$name(message) => <$model as Model>::Node::message_bytes(message)),+ }
            }
        }

        impl fmt::Debug for DbMessage {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self { $(DbMessage::$name(message) => message.fmt(f)),+ }
            }
        }

        impl fmt::Debug for DbTimer {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    DbTimer::Own => ().fmt(f),
                    $(DbTimer::$name(timer) => timer.fmt(f)),+
                }
            }
        }
    };
}

for_each_store!(messages);
