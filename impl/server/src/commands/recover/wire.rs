//! What the command and a server say after their handshake. A frame is a length of 8 bytes, and that many bytes.
//!
//! Requests and replies are in postcard's encoding, which is positional: append new variants. A backup
//! travels as a series of frames that ends with an empty one, so that nobody holds all its bytes in memory.

use crate::commands::seeding::SeedId;
use crate::storage::origin::Generation;
use crate::system::tls::Stream;
use anyhow::{Context, Result, ensure};
use quorate_core::lock::Zxid;
use quorate_core::node::Survivor;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// Each is answered by a `Result` with a text as its error.
#[derive(Serialize, Deserialize)]
pub(super) enum Request {
    /// Asks for a [`Summary`].
    Inspect,
    /// Keeps the positions of the later variants. Only releases up to 0.1.6 send it, and are refused.
    Outdated,
    /// Executes these entries on the state of the last summary, and asks for the resulting [`Contents`].
    Complete(Survivor),
    /// A backup of that state follows the reply. The server keeps a copy, as after `Load`.
    Fetch,
    /// A backup follows the reply.
    Load,
    /// The server restores that backup beside its files, with a zxid above `above`. It replies with the seed
    /// id and a text.
    Stage { id: Option<SeedId>, above: Zxid, generation: Option<Generation> },
    /// The server stages an empty directory.
    StageEmpty,
    /// Asks for the server's consent to `Commit`, and for a new [`Summary`].
    Prepare(Named),
    /// The server restarts from the staged files.
    Commit,
}

/// The history that the operator has asked for.
#[derive(Serialize, Deserialize)]
pub(super) enum Named {
    Nothing,
    Server(Data),
    Backup,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Contents {
    pub(super) zxid: u64,
    pub(super) znodes: usize,
    pub(super) keys: usize,
    /// The entries behind a gap in the log.
    pub(super) left_out: usize,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Summary {
    pub(super) id: u64,
    /// The members in its configuration file.
    pub(super) members: Vec<u64>,
    pub(super) data: Option<Data>,
    /// The voters of its cluster that the file omits, or lists at another address.
    pub(super) unlisted: Vec<u64>,
}

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Data {
    pub(super) cluster: [u8; 16],
    pub(super) generation: Generation,
    pub(super) voters: Vec<u64>,
    pub(super) standing: Standing,
    pub(super) survivor: Survivor,
}

impl Data {
    /// Whether neither history continues the other. Their zxids then say nothing about which is newer.
    pub(super) fn differs_from(&self, other: &Data) -> bool {
        self.cluster != other.cluster || self.survivor.differs_from(&other.survivor)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Standing {
    Serving,
    Voting,
    NoVote,
    Quarantined,
}

pub(super) async fn send(stream: &mut Stream, value: &impl Serialize) -> Result<()> {
    send_frame(stream, &postcard::to_vec(value)?).await
}

pub(super) async fn receive<T: DeserializeOwned>(stream: &mut Stream) -> Result<T> {
    postcard::from_bytes(&receive_frame(stream).await?).context("a message of the recovery does not decode")
}

pub(super) async fn send_frame(stream: &mut Stream, bytes: &[u8]) -> Result<()> {
    stream.write_u64_le(bytes.len() as u64).await?;
    Ok(stream.write_all(bytes).await?)
}

pub(super) async fn receive_frame(stream: &mut Stream) -> Result<Vec<u8>> {
    let length = stream.read_u64_le().await?;
    let mut bytes = Vec::new();
    stream.take(length).read_to_end(&mut bytes).await?;
    ensure!(bytes.len() as u64 == length, "the connection was closed");
    Ok(bytes)
}
