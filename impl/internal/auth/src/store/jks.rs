//! The format JKS, version 2: a header, the entries, and a SHA-1 checksum that depends on the password. Integers are big-endian.

use super::contents::{Store, StoreError};
use der::{Decode, Reader, SliceReader};
use pkcs12::pbe_params::EncryptedPrivateKeyInfo;
use sha1::{Digest, Sha1};

pub(super) const MAGIC: [u8; 4] = [0xfe, 0xed, 0xfe, 0xed];
const VERSION: u32 = 2;
const HASH_BYTES: usize = 20;
/// The format puts this text between the password and the contents in its checksum.
const CHECKSUM_SALT: &[u8] = b"Mighty Aphrodite";

const KEY_ENTRY: u32 = 1;
const CERTIFICATE_ENTRY: u32 = 2;

pub(super) fn open(bytes: &[u8], password: &str) -> Result<Store, StoreError> {
    let password: Vec<u8> = password.encode_utf16().flat_map(u16::to_be_bytes).collect();
    let (contents, checksum) = bytes.split_last_chunk::<HASH_BYTES>().ok_or(StoreError::Malformed)?;
    if hash(&[&password, CHECKSUM_SALT, contents]) != *checksum {
        return Err(StoreError::Password);
    }

    let mut input = Input(SliceReader::new(contents)?);
    let _magic = input.number()?;
    if input.number()? != VERSION {
        return Err(StoreError::Unsupported("another version of JKS".to_owned()));
    }

    let mut store = Store::default();
    for _ in 0..input.number()? {
        let kind = input.number()?;
        let _alias = input.text()?;
        let _creation_time = input.array::<8>()?;

        match kind {
            KEY_ENTRY => {
                let key = decrypt_key(input.bytes()?, &password)?;
                store.add_key(key, input.chain()?);
            }
            CERTIFICATE_ENTRY => store.trusted.push(input.certificate()?),
            _ => return Err(StoreError::Malformed),
        }
    }
    Ok(store)
}

/// An encrypted key has a salt, the key XORed with a chain of hashes, and a checksum.
fn decrypt_key(encrypted: &[u8], password: &[u8]) -> Result<Vec<u8>, StoreError> {
    let data = EncryptedPrivateKeyInfo::from_der(encrypted)?.encrypted_data;
    let (salt, rest) = data.as_bytes().split_first_chunk::<HASH_BYTES>().ok_or(StoreError::Malformed)?;
    let (ciphertext, checksum) = rest.split_last_chunk::<HASH_BYTES>().ok_or(StoreError::Malformed)?;

    let mut key = Vec::new();
    let mut pad = *salt;
    for block in ciphertext.chunks(HASH_BYTES) {
        pad = hash(&[password, &pad]);
        key.extend(block.iter().zip(pad).map(|(byte, mask)| byte ^ mask));
    }

    if hash(&[password, &key]) == *checksum { Ok(key) } else { Err(StoreError::EntryPassword) }
}

fn hash(parts: &[&[u8]]) -> [u8; HASH_BYTES] {
    Sha1::digest(parts.concat()).into()
}

struct Input<'a>(SliceReader<'a>);

impl<'a> Input<'a> {
    fn array<const N: usize>(&mut self) -> der::Result<[u8; N]> {
        let mut array = [0; N];
        self.0.read_into(&mut array)?;
        Ok(array)
    }

    fn number(&mut self) -> der::Result<u32> {
        self.array().map(u32::from_be_bytes)
    }

    fn text(&mut self) -> der::Result<&'a [u8]> {
        let length = u16::from_be_bytes(self.array()?);
        self.0.read_slice(length.into())
    }

    fn bytes(&mut self) -> der::Result<&'a [u8]> {
        let length = self.number()?;
        self.0.read_slice(length.into())
    }

    fn certificate(&mut self) -> der::Result<Vec<u8>> {
        let _type = self.text()?;
        self.bytes().map(Vec::from)
    }

    fn chain(&mut self) -> der::Result<Vec<Vec<u8>>> {
        let mut chain = Vec::new();
        for _ in 0..self.number()? {
            chain.push(self.certificate()?);
        }
        Ok(chain)
    }
}
