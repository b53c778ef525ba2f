// The control methods that belong to no feature. They run beside the agent: in the daemon behind its socket,
// or in a command that has opened the home itself for one call.

import {
  certifiedKeyFault,
  coreOf,
  forgetMailFor,
  knownAgents,
  runnerOf,
  topologyOf,
} from '@myelin/agent'
import { base64urlEncode, MyelinError, withDeadline } from '@myelin/base'
import type { ControlPeer } from '@myelin/door'
import type { PeerInfo } from '@myelin/fabric'
import {
  type MethodCalls,
  NodeError,
  notRunningFault,
  parameterFault,
  peerFault,
  quoted,
} from '@myelin/feature'
import { readFingerprint } from '@myelin/home'
import {
  type AgentId,
  capabilityNames,
  changedRoles,
  decodeJoinToken,
  hasFixedRoles,
  parseAgentId,
  peerRole,
  type TrustEntry,
} from '@myelin/identity'
import { capabilitiesOf, nameText } from '@myelin/identity/x509'
import { splitPeer } from '@myelin/transport'
import { commandMembers } from '../programs/command-programs.ts'
import { anycastCalls } from './control-anycast.ts'
import { queueProgress, within } from './control-deadline.ts'
import type { ControlListeners } from './control-listeners.ts'
import { mailCalls } from './control-mail.ts'
import type { CallParts } from './control-parts.ts'
import type { ControlMethods } from './control-protocol.ts'
import { request, requestStream } from './control-request.ts'
import type { ControlCertificate } from './control-results.ts'
import { payloadOf, publishAndFlush, send } from './control-send.ts'
import { statusOf } from './control-status.ts'
import {
  agentOfKeyName,
  anyAgent,
  areLocal,
  awaitTarget,
  parsePeer,
  requireAddress,
  requireName,
  requireRoles,
} from './control-targets.ts'
import { knownName } from './known-name.ts'
import type { OwnMethods } from './own-methods.ts'
import { programCalls } from './program-calls.ts'

export const ownCalls: MethodCalls<OwnMethods, CallParts> = {
  status: (_params, parts) => statusOf(parts),
  down: (_params, { agent, stop }) => {
    if (stop === undefined) {
      const message = `this agent belongs to a program (process ${process.pid}); end that program instead`
      throw new NodeError('NODE_DAEMON_RUNS', message, { kind: 'usage' })
    }
    stop()
    return { drainMs: agent.configuration.shutdown.drainMs }
  },
  nat: async (_params, { agent }) => {
    const nat = await agent.network.nat?.report()
    return nat === undefined ? {} : { nat }
  },
  peers: (_params, { agent }) => ({
    peers: agent.peers().map(describePeer),
    others: knownAgents(agent).filter((one) => !one.isConnected && one.state !== 'left'),
    pool: agent.stats().sessions,
  }),
  topology: (_params, { agent }) => topologyOf(agent),
  'feature-end': async ({ name }, { agent }) => {
    const feature = runnerOf(agent).features.find((one) => one.name === name)
    if (feature === undefined)
      throw parameterFault(`there is no feature ${quoted(name)}`, { reason: 'unknown_feature' })
    await agent.features.end(feature)
    return {}
  },
  evidence: (_params, { agent }) => agent.security.evidence(),
  metrics: async (_params, { agent }) => {
    await agent.health()
    return { families: agent.metrics.families(), text: agent.metrics.text() }
  },
  events: eventsAfter,
  reload: async (_params, { reload }) => (await reload?.()) ?? { changed: [], waiting: [] },
  invite,
  'invite-list': (_params, { agent }) => ({ invitations: agent.security.invitations() }),
  'invite-withdraw': async ({ invitation }, { agent }) => ({
    isWithdrawn: await agent.security.withdraw(invitation),
  }),
  join,
  enrol,
  delegate,
  'trust-list': (_params, { agent }) => ({
    entries: agent.trust.list().map((entry) => {
      const ownName = agent.sessions.known(entry.agent)?.name
      const source = entry.introducedBy === undefined ? entry.source : 'introduction'
      const roles = rolesOf(agent, entry)
      return { ...entry, roles, source, ...(ownName && { ownName }), ...pinOf(agent, entry.agent) }
    }),
    ...otherPins(agent),
    ...(agent.security.postQuantumKey && { ownPostQuantumKey: agent.security.postQuantumKey }),
  }),
  'trust-add': trustAdd,
  'trust-pin': trustPin,
  'trust-remove': trustRemove,
  restraints: (_params, { agent }) => ({
    restraints: agent.security.access.guard.restraints.list(),
  }),
  judge: ({ agent: written, type, from }, { agent }) => {
    const id = anyAgent(agent, written)
    if (id === undefined) throw peerFault(`no agent is called ${quoted(written)}; use its agent id`)
    return coreOf(agent).security.access.judge.explain(id, type, from)
  },
  lift: async ({ agent: written }, { agent }) => {
    const { restraints } = agent.security.access.guard
    const named = anyAgent(agent, written)
    const restraint = named && restraints.get(named)
    if (restraint === undefined) {
      const hint = 'list all restricted peers with: myelin policy restraints'
      throw peerFault(`${quoted(written)} is not limited, quarantined or blocked; ${hint}`)
    }
    restraints.lift(restraint.agent)
    await coreOf(agent).security.access.settled()
    return { restraint }
  },
  ...mailCalls,
  ...programCalls,
  ...anycastCalls,
  send,
  listen: (params, parts) => listenersOf(parts).next(params, parts),
  hear: (params, parts) => listenersOf(parts).hear(params, parts),
  publish,
  request,
  'request-stream': requestStream,
  ping: async ({ to, timeoutMs }, parts) => {
    const { agent } = parts
    const target = await awaitTarget(agent, to, { signal: parts.signal, timeoutMs })
    return await within(parts, { timeoutMs, what: `the ping to ${target}` }, async (signal) => {
      await agent.connect(target, { signal })
      return { agent: target, roundTripMs: await agent.sessions.ping(target) }
    })
  },
}

async function eventsAfter(
  { after = 0, waitMs = 0 }: ControlMethods['events']['params'],
  { events, clock, signal }: CallParts,
): Promise<ControlMethods['events']['result']> {
  if (events === undefined) return { events: [] }
  const { promise, resolve } = Promise.withResolvers<void>()
  using _watch = events.watch(resolve)
  if (waitMs > 0 && events.after(after).length === 0) {
    const waiting = withDeadline(promise, { clock, signal, timeoutMs: waitMs, what: 'an event' })
    await waiting.catch(() => signal.throwIfAborted())
  }
  return { events: events.after(after) }
}

async function invite(
  { roles = [peerRole], lifetimeMs, addresses: given, isSwarm }: ControlMethods['invite']['params'],
  { agent }: CallParts,
): Promise<ControlMethods['invite']['result']> {
  requireRoles(agent, roles)
  const addresses = given?.map(requireAddress)
  if ((addresses ?? agent.addresses).length === 0) {
    const hint = 'set listen, or give an address with --address'
    throw new NodeError('NODE_JOIN', `a join token needs an address of this agent; ${hint}`, {
      kind: 'usage',
    })
  }
  const token = await agent.invite({ roles, lifetimeMs, addresses, isSwarm })
  const decoded = decodeJoinToken(token)
  if (!decoded.ok)
    throw new NodeError('NODE_JOIN', `the token cannot be read (${decoded.fault}); copy all of it`)
  const { expiresMs, addresses: contained } = decoded.value
  return { token, roles, addresses: contained, isLocal: areLocal(contained), expiresMs }
}

async function delegate(
  params: ControlMethods['delegate']['params'],
  { agent }: CallParts,
): Promise<ControlMethods['delegate']['result']> {
  const id = parseAgentId(params.agent)
  if (!id.ok) throw parameterFault('agent must be an agent id')
  const grant = await coreOf(agent).security.certificates.delegate(id.value)
  const delegation = base64urlEncode(grant.delegation)
  return { ...grant, delegation, anchors: grant.anchors.map((one) => base64urlEncode(one)) }
}

async function enrol(
  { token, timeoutMs }: ControlMethods['enrol']['params'],
  parts: CallParts,
): Promise<ControlCertificate> {
  const { decodeEnrolmentToken } = await import('@myelin/authority')
  const decoded = decodeEnrolmentToken(token)
  if (!decoded.ok)
    throw parameterFault(`the token cannot be read (${decoded.fault}); copy all of it`)
  const { certificates } = coreOf(parts.agent).security
  const { certificate } = await within(parts, { timeoutMs, what: 'enrolling' }, () =>
    certificates.enrol(token),
  )
  const unfit = certifiedKeyFault(certificate, parts.agent.security.postQuantumKey)
  if (unfit !== undefined)
    throw new NodeError('NODE_CERTIFICATE', `${unfit.says}; ${unfit.mend}`, { kind: 'usage' })
  const mask = capabilitiesOf(certificate)
  return {
    subject: nameText(certificate.subject),
    issuer: nameText(certificate.issuer),
    capabilities: mask.ok ? capabilityNames(mask.value) : [],
    expiresMs: certificate.notAfterMs,
  }
}

async function join(
  { token, roles, timeoutMs, isTemporary }: ControlMethods['join']['params'],
  parts: CallParts,
): Promise<ControlPeer> {
  const { agent, keeper } = parts
  requireRoles(agent, roles ?? [])
  const decoded = decodeJoinToken(token)
  if (!decoded.ok)
    throw parameterFault(`the join token cannot be read (${decoded.fault}); copy all of it`)
  return await within(parts, { timeoutMs, what: 'joining' }, async (signal) => {
    const issuer = await agent
      .join(token, { roles, signal, isTemporary })
      .catch((error: unknown) => {
        throw areLocal(decoded.value.addresses) ? explainLocal(error) : error
      })
    if (isTemporary !== true) keeper?.keep(issuer)
    return describePeer(await agent.connect(issuer, { signal }))
  })
}

/** If an address on this machine does not answer, the token probably comes from another machine. */
function explainLocal(error: unknown): unknown {
  if (!(error instanceof MyelinError) || !/^(?:FABRIC_UNREACHABLE|TRANSPORT_)/.test(error.code))
    return error
  const { code, message, kind } = error
  const fact = 'the addresses in the token only work on the machine that created it'
  const hint = 'there, create another with: myelin invite --address ADDR'
  return new MyelinError(code, `${message}; ${fact}; ${hint}`, { kind, cause: error })
}

async function trustAdd(
  {
    agent: written,
    name,
    roles,
    addedRoles,
    postQuantumKey,
  }: ControlMethods['trust-add']['params'],
  { agent, clock }: CallParts,
): Promise<ControlMethods['trust-add']['result']> {
  const keyed = agentOfKeyName(agent, written)
  const { id, address } = keyed === undefined ? parsePeer(written) : { id: keyed }
  if (id === agent.id) throw peerFault(`${id} is this agent itself; name another agent`)
  const old = agent.trust.get(id)
  requireRoles(agent, [...(roles ?? []), ...(addedRoles ?? [])])
  // An onion service keeps the roles that its name gives it.
  const named = roles ?? (keyed && !old ? [] : undefined)
  const kept = name === undefined ? old?.name : requireName(agent, name, id)
  const entry: TrustEntry = {
    agent: id,
    ...(kept === undefined ? {} : { name: kept }),
    ...changedRoles(old, { named, added: addedRoles }),
    source: 'manual',
    addedMs: clock.wallMs(),
  }
  // The pin comes first, so that the agent is never trusted without it.
  if (postQuantumKey !== undefined) await setPin(agent, id, postQuantumKey)
  await agent.trust.add(entry)
  // The name of an agent that was removed is stored only now.
  agentOfKeyName(agent, written)
  if (address !== undefined) {
    agent.sessions.learn({ agent: id, addresses: [address] })
    const known = agent.sessions.known(id)
    if (known !== undefined) await coreOf(agent).peerMemory.remember(known)
  }
  return { ...entry, roles: rolesOf(agent, entry), ...pinOf(agent, id) }
}

/** A pass, a certificate or the name of an onion service may give more than the entry has. */
function rolesOf(agent: CallParts['agent'], entry: TrustEntry): readonly string[] {
  const isOpen = entry.roles.length === 0 || (entry.source !== 'mesh' && !hasFixedRoles(entry))
  const verdict = isOpen ? coreOf(agent).security.access.judge.preview(entry.agent) : undefined
  return verdict?.isAdmitted ? verdict.roles : entry.roles
}

async function trustPin(
  { agent: written, key }: ControlMethods['trust-pin']['params'],
  { agent }: CallParts,
): Promise<ControlMethods['trust-pin']['result']> {
  const id = otherAgent(agent, written)
  await setPin(agent, id, key)
  return { agent: id, ...pinOf(agent, id) }
}

function setPin(own: CallParts['agent'], agent: AgentId, key: string): Promise<void> {
  const { pins } = coreOf(own).security.access.postQuantum
  return key === 'none'
    ? pins.remove(agent)
    : pins.put({ agent, key: readFingerprint(key), source: 'manual' })
}

function otherPins(own: CallParts['agent']) {
  const { security, trust } = coreOf(own)
  const others = security.access.postQuantum.pins
    .list()
    .filter(({ agent }) => trust.get(agent) === undefined)
  return others.length > 0 && { otherPins: others }
}

function otherAgent(agent: CallParts['agent'], written: string): AgentId {
  const target = agentOfKeyName(agent, written) ?? anyAgent(agent, written)
  if (target === undefined) {
    const hint = 'see "myelin trust list" for names, or use the agent id'
    throw peerFault(`no trusted agent is called ${quoted(written)}; ${hint}`)
  }
  if (target === agent.id) throw peerFault(`${target} is this agent itself; name another agent`)
  return target
}

function pinOf(own: CallParts['agent'], id: AgentId) {
  const pin = coreOf(own).security.access.postQuantum.pins.get(id)
  return pin && { postQuantum: { key: pin.key, source: pin.source } }
}

async function trustRemove(
  { agent: written, keepMemberships }: ControlMethods['trust-remove']['params'],
  parts: CallParts,
): Promise<ControlMethods['trust-remove']['result']> {
  const { agent, keeper, clock } = parts
  const target = otherAgent(agent, written)
  // An agent that is not trusted yet may have a pass or a certificate, so it is shut out as well.
  const entry: TrustEntry = agent.trust.get(target) ?? {
    agent: target,
    roles: [],
    source: 'manual',
    addedMs: clock.wallMs(),
  }
  const name = knownName(agent, target)
  const others = agent.trust.list().filter((one) => one.agent !== target)
  const isOwnName = name !== '' && others.every((one) => knownName(agent, one.agent) !== name)
  keeper?.drop(target)
  // The removal is on disk first, so that a crash in between cannot leave the agent admitted.
  await coreOf(agent).security.access.shutOut(target)
  const mail = await forgetMailFor(agent.mail.box, target)
  await agent.trust.remove(target)
  await coreOf(agent).security.access.postQuantum.pins.remove(target)
  await coreOf(agent).peerMemory.forget(target)
  await agent.disconnect(target)
  const { peers } = agent.configuration
  const isConfigured = peers.some((address) => splitPeer(address).peer === target)
  const left = await runnerOf(agent).forgetPeer(
    target,
    (what, work) => within(parts, { timeoutMs: undefined, what }, work),
    { mayEnd: keepMemberships !== true, name: isOwnName ? name : undefined },
  )
  const [ended, unchecked] = [
    [...left.ended, ...(mail.ended ?? [])],
    [...mail.unchecked, ...left.unchecked],
  ]
  return { entry, isConfigured, remaining: left.remaining, ended, unchecked }
}

/** How long a possible subscriber has to open a session and name its topics. */
const subscriberWaitMs = 3000

function listenersOf({ listeners }: CallParts): ControlListeners {
  if (listeners !== undefined) return listeners
  throw notRunningFault()
}

async function publish(
  { topic, ...message }: ControlMethods['publish']['params'],
  parts: CallParts,
): Promise<ControlMethods['publish']['result']> {
  const { agent } = parts
  const { type, timeoutMs } = message
  const { value } = payloadOf(agent, message)
  return await within(
    parts,
    { timeoutMs, progress: queueProgress(agent), what: 'the publication' },
    async (signal) => {
      const reach = async (peer: AgentId) => {
        await agent.connect(peer, { signal })
        // A new session begins with the topics of its peer, which have arrived when the pong comes.
        await agent.sessions.ping(peer)
      }
      const { clock } = parts
      const bounds = { clock, signal, timeoutMs: subscriberWaitMs, what: 'the peer' }
      // A peer that does not answer delays no other.
      const trusted = agent.trust.list().filter(({ roles }) => roles.length > 0)
      const reached = trusted.map((entry) => withDeadline(reach(entry.agent), bounds))
      await Promise.allSettled(reached)
      return await publishAndFlush(parts, () =>
        commandMembers(agent).topics.publish(topic, value, { type, signal }),
      )
    },
  )
}

function describePeer(info: PeerInfo): ControlPeer {
  const { agent, name, roles, direction, transport, remoteAddress, security, stats } = info
  const { messagesSent, messagesReceived, bytesSent, bytesReceived } = stats
  const counters = { messagesSent, messagesReceived, bytesSent, bytesReceived }
  return { agent, name, roles, direction, transport, remoteAddress, security, ...counters }
}
