//! The page's static files, which need no token.

use axum::{Router, http::header, response::Redirect, routing::get};
use quorate_net::console::{self, File};

const HTML: &str = include_str!("page/page.html");

const FILES: [File; 9] = [
    File::html("/ui", HTML),
    File::html("/ui/", HTML),
    File::script("/ui/page.js", include_str!("page/page.js")),
    File::script("/ui/api.js", include_str!("page/api.js")),
    File::script("/ui/parts.js", include_str!("page/parts.js")),
    File::script("/ui/overview.js", include_str!("page/overview.js")),
    File::script("/ui/services.js", include_str!("page/services.js")),
    File::script("/ui/locks.js", include_str!("page/locks.js")),
    File::script("/ui/trees.js", include_str!("page/trees.js")),
];

pub(crate) fn static_routes() -> Router {
    let mut router = Router::new().route("/", get(Redirect::temporary("/ui")));
    for &File { path, content_type, text, .. } in FILES.iter().chain(console::FILES) {
        let headers =
            [(header::CONTENT_TYPE, content_type), (header::CONTENT_SECURITY_POLICY, console::POLICY)];
        router = router.route(path, get((headers, text)));
    }
    router
}
