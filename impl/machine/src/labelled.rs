//! What a machine can put into words for the reader of a trace.

use crate::Machine;

/// The subject of [`Machine::trace_label`].
#[derive(Debug)]
#[non_exhaustive]
pub enum Labelled<'a, M: Machine> {
    /// A message. Its label follows "receives", as in `Prepare 2.1`.
    Message(&'a M::Message),
    /// A request. Its label follows "is asked to", as in `stop`.
    Request(&'a M::Request),
    /// A timer that fires. Its label is a clause, as in `the lease ends`.
    Timer(&'a M::TimerKind),
    /// A response. Its label continues the step's sentence, as in `grants the lock`.
    Response(&'a M::Response),
    /// A notice. Its label continues the step's sentence, as in `becomes the leader`.
    Notice(&'a M::Notice),
}
