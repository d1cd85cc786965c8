//! Earlier names of public items. Each module here is re-exported, hidden, by the module whose path it spells.

pub(crate) mod root {
    pub use crate::Counterpart as Again;
    pub use crate::Diagram as Picture;
    pub use crate::DiagramMessage as Said;
}
