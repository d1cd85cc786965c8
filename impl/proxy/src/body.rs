//! The body of a response to a client.

use crate::{access::Entry, backend::Backend, client::Exchange, grpc, headers, upstream::Download};
use bytes::Bytes;
use http::{Response, Version, header::CONTENT_LENGTH};
use hyper::body::{Body, Frame, SizeHint};
use quorate_tower::Tracked;
use std::{
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
};
use tower::BoxError;

pub(crate) enum Content {
    Text(String),
    Forwarded(Tracked<Download>, Arc<Backend>),
}

/// The request is in flight, and is not yet logged, until this is dropped.
pub(crate) struct Outgoing {
    content: Content,
    exchange: Exchange,
    entry: Option<Entry>,
    is_grpc: bool,
}

impl Outgoing {
    pub(crate) fn respond(
        response: Response<Content>,
        mut exchange: Exchange,
        entry: Option<Entry>,
    ) -> Response<Outgoing> {
        exchange.advance();

        let (mut head, mut content) = response.into_parts();
        // hyper leaves out the body of a response to HEAD only in HTTP/1.
        if exchange.is_head
            && let Content::Text(text) = &mut content
        {
            head.headers.insert(CONTENT_LENGTH, text.len().into());
            text.clear();
        }

        let is_grpc = exchange.version == Version::HTTP_2 && headers::is_grpc(&head.headers);
        Response::from_parts(head, Outgoing { content, exchange, entry, is_grpc })
    }
}

impl Body for Outgoing {
    type Data = Bytes;
    type Error = BoxError;

    /// Passes a frame on. That counts as progress for the connection's timeouts, and adds to the
    /// line of the access log.
    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        let frame = ready!(match &mut self.content {
            Content::Text(text) => Pin::new(text).poll_frame(context).map_err(|never| match never {}),
            Content::Forwarded(body, _) => Pin::new(body).poll_frame(context),
        });
        self.exchange.advance();

        if let Some(Err(error)) = &frame
            && let Content::Forwarded(body, backend) = &self.content
        {
            backend.errors.record_broken();
            backend.log_failure(body.get_ref().instance(), &format!("the response broke off: {error}"));
        }

        if let Some(entry) = &mut self.entry {
            match &frame {
                Some(Ok(frame)) => entry.line.bytes += frame.data_ref().map_or(0, Bytes::len) as u64,
                Some(Err(error)) => entry.line.error = Some(error.to_string()),
                None => {}
            }
        }

        Poll::Ready(match frame {
            Some(Err(error)) if self.is_grpc => Some(grpc::trailers_after(error).map(Frame::trailers)),
            frame => frame,
        })
    }

    fn is_end_stream(&self) -> bool {
        match &self.content {
            Content::Text(text) => text.is_empty(),
            Content::Forwarded(body, _) => body.is_end_stream(),
        }
    }

    fn size_hint(&self) -> SizeHint {
        match &self.content {
            Content::Text(text) => text.size_hint(),
            Content::Forwarded(body, _) => body.size_hint(),
        }
    }
}
