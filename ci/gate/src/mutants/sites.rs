//! Finds the places in a source file at which a small change makes a mutant.

use anyhow::Result;
use std::ops::Range;
use syn::spanned::Spanned;
use syn::visit::{self, Visit};
use syn::{BinOp, Expr, Stmt, UnOp};

/// One change of an expression.
pub(super) struct Site {
    pub line: usize,
    pub range: Range<usize>,
    /// The expression that replaces those bytes.
    pub replacement: String,
}

/// The sites in the functions of `text`, except in tests, macros and constant functions.
pub(super) fn of(text: &str) -> Result<Vec<Site>> {
    let mut finder = Finder { text, is_in_function: false, sites: Vec::new() };
    finder.visit_file(&syn::parse_file(text)?);
    Ok(finder.sites)
}

struct Finder<'a> {
    text: &'a str,
    is_in_function: bool,
    sites: Vec<Site>,
}

impl Finder<'_> {
    fn add(&mut self, expression: &Expr, replacement: String) {
        let span = expression.span();
        if self.is_in_function && !binds(expression) {
            self.sites.push(Site { line: span.start().line, range: span.byte_range(), replacement });
        }
    }

    /// Adds the site that replaces one token of an expression.
    fn swap(&mut self, expression: &Expr, token: Range<usize>, other: &str) {
        let whole = expression.span().byte_range();
        let before = &self.text[whole.start..token.start];
        let after = &self.text[token.end..whole.end];
        self.add(expression, format!("{before}{other}{after}"));
    }

    fn function(&mut self, attributes: &[syn::Attribute], signature: &syn::Signature, body: &syn::Block) {
        let outer = self.is_in_function;
        self.is_in_function = signature.constness.is_none() && !self.is_conditional(attributes);
        self.visit_block(body);
        self.is_in_function = outer;
    }

    fn is_conditional(&self, attributes: &[syn::Attribute]) -> bool {
        attributes.iter().any(|attribute| self.text[attribute.span().byte_range()].starts_with("#[cfg(test"))
    }
}

impl<'ast> Visit<'ast> for Finder<'_> {
    fn visit_item_mod(&mut self, module: &'ast syn::ItemMod) {
        if !self.is_conditional(&module.attrs) {
            visit::visit_item_mod(self, module);
        }
    }

    fn visit_item_const(&mut self, _: &'ast syn::ItemConst) {}

    fn visit_item_fn(&mut self, function: &'ast syn::ItemFn) {
        self.function(&function.attrs, &function.sig, &function.block);
    }

    fn visit_impl_item_fn(&mut self, function: &'ast syn::ImplItemFn) {
        self.function(&function.attrs, &function.sig, &function.block);
    }

    fn visit_stmt(&mut self, statement: &'ast Stmt) {
        if let Stmt::Expr(action @ (Expr::Assign(_) | Expr::Call(_) | Expr::MethodCall(_)), Some(_)) =
            statement
        {
            self.add(action, DELETED.to_owned());
        }
        visit::visit_stmt(self, statement);
    }

    fn visit_expr(&mut self, expression: &'ast Expr) {
        match expression {
            Expr::Binary(binary) => {
                if let Some(other) = counterpart(&binary.op) {
                    self.swap(expression, binary.op.span().byte_range(), other);
                }
            }
            Expr::Unary(unary) if matches!(unary.op, UnOp::Not(_)) => {
                self.swap(expression, unary.op.span().byte_range(), "");
            }
            Expr::MethodCall(call)
                if call.args.len() == 1 && (call.method == "min" || call.method == "max") =>
            {
                let other = if call.method == "min" { "max" } else { "min" };
                self.swap(expression, call.method.span().byte_range(), other);
            }
            Expr::If(choice) => self.add(&choice.cond, "false".to_owned()),
            _ => {}
        }
        visit::visit_expr(self, expression);
    }
}

/// The replacement of a statement that is deleted.
pub(super) const DELETED: &str = "()";

fn counterpart(operator: &BinOp) -> Option<&'static str> {
    Some(match operator {
        BinOp::Lt(_) => "<=",
        BinOp::Le(_) => "<",
        BinOp::Gt(_) => ">=",
        BinOp::Ge(_) => ">",
        BinOp::Eq(_) => "!=",
        BinOp::Ne(_) => "==",
        BinOp::And(_) => "||",
        BinOp::Or(_) => "&&",
        BinOp::Add(_) => "-",
        BinOp::Sub(_) => "+",
        BinOp::AddAssign(_) => "-=",
        BinOp::SubAssign(_) => "+=",
        _ => return None,
    })
}

/// Whether a condition contains a `let`, whose names a switch around it would hide.
fn binds(expression: &Expr) -> bool {
    match expression {
        Expr::Let(_) => true,
        Expr::Binary(binary) => binds(&binary.left) || binds(&binary.right),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn replacements(text: &str) -> Vec<String> {
        of(text).unwrap().into_iter().map(|site| site.replacement).collect()
    }

    #[test]
    fn finds_each_kind_of_site() {
        let text = "fn f() { if a < b.min(c) && !d { e += 1; g(); } }";
        let expected = ["false", "a < b.min(c) || !d", "a <= b.min(c)", "b.max(c)", "d", "e -= 1", DELETED];
        assert_eq!(replacements(text), expected);
    }

    #[test]
    fn leaves_out_tests_constants_and_bindings() {
        let text = "const A: u8 = 1 + 1; const fn b() -> u8 { 1 + 1 } #[cfg(test)] mod c { fn d() { e(); } }
                    fn f() { if let Some(g) = h && i {} }";
        assert_eq!(replacements(text), [""; 0]);
    }
}
