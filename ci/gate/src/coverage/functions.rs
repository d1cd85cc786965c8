//! Finds the function that contains a line.

use syn::visit::{self, Visit};

/// The functions of a file, each with its first and last line.
#[derive(Default)]
pub(super) struct Functions {
    found: Vec<(String, usize, usize)>,
    /// The type or trait whose items are being visited.
    owner: Option<String>,
}

impl Functions {
    pub(super) fn parse(text: &str) -> syn::Result<Functions> {
        let mut functions = Functions::default();
        functions.visit_file(&syn::parse_file(text)?);
        Ok(functions)
    }

    /// The outermost function around `line`, as `name` or `Type::name`. A line of a macro has none.
    pub(super) fn at(&self, line: usize) -> &str {
        let function = self.found.iter().find(|(_, first, last)| (*first..=*last).contains(&line));
        function.map_or("(macro)", |(name, ..)| name)
    }

    fn add(&mut self, signature: &syn::Signature, body: &syn::Block) {
        let name = &signature.ident;
        let name = self.owner.as_ref().map_or_else(|| name.to_string(), |owner| format!("{owner}::{name}"));
        let last = body.brace_token.span.close().end().line;
        self.found.push((name, signature.ident.span().start().line, last));
    }
}

impl Visit<'_> for Functions {
    fn visit_item_fn(&mut self, function: &syn::ItemFn) {
        self.add(&function.sig, &function.block);
    }

    fn visit_impl_item_fn(&mut self, function: &syn::ImplItemFn) {
        self.add(&function.sig, &function.block);
    }

    fn visit_trait_item_fn(&mut self, function: &syn::TraitItemFn) {
        function.default.iter().for_each(|body| self.add(&function.sig, body));
    }

    fn visit_item_impl(&mut self, item: &syn::ItemImpl) {
        if let syn::Type::Path(owner) = &*item.self_ty {
            self.owner = owner.path.segments.last().map(|segment| segment.ident.to_string());
        }
        visit::visit_item_impl(self, item);
        self.owner = None;
    }

    fn visit_item_trait(&mut self, item: &syn::ItemTrait) {
        self.owner = Some(item.ident.to_string());
        visit::visit_item_trait(self, item);
        self.owner = None;
    }
}
