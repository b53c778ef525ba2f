// Mixes store nothing: only settings give a peer a part in them, and only a setting ends the part of this agent.

import { type AllDuties, peerFault } from '@myelin/feature'

interface MixLists {
  readonly authorities: readonly string[]
  readonly listed: readonly string[]
}

export function mixDuties(lists: MixLists): Pick<AllDuties, 'end' | 'forgetPeer'> {
  return {
    // No path of this agent takes a peer that is shut out, but those of others do.
    forgetPeer: async (peer) => {
      const parts = [
        { kind: 'list of mixes', setting: 'listed' },
        { kind: 'authorities of mixes', setting: 'authorities' },
      ] as const
      const remaining = parts
        .filter(({ setting }) => lists[setting].includes(peer))
        .map(({ kind, setting }) => {
          return { kind, note: `remove its id from the setting mix.${setting}, and restart` }
        })
      return { ended: [], remaining, unchecked: [] }
    },
    // The mesh would go on sending packets to an agent that has announced a mix.
    end: () => {
      throw peerFault('a mix has nothing stored; to end it, set mix.isOn to false and restart')
    },
  }
}
