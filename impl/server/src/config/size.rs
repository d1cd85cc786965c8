//! Sizes in flags and in the TOML file: a number of bytes, or a number with a unit.

use serde::de::{Deserialize, Deserializer, Error};

/// Parses the value of a flag.
pub(super) fn parse<T: TryFrom<u64>>(text: &str) -> Result<T, String> {
    let bytes = text.parse().or_else(|_| parse_size::parse_size(text));
    let bytes = bytes.map_err(|_| format!("expected a size such as 4096, 100kB or 8MiB, got {text:?}"))?;
    T::try_from(bytes).map_err(|_| format!("{text} is too large for this setting"))
}

/// Reads the value of a key.
pub(super) fn deserialize<'de, D: Deserializer<'de>, T: TryFrom<u64>>(
    value: D,
) -> Result<Option<T>, D::Error> {
    #[derive(serde::Deserialize)]
    #[serde(untagged, expecting = "expected a size such as 4096 or \"8MiB\"")]
    enum Size {
        Bytes(u64),
        Text(String),
    }

    let text = match Size::deserialize(value)? {
        Size::Bytes(bytes) => bytes.to_string(),
        Size::Text(text) => text,
    };
    parse(&text).map(Some).map_err(Error::custom)
}
