//! Short forms of the declaration of frozen structs.

pub(super) use sim_core::__private::compat::{Frozen, frozen_enum, like_living};

/// Declares frozen structs. `same` fields have the type of the living field, and `frozen` fields a frozen copy of it.
/// Of the fields that only the living type has, the `added` ones get their defaults, and `rest` supplies the others.
macro_rules! frozen_structs {
    ($derive:tt $($module:ident::$name:ident {
        same { $($same:ident: $same_type:ty),* $(,)? }
        frozen { $($frozen:ident: $frozen_type:ty),* $(,)? }
        $(added { $($added:ident),* })?
        $(rest $rest:expr;)?
    })*) => {$(
        sim_core::__private::compat::frozen_struct! {
            #[derive $derive]
            $name = $module::$name { $(pub $same: $same_type,)* $(pub $frozen: $frozen_type as frozen,)* }
            $(added { $($added),* })? $(..$rest)?
        }
    )*};
}

/// Like [`frozen_structs`], for settings.
macro_rules! frozen_settings {
    ($($module:ident::$name:ident $fields:tt)*) => {
        $crate::compat::service::frozen::frozen_structs!((Clone, Debug, PartialEq) $($module::$name $fields)*);
        $crate::compat::service::frozen::like_living!($($name),*);
    };
}

pub(super) use frozen_settings;
pub(super) use frozen_structs;
