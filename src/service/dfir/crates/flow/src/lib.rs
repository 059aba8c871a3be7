//! The values, tables and tick loop that the generated DFIR flows of compart use.
//!
//! DFIR has no operator that deletes from kept state, and its stateful operators replay all of
//! their state in each tick. Relations are therefore tables, and only their changes flow.

mod aggregate;
pub mod builtin;
mod codec;
mod context;
mod delay;
mod disk;
mod engine;
mod index;
pub mod int;
mod lattice;
pub mod merge;
mod outbox;
mod packed;
mod records;
mod recursion;
mod relation;
mod table;
mod value;

pub use aggregate::{Bag, Groups, Ranks, Recomputed};
pub use codec::{Key, Value, decode, partition};
pub use compart_host::evaluator::{Facts, Input, Outcome, Start};
pub use compart_macro::dfir_syntax;
pub use context::{Context, Exceeded, Search, Undefined, attempt};
pub use delay::Delay;
pub use disk::{Disk, Durable};
pub use engine::{Engine, Role};
pub use index::hash;
pub use lattice::Lattice;
pub use outbox::Outbox;
pub use records::{Kind, NEW, OLD};
pub use recursion::{Recursion, Round};
pub use relation::{Changes, Relation, State, Support};
pub use table::Lead;
pub use value::{Any, Id, List, Map, More, Set, Text, Unit};

/// Declares the state of a role: a struct with a [`Context`] named `context`, and one [`State`] per
/// field.
#[macro_export]
macro_rules! tables {
    ($($(#[$doc:meta])* $field:ident: $type:ty = $value:expr;)*) => {
        pub struct Tables {
            pub context: $crate::Context,
            $($(#[$doc])* pub $field: $type,)*
        }

        impl Tables {
            pub fn new(start: &$crate::Start) -> Self {
                Self { context: $crate::Context::new(start), $($field: $value,)* }
            }
        }

        impl $crate::State for Tables {
            fn check(&self, context: &$crate::Context) {
                $($crate::State::check(&self.$field, context);)*
            }

            fn end(&self, context: &$crate::Context) {
                $($crate::State::end(&self.$field, context);)*
            }

            fn rewind(&self) {
                $($crate::State::rewind(&self.$field);)*
            }
        }
    };
}
