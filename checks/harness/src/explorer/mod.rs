//! The explorer, which the command `quorate explore` starts: a server on this machine, and the board, its page in the
//! browser. The board shows every stored run, and lets you step through any registered model.
//!
//! The board is one self-contained file ([`PAGE`], whose source is `checks/explorer` in the repository). The server sends
//! it, and `trace export` writes it with a trace inside; then it needs no server and no network.
//!
//! The server only listens on the loopback interface. It only answers requests whose host is that interface, so that a
//! foreign page cannot reach it through a domain name that resolves to it. It sends no cross-origin headers, and
//! accepts no `POST` without the header `X-Board: 1`, which a foreign page cannot send without permission. The size of
//! requests is limited before they are read, so one request costs at most a little memory and one thread for a few
//! seconds.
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
mod route;
mod server;
mod site;

pub use export::{MAX_PAGE_BYTES, PAGE, page, with_test};
pub use library::Library;
pub use server::{Server, Start, serve};
pub use site::{HttpRequest, HttpResponse, Site};

#[doc(hidden)]
pub use crate::renamed::explorer::*;
