//! The handshake. Its frames have the same form in every version.
//!
//! ```text
//! both:      Greeting   magic, range of versions, whether a secret is set, a fresh nonce
//! dialer:    Proof      its Hello, and a keyed hash of both greetings and that Hello
//! acceptor:  Proof      likewise; or none, if the dialer's hash was wrong
//! ```
//!
//! The acceptor shows neither its settings nor a hash to somebody without the secret. A hash names its side, so it cannot be reflected,
//! and covers both nonces, so it cannot be replayed. Only TLS encrypts and authenticates later frames.

use super::connection::{Inbox, LinkError};
use super::hello::{Hello, TOO_OLD};
use super::settings::Secret;
use quorate_machine::Plain;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};

const MAGIC: [u8; 8] = *b"quorated";
/// The version of the protocol that this release speaks.
pub(crate) const VERSION: u16 = 2;
const DEADLINE: Duration = Duration::from_secs(5);

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Greeting {
    magic: [u8; 8],
    /// The oldest and the newest version that the sender speaks.
    versions: (u16, u16),
    has_secret: bool,
    nonce: [u8; 32],
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Proof {
    hello: Vec<u8>,
    tag: [u8; 32],
}

#[derive(Clone, Copy)]
enum Side {
    Dialer = 1,
    Acceptor = 2,
}

/// Introduces this server on a connection that it has opened. Returns the other side's hello, and what was read beyond the handshake.
pub(super) async fn dial<S>(
    stream: &mut S,
    secret: Option<&Secret>,
    ours: &Hello,
) -> Result<(Hello, Inbox), LinkError>
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    within_deadline(async {
        let mut session = Session::greet(stream, secret, Side::Dialer).await?;
        send(stream, &Some(session.prove(Side::Dialer, ours))).await?;

        let proof = parse(&session.inbox.handshake_frame(stream).await?)?;
        let theirs = session.verify(Side::Acceptor, proof)?;
        ours.agree(&theirs).map_err(LinkError::Refused)?;
        Ok((theirs, session.inbox))
    })
    .await
}

/// Answers on a connection that somebody else has opened. Returns that side's hello.
///
/// `answer` gives this side's hello, or `None` to close the connection. Its addressee and its lane are taken from the dialer.
pub(super) async fn accept<S, A: Future<Output = Option<Hello>>>(
    stream: &mut S,
    secrets: &[Secret],
    answer: impl FnOnce(Hello) -> A,
) -> Result<(Hello, Inbox), LinkError>
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    within_deadline(async {
        let mut session = Session::greet(stream, secrets.first(), Side::Acceptor).await?;
        let proof: Option<Proof> = parse(&session.inbox.handshake_frame(stream).await?)?;
        for secret in secrets {
            session.key = secret.0;
            if proof.as_ref().is_some_and(|proof| session.tag(Side::Dialer, &proof.hello) == proof.tag) {
                break;
            }
        }

        let theirs = match session.verify(Side::Dialer, proof) {
            Ok(hello) => hello,
            Err(error) => {
                send(stream, &None::<Proof>).await?;
                return Err(error);
            }
        };

        // The hello is sent even if the two disagree, so that the dialer can name the mismatch too.
        let ours = answer(theirs.clone()).await.ok_or(LinkError::Closed)?;
        let ours = Hello { to: theirs.from, lane: theirs.lane, ..ours };
        send(stream, &Some(session.prove(Side::Acceptor, &ours))).await?;
        ours.agree(&theirs)
            .map_err(|reason| LinkError::refused(format!("server {}: {reason}", theirs.from)))?;
        Ok((theirs, session.inbox))
    })
    .await
}

async fn within_deadline<T>(handshake: impl Future<Output = Result<T, LinkError>>) -> Result<T, LinkError> {
    tokio::time::timeout(DEADLINE, handshake).await.unwrap_or(Err(LinkError::SlowHandshake))
}

async fn send(stream: &mut (impl AsyncWrite + Unpin), value: &impl Plain) -> Result<(), LinkError> {
    let mut frame = Vec::new();
    quorate_wire::append(value, &mut frame);
    Ok(stream.write_all(&frame).await?)
}

/// Ignores bytes after the value, so that a later release can append fields.
fn parse<T: DeserializeOwned>(payload: &[u8]) -> Result<T, LinkError> {
    postcard::from_bytes(payload).map_err(|_| LinkError::Foreign)
}

/// A handshake after the greetings.
struct Session {
    inbox: Inbox,
    /// Without a secret the key is public.
    key: [u8; 32],
    /// Both greetings, which both proofs cover.
    transcript: Vec<u8>,
}

impl Session {
    /// Exchanges greetings, and checks that they agree.
    async fn greet<S>(stream: &mut S, secret: Option<&Secret>, side: Side) -> Result<Session, LinkError>
    where
        S: AsyncRead + AsyncWrite + Unpin,
    {
        let mut ours = Greeting {
            magic: MAGIC,
            versions: (VERSION, VERSION),
            has_secret: secret.is_some(),
            nonce: [0; 32],
        };
        getrandom::fill(&mut ours.nonce).map_err(|error| std::io::Error::other(error.to_string()))?;
        send(stream, &ours).await?;

        let mut inbox = Inbox::default();
        let received = inbox.handshake_frame(stream).await?;
        ours.agree(&parse(&received)?)?;

        // Both sides hash the dialer's greeting first.
        let mut sent = Vec::new();
        quorate_wire::encode(&ours, &mut sent);
        let mut transcript = Vec::new();
        let greetings = match side {
            Side::Dialer => [sent, received],
            Side::Acceptor => [received, sent],
        };
        for greeting in greetings {
            transcript.extend((greeting.len() as u64).to_le_bytes());
            transcript.extend(greeting);
        }
        Ok(Session { inbox, key: secret.map_or([0; 32], |secret| secret.0), transcript })
    }

    /// The keyed hash that authenticates one side's encoded hello.
    fn tag(&self, side: Side, hello: &[u8]) -> blake3::Hash {
        blake3::Hasher::new_keyed(&self.key)
            .update(&self.transcript)
            .update(&[side as u8])
            .update(hello)
            .finalize()
    }

    /// Encodes and authenticates this side's hello.
    fn prove(&self, side: Side, hello: &Hello) -> Proof {
        let mut bytes = Vec::new();
        quorate_wire::encode(hello, &mut bytes);
        Proof { tag: self.tag(side, &bytes).into(), hello: bytes }
    }

    /// Checks the other side's proof, in constant time, and returns its hello.
    fn verify(&self, side: Side, proof: Option<Proof>) -> Result<Hello, LinkError> {
        let proof = match proof {
            Some(proof) if self.tag(side, &proof.hello) == proof.tag => proof,
            _ => return Err(LinkError::WrongSecret),
        };

        parse(&proof.hello)
    }
}

impl Greeting {
    /// Fails if the other side does not speak [`VERSION`], or if only one side has a secret.
    fn agree(&self, theirs: &Greeting) -> Result<(), LinkError> {
        if theirs.magic != self.magic {
            return Err(LinkError::Foreign);
        }

        let (oldest, newest) = theirs.versions;
        if newest < VERSION {
            return Err(LinkError::refused(TOO_OLD));
        }
        if oldest > VERSION {
            return Err(LinkError::refused(format!(
                "the protocol version is {VERSION} here, but {oldest} to {newest} there"
            )));
        }

        match (self.has_secret, theirs.has_secret) {
            (true, false) => Err(LinkError::refused("a peer secret is set here, but none there")),
            (false, true) => Err(LinkError::refused("a peer secret is set there, but none here")),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests;
