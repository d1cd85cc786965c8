//! The credentials of ZooKeeper deployments, as `quorated` reads them. Nothing here does I/O, and no error quotes a secret.
//!
//! To test this crate, run `cargo test --workspace --test server secured::` in the repository.

pub mod digest_md5;
pub mod jaas;
pub mod jvm;
pub mod store;
pub mod x509;

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
