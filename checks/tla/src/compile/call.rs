//! Applications of operators, which include plain names.

use super::compiler::Compiler;
use super::scope::{Meaning, Scope};
use super::{selector, standard};
use crate::error::Result;
use crate::expr::{Call, Definition, Expr, Kind, Local, Parameter, Ref};
use crate::source::Node;
use crate::value::Value;

/// An operator as it is written, such as `Outer(1)!Step(2)`.
struct Application<'n> {
    operator: Meaning,
    /// For each instance with parameters on the way, the depth at which it stands and the number of its parameters.
    instances: Vec<(u32, usize)>,
    /// The arguments of those instances.
    leading: Vec<Ref>,
    arguments: Vec<&'n Node>,
}

impl Compiler<'_> {
    pub(super) fn application(&mut self, node: &Node, scope: &Scope) -> Result<Ref> {
        let Some(application) = self.read(node, scope)? else {
            return Ok(Expr::new(Kind::Unsupported("is not supported".to_owned()), scope.depth, node));
        };
        let arities = self.arities(&application.operator, node)?;
        let arguments = self.arguments(&application.arguments, &arities, node, scope)?;

        let Application { operator, instances, leading, .. } = application;
        if let (Meaning::Standard(name), [action]) = (&operator, &arguments[..])
            && name == "\\enabled"
        {
            return Ok(Expr::new(
                Kind::Enabled(Ref::clone(action), scope.instance_level()),
                scope.depth,
                node,
            ));
        }
        self.through(&instances, &operator, [leading, arguments].concat(), scope.depth, node)
    }

    /// There is no application if `node` selects a part of a definition in a way that is not supported.
    fn read<'n>(&mut self, node: &'n Node, scope: &Scope) -> Result<Option<Application<'n>>> {
        let (components, last) = match (node.kind, &node.children[..]) {
            ("prefixed_op" | "subexpression", [prefix, last]) => (&prefix.children[..], last),
            _ => (&[][..], node),
        };

        let mut module = None;
        let mut instances = Vec::new();
        let mut leading = Vec::new();
        for (index, component) in components.iter().enumerate() {
            if component.kind != "subexpr_component" {
                return Ok(None);
            }
            let (name, arguments) = split(component.body());
            let (definition, home) = match self.look_up(name, module.as_ref(), scope) {
                Meaning::Definition(definition, home) if definition.kind == "module_definition" => {
                    (definition, home)
                }
                Meaning::Definition(definition, home) if definition.parameters().is_empty() => {
                    let mut selectors = components[index + 1..].iter().chain([last]);
                    let part = selectors.try_fold(definition.body(), selector::part);
                    let operator = part.filter(|_| definition.kind != "function_definition");
                    let operator = operator.map(|part| Meaning::Substitute(part.clone(), home));
                    return Ok(operator.map(|operator| Application {
                        operator,
                        instances,
                        leading,
                        arguments: Vec::new(),
                    }));
                }
                Meaning::Definition(..) => return Ok(None),
                _ => return Err(component.error("is not the name of an instance")),
            };

            leading.extend(self.arguments(&arguments, &parameter_arities(&definition), component, scope)?);
            instances.extend((!arguments.is_empty()).then_some((home.depth, arguments.len())));
            let prefix = format!("{}!", definition.name());
            module = Some(self.resolver.instantiate(
                definition.body(),
                &home.with_parameters(&definition),
                &prefix,
            ));
        }

        if last.kind == "subexpr_tree_nav" {
            return Ok(None);
        }
        let (name, arguments) = split(last);
        Ok(Some(Application {
            operator: self.look_up(name, module.as_ref(), scope),
            instances,
            leading,
            arguments,
        }))
    }

    fn look_up(&self, name: &Node, instance: Option<&Scope>, scope: &Scope) -> Meaning {
        match instance {
            Some(instance) => self.resolver.exported(&name.name(), instance),
            None => self.resolver.resolve(&name.name(), scope),
        }
    }

    /// For each parameter of an operator, the number of its own arguments.
    fn arities(&mut self, operator: &Meaning, at: &Node) -> Result<Vec<usize>> {
        Ok(match operator {
            Meaning::Definition(definition, _) => parameter_arities(definition),
            Meaning::Local(_, arity) => vec![0; *arity],
            Meaning::Standard(name) => {
                standard::arities(name, at).unwrap_or_else(|| vec![0; split(at).1.len()])
            }
            // `Op <- Instance!Other`
            Meaning::Substitute(node, scope)
                if node.kind == "prefixed_op" && split(node.body()).1.is_empty() =>
            {
                match self.read(node, scope)? {
                    Some(application) => self.arities(&application.operator, at)?,
                    None => Vec::new(),
                }
            }
            Meaning::Value(_)
            | Meaning::Variable(_)
            | Meaning::Item(..)
            | Meaning::Substitute(..)
            | Meaning::Parameter { .. } => Vec::new(),
        })
    }

    fn arguments(
        &mut self,
        nodes: &[&Node],
        arities: &[usize],
        at: &Node,
        scope: &Scope,
    ) -> Result<Vec<Ref>> {
        if nodes.len() != arities.len() {
            return Err(wrong_count(at, arities.len(), nodes.len()));
        }
        let argument = |(node, arity): (&&Node, &usize)| match arity {
            0 => self.expr(node, scope),
            _ => self.operator(node, *arity, scope),
        };
        nodes.iter().zip(arities).map(argument).collect()
    }

    /// An argument that is an operator.
    fn operator(&mut self, node: &Node, arity: usize, scope: &Scope) -> Result<Ref> {
        let operator = match node.kind {
            "lambda" => Meaning::Definition(node.clone(), scope.clone()),
            "prefixed_op" => Meaning::Substitute(node.clone(), scope.clone()),
            "identifier_ref" | "prefix_op_symbol" | "infix_op_symbol" | "postfix_op_symbol" => {
                self.resolver.resolve(&node.name(), scope)
            }
            _ => return Err(node.error("is not an operator")),
        };
        if self.arities(&operator, node)? != vec![0; arity] {
            return Err(node.error(&format!("is not an operator of arity {arity}")));
        }

        let kind = match &operator {
            Meaning::Local(local, _) => Kind::Local(*local),
            Meaning::Definition(definition, home) => Kind::Operator(self.callee(definition, home)?),
            _ => {
                let depth = scope.depth + 1;
                let body = self.apply(&operator, locals(depth, 0..arity, node), depth, node)?;
                Kind::Operator(Definition::new(None, scope.depth, node).finished(body))
            }
        };
        Ok(Expr::new(kind, scope.depth, node))
    }

    /// An instance with parameters becomes a call. Its frame has those parameters, and then all later arguments.
    fn through(
        &mut self,
        instances: &[(u32, usize)],
        operator: &Meaning,
        arguments: Vec<Ref>,
        depth: u32,
        at: &Node,
    ) -> Result<Ref> {
        let [(home, parameters), inner @ ..] = instances else {
            return self.apply(operator, arguments, depth, at);
        };

        let later = locals(home + 1, *parameters..arguments.len(), at);
        let body = self.through(inner, operator, later, home + 1, at)?;
        Ok(Expr::new(anonymous_call(*home, body, arguments, at), depth, at))
    }

    fn apply(&mut self, operator: &Meaning, arguments: Vec<Ref>, depth: u32, at: &Node) -> Result<Ref> {
        let new = |kind| Expr::new(kind, depth, at);
        Ok(new(match operator {
            Meaning::Value(value) => Kind::Literal(value.clone()),
            Meaning::Variable(variable) => Kind::Variable(*variable),
            Meaning::Local(local, 0) => Kind::Local(*local),
            Meaning::Local(local, _) => Kind::CallLocal(*local, arguments),
            Meaning::Item(tuple, position) => {
                Kind::Apply(new(Kind::Local(*tuple)), new(Kind::Literal(Value::count(*position))))
            }
            &Meaning::Parameter { ref substitute, level, index } => {
                let parameter = Parameter { level, index, variable: new(Kind::Variable(index)) };
                parameter.variable.analyse();
                let body = self.apply(substitute, arguments, depth, at)?;
                let definition =
                    Definition { parameter: Some(parameter), ..Definition::new(None, depth, at) };
                Kind::Call(Call { callee: definition.finished(body), arguments: Vec::new(), kept: None })
            }
            Meaning::Definition(definition, home) => self.call(definition, home, arguments)?,
            Meaning::Standard(name) => self.standard(name, arguments, depth, at)?,
            Meaning::Substitute(node, scope) if arguments.is_empty() => {
                anonymous_call(scope.depth, self.expr(node, scope)?, arguments, at)
            }
            Meaning::Substitute(node, scope) => {
                let Some(target) = self.read(node, scope)? else {
                    return Err(node.error("is not an operator"));
                };
                let inner = scope.depth + 1;
                let all = [target.leading, locals(inner, 0..arguments.len(), at)].concat();
                let body = self.through(&target.instances, &target.operator, all, inner, at)?;
                anonymous_call(scope.depth, body, arguments, at)
            }
        }))
    }
}

/// The name of the operator that `node` applies, and its arguments.
fn split(node: &Node) -> (&Node, Vec<&Node>) {
    match (node.kind, &node.children[..]) {
        ("bound_op" | "bound_nonfix_op" | "bound_prefix_op", [name, rest @ ..]) => {
            (name, Vec::from_iter(rest))
        }
        ("bound_infix_op", [left, symbol, right]) => (symbol, vec![left, right]),
        ("bound_postfix_op", [operand, symbol]) => (symbol, vec![operand]),
        _ => (node, Vec::new()),
    }
}

fn parameter_arities(definition: &Node) -> Vec<usize> {
    definition.parameters().into_iter().map(Node::arity).collect()
}

fn locals(depth: u32, slots: std::ops::Range<usize>, at: &Node) -> Vec<Ref> {
    slots.map(|slot| Expr::new(Kind::Local(Local { depth, slot }), depth, at)).collect()
}

fn anonymous_call(home: u32, body: Ref, arguments: Vec<Ref>, at: &Node) -> Kind {
    Kind::Call(Call { callee: Definition::new(None, home, at).finished(body), arguments, kept: None })
}

fn wrong_count(at: &Node, expected: usize, found: usize) -> crate::error::Error {
    at.error(&format!("has the wrong number of arguments: expected {expected}, got {found}"))
}
