//! The page's static files, which need no token.

use axum::{Router, http::header, response::Redirect, routing::get};
use quorate_net::console::{self, File};

const FILES: [File; 8] = [
    File::script("/ui/page.js", include_str!("page/page.js")),
    File::script("/ui/api.js", include_str!("page/api.js")),
    File::script("/ui/parts.js", include_str!("page/parts.js")),
    File::script("/ui/overview.js", include_str!("page/overview.js")),
    File::script("/ui/services.js", include_str!("page/services.js")),
    File::script("/ui/hosts.js", include_str!("page/hosts.js")),
    File::script("/ui/locks.js", include_str!("page/locks.js")),
    File::script("/ui/trees.js", include_str!("page/trees.js")),
];

/// Every URL in the page is relative, so that a reverse proxy can serve it below a prefix.
pub(crate) fn static_routes() -> Router {
    let headers = |content_type| {
        [(header::CONTENT_TYPE, content_type), (header::CONTENT_SECURITY_POLICY, console::POLICY)]
    };
    let mut router = Router::new().route("/", get(Redirect::temporary("./ui")));

    for (path, folder) in [("/ui", "./ui"), ("/ui/", ".")] {
        let File { content_type, text, .. } = File::html(path, include_str!("page/page.html"));
        router = router.route(path, get((headers(content_type), text.replace("{ui}", folder))));
    }
    for &File { path, content_type, text, .. } in FILES.iter().chain(console::FILES) {
        router = router.route(path, get((headers(content_type), text)));
    }
    router
}
