//! As much JSON as the protocol needs.

use crate::Error;

/// A text with quotes and escapes.
pub fn quote(text: &str) -> String {
    let mut quoted = String::from("\"");
    for one in text.chars() {
        match one {
            '"' | '\\' => quoted.extend(['\\', one]),
            '\0'..='\x1f' => quoted.push_str(&format!("\\u{:04x}", u32::from(one))),
            _ => quoted.push(one),
        }
    }
    quoted + "\""
}

/// A list of texts.
pub fn list(texts: &[&str]) -> String {
    let quoted: Vec<String> = texts.iter().map(|text| quote(text)).collect();
    format!("[{}]", quoted.join(","))
}

/// The text or number under a name of an object, without quotes and escapes.
pub fn field(json: &str, name: &str) -> Option<String> {
    let (mut depth, mut at) = (0, 0);
    while at < json.len() {
        match json.as_bytes()[at] {
            b'{' | b'[' => depth += 1,
            b'}' | b']' => depth -= 1,
            b'"' => {
                let (text, length) = unquote(&json[at + 1..])?;
                at += length;
                let value = json[at + 1..]
                    .strip_prefix(':')
                    .filter(|_| depth == 1 && text == name);
                if let Some(value) = value {
                    return match value.strip_prefix('"') {
                        Some(quoted) => unquote(quoted).map(|(text, _)| text),
                        None => value.split([',', '}', ']']).next().map(str::to_owned),
                    };
                }
            }
            _ => {}
        }
        at += 1;
    }
    None
}

/// The JSON text of the value under a name of an object.
pub fn member<'a>(json: &'a str, name: &str) -> Option<&'a str> {
    let key = quote(name);
    items(json).into_iter().find_map(|pair| {
        Some(
            pair.strip_prefix(&key)?
                .trim_start()
                .strip_prefix(':')?
                .trim_start(),
        )
    })
}

/// The JSON texts of the elements of a list, or the pairs of an object.
pub fn items(json: &str) -> Vec<&str> {
    let mut rest = json.trim().strip_prefix(['[', '{']).unwrap_or_default();
    let mut found = Vec::new();
    while let Some(end) = value_end(rest).filter(|end| *end < rest.len()) {
        found.extend(Some(rest[..end].trim()).filter(|item| !item.is_empty()));
        rest = &rest[end + 1..];
    }
    found
}

/// An object with pairs whose values are JSON, and then those of another, which may be an empty text.
pub fn object(given: &str, pairs: &[(&str, &str)]) -> Result<String, Error> {
    let invalid =
        |what: &str| Error::new("DOOR_PROTOCOL", &format!("{what} must be one JSON value"));
    let given = given.trim();
    if !(given.is_empty() || given.starts_with('{') && given.ends_with('}') && is_one(given)) {
        return Err(Error::new(
            "DOOR_PROTOCOL",
            "the options must be a JSON object, or empty",
        ));
    }
    let mut all = Vec::new();
    for (name, value) in pairs {
        if !is_one(value) {
            return Err(invalid(name));
        }
        all.push(format!("\"{name}\":{value}"));
    }
    all.extend(items(given).into_iter().map(str::to_owned));
    Ok(format!("{{{}}}", all.join(",")))
}

/// Whether it cannot reach into what stands around it. The agent checks the rest.
pub fn is_one(value: &str) -> bool {
    !value.trim().is_empty() && value_end(value) == Some(value.len())
}

/// Where the first comma or closing bracket outside of the first value stands, or the end.
fn value_end(json: &str) -> Option<usize> {
    let (mut depth, mut is_text, mut is_escaped) = (0, false, false);
    for (at, byte) in json.bytes().enumerate() {
        match byte {
            _ if is_escaped => is_escaped = false,
            b'\\' if is_text => is_escaped = true,
            b'"' => is_text = !is_text,
            _ if is_text => {}
            b'{' | b'[' => depth += 1,
            b',' | b'}' | b']' if depth == 0 => return Some(at),
            b'}' | b']' => depth -= 1,
            _ => {}
        }
    }
    (depth == 0 && !is_text).then_some(json.len())
}

/// Reads a text up to its closing quote. Returns its length in the source, too, with the quote.
pub fn unquote(source: &str) -> Option<(String, usize)> {
    let mut text = String::new();
    let mut rest = source.char_indices();
    while let Some((at, one)) = rest.next() {
        match one {
            '"' => return Some((text, at + 1)),
            '\\' => match rest.next()?.1 {
                'n' => text.push('\n'),
                'r' => text.push('\r'),
                't' => text.push('\t'),
                'b' => text.push('\x08'),
                'f' => text.push('\x0c'),
                'u' => {
                    let digits: String = rest.by_ref().take(4).map(|(_, digit)| digit).collect();
                    let code = u32::from_str_radix(&digits, 16).ok()?;
                    // The agent escapes only control characters and halves of broken pairs.
                    text.push(char::from_u32(code).unwrap_or(char::REPLACEMENT_CHARACTER));
                }
                other => text.push(other),
            },
            _ => text.push(one),
        }
    }
    None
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
