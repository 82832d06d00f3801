//! Declares frozen copies, and converts them to and from the living types.

use indexmap::IndexMap;

/// A frozen copy of a type, or a collection of such copies.
pub(super) trait Frozen: Sized {
    type Living;

    fn thaw(&self) -> Self::Living;

    /// Converts the living type, dropping the settings that the copy lacks.
    fn freeze(living: &Self::Living) -> Self;

    /// Converts the living type, or returns `None` if it uses a setting that the copy lacks.
    fn freeze_whole(living: &Self::Living) -> Option<Self>
    where
        Self::Living: PartialEq,
    {
        Some(Self::freeze(living)).filter(|frozen| frozen.thaw() == *living)
    }
}

impl<T: Frozen> Frozen for Vec<T> {
    type Living = Vec<T::Living>;
    fn thaw(&self) -> Self::Living {
        self.iter().map(T::thaw).collect()
    }
    fn freeze(living: &Self::Living) -> Self {
        living.iter().map(T::freeze).collect()
    }
}

impl<T: Frozen> Frozen for Option<T> {
    type Living = Option<T::Living>;
    fn thaw(&self) -> Self::Living {
        self.as_ref().map(T::thaw)
    }
    fn freeze(living: &Self::Living) -> Self {
        living.as_ref().map(T::freeze)
    }
}

impl<T: Frozen> Frozen for IndexMap<String, T> {
    type Living = IndexMap<String, T::Living>;
    fn thaw(&self) -> Self::Living {
        self.iter().map(|(name, item)| (name.clone(), item.thaw())).collect()
    }
    fn freeze(living: &Self::Living) -> Self {
        living.iter().map(|(name, item)| (name.clone(), T::freeze(item))).collect()
    }
}

impl<T: Frozen> Frozen for Box<T> {
    type Living = Box<T::Living>;
    fn thaw(&self) -> Self::Living {
        Box::new(T::thaw(self))
    }
    fn freeze(living: &Self::Living) -> Self {
        Box::new(T::freeze(living))
    }
}

/// Implements the traits of settings through their living types.
macro_rules! like_living {
    ($($name:ident),*) => {$(const _: () = {
        use serde::{Deserialize, Deserializer, Serialize, Serializer};
        use sim_core::Describe;
        use $crate::compat::service::frozen::Frozen;

        impl Describe for $name {
            const SHAPE: sim_core::__private::Shape = <Self as Frozen>::Living::SHAPE;
        }
        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                self.thaw().serialize(serializer)
            }
        }
        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                let reason =
                    "this uses a setting that the released type lacks; use the type in `models::services`";
                Self::freeze_whole(&Deserialize::deserialize(deserializer)?)
                    .ok_or_else(|| serde::de::Error::custom(reason))
            }
        }
    };)*};
}

/// Declares frozen structs. `same` fields have the type of the living field, and `frozen` fields a frozen copy of it.
/// Of the fields that only the living type has, the `added` ones get their defaults, and `rest` supplies the others.
macro_rules! frozen_structs {
    ($derive:tt $($module:ident::$name:ident {
        same { $($same:ident: $same_type:ty),* $(,)? }
        frozen { $($frozen:ident: $frozen_type:ty),* $(,)? }
        $(added { $($added:ident),* })?
        $(rest $rest:expr;)?
    })*) => {$(
        #[derive $derive]
        pub struct $name {
            $(pub $same: $same_type,)*
            $(pub $frozen: $frozen_type,)*
        }
        const _: () = {
            use $crate::compat::service::frozen::Frozen;

            impl Frozen for $name {
                type Living = $module::$name;
                fn thaw(&self) -> Self::Living {
                    $module::$name {
                        $($same: Clone::clone(&self.$same),)*
                        $($frozen: self.$frozen.thaw(),)*
                        $($($added: Default::default(),)*)?
                        $(..$rest)?
                    }
                }
                fn freeze(living: &Self::Living) -> Self {
                    $name {
                        $($same: Clone::clone(&living.$same),)*
                        $($frozen: Frozen::freeze(&living.$frozen),)*
                    }
                }
            }
        };
    )*};
}

/// Like [`frozen_structs`], for settings.
macro_rules! frozen_settings {
    ($($module:ident::$name:ident $fields:tt)*) => {
        $crate::compat::service::frozen::frozen_structs!((Clone, Debug, PartialEq) $($module::$name $fields)*);
        $crate::compat::service::frozen::like_living!($($name),*);
    };
}

/// Declares a frozen enum. Tuple fields need names too. A field marked `as frozen` is a frozen copy of the living field.
/// The expression after `else` stands for any newer variant.
macro_rules! frozen_enum {
    (@$convert:ident $field:ident) => { Clone::clone($field) };
    (@$convert:ident $field:ident frozen) => { Frozen::$convert($field) };
    (#[$derive:meta] $name:ident = $living:ty, else $newer:expr; $(
        $variant:ident
        $(($($item:ident: $item_type:ty $(as $item_kind:ident)?),*))?
        $({ $($field:ident: $field_type:ty $(as $field_kind:ident)?),* $(,)? })?,
    )*) => {
        #[$derive]
        pub enum $name { $($variant $(($($item_type),*))? $({ $($field: $field_type),* })?),* }

        const _: () = {
            use $crate::compat::service::frozen::Frozen;
            type Source = $living;

            impl Frozen for $name {
                type Living = $living;
                fn thaw(&self) -> $living {
                    match self {$(
                        $name::$variant $(($($item),*))? $({ $($field),* })? => Source::$variant
                            $(($(frozen_enum!(@thaw $item $($item_kind)?)),*))?
                            $({ $($field: frozen_enum!(@thaw $field $($field_kind)?)),* })?,
                    )*}
                }
                fn freeze(living: &$living) -> $name {
                    match living {
                        $(Source::$variant $(($($item),*))? $({ $($field),* })? => $name::$variant
                            $(($(frozen_enum!(@freeze $item $($item_kind)?)),*))?
                            $({ $($field: frozen_enum!(@freeze $field $($field_kind)?)),* })?,)*
                        #[allow(unreachable_patterns, clippy::allow_attributes, reason = "some enums have not grown")]
                        _ => $newer,
                    }
                }
            }
        };
    };
}

pub(super) use frozen_enum;
pub(super) use frozen_settings;
pub(super) use frozen_structs;
pub(super) use like_living;
