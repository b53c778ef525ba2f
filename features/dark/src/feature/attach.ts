// What dark domains add to every agent. It is apart from the declaration, which every run of the command loads.

import type { Attachment, FeatureSlot, HostOf } from '@myelin/feature'
import { publicKeyOf } from '@myelin/identity'
import { onionRoutes } from '@myelin/onion/feature'
import { darkAddress } from '@myelin/transport/hidden-address'
import { isDarkName } from '../address.ts'
import { AgentDark, type DarkCore } from './agent-dark.ts'
import type { DarkNetwork } from './dark-network.ts'

export function attachDark(
  host: HostOf<Record<never, never>, { readonly core: DarkCore }>,
  slot: Pick<FeatureSlot<{ readonly calling: DarkNetwork }>, 'open'>,
): Attachment & { readonly network: { readonly dark: AgentDark } } {
  const {
    fabric,
    clock,
    core: { isolation },
  } = host
  const dark = new AgentDark(host, async () => (await slot.open()).calling)
  dark.start()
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
  }
}
