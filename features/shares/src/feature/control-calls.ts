// The control methods with which an agent uses the shares of a peer.

import { addAbortListener } from 'node:events'
import type { MethodCalls } from '@myelin/feature'
import { type Progress, sendFiles } from '../files/send-files.ts'
import { listSource } from '../files/source-files.ts'
import { progressMs } from '../limits.ts'
import { pipeLink, splice } from '../link.ts'
import { openShare } from '../protocol.ts'
import type { ShareMethods } from './methods.ts'
import { askOffers } from './offers.ts'
import { ownerCalls } from './owner-calls.ts'
import { eventsUntil, type ShareCall } from './share-call.ts'
import { ownerOf, type Remote } from './share-plans.ts'

export type { Remote }

export const shareCalls: MethodCalls<ShareMethods, ShareCall> = {
  ...ownerCalls,

  async 'share-connect'({ name, ...params }, { host, peers, signal, upgrade }) {
    const peer = await peers.find(params.peer, { mayBeAway: true })
    const link = await openShare(host, { peer, kind: 'mcp', name }, signal)
    if (upgrade === undefined) return { peer, link }
    upgrade((socket) => void splice(link, pipeLink(socket, socket)))
    return { peer }
  },

  async *'share-send'({ name, ...params }, { host, peers, signal }) {
    const peer = await peers.find(params.peer, { mayBeAway: true })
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
    const peer = await peers.find(params.peer, { mayBeAway: true })
    return { peer, offers: await askOffers(host, peer, signal) }
  },
}
