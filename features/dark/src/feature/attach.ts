// What dark domains add to every agent. It is apart from the declaration, which every run of the command loads.

import type { Attachment, FeatureSlot, HostOf } from '@myelin/feature'
import { publicKeyOf } from '@myelin/identity'
import { onionRoutes } from '@myelin/onion/feature'
import { darkAddress } from '@myelin/transport/hidden-address'
import { isDarkName } from '../address.ts'
import { AgentDark, type DarkCore } from './agent-dark.ts'
import { CalledDomains } from './called-domains.ts'
import type { DarkNetwork } from './dark-network.ts'

export async function attachDark(
  host: HostOf<Record<never, never>, { readonly core: DarkCore }>,
  slot: Pick<FeatureSlot<{ readonly calling: DarkNetwork }>, 'open'>,
): Promise<Attachment & { readonly network: { readonly dark: AgentDark } }> {
  const {
    fabric,
    clock,
    core: { isolation },
  } = host
  const network = async (): Promise<DarkNetwork> => (await slot.open()).calling
  const called = await CalledDomains.open(host, network)
  const dark = new AgentDark(host, called, network)
  host.use(onionRoutes).attached.openPlace = async () => {
    const { MeetingPlace } = await import('../meeting-place.ts')
    return new MeetingPlace({ agent: publicKeyOf(fabric.id), clock })
  }
  return {
    network: { dark },
    transports: [dark.transport],
    isolated: isolation && {
      transport: isolation.transport(dark.calls),
      address: darkAddress(fabric.id),
    },
    isKeyName: isDarkName,
    vouch: (peer) => dark.vouch(peer),
    health: async () => dark.ownHealth(),
    forgetPeer: (peer) => called.forget(peer),
    close: () => called[Symbol.asyncDispose](),
  }
}
