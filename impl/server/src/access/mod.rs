//! Every access decision of Consul's API, of the page, of DNS and of the agents' routes.
//!
//! A request's token gives it a [`Scope`]. That scope is applied to the catalog's queries and operations, not to
//! endpoints, so all endpoints that reach a record follow the same rule.
//!
//! | file | what it decides |
//! |---|---|
//! | `file.rs` | which scope a token has |
//! | `scope.rs` | which level a scope gives for a name |
//! | `reads.rs`, `writes.rs` | what a query shows; whether a transaction may run |
//! | `browsers.rs` | which web pages may send requests without a token |
//! | `metrics_port.rs` | what a port that was opened for metrics refuses |
//! | `znodes.rs` | who sees ZooKeeper's tree on the page |

mod browsers;
mod file;
mod metrics_port;
mod reads;
mod scope;
#[cfg(test)]
mod tests;
mod writes;
mod znodes;

pub(crate) use browsers::Browsers;
pub(crate) use file::AclFile;
pub(crate) use metrics_port::MetricsPort;
pub(crate) use reads::View;
pub(crate) use scope::{Level, Resource, Scope};
pub(crate) use writes::{Owners, Rejection};
pub(crate) use znodes::{ZnodePolicy, is_public};

use std::sync::Arc;

/// The access control of the API.
#[derive(Clone, Debug)]
pub(crate) enum Access {
    Open,
    Closed,
    /// Clients whose token has this hash. Hashes are compared in constant time.
    Token(blake3::Hash),
    Scoped(Arc<AclFile>),
}

/// Why a request is refused. Clients match on the words before the colon, which are Consul's.
#[derive(Clone, Copy, PartialEq, Debug, thiserror::Error)]
pub(crate) enum Denial {
    #[error(
        "Consul's API and /ui are off, because --https-addr or --http-addr is not on loopback. Give the server a token \
         with --http-token-file or --acl-file, or pass --insecure-http on a trusted network"
    )]
    Closed,
    #[error("Permission denied: send the token in X-Consul-Token")]
    MissingToken,
    #[error("ACL not found: the token is wrong")]
    WrongToken,
    #[error("Permission denied: no server answers to verify the token")]
    Unverified,
    /// It has no name, since that of a stored record may be outside the scope.
    #[error("Permission denied: the token lacks {0}:{1}")]
    Lacks(Resource, Level),
    #[error("Permission denied: only a server may do this")]
    Internal,
    #[error("Permission denied: a page of another origin needs a token")]
    ForeignOrigin,
    #[error("Permission denied: without a token, a browser must use localhost or an IP address")]
    ForeignHost,
}

impl Access {
    /// The current scope of a request with this token.
    pub(crate) fn scope_of(&self, token: Option<&str>) -> Result<Arc<Scope>, Denial> {
        match self {
            Access::Open => Ok(Scope::all()),
            Access::Closed => Err(Denial::Closed),
            Access::Token(expected) => match token {
                Some(token) if blake3::hash(token.as_bytes()) == *expected => Ok(Scope::all()),
                Some(_) => Err(Denial::WrongToken),
                None => Err(Denial::MissingToken),
            },
            Access::Scoped(file) => file.scope_of(token),
        }
    }

    /// The rules of the section `[dns]`, if there is one.
    pub(crate) fn explicit_dns_scope(&self) -> Option<Arc<Scope>> {
        match self {
            Access::Scoped(file) => file.explicit_dns_scope(),
            _ => None,
        }
    }

    /// The scope of an agent's DNS. `own` is that of the agent's token. An agent that follows Consul's rule also sends
    /// its default token, which is empty if it has none.
    pub(crate) fn agent_dns_scope(&self, own: &Arc<Scope>, default_token: Option<&str>) -> Arc<Scope> {
        match (self, default_token) {
            (Access::Scoped(file), Some("")) if file.explicit_dns_scope().is_none() => file.dns_scope(),
            (Access::Scoped(file), Some(token)) if !token.is_empty() => {
                file.scope_of(Some(token)).unwrap_or_else(|_| Scope::none())
            }
            _ => Arc::clone(own),
        }
    }

    /// The current scope of DNS, whose queries have no token.
    pub(crate) fn dns_scope(&self) -> Arc<Scope> {
        match self {
            Access::Scoped(file) => file.dns_scope(),
            _ => Scope::all(),
        }
    }
}
