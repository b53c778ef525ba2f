// The composition root of an agent in a page: wires home, session, guard, transport and fabric.

import type { Clock, Logger } from '@myelin/base'
import { exceptionPrinter } from '@myelin/base/exceptions'
import { systemRandom as random } from '@myelin/base/system'
import { type CloseOptions, Fabric } from '@myelin/fabric'
import { Guard, type Policy, SecurityLog } from '@myelin/guard'
import { type AgentId, rolesOr } from '@myelin/identity'
import {
  protocolVersions,
  Resumptions,
  type SessionEnvironment,
  sessionEnvironment,
} from '@myelin/session'
import type { StreamTransport } from '@myelin/transport'
import { builtInMessageTypes, type MessageTypes } from '@myelin/wire'
import { PeerAuthorizer } from './admission.ts'
import { BrowserAgent } from './browser-agent.ts'
import type { openHome } from './home/home.ts'
import { KeptPeers } from './kept-peers.ts'
import { ownMembers, ownServices, type PageTrust } from './own-members.ts'
import { OwnRecord } from './own-record.ts'
import { pageClock } from './page-clock.ts'
import type { AnyFeature, End, MembersOf, PageParts } from './page-feature.ts'
import type { watchWakes } from './wake-watch.ts'

/** An agent to trust from the start. */
export interface TrustedPeer {
  readonly agent: AgentId
  /** `peer` by default: messages, streams and mail. */
  readonly roles?: readonly string[]
}

/** The options of `createAgent` beside its features. */
export interface AgentOptions {
  /** The name that peers see; `page` by default. */
  readonly name?: string
  /**
   * The name under which the browser keeps the agent's keys, trust and mail for this site. All tabs with one
   * home share one agent. Without it, the agent ends with its page.
   */
  readonly home?: string
  /** Written to the trust store, beside what it holds. */
  readonly trust?: readonly TrustedPeer[] | undefined
  /** Roles and what they allow, instead of the default ones. */
  readonly policy?: Policy
  readonly logger?: Logger
}

/** What differs between a page and an app. */
export interface Platform {
  readonly openHome: typeof openHome
  readonly transport: StreamTransport
  readonly watchWakes?: typeof watchWakes
  /** Ends the refusal "its agent has no address for …". */
  readonly listenAdvice: string
}

/** Creates an agent that has its home to itself. */
export async function assembleAgent<Features extends readonly AnyFeature[]>(
  options: AgentOptions & { readonly features?: Features },
  platform: Platform,
): Promise<BrowserAgent & MembersOf<Features>> {
  const ends: End[] = []
  const close = (closing?: CloseOptions): Promise<void> => closeAll(ends, closing)
  try {
    const given = { ends, clock: pageClock(), types: builtInMessageTypes() }
    const parts = await openParts(options, platform, given)
    const members = ownMembers({ ...platform, ...parts, ...parts.home, close })
    const agent = new BrowserAgent(members)
    const tab = { ...parts, members, services: ownServices(parts), ownFabric: () => parts.fabric }
    for (const feature of options.features ?? [])
      Object.assign(agent, 'inEachTab' in feature ? feature.inEachTab(tab) : await feature(parts))
    await parts.kept.rejoin()
    return agent as BrowserAgent & MembersOf<Features>
  } catch (error) {
    await close()
    throw error
  }
}

/** Calls the last end first. Not every browser has `AsyncDisposableStack`. */
export async function closeAll(ends: End[], closing: CloseOptions = {}): Promise<void> {
  const end = ends.pop()
  if (end === undefined) return
  try {
    await end(closing)
  } finally {
    // The home is given back even if its mail could not be stored.
    await closeAll(ends, closing)
  }
}

/** Writes only what the store lacks, so that the agent also starts on a full disk, and no session ends. */
export async function addTrust(
  trust: PageTrust,
  trusted: readonly TrustedPeer[] | undefined,
  clock: Clock,
): Promise<void> {
  for (const { agent, roles } of trusted ?? []) {
    const known = trust.get(agent)
    const wanted = rolesOr(roles, known)
    if (JSON.stringify(known?.roles) !== JSON.stringify(wanted.roles))
      await trust.add({ agent, ...wanted, addedMs: clock.wallMs() })
  }
}

/** Adds to `ends` what closes the parts, in the order of opening. */
export async function openParts(
  options: AgentOptions,
  { openHome, transport, watchWakes }: Platform,
  { ends, clock, types }: Pick<PageParts, 'ends' | 'clock'> & { readonly types: MessageTypes },
): Promise<PageParts> {
  const { name = 'page', logger = exceptionPrinter(clock), policy } = options
  const home = await openHome(options.home, { random, logger })
  ends.push(() => home.close())
  const { keys, trust } = home
  await addTrust(trust, options.trust, clock)
  const record = await OwnRecord.open({ keys, name, clock })
  ends.push(() => record[Symbol.dispose]())
  const log = new SecurityLog(clock, logger)
  const guard = new Guard({ clock, log, types, self: keys.agent, ...(policy && { policy }) })
  ends.push(() => guard.close())
  const judge = new PeerAuthorizer({ self: keys.agent, trust, guard, log })
  const fabric = new Fabric({
    name,
    environment: environmentOf({ keys, logger, clock, record, judge }),
    guard,
    admit: (candidate) => judge.admit(candidate),
    takeToken: async () => ({ ok: false, fault: 'token_unknown' }),
    log,
    types,
    transport,
    mail: {
      signer: keys,
      store: home.mailStore,
      options: home.mailOptions,
      gateOf: (agent) => judge.gateOf(agent),
      isShut: (agent) => guard.isBlocked(agent),
    },
  })
  ends.push((closing) => fabric.close(closing))
  home.attend?.(fabric.mailbox)
  const wakes = watchWakes?.(fabric, clock)
  ends.push(() => wakes?.[Symbol.dispose]())
  const kept = new KeptPeers({ ...home, fabric, judge })
  return { fabric, home, clock, record, guard, judge, kept, logger, ends }
}

interface EnvironmentParts extends Pick<SessionEnvironment, 'keys' | 'logger' | 'clock'> {
  readonly record: OwnRecord
  readonly judge: PeerAuthorizer
}

function environmentOf({
  keys,
  logger,
  clock,
  record,
  judge,
}: EnvironmentParts): SessionEnvironment {
  return sessionEnvironment({
    clock,
    random,
    logger,
    keys,
    record: () => record.current,
    authorize: (candidate) => judge.admit(candidate),
    // WebAssembly has vectors, but no instructions for AES. Browsers have no zstd.
    abilities: {
      ...protocolVersions,
      suites: ['chacha20-poly1305'],
      compressions: ['lz4', 'none'],
    },
    resumptions: new Resumptions({ clock }),
  })
}
