// The mesh, relays, bundles, hole punching, onion routes, mixes and dark domains.

import { publicKeyOf } from '@myelin/identity'
import { encodeMsgpack } from '@myelin/wire'
import type { Scene } from '../scene.ts'
import { inTheEnd, type OpenSubject, some } from '../subject.ts'

export const openNetworks: OpenSubject = async (scene) => {
  const { ben, insider } = scene.cast
  const to = scene.agent.id
  addSamples(scene)
  await insider.mesh?.broadcast('data', some)
  await insider.mesh?.record(ben.id)
  for (const path of ['relay', 'bundle'] as const)
    await insider.mail.send(to, 'data', some, { receipt: 'none', path })
  void insider.network.mix?.probe().catch(() => {})
  const shop = await ben.network.dark.open({
    name: 'shop',
    prepare: (agent) => {
      agent.handle('echo', ({ payload }) => payload)
      agent.topics.subscribe('*', () => {})
    },
  })
  scene.addLiar({ standing: 'service', agent: shop.agent as Scene['agent'] })
  scene.twister.ids.push(shop.agent.id)
  const call = () => scene.agent.request(shop.address, 'echo', some, { timeoutMs: 3000 })
  return {
    generators: [],
    start: async () => void (await inTheEnd('the call of a dark domain', call)),
    work: () => scene.agent.mesh?.broadcast('data', some),
  }
}

/** For what agents send only across routers, or with certificates and authorities. */
function addSamples({ cast, wiretap }: Scene): void {
  const key = publicKeyOf(cast.ben.id)
  for (const type of [
    'mesh-certificate',
    'mesh-record',
    'relay-certificate',
    'relay-record',
    'mix-list',
  ])
    wiretap.add(type, key)
  wiretap.add('htx-record', cast.ben.security.record().encoded)
  wiretap.add('mix-delays', Uint8Array.of(0, 0, 0, 1))
  for (const wish of [0, 1]) wiretap.add('onion-peer', Uint8Array.of(wish))
  wiretap.add('mesh-links', encodeMsgpack({ agents: [key] }))
  wiretap.add('mesh-services', encodeMsgpack({ types: ['echo'], topics: ['team/news'] }))
  wiretap.add('mesh-observe', encodeMsgpack({ secret: key, knock_port: 9, ports: [9] }))
  const seen = '/memory/nowhere'
  const offer = { secret: key, seen, mapping: 'stable', next_port: 9, local: [seen], guesses: true }
  wiretap.add('mesh-punch', encodeMsgpack(offer))
}
