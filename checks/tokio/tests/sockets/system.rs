// The names through which `programs` reaches the system. The comparison with turmoil replaces them.

pub(crate) use quorate_tokio::{Setup, address, folder};
pub(crate) use std::fs;
pub(crate) use tokio::net::{TcpListener, TcpStream, UdpSocket};

pub(crate) fn sync_dir(path: impl AsRef<std::path::Path>) -> std::io::Result<()> {
    fs::File::open(path)?.sync_all()
}
