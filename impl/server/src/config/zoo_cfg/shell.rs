//! Splits a shell script into commands, and expands their words. It executes nothing.

use std::collections::BTreeMap;

/// Stands for a text that only a shell could compute.
pub(super) const UNKNOWN: &str = "\0";

/// Repeated assignments can double a value each time.
const MAX_EXPANDED_BYTES: usize = 4 << 20;

pub(super) type Variables = BTreeMap<String, String>;

/// A simple command.
pub(super) struct Command<'t> {
    pub(super) line: usize,
    pub(super) source: &'t str,
    /// Its words without quotes, and without leading keywords such as `then`.
    pub(super) words: Vec<String>,
    /// Whether the shell may skip it, repeat it, or run it in another process.
    pub(super) is_conditional: bool,
}

#[derive(Default)]
pub(super) struct Script<'t> {
    rest: &'t str,
    line: usize,
    open_blocks: usize,
    open_parentheses: usize,
    follows_operator: bool,
    /// Whether the rest may be dead code, or the text of a here-document.
    is_uncertain: bool,
    expanded_bytes: usize,
}

impl<'t> Script<'t> {
    pub(super) fn new(text: &'t str) -> Script<'t> {
        Script { rest: text, line: 1, ..Script::default() }
    }

    pub(super) fn next_command(&mut self, variables: &Variables) -> Option<Command<'t>> {
        self.skip_separators()?;
        let start = self.rest;
        let line = self.line;

        let mut words = Vec::new();
        while self.peek().is_some_and(|next| !"\n;&|()#".contains(next)) {
            let word = self.word(variables);
            if !words.is_empty() || !self.take_keyword(&word) {
                words.push(word);
            }
            while self.eat(" ") || self.eat("\t") || self.eat("\r") || self.eat("\\\n") {}
        }

        let source = &start[..start.len() - self.rest.len()];
        let is_nested = self.open_blocks > 0 || self.open_parentheses > 0;
        let is_conditional = std::mem::take(&mut self.follows_operator) || is_nested || self.is_uncertain;
        self.is_uncertain |= source.contains("<<") || words.first().is_some_and(|word| word == "return");
        Some(Command { line, source, words, is_conditional })
    }

    /// `None` at the end of the script.
    fn skip_separators(&mut self) -> Option<()> {
        loop {
            match self.peek()? {
                '#' => self.rest = self.rest.trim_start_matches(|next| next != '\n'),
                '&' | '|' => self.follows_operator = true,
                '(' => self.open_parentheses += 1,
                ')' => self.open_parentheses = self.open_parentheses.saturating_sub(1),
                ' ' | '\t' | '\r' | '\n' | ';' => {}
                '\\' if self.rest.starts_with("\\\n") => {}
                _ => return Some(()),
            }
            self.advance();
        }
    }

    fn take_keyword(&mut self, word: &str) -> bool {
        match word {
            "if" | "case" | "for" | "while" | "until" | "{" => self.open_blocks += 1,
            "fi" | "esac" | "done" | "}" => self.open_blocks = self.open_blocks.saturating_sub(1),
            "function" => self.is_uncertain = true,
            "then" | "elif" | "else" | "do" | "!" => {}
            _ => return false,
        }
        true
    }

    fn word(&mut self, variables: &Variables) -> String {
        let mut word = String::new();
        let mut quote = None;

        while let Some(next) = self.peek().filter(|next| quote.is_some() || !" \t\r\n;&|()".contains(*next)) {
            self.advance();
            match (next, quote) {
                _ if quote == Some(next) => quote = None,
                (_, Some('\'')) => word.push(next),
                ('\'' | '"', None) => quote = Some(next),
                ('\\', _) if self.eat("\n") => {}
                ('\\', _) if quote.is_none() || self.rest.starts_with(['$', '`', '"', '\\']) => {
                    word.extend(self.advance());
                }
                ('`', _) => {
                    self.enclosed('`', '`');
                    word += UNKNOWN;
                }
                ('$', _) => word += self.expansion(variables),
                _ => word.push(next),
            }
        }

        if quote.is_some() { format!("{word} {UNKNOWN}") } else { word }
    }

    /// The value of what follows a `$`.
    fn expansion<'v>(&mut self, variables: &'v Variables) -> &'v str
    where
        't: 'v,
    {
        if self.eat("(") {
            self.enclosed('(', ')');
            return UNKNOWN;
        }

        let expression = if self.eat("{") { self.enclosed('{', '}') } else { self.name() };
        let (name, default) = expression.split_once(":-").unwrap_or((expression, ""));
        let value = match variables.get(name) {
            Some(value) if !value.is_empty() => value,
            _ if !is_name(name) || default.contains(['$', '`', '\\', '\'']) => UNKNOWN,
            _ => default.trim_matches('"'),
        };

        self.expanded_bytes = self.expanded_bytes.saturating_add(value.len());
        if self.expanded_bytes > MAX_EXPANDED_BYTES { " \0" } else { value }
    }

    fn name(&mut self) -> &'t str {
        let length = self.rest.find(|next| !is_name_part(next)).unwrap_or(self.rest.len());
        let (name, rest) = self.rest.split_at(length);
        self.rest = rest;
        name
    }

    /// Consumes the text up to the matching `close`.
    fn enclosed(&mut self, open: char, close: char) -> &'t str {
        let start = self.rest;
        let mut depth = 0;
        while let Some(next) = self.advance() {
            match next {
                _ if next == close && depth == 0 => return &start[..start.len() - self.rest.len() - 1],
                _ if next == close => depth -= 1,
                _ if next == open => depth += 1,
                _ => {}
            }
        }
        UNKNOWN
    }

    fn peek(&self) -> Option<char> {
        self.rest.chars().next()
    }

    fn advance(&mut self) -> Option<char> {
        let next = self.peek()?;
        self.rest = &self.rest[next.len_utf8()..];
        self.line += usize::from(next == '\n');
        Some(next)
    }

    fn eat(&mut self, prefix: &str) -> bool {
        let Some(rest) = self.rest.strip_prefix(prefix) else { return false };
        self.rest = rest;
        self.line += usize::from(prefix.ends_with('\n'));
        true
    }
}

impl Command<'_> {
    pub(super) fn program(&self) -> &str {
        self.words.first().map_or("", String::as_str)
    }

    /// The variables that the command sets, with their new values.
    pub(super) fn assignments(&self, variables: &Variables) -> Vec<(String, String)> {
        let assignment = |word: &String| {
            let (target, value) = word.split_once('=')?;
            let name = target.trim_end_matches('+');
            let kept = variables.get(name).filter(|_| name != target).cloned().unwrap_or_default();
            is_name(name).then(|| (name.to_owned(), kept + value))
        };

        let arguments = self.words.iter().skip(1);
        match self.program() {
            "export" | "readonly" | "declare" | "typeset" => arguments.filter_map(assignment).collect(),
            "unset" => arguments.map(|name| (name.clone(), String::new())).collect(),
            "read" => arguments.map(|name| (name.clone(), UNKNOWN.to_owned())).collect(),
            // An assignment before a program applies only to that program.
            _ => self.words.iter().map(assignment).collect::<Option<_>>().unwrap_or_default(),
        }
    }
}

fn is_name_part(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '_'
}

fn is_name(text: &str) -> bool {
    text.starts_with(|first: char| !first.is_ascii_digit()) && text.chars().all(is_name_part)
}
