//! TLC's configuration file, with the overrides of a test.

use super::comments::{require_text, string_length, without_comments};
use super::module;
use crate::error::{Error, Result};
use std::path::Path;

/// The keywords of lines that only TLC reads.
const FOREIGN: [&str; 5] = ["TYPE", "TYPE_CONSTRAINT", "_PERIODIC", "_POSSIBLE", "_RL_REWARD"];

const KEYWORDS: &str = "ACTION_CONSTRAINT ACTION_CONSTRAINTS ALIAS CHECK_DEADLOCK CONSTANT CONSTANTS CONSTRAINT \
    CONSTRAINTS INIT INVARIANT INVARIANTS NEXT POSTCONDITION POSTCONDITIONS PROPERTIES PROPERTY SPECIFICATION SYMMETRY VIEW";

const MAX_NESTING: usize = 100;

#[derive(Clone, Default)]
pub(crate) struct Config {
    path: String,
    /// In the order of the file, which is the order of their model values.
    pub settings: Vec<Setting>,
    pub init: Option<String>,
    pub next: Option<String>,
    pub specification: Option<String>,
    pub symmetry: Option<String>,
    pub view: Option<String>,
    pub alias: Option<String>,
    pub check_deadlock: Option<bool>,
    /// Whether the command line asks for random runs.
    pub is_simulated: bool,
    pub invariants: Vec<String>,
    pub properties: Vec<String>,
    pub constraints: Vec<String>,
    pub action_constraints: Vec<String>,
    pub postconditions: Vec<String>,
    /// The lines that only TLC reads, such as `_PERIODIC Report`, each as its keyword and its name.
    pub foreign: Vec<(String, String)>,
}

#[derive(Clone, PartialEq)]
pub(crate) struct Setting {
    pub name: String,
    /// The module of `Name <- [Module]Other`.
    pub module: Option<String>,
    pub replacement: Replacement,
    pub is_from_test: bool,
}

#[derive(Clone, PartialEq)]
pub(crate) enum Replacement {
    /// `Name = value`
    Value(Literal),
    /// `Name <- Definition`
    Definition(String),
}

#[derive(Clone, PartialEq)]
pub(crate) enum Literal {
    Bool(bool),
    Int(i64),
    String(String),
    Model(String),
    Set(Vec<Literal>),
    Tuple(Vec<Literal>),
    /// Each key is followed by its value.
    Function(Vec<Literal>),
}

/// The rest of a text, which is taken from the front.
struct Tokens<'a>(&'a str);

/// What was expected instead.
type Parsed<T> = std::result::Result<T, String>;

impl Config {
    pub(crate) fn read(path: &Path) -> Result<Config> {
        let mut text = module::read(path)?;
        if path.extension().is_some_and(|extension| extension == "tla") {
            let missing = || Error(format!("{}: expected a line `---- CONFIG Name ----`", path.display()));
            text = embedded(&text).ok_or_else(missing)?;
        }
        let text = without_comments(&text).replace("ACTION-CONSTRAINT", "ACTION_CONSTRAINT");
        require_text(path.display(), &text)?;
        let mut config = Config { path: path.display().to_string(), ..Config::default() };

        let mut tokens = Tokens(&text);
        while !tokens.peek().is_empty() {
            if let Err(cause) = config.read_section(&mut tokens) {
                let line = text[..text.len() - tokens.0.len()].matches('\n').count() + 1;
                return Err(Error(format!("{}:{line}: {cause}", config.path)));
            }
        }
        Ok(config)
    }

    pub(crate) fn set(&mut self, name: &str, text: &str) -> Result<()> {
        let mut tokens = Tokens(text);
        let Some(value) = tokens.literal(0).ok().filter(|_| tokens.peek().is_empty()) else {
            return Err(Error(format!(
                "{name} expects a value such as `3`, `\"text\"` or `{{a, b}}`, got `{text}`"
            )));
        };

        let setting = Setting {
            name: name.to_owned(),
            module: None,
            replacement: Replacement::Value(value),
            is_from_test: true,
        };
        match self.settings.iter_mut().find(|old| old.name == name && old.module.is_none()) {
            Some(old) => *old = setting,
            None => self.settings.push(setting),
        }
        Ok(())
    }

    pub(crate) fn error(&self, cause: &str) -> Error {
        Error(format!("{}: {cause}", self.path))
    }

    /// The setting of a name in the root module.
    pub(crate) fn setting(&self, name: &str) -> Option<&Setting> {
        self.settings.iter().find(|setting| setting.name == name && setting.module.is_none())
    }

    /// The strings and the model values, in order.
    pub(crate) fn names(&self) -> Vec<&Literal> {
        let mut names = Vec::new();
        for setting in &self.settings {
            if let Replacement::Value(value) = &setting.replacement {
                value.add_names(&mut names);
            }
        }
        names
    }

    /// The lines by which TLC merges states.
    pub(crate) fn reductions(&self) -> Vec<String> {
        let symmetry = self.symmetry.iter().map(|name| format!("SYMMETRY {name}"));
        symmetry.chain(self.view.iter().map(|name| format!("VIEW {name}"))).collect()
    }

    fn read_section(&mut self, tokens: &mut Tokens<'_>) -> Parsed<()> {
        let keyword = tokens.take();
        match keyword {
            "CONSTANT" | "CONSTANTS" => {
                while let Some(name) = tokens.name() {
                    self.add_setting(tokens.setting(name)?)?;
                }
            }
            "INIT" => once(keyword, &mut self.init, tokens.name())?,
            "NEXT" => once(keyword, &mut self.next, tokens.name())?,
            "SPECIFICATION" => once(keyword, &mut self.specification, tokens.name())?,
            "SYMMETRY" => once(keyword, &mut self.symmetry, tokens.name())?,
            "VIEW" => once(keyword, &mut self.view, tokens.name())?,
            "ALIAS" => once(keyword, &mut self.alias, tokens.name())?,
            "CHECK_DEADLOCK" => match tokens.literal(0) {
                Ok(Literal::Bool(is_checked)) => once(keyword, &mut self.check_deadlock, Some(is_checked))?,
                _ => return Err("expected TRUE or FALSE after CHECK_DEADLOCK".to_owned()),
            },
            "INVARIANT" | "INVARIANTS" => tokens.add_names(&mut self.invariants),
            "PROPERTY" | "PROPERTIES" => tokens.add_names(&mut self.properties),
            "CONSTRAINT" | "CONSTRAINTS" => tokens.add_names(&mut self.constraints),
            "ACTION_CONSTRAINT" | "ACTION_CONSTRAINTS" => tokens.add_names(&mut self.action_constraints),
            "POSTCONDITION" | "POSTCONDITIONS" => tokens.add_names(&mut self.postconditions),
            _ if FOREIGN.contains(&keyword) => {
                while let Some(name) = tokens.name() {
                    self.foreign.push((keyword.to_owned(), name.to_string()));
                }
            }
            _ => return Err(format!("expected a keyword such as INVARIANT, got `{keyword}`")),
        }
        Ok(())
    }

    fn add_setting(&mut self, setting: Setting) -> Parsed<()> {
        match self.settings.iter().find(|old| old.name == setting.name && old.module == setting.module) {
            Some(old) if *old != setting => return Err(format!("{} is set twice", setting.name)),
            Some(_) => {}
            None => self.settings.push(setting),
        }
        Ok(())
    }
}

/// The configuration that follows the modules in their file. Its lines keep their numbers.
fn embedded(text: &str) -> Option<String> {
    let is_header =
        |line: &str| line.starts_with("----") && line.trim_start_matches(['-', ' ']).starts_with("CONFIG ");
    let header = text.lines().position(is_header)?;
    let lines = text.lines().skip(header + 1).take_while(|line| !line.starts_with("===="));
    Some("\n".repeat(header + 1) + &Vec::from_iter(lines).join("\n"))
}

fn once<T>(keyword: &str, field: &mut Option<T>, value: Option<T>) -> Parsed<()> {
    let value = value.ok_or_else(|| format!("expected a name after {keyword}"))?;
    match field.replace(value) {
        Some(_) => Err(format!("{keyword} occurs twice")),
        None => Ok(()),
    }
}

impl Literal {
    fn add_names<'a>(&'a self, names: &mut Vec<&'a Literal>) {
        match self {
            Literal::String(_) | Literal::Model(_) => names.push(self),
            Literal::Set(parts) | Literal::Tuple(parts) | Literal::Function(parts) => {
                for part in parts {
                    part.add_names(names);
                }
            }
            Literal::Bool(_) | Literal::Int(_) => {}
        }
    }
}

fn is_in_word(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '_'
}

impl<'a> Tokens<'a> {
    /// The next token, which is empty at the end.
    fn peek(&self) -> &'a str {
        let rest = self.0.trim_start();
        let symbol =
            ["<-", "<<", ">>", "|->", ":>", "@@"].into_iter().find(|symbol| rest.starts_with(symbol));
        let length = match (symbol, rest.chars().next()) {
            (Some(symbol), _) => symbol.len(),
            (_, Some('"')) => string_length(rest.lines().next().unwrap_or_default()),
            // The name of an instance's definition is one token.
            (_, Some(first)) if is_in_word(first) => {
                rest.find(|c| !is_in_word(c) && c != '!').unwrap_or(rest.len())
            }
            (_, first) => first.map_or(0, char::len_utf8),
        };
        &rest[..length]
    }

    fn take(&mut self) -> &'a str {
        let token = self.peek();
        self.0 = &self.0.trim_start()[token.len()..];
        token
    }

    fn skip(&mut self, token: &str) -> bool {
        self.peek() == token && self.take() == token
    }

    fn expect(&mut self, token: &str) -> Parsed<()> {
        if self.skip(token) { Ok(()) } else { Err(format!("expected `{token}`, got `{}`", self.peek())) }
    }

    fn name(&mut self) -> Option<String> {
        let token = self.peek();
        let is_keyword = KEYWORDS.split(' ').chain(FOREIGN).any(|keyword| keyword == token);
        let is_name = token.starts_with(is_in_word) && token.contains(char::is_alphabetic);
        (is_name && !is_keyword).then(|| self.take().to_owned())
    }

    fn add_names(&mut self, names: &mut Vec<String>) {
        while let Some(name) = self.name() {
            if !names.contains(&name) {
                names.push(name);
            }
        }
    }

    fn setting(&mut self, name: String) -> Parsed<Setting> {
        let is_value = match self.take() {
            "=" => true,
            "<-" => false,
            _ => return Err(format!("expected `=` or `<-` after {name}")),
        };

        let mut module = None;
        let mut ahead = Tokens(self.0);
        if ahead.skip("[")
            && let Some(found) = ahead.name()
            && ahead.skip("]")
        {
            module = Some(found);
            *self = ahead;
        }

        let replacement = if is_value {
            Replacement::Value(self.literal(0)?)
        } else {
            Replacement::Definition(self.name().ok_or_else(|| format!("expected a name after `{name} <-`"))?)
        };
        Ok(Setting { name, module, replacement, is_from_test: false })
    }

    /// TLC reads only numbers, strings, model values and sets. A test may need the other values too.
    fn literal(&mut self, depth: usize) -> Parsed<Literal> {
        let mut parts = vec![self.operand(depth)?];
        if self.peek() != ":>" {
            return Ok(parts.remove(0));
        }
        loop {
            self.expect(":>")?;
            parts.push(self.operand(depth)?);
            if !self.skip("@@") {
                return Ok(Literal::Function(parts));
            }
            parts.push(self.operand(depth)?);
        }
    }

    fn operand(&mut self, depth: usize) -> Parsed<Literal> {
        if depth > MAX_NESTING {
            return Err(format!("a value is nested more than {MAX_NESTING} deep"));
        }
        if let Some(name) = self.name() {
            return Ok(match name.as_str() {
                "TRUE" | "FALSE" => Literal::Bool(name == "TRUE"),
                _ => Literal::Model(name),
            });
        }

        let item = |tokens: &mut Tokens<'_>| Ok(vec![tokens.literal(depth + 1)?]);
        let field = |tokens: &mut Tokens<'_>| {
            let name = tokens.name().ok_or("expected the name of a field")?;
            tokens.expect("|->")?;
            Ok(vec![Literal::String(name), tokens.literal(depth + 1)?])
        };

        match self.take() {
            "{" => self.list("}", item).map(Literal::Set),
            "<<" => self.list(">>", item).map(Literal::Tuple),
            "[" => self.list("]", field).map(Literal::Function),
            "(" => self.literal(depth + 1).and_then(|inner| self.expect(")").map(|()| inner)),
            "-" => number(&format!("-{}", self.take())),
            token if token.starts_with('"') => string(token),
            token => number(token),
        }
    }

    fn list(
        &mut self,
        end: &str,
        part: impl Fn(&mut Tokens<'_>) -> Parsed<Vec<Literal>>,
    ) -> Parsed<Vec<Literal>> {
        let mut parts = Vec::new();
        while !self.skip(end) {
            if !parts.is_empty() {
                self.expect(",")?;
            }
            parts.extend(part(self)?);
        }
        Ok(parts)
    }
}

fn number(token: &str) -> Parsed<Literal> {
    token.parse().map(Literal::Int).map_err(|_| format!("expected a value, got `{token}`"))
}

fn string(token: &str) -> Parsed<Literal> {
    if token.contains('\\') {
        return Err("an escape in a string is not supported: use `<-` and a definition".to_owned());
    }
    let text = token[1..].strip_suffix('"').ok_or("expected `\"` at the end of a string")?;
    Ok(Literal::String(text.to_owned()))
}
