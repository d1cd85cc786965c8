//! Java's login configuration, as `javax.security.auth.login.Configuration` describes it.
//!
//! ```text
//! Server {
//!     org.apache.zookeeper.server.auth.DigestLoginModule required
//!     user_alice="her password";
//! };
//! ```

use std::collections::BTreeMap;

const CONTROL_FLAGS: [&str; 4] = ["required", "requisite", "sufficient", "optional"];

/// One login module of a section.
#[non_exhaustive]
pub struct Module {
    /// The name of its class.
    pub class: String,
    /// Its options, by name.
    pub options: BTreeMap<String, String>,
}

/// A syntax error. It omits what was found, which may be a password.
#[derive(Debug, thiserror::Error)]
#[error("line {line}: expected {expected}")]
pub struct SyntaxError {
    line: usize,
    expected: &'static str,
}

/// The modules of the named section; none if it is absent. `${name}` in one of its values stands for a system property.
pub fn section(
    text: &str,
    name: &str,
    properties: &BTreeMap<&str, &str>,
) -> Result<Vec<Module>, SyntaxError> {
    let mut parser = Parser { text, rest: text };
    let mut wanted = None;

    while !parser.is_at_end() {
        let is_wanted = parser.string("the name of a section")? == name;
        if is_wanted && wanted.is_some() {
            return Err(parser.error("only one section of this name"));
        }

        parser.expect('{', "`{`")?;
        let mut modules = Vec::new();
        while !parser.accept('}') {
            modules.push(parser.module(is_wanted.then_some(properties))?);
        }
        parser.expect(';', "`;` after the section")?;

        if is_wanted {
            wanted = Some(modules);
        }
    }
    Ok(wanted.unwrap_or_default())
}

struct Parser<'a> {
    text: &'a str,
    rest: &'a str,
}

impl Parser<'_> {
    /// Parses `CLASS FLAG NAME=VALUE ...;`. Without `properties`, values are not expanded.
    fn module(&mut self, properties: Option<&BTreeMap<&str, &str>>) -> Result<Module, SyntaxError> {
        let class = self.string("the class of a login module, or `}`")?;

        let expected = "required, requisite, sufficient or optional";
        let flag = self.string(expected)?.to_ascii_lowercase();
        if !CONTROL_FLAGS.contains(&flag.as_str()) {
            return Err(self.error(expected));
        }

        let mut options = BTreeMap::new();
        while !self.accept(';') {
            let name = self.string("an option, or `;` after the last one")?;
            self.expect('=', "`=` after the name of an option")?;

            let mut value = self.string("a value in quotes")?;
            if let Some(properties) = properties {
                value = expand(&value, properties)
                    .ok_or_else(|| self.error("a defined system property in `${...}`"))?;
            }
            options.insert(name, value);
        }
        Ok(Module { class, options })
    }

    /// Parses a word, or a text in quotes.
    fn string(&mut self, expected: &'static str) -> Result<String, SyntaxError> {
        for quote in ['"', '\''] {
            if self.accept(quote) {
                return self.quoted(quote);
            }
        }

        let is_in_word = |c: char| c.is_alphanumeric() || "$_-*.".contains(c);
        let length = self.rest.find(|c| !is_in_word(c)).unwrap_or(self.rest.len());
        if length == 0 {
            return Err(self.error(expected));
        }

        let (word, rest) = self.rest.split_at(length);
        self.rest = rest;
        Ok(word.to_owned())
    }

    /// Parses the rest of a text in quotes.
    fn quoted(&mut self, quote: char) -> Result<String, SyntaxError> {
        let mut value = String::new();
        loop {
            match self.next_in_quotes()? {
                '\\' => value.push(self.escape()?),
                last if last == quote => return Ok(value),
                other => value.push(other),
            }
        }
    }

    /// Parses what follows a backslash, with the escapes of Java's `StreamTokenizer`.
    fn escape(&mut self) -> Result<char, SyntaxError> {
        // An octal escape has as many digits as fit into a byte.
        let digits = self.rest.bytes().take(3).take_while(u8::is_ascii_digit).count();
        for length in (1..=digits).rev() {
            if let Ok(byte) = u8::from_str_radix(&self.rest[..length], 8) {
                self.rest = &self.rest[length..];
                return Ok(byte.into());
            }
        }

        Ok(match self.next_in_quotes()? {
            'a' => '\x07',
            'b' => '\x08',
            'f' => '\x0c',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'v' => '\x0b',
            other => other,
        })
    }

    fn next_in_quotes(&mut self) -> Result<char, SyntaxError> {
        let mut chars = self.rest.chars();
        match chars.next() {
            None | Some('\n' | '\r') => Err(self.error("a closing quote")),
            Some(next) => {
                self.rest = chars.as_str();
                Ok(next)
            }
        }
    }

    fn expect(&mut self, symbol: char, expected: &'static str) -> Result<(), SyntaxError> {
        if self.accept(symbol) { Ok(()) } else { Err(self.error(expected)) }
    }

    /// Consumes the symbol if it comes next.
    fn accept(&mut self, symbol: char) -> bool {
        self.skip_comments();
        let Some(rest) = self.rest.strip_prefix(symbol) else { return false };
        self.rest = rest;
        true
    }

    fn is_at_end(&mut self) -> bool {
        self.skip_comments();
        self.rest.is_empty()
    }

    /// Skips comments and white space.
    fn skip_comments(&mut self) {
        loop {
            self.rest = self.rest.trim_start();
            let end = match self.rest.get(..2) {
                Some("//") => "\n",
                Some("/*") => "*/",
                _ => return,
            };
            self.rest = self.rest[2..].split_once(end).map_or("", |(_, rest)| rest);
        }
    }

    fn error(&self, expected: &'static str) -> SyntaxError {
        let consumed = &self.text[..self.text.len() - self.rest.len()];
        SyntaxError { line: 1 + consumed.matches('\n').count(), expected }
    }
}

/// Replaces each `${name}`; `None` if a name is undefined.
fn expand(mut value: &str, properties: &BTreeMap<&str, &str>) -> Option<String> {
    let mut expanded = String::new();
    while let Some((before, reference)) = value.split_once("${")
        && let Some((name, after)) = reference.split_once('}')
    {
        expanded += before;
        expanded += if name == "/" { name } else { properties.get(name)? };
        value = after;
    }
    Some(expanded + value)
}
