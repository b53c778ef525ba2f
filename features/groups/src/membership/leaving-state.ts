// The state of an agent that has learned of the end of its membership without the commit. Pure.

import type { AgentId } from '@myelin/identity'
import type { ClientState } from 'ts-mls/clientState.js'
import { removeLeafNode } from 'ts-mls/ratchetTree.js'
import { toLeafIndex } from 'ts-mls/treemath.js'
import { charterOf, encodeCharter } from '../epochs/charter.ts'
import { agentsOf } from '../member.ts'

/** It is what the MLS library makes of that commit, with the charter of a removal if it was one. */
export function stateWithout(self: AgentId, state: ClientState, isRemoved: boolean): ClientState {
  const { groupContext, privatePath } = state
  const before = charterOf(state)
  const admins = before.admins.filter((admin) => admin !== self)
  const charter = { ...before, admins, removed: [...new Set([...before.removed, self])] }
  const { extensions } = groupContext
  return {
    ...state,
    groupContext: {
      ...groupContext,
      extensions: isRemoved ? encodeCharter(charter, extensions) : extensions,
    },
    ratchetTree:
      agentsOf(state.ratchetTree).size > 1
        ? removeLeafNode(state.ratchetTree, toLeafIndex(privatePath.leafIndex))
        : state.ratchetTree,
    groupActiveState: { kind: 'removedFromGroup' },
  }
}
