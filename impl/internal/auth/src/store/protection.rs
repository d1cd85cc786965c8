//! Selects the algorithms that protect a PKCS #12 store: AES in newer stores, and Triple DES and RC2 in those of Java 8 and OpenSSL 1.

use super::contents::StoreError;
use cbc::cipher::{BlockCipherDecrypt, BlockModeDecrypt, KeyInit, KeyIvInit, block_padding::Pkcs7};
use der::Decode;
use der::asn1::ObjectIdentifier;
use hmac::digest::{Digest, FixedOutputReset, block_api::BlockSizeUser};
use hmac::{Mac, SimpleHmac};
use pkcs5::{AlgorithmIdentifierRef, pbes2};
use pkcs12::kdf::{Pkcs12KeyType, derive_key_utf8};
use pkcs12::{MacData, pbe_params::Pkcs12PbeParams};
use sha1::Sha1;
use sha2::{Sha256, Sha384, Sha512};

/// Java has the same limit. Without one, a damaged count would stall the server's start.
const MAX_ITERATIONS: i64 = 5_000_000;

pub(super) fn verify_mac(mac: &MacData, contents: &[u8], password: &str) -> Result<(), StoreError> {
    check_iterations(mac.iterations.into())?;

    let hash = mac.mac.algorithm.oid;
    match hash.to_string().as_str() {
        "1.3.14.3.2.26" => verify_hmac::<Sha1>(mac, contents, password),
        "2.16.840.1.101.3.4.2.1" => verify_hmac::<Sha256>(mac, contents, password),
        "2.16.840.1.101.3.4.2.2" => verify_hmac::<Sha384>(mac, contents, password),
        "2.16.840.1.101.3.4.2.3" => verify_hmac::<Sha512>(mac, contents, password),
        _ => Err(unsupported(hash)),
    }
}

fn verify_hmac<Hash>(mac: &MacData, contents: &[u8], password: &str) -> Result<(), StoreError>
where
    Hash: Digest + FixedOutputReset + BlockSizeUser,
{
    let length = <Hash as Digest>::output_size();
    let key = derive_key_utf8::<Hash>(
        password,
        mac.mac_salt.as_bytes(),
        Pkcs12KeyType::Mac,
        mac.iterations,
        length,
    )?;

    let hmac = SimpleHmac::<Hash>::new_from_slice(&key).expect("HMAC takes a key of any length");
    hmac.chain_update(contents).verify_slice(mac.mac.digest.as_bytes()).map_err(|_| StoreError::Password)
}

/// `algorithm` is an `AlgorithmIdentifier` in DER.
pub(super) fn decrypt(algorithm: &[u8], ciphertext: &[u8], password: &str) -> Result<Vec<u8>, StoreError> {
    let AlgorithmIdentifierRef { oid, parameters } = AlgorithmIdentifierRef::from_der(algorithm)?;
    let parameters = parameters.ok_or(StoreError::Malformed)?;

    if oid == pbes2::PBES2_OID {
        let scheme = pbes2::Parameters::try_from(parameters).map_err(|_| unsupported(oid))?;
        let derivation = scheme.kdf.pbkdf2().ok_or_else(|| unsupported(scheme.kdf.oid()))?;
        check_iterations(derivation.iteration_count.into())?;
        scheme.decrypt(password, ciphertext).map_err(|_| StoreError::EntryPassword)
    } else if oid == pkcs12::PKCS_12_PBE_WITH_SHAAND3_KEY_TRIPLE_DES_CBC {
        decrypt_legacy::<des::TdesEde3, 24>(&parameters.decode_as()?, ciphertext, password)
    } else if oid == pkcs12::PKCS_12_PBEWITH_SHAAND40_BIT_RC2_CBC {
        decrypt_legacy::<rc2::Rc2, 5>(&parameters.decode_as()?, ciphertext, password)
    } else {
        Err(unsupported(oid))
    }
}

fn decrypt_legacy<Cipher: BlockCipherDecrypt + KeyInit, const KEY_BYTES: usize>(
    parameters: &Pkcs12PbeParams,
    ciphertext: &[u8],
    password: &str,
) -> Result<Vec<u8>, StoreError> {
    let Pkcs12PbeParams { salt, iterations } = parameters;
    check_iterations((*iterations).into())?;

    let derive =
        |purpose, length| derive_key_utf8::<Sha1>(password, salt.as_bytes(), purpose, *iterations, length);
    let key = derive(Pkcs12KeyType::EncryptionKey, KEY_BYTES)?;
    let iv = derive(Pkcs12KeyType::Iv, Cipher::block_size())?;
    let cipher = cbc::Decryptor::<Cipher>::new_from_slices(&key, &iv).expect("the lengths suit the cipher");

    let mut buffer = ciphertext.to_vec();
    cipher.decrypt_padded::<Pkcs7>(&mut buffer).map(Vec::from).map_err(|_| StoreError::EntryPassword)
}

fn check_iterations(count: i64) -> Result<(), StoreError> {
    if (1..=MAX_ITERATIONS).contains(&count) { Ok(()) } else { Err(StoreError::Malformed) }
}

fn unsupported(algorithm: ObjectIdentifier) -> StoreError {
    StoreError::Unsupported(format!("the algorithm {algorithm}"))
}
