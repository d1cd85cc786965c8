//! The scopes of an agent's callers. The servers resolve each token, so a host holds no secret but its own.

use crate::access::{Denial, Scope};
use crate::consul::uplink::{Forward, SCOPE_PATH, TOKEN, Uplink};
use axum::http::{Request, StatusCode};
use bytes::Bytes;
use quorate_core::node::timed::RequestKind;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// How long a server's answer is used without asking again.
pub(crate) const MAX_AGE: Duration = Duration::from_secs(2);
/// How long a caller waits for the servers, if it could also be admitted without them.
const SHORT_TIMEOUT: Duration = Duration::from_secs(1);
const LONG_TIMEOUT: Duration = Duration::from_secs(7);

#[derive(Clone)]
struct Known {
    scope: Arc<Scope>,
    asked_at: Instant,
}

enum Verdict {
    Granted(Arc<Scope>),
    Refused,
    /// The server has no file of tokens.
    Unscoped,
}

/// By the hashes of the tokens. It holds only those that a server has accepted, so callers cannot fill it.
#[derive(Default)]
pub(super) struct Scopes(Mutex<HashMap<blake3::Hash, Known>>);

impl Scopes {
    fn known(&self) -> MutexGuard<'_, HashMap<blake3::Hash, Known>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The scope that the servers give a token, or have last given it if none answers. `unscoped` applies if the
    /// servers have no scopes, and `unverified` if no server has judged the token. Without `extends_cache`, an
    /// expired scope does not count.
    pub(super) async fn resolve(
        &self,
        uplink: &Uplink,
        token: Option<&str>,
        unscoped: Result<Arc<Scope>, Denial>,
        unverified: Result<Arc<Scope>, Denial>,
        extends_cache: bool,
    ) -> Result<Arc<Scope>, Denial> {
        let hash = blake3::hash(token.unwrap_or_default().as_bytes());
        let known = self.known().get(&hash).cloned();
        if let Some(known) = &known
            && known.asked_at.elapsed() < MAX_AGE
        {
            return Ok(Arc::clone(&known.scope));
        }

        let limit = if unverified.is_ok() || (known.is_some() && extends_cache) {
            SHORT_TIMEOUT
        } else {
            LONG_TIMEOUT
        };
        let verdict = timeout(limit, ask(uplink, token)).await.ok().flatten();

        let mut known = self.known();
        let last = known.remove(&hash).filter(|_| extends_cache);
        let scope = match (verdict, last) {
            (Some(Verdict::Granted(scope)), _) | (None, Some(Known { scope, .. })) => scope,
            (Some(Verdict::Refused), _) if token.is_some() => return Err(Denial::WrongToken),
            (Some(Verdict::Refused), _) => return Err(Denial::MissingToken),
            (Some(Verdict::Unscoped), _) => return unscoped,
            (None, None) => return unverified,
        };
        known.insert(hash, Known { scope: Arc::clone(&scope), asked_at: Instant::now() });
        Ok(scope)
    }
}

/// `None` if no server answers.
async fn ask(uplink: &Uplink, token: Option<&str>) -> Option<Verdict> {
    let request =
        |_| Ok(Request::get(SCOPE_PATH).header(TOKEN, token.unwrap_or_default()).body(Bytes::new())?);
    if request(Duration::ZERO).is_err() {
        return Some(Verdict::Refused);
    }

    let forward = Forward { request: &request, wait: Duration::ZERO, kind: RequestKind::Repeatable };
    let response = uplink.forward(forward).await.ok()?;
    match response.status() {
        StatusCode::OK => serde_json::from_slice(response.body()).ok().map(Verdict::Granted),
        StatusCode::FORBIDDEN => Some(Verdict::Refused),
        StatusCode::NOT_FOUND => Some(Verdict::Unscoped),
        _ => None,
    }
}
