//! What the command and a server say after their handshake. A frame is a length of 8 bytes, and that many bytes.
//!
//! Requests and replies are in postcard's encoding, which is positional: append new variants.

use crate::commands::seeding::SeedId;
use crate::storage::origin::Generation;
use crate::system::tls::Stream;
use anyhow::{Result, ensure};
use quorate_core::node::Survivor;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// Each is answered by a `Result` with a text as its error.
#[derive(Serialize, Deserialize)]
pub(super) enum Request {
    /// Asks for a [`Summary`].
    Inspect,
    /// Asks for the state of the last summary. A frame with its backup follows the reply.
    Fetch,
    /// A frame with a backup follows. The server restores it beside its files, and replies with the seed id and a text.
    Stage { id: Option<SeedId>, jump: u64, generation: Generation },
    /// The server restarts from the staged files.
    Commit,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Summary {
    pub(super) id: u64,
    /// The members in its configuration file.
    pub(super) members: Vec<u64>,
    pub(super) data: Option<Data>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Data {
    pub(super) cluster: [u8; 16],
    pub(super) generation: Generation,
    pub(super) voters: Vec<u64>,
    pub(super) standing: Standing,
    pub(super) survivor: Survivor,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Standing {
    Serving,
    Voting,
    NoVote,
    Quarantined,
}

pub(super) async fn send(stream: &mut Stream, value: &impl Serialize) -> Result<()> {
    send_frame(stream, &postcard::to_extend(value, Vec::new())?).await
}

pub(super) async fn receive<T: DeserializeOwned>(stream: &mut Stream) -> Result<T> {
    Ok(postcard::from_bytes(&receive_frame(stream).await?)?)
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
