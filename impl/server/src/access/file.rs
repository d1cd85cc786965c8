//! The file of tokens. Its errors give a line and never quote it, since a secret may stand anywhere in a wrong file.

use super::scope::{Levels, Rules};
use super::{Denial, Level, Resource, Scope};
use crate::system::text;
use anyhow::{Result, anyhow};
use serde::Deserialize;
use std::collections::{BTreeMap, HashMap};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;
use toml::Spanned;
use tracing::{error, info};

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// A changed file must stay the same for this long, so that half of a write is not taken for the whole.
const SETTLE_TIME: Duration = Duration::from_millis(100);

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Document {
    #[serde(default)]
    tokens: BTreeMap<Spanned<String>, Section>,
    anonymous: Option<Section>,
    dns: Option<Section>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields, expecting = "a table of rules")]
struct Section {
    secret: Option<Spanned<String>>,
    key: Levels,
    key_prefix: Levels,
    service: Levels,
    service_prefix: Levels,
    node: Levels,
    node_prefix: Levels,
    session: Levels,
    session_prefix: Levels,
    agent: Levels,
    agent_prefix: Levels,
    operator: Option<Level>,
}

impl Section {
    fn into_scope(self) -> Arc<Scope> {
        let operator = Levels::from([(String::new(), self.operator.unwrap_or(Level::Deny))]);
        let tables = [
            (Resource::Key, self.key, self.key_prefix),
            (Resource::Service, self.service, self.service_prefix),
            (Resource::Node, self.node, self.node_prefix),
            (Resource::Session, self.session, self.session_prefix),
            (Resource::Agent, self.agent, self.agent_prefix),
            (Resource::Operator, operator, Levels::new()),
        ];

        let rules = tables.map(|(resource, exact, prefixes)| {
            (resource, Rules { exact: normalize(resource, exact), prefixes: normalize(resource, prefixes) })
        });
        Scope::new(rules.into()).into()
    }

    fn into_scope_without_secret(self) -> Result<Arc<Scope>, Mistake> {
        match &self.secret {
            Some(secret) => Err(Mistake::at(secret, "only a table [tokens.NAME] has a secret")),
            None => Ok(self.into_scope()),
        }
    }
}

/// Of two spellings of one name, the lower level counts.
fn normalize(resource: Resource, levels: Levels) -> Levels {
    let mut normalized = Levels::new();
    for (name, level) in levels {
        let kept = normalized.entry(resource.normalize(&name).into_owned()).or_insert(level);
        *kept = level.min(*kept);
    }
    normalized
}

#[derive(Debug)]
pub(super) struct Mistake {
    offset: usize,
    message: String,
}

impl Mistake {
    fn at(place: &Spanned<String>, message: &str) -> Mistake {
        Mistake { offset: place.span().start, message: message.to_owned() }
    }

    fn in_syntax(error: toml::de::Error) -> Mistake {
        Mistake { offset: error.span().map_or(0, |span| span.start), message: error.message().to_owned() }
    }

    /// serde's messages quote what they have found, before they say what they expect.
    fn in_structure(error: toml::de::Error) -> Mistake {
        let message = match error.message().rsplit_once(", expected ") {
            Some((_, "a map")) => "expected a table, such as { web = \"read\" } or [tokens.web]".to_owned(),
            Some((_, expected)) => format!("expected {expected}"),
            None => "the value has the wrong type".to_owned(),
        };
        Mistake { message, ..Mistake::in_syntax(error) }
    }
}

/// The contents of a valid file.
#[derive(Debug)]
pub(super) struct Tokens {
    /// By the hashes of their secrets, so the time of a lookup tells nothing about a secret.
    scopes: HashMap<blake3::Hash, Arc<Scope>>,
    anonymous: Option<Arc<Scope>>,
    dns: Option<Arc<Scope>>,
}

impl Tokens {
    /// `unrestricted` is the hash of the token that has all rights.
    pub(super) fn parse(text: &str, unrestricted: Option<blake3::Hash>) -> Result<Tokens, Mistake> {
        let parsed = toml::Deserializer::parse(text).map_err(Mistake::in_syntax)?;
        let document = Document::deserialize(parsed).map_err(Mistake::in_structure)?;

        let mut scopes = HashMap::new();
        if let Some(hash) = unrestricted {
            scopes.insert(hash, Scope::all());
        }
        for (name, mut section) in document.tokens {
            let secret =
                section.secret.take().ok_or_else(|| Mistake::at(&name, "the token has no secret"))?;
            let bytes = secret.get_ref().as_bytes();
            text::check_token(bytes).map_err(|error| Mistake::at(&secret, &error.to_string()))?;
            if scopes.insert(blake3::hash(bytes), section.into_scope()).is_some() {
                return Err(Mistake::at(&secret, "another token, or http_token_file, has the same secret"));
            }
        }

        Ok(Tokens {
            scopes,
            anonymous: document.anonymous.map(Section::into_scope_without_secret).transpose()?,
            dns: document.dns.map(Section::into_scope_without_secret).transpose()?,
        })
    }

    fn from_file(path: &Path, text: &str, unrestricted: Option<blake3::Hash>) -> Result<Tokens> {
        Tokens::parse(text, unrestricted).map_err(|Mistake { offset, message }| {
            let line = 1 + text.bytes().take(offset).filter(|byte| *byte == b'\n').count();
            anyhow!("{}:{line}: {message}", path.display())
        })
    }

    pub(super) fn scope_of(&self, token: Option<&str>) -> Result<Arc<Scope>, Denial> {
        match token {
            Some(token) => {
                self.scopes.get(&blake3::hash(token.as_bytes())).cloned().ok_or(Denial::WrongToken)
            }
            None => self.anonymous.clone().ok_or(Denial::MissingToken),
        }
    }
}

/// The tokens of the last valid version of the file.
#[derive(Debug)]
pub(crate) struct AclFile {
    path: PathBuf,
    unrestricted: Option<blake3::Hash>,
    tokens: watch::Sender<Tokens>,
}

impl AclFile {
    pub(crate) fn load(path: &Path, unrestricted: Option<blake3::Hash>) -> Result<AclFile> {
        let tokens = Tokens::from_file(path, &text::read(path)?, unrestricted)?;
        Ok(AclFile { path: path.to_owned(), unrestricted, tokens: watch::Sender::new(tokens) })
    }

    pub(super) fn scope_of(&self, token: Option<&str>) -> Result<Arc<Scope>, Denial> {
        self.tokens.borrow().scope_of(token)
    }

    pub(super) fn explicit_dns_scope(&self) -> Option<Arc<Scope>> {
        self.tokens.borrow().dns.clone()
    }

    pub(super) fn dns_scope(&self) -> Arc<Scope> {
        let tokens = self.tokens.borrow();
        tokens.dns.as_ref().or(tokens.anonymous.as_ref()).map_or_else(Scope::none, Arc::clone)
    }

    /// Returns once the token is revoked, or has another scope than this one.
    pub(crate) async fn wait_for_change(&self, token: Option<&str>, scope: &Scope) {
        let is_same =
            |tokens: &Tokens| tokens.scope_of(token).is_ok_and(|new| new.digest() == scope.digest());
        let _ = self.tokens.subscribe().wait_for(|tokens| !is_same(tokens)).await;
    }

    /// The task that follows the file. SIGHUP makes it look at once.
    pub(crate) fn reloader(self: Arc<Self>) -> io::Result<impl Future<Output = ()>> {
        let mut hangup = signal(SignalKind::hangup())?;

        Ok(async move {
            let mut applied = None;
            loop {
                let contents = self.read().await;
                if applied.as_ref() != Some(&contents) {
                    tokio::time::sleep(SETTLE_TIME).await;
                    if self.read().await != contents {
                        continue;
                    }
                    if let Err(error) = self.apply(contents.clone()).await {
                        error!("the tokens stay as they were: {error:#}");
                    }
                    applied = Some(contents);
                }
                let _ = tokio::time::timeout(POLL_INTERVAL, hangup.recv()).await;
            }
        })
    }

    /// The text of the file, or of the error.
    async fn read(&self) -> Result<String, String> {
        let path = self.path.clone();
        let task = tokio::task::spawn_blocking(move || text::read(&path));
        let loaded = task.await.map_err(|error| error.to_string())?;
        loaded.map_err(|error| format!("{error:#}"))
    }

    async fn apply(self: &Arc<Self>, contents: Result<String, String>) -> Result<()> {
        let text = contents.map_err(anyhow::Error::msg)?;
        let file = Arc::clone(self);
        let parse = move || Tokens::from_file(&file.path, &text, file.unrestricted);
        let tokens = tokio::task::spawn_blocking(parse).await??;

        let count = tokens.scopes.len();
        self.tokens.send_replace(tokens);
        info!(file = %self.path.display(), count, "loaded the tokens");
        Ok(())
    }
}
