//! Both sides of SASL DIGEST-MD5 (RFC 2831), with ZooKeeper's realm. It authenticates, and does not protect later messages.

use crate::hex;
use constant_time_eq::constant_time_eq;
use md5::{Digest, Md5};
use std::collections::BTreeMap;

const REALM: &str = "zk-sasl-md5";
const DIGEST_URI: &str = "zookeeper/zk-sasl-md5";
/// A nonce is used only once.
const NONCE_COUNT: &str = "00000001";
const MAX_RESPONSE_BYTES: usize = 4096;

/// An exchange that waits for the client's response.
pub struct Challenge {
    nonce: String,
}

/// A completed exchange.
#[non_exhaustive]
pub struct Verified {
    /// The user whose password the client knows. As in ZooKeeper, an `authzid` does not change it.
    pub user: String,
    /// The last token for the client, which shows that the server knows the password too.
    pub token: String,
}

/// Why a response is refused. This is for the log: a client must not learn which users exist.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Failure {
    /// The response is too long, is no list of directives, or repeats one.
    #[error("the DIGEST-MD5 response is malformed")]
    Malformed,
    /// This directive is missing, or does not fit the challenge.
    #[error("`{0}` in the DIGEST-MD5 response is missing or wrong")]
    Directive(&'static str),
    /// The name is omitted, since it may be a misplaced password.
    #[error("the user is unknown")]
    UnknownUser,
    /// The client does not know this user's password.
    #[error("wrong password for the user {0:?}")]
    WrongPassword(String),
}

impl Challenge {
    /// Begins an exchange. `nonce` must be unpredictable.
    pub fn new(nonce: [u8; 16]) -> Challenge {
        Challenge { nonce: hex(&nonce) }
    }

    /// The first token for the client.
    pub fn token(&self) -> String {
        format!("realm=\"{REALM}\",nonce=\"{}\",charset=utf-8,algorithm=md5-sess", self.nonce)
    }

    /// Checks the client's response. `password_of` looks a user up.
    pub fn verify<'a>(
        self,
        response: &[u8],
        password_of: impl Fn(&str) -> Option<&'a str>,
    ) -> Result<Verified, Failure> {
        let response = Response::parse(response).ok_or(Failure::Malformed)?;
        for (name, expected) in [
            ("nonce", self.nonce.as_str()),
            ("nc", NONCE_COUNT),
            ("realm", REALM),
            ("digest-uri", DIGEST_URI),
            ("qop", "auth"),
        ] {
            if response.get(name)? != expected {
                return Err(Failure::Directive(name));
            }
        }

        let user = response.get("username")?;
        let password = password_of(user);

        // The RFC and Java hash a text in Latin-1 where they can. Python's clients always use UTF-8.
        for encode in [latin1_or_utf8, utf8] {
            // An unknown user takes as long as a wrong password.
            let parts = [user, REALM, password.unwrap_or_default()].map(encode);
            let secret = Md5::digest(parts.join(&b':'));
            let expected = response.proof(&secret, "AUTHENTICATE")?;

            if constant_time_eq(expected.as_bytes(), response.get("response")?.as_bytes())
                && password.is_some()
            {
                let token = format!("rspauth={}", response.proof(&secret, "")?);
                return Ok(Verified { user: user.to_owned(), token });
            }
        }

        Err(if password.is_some() { Failure::WrongPassword(user.to_owned()) } else { Failure::UnknownUser })
    }
}

/// A client's answer to a challenge.
#[non_exhaustive]
pub struct Answer {
    /// The token for the server.
    pub token: String,
    /// The last token of a server that knows the password too.
    pub confirmation: String,
}

impl Answer {
    /// `None` if the challenge is malformed, or the name too long. `client_nonce` must be unpredictable.
    pub fn new(challenge: &[u8], user: &str, password: &str, client_nonce: [u8; 16]) -> Option<Answer> {
        let directives = format!(
            "charset=utf-8,username={},realm=\"{REALM}\",nonce={},nc={NONCE_COUNT},cnonce=\"{}\",\
             digest-uri=\"{DIGEST_URI}\",qop=auth",
            quote(user),
            quote(Response::parse(challenge)?.get("nonce").ok()?),
            hex(&client_nonce),
        );

        let response = Response::parse(directives.as_bytes())?;
        let secret = Md5::digest([user, REALM, password].map(latin1_or_utf8).join(&b':'));
        Some(Answer {
            token: format!("{directives},response={}", response.proof(&secret, "AUTHENTICATE").ok()?),
            confirmation: format!("rspauth={}", response.proof(&secret, "").ok()?),
        })
    }
}

fn quote(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}

fn latin1_or_utf8(text: &str) -> Vec<u8> {
    let latin1: Result<Vec<u8>, _> = text.chars().map(u8::try_from).collect();
    latin1.unwrap_or_else(|_| utf8(text))
}

fn utf8(text: &str) -> Vec<u8> {
    text.into()
}

/// The directives of a response, by their names in lower case.
struct Response(BTreeMap<String, String>);

impl Response {
    /// Parses `name=value,name="value"`.
    fn parse(bytes: &[u8]) -> Option<Response> {
        if bytes.len() > MAX_RESPONSE_BYTES {
            return None;
        }

        let mut rest = str::from_utf8(bytes).ok()?;
        let mut directives = BTreeMap::new();
        loop {
            rest = rest.trim_start_matches(|c: char| c == ',' || c.is_ascii_whitespace());
            if rest.is_empty() {
                break;
            }

            let (name, after_name) = rest.split_once('=')?;
            let (value, after_value) = split_value(after_name.trim_ascii_start())?;
            if directives.insert(name.trim_ascii().to_ascii_lowercase(), value).is_some() {
                return None;
            }
            rest = after_value;
        }

        directives.entry("qop".to_owned()).or_insert_with(|| "auth".to_owned());
        Some(Response(directives))
    }

    fn get(&self, name: &'static str) -> Result<&str, Failure> {
        self.0.get(name).map(String::as_str).ok_or(Failure::Directive(name))
    }

    /// The `response-value` of section 2.1.2.1. The server's has an empty method.
    fn proof(&self, secret: &[u8], method: &str) -> Result<String, Failure> {
        let nonce = self.get("nonce")?;
        let client_nonce = self.get("cnonce")?;

        let mut session = Md5::new_with_prefix(secret);
        session.update(format!(":{nonce}:{client_nonce}"));
        if let Ok(authzid) = self.get("authzid") {
            session.update(format!(":{authzid}"));
        }

        let session = hex(&session.finalize());
        let request = hex(&Md5::digest(format!("{method}:{DIGEST_URI}")));
        Ok(hex(&Md5::digest(format!("{session}:{nonce}:{NONCE_COUNT}:{client_nonce}:auth:{request}"))))
    }
}

/// The value at the start of `text`, and what follows it.
fn split_value(text: &str) -> Option<(String, &str)> {
    let Some(quoted) = text.strip_prefix('"') else {
        let (value, rest) = text.split_once(',').unwrap_or((text, ""));
        return Some((value.trim_ascii().to_owned(), rest));
    };

    let mut value = String::new();
    let mut chars = quoted.chars();
    loop {
        match chars.next()? {
            '"' => return Some((value, chars.as_str())),
            '\\' => value.push(chars.next()?),
            other => value.push(other),
        }
    }
}
