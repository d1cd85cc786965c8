//! ZooKeeper's wire format: the frames that its clients send, and those that they expect.
//!
//! A frame is a four-byte length followed by that many bytes. The first frame of a connection is a [`Connect`],
//! answered by a [`Connected`]. Each later one is a [`Header`] with a [`Request`], answered by a [`Reply`] with
//! a [`Body`], in the order of the requests.
//!
//! ```
//! use quorate_wire::zookeeper::{Header, Malformed, Request, frame, open};
//!
//! // A client encodes a request.
//! let request = Request::Exists { path: "/locks".to_owned(), watch: false };
//! let bytes = frame(&(Header { xid: 1, code: request.code() }, request.clone()));
//!
//! // A server reads the header first, because it says what follows. The first four bytes are the length.
//! let (header, rest) = open::<Header>(&bytes[4..])?;
//! assert_eq!(Request::decode(header.code, rest)?, request);
//! # Ok::<(), Malformed>(())
//! ```
//!
//! Decoding any bytes yields a value, or an error with a description and the byte offset.
//!
//! Sources: `zookeeper.jute`, `Record` and `BinaryInputArchive` of ZooKeeper 3.8.

mod input;
mod record;
mod reply;
mod request;

pub use input::{Input, Malformed};
pub use record::{Access, Connect, Connected, Decode, Encode, Event, Header, Reply, Stat, frame, open};
pub use reply::{Body, Part};
pub use request::{Creation, Request, Watches};
