// What programs see of dark domains (docs/guides/hiding/onion-services.md). `Member` is the agent as programs see it.

import type { Clock, Logger, Random, Store } from '@myelin/base'
import { is, type OptionRules, rolesRule } from '@myelin/base/options'
import type { HealthLine } from '@myelin/feature'
import type { Policy } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type { DarkServiceState } from './dark-service.ts'
import { domainSettings } from './domain-settings.ts'

/** What the carrier of a domain uses of its agent. */
export interface DomainAgent {
  readonly id: AgentId
  readonly configuration: { readonly home: string | undefined }
  peers(): readonly { readonly agent: AgentId }[]
  disconnect(peer: AgentId): Promise<unknown>
  health(): Promise<{ readonly lines: readonly HealthLine[] }>
  close(): Promise<void>
}

type DomainSetting = (typeof domainSettings)[number]

/** How a domain can be called, and the settings of its agent. */
export type DarkDomainOptions<Member, Settings = AnySettings> = DomainTerms<Member> &
  Pick<Settings, keyof Settings & DomainSetting>

/** The agent of the domain checks them. */
type AnySettings = { readonly [Name in DomainSetting]?: unknown }

interface DomainTerms<Member> {
  /** The name by which you know the domain. Callers see it, too. */
  readonly name: string
  /** True if callers need a key from `invite`. It stays as it was if you leave this out. */
  readonly isPrivate?: boolean | undefined
  /** What callers may do, `guest` by default. */
  readonly roles?: readonly string[] | undefined
  /** Roles and what they allow, instead of the default ones. */
  readonly policy?: Policy | undefined
  readonly logger?: Logger
  readonly clock?: Clock
  readonly random?: Random
  /** Where the domain keeps its keys, instead of a folder in the home of the agent that carries it. */
  readonly store?: Store
  /** Lets commands and attached programs reach the domain through its home, for example to share a port. */
  readonly control?: boolean
  /** Called before anyone can call the domain, to add handlers. */
  readonly prepare?: (agent: Member) => void
}

/** An agent that is reached by its dark name, over onion routes and in no other way. */
export interface DarkDomain<Member> extends AsyncDisposable {
  /** The name by which its owner knows it. */
  readonly name: string
  /** The name by which others call it: 56 letters and digits, and `.dark`. */
  readonly address: string
  readonly agent: Member
  readonly isPrivate: boolean
  /** Those who have a key for this domain. */
  readonly callers: readonly string[]
  /** Those whose keys a restore holds back, because they may have been revoked after the backup. */
  readonly held: readonly string[]
  readonly state: DarkServiceState | undefined
  /** Returns a name with a key that is for this caller only. It is the same if you ask again. */
  invite(caller: string): Promise<string>
  /** Makes the key of a caller useless. All callers have to call again. */
  revoke(caller: string): Promise<void>
  /** Makes a key valid again that a restore holds back; without a name, all of them. */
  confirm(caller?: string): Promise<void>
}

/** What the mesh knows of a domain. */
export interface DarkResolution {
  readonly agent: AgentId
  /** Why it cannot be called now. Undefined if it can. */
  readonly fault: string | undefined
  /** Agents through which it can be called, and the work that it asks for, in bits. */
  readonly points: number
  readonly workBits: number
}

/** The dark domains whose routes an agent carries. */
export interface DarkDomains<Member, Settings = AnySettings> {
  readonly domains: readonly DarkDomain<Member>[]
  /** Opens a domain, and creates it if it is new. Resolves when it can be called. */
  open(options: DarkDomainOptions<Member, Settings>): Promise<DarkDomain<Member>>
  /** The names of all domains in the home of this agent, open or not. */
  stored(): Promise<readonly string[]>
  /** Closes a domain and deletes its key, so that its name never leads anywhere again. */
  remove(name: string): Promise<void>
  /** Looks up a domain by its dark name without calling it. */
  resolve(address: string): Promise<DarkResolution>
}

/** The agent of the domain checks what its settings contain. */
export const domainRules: OptionRules<DarkDomainOptions<DomainAgent>> = {
  ...(Object.fromEntries(
    domainSettings.map((name) => [name, is.object]),
  ) as OptionRules<AnySettings>),
  name: is.text,
  isPrivate: is.flag,
  roles: rolesRule,
  policy: is.object,
  logger: is.object,
  clock: is.object,
  random: is.object,
  store: is.object,
  control: is.flag,
  prepare: is.callback,
}
