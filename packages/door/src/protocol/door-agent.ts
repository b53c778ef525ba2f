// What the door needs of its agent. An agent inside an app has it, too.

import type {
  Agent,
  AgentMail,
  AgentTopics,
  MessageOptions,
  PublicationHandler,
  Received,
  SubscribeOptions,
} from '@myelin/fabric'
import { NodeError } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { Balance } from '@myelin/overlay/basics'
import type { RequestOptions } from '@myelin/session'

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

/** Options of `anycast`. `timeoutMs` covers all attempts together. */
export interface AnycastOptions extends RequestOptions, MessageOptions {
  /** The default is `nearest`, or `consistent-hash` if there is a key. */
  readonly balance?: Balance | undefined
  /** Calls with the same key go to the same subscriber, from every caller. */
  readonly key?: string | undefined
  /** Lets another subscriber run the call again if the first is lost in the middle of it. */
  readonly isRepeatable?: boolean | undefined
  /** Limits the choice to some subscribers. */
  readonly isFor?: ((agent: AgentId) => boolean) | undefined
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
