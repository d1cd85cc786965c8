//! gRPC probes, by the standard method `grpc.health.v1.Health/Check`. Each of its two messages has one field, so they are encoded here.

use super::OUTPUT_BYTES;
use super::connect::{connect_plain, connect_tls};
use super::options::Options;
use crate::address::Address;
use crate::client::{self, Body};
use anyhow::{Result, bail};
use hyper::body::Bytes;
use hyper::{Request, Response};
use quorate_core::catalog::{Definition, Status};

/// The protobuf tags of field 1 as a string, and as a number.
const SERVICE_TAG: u8 = 0x0a;
const STATUS_TAG: u8 = 0x08;

const SERVING: u8 = 1;
const NOT_SERVING: u8 = 2;

/// A message is preceded by a compression flag, and by its length in four bytes.
const PREFIX_BYTES: usize = 5;
const UNCOMPRESSED: u8 = 0;

/// Passes if the server reports `service` as serving; any other result is an error. An empty name
/// asks about the whole server.
pub(super) async fn probe(
    address: Address,
    service: &str,
    definition: &Definition,
    options: &Options,
) -> Result<(Status, String)> {
    let scheme = if definition.grpc_tls { "https" } else { "http" };
    let request = Request::post(format!("{scheme}://{address}/grpc.health.v1.Health/Check"))
        .header("content-type", "application/grpc")
        .header("te", "trailers")
        .body(encode_request(service)?)?;

    let stream = if definition.grpc_tls {
        connect_tls(&address, definition, options, Some("h2")).await?
    } else {
        connect_plain(&address).await?
    };
    let response = client::send_http2(stream, request).await?;

    match read_body(response).await?.get(PREFIX_BYTES..) {
        Some([STATUS_TAG, SERVING, ..]) => Ok((Status::Passing, "success".to_owned())),
        Some([STATUS_TAG, NOT_SERVING, ..]) => bail!("the serving status is NOT_SERVING"),
        _ => bail!("the serving status is UNKNOWN"),
    }
}

/// The body of a `HealthCheckRequest` for `service`, in gRPC's framing.
fn encode_request(service: &str) -> Result<Bytes> {
    // Like protobuf, postcard writes a string as a varint of its length and then its bytes.
    let message = postcard::to_vec(&(SERVICE_TAG, service))?;

    let mut body = vec![UNCOMPRESSED];
    body.extend((message.len() as u32).to_be_bytes());
    body.extend(message);
    Ok(body.into())
}

/// Fails unless the gRPC status of the response is OK.
async fn read_body(response: Response<Body>) -> Result<Bytes> {
    let (head, body) = response.into_parts();
    let body = body.collect(OUTPUT_BYTES).await.map_err(anyhow::Error::from_boxed)?;

    // A call that fails at once has its status in the headers.
    let fields = body.trailers().unwrap_or(&head.headers);
    let field = |name: &str| fields.get(name).and_then(|value| value.to_str().ok());

    match field("grpc-status") {
        Some("0") => Ok(body.to_bytes()),
        Some(code) => bail!("gRPC status {code}: {}", field("grpc-message").unwrap_or_default()),
        None => bail!("expected a gRPC response, got HTTP status {}", head.status),
    }
}
