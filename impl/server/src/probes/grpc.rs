//! gRPC probes, by the standard method `grpc.health.v1.Health/Check`. Each of its two messages has one field, so they are encoded here.

use super::OUTPUT_BYTES;
use super::connect::{Error, connect, drive};
use crate::address::Address;
use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::Request;
use hyper_util::rt::TokioExecutor;
use quorate_core::balance::catalog::{Definition, Status};

/// The tags of field 1 as a string, and as a number.
const SERVICE: u8 = 0x0a;
const STATUS: u8 = 0x08;

pub(super) async fn probe(
    address: Address,
    service: &str,
    definition: &Definition,
) -> Result<(Status, String), Error> {
    // Like protobuf, postcard writes a string as a varint of its length and then its bytes.
    let message = postcard::to_stdvec(&(SERVICE, service))?;
    let frame = [&[0][..], &(message.len() as u32).to_be_bytes(), &message].concat();
    let scheme = if definition.grpc_tls { "https" } else { "http" };
    let request = Request::post(format!("{scheme}://{address}/grpc.health.v1.Health/Check"))
        .header("content-type", "application/grpc")
        .header("te", "trailers")
        .body(Full::<Bytes>::from(frame))?;
    let stream = connect(&address, definition.grpc_tls.then_some((definition, "h2"))).await?;
    let (mut sender, connection) =
        hyper::client::conn::http2::handshake(TokioExecutor::new(), stream).await?;

    drive(connection, async {
        let (head, body) = sender.send_request(request).await?.into_parts();
        let body = Limited::new(body, OUTPUT_BYTES).collect().await?;
        let field = |name: &str| {
            body.trailers().unwrap_or(&head.headers).get(name).and_then(|value| value.to_str().ok())
        };

        match field("grpc-status") {
            Some("0") => {}
            Some(code) => {
                return Err(
                    format!("gRPC status {code}: {}", field("grpc-message").unwrap_or_default()).into()
                );
            }
            None => return Err(format!("expected a gRPC response, got HTTP status {}", head.status).into()),
        }

        match body.to_bytes().get(5..7) {
            Some([STATUS, 1]) => Ok((Status::Passing, "success".to_owned())),
            Some([STATUS, 2]) => Err("the serving status is NOT_SERVING".into()),
            _ => Err("the serving status is UNKNOWN".into()),
        }
    })
    .await
}
