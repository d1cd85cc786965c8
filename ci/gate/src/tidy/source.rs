//! Parses a Rust file with `syn`, and collects the facts that the rules need.

use proc_macro2::{Delimiter, TokenStream, TokenTree};
use std::collections::BTreeMap;
use syn::punctuated::Punctuated;
use syn::visit::{self, Visit};
use syn::{Expr, Ident, Item, Lit, UseTree};

#[derive(Default)]
pub(super) struct Source {
    pub items: Vec<Item>,
    /// Every identifier, with the first line on which it occurs.
    pub identifiers: BTreeMap<String, usize>,
    /// The attributes, including those inside macro calls. Doc comments are left out.
    pub attributes: Vec<Attribute>,
    /// The modules that the file declares with `mod name;`, each as a module path relative to the file.
    pub modules: Vec<Vec<String>>,
    pub references: Vec<Reference>,
    pub calls: Vec<Call>,
    pub functions: Vec<Function>,
    position: Position,
}

/// The surroundings of a piece of code within its file.
#[derive(Clone, Default)]
pub(super) struct Position {
    pub line: usize,
    /// The enclosing inline modules.
    pub modules: Vec<String>,
    /// The enclosing function, as an index into [`Source::functions`].
    pub function: Option<usize>,
}

pub(super) struct Attribute {
    /// The attribute's contents without spaces, such as `tokio::test(start_paused=true)`.
    pub text: String,
    pub line: usize,
}

/// A path, as it is written in a `use` declaration or in code.
pub(super) struct Reference {
    pub segments: Vec<String>,
    /// The name that a `use` declaration binds.
    pub binding: Option<String>,
    pub is_reexport: bool,
    pub at: Position,
}

/// A call of a method or function. A field that is initialised with a tuple also counts as a call.
pub(super) struct Call {
    pub name: String,
    /// The leading arguments that are string literals.
    pub strings: Vec<String>,
    pub at: Position,
}

pub(super) struct Function {
    pub name: String,
    pub line: usize,
    /// Whether the function is compiled in the crate that calls it, because it is `#[inline]` or generic.
    pub is_compiled_by_caller: bool,
}

impl Attribute {
    pub(super) fn is_test(&self) -> bool {
        self.text.split('(').next().and_then(|path| path.rsplit(':').next()) == Some("test")
    }
}

impl Position {
    /// Whether this position is outside every inline module and function.
    pub(super) fn is_top_level(&self) -> bool {
        self.modules.is_empty() && self.function.is_none()
    }

    /// Whether this position in the file `path` is in test code.
    pub(super) fn is_test(&self, path: &str) -> bool {
        is_test_file(path) || self.modules.iter().any(|module| module == "tests")
    }
}

/// Whether a file contains only tests or benches.
pub(super) fn is_test_file(path: &str) -> bool {
    ["/tests/", "/test/", "/benches/", "/tests.rs", ".test."].iter().any(|part| path.contains(part))
}

/// The value of a string literal.
fn string(expression: &Expr) -> Option<String> {
    let Expr::Lit(syn::ExprLit { lit: Lit::Str(literal), .. }) = expression else { return None };
    Some(literal.value())
}

impl Source {
    pub(super) fn parse(text: &str) -> syn::Result<Source> {
        let tokens: TokenStream = text.parse()?;
        let mut source = Source::default();
        source.scan(tokens.clone());
        let file: syn::File = syn::parse2(tokens)?;
        source.visit_file(&file);
        Ok(Source { items: file.items, ..source })
    }

    /// Collects identifiers and attributes from the raw tokens. Unlike the syntax tree, these include the
    /// bodies of macro calls.
    fn scan(&mut self, tokens: TokenStream) {
        let tokens: Vec<TokenTree> = tokens.into_iter().collect();
        for (index, token) in tokens.iter().enumerate() {
            match (&tokens[..index], token) {
                (_, TokenTree::Ident(name)) => {
                    self.identifiers.entry(name.to_string()).or_insert_with(|| name.span().start().line);
                }
                (before, TokenTree::Group(group)) => {
                    let is_punct = |token: &TokenTree, c| matches!(token, TokenTree::Punct(punct) if punct.as_char() == c);
                    let follows_hash = before
                        .iter()
                        .rev()
                        .find(|token| !is_punct(token, '!'))
                        .is_some_and(|token| is_punct(token, '#'));
                    if follows_hash && group.delimiter() == Delimiter::Bracket {
                        self.attribute(group);
                    }
                    self.scan(group.stream());
                }
                _ => {}
            }
        }
    }

    fn attribute(&mut self, group: &proc_macro2::Group) {
        let is = |token: &TokenTree, word| matches!(token, TokenTree::Ident(name) if name == word);
        if !group.stream().into_iter().next().is_some_and(|first| is(&first, "doc")) {
            self.attributes.push(Attribute {
                text: group.stream().to_string().replace([' ', '\n'], ""),
                line: group.span().start().line,
            });
        }
    }

    fn at(&self, name: &Ident) -> Position {
        Position { line: name.span().start().line, ..self.position.clone() }
    }

    fn import(&mut self, tree: &UseTree, prefix: &[&Ident], is_reexport: bool) {
        let (last, binding) = match tree {
            UseTree::Path(path) => {
                return self.import(&path.tree, &[prefix, &[&path.ident]].concat(), is_reexport);
            }
            UseTree::Group(group) => {
                return group.items.iter().for_each(|tree| self.import(tree, prefix, is_reexport));
            }
            UseTree::Name(name) => (Some(&name.ident), None),
            UseTree::Rename(rename) => (Some(&rename.ident), Some(&rename.rename)),
            UseTree::Glob(_) => (None, None),
        };
        let path: Vec<&Ident> = prefix.iter().copied().chain(last.filter(|last| *last != "self")).collect();
        let Some(end) = path.last() else { return };
        let binding = last.map(|_| binding.unwrap_or(end).to_string());
        let segments = path.iter().map(ToString::to_string).collect();
        self.references.push(Reference { segments, binding, is_reexport, at: self.at(end) });
    }

    fn call<'a>(&mut self, name: &Ident, arguments: impl IntoIterator<Item = &'a Expr>) {
        let strings = arguments.into_iter().map_while(string).collect();
        self.calls.push(Call { name: name.to_string(), strings, at: self.at(name) });
    }

    fn function(&mut self, attributes: &[syn::Attribute], signature: &syn::Signature, body: &syn::Block) {
        let is_inline = attributes.iter().any(|attribute| {
            attribute.path().is_ident("inline") && attribute.meta.require_path_only().is_ok()
        });
        let outer = self.position.function.replace(self.functions.len());
        self.functions.push(Function {
            name: signature.ident.to_string(),
            line: signature.ident.span().start().line,
            is_compiled_by_caller: is_inline || signature.generics.type_params().next().is_some(),
        });
        self.visit_signature(signature);
        self.visit_block(body);
        self.position.function = outer;
    }
}

impl Visit<'_> for Source {
    fn visit_item_mod(&mut self, module: &syn::ItemMod) {
        self.position.modules.push(module.ident.to_string());
        match &module.content {
            Some((_, items)) => items.iter().for_each(|item| self.visit_item(item)),
            None => self.modules.push(self.position.modules.clone()),
        }
        self.position.modules.pop();
    }

    fn visit_item_use(&mut self, item: &syn::ItemUse) {
        self.import(&item.tree, &[], !matches!(item.vis, syn::Visibility::Inherited));
    }

    fn visit_item_fn(&mut self, item: &syn::ItemFn) {
        self.function(&item.attrs, &item.sig, &item.block);
    }

    fn visit_impl_item_fn(&mut self, item: &syn::ImplItemFn) {
        self.function(&item.attrs, &item.sig, &item.block);
    }

    // Skip attributes and visibilities, because their paths are not uses of an item.
    fn visit_attribute(&mut self, _: &syn::Attribute) {}
    fn visit_visibility(&mut self, _: &syn::Visibility) {}

    fn visit_path(&mut self, path: &syn::Path) {
        let segments = path.segments.iter().map(|segment| segment.ident.to_string()).collect();
        let at = self.at(&path.segments[0].ident);
        self.references.push(Reference { segments, binding: None, is_reexport: false, at });
        visit::visit_path(self, path);
    }

    fn visit_expr_method_call(&mut self, call: &syn::ExprMethodCall) {
        self.call(&call.method, &call.args);
        visit::visit_expr_method_call(self, call);
    }

    fn visit_expr_call(&mut self, call: &syn::ExprCall) {
        if let Expr::Path(function) = &*call.func
            && let Some(last) = function.path.segments.last()
        {
            self.call(&last.ident, &call.args);
        }
        visit::visit_expr_call(self, call);
    }

    fn visit_field_value(&mut self, field: &syn::FieldValue) {
        if let (syn::Member::Named(name), Expr::Tuple(tuple)) = (&field.member, &field.expr) {
            self.call(name, &tuple.elems);
        }
        visit::visit_field_value(self, field);
    }

    /// Looks into macros whose arguments are expressions, such as `assert!` and `vec!`.
    fn visit_macro(&mut self, call: &syn::Macro) {
        if let Ok(arguments) = call.parse_body_with(Punctuated::<Expr, syn::Token![,]>::parse_terminated) {
            arguments.iter().for_each(|argument| self.visit_expr(argument));
        }
    }
}
