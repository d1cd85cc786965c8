//! What every layer needs from the host: TLS, text files and file descriptors.

pub(crate) mod files;
pub(crate) mod paths;
pub(crate) mod process;
pub(crate) mod text;
pub(crate) mod tls;
