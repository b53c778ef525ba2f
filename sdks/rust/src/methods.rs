//! The typed methods of an agent. The modules are generated, and this file converts their values.

#[rustfmt::skip]
pub mod claims;
#[rustfmt::skip]
pub mod cluster;
#[rustfmt::skip]
pub mod core;
#[rustfmt::skip]
pub mod groups;
#[rustfmt::skip]
pub mod jobs;
#[rustfmt::skip]
pub mod topics;
#[rustfmt::skip]
pub mod vaults;

use crate::json::{field, items, members, quote, require_one, text_of};
use crate::{Agent, Error, Signal, Values};
use base64::prelude::{Engine, BASE64_STANDARD};
use std::collections::BTreeMap;

/// A value of any type, as its JSON text. The default is `null`.
#[derive(Clone, Debug, PartialEq)]
pub struct Json(pub String);

impl Default for Json {
    fn default() -> Json {
        Json::from("null")
    }
}

impl From<&str> for Json {
    fn from(json: &str) -> Json {
        Json(json.to_owned())
    }
}

/// The values of a method that streams. The method ends when this is dropped, and an error is the last item.
#[must_use = "the method ends when this is dropped"]
pub struct Items<T> {
    values: Values<String>,
    decode: fn(&str) -> T,
}

impl<T> Iterator for Items<T> {
    type Item = Result<T, Error>;

    fn next(&mut self) -> Option<Result<T, Error>> {
        Some(self.values.next()?.map(|json| (self.decode)(&json)))
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Caller<'a> {
    agent: &'a Agent,
    signal: Option<&'a Signal>,
}

impl<'a> Caller<'a> {
    fn new(agent: &'a Agent) -> Caller<'a> {
        let signal = None;
        Caller { agent, signal }
    }

    fn until(self, signal: &'a Signal) -> Caller<'a> {
        let signal = Some(signal);
        Caller { signal, ..self }
    }

    fn call<T: Decode>(self, method: &str, params: &impl Encode) -> Result<T, Error> {
        let params = params.encode()?.unwrap_or_default();
        let result = self.agent.link.call(method, &params, self.signal)?;
        Ok(T::decode(&result))
    }

    fn follow<T: Decode>(self, method: &str, params: &impl Encode) -> Result<Items<T>, Error> {
        let params = params.encode()?.unwrap_or_default();
        let values = self.agent.follow(method, &params, self.signal)?;
        let decode = T::decode;
        Ok(Items { values, decode })
    }
}

pub(crate) trait Encode {
    /// `None` leaves the field out.
    fn encode(&self) -> Result<Option<String>, Error>;
}

/// A field that an earlier agent lacks gets its default.
pub(crate) trait Decode: Default {
    fn decode(json: &str) -> Self;
}

/// Writes the fields of a struct.
#[derive(Default)]
pub(crate) struct Object {
    pairs: Vec<Result<String, Error>>,
}

impl Object {
    fn with(mut self, name: &str, value: &impl Encode) -> Object {
        let pair = |json| format!("\"{name}\":{json}");
        let written = value.encode().map(|json| json.map(pair));
        self.pairs.extend(written.transpose());
        self
    }

    fn flag(self, name: &str, is_set: bool) -> Object {
        self.with(name, &is_set.then_some(true))
    }

    fn end(self) -> Result<Option<String>, Error> {
        let pairs = self.pairs.into_iter().collect::<Result<Vec<_>, _>>()?;
        Ok(Some(format!("{{{}}}", pairs.join(","))))
    }
}

/// Reads the fields of a struct.
pub(crate) struct Fields<'a>(BTreeMap<String, &'a str>);

impl<'a> Fields<'a> {
    fn of(json: &'a str) -> Fields<'a> {
        Fields(members(json))
    }

    fn get<T: Decode>(&self, name: &str) -> T {
        self.0
            .get(name)
            .map_or_else(T::default, |json| T::decode(json))
    }
}

macro_rules! scalars {
    ($($scalar:ty),*) => {$(
        impl Encode for $scalar {
            fn encode(&self) -> Result<Option<String>, Error> {
                Ok(Some(format!("{self:?}")))
            }
        }

        impl Decode for $scalar {
            fn decode(json: &str) -> $scalar {
                let tagged = || field(json, "$float")?.parse().ok();
                json.parse().ok().or_else(tagged).unwrap_or_default()
            }
        }
    )*};
}

scalars!(bool, i64, u64, f64);

impl Encode for () {
    fn encode(&self) -> Result<Option<String>, Error> {
        Ok(None)
    }
}

impl Decode for () {
    fn decode(_: &str) {}
}

impl Encode for String {
    fn encode(&self) -> Result<Option<String>, Error> {
        Ok(Some(quote(self)))
    }
}

impl Decode for String {
    fn decode(json: &str) -> String {
        text_of(json).unwrap_or_default()
    }
}

impl Encode for Json {
    fn encode(&self) -> Result<Option<String>, Error> {
        require_one("a Json", &self.0)?;
        Ok(Some(self.0.clone()))
    }
}

impl Decode for Json {
    fn decode(json: &str) -> Json {
        Json::from(json)
    }
}

impl Encode for Vec<u8> {
    fn encode(&self) -> Result<Option<String>, Error> {
        let text = BASE64_STANDARD.encode(self);
        Ok(Some(format!("{{\"$bytes\":\"{text}\"}}")))
    }
}

impl Decode for Vec<u8> {
    fn decode(json: &str) -> Vec<u8> {
        let text = field(json, "$bytes").unwrap_or_default();
        BASE64_STANDARD.decode(text).unwrap_or_default()
    }
}

impl<T: Encode> Encode for Option<T> {
    fn encode(&self) -> Result<Option<String>, Error> {
        self.as_ref().map_or(Ok(None), T::encode)
    }
}

impl<T: Decode> Decode for Option<T> {
    fn decode(json: &str) -> Option<T> {
        Some(T::decode(json))
    }
}

impl<T: Encode> Encode for Vec<T> {
    fn encode(&self) -> Result<Option<String>, Error> {
        let all = self.iter().filter_map(|one| one.encode().transpose());
        let all = all.collect::<Result<Vec<_>, _>>()?;
        Ok(Some(format!("[{}]", all.join(","))))
    }
}

impl<T: Decode> Decode for Vec<T> {
    fn decode(json: &str) -> Vec<T> {
        items(json).into_iter().map(T::decode).collect()
    }
}

impl<T: Decode> Decode for BTreeMap<String, T> {
    fn decode(json: &str) -> BTreeMap<String, T> {
        let pairs = Fields::of(json).0.into_iter();
        pairs.map(|(name, one)| (name, T::decode(one))).collect()
    }
}
