//! What opening a store yields.

/// The contents of a store. Certificates are in DER.
#[derive(Default)]
#[non_exhaustive]
pub struct Store {
    /// The private keys, in the order of the file.
    pub keys: Vec<KeyEntry>,
    /// The certificates that a trust store trusts. As in Java, they include the first certificate of each key.
    pub trusted: Vec<Vec<u8>>,
}

/// A private key with its certificates.
#[non_exhaustive]
pub struct KeyEntry {
    /// The key, in PKCS #8.
    pub key: Vec<u8>,
    /// Its certificate, and then the issuers.
    pub chain: Vec<Vec<u8>>,
}

impl Store {
    pub(super) fn add_key(&mut self, key: Vec<u8>, chain: Vec<Vec<u8>>) {
        if let Some(certificate) = chain.first() {
            self.trusted.push(certificate.clone());
            self.keys.push(KeyEntry { key, chain });
        }
    }
}

/// Why a store cannot be opened.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StoreError {
    /// The check of the whole store has failed.
    #[error("the store's password is wrong, or the store is damaged")]
    Password,
    /// An entry cannot be decrypted.
    #[error("the password does not decrypt an entry of the store; give the key the store's password")]
    EntryPassword,
    /// The store does not have the structure of its format.
    #[error(
        "expected PEM, PKCS #12 or JKS, but the file is damaged or has another format; export it again as one of these"
    )]
    Malformed,
    /// The store needs this format or algorithm.
    #[error("the store uses {0}; convert it with `keytool -importkeystore -deststoretype PKCS12`")]
    Unsupported(String),
}

impl From<der::Error> for StoreError {
    fn from(_: der::Error) -> StoreError {
        StoreError::Malformed
    }
}
