//! Java's key stores and trust stores, in the formats PKCS #12 and JKS.

mod contents;
mod jks;
mod pfx;
mod protection;

pub use contents::{KeyEntry, Store, StoreError};

use der::asn1::AnyRef;
use der::{Decode, Encode};

/// The first bytes of a JCEKS store.
const JCEKS: [u8; 4] = [0xce; 4];

/// Whether these bytes are meant as a store, and not as PEM.
pub fn is_store(bytes: &[u8]) -> bool {
    // PKCS #12 begins with a long sequence.
    matches!(bytes, [0x30, 0x80..=0x84, ..]) || bytes.starts_with(&jks::MAGIC) || bytes.starts_with(&JCEKS)
}

/// Verifies and decrypts a store. As in ZooKeeper, its keys must have the store's password.
pub fn open(bytes: &[u8], password: &str) -> Result<Store, StoreError> {
    if bytes.starts_with(&jks::MAGIC) {
        jks::open(bytes, password)
    } else if bytes.starts_with(&JCEKS) {
        Err(StoreError::Unsupported("the format JCEKS".to_owned()))
    } else {
        pfx::open(bytes, password)
    }
}

/// Decrypts an `EncryptedPrivateKeyInfo` of PKCS #8.
pub fn decrypt_key(encrypted: &[u8], password: &str) -> Result<Vec<u8>, StoreError> {
    let [algorithm, ciphertext] = Vec::<AnyRef>::from_der(encrypted)?[..] else {
        return Err(StoreError::Malformed);
    };
    protection::decrypt(&algorithm.to_der()?, ciphertext.value(), password)
}
