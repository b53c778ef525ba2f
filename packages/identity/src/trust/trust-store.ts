// The trust store: the agents that may open sessions, with their roles. Agents that are not in the
// list are refused. The list is kept in memory, and every change is written to the store. Changes
// by other processes are taken over.

import type { Clock, Store } from '@myelin/base'
import { type AgentId, parseAgentId } from '../agent-id.ts'
import { agentNameText } from '../agent-name.ts'
import { IdentityError } from '../errors.ts'
import { rolesPerAgentMax, trustedAgentsMax } from '../limits.ts'
import { type DocumentForm, SharedDocument } from '../shared-document.ts'

/** An agent in the trust store. */
export interface TrustEntry {
  readonly agent: AgentId
  /** The local name of the agent, which may differ from the one that it gives itself. */
  readonly name?: string
  readonly roles: readonly string[]
  /** Set if nobody has named the roles. */
  readonly hasDefaultRoles?: true
  /** Set if its named roles add to those of a pass, a certificate or a later token, as default roles do. */
  readonly isAdditive?: true
  /** How the agent was added. */
  readonly source: 'manual' | 'token' | 'configuration' | 'mesh'
  /** When the agent was added, as Unix time in ms. */
  readonly addedMs: number
  /**
   * `host`: the agent introduces members of its swarm, which get its named roles. `member`: the
   * agent has entered this agent's swarm, and is introduced to others.
   */
  readonly swarm?: 'host' | 'member'
  /** The agent that introduced it. The trust ends when that agent is not trusted any more. */
  readonly introducedBy?: AgentId
  /**
   * For the source `mesh`: when its pass expires, as Unix time in ms. Such entries are never
   * stored.
   */
  readonly expiresMs?: number
}

/** Whether an agent has its entry only because it is named as a relay. Any other reason for trust replaces that. */
export function isOnlyRelay(entry: TrustEntry | undefined): boolean {
  return entry?.source === 'configuration' && entry.roles.join() === 'relay'
}

/** Whether the roles of an entry are the whole list. Then no token, pass or certificate adds any. */
export function hasFixedRoles({ source, hasDefaultRoles, isAdditive }: TrustEntry): boolean {
  return (source === 'manual' || source === 'token') && !hasDefaultRoles && !isAdditive
}

/** `removed`: the agent was removed on purpose. `lapsed`: the reason for the trust has ended. */
export type TrustChange = 'added' | 'removed' | 'lapsed'

/**
 * Called when a change is durable, with the previous entry. `isOurs` is false for changes by
 * another process, which updates the rest of the home itself.
 */
export type TrustWatcher = (
  agent: AgentId,
  before: TrustEntry | undefined,
  change: TrustChange,
  isOurs: boolean,
) => void

export const trustForm: DocumentForm<AgentId, TrustEntry> = {
  path: 'trust.json',
  decode: (value) => parseEntries(value).map((entry) => [entry.agent, entry]),
  encode: (entries) => entries.map(([, entry]) => storedForm(entry)),
}

/** The agents that this agent trusts. */
export class TrustStore {
  readonly #document: SharedDocument<AgentId, TrustEntry>
  /** Agents that are trusted because of a mesh pass. They are not stored. */
  readonly #lent = new Map<AgentId, TrustEntry>()
  readonly #watchers = new Set<TrustWatcher>()
  readonly #clock: Pick<Clock, 'wallMs'> | undefined
  #index: { readonly revision: number; readonly byName: Map<string, TrustEntry[]> } | undefined

  private constructor(
    document: SharedDocument<AgentId, TrustEntry>,
    clock?: Pick<Clock, 'wallMs'>,
  ) {
    this.#document = document
    this.#clock = clock
  }

  /**
   * Opens the store. Throws `IDENTITY_TRUST` if the file is damaged, because neither trusting all
   * agents nor trusting none would be right. Without a `clock`, the default of `addedMs` is 0.
   */
  static async open(store: Store, clock?: Pick<Clock, 'wallMs'>): Promise<TrustStore> {
    return new TrustStore(await SharedDocument.open(store, trustForm), clock)
  }

  get size(): number {
    return this.#document.entries.size + this.#lent.size
  }

  /** Returns undefined if the agent is not trusted. */
  get(agent: AgentId): TrustEntry | undefined {
    return this.#document.entries.get(agent) ?? this.#lent.get(agent)
  }

  /** Lists all trusted agents. */
  list(): TrustEntry[] {
    return [...this.#document.entries.values(), ...this.#lent.values()]
  }

  /** The entries with a name, however its letters are encoded. Every call by name asks this. @internal */
  named(name: string): readonly TrustEntry[] {
    const { revision } = this.#document
    if (this.#index?.revision !== revision) {
      const named = this.list().filter((entry) => entry.name)
      this.#index = { revision, byName: Map.groupBy(named, (one) => agentNameText(one.name ?? '')) }
    }
    return this.#index.byName.get(agentNameText(name)) ?? []
  }

  /**
   * Adds or replaces an entry. Resolves when it is durable. Rejects if another process removes the
   * agent at the same time, because the removal wins. By default, `source` is `manual` and
   * `addedMs` is the present time.
   */
  async add(
    given: Omit<TrustEntry, 'source' | 'addedMs'> & Partial<Pick<TrustEntry, 'source' | 'addedMs'>>,
  ): Promise<void> {
    const entry = withDefaults(given, this.#clock?.wallMs() ?? 0)
    const before = this.get(entry.agent)
    if (before === undefined && this.size >= trustedAgentsMax) {
      throw new IdentityError(
        'IDENTITY_TRUST',
        `the trust store is full (${trustedAgentsMax} agents); remove some`,
      )
    }
    if (entry.roles?.length > rolesPerAgentMax) {
      throw new IdentityError(
        'IDENTITY_TRUST',
        `an agent can have at most ${rolesPerAgentMax} roles`,
        {
          kind: 'usage',
        },
      )
    }
    if (!isTrustEntry(entry.source === 'mesh' ? { ...entry, source: 'manual' } : entry)) {
      const message =
        'the entry is malformed; it needs an agent id as "agent" and a list of names as "roles", and may have a text as "name", a number as "addedMs", and "manual", "token" or "configuration" as "source"'
      throw new IdentityError('IDENTITY_TRUST', message, { kind: 'usage' })
    }
    this.#lent.delete(entry.agent)
    if (!(await this.#document.put(entry.agent, entry))) {
      this.refresh()
      const message = `${entry.agent} was removed at the same time, and stays removed; add it again if you want it`
      throw new IdentityError('IDENTITY_TRUST', message, { kind: 'recoverable' })
    }
    this.#tell(entry.agent, before, 'added')
  }

  /** Takes over the changes that other processes have made in the store. */
  refresh(): void {
    for (const [agent, before] of this.#document.refresh()) {
      const isAdded = this.#document.entries.has(agent)
      if (isAdded) this.#lent.delete(agent)
      this.#tell(agent, before, isAdded ? 'added' : 'removed', false)
    }
  }

  /**
   * Trusts an agent without storing it, while this process knows the reason. A stored entry stays
   * as it is.
   */
  lend(entry: TrustEntry & { readonly source: 'mesh' }): void {
    const before = this.get(entry.agent)
    if (before !== undefined && before.source !== 'mesh') return
    if (before === undefined && this.size >= trustedAgentsMax) return
    this.#lent.set(entry.agent, entry)
    this.#index = undefined
    this.#tell(entry.agent, before, 'added')
  }

  /** Ends the trust that `lend` has given. Nothing is written. @internal */
  unlend(agent: AgentId): void {
    const before = this.#lent.get(agent)
    if (!this.#lent.delete(agent)) return
    this.#index = undefined
    this.#tell(agent, before, 'lapsed')
  }

  /**
   * Removes an agent that must stay out, even if there is another reason to trust it. Resolves with
   * false if it was not trusted.
   */
  remove(agent: AgentId): Promise<boolean> {
    return this.#end(agent, 'removed')
  }

  /**
   * Removes an agent because the reason for the trust has ended. Another reason may let it in
   * again. Resolves with false if it was not trusted.
   */
  lapse(agent: AgentId): Promise<boolean> {
    return this.#end(agent, 'lapsed')
  }

  /** Calls `watcher` for every agent that is added, changed or removed. */
  watch(watcher: TrustWatcher): Disposable {
    this.#watchers.add(watcher)
    return { [Symbol.dispose]: () => void this.#watchers.delete(watcher) }
  }

  async #end(agent: AgentId, change: TrustChange): Promise<boolean> {
    // Watchers would store a block of it.
    if (typeof agent !== 'string' || !parseAgentId(agent).ok) return false
    const before = this.get(agent)
    const wasLent = this.#lent.delete(agent)
    const { wasThere, durable } = this.#document.remove(agent)
    const wasTrusted = wasLent || wasThere
    try {
      await durable
    } finally {
      // The agent is not trusted any more, even if the change could not be stored.
      if (wasTrusted || change === 'removed') this.#tell(agent, before, change)
    }
    return wasTrusted
  }

  #tell(agent: AgentId, before: TrustEntry | undefined, change: TrustChange, isOurs = true): void {
    for (const watcher of this.#watchers) watcher(agent, before, change, isOurs)
  }
}

function parseEntries(value: unknown): TrustEntry[] {
  if (!Array.isArray(value)) throw damaged('it is not a JSON list')
  if (value.length > trustedAgentsMax)
    throw damaged(`it contains more than ${trustedAgentsMax} agents`)
  return value.flatMap((stored, index) => {
    // Up to 0.3.0, `add` stored an entry as it was given.
    const entry = withDefaults(stored, 0)
    // Trust by a mesh pass lasts only while the pass is seen, so a stored entry counts for nothing.
    if (entry.source === 'mesh') return []
    if (!isTrustEntry(entry)) throw damaged(`entry ${index} is malformed`)
    const { hasDefaultRoles = isOnlyMember(entry), ...rest } = entry
    return [hasDefaultRoles ? { ...rest, hasDefaultRoles } : rest]
  })
}

/** Up to 0.4.0, `member` was the default, and no entry said so. So a named `member` says that it is none. */
function storedForm(entry: TrustEntry): object {
  return isOnlyMember(entry) ? { ...entry, hasDefaultRoles: entry.hasDefaultRoles ?? false } : entry
}

function isOnlyMember({ roles }: TrustEntry): boolean {
  return roles.join() === 'member'
}

/** The result has yet to be checked. */
function withDefaults(given: unknown, nowMs: number): TrustEntry {
  const entry = Object(given)
  // JSON would store NaN and infinity as null.
  const isLost = typeof entry.addedMs === 'number' && !Number.isFinite(entry.addedMs)
  const addedMs = isLost ? nowMs : (entry.addedMs ?? nowMs)
  return { ...entry, source: entry.source ?? 'manual', addedMs }
}

function isTrustEntry(value: unknown): value is TrustEntry {
  if (typeof value !== 'object' || value === null) return false
  const { agent, name, roles, source, addedMs, swarm, introducedBy } = value as Record<
    string,
    unknown
  >
  return (
    typeof agent === 'string' &&
    parseAgentId(agent).ok &&
    (name === undefined || typeof name === 'string') &&
    Array.isArray(roles) &&
    roles.length <= rolesPerAgentMax &&
    roles.every((role) => typeof role === 'string') &&
    (swarm === undefined || swarm === 'host' || swarm === 'member') &&
    (introducedBy === undefined ||
      (typeof introducedBy === 'string' && parseAgentId(introducedBy).ok)) &&
    (source === 'manual' || source === 'token' || source === 'configuration') &&
    typeof addedMs === 'number'
  )
}

function damaged(fault: string): IdentityError {
  return new IdentityError(
    'IDENTITY_TRUST',
    `${trustForm.path} cannot be used: ${fault}; restore it from a backup, or delete it to start without trusted agents`,
    { kind: 'usage' },
  )
}
