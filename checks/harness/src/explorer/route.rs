//! Routes HTTP requests. Routing is a plain function from request to response, so that tests need no socket.

use super::drive;
use super::export::{MAX_PAGE_BYTES, PAGE, page, with_test};
use super::library::Library;
use super::overview;
use super::site::{HttpRequest, HttpResponse, Site};
use crate::check::LiveModel;
use crate::trace::sorting::SharedSort;
use crate::trace::{Origin, Trace, parse_as_itf};
use crate::user_code::guard::caught;
use quorate_spec::words::plural;
use serde_json::json;
use std::path::PathBuf;
use std::sync::{Arc, MutexGuard, PoisonError};

impl Site<'_> {
    /// Answers a request to a server. The answer does not depend on the server's port.
    pub fn answer(&self, request: &HttpRequest, _port: u16) -> HttpResponse {
        if let Some(refusal) = refuse(request) {
            return refusal;
        }
        let _silence = crate::logs::silence();
        // Models are user code: if one panics, the response reports it, and the server continues.
        let answer = caught(|| self.route(request));
        answer.unwrap_or_else(|message| HttpResponse::broken(format!("the model panicked: {message}")))
    }

    /// Locks the stored runs. Lock poisoning is ignored, because entries are only ever replaced as a whole.
    pub(super) fn runs(&self) -> MutexGuard<'_, Library> {
        self.library.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Brings the stored runs up to date, and locks them. The files are read without the lock, because hundreds of
    /// traces take seconds, and other requests must not wait for that.
    fn refreshed_runs(&self) -> MutexGuard<'_, Library> {
        let unread = self.runs().scan();
        for file in unread {
            // A concurrent request may have read it meanwhile.
            if !self.runs().has(&file) {
                let known = file.read();
                self.runs().insert(file, known);
            }
        }

        let mut runs = self.runs();
        runs.refresh();
        runs
    }

    fn folder(&self) -> PathBuf {
        self.runs().folder().to_owned()
    }

    fn route(&self, request: &HttpRequest) -> HttpResponse {
        let (path, query) = request.url.split_once('?').unwrap_or((&request.url, ""));
        let parts: Vec<String> = path.split('/').skip(1).map(unescape).collect();
        let parts: Vec<&str> = parts.iter().map(String::as_str).collect();
        match (request.post, parts.as_slice()) {
            (false, [""] | ["index.html"]) => {
                HttpResponse { status: 200, kind: "text/html; charset=utf-8", body: PAGE.to_owned() }
            }
            (false, ["api", "runs"]) => self.list(),
            (false, ["api", "overview"]) => overview::overview(self.registry, &self.folder()),
            (false, ["api", "source", check, property]) => {
                overview::source(self.registry, &self.folder(), check, property)
            }
            (false, ["api", "t", id]) => self.trace_text(id).map_or_else(|| no_trace(id), as_itf),
            (true, ["api", "open"]) => self.open(&request.body),
            (false, ["api", "t", id, "page"]) => self.with_trace(id, |trace| HttpResponse {
                status: 200,
                kind: "text/html; charset=utf-8",
                body: page(&with_test(self.registry, trace), MAX_PAGE_BYTES),
            }),
            (false, ["api", "t", id, "rust"]) => {
                self.with_model(id, |live, trace| match live.to_rust(trace) {
                    Ok(text) => HttpResponse::value(&json!({ "text": text })),
                    Err(error) => HttpResponse::wrong(error.to_string()),
                })
            }
            (false, ["api", "t", id, "source", index]) => {
                self.with_trace(id, |trace| overview::source_in(trace, index))
            }
            (false, ["api", "verify", id]) => self.verify(id),
            (false, ["api", "defects"]) => self.defects(),
            (true, ["api", "t", id, "necessary"]) => self
                .remake(id, |live, trace| live.explain(trace).map_err(|divergence| divergence.to_string())),
            (true, ["api", "t", id, "risk"]) => {
                self.remake(id, |live, trace| live.risk(trace).map_err(|divergence| divergence.to_string()))
            }
            (true, ["api", "t", id, "minimise"]) => self.remake(id, |live, trace| {
                live.minimise(trace, 100_000).map_err(|divergence| divergence.to_string())
            }),
            (true, ["api", "t", id, "nearest"]) => self.remake(id, |live, trace| {
                let nearest = live.nearest(trace).map_err(|divergence| divergence.to_string())?;
                nearest.ok_or_else(|| {
                    "No similar run was found that triggers the property and satisfies it.".to_owned()
                })
            }),
            (post, ["api", "m", name, what]) => self.drive(name, what, post, query, &request.body),
            _ => HttpResponse::missing(format!("There is no {path} here.")),
        }
    }

    fn list(&self) -> HttpResponse {
        let runs = self.refreshed_runs();
        let order = |name: &str| self.registry.protocols().iter().position(|known| known.name == name);
        let mut listed: Vec<_> =
            runs.runs().into_iter().map(|run| run.clone().with_subject(self.registry)).collect();
        // Sort protocols in registration order, with files of other tools last.
        listed.shared_sort_by_key(|run| order(&run.protocol).unwrap_or(usize::MAX));
        let all = json!({
            "folder": runs.place().display().to_string(),
            "version": runs.version(),
            "runs": listed,
            "problem": runs.problem(),
            "untraced": runs.untraced(),
            "skipped": runs.skipped(),
            "models": drive::list(self),
            "defects": self.defects.as_ref().is_some_and(|path| path.is_file()),
        });
        HttpResponse::value(&all)
    }

    /// Keeps a file that the user opened in the page, so that it can be replayed like a stored one.
    fn open(&self, text: &str) -> HttpResponse {
        match Trace::from_json(text) {
            Ok(trace) => {
                HttpResponse::value(&json!({ "id": self.runs().keep_text(trace.id(), text.to_owned()) }))
            }
            Err(error) => HttpResponse::wrong(error.to_string()),
        }
    }

    fn defects(&self) -> HttpResponse {
        let text = self.defects.as_ref().and_then(|path| std::fs::read_to_string(path).ok());
        text.map_or_else(|| HttpResponse::missing("There is no table of defects yet."), HttpResponse::json)
    }

    fn trace_text(&self, id: &str) -> Option<String> {
        let known = self.runs().text(id);
        known.or_else(|| self.refreshed_runs().text(id))
    }

    fn with_trace(&self, id: &str, act: impl FnOnce(&Trace) -> HttpResponse) -> HttpResponse {
        let Some(text) = self.trace_text(id) else { return no_trace(id) };
        match Trace::from_json(&text) {
            Ok(trace) => act(&trace),
            Err(error) => HttpResponse::wrong(error.to_string()),
        }
    }

    fn with_model(&self, id: &str, act: impl FnOnce(&dyn LiveModel, &Trace) -> HttpResponse) -> HttpResponse {
        self.with_trace(id, |trace| match self.model_of(trace) {
            Some(live) => act(&**live, trace),
            None => HttpResponse::wrong("No registered model can replay this trace."),
        })
    }

    fn model_of(&self, trace: &Trace) -> Option<&Arc<dyn LiveModel>> {
        self.registry.model_of(&trace.harness.as_ref()?.check)
    }

    /// Replays a trace and compares it with its model. Responds with "unknown" if this program cannot replay
    /// the trace.
    fn verify(&self, id: &str) -> HttpResponse {
        let Some(text) = self.trace_text(id) else { return no_trace(id) };
        let unknown = |sentence: &str| {
            HttpResponse::value(&json!({ "verified": false, "unknown": true, "sentence": sentence }))
        };
        let trace = match Trace::from_json(&text) {
            Ok(trace) => trace,
            Err(error) => {
                return HttpResponse::value(&json!({ "verified": false, "sentence": error.to_string() }));
            }
        };
        if trace.harness.is_none() {
            return unknown("a plain trace of another tool has no steps to replay");
        }
        let Some(live) = self.model_of(&trace) else {
            return unknown("no registered model can replay it");
        };
        match live.verify(&trace) {
            Ok(verified) => {
                let mut sentence = format!(
                    "the run of {} replays, and the file's contents are correct",
                    plural(verified.steps, "step")
                );
                for notice in verified.notices {
                    sentence.push_str("; ");
                    sentence.push_str(&notice);
                }
                HttpResponse::value(&json!({ "verified": true, "sentence": sentence }))
            }
            Err(divergence) => HttpResponse::value(&json!({
                "verified": false,
                "reworded": divergence.is_in_wording(),
                "sentence": divergence.to_string(),
            })),
        }
    }

    fn remake(
        &self,
        id: &str,
        make: impl FnOnce(&dyn LiveModel, &Trace) -> Result<Trace, String>,
    ) -> HttpResponse {
        self.with_model(id, |live, trace| match make(live, trace) {
            Ok(mut made) => {
                Origin::of(trace).add_to(&mut made);
                let steps = made.states.len() - 1;
                let sentence = format!("{steps} of {}", plural(trace.states.len() - 1, "step"));
                let id = self.runs().keep(&made);
                HttpResponse::value(&json!({ "id": id, "sentence": sentence }))
            }
            Err(problem) => HttpResponse::wrong(problem),
        })
    }

    fn drive(&self, name: &str, what: &str, post: bool, query: &str, body: &str) -> HttpResponse {
        let Some(live) = drive::named(self.registry, name) else {
            return HttpResponse::missing(format!("There is no model {name} here."));
        };
        match (post, what) {
            (true, "path") => drive::path(&**live, body),
            (true, "search") => drive::search(&**live, body),
            (false, "graph") => {
                let cap = query.split('&').find_map(|part| part.strip_prefix("cap=")?.parse().ok());
                drive::graph(&**live, cap.unwrap_or(3000))
            }
            _ => HttpResponse::missing(format!("There is no model endpoint {what} for this method.")),
        }
    }
}

/// A trace file for the page. Other formats than ITF are converted by the reader that the command line uses.
fn as_itf(text: String) -> HttpResponse {
    if text.starts_with('{') && text.contains("\"#meta\"") {
        return HttpResponse::json(text);
    }
    parse_as_itf(&text)
        .map_or_else(|error| HttpResponse::wrong(error.to_string()), |itf| HttpResponse::value(&itf))
}

fn no_trace(id: &str) -> HttpResponse {
    HttpResponse::missing(format!(
        "There is no trace {id} here. A later check may have replaced it with a trace that has another id."
    ))
}

/// Refuses cross-origin requests: `Host` must name the loopback interface, `Origin` must be that host, and a `POST` needs
/// `X-Board: 1`. The port may be any, because a tunnel has its own.
pub(super) fn refuse(request: &HttpRequest) -> Option<HttpResponse> {
    let host = &request.host;
    let with_port = host.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok());
    if !["127.0.0.1", "localhost", "[::1]"].contains(&with_port.map_or(host.as_str(), |(name, _)| name)) {
        return Some(HttpResponse::text(403, "The Host header must be 127.0.0.1, localhost or [::1]."));
    }
    if request.origin.as_ref().is_some_and(|origin| *origin != format!("http://{host}")) {
        return Some(HttpResponse::text(403, "Cross-origin requests are not allowed."));
    }
    if request.post && !request.board {
        return Some(HttpResponse::text(403, "POST needs the header X-Board: 1."));
    }
    None
}

/// Percent-decodes a path segment. If the result is not UTF-8, the segment is returned unchanged.
fn unescape(part: &str) -> String {
    percent_encoding::percent_decode_str(part).decode_utf8().unwrap_or(part.into()).into_owned()
}
