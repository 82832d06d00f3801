//! The `node_kinds!` macro, which combines several node types into one enum for heterogeneous clusters.
//!
//! The functions in this module are helpers for the macro.

use crate::types::vocabulary::Vocabulary;

/// Combines several node types into one enum that implements `Node`, so a load balancer, services and a database can
/// share one run. The node types must have the same `Message` and `Timer`. Each keeps its own `Config`, and the macro's
/// second enum combines those. Message kinds, message sizes and refusals come from the first node type that defines
/// them.
///
/// ```
/// use sim_core::{Context, Node};
/// use sim_core::Peer;
///
/// #[derive(Clone, Debug, Hash)]
/// pub enum Message { Ping, Pong }
///
/// pub struct Asker { pub answers: u32 }
/// pub struct Answerer;
///
/// impl Node for Asker {
///     type Config = Peer;
///     type Message = Message;
///     type Timer = ();
///     fn boot(whom: &Peer, ctx: &mut Context<'_, Message, ()>) -> Asker {
///         ctx.send(*whom, Message::Ping);
///         Asker { answers: 0 }
///     }
///     fn on_message(&mut self, _: Peer, _: Message, _: &mut Context<'_, Message, ()>) { self.answers += 1; }
///     fn on_timer(&mut self, (): (), _: &mut Context<'_, Message, ()>) {}
/// }
/// impl Node for Answerer {
///     type Config = ();
///     type Message = Message;
///     type Timer = ();
///     fn boot(_: &(), _: &mut Context<'_, Message, ()>) -> Answerer { Answerer }
///     fn on_message(&mut self, from: Peer, _: Message, ctx: &mut Context<'_, Message, ()>) {
///         ctx.send(from, Message::Pong);
///     }
///     fn on_timer(&mut self, (): (), _: &mut Context<'_, Message, ()>) {}
/// }
///
/// sim_core::node_kinds! {
///     /// Either of the two.
///     pub enum Either {
///         /// Asks.
///         Asker(Asker),
///         /// Answers.
///         Answerer(Answerer),
///     }
///     /// The configuration of either.
///     pub enum EitherConfig;
///     messages Message, timers ();
/// }
/// # let _ = EitherConfig::Asker(Peer::node(1));
/// ```
#[macro_export]
macro_rules! node_kinds {
    (
        $(#[$meta:meta])* $vis:vis enum $name:ident { $($(#[$kind_meta:meta])* $kind:ident($node:ty)),+ $(,)? }
        $(#[$config_meta:meta])* $config_vis:vis enum $config:ident;
        messages $message:ty, timers $timer:ty;
    ) => {
        $(#[$meta])*
        $vis enum $name { $($(#[$kind_meta])* $kind($node)),+ }

        $(#[$config_meta])*
        $config_vis enum $config { $($(#[$kind_meta])* $kind(<$node as $crate::Node>::Config)),+ }

        impl $crate::Node for $name {
            type Config = $config;
            type Message = $message;
            type Timer = $timer;

            fn boot(config: &$config, ctx: &mut $crate::Context<'_, $message, $timer>) -> Self {
                match config { $($config::$kind(config) => Self::$kind(<$node as $crate::Node>::boot(config, ctx))),+ }
            }
            fn on_message(
                &mut self,
                from: $crate::Peer,
                message: $message,
                ctx: &mut $crate::Context<'_, $message, $timer>,
            ) {
                match self { $(Self::$kind(node) => node.on_message(from, message, ctx)),+ }
            }
            fn on_timer(&mut self, timer: $timer, ctx: &mut $crate::Context<'_, $message, $timer>) {
                match self { $(Self::$kind(node) => node.on_timer(timer, ctx)),+ }
            }
            fn on_request(
                &mut self,
                request: $crate::Request,
                ctx: &mut $crate::Context<'_, $message, $timer>,
            ) {
                match self { $(Self::$kind(node) => node.on_request(request, ctx)),+ }
            }
            fn on_synced(
                &mut self,
                sync: $crate::SyncId,
                result: $crate::SyncResult,
                ctx: &mut $crate::Context<'_, $message, $timer>,
            ) {
                match self { $(Self::$kind(node) => node.on_synced(sync, result, ctx)),+ }
            }
            fn on_faster(&mut self, ctx: &mut $crate::Context<'_, $message, $timer>) {
                match self { $(Self::$kind(node) => node.on_faster(ctx)),+ }
            }
            fn on_slower(
                &mut self,
                paused_for: $crate::SimDuration,
                ctx: &mut $crate::Context<'_, $message, $timer>,
            ) {
                match self { $(Self::$kind(node) => node.on_slower(paused_for, ctx)),+ }
            }
            fn on_disconnect(
                &mut self,
                peer: $crate::Peer,
                ctx: &mut $crate::Context<'_, $message, $timer>,
            ) {
                match self { $(Self::$kind(node) => $crate::Node::on_disconnect(node, peer, ctx)),+ }
            }
            fn on_stop(
                &mut self,
                ctx: &mut $crate::Context<'_, $message, $timer>,
            ) -> Option<$crate::SimDuration> {
                match self { $(Self::$kind(node) => $crate::Node::on_stop(node, ctx)),+ }
            }
            fn resets(&self, send: &mut dyn FnMut($crate::Peer, $message)) {
                match self { $(Self::$kind(node) => node.resets(send)),+ }
            }

            const HOOKS: $crate::nodes::hooks::NodeHooks<Self> = $crate::nodes::hooks::NodeHooks {
                heap_bytes: |node| match node { $(Self::$kind(node) => (<$node as $crate::Node>::HOOKS.heap_bytes)(node)),+ },
                ..$crate::nodes::hooks::NodeHooks::NONE
            };

            fn progress(&self) -> u64 {
                match self { $(Self::$kind(node) => $crate::Node::progress(node)),+ }
            }

            const OWN_WORK: bool = $(<$node as $crate::Node>::OWN_WORK)||+;
            const CONNECTED: bool = $(<$node as $crate::Node>::CONNECTED)&&+;
            const ONE_TOKEN: bool = $(<$node as $crate::Node>::ONE_TOKEN)||+;
            const CONNECTIONS: bool = $(<$node as $crate::Node>::CONNECTIONS)||+;
            const MESSAGE_KINDS: &'static [&'static str] =
                $crate::nodes::node_enum::defined(&[$(<$node as $crate::Node>::MESSAGE_KINDS),+]);
            const WORDS: Option<$crate::Vocabulary> = {
                const KINDS: &[Option<$crate::Vocabulary>] = &[$(<$node as $crate::Node>::WORDS),+];
                const ROLES: [&str; $crate::nodes::node_enum::count(KINDS, 0)] = $crate::nodes::node_enum::join(KINDS, 0);
                const MARKS: [&str; $crate::nodes::node_enum::count(KINDS, 1)] = $crate::nodes::node_enum::join(KINDS, 1);
                const MESSAGES: [&str; $crate::nodes::node_enum::count(KINDS, 2)] = $crate::nodes::node_enum::join(KINDS, 2);
                if $crate::nodes::node_enum::are_known(KINDS) {
                    Some($crate::Vocabulary { roles: &ROLES, marks: &MARKS, messages: &MESSAGES })
                } else {
                    None
                }
            };
            fn message_kind(message: &$message) -> &'static str {
                $(if !$crate::nodes::node_enum::is_default(<$node as $crate::Node>::MESSAGE_KINDS) {
                    return <$node as $crate::Node>::message_kind(message);
                })+
                // No node type sets `MESSAGE_KINDS`, but one might still override `message_kind`. Use the first name
                // that is not the default.
                let names = [$(<$node as $crate::Node>::message_kind(message)),+];
                names.into_iter().find(|name| *name != "message").unwrap_or("message")
            }
            fn carries(message: &$message, emit: &mut dyn FnMut($crate::PayloadItem<'_>)) {
                let mut is_told = false;
                $(if !is_told {
                    <$node as $crate::Node>::carries(message, &mut |carried| {
                        is_told = true;
                        emit(carried);
                    });
                })+
            }
            fn message_bytes(message: &$message) -> u32 {
                let default = size_of::<$message>() as u32;
                let sizes = [$(<$node as $crate::Node>::message_bytes(message)),+];
                sizes.into_iter().find(|size| *size != default).unwrap_or(default)
            }
            fn refusal(message: &$message) -> Option<$message> {
                None$(.or_else(|| <$node as $crate::Node>::refusal(message)))+
            }
            fn reply_while_paused(message: &$message) -> Option<$message> {
                None$(.or_else(|| <$node as $crate::Node>::reply_while_paused(message)))+
            }
        }
    };
}

/// Returns true if `names` is the default `MESSAGE_KINDS`, which is `["message"]`.
#[must_use]
pub const fn is_default(names: &[&str]) -> bool {
    matches!(names, [only] if matches!(only.as_bytes(), b"message"))
}

/// Returns the first list of message kinds that is not the default, or else the last list.
#[must_use]
pub const fn defined(lists: &[&'static [&'static str]]) -> &'static [&'static str] {
    let mut i = 0;
    while i + 1 < lists.len() && is_default(lists[i]) {
        i += 1;
    }
    lists[i]
}

/// Returns true if every node type has a `Vocabulary`, which lists its roles, marks and message kinds.
#[must_use]
pub const fn are_known(kinds: &[Option<Vocabulary>]) -> bool {
    let mut i = 0;
    while i < kinds.len() {
        if kinds[i].is_none() {
            return false;
        }
        i += 1;
    }
    true
}

/// Returns a node type's roles (`which` = 0), marks (1) or message kinds (2).
const fn list(kind: &Option<Vocabulary>, which: u8) -> &'static [&'static str] {
    match (kind, which) {
        (Some(words), 0) => words.roles,
        (Some(words), 1) => words.marks,
        (Some(words), _) => words.messages,
        (None, _) => &[],
    }
}

/// Returns the total length of the lists that `which` selects, over all node types.
#[must_use]
pub const fn count(kinds: &[Option<Vocabulary>], which: u8) -> usize {
    let (mut i, mut sum) = (0, 0);
    while i < kinds.len() {
        sum += list(&kinds[i], which).len();
        i += 1;
    }
    sum
}

/// Concatenates the lists that `which` selects, over all node types. `N` must be their [`count`].
#[must_use]
pub const fn join<const N: usize>(kinds: &[Option<Vocabulary>], which: u8) -> [&'static str; N] {
    let mut all = [""; N];
    let (mut kind, mut at) = (0, 0);
    while kind < kinds.len() {
        let (words, mut i) = (list(&kinds[kind], which), 0);
        while i < words.len() {
            all[at] = words[i];
            (i, at) = (i + 1, at + 1);
        }
        kind += 1;
    }
    all
}
