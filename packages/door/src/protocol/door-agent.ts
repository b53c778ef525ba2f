// What the door needs of its agent. An agent inside an app has it, too.

import type {
  Agent,
  AgentMail,
  AgentTopics,
  PublicationHandler,
  Received,
  SubscribeOptions,
} from '@myelin/fabric'
import { type AnycastOptions, NodeError } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'

type Messaging = 'send' | 'sendMany' | 'request' | 'requestStream' | 'stream'

export interface DoorAgent
  extends Pick<
    Agent,
    'id' | 'name' | 'addresses' | 'types' | Messaging | 'handle' | 'handleStream'
  > {
  readonly mail: AgentMail
  readonly topics: AgentTopics
  readonly mesh: DoorMesh | undefined
}

export interface DoorMesh {
  publish(topic: string, payload: unknown, type?: string): Promise<number>
  subscribe(
    topic: string,
    handler: PublicationHandler<never>,
    options?: SubscribeOptions & { readonly serves?: string },
  ): Disposable
  anycast(
    topic: string,
    type: string,
    payload: unknown,
    options?: AnycastOptions,
  ): Promise<Received>
  anycastStream(
    topic: string,
    type: string,
    payload: unknown,
    options?: AnycastOptions,
  ): AsyncIterableIterator<Received>
}

/** Finds the peers that a program names. */
export interface DoorTargets {
  /** Throws `NODE_PEER`. The agent learns an address that the text contains. */
  find(written: string): AgentId
  /** Finds a peer without teaching the agent an address. Undefined if the text is ambiguous. */
  identify(written: string): AgentId | undefined
  /** Finds an agent that limits name. By its id, it need not be known yet. */
  named(written: string): AgentId
  /** Whether the text is a name whose agent has still to be found. */
  isPending?(written: string): boolean
}

/** Throws `NODE_CONFIGURATION` for an agent that is in no mesh. */
export function requireMesh<Mesh>({ mesh }: { readonly mesh: Mesh | undefined }): Mesh {
  if (mesh !== undefined) return mesh
  const message = 'this agent is in no mesh; start it with --mesh, or set mesh.isOn'
  throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
}
