//! Applications of operators. Arguments are passed by name, as TLA+ defines it.

use super::{Call, Translator};
use crate::cache::intern;
use crate::error::Result;
use crate::scope::{Frame, Meaning, Scope};
use crate::syntax::Node;
use std::sync::Arc;
use tla_checker::ast::{Expr, Value};

/// A recursive definition whose body is being translated.
pub(super) struct Recursion {
    definition: Meaning,
    is_primed: bool,
    /// The arguments that are operators. They are expanded in the body, so all calls must agree in them.
    operators: Vec<Meaning>,
    name: Arc<str>,
}

impl Translator<'_> {
    pub(super) fn application(&mut self, node: &Node, scope: &Scope) -> Result<Expr> {
        let (operator, arguments) = self.callee(node, None, scope)?;
        self.apply(&operator, &arguments, node)
    }

    /// The operator that `node` applies, and its arguments. The operator belongs to `instance`, if there is one.
    fn callee(&self, node: &Node, instance: Option<Scope>, scope: &Scope) -> Result<(Meaning, Vec<Meaning>)> {
        let (name, arguments) = match (node.kind, &node.children[..]) {
            ("prefixed_op", [prefix, operator]) => {
                return self.callee(operator, self.instance(prefix, scope)?, scope);
            }
            ("lambda", _) => return Ok((Meaning::Definition(node.clone(), Arc::clone(scope)), Vec::new())),
            ("bound_op" | "bound_nonfix_op" | "bound_prefix_op", [name, rest @ ..]) => {
                (name, Vec::from_iter(rest))
            }
            ("bound_infix_op", [left, symbol, right]) => (symbol, vec![left, right]),
            ("bound_postfix_op", [operand, symbol]) => (symbol, vec![operand]),
            _ => (node, Vec::new()),
        };
        let arguments = arguments.into_iter().map(|node| Meaning::Argument(node.clone(), Arc::clone(scope)));
        let operator = match instance {
            Some(instance) => self.sources.exported(&name.name(), &instance),
            None => self.sources.resolve(&name.name(), scope),
        };
        Ok((operator, arguments.collect()))
    }

    /// The module that a prefix such as `Outer!Inner(1)!` selects.
    fn instance(&self, prefix: &Node, scope: &Scope) -> Result<Option<Scope>> {
        let mut module = None;
        for component in &prefix.children {
            module = match self.callee(component.body(), module, scope)? {
                (Meaning::Definition(definition, home), arguments)
                    if definition.kind == "module_definition" =>
                {
                    check_arity(&definition, &arguments, component)?;
                    let inner = bind(&definition, &arguments, &home);
                    Some(self.sources.instantiate(
                        definition.body(),
                        &inner,
                        &format!("{}!", definition.name()),
                    ))
                }
                _ => return Err(component.error("is not the name of an instance")),
            };
        }
        Ok(module)
    }

    pub(super) fn value(&mut self, meaning: &Meaning, at: &Node) -> Result<Expr> {
        self.apply(meaning, &[], at)
    }

    pub(super) fn apply(&mut self, operator: &Meaning, arguments: &[Meaning], at: &Node) -> Result<Expr> {
        match operator {
            Meaning::Standard(name) => self.standard(name, arguments, at),
            Meaning::Definition(definition, home) => self.expand(definition, home, arguments, at),
            Meaning::Argument(node, scope) if arguments.is_empty() => self.expr(node, scope),
            Meaning::Argument(..) => self.apply(&self.operator(operator)?, arguments, at),
            _ if !arguments.is_empty() => Err(at.error("gives arguments to a name that takes none")),
            Meaning::Rigid(expr) => Ok(expr.clone()),
            Meaning::Variable(name) if self.is_primed => Ok(Expr::Prime(name.clone())),
            Meaning::Variable(name) => Ok(Expr::Var(name.clone())),
            Meaning::Evaluated { name, is_primed } if *is_primed == self.is_primed => {
                Ok(Expr::Var(name.clone()))
            }
            Meaning::Evaluated { .. } => Err(at.error(
                "is primed, which is not supported for `@` and the parameters of a recursive operator",
            )),
        }
    }

    /// The operator that an argument names.
    fn operator(&self, meaning: &Meaning) -> Result<Meaning> {
        let Meaning::Argument(node, scope) = meaning else { return Ok(meaning.clone()) };
        let (operator, arguments) = self.callee(node, None, scope)?;
        if !arguments.is_empty() {
            return Err(node.error("is not an operator"));
        }
        self.operator(&operator)
    }

    fn expand(&mut self, definition: &Node, home: &Scope, arguments: &[Meaning], at: &Node) -> Result<Expr> {
        check_arity(definition, arguments, at)?;
        if definition.kind == "function_definition" || home.declares_recursive(&definition.name()) {
            return self.recursive(definition, home, arguments, at);
        }

        let primes = self.primes;
        let body = self.expr(definition.body(), &bind(definition, arguments, home))?;
        let is_action = self.primes > primes && !matches!(body, Expr::Prime(_));
        let is_top_level = matches!(**home, Frame::Module(..)) && definition.kind != "lambda";
        if !is_action || !is_top_level {
            return Ok(body);
        }

        let name = intern(&format!("{}{}", home.prefix(), definition.name()));
        let mut shown = Vec::new();
        for (parameter, argument) in definition.parameters().into_iter().zip(arguments) {
            let is_value = parameter.kind == "identifier";
            shown.push(if is_value {
                self.value(argument, at)?
            } else {
                Expr::Lit(Value::Model("_".into()))
            });
        }
        let label = self.fresh(name);
        self.calls.insert(label.clone(), Call { name, arguments: shown });
        Ok(Expr::LabeledAction(label, body.into()))
    }

    /// The outermost call becomes a `LET` with the definition, to which the calls within it refer.
    fn recursive(
        &mut self,
        definition: &Node,
        home: &Scope,
        arguments: &[Meaning],
        at: &Node,
    ) -> Result<Expr> {
        let mut values = Vec::new();
        let mut operators = Vec::new();
        for (parameter, argument) in definition.parameters().into_iter().zip(arguments) {
            match parameter.kind {
                "identifier" => values.push(self.value(argument, at)?),
                _ => operators.push(self.operator(argument)?),
            }
        }
        let is_function = definition.kind == "function_definition";
        let call = |name| if is_function { Expr::Var(name) } else { Expr::FnCall(name, values) };

        let meaning = Meaning::Definition(definition.clone(), Arc::clone(home));
        let is_open =
            |open: &&Recursion| is_same(&open.definition, &meaning) && open.is_primed == self.is_primed;
        if let Some(open) = self.recursions.iter().find(is_open) {
            if !open.operators.iter().zip(&operators).all(|(one, other)| is_same(one, other)) {
                return Err(at.error("passes another operator to a recursive call, which is not supported"));
            }
            return Ok(call(open.name.clone()));
        }

        let name = self.fresh(&definition.name());
        self.recursions.push(Recursion {
            definition: meaning,
            is_primed: self.is_primed,
            operators,
            name: name.clone(),
        });
        let body = if is_function {
            self.expr(definition, home)
        } else {
            self.by_value(definition, home, arguments)
        };
        self.recursions.pop();
        Ok(Expr::Let(name.clone(), body?.into(), call(name).into()))
    }

    /// An operator whose parameters the evaluator binds, in the form that it expects within a `LET`.
    fn by_value(&mut self, definition: &Node, home: &Scope, arguments: &[Meaning]) -> Result<Expr> {
        let mut names = Vec::new();
        let mut arguments = arguments.to_vec();
        for (parameter, argument) in definition.parameters().into_iter().zip(&mut arguments) {
            if parameter.kind == "identifier" {
                let name = self.fresh(parameter.text());
                names.push(Expr::Var(name.clone()));
                *argument = Meaning::Evaluated { name, is_primed: self.is_primed };
            } else {
                *argument = self.operator(argument)?;
            }
        }
        let body = self.boxed(definition.body(), &bind(definition, &arguments, home))?;
        Ok(Expr::Let("_params".into(), Expr::TupleLit(names).into(), body))
    }
}

fn check_arity(definition: &Node, arguments: &[Meaning], at: &Node) -> Result<()> {
    let expected = definition.parameters().len();
    if arguments.len() != expected {
        return Err(at.error(&format!(
            "has the wrong number of arguments: expected {expected}, got {}",
            arguments.len()
        )));
    }
    Ok(())
}

fn bind(definition: &Node, arguments: &[Meaning], home: &Scope) -> Scope {
    let mut scope = Arc::clone(home);
    for (parameter, argument) in definition.parameters().into_iter().zip(arguments) {
        scope = scope.bind(parameter.name(), argument.clone());
    }
    scope
}

fn is_same(one: &Meaning, other: &Meaning) -> bool {
    match (one, other) {
        (Meaning::Definition(one, home), Meaning::Definition(other, other_home)) => {
            // Each look-up makes a new frame for a module, but only an instance can make two of them differ.
            let is_plain = |scope: &Frame| matches!(scope, Frame::Module(_, None));
            one.is(other) && (Arc::ptr_eq(home, other_home) || (is_plain(home) && is_plain(other_home)))
        }
        (Meaning::Standard(one), Meaning::Standard(other)) => one == other,
        _ => false,
    }
}
