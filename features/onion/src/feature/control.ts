// The implementation of the control methods for onion routes.

import type { CallBasics, FeatureHost } from '@myelin/feature'
import { controlOf } from '@myelin/feature/methods'
import type { AgentOnion } from './agent-onion.ts'
import { onionMethods } from './protocol.ts'

interface Call extends CallBasics {
  readonly host: Pick<FeatureHost, 'fabric'>
  readonly slot: { readonly attached: { readonly network: { readonly onion: AgentOnion } } }
}

export const onionControl = controlOf<typeof onionMethods, Call>(onionMethods, {
  'onion-hide': async ({ agent, isHidden }, { peers, slot }) => {
    const peer = peers.target(agent)
    const { onion } = slot.attached.network
    if (isHidden) await onion.hide(peer)
    else await onion.unhide(peer)
    return { agent: peer }
  },
  'onion-status': (_params, call) => {
    const { onion } = call.slot.attached.network
    const connected = new Set(call.host.fabric.peers().map((peer) => peer.agent))
    const peers = onion.peers.map((peer) => {
      return { agent: peer, name: call.peers.nameOf(peer), isConnected: connected.has(peer) }
    })
    return { peers, routes: onion.routes, place: onion.place }
  },
})
