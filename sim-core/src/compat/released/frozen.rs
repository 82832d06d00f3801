//! Declares frozen copies, and converts them to and from the living types.

use std::any::Any;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::{Mutex, PoisonError};

use indexmap::IndexMap;

use crate::env::fingerprint::content_hash;
use crate::types::time::SimDuration;

/// Each carrier that this process has made, paired with its living value. See [`Frozen::carry`].
static CARRIED: Mutex<Vec<Box<dyn Any + Send>>> = Mutex::new(Vec::new());

/// A frozen copy of a type, or a collection of such copies.
pub trait Frozen: Sized {
    type Living;

    fn thaw(&self) -> Self::Living;

    /// Converts the living type, dropping the settings that the copy lacks. Requires [`Frozen::can_hold`], unless the
    /// copy has a carrier for newer variants.
    fn freeze(living: &Self::Living) -> Self;

    /// Returns false if `living` has a variant that is newer than the copy.
    fn can_hold(_living: &Self::Living) -> bool {
        true
    }

    /// Converts the living type, or returns `None` if it uses a setting that the copy lacks.
    fn freeze_whole(living: &Self::Living) -> Option<Self>
    where
        Self::Living: PartialEq,
    {
        Self::can_hold(living).then(|| Self::freeze(living)).filter(|frozen| frozen.thaw() == *living)
    }

    /// Returns the carrier of a newer variant: an opaque value of a released variant, which thaws to `living`. `carrier`
    /// makes it from a text that identifies `living`. No program may have a use for the same value.
    fn carry(living: &Self::Living, carrier: fn(String) -> Self) -> Self
    where
        Self: Clone + PartialEq + Send + 'static,
        Self::Living: Clone + Debug + Send,
    {
        let frozen = carrier(format!("{living:?}"));
        if frozen.carried().is_none() {
            let pair = Box::new((frozen.clone(), living.clone()));
            CARRIED.lock().unwrap_or_else(PoisonError::into_inner).push(pair);
        }
        frozen
    }

    /// Returns the newer variant that this value carries, if any.
    fn carried(&self) -> Option<Self::Living>
    where
        Self: PartialEq + 'static,
        Self::Living: Clone,
    {
        let all = CARRIED.lock().unwrap_or_else(PoisonError::into_inner);
        let mut pairs = all.iter().filter_map(|pair| pair.downcast_ref::<(Self, Self::Living)>());
        pairs.find(|(carrier, _)| carrier == self).map(|(_, living)| living.clone())
    }
}

/// Has one item for each living item.
impl<T: Frozen> Frozen for Vec<T> {
    type Living = Vec<T::Living>;
    fn thaw(&self) -> Self::Living {
        self.iter().map(T::thaw).collect()
    }
    fn freeze(living: &Self::Living) -> Self {
        living.iter().map(T::freeze).collect()
    }
    fn can_hold(living: &Self::Living) -> bool {
        living.iter().all(T::can_hold)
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
    fn can_hold(living: &Self::Living) -> bool {
        living.iter().all(T::can_hold)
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
    fn can_hold(living: &Self::Living) -> bool {
        living.values().all(T::can_hold)
    }
}

impl<T: Frozen> Frozen for BTreeMap<String, T> {
    type Living = BTreeMap<String, T::Living>;
    fn thaw(&self) -> Self::Living {
        self.iter().map(|(name, item)| (name.clone(), item.thaw())).collect()
    }
    fn freeze(living: &Self::Living) -> Self {
        living.iter().map(|(name, item)| (name.clone(), T::freeze(item))).collect()
    }
    fn can_hold(living: &Self::Living) -> bool {
        living.values().all(T::can_hold)
    }
}

impl<T: Frozen, Same: Clone> Frozen for (T, Same) {
    type Living = (T::Living, Same);
    fn thaw(&self) -> Self::Living {
        (self.0.thaw(), self.1.clone())
    }
    fn freeze(living: &Self::Living) -> Self {
        (T::freeze(&living.0), living.1.clone())
    }
    fn can_hold(living: &Self::Living) -> bool {
        T::can_hold(&living.0)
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
    fn can_hold(living: &Self::Living) -> bool {
        T::can_hold(living)
    }
}

/// Returns a duration of centuries that identifies a text, for a carrier.
pub(super) fn opaque_duration(text: &str) -> SimDuration {
    SimDuration(content_hash(text) | OPAQUE_MIN.0)
}

/// A shorter duration carries nothing.
pub(super) const OPAQUE_MIN: SimDuration = SimDuration(1 << 63);

/// Implements the traits of settings through their living types.
#[doc(hidden)]
#[macro_export]
macro_rules! __like_living {
    ($($name:ident),*) => {$(const _: () = {
        use serde::{Deserialize, Deserializer, Serialize, Serializer};
        use $crate::__private::compat::Frozen;

        impl $crate::Describe for $name {
            const SHAPE: $crate::__private::Shape = <<Self as Frozen>::Living as $crate::Describe>::SHAPE;
        }
        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                self.thaw().serialize(serializer)
            }
        }
        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                let reason = concat!("this uses a setting that the released type `", stringify!($name), "` lacks");
                Self::freeze_whole(&Deserialize::deserialize(deserializer)?)
                    .ok_or_else(|| serde::de::Error::custom(reason))
            }
        }
    };)*};
}

/// Converts one field. A field marked `as frozen` is a frozen copy of the living field. Any other mark names a module with
/// the functions of [`Frozen`].
#[doc(hidden)]
#[macro_export]
macro_rules! __frozen_field {
    (can_hold $field:expr, $type:ty) => {{
        let _ = $field;
        true
    }};
    ($convert:ident $field:expr, $type:ty) => {
        Clone::clone($field)
    };
    ($convert:ident $field:expr, $type:ty, frozen) => {
        <$type as $crate::__private::compat::Frozen>::$convert($field)
    };
    ($convert:ident $field:expr, $type:ty, $module:ident) => {
        $module::$convert($field)
    };
}

/// Declares a frozen struct. Of the fields that only the living type has, the `added` ones get their defaults, and the
/// expression after `..` supplies the others.
#[doc(hidden)]
#[macro_export]
macro_rules! __frozen_struct {
    ($(#[$meta:meta])* $name:ident = $living:ty {
        $($(#[$field_meta:meta])* $visibility:vis $field:ident: $type:ty $(as $kind:ident)?,)*
    } $(added { $($added:ident),* })? $(..$rest:expr)?) => {
        $(#[$meta])*
        pub struct $name { $($(#[$field_meta])* $visibility $field: $type),* }

        const _: () = {
            type Source = $living;

            impl $crate::__private::compat::Frozen for $name {
                type Living = $living;
                #[allow(clippy::needless_update, clippy::allow_attributes, reason = "the living type may grow")]
                fn thaw(&self) -> $living {
                    Source {
                        $($field: $crate::__frozen_field!(thaw &self.$field, $type $(, $kind)?),)*
                        $($($added: Default::default(),)*)?
                        $(..$rest)?
                    }
                }
                fn freeze(living: &$living) -> $name {
                    $name { $($field: $crate::__frozen_field!(freeze &living.$field, $type $(, $kind)?)),* }
                }
                fn can_hold(living: &$living) -> bool {
                    $($crate::__frozen_field!(can_hold &living.$field, $type $(, $kind)?))&&*
                }
            }
        };
    };
}

/// Declares a frozen enum. Tuple fields need names too. The expression after `else` stands for any newer variant, and loses
/// it. The function after `; carrier` keeps it instead; see [`Frozen::carry`].
/// Fields after a semicolon are those that only the living variant has; they get their defaults.
#[doc(hidden)]
#[macro_export]
macro_rules! __frozen_enum {
    (@newer) => { unreachable!("`can_hold` is false for this variant") };
    (@newer $newer:expr) => { $newer };
    (@holds $field:expr, $type:ty, frozen) => { $crate::__frozen_field!(can_hold $field, $type, frozen) };
    (@holds $field:expr, $type:ty $(, $module:ident)?) => { $crate::__frozen_field!(can_hold $field, $type) };
    (@carried $frozen:expr, $carrier:expr) => { $frozen.carried() };
    (@has) => { false };
    (@has $newer:expr) => { true };
    ($(#[$meta:meta])* $name:ident = $living:ty { $(
        $(#[$variant_meta:meta])* $variant:ident
        $(($($item:ident: $item_type:ty $(as $item_kind:ident)?),*))?
        $({ $($(#[$field_meta:meta])* $field:ident: $field_type:ty $(as $field_kind:ident)?),* $(,)?
            $(; $($added:ident),*)? })?,
    )* } $(else $newer:expr)? $(; carrier $carrier:expr)?) => {
        $(#[$meta])*
        pub enum $name {
            $($(#[$variant_meta])* $variant $(($($item_type),*))? $({ $($(#[$field_meta])* $field: $field_type),* })?),*
        }

        #[allow(unreachable_patterns, clippy::allow_attributes, reason = "some enums have not grown")]
        const _: () = {
            type Source = $living;

            impl $crate::__private::compat::Frozen for $name {
                type Living = $living;
                fn thaw(&self) -> $living {
                    $(if let Some(newer) = $crate::__frozen_enum!(@carried self, $carrier) {
                        return newer;
                    })?
                    match self {$(
                        $name::$variant $(($($item),*))? $({ $($field),* })? => Source::$variant
                            $(($($crate::__frozen_field!(thaw $item, $item_type $(, $item_kind)?)),*))?
                            $({
                                $($field: $crate::__frozen_field!(thaw $field, $field_type $(, $field_kind)?),)*
                                $($($added: Default::default(),)*)?
                            })?,
                    )*}
                }
                fn freeze(living: &$living) -> $name {
                    match living {
                        $(Source::$variant $(($($item),*))? $({ $($field,)* .. })? => $name::$variant
                            $(($($crate::__frozen_field!(freeze $item, $item_type $(, $item_kind)?)),*))?
                            $({ $($field: $crate::__frozen_field!(freeze $field, $field_type $(, $field_kind)?)),* })?,)*
                        $(_ => Self::carry(living, $carrier),)?
                        _ => $crate::__frozen_enum!(@newer $($newer)?),
                    }
                }
                fn can_hold(living: &$living) -> bool {
                    match living {
                        $(Source::$variant $(($($item),*))? $({ $($field,)* .. })? => true
                            $($(&& $crate::__frozen_enum!(@holds $item, $item_type $(, $item_kind)?))*)?
                            $($(&& $crate::__frozen_enum!(@holds $field, $field_type $(, $field_kind)?))*)?,)*
                        _ => $crate::__frozen_enum!(@has $($newer)?),
                    }
                }
            }
        };
    };
}

pub use __frozen_enum as frozen_enum;
pub use __frozen_struct as frozen_struct;
pub use __like_living as like_living;
