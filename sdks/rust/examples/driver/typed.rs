//! The commands that use the typed methods.

use myelin::methods::{claims::*, cluster::*, jobs::*, vaults::*};
use myelin::{Agent, Error, Items};

#[derive(Default)]
pub struct Typed {
    changes: Option<Items<VaultChange>>,
    lock: Option<(u64, Items<ClusterLock>)>,
}

/// Parameters with these fields, and the defaults of all others.
macro_rules! with {
    ($params:ident { $($field:ident: $value:expr),* }) => {
        &{
            #[allow(clippy::needless_update)]
            $params { $($field: $value.into(),)* ..Default::default() }
        }
    };
}

impl Typed {
    pub fn run(&mut self, agent: &Agent, w: &[&str]) -> Result<String, Error> {
        let (vaults, cluster) = (agent.vaults(), agent.cluster());
        let number = |at: usize| w[at].parse::<u64>().expect("a number");
        match w[0] {
            "vault-open" => return Ok(vaults.open(with!(VaultOpenParams { vault: w[1] }))?.name),
            "vault-set" => vaults.set(with!(VaultSetParams {
                vault: w[1],
                key: w[2],
                value: w[3]
            }))?,
            "vault-get" => {
                let entry = vaults.get(with!(VaultGetParams {
                    vault: w[1],
                    key: w[2]
                }))?;
                return Ok(entry.value.map(|json| json.0).unwrap_or_default());
            }
            "vault-watch" => {
                self.changes = Some(vaults.changes(with!(VaultChangesParams { vault: w[1] }))?)
            }
            "vault-next" => {
                let change = self
                    .changes
                    .as_mut()
                    .and_then(Iterator::next)
                    .expect("a change")?;
                return Ok(format!("{} {}", change.kind, change.key));
            }
            "vault-move" => move_entry(vaults, w[1], w[2], w[3])?,
            "cluster-put" => {
                let written = cluster.put(with!(ClusterPutParams {
                    key: w[1],
                    r#if: number(2),
                    value: w[3]
                }))?;
                return Ok(written.is_done.to_string());
            }
            "cluster-get" => {
                let entry = cluster.get(with!(ClusterGetParams { key: w[1] }))?;
                return Ok(String::from_utf8(entry.value.unwrap_or_default()).expect("text"));
            }
            "lock" => {
                let mut held = cluster.lock(with!(ClusterLockParams {
                    key: w[1],
                    timeout_ms: number(2)
                }))?;
                let lock = held.next().expect("the lock")?;
                self.lock = Some((lock.lock, held));
                return Ok((lock.fence > 0).to_string());
            }
            "unlock" => {
                let (lock, _held) = self.lock.take().expect("a lock");
                return Ok(cluster
                    .unlock(&ClusterUnlockParams { lock })?
                    .was_held
                    .to_string());
            }
            "claim" => {
                return Ok(agent
                    .claims()
                    .take(with!(ClaimTakeParams { name: w[1] }))?
                    .is_own
                    .to_string())
            }
            "limit" => {
                let limit = JobRateLimit {
                    starts: number(2),
                    period_ms: 1000,
                };
                agent.jobs().limit(with!(JobLimitParams {
                    queue: w[1],
                    limit: limit
                }))?;
                let queues = agent.jobs().queues(&Default::default())?.queues;
                let found = queues.into_iter().find(|one| one.queue == w[1]);
                return Ok(found
                    .and_then(|one| one.rate_limit)
                    .expect("a limit")
                    .starts
                    .to_string());
            }
            other => panic!("unknown command {other}"),
        }
        Ok(String::new())
    }
}

fn move_entry(vaults: Vaults, vault: &str, from: &str, to: &str) -> Result<(), Error> {
    let mut turn = vaults.transaction(with!(VaultTransactionParams { vault: vault }))?;
    let number = turn.next().expect("the turn")?.transaction;
    let entry = vaults.get(with!(VaultGetParams {
        vault: vault,
        key: from,
        transaction: number
    }))?;
    let write = |kind: &str, key: &str, value| VaultWrite {
        kind: kind.into(),
        key: key.into(),
        value,
    };
    let changes = vec![write("delete", from, None), write("set", to, entry.value)];
    vaults.commit(with!(VaultCommitParams {
        vault: vault,
        transaction: number,
        changes: changes
    }))
}
