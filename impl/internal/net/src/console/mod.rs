//! What the pages of the server and the proxy share: a style sheet, and the script that keeps a page up to date.

/// The pages' `Content-Security-Policy`.
pub const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; frame-ancestors 'none'";

/// The files that both programs serve.
pub const FILES: &[File] = &[
    File { path: "/ui/page.css", content_type: "text/css", text: include_str!("page.css") },
    File::script("/ui/live.js", include_str!("live.js")),
];

/// A static file.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct File {
    /// The path of its URL.
    pub path: &'static str,
    /// Its media type.
    pub content_type: &'static str,
    /// Its contents.
    pub text: &'static str,
}

impl File {
    /// An HTML document.
    pub const fn html(path: &'static str, text: &'static str) -> File {
        File { path, content_type: "text/html; charset=utf-8", text }
    }

    /// A JavaScript module.
    pub const fn script(path: &'static str, text: &'static str) -> File {
        File { path, content_type: "text/javascript; charset=utf-8", text }
    }
}
