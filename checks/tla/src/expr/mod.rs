//! Compiled expressions: what `compile` makes and `eval` runs.
//!
//! No names are left in them. A variable is an index into the state. Any other name is a slot of a *frame*, which a
//! binder, a `LET` or a call pushes. A frame is identified by its *depth*: the number of frames around its text.
//!
//! A definition is compiled once for each instance of its module, and all calls share it.

mod analysis;
mod inputs;
mod primitive;
mod site;
mod traits;
mod tree;

pub(crate) use primitive::Primitive;
pub(crate) use site::Inputs;
pub(crate) use traits::Traits;
pub(crate) use tree::{
    Binder, Call, Callee, Definition, Expr, Kind, Local, Parameter, Ref, Temporal, Update,
};
