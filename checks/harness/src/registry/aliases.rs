//! Earlier names of models and scopes, which command lines and stored traces may still use.

/// An old name of a protocol's model or scope, with its current name.
struct Alias {
    protocol: String,
    old: String,
    new: String,
}

/// The aliases of one kind of name.
#[derive(Default)]
pub(super) struct Aliases(Vec<Alias>);

impl Aliases {
    pub(super) fn add(&mut self, protocol: &str, old: &str, new: &str) {
        let [protocol, old, new] = [protocol, old, new].map(str::to_owned);
        self.0.push(Alias { protocol, old, new });
    }

    /// `name` itself, then the names that it has replaced.
    pub(super) fn of<'a>(&'a self, protocol: &'a str, name: &'a str) -> impl Iterator<Item = &'a str> {
        let own = self.0.iter().filter(move |alias| alias.protocol == protocol && alias.new == name);
        std::iter::once(name).chain(own.map(|alias| alias.old.as_str()))
    }
}
