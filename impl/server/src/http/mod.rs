//! Both ends of an HTTP port: serving any routes within limits, and connecting to a server.

mod bounded;
mod connections;
mod remote;

pub(crate) use connections::serve;
pub(crate) use remote::Remote;
