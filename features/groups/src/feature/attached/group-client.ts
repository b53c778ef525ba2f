// Calls about groups, with the errors that `agent.groups` has in the agent's own process.

import type { ProgramDoor } from '@myelin/feature'
import { DoorClient } from '@myelin/feature/attached'
import type { Charter } from '../../epochs/charter.ts'
import { GroupError } from '../../errors.ts'
import type { GroupMethods } from '../protocol.ts'

export type GroupClient = DoorClient<GroupMethods>

export function groupClient(door: ProgramDoor<GroupMethods>): GroupClient {
  return new DoorClient(door, {
    refusal: (message, why) => {
      const name = why?.reason === 'invalid_parameter' && why.data?.name
      const code = name === 'group' || name === 'proposal' ? 'GROUP_UNKNOWN' : 'GROUP_INPUT'
      return new GroupError(code, message, { kind: 'usage', ...why })
    },
    classOf: (code) => (code.startsWith('GROUP_') ? GroupError : undefined),
  })
}

/** The parameters for the parts of a charter. Its lists may be any iterables. */
export function charterParams({ admins, invites, isOpen, removed }: Partial<Charter>) {
  return { admins: admins && [...admins], invites, isOpen, removed: removed && [...removed] }
}
