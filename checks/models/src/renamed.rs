//! Earlier names of public items. Each module here is re-exported, hidden, by the module whose path it spells.

pub(crate) mod calibration_cached_register {
    pub use crate::calibration::cached_register::message as line;
}

pub(crate) mod calibration_cached_register_message {
    pub use crate::calibration::cached_register::message::ClientRequest as Ask;
    pub use crate::calibration::cached_register::message::Message as Line;
}

pub(crate) mod paxos_agreed_history {
    pub use crate::paxos::agreed::history::CommandId as Stamp;
}
