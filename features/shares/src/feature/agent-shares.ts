// The shares of one agent: who may use each, how often at once, and what the audit log gets.

import { describeError, TokenBucket, withDeadline } from '@myelin/base'
import type { HealthLine } from '@myelin/feature'
import { allows } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import { checks } from '@myelin/wire'
import { forPeer, inputError, ShareError } from '../errors.ts'
import * as limits from '../limits.ts'
import type { Link } from '../link.ts'
import { roleText, type ShareKind, shareKinds, streamType } from '../names.ts'
import { type Opening, readLine, refuse } from '../protocol.ts'
import type { AuditedCall, Service, ShareEvent } from '../service.ts'
import { type SessionStream, StreamLink } from '../stream-link.ts'
import { Stages } from './agent-stages.ts'
import { Forwards } from './forwards.ts'
import type { SharesHost } from './host.ts'
import { handledFor, type Queues, tellOffers } from './offers.ts'
import { mayUse } from './share-rule.ts'

export interface ShareTerms {
  readonly kind: ShareKind
  readonly name: string
  /** For people, and without secrets. */
  readonly target?: string
  readonly description?: string | undefined
  readonly peers: readonly AgentId[]
  readonly roles: readonly string[]
  /** Of one peer. */
  readonly connectionsMax?: number | undefined
  readonly isStored?: boolean
  nameOf(peer: AgentId): string
  tell(peer: AgentId, event: ShareEvent): void
}

export interface Shared extends AsyncDisposable {
  /** Ends the connections that lose their right by it. */
  change(terms: Pick<ShareTerms, 'peers' | 'roles' | 'description' | 'connectionsMax'>): void
}

interface Share extends ShareTerms {
  readonly service: Service
  /** A connection counts until its process has ended. */
  readonly connections: Map<Link, { readonly peer: AgentId; readonly ended: Promise<void> }>
  /** Why the last connection has failed on this side. */
  failure?: string | undefined
  usedMs?: number
}

const openingSchema = {
  kind: checks.oneOf(...shareKinds, 'offers'),
  name: checks.optional(checks.text(limits.nameBytesMax)),
}

export class Shares {
  readonly forwards: Forwards
  readonly stages: Stages
  readonly #host: SharesHost
  readonly #queues: () => Queues
  readonly #shares = new Map<string, Share>()
  readonly #closing = new Set<Promise<void>>()
  readonly #refusals: TokenBucket

  constructor(host: SharesHost, queues: () => Queues) {
    this.#queues = queues
    this.#host = host
    this.forwards = new Forwards(host)
    this.stages = new Stages(host)
    this.#refusals = new TokenBucket(limits.refusalRate, host.clock.monotonicMs())
  }

  /** Disposing of the result ends the share and its connections. */
  async add(terms: ShareTerms, open: () => Service): Promise<Shared> {
    // A share that has just ended may still hold its folder.
    await Promise.all(this.#closing)
    this.requireRoles(terms.roles)
    const other = this.#shares.get(titleOf(terms))
    const stop = other?.isStored
      ? `run "myelin share remove ${titleOf(terms)}"`
      : 'stop that command'
    if (other)
      throw inputError(`"${terms.name}" is shared already; ${stop}, or choose another name`)
    if (this.#shares.size >= limits.sharesMax)
      throw inputError(`an agent can have at most ${limits.sharesMax} shares`)
    const share: Share = { ...terms, service: open(), connections: new Map() }
    this.#shares.set(titleOf(share), share)
    return {
      change: (changed) => {
        Object.assign(share, changed)
        for (const [link, { peer }] of share.connections)
          if (!this.#isAllowed(share, peer)) link.abort()
      },
      [Symbol.asyncDispose]: () => this.#remove(share),
    }
  }

  requireRoles(roles: readonly string[]): void {
    const { policy } = this.#host.guard.rules
    const unfit = roles.find((role) => !allows(policy, [role], 'sends', streamType))
    if (unfit !== undefined)
      throw inputError(`the policy has no role "${unfit}" that may send "${streamType}"`)
  }

  /** Resolves when the stream has found its share, so that it does not count as a running handler. */
  async accept(stream: SessionStream, peer: AgentId): Promise<void> {
    const link = new StreamLink(stream)
    const { clock, fabric } = this.#host
    const limit = {
      clock,
      timeoutMs: limits.openingMs,
      signal: fabric.closeSignal,
      what: 'a share',
    }
    try {
      const opening = await withDeadline(readLine<Opening>(link, openingSchema), limit)
      if (opening.kind === 'offers') return await withDeadline(this.#list(link, peer), limit)
      const share = this.#admit(opening, peer)
      link.check = () => {
        if (this.#isAllowed(share, peer)) return
        link.abort()
        throw notOffered(share)
      }
      const ended = this.#serve(share, link, peer)
      share.connections.set(link, { peer, ended })
    } catch (error) {
      refuse(link, error)
    }
  }

  running(): readonly Readonly<Share>[] {
    return [...this.#shares.values()]
  }

  health(others: readonly string[] = []): HealthLine[] {
    const shares = [...this.#shares.values()]
    if (shares.length + others.length === 0) return []
    const count = shares.reduce((sum, { connections }) => sum + connections.size, 0)
    const failures = shares
      .filter(({ failure }) => failure !== undefined)
      .map(
        (share): HealthLine => ({
          check: 'connections',
          state: 'warning',
          says: `the last connection to ${titleOf(share)} has failed: ${share.failure}`,
          mend: share.isStored
            ? `myelin share show ${titleOf(share)}`
            : 'read the output of the command that shares it',
        }),
      )
    return [
      {
        check: 'shares',
        state: 'ok',
        says: `${[...shares.map(audienceOf), ...others].join('; ')}; connections: ${count}`,
      },
      ...failures,
    ]
  }

  requireNoCommands(): void {
    const titles = [
      ...[...this.#shares.values()].filter((one) => !one.isStored).map(titleOf),
      ...this.stages.list().flatMap(({ isStored, title }) => (isStored ? [] : title)),
    ]
    if (titles.length > 0)
      throw inputError(`first stop the commands that share ${titles.join(', ')}`)
  }

  async close(): Promise<void> {
    for (const share of this.#shares.values()) void this.#remove(share)
    await Promise.all([...this.#closing, this.stages.close()])
  }

  async #remove(share: Share): Promise<void> {
    if (this.#shares.get(titleOf(share)) !== share) return
    this.#shares.delete(titleOf(share))
    for (const link of share.connections.keys()) link.abort()
    const closing = Promise.all(share.connections.values().map(({ ended }) => ended)).then(() => {
      share.service.close?.()
      this.#closing.delete(closing)
    })
    this.#closing.add(closing)
    await closing
  }

  #list(link: Link, peer: AgentId): Promise<void> {
    const shares = [...this.#shares.values()]
      .filter((share) => this.#isAllowed(share, peer))
      .map(({ kind, name, description }) => ({ kind, name, description }))
    return tellOffers(link, [...shares, ...handledFor(this.#host, peer, this.#queues())])
  }

  /** A peer cannot tell a share that is not for it from one that does not exist. */
  #admit(opening: Opening, peer: AgentId): Share {
    const share = this.#shares.get(titleOf(opening))
    if (share === undefined || !this.#isAllowed(share, peer)) {
      if (this.#refusals.take(1, this.#host.clock.monotonicMs())) {
        this.#audit(opening, peer, { event: 'refused' }).catch(() => {})
        share?.tell(peer, { event: 'failed', text: 'the share is not offered to this peer' })
      }
      throw notOffered(opening)
    }
    const { connections, connectionsMax = limits.connectionsByDefault[share.kind] } = share
    const own = [...connections.values()].filter((one) => one.peer === peer).length
    const allMax = connectionsMax * limits.peersAtFullUse
    if (own < connectionsMax && connections.size < allMax) return share
    const bound = `${connectionsMax} connections of one peer, and ${allMax} in all`
    if (this.#refusals.take(1, this.#host.clock.monotonicMs()))
      share.tell(peer, {
        event: 'failed',
        text: `the share is full with ${bound}; see --connections`,
      })
    throw new ShareError('SHARE_BUSY', `the share takes ${bound}; try again later`)
  }

  #isAllowed(share: Share, peer: AgentId): boolean {
    const { fabric, guard, judge } = this.#host
    const [session] = fabric.sessionsWith(peer)
    return session !== undefined && !judge.isShut(peer) && mayUse(guard, share, peer, session)
  }

  async #serve(share: Share, link: StreamLink, peer: AgentId): Promise<void> {
    const { check } = link
    const tell = (event: ShareEvent) => share.tell(peer, event)
    const audit = (call: AuditedCall) => this.#audit(share, peer, call)
    try {
      await audit({ event: 'connected' })
      tell({ event: 'connected' })
      share.failure = undefined
      share.usedMs = this.#host.clock.wallMs()
      await share.service.serve({ link, peer, peerName: share.nameOf(peer), check, tell, audit })
      link.close()
      tell({ event: 'disconnected' })
    } catch (error) {
      refuse(link, error)
      const { code, cause } = Object(error)
      const text = [error, ...(cause ? [cause] : [])].map(describeError).join(': ')
      if (!/^SESSION_/.test(code))
        audit({ event: 'failed', name: forPeer(error).code }).catch(() => {})
      if (/^(?:SHARE_FAILED|SHARE_QUOTA|E[A-Z]+)$/.test(code)) share.failure = text
      tell(/^SESSION_/.test(code) ? { event: 'disconnected' } : { event: 'failed', text })
    } finally {
      share.connections.delete(link)
    }
  }

  async #audit(opening: Opening, peer: AgentId, call: AuditedCall): Promise<void> {
    const { core, clock } = this.#host
    const short = (text = '') => text.slice(0, limits.nameBytesMax).toWellFormed()
    await core.audit?.record({
      kind: 'SHARE',
      fields: {
        event: call.event,
        peer_id: peer,
        share: titleOf(opening),
        method: short(call.method),
        name: short(call.name),
        timestamp: new Date(clock.wallMs()).toISOString(),
      },
    })
  }
}

function titleOf({ kind, name }: Opening): string {
  return `${kind}/${name}`
}

function audienceOf(share: ShareTerms): string {
  const peers = share.peers.map((peer) => share.nameOf(peer) || peer)
  const all = [...peers, ...share.roles.map(roleText)]
  return `${titleOf(share)} for ${all.join(', ') || 'nobody'}`
}

/** For people. Empty if no name is known. */
export function peerName({ home, fabric }: SharesHost, peer: AgentId): string {
  return home.trust.get(peer)?.name ?? fabric.known(peer)?.name ?? ''
}

export function notOffered({ kind, name }: Opening): ShareError {
  const what = kind === 'mcp' ? 'tool server' : kind === 'files' ? 'folder' : kind
  const mend = '"myelin offers PEER" lists what it does offer'
  return new ShareError('SHARE_REFUSED', `the peer offers you no ${what} "${name}"; ${mend}`)
}
