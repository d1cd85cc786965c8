//! Collects the keys and certificates of a PKCS #12 store (RFC 7292), which the crate `pkcs12` decodes.

use super::contents::{Store, StoreError};
use super::protection::{decrypt, verify_mac};
use crate::x509;
use der::asn1::{Any, AnyRef, ObjectIdentifier};
use der::{Decode, Encode};
use pkcs12::cms::{content_info::ContentInfo, encrypted_data::EncryptedData};
use pkcs12::pbe_params::EncryptedPrivateKeyInfo;
use pkcs12::{AuthenticatedSafe, CertBag, Pfx, SafeBag};

const PLAIN_DATA: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.113549.1.7.1");
/// The attribute that a key shares with its certificate.
const LOCAL_KEY_ID: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.113549.1.9.21");
/// The attribute with which Java marks a trusted certificate.
const TRUSTED: ObjectIdentifier = ObjectIdentifier::new_unwrap("2.16.840.1.113894.746875.1.1");

/// A key or a certificate, with the bag that held it.
struct Item {
    der: Vec<u8>,
    bag: SafeBag,
}

impl Item {
    fn attribute(&self, kind: ObjectIdentifier) -> Option<&Any> {
        let attribute = self.bag.bag_attributes.as_ref()?.iter().find(|attribute| attribute.oid == kind)?;
        attribute.values.iter().next()
    }
}

pub(super) fn open(bytes: &[u8], password: &str) -> Result<Store, StoreError> {
    let pfx = Pfx::from_der(bytes)?;
    let contents = pfx.auth_safe.content.value();
    if let Some(mac) = &pfx.mac_data {
        verify_mac(mac, contents, password)?;
    }

    let mut keys = Vec::new();
    let mut certificates = Vec::new();
    for safe in AuthenticatedSafe::from_der(contents)? {
        for bag in bags(&safe, password)? {
            let value = AnyRef::from_der(&bag.bag_value)?.value();
            if bag.bag_id == pkcs12::PKCS_12_KEY_BAG_OID {
                keys.push(Item { der: value.to_vec(), bag });
            } else if bag.bag_id == pkcs12::PKCS_12_PKCS8_KEY_BAG_OID {
                let key = EncryptedPrivateKeyInfo::from_der(value)?;
                let der =
                    decrypt(&key.encryption_algorithm.to_der()?, key.encrypted_data.as_bytes(), password)?;
                keys.push(Item { der, bag });
            } else if bag.bag_id == pkcs12::PKCS_12_CERT_BAG_OID {
                let der = CertBag::from_der(value)?.cert_value.as_bytes().to_vec();
                certificates.push(Item { der, bag });
            }
        }
    }

    let mut store = Store::default();
    for certificate in &certificates {
        // OpenSSL marks nothing, but a store without keys can have no other purpose.
        if keys.is_empty() || certificate.attribute(TRUSTED).is_some() {
            store.trusted.push(certificate.der.clone());
        }
    }
    for key in keys {
        let chain = chain_of(&key, &certificates);
        store.add_key(key.der, chain);
    }
    Ok(store)
}

fn bags(safe: &ContentInfo, password: &str) -> Result<Vec<SafeBag>, StoreError> {
    if safe.content_type == PLAIN_DATA {
        return Ok(Vec::from_der(safe.content.value())?);
    }

    let encrypted = safe.content.decode_as::<EncryptedData>()?.enc_content_info;
    let ciphertext = encrypted.encrypted_content.ok_or(StoreError::Malformed)?;
    let plaintext = decrypt(&encrypted.content_enc_alg.to_der()?, ciphertext.as_bytes(), password)?;
    Ok(Vec::from_der(&plaintext)?)
}

/// The key's certificate, and its issuers as far as the store has them.
fn chain_of(key: &Item, certificates: &[Item]) -> Vec<Vec<u8>> {
    let key_id = key.attribute(LOCAL_KEY_ID);
    let mut next = certificates.iter().find(|certificate| certificate.attribute(LOCAL_KEY_ID) == key_id);

    let mut chain = Vec::new();
    while let Some(certificate) = next
        && !chain.contains(&certificate.der)
    {
        chain.push(certificate.der.clone());
        let issuer = x509::issuer(&certificate.der);
        next = certificates.iter().find(|other| x509::subject(&other.der) == issuer);
    }
    chain
}
