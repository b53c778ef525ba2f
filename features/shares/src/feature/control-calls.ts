// What the control methods of shares do. One that streams lasts until its caller ends it.

import { addAbortListener } from 'node:events'
import { resolve } from 'node:path'
import { AsyncQueue, describeError } from '@myelin/base'
import type { SecretOwner } from '@myelin/command/secret-files'
import type { CallBasics, MethodCalls } from '@myelin/feature'
import { type AgentId, parseAgentId } from '@myelin/identity'
import { ShareError } from '../errors.ts'
import { FolderService, type FolderTerms } from '../files/folder-service.ts'
import { type Progress, type Sent, sendFiles } from '../files/send-files.ts'
import { listSource, type Source, type SourceTerms } from '../files/source-files.ts'
import { eventsMax, progressMs } from '../limits.ts'
import { type Link, pipeLink, splice } from '../link.ts'
import { exposureOf } from '../mcp/exposed-secrets.ts'
import type { ServerUrl } from '../mcp/http-session.ts'
import { type McpTerms, mcpService } from '../mcp/mcp-service.ts'
import type { ServerCommand } from '../mcp/process-server.ts'
import type { ShareKind } from '../names.ts'
import { forwardPort, type PortTarget, portService } from '../ports.ts'
import { openShare } from '../protocol.ts'
import type { Service, ShareEvent } from '../service.ts'
import { notOffered, type Shares, type ShareTerms } from './agent-shares.ts'
import type { SharesHost } from './host.ts'
import { askOffers, type Offer } from './offers.ts'

export interface ShareCall extends CallBasics {
  readonly host: SharesHost
  readonly slot: { open(): Promise<Shares> }
}

export interface Offered
  extends Pick<ShareTerms, 'name' | 'description' | 'roles' | 'connectionsMax'> {
  readonly peers: readonly string[]
}

export type OwnerEvent =
  | {
      readonly event: 'sharing'
      readonly peers: readonly AgentId[]
      readonly warnings: readonly string[]
    }
  | (ShareEvent & { readonly peer: AgentId; readonly name: string })

export type ForwardEvent =
  | { readonly event: 'listening'; readonly peer: AgentId; readonly port: number }
  | { readonly event: 'failed'; readonly text: string }

export type SendEvent =
  | { readonly event: 'resolved'; readonly peer: AgentId }
  | Progress
  | (Sent & Partial<Pick<Source, 'excluded'>>)
  | ({ readonly event: 'skipped' } & Source['skipped'][number])

export interface Remote {
  readonly peer: string
  readonly name: string
}

type Sharing<Terms> = { params: Offered & Terms; result: AsyncIterable<OwnerEvent> }

export type ShareMethods = {
  readonly 'share-command': Sharing<Omit<McpTerms, 'server'> & ServerCommand>
  readonly 'share-url': Sharing<Omit<McpTerms, 'server'> & ServerUrl>
  readonly 'share-port': Sharing<PortTarget>
  readonly 'share-folder': Sharing<FolderTerms>
  /** After the answer, the connection carries MCP. A caller in the agent's process gets `link` instead. */
  readonly 'share-connect': {
    params: Remote
    result: { readonly peer: AgentId; readonly link?: Link }
  }
  readonly 'share-forward': {
    params: Remote & { readonly port: number }
    result: AsyncIterable<ForwardEvent>
  }
  readonly 'share-send': {
    params: Remote & Pick<SourceTerms, 'path' | 'links' | 'exclude'>
    result: AsyncIterable<SendEvent>
  }
  readonly 'share-offers': {
    params: Pick<Remote, 'peer'>
    result: { readonly peer: AgentId; readonly offers: readonly Offer[] }
  }
}

export const shareCalls: MethodCalls<ShareMethods, ShareCall> = {
  'share-command': (params, call) => shareServer(params, call),
  'share-url': (params, call) => shareServer(params, call),
  'share-port': (params, call) => share('port', params, call, () => portService(params)),
  'share-folder': (params, call) =>
    share('files', params, call, () => new FolderService(params, call.host.clock)),

  async 'share-connect'({ name, ...params }, { host, peers, signal, upgrade }) {
    const peer = peers.target(params.peer)
    const link = await openShare(host, { peer, kind: 'mcp', name }, signal)
    if (upgrade === undefined) return { peer, link }
    upgrade((socket) => void splice(link, pipeLink(socket, socket)))
    return { peer }
  },

  async *'share-forward'({ name, ...params }, { host, peers, signal }) {
    const opening = { peer: peers.target(params.peer), kind: 'port', name } as const
    const events = eventsUntil<ForwardEvent>(signal)
    const failed = (error: unknown) => events.push({ event: 'failed', text: describeError(error) })
    const open = () => openShare(host, opening, signal)
    const port = await forwardPort({ port: params.port, signal, open, failed })
    // The peer may start later, so this only warns.
    askOffers(host, opening.peer, signal).then((offers) => {
      if (!offers.some((one) => one.kind === 'port' && one.name === name))
        failed(notOffered(opening))
    }, failed)
    yield { event: 'listening', peer: opening.peer, port }
    yield* events
  },

  async *'share-send'({ name, ...params }, { host, peers, signal }) {
    const peer = peers.target(params.peer)
    yield { event: 'resolved', peer }
    const source = await listSource({ ...params, owner: ownerOf(host), signal })
    for (const skipped of source.skipped) yield { event: 'skipped', ...skipped }
    const link = await openShare(host, { peer, kind: 'files', name }, signal)
    addAbortListener(signal, () => link.abort())
    const events = eventsUntil<Progress>(signal)
    let dueMs = 0
    const sending = sendFiles(link, source, (progress) => {
      if (host.clock.monotonicMs() < dueMs) return
      dueMs = host.clock.monotonicMs() + progressMs
      events.push(progress)
    })
    void sending
      .then(
        () => link.close(),
        () => link.abort(),
      )
      .then(() => events.close())
    yield* events
    yield { ...(await sending), ...(params.exclude && { excluded: source.excluded }) }
  },

  async 'share-offers'(params, { host, peers, signal }) {
    const peer = peers.target(params.peer)
    return { peer, offers: await askOffers(host, peer, signal) }
  },
}

function ownerOf({ home, core }: SharesHost): SecretOwner {
  return { home, settings: core.configuration }
}

async function shareServer(
  params: ShareMethods['share-command' | 'share-url']['params'],
  call: ShareCall,
): Promise<AsyncIterable<OwnerEvent>> {
  const { roots = [] } = params
  const paths = 'url' in params ? [] : params.command.map((word) => resolve(params.folder, word))
  const warnings: string[] = []
  for (const path of new Set([...roots, ...paths])) {
    const exposure = await exposureOf(path, ownerOf(call.host))
    if (exposure?.isFolder && roots.includes(path))
      throw new ShareError('SHARE_INPUT', `${exposure.says}; choose another root`)
    if (exposure)
      warnings.push(`${exposure.says}; if the server lets callers read there, stop it now`)
  }
  if (call.host.core.audit === undefined)
    warnings.push('calls are not recorded; start the agent with --set audit.mode=required')
  return share('mcp', { ...params, warnings }, call, () =>
    mcpService({ ...params, server: params }),
  )
}

async function* share(
  kind: ShareKind,
  { warnings = [], ...offered }: Offered & { readonly warnings?: readonly string[] },
  call: ShareCall,
  open: () => Service,
): AsyncGenerator<OwnerEvent> {
  const { target, nameOf } = call.peers
  // An id needs no trust yet, and one that has lost it must not keep the share from the others.
  const peers = offered.peers.map((one) => (parseAgentId(one).ok ? (one as AgentId) : target(one)))
  const events = eventsUntil<OwnerEvent>(call.signal)
  const tell: ShareTerms['tell'] = (peer, event) =>
    void events.push({ ...event, peer, name: nameOf(peer) })
  const shared = await (await call.slot.open()).add({ ...offered, kind, peers, nameOf, tell }, open)
  addAbortListener(call.signal, () => void shared[Symbol.asyncDispose]())
  yield { event: 'sharing', peers, warnings }
  yield* events
}

function eventsUntil<Event>(signal: AbortSignal): AsyncQueue<Event> {
  const events = new AsyncQueue<Event>(eventsMax)
  addAbortListener(signal, () => events.close())
  return events
}
