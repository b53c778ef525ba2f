// The mesh as one program of an agent has it: the other programs count as one further member.

import type { Handler, PublicationHandler } from '@myelin/fabric'
import type { LocalProgram } from '@myelin/fabric/local'
import type { AgentMesh } from '@myelin/feature'
import { type LocalPool, localPool } from '@myelin/feature'

type Members = 'publish' | 'broadcast' | 'subscribe' | 'serve' | 'anycast' | 'anycastStream'

export function meshWithPrograms(mesh: AgentMesh, program: LocalProgram): AgentMesh {
  const pool: LocalPool = {
    request: program.request,
    requestStream: program.requestStream,
    serves: (topic, type) =>
      program.hasSubscribers('mesh', { topic, type }) && program.reaches(type),
  }
  const withPool = <Options>(options: Options) => ({ ...options, [localPool]: pool })
  const both = (ofPeers: Disposable, topic: string, handler: PublicationHandler<unknown>) => {
    const subscriptions = new DisposableStack()
    subscriptions.use(ofPeers)
    subscriptions.use(program.subscribeLocally('mesh', topic, handler))
    return subscriptions
  }
  const members: Pick<AgentMesh, Members> = {
    // The mesh goes first, so that what it refuses reaches no program either.
    publish: async (topic, payload, type = 'data') => {
      const peers = await mesh.publish(topic, payload, type)
      if (!program.hasSubscribers('mesh', { topic, type })) return peers
      const failed = await program.publishLocally('mesh', { topic, type, payload })
      return peers + 1 - failed.length
    },
    broadcast: async (type, payload) => {
      const peers = await mesh.broadcast(type, payload)
      if (!program.reaches(type)) return peers
      return peers + 1 - (await program.broadcastLocally(type, payload)).length
    },
    subscribe: (topic, handler, options) => {
      const ofPeers = mesh.subscribe(topic, handler, options)
      const handle = handler as PublicationHandler<unknown>
      const validate = options?.validate
      if (validate === undefined) return both(ofPeers, topic, handle)
      return both(ofPeers, topic, async (one) => (await validate(one)) === 'accept' && handle(one))
    },
    serve: <Payload>(topic: string, type: string, handler: Handler<Payload>) =>
      both(mesh.serve(topic, type, handler), topic, () => {}),
    anycast: (topic, type, payload, options) =>
      mesh.anycast(topic, type, payload, withPool(options)),
    anycastStream: (topic, type, payload, options) =>
      mesh.anycastStream(topic, type, payload, withPool(options)),
  }
  return { ...mesh, ...members }
}
