//! ZooKeeper's wire format: the frames that its clients send, and those that they expect.
//!
//! A frame is a four-byte length followed by that many bytes. The first frame of a connection is a [`Connect`], answered by a
//! [`Connected`]. Each later one is a [`Header`] with an [`Operation`], answered by a [`Reply`] with a [`Response`], in the order of
//! the requests.
//!
//! ```
//! use quorate_wire::zookeeper::{Header, Malformed, Operation, frame, open};
//!
//! // A client writes a request.
//! let request = Operation::Exists { path: "/locks", watch: false };
//! let bytes = frame(&(Header { xid: 1, code: request.opcode() }, request.clone()));
//!
//! // A server reads the header first, because it says what follows. The first four bytes are the length.
//! let (header, rest) = open::<Header>(&bytes[4..])?;
//! assert_eq!(Operation::decode(header.code, rest)?, request);
//! # Ok::<(), Malformed>(())
//! ```
//!
//! Decoding any bytes yields a value, or an error that names the field and its offset. No length or count in a frame reserves
//! memory.
//!
//! Sources: `zookeeper.jute`, `Record` and `BinaryInputArchive` of ZooKeeper 3.8.

mod handshake;
mod input;
pub mod opcode;
mod operation;
mod operation_codec;
mod record;
mod response;

pub use handshake::{Connect, Connected, Handshake};
pub use input::{Input, Malformed};
pub use operation::Operation;
pub use record::{Access, Decode, Encode, Event, Header, Reply, Stat, append_frame, frame, open};
pub use response::Response;
