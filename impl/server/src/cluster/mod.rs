//! The other servers: the connections to them, and the agreement that founds a cluster.

pub(crate) mod founding;
pub(crate) mod peers;
