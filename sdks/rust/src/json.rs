//! Takes JSON texts apart and puts them together, without converting the values in them.

use crate::Error;
use serde::de::{Deserializer, Visitor};
use serde_json::value::RawValue;
use std::collections::BTreeMap;
use std::fmt;

/// A text with quotes and escapes.
pub fn quote(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// A list of texts.
pub fn list(texts: &[&str]) -> String {
    serde_json::Value::from(texts).to_string()
}

/// The text or number under a name of an object, without quotes and escapes.
pub fn field(json: &str, name: &str) -> Option<String> {
    let value = member(json, name)?;
    Some(text_of(value).unwrap_or_else(|| value.to_owned()))
}

/// A JSON text without its quotes and escapes. An error of the agent may be cut in the middle of a surrogate
/// pair, whose half is replaced.
pub fn text_of(json: &str) -> Option<String> {
    let mut reader = serde_json::Deserializer::from_str(json);
    reader.deserialize_bytes(Lossy).ok()
}

struct Lossy;

impl Visitor<'_> for Lossy {
    type Value = String;

    fn expecting(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str("a text")
    }

    fn visit_bytes<E>(self, bytes: &[u8]) -> Result<String, E> {
        Ok(String::from_utf8_lossy(bytes).into_owned())
    }
}

/// The JSON text of the value under a name of an object.
pub fn member<'a>(json: &'a str, name: &str) -> Option<&'a str> {
    members(json).remove(name)
}

/// The JSON texts of the values of an object.
pub fn members(json: &str) -> BTreeMap<String, &str> {
    let pairs: BTreeMap<String, &RawValue> = serde_json::from_str(json).unwrap_or_default();
    let texts = pairs.into_iter().map(|(name, one)| (name, one.get()));
    texts.collect()
}

/// The JSON texts of the elements of a list.
pub fn items(json: &str) -> Vec<&str> {
    let items: Vec<&RawValue> = serde_json::from_str(json).unwrap_or_default();
    items.into_iter().map(RawValue::get).collect()
}

/// An object with pairs whose values are JSON, and then those of another, which may be an empty text.
pub fn object(given: &str, pairs: &[(&str, &str)]) -> Result<String, Error> {
    let mut all = Vec::new();
    for (name, value) in pairs {
        require_one(name, value)?;
        all.push(format!("\"{name}\":{value}"));
    }
    let given = given.trim();
    if !given.is_empty() {
        let inner = given
            .strip_prefix('{')
            .and_then(|rest| rest.strip_suffix('}'));
        let Some(inner) = inner.filter(|_| is_one(given)).map(str::trim) else {
            let message = "the options must be a JSON object, or empty";
            return Err(Error::new("DOOR_PROTOCOL", message));
        };
        all.extend((!inner.is_empty()).then(|| inner.to_owned()));
    }
    Ok(format!("{{{}}}", all.join(",")))
}

/// Whether it is one JSON value, which cannot reach into what stands around it.
pub fn is_one(value: &str) -> bool {
    serde_json::from_str::<&RawValue>(value).is_ok()
}

/// Fails with the position of the mistake unless it is one JSON value.
pub fn require_one(name: &str, value: &str) -> Result<(), Error> {
    let refusal = |error| format!("{name} must be one JSON value: {error}");
    serde_json::from_str::<&RawValue>(value)
        .map(drop)
        .map_err(|error| Error::new("DOOR_PROTOCOL", &refusal(error)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_are_found_at_the_top_alone() {
        let json = r#"{"a":{"b":"no"},"list":["b"],"text":"\"b\":","b":"ja \u0007\\ ü","n":12}"#;
        assert_eq!(field(json, "b").as_deref(), Some("ja \u{7}\\ ü"));
        assert_eq!(field(json, "n").as_deref(), Some("12"));
        assert_eq!(field(json, "c"), None);
        assert_eq!(field("{\"open", "open"), None);
    }

    #[test]
    fn members_and_items_keep_their_json() {
        let json = r#" { "a" : [1, {"b":"]\"}"}] , "b":null } "#;
        assert_eq!(member(json, "b"), Some("null"));
        assert_eq!(items(member(json, "a").unwrap()), ["1", r#"{"b":"]\"}"}"#]);
        assert_eq!(member(json, "c"), None);
        assert!(items("[ ]").is_empty() && items("[\"open").is_empty());
    }

    #[test]
    fn a_value_cannot_add_pairs_to_its_object() {
        assert_eq!(object("{ }", &[("a", "[1,2]")]).unwrap(), r#"{"a":[1,2]}"#);
        assert_eq!(
            object(r#"{"b":1}"#, &[("a", "2")]).unwrap(),
            r#"{"a":2,"b":1}"#
        );
        for value in ["", r#"1,"at":"x""#, "1}", "[1", "\"open"] {
            assert!(object("", &[("a", value)]).is_err(), "{value}");
        }
        assert!(object("[1]", &[]).is_err());
    }

    #[test]
    fn quoted_texts_read_back() {
        for text in ["", "a\"b\\c", "\n\t\u{1}", "🙂"] {
            assert_eq!(
                field(&format!("{{\"x\":{}}}", quote(text)), "x").as_deref(),
                Some(text)
            );
        }
    }
}
