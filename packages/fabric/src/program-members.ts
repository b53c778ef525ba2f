// Builds the members that a program gets, in an own agent and in an attached one.

import type { MessageTypes } from '@myelin/wire'
import {
  type MeshWithContracts,
  meshWithContracts,
  type WithContracts,
  withContracts,
} from './contracts/contract-members.ts'
import type { MeshMessaging, Messaging } from './messaging.ts'
import { meshWithSpans, withSpans } from './spans/traced-members.ts'

/** A call records its span, checks its contract, and then reaches `inner`, whose functions need no `this`. */
export function programMembers<Members extends Messaging>(
  inner: Members,
  types: MessageTypes,
  closeSignal: AbortSignal,
): WithContracts<Members> {
  return withSpans(withContracts(inner, types, closeSignal), types)
}

/** Does the same for a mesh. */
export function programMesh<Mesh extends MeshMessaging, Options, Registered>(
  inner: Mesh,
  types: MessageTypes,
): MeshWithContracts<Mesh, Options, Registered> {
  return meshWithSpans(meshWithContracts<Mesh, Options, Registered>(inner, types), types)
}
