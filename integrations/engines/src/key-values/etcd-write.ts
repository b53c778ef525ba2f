// Writes to etcd at most once, also when its server falls silent.
//
// etcd has no ids for requests, and a frozen server may apply a write long after it was given up.
// So each write depends on a barrier: a key that must not have changed since the write was sent.
// If no answer comes, the barrier is written at another server, after which the write can never
// take effect. The changes up to the barrier show whether it already has. If not, it is sent again.

import { randomInt } from 'node:crypto'
import { sleep } from '@myelin/base'
import type { GuardedWrite } from '@myelin/consensus'
import { barriers, type EtcdCluster } from './etcd-cluster.ts'
import type { EtcdAnswer, EtcdServer } from './etcd-server.ts'
import { watchEtcd } from './etcd-watch.ts'
import { within } from './failover.ts'
import { answerMs, barriersMax, patienceMs, pauseMs, uploadMsOf } from './limits.ts'
import { inDoubt, refused, Trouble, unanswered } from './trouble.ts'

export interface EtcdWrite {
  readonly key: string
  /** Without one, the key is deleted. */
  readonly value: Buffer | undefined
  readonly expected: number | undefined
  readonly guard?: GuardedWrite['guard'] | undefined
}

/** One sending of a write. */
interface Sending {
  readonly write: EtcdWrite
  readonly server: EtcdServer
  readonly barrier: string
  /** It takes effect after this revision, if at all. */
  readonly since: number
  readonly endMs: number
  readonly signal: AbortSignal
}

/** The revision, or undefined if the condition failed; a trouble if it has certainly not happened. */
type Outcome = number | undefined | Trouble
type Sent = { readonly outcome: Outcome } | { readonly doubt: Trouble }

/** Returns the revision, or undefined if the key has another one than `expected`. */
export async function writeEtcd(etcd: EtcdCluster, write: EtcdWrite): Promise<number | undefined> {
  const { failover } = etcd
  const { endMs, clock } = failover
  // A server that was not heard lately is asked first, so that no write is in doubt needlessly.
  let isDoubted = etcd.revision === 0 || failover.silentMs(failover.current) > answerMs
  for (let count = 0; ; count += 1) {
    if (isDoubted) await etcd.ask('range', etcd.probe, { endMs })
    failover.closed.throwIfAborted()
    const over = new AbortController()
    const sending = {
      write,
      endMs,
      server: failover.current,
      since: etcd.revision,
      signal: over.signal,
      barrier: `${barriers}${randomInt(barriersMax)}`,
    }
    const outcome = await settle(etcd, sending).finally(() => over.abort())
    if (!(outcome instanceof Trouble)) return outcome
    if (clock.monotonicMs() >= endMs) throw unanswered(failover.place, outcome.message)
    isDoubted = outcome.kind !== 'unsure'
    if (count > 0) await sleep(clock, pauseMs, failover.closed)
  }
}

async function settle(etcd: EtcdCluster, sending: Sending): Promise<Outcome> {
  const { failover } = etcd
  const { server, endMs } = sending
  const { clock, place } = failover
  const sent = send(etcd, sending)
  let first = await unlessLost(etcd, sending, sent)
  if (first !== undefined && 'outcome' in first) return first.outcome
  if (first !== undefined) failover.leave(server)
  const answered = sent.then((late) => ('outcome' in late ? late : new Promise<never>(() => {})))
  const calledOff = callOff(etcd, sending).catch((error) => {
    throw inDoubt(place, error)
  })
  const found = await Promise.race([answered, calledOff])
  if (typeof found === 'object') return found.outcome
  if (!found) return first?.doubt ?? new Trouble('unsure', 'a write got no answer')
  // The change may be the same one by another agent. Only the server can tell.
  do first = await within(clock, pauseMs, sent)
  while (!first && failover.silentMs(server) < 2 * patienceMs && clock.monotonicMs() < endMs)
  if (first !== undefined && 'outcome' in first) return first.outcome
  throw inDoubt(place, first?.doubt)
}

/** Calling off costs more than the write, so a server that is only busy gets its time. */
async function unlessLost(
  etcd: EtcdCluster,
  { server, write }: Sending,
  sent: Promise<Sent>,
): Promise<Sent | undefined> {
  const { failover, term } = etcd
  const { clock } = failover
  const uploadMs = uploadMsOf(write.value)
  const endMs = clock.monotonicMs() + uploadMs + answerMs / 2
  const isSilent = () => failover.silentMs(server) >= patienceMs / 2
  let answer = await within(clock, uploadMs + patienceMs / 2, sent)
  while (answer === undefined && clock.monotonicMs() < endMs) {
    if (isSilent()) answer = await Promise.race([sent, etcd.check().then(() => undefined)])
    // What was on its way to an earlier leader is lost.
    if (answer !== undefined || isSilent() || etcd.term !== term) break
    answer = await within(clock, pauseMs, sent)
  }
  return answer
}

async function send(
  etcd: EtcdCluster,
  { write, server, barrier, since, signal }: Sending,
): Promise<Sent> {
  const key = etcd.encode(write.key)
  const has = (encoded: string, result: string, revision: number) => ({
    key: encoded,
    target: 'MOD',
    result,
    mod_revision: String(revision),
  })
  const question = {
    compare: [
      has(etcd.encode(barrier), 'LESS', since + 1),
      ...(write.expected === undefined ? [] : [has(key, 'EQUAL', write.expected)]),
      ...(write.guard ? [has(etcd.encode(write.guard.key), 'EQUAL', write.guard.revision)] : []),
    ],
    success: [
      write.value === undefined
        ? { request_delete_range: { key } }
        : { request_put: { key, value: write.value.toString('base64') } },
    ],
    failure: [{ request_range: { key: etcd.encode(barrier) } }],
  }
  try {
    return {
      outcome: outcomeOf(await etcd.askAt(server, { what: 'txn', question, signal }), since),
    }
  } catch (error) {
    if (!(error instanceof Trouble)) throw error
    if (error.kind === 'unsure') return { doubt: error }
    // If the server lets the agent read but not write, no other one will do better.
    // biome-ignore lint/plugin: the text is that of etcd
    if (error.kind === 'refused' && /permission denied/.test(error.message))
      throw refused(etcd.failover.place, error.message)
    etcd.failover.leave(server)
    return { outcome: error }
  }
}

function outcomeOf({ header, succeeded, responses }: EtcdAnswer, since: number): Outcome {
  if (succeeded) return Number(header.revision)
  const barrier = Number(responses?.[0]?.response_range?.kvs?.[0]?.mod_revision ?? 0)
  return barrier > since ? new Trouble('unsure', 'a write was called off') : undefined
}

/** Makes sure that the write takes no effect from now on. Returns whether it may have. */
async function callOff(etcd: EtcdCluster, sending: Sending): Promise<boolean> {
  const { write, barrier, since, endMs, signal } = sending
  await etcd.ask('put', { key: etcd.encode(barrier) }, { endMs, signal, isUrgent: true })
  for await (const { key, value } of watchEtcd(etcd, since, signal)) {
    if (key === barrier) return false
    const isSame = value && write.value ? write.value.equals(value) : value === write.value
    if (key === write.key && isSame) return true
  }
  return true
}
