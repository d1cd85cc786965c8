//! The explorer that `quorate explore` starts: a local web server and its page. The page shows what is verified and
//! every stored run, and lets you step through any registered model.
//!
//! The page is one self-contained file ([`PAGE`], built from `checks/harness/explorer` in the repository). The server sends
//! it, and `trace export` writes it with a trace embedded. An exported page needs no server and no network.
//!
//! The server listens only on the loopback interface. It answers only requests whose `Host` is that interface,
//! which defeats DNS rebinding. It sends no CORS headers, and requires the header `X-Board: 1` on every `POST`,
//! which a cross-origin page cannot send without CORS permission. Request sizes are limited before they are read,
//! so one request costs at most a little memory and one thread for a few seconds.
//!
//! The `Host` may be `localhost`, `127.0.0.1` or `[::1]`. The server serves only those Rust and TLA+ files of the
//! workspace that a check or a trace refers to. Outside a workspace, it serves such TLA+ files from below the current
//! folder.
//!
//! The page contacts no other server, and never interprets a trace's text as HTML. Control characters and bidirectional
//! overrides appear as escapes such as `\u{1b}`.
//!
//! ```
//! use quorate::prelude::*;
//! use quorate::{explorer, trace::{CheckInfo, Recorder}};
//!
#![doc = include_str!("../../snippets/count.rs")]
//!
//! let steps: Vec<(u8, u8)> = (1..=7).map(|number| (1, number)).collect(); // each action, with the state after it
//! let about = CheckInfo { property: "small".to_owned(), ..CheckInfo::default() };
//! let trace = Recorder::new(&Count, Form::serde()).trace(&0, &steps, about);
//! let html = explorer::page(&trace, explorer::MAX_PAGE_BYTES); // opens in any browser, without a server
//! assert!(html.len() > explorer::PAGE.len());
//! ```

mod drive;
mod export;
mod http;
mod library;
mod listed;
mod overview;
mod route;
mod server;
mod site;

pub use export::{MAX_PAGE_BYTES, PAGE, page, with_test};
pub use library::Library;
pub use server::{Server, Start, serve};
pub use site::{HttpRequest, HttpResponse, Site};

#[doc(hidden)]
pub use server::is_serving_thread;
