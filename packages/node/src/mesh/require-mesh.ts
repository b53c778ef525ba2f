import { NodeError } from '@myelin/feature'
import type { AgentMesh } from './agent-mesh.ts'

/** Throws `NODE_CONFIGURATION` for an agent that is in no mesh. */
export function requireMesh({ mesh }: { readonly mesh: AgentMesh | undefined }): AgentMesh {
  if (mesh !== undefined) return mesh
  const message = 'this agent is in no mesh; start it with --mesh, or set mesh.isOn'
  throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
}
