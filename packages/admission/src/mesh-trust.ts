// Trust in a mesh. An agent shows a pass in its record, and trusts agents that show a pass of the
// same key as long as that pass is valid. This trust is not stored: an agent that starts without
// its mesh trusts none of the members.

import { isDeepStrictEqual } from 'node:util'
import type { Clock, Random, Timer } from '@myelin/base'
import type { CoreConfiguration } from '@myelin/config'
import { equalConstantTime } from '@myelin/crypto'
import type { SecurityLog } from '@myelin/guard'
import type { Home } from '@myelin/home'
import { meshKeyPath, openMeshKey, parseMeshKey } from '@myelin/home'
import {
  type AgentId,
  hasFixedRoles,
  type MeshKey,
  type PeerRecord,
  type TrustStore,
} from '@myelin/identity'
import type { peerRoomOf } from './peer-room.ts'

export interface MeshTrustParts {
  readonly key: MeshKey
  /** The file of the key. Undefined if a program has given the key itself. */
  readonly path?: string | undefined
  readonly self: AgentId
  readonly roles: readonly string[]
  readonly trust: TrustStore
  readonly clock: Clock
  readonly log: SecurityLog
  room?(): Room
}

type Room = ReturnType<typeof peerRoomOf>

/** Returns undefined for an agent that ignores passes. Throws `NODE_MESH`. */
export async function openMeshTrust(parts: {
  readonly configuration: CoreConfiguration
  /** The key itself, instead of its file. */
  readonly text: string | undefined
  readonly home: Home
  readonly clock: Clock
  readonly random: Random
  readonly log: SecurityLog
  room(): Room
}): Promise<MeshTrust | undefined> {
  const { configuration, text, home, clock, random, log, room } = parts
  const { admission, keyFile, roles } = configuration.mesh
  if (admission === 'ignore' && text === undefined) return undefined
  const key =
    text === undefined ? await openMeshKey(keyFile, random) : parseMeshKey(text, 'mesh.key')
  const { keys, trust } = home
  const path = text === undefined ? meshKeyPath(keyFile) : undefined
  return new MeshTrust({ key, path, self: keys.agent, roles, trust, clock, log, room })
}

/** A timer can wait no longer than this, in ms. */
const lookMsMax = 24 * 3_600_000

/** More than the members of a full view, and less than the trust store holds. */
const passingMaxOfFullView = 50_000
/** Trust ends for so many at once, because all sessions are then judged again. */
const lookEvery = 256

export class MeshTrust implements Disposable {
  #key: MeshKey
  readonly #parts: MeshTrustParts
  /** Features may still use what they have derived from these, until the agent closes. */
  readonly #oldKeys = new DisposableStack()
  /** The passes of agents whose stored entry takes none of their roles. */
  readonly #passes = new Map<AgentId, { roles: readonly string[]; expiresMs: number }>()
  readonly #watchers = new Set<() => void>()
  readonly #trustWatch: Disposable
  #timer: Timer | undefined
  #dueMs = Number.POSITIVE_INFINITY
  #lookAtSize = lookEvery
  /** Most passes name the same roles, so their entries share one list. */
  #lastRoles: readonly string[] = []

  constructor(parts: MeshTrustParts) {
    this.#key = parts.key
    this.#parts = parts
    this.#trustWatch = parts.trust.watch((agent, before, change) => {
      // The pass still counts when a stored entry replaces the lent one.
      if (change !== 'added' || before?.expiresMs === undefined) return
      if (parts.trust.get(agent)?.source !== 'mesh')
        this.#notePass(agent, { roles: before.roles, expiresMs: before.expiresMs })
    })
  }

  get path(): string | undefined {
    return this.#parts.path
  }

  get key(): MeshKey {
    return this.#key
  }

  /** Takes over a key, and ends the trust in all passes of the old one. Returns false if it is the same. */
  replaceKey(key: MeshKey): boolean {
    const { trust } = this.#parts
    if (equalConstantTime(key.rendezvous, this.#key.rendezvous)) {
      key[Symbol.dispose]()
      return false
    }
    this.#oldKeys.use(this.#key)
    this.#key = key
    this.#passes.clear()
    for (const { agent, source } of trust.list()) if (source === 'mesh') trust.unlend(agent)
    for (const changed of this.#watchers) changed()
    return true
  }

  /** The pass for this agent's own record. */
  pass(expiresMs: number): Uint8Array {
    const { self, roles } = this.#parts
    return this.key.issue(self, { roles, expiresMs })
  }

  isMember({ agent, pass }: PeerRecord): boolean {
    return pass !== undefined && this.key.check(agent, pass, this.#parts.clock.wallMs()).ok
  }

  /** Whether the record has a pass of this mesh, even one that has expired. */
  wasMember({ agent, pass }: PeerRecord): boolean {
    return pass !== undefined && this.key.check(agent, pass, 0).ok
  }

  /** Trusts an agent that has proved that this is its record, if its pass is valid. */
  admit({ agent, pass }: PeerRecord): void {
    if (pass === undefined) return
    const { trust, clock, log } = this.#parts
    const nowMs = clock.wallMs()
    const membership = this.key.check(agent, pass, nowMs)
    if (!membership.ok) return
    const { roles, expiresMs } = membership.value
    const before = trust.get(agent)
    if (before !== undefined && before.source !== 'mesh' && !hasFixedRoles(before)) {
      this.#notePass(agent, membership.value)
      return
    }
    // Two sessions of one agent may show different passes. Each change makes all sessions be judged again.
    if ((before?.expiresMs ?? 0) >= expiresMs) return
    if (before === undefined) this.#makeRoom()
    if (!isDeepStrictEqual(roles, this.#lastRoles)) this.#lastRoles = roles
    trust.lend({
      agent,
      roles: this.#lastRoles,
      source: 'mesh',
      addedMs: before?.addedMs ?? nowMs,
      expiresMs,
    })
    if (before === undefined)
      log.record({ kind: 'agent-joined', severity: 'info', agent, detail: 'by its mesh pass' })
    this.#plan(expiresMs)
  }

  /** The roles that its pass adds to those of an agent with a stored entry. */
  addedRoles(agent: AgentId): readonly string[] {
    const pass = this.#passes.get(agent)
    return pass !== undefined && pass.expiresMs > this.#parts.clock.wallMs() ? pass.roles : []
  }

  /** Calls `changed` when `addedRoles` may return something else. */
  watch(changed: () => void): Disposable {
    this.#watchers.add(changed)
    return { [Symbol.dispose]: () => void this.#watchers.delete(changed) }
  }

  [Symbol.dispose](): void {
    this.#timer?.cancel()
    this.#trustWatch[Symbol.dispose]()
    this.#key[Symbol.dispose]()
    this.#oldKeys.dispose()
  }

  #notePass(agent: AgentId, pass: { roles: readonly string[]; expiresMs: number }): void {
    if ((this.#passes.get(agent)?.expiresMs ?? 0) >= pass.expiresMs) return
    this.#passes.set(agent, pass)
    this.#plan(pass.expiresMs)
    for (const changed of this.#watchers) changed()
  }

  /** Those that were admitted first show their pass again when they come back. */
  #makeRoom(): void {
    const { trust, room } = this.#parts
    if (room === undefined || trust.size < this.#lookAtSize) return
    const { isNeeded, passingMax = passingMaxOfFullView } = room()
    const passing = trust.list().filter(({ agent }) => !isNeeded(agent))
    for (const { agent } of passing.slice(0, -passingMax)) trust.unlend(agent)
    this.#lookAtSize = trust.size + lookEvery
  }

  #plan(expiresMs: number): void {
    if (expiresMs >= this.#dueMs) return
    const { clock } = this.#parts
    this.#timer?.cancel()
    this.#dueMs = expiresMs
    const waitMs = Math.min(Math.max(0, expiresMs - clock.wallMs()), lookMsMax)
    this.#timer = clock.setTimer(waitMs, () => this.#review())
  }

  #review(): void {
    const { trust, clock } = this.#parts
    this.#dueMs = Number.POSITIVE_INFINITY
    for (const { agent, expiresMs } of trust.list()) {
      if (expiresMs === undefined) continue
      if (expiresMs <= clock.wallMs()) void trust.lapse(agent)
      else this.#plan(expiresMs)
    }
    for (const [agent, { expiresMs }] of this.#passes) {
      if (expiresMs > clock.wallMs()) this.#plan(expiresMs)
      else if (this.#passes.delete(agent)) for (const changed of this.#watchers) changed()
    }
  }
}
