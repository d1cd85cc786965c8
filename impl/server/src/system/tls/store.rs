//! A file with certificates or a key: PEM, or one of Java's stores.

use crate::system::text::{self, Secret};
use anyhow::{Context, Result};
use base64::prelude::{BASE64_STANDARD, Engine};
use quorate_auth::store::{self, Store};
use quorate_net::text::decode_lossy;
use quorate_net::tls::Pem;
use std::path::{Path, PathBuf};

const ENCRYPTED_KEY: &str = "-----BEGIN ENCRYPTED PRIVATE KEY-----";

#[derive(Clone, PartialEq, Debug)]
pub(crate) enum Password {
    Text(Secret),
    /// It is read whenever the store is, so both can be replaced together.
    File(PathBuf),
}

/// What is on disk. Comparing it is cheap, unlike decrypting it.
#[derive(PartialEq, Eq)]
pub(super) struct Source {
    path: PathBuf,
    bytes: Vec<u8>,
    password: String,
}

impl Source {
    pub(super) fn read(path: &Path, password: Option<&Password>) -> Result<Source> {
        let bytes = text::read_bytes(path)?;
        let is_protected = store::is_store(&bytes) || decode_lossy(&bytes).0.contains(ENCRYPTED_KEY);
        let password = match password.filter(|_| is_protected) {
            Some(Password::Text(Secret(text))) => text.clone(),
            Some(Password::File(file)) => text::read(file)?.trim_end_matches(['\r', '\n']).to_owned(),
            None => String::new(),
        };
        Ok(Source { path: path.to_owned(), bytes, password })
    }

    /// Of a store, this is its first key with that key's certificates.
    pub(super) fn identity(&self) -> Result<Pem> {
        self.to_pem(|store| {
            let entry = store
                .keys
                .first()
                .context("expected a private key with its certificate; is this the trust store?")?;
            Ok(section("PRIVATE KEY", &entry.key) + &certificates(&entry.chain))
        })
    }

    /// Like [`Self::identity`], but also decrypts a key in PEM format.
    pub(super) fn key(&self) -> Result<Pem> {
        let (text, _) = decode_lossy(&self.bytes);
        let Some((_, rest)) = text.split_once(ENCRYPTED_KEY).filter(|_| !self.password.is_empty()) else {
            return self.identity();
        };

        let context = || format!("{}: cannot decrypt the key", self.path.display());
        let base64: String = rest.split('-').next().unwrap_or_default().split_whitespace().collect();
        let encrypted = BASE64_STANDARD.decode(base64).with_context(context)?;
        let key = store::decrypt_key(&encrypted, &self.password).with_context(context)?;
        Ok(Pem::new(&self.path, section("PRIVATE KEY", &key).as_bytes()))
    }

    pub(super) fn authorities(&self) -> Result<Pem> {
        self.to_pem(|store| Ok(certificates(&store.trusted)))
    }

    fn to_pem(&self, select: fn(Store) -> Result<String>) -> Result<Pem> {
        if !store::is_store(&self.bytes) {
            return Ok(Pem::new(&self.path, &self.bytes));
        }

        let path = self.path.display();
        let hint =
            if self.password.is_empty() { " (no password is set; see --store-password-file)" } else { "" };
        let store = store::open(&self.bytes, &self.password).with_context(|| format!("{path}{hint}"))?;
        let text = select(store).with_context(|| path.to_string())?;
        Ok(Pem::new(&self.path, text.as_bytes()))
    }
}

fn certificates(all: &[Vec<u8>]) -> String {
    all.iter().map(|certificate| section("CERTIFICATE", certificate)).collect()
}

fn section(label: &str, der: &[u8]) -> String {
    format!("-----BEGIN {label}-----\n{}\n-----END {label}-----\n", BASE64_STANDARD.encode(der))
}
