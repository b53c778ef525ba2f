//! The client of the table in Rust. README.md has the commands.

use myelin::methods::{cluster::*, vaults::*};
use myelin::{Agent, Error, Limits, Message, Operation};
use serde_json::Value;
use std::collections::HashMap;
use std::sync::{LazyLock, mpsc};

const NAME: &str = "rust";
const BYTES: [u8; 3] = [0, 255, 1];

static ROWS: LazyLock<HashMap<String, String>> = LazyLock::new(|| {
    let file = std::env::args().nth(1).unwrap();
    serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap()
});

fn wrapped(row: &str, label: &str) -> String {
    let value = ROWS.get(row).map_or("null", String::as_str);
    format!(r#"{{"row":"{label}","field":[{value}]}}"#)
}

/// The texts that serde_json writes tell -0 and whole floats apart.
fn verdict(json: &[u8]) -> String {
    let value: Value = serde_json::from_slice(json).unwrap();
    let row = value["row"].as_str().unwrap();
    let expected: Value = serde_json::from_str(&wrapped(row, row)).unwrap();
    match value.to_string() == expected.to_string() {
        true => format!("equal {row}"),
        false => format!("different {value}"),
    }
}

fn call(near: &Agent, far: &str, kind: &str, to: &str, value: &str) -> Result<String, Error> {
    let (vault, key, payload) = ("table".into(), to.into(), value.as_bytes());
    match kind {
        "send" => near.send(far, to, payload)?,
        "mail" => drop(near.mail(far, to, payload, "stored")?),
        "publish" => near.publish(to, payload)?,
        "request" => return Ok(verdict(&near.request(far, to, payload, None)?.payload)),
        "job" => {
            return Ok(verdict(
                near.submit(to, value, "")?.result(None)?.as_bytes(),
            ));
        }
        "vault-set" => {
            let value = value.into();
            near.vaults().set(&VaultSetParams {
                vault,
                key,
                value,
                ..Default::default()
            })?
        }
        "vault-get" => {
            let entry = near.vaults().get(&VaultGetParams {
                vault,
                key,
                ..Default::default()
            })?;
            return Ok(verdict(entry.value.unwrap().0.as_bytes()));
        }
        "cluster-set" => {
            let value = BYTES.into();
            near.cluster().put(&ClusterPutParams {
                key,
                value,
                ..Default::default()
            })?;
        }
        _ => {
            let entry = near.cluster().get(&ClusterGetParams {
                key,
                ..Default::default()
            })?;
            let is_equal = entry.value == Some(BYTES.into());
            return Ok(if is_equal { "equal bytes" } else { "different" }.into());
        }
    }
    Ok("ok".into())
}

fn main() -> Result<(), Error> {
    let connect = |at| Agent::connect(std::env::args().nth(at).unwrap(), &Limits::default());
    let (near, far) = (connect(2)?, connect(3)?);
    let (notes, seen) = mpsc::channel();
    let of_messages = notes.clone();
    let echo = move |message: &Message| {
        of_messages.send(verdict(&message.payload)).unwrap();
        Ok(message.payload.clone())
    };
    let _messages = far.handle(NAME, echo.clone())?;
    let _topic = far.listen(Operation::Subscribe, NAME, "", echo)?;
    let _worker = near.work(NAME, "", move |job| {
        notes.send(verdict(job.input.as_bytes())).unwrap();
        Ok(job.input.clone())
    })?;
    for line in std::io::stdin().lines().map(Result::unwrap) {
        let words: Vec<&str> = line.split(' ').chain([""; 3]).collect();
        let said = match words[0] {
            "next" => Ok(seen.recv().unwrap()),
            kind => call(&near, &far.id, kind, words[1], &wrapped(words[2], words[3])),
        };
        println!(
            "{}",
            said.unwrap_or_else(|error| format!("refused {}", error.message))
        );
    }
    Ok(())
}
