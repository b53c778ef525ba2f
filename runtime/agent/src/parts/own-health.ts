// What a running agent says of the parts that belong to no feature.

import { dirname } from 'node:path'
import { ownCertificates } from '@myelin/admission'
import type { FeatureHealth } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { adviceOn } from '@myelin/storage'
import type { AgentCore } from '../core.ts'
import { anchorLines } from '../health/anchor-lines.ts'
import { runningCertificate } from '../health/certificate-health.ts'
import { defaultMemberLines } from '../health/default-members.ts'
import { counted, deadLetterLine, diskLine, reachHint, spanText } from '../health/health-lines.ts'
import { certifiedKeyFault, postQuantumLines } from '../health/post-quantum-lines.ts'
import { storeLines } from '../health/store-lines.ts'
import { mailFileOf } from '../mailbox/agent-mail-store.ts'
import { peersOf } from './agent-peers.ts'
import type { AgentState } from './feature-host.ts'

/** A peer that restarts, or that starts together with this agent, is back within this time. */
const awayMsMax = 5000
/** On an open path, mail may be delayed on purpose, as mixes do. */
const unconfirmedMsMax = 5 * 60_000
/** Further peers with the same trouble are only counted. */
const linesMax = 5

export async function ownHealth(core: AgentCore, state: AgentState): Promise<FeatureHealth[]> {
  const { configuration, certificates, clock } = state
  const home = state.hasOwnStore ? undefined : configuration.home
  const chain = ownCertificates(certificates)
  const postQuantumKey = state.binding?.current().fingerprint
  const unfit = certifiedKeyFault(chain[0], postQuantumKey)
  const anchors = state.audit?.anchors?.status
  return [
    ...(home === undefined ? [] : [await diskLine(home), ...storeLines(home)]),
    ...((await state.settingEffects?.lines()) ?? []),
    ...(await runningCertificate(certificates, state.home.store)),
    ...auditLines(state),
    ...(anchors ? anchorLines(anchors, { nowMs: clock.wallMs(), audit: configuration.audit }) : []),
    ...(unfit ? [unfit] : []),
    ...postQuantumLines(
      state.access.postQuantum,
      postQuantumKey,
      state.log.counts['post-quantum-refused'] ?? 0,
    ),
    ...defaultMemberLines(state.home.trust.list()),
    ...peerLines(core, state),
    ...mailLines(core, state),
  ]
}

function auditLines({ audit, configuration }: AgentState): FeatureHealth[] {
  if (audit === undefined) return []
  const line = { about: 'audit', check: 'writing' }
  const why =
    audit.log === undefined ? 'the audit log cannot be opened' : audit.log.stoppedBecause?.message
  if (why === undefined) return [{ ...line, state: 'ok', says: 'the audit log is being written' }]
  const isRequired = configuration.audit.mode === 'required'
  const says = `${isRequired ? 'no peer is admitted' : 'events are not recorded'}, because ${why}`
  const mend = 'check the disk and the permissions of its file, then run: myelin audit verify'
  return [{ ...line, state: 'fault', says, mend }]
}

/** Only about the configured and joined peers that the agent tries to stay connected to. */
function peerLines(core: AgentCore, { clock }: AgentState): FeatureHealth[] {
  const { fabric, configuration, peerMemory: memory, trust, contacts } = core
  const wanted = new Set([
    ...peersOf(configuration.peers),
    // A reload adds peers here.
    ...trust.list().flatMap(({ agent, source }) => (source === 'configuration' ? [agent] : [])),
    ...memory.list().flatMap(({ agent, isJoined }) => (isJoined ? [agent] : [])),
  ])
  const kept = [...wanted].filter((agent) => fabric.isKept(agent))
  if (kept.length === 0) return []
  const absent = kept.filter((agent) => !fabric.isConnected(agent))
  const away = absent.flatMap((agent) => {
    const { sinceMs = Number.POSITIVE_INFINITY, code, reason } = contacts.of(agent).failing ?? {}
    const forMs = clock.monotonicMs() - sinceMs
    return forMs >= awayMsMax ? [{ agent, forMs, code, reason }] : []
  })
  const line = { about: 'peers', check: 'reach', figures: { unreachable_peers: away.length } }
  const says = `${kept.length - absent.length} of ${kept.length} configured or joined peers connected`
  if (away.length === 0) return [{ ...line, state: 'ok', says }]
  return away.slice(0, linesMax).map(({ agent, forMs, code, reason }, at) => ({
    ...line,
    state: 'warning',
    says: `${nameOf(core, agent)} has not been reached for ${spanText(forMs)}: ${reason}${others(at, away.length)}`,
    mend: reachHint(agent, code),
  }))
}

function mailLines(core: AgentCore, state: AgentState): FeatureHealth[] {
  const { failure } = state.mailStore
  if (failure === undefined)
    return [
      deadLetterLine(core.fabric.mailbox.stats.deadLetters),
      ...outboxLines(core, state),
      ...asideLines(state),
    ]
  const folder = dirname(mailFileOf(state.configuration) ?? '.')
  const says = `no mail is sent or accepted: ${failure.message}`
  const mend =
    adviceOn(failure) ??
    `check the space and the permissions of ${folder}, and that no other process has it open`
  return [{ about: 'disk', check: 'mail-store', state: 'fault', says, mend }]
}

function asideLines({ mailStore }: AgentState): FeatureHealth[] {
  const count = mailStore.setAside ?? 0
  const says = `${counted(count, 'row')} of mail could not be read, and went to the table "aside" of the mailbox`
  const mend = 'check the disk, and ask the senders to repeat what is missing'
  return count === 0 ? [] : [{ about: 'mail', check: 'set-aside', state: 'warning', says, mend }]
}

function outboxLines(core: AgentCore, { clock }: AgentState): FeatureHealth[] {
  const { mailbox } = core.fabric
  const nowMs = clock.wallMs()
  const { outbox } = mailbox.stats
  const waiting = outbox.flatMap(({ to, messages }) => {
    const oldest = mailbox.oldestFor(to)
    if (oldest === undefined) return []
    return [
      { to, messages, obstacle: oldest.obstacle, forMs: Math.max(0, nowMs - oldest.createdMs) },
    ]
  })
  const isStarting = nowMs - core.contacts.startedMs < awayMsMax
  const stuck = waiting.filter(
    ({ obstacle, forMs }) =>
      !isStarting && forMs >= (obstacle === undefined ? unconfirmedMsMax : awayMsMax),
  )
  const total = outbox.reduce((sum, { messages }) => sum + messages, 0)
  const oldestMs = waiting.reduce((most, { forMs }) => Math.max(most, forMs), 0)
  const figures = { outbox_messages: total, outbox_oldest_seconds: Math.floor(oldestMs / 1000) }
  const line = { about: 'mail', check: 'outbox', figures }
  const says = total === 0 ? 'the outbox is empty' : `${counted(total, 'mail')} on the way`
  if (stuck.length === 0) return [{ ...line, state: 'ok', says }]
  return stuck.slice(0, linesMax).map(({ to, messages, forMs, obstacle }, at) => ({
    ...line,
    state: 'warning',
    says: `the outbox has held ${counted(messages, 'mail')} for ${nameOf(core, to)} for up to ${spanText(forMs)}: ${obstacle ?? 'a path is open, but the recipient has not confirmed'}${others(at, stuck.length)}`,
    mend: `start that agent, or see each path to it: myelin explain ${to}`,
  }))
}

function others(at: number, count: number): string {
  return at === linesMax - 1 && count > linesMax ? ` (and ${count - linesMax} more peers)` : ''
}

function nameOf({ trust, fabric }: AgentCore, agent: AgentId): string {
  return trust.get(agent)?.name || fabric.known(agent)?.name || agent
}
