//! Packets in flight, and how a trace shows them.

use crate::simulation::linux::kernel::delay::Delay;
use crate::simulation::run::HostId;
use std::fmt::{self, Display};
use std::net::SocketAddr;

/// A label shows this many bytes from the start of a payload, and half as many from its end.
const SHOWN: usize = 32;

pub(crate) type SocketId = usize;

#[derive(Clone, Copy, Hash)]
pub(crate) struct Route {
    pub(crate) from: HostId,
    pub(crate) to: HostId,
    pub(crate) source: SocketAddr,
    pub(crate) destination: SocketAddr,
    pub(super) sender: Option<SocketId>,
    /// `None` if the destination address selects the socket.
    pub(super) receiver: Option<SocketId>,
}

impl Route {
    pub(super) fn reversed(self) -> Route {
        Route {
            from: self.to,
            to: self.from,
            source: self.destination,
            destination: self.source,
            sender: self.receiver,
            receiver: self.sender,
        }
    }
}

#[derive(Clone, Hash)]
pub(crate) enum Body {
    Syn,
    SynAck,
    Data(Vec<u8>),
    Fin,
    Rst,
    Datagram(Vec<u8>),
    Unreachable,
}

#[derive(Clone)]
pub(crate) struct Packet {
    pub(crate) id: u64,
    pub(crate) route: Route,
    pub(crate) body: Body,
    pub(crate) delay: Delay,
}

impl Packet {
    /// The TCP socket that times out unless this packet arrives.
    pub(crate) fn waiter(&self) -> Option<SocketId> {
        match self.body {
            Body::Syn | Body::Data(_) | Body::Fin => self.route.sender,
            Body::SynAck => self.route.receiver,
            Body::Rst | Body::Datagram(_) | Body::Unreachable => None,
        }
    }
}

impl Body {
    /// The first bytes of the payload, which usually tell the sort of message.
    pub(crate) fn head(&self) -> u32 {
        let (Body::Data(bytes) | Body::Datagram(bytes)) = self else { return 0 };
        bytes.iter().take(4).fold(0, |head, byte| head << 8 | u32::from(*byte))
    }

    pub(crate) fn kind(&self) -> &'static str {
        match self {
            Body::Syn => "SYN",
            Body::SynAck => "SYN-ACK",
            Body::Data(_) => "data",
            Body::Fin => "FIN",
            Body::Rst => "RST",
            Body::Datagram(_) => "datagram",
            Body::Unreachable => "port unreachable",
        }
    }
}

impl Display for Body {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Body::Data(bytes) | Body::Datagram(bytes)) = self else {
            return formatter.write_str(self.kind());
        };
        let is_text = str::from_utf8(bytes).is_ok_and(|text| {
            text.chars().all(|character| !character.is_control() || character.is_ascii_whitespace())
        });
        let show = |part: &[u8]| match is_text {
            true => format!("{:?}", String::from_utf8_lossy(part)),
            false => format!("<{}>", Vec::from_iter(part.iter().map(|byte| format!("{byte:02x}"))).join(" ")),
        };

        let head = if is_text { SHOWN } else { SHOWN / 3 };
        if bytes.len() <= 2 * head {
            return formatter.write_str(&show(bytes));
        }
        let tail = &bytes[bytes.len() - head / 2..];
        write!(formatter, "{}…{} ({} bytes)", show(&bytes[..head]), show(tail), bytes.len())
    }
}
