//! Rewrites the EDN literals that Clojure prints and the parser lacks. Every line keeps its number.
//!
//! Decimals such as `1.5M`, integers beyond 128 bits, `##Inf` and `##NaN` are allowed only in fields that the checker
//! ignores.

/// The tag of a number that is handed on as text, such as `12N`, `1.5M` or `##Inf`.
pub(super) const NUMBER_TAG: &str = "quorate/number";

pub(super) fn rewritten(mut rest: &str) -> String {
    let mut text = String::with_capacity(rest.len());
    while !rest.is_empty() {
        if let Some(string) = rest.strip_prefix('"') {
            rest = push_string(string, &mut text);
            continue;
        }

        let (token, after) = rest.split_at(token_length(rest));
        if is_unusual_number(token) {
            text.push_str(&format!("#{NUMBER_TAG} \"{token}\""));
        } else {
            text.push_str(token);
        }
        rest = after;
    }
    text
}

/// The length of the comment, character, delimiter or word with which `text` begins.
fn token_length(text: &str) -> usize {
    let is_delimiter = |c: char| c.is_whitespace() || "()[]{},;\"\\".contains(c);
    let end = match text.chars().next() {
        Some(';') => text.find('\n'),
        Some('\\') => text.char_indices().nth(2).map(|(end, _)| end),
        Some(first) if is_delimiter(first) => Some(first.len_utf8()),
        _ => text.find(is_delimiter),
    };
    end.unwrap_or(text.len())
}

fn is_unusual_number(token: &str) -> bool {
    let unsigned = token.strip_prefix(['+', '-']).unwrap_or(token);
    if !unsigned.starts_with(|c: char| c.is_ascii_digit()) {
        return ["##Inf", "##-Inf", "##NaN"].contains(&token);
    }
    if let Some(decimal) = unsigned.strip_suffix('M') {
        return decimal.parse::<f64>().is_ok();
    }

    let digits = unsigned.strip_suffix('N').unwrap_or(unsigned);
    digits.bytes().all(|byte| byte.is_ascii_digit()) && token.parse::<i64>().is_err()
}

/// Copies the string whose opening quote precedes `rest`, and returns the text after it.
fn push_string<'t>(mut rest: &'t str, text: &mut String) -> &'t str {
    text.push('"');
    while let Some(end) = rest.find(['"', '\\']) {
        text.push_str(&rest[..end]);
        rest = &rest[end..];
        if let Some(after) = rest.strip_prefix('"') {
            text.push('"');
            return after;
        }

        // The escapes are those of JSON: a letter, a code unit, or a surrogate pair.
        let decode = |length: usize| {
            Some((serde_json::from_str(&format!("\"{}\"", rest.get(..length)?)).ok()?, length))
        };
        match [2, 6, 12].into_iter().find_map(decode) {
            Some((character @ ('"' | '\\' | '\n' | '\r'), length)) => {
                text.extend(char::escape_default(character));
                rest = &rest[length..];
            }
            Some((character, length)) => {
                text.push(character);
                rest = &rest[length..];
            }
            None => {
                text.push('\\');
                rest = &rest[1..];
            }
        }
    }

    text.push_str(rest);
    ""
}
