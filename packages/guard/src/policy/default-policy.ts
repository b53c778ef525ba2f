// The built-in roles. A refusal suggests the first one that would allow the message, so they stand in
// the order of their rights, the least first.

import { everyCapability, namedOnly, type Policy, type RoleRules } from './policy.ts'

/** These tell of third agents, carry their traffic or decide for them. */
const typesOfMembers = [
  'assistant-lease',
  'assistant-letter',
  'assistant-progress',
  'assistant-roster',
  'assistant-team',
  'bundle',
  'cluster-proposal',
  'cluster-vote',
  'mesh-*',
  'mix-delays',
  'mix-list',
  'mix-packet',
  'onion',
  'onion-visit',
  'topic-read',
  'tunnel',
]

/** These concern only the two agents, or what an owner has offered to the peer by name. */
const pairTypes = ['*', 'mesh-observe', 'mesh-punch', 'mesh-services', 'mesh-share', 'vault-parcel']

const peer: RoleRules = {
  sends: [...pairTypes, 'bundle'],
  receives: pairTypes,
  except: typesOfMembers,
}

/** With those of members, these are all types of the agent's own features. */
const typesOfFeatures = [
  'cluster-claim',
  'cluster-frame',
  'discovery',
  'group-frame',
  'htx-record',
  'mixed-mail',
  'myelin-job-*',
  'onion-peer',
  'relay-*',
  'score-call',
  'threshold-call',
  'vault-invitation',
  'vault-parcel',
  'vault-question',
]

const liveness = ['heartbeat', 'echo', 'ping', 'pong', 'mesh-*']
const fromWorker = [
  'coordination',
  'status-update',
  'neural-update',
  ...liveness,
  'myelin-job-work',
  'myelin-site',
]
const toWorker = [
  'coordination',
  'task-assignment',
  'status-update',
  ...liveness,
  'myelin-job-submit',
]
const colleagueTypes = ['assistant-*', 'relay-*', 'tunnel']

/** The default roles. A configured policy replaces them. */
export const defaultPolicy: Policy = {
  /** Exchanges messages, streams and mail with this agent, and submits jobs of its own. */
  peer,
  /** A peer that gets publications and broadcasts. */
  subscriber: { ...peerWith({ sends: ['topic-read'] }), subscribes: true },
  /** A peer whose publications this agent reads. */
  publisher: { ...peerWith({ receives: ['topic-read'] }), publishes: true },
  /** A peer that reads the jobs of others, and answers their questions. */
  approver: peerWith({ sends: ['myelin-job-approve'] }),
  /** A peer that asks a model. */
  'model-user': { ...peer, capabilities: ['forward-propagation'] },
  /** A peer that also changes the weights of a model. */
  'model-trainer': { ...peer, capabilities: everyCapability },
  /** A peer that serves layers of a language model to this agent, and so sees its text. It may ask no model. */
  'model-server': { ...peer, capabilities: everyCapability },
  /** Only observes. */
  observer: {
    sends: ['ping', 'pong', 'echo', 'mesh-*'],
    receives: ['status-update', ...liveness],
  },
  /** Gets tasks and reports results. */
  worker: { sends: fromWorker, receives: toWorker },
  /** A peer for which this agent works. Unlike a coordinator, it is no part of the mesh. */
  dispatcher: peerWith({ sends: ['coordination', 'mesh-jobs'], receives: ['myelin-job-work'] }),
  /** Distributes tasks and collects results. */
  coordinator: { sends: toWorker, receives: fromWorker },
  /** A full member may use everything, including custom types. */
  member: {
    sends: ['*', ...namedOnly.sends],
    receives: ['*', ...namedOnly.receives],
    capabilities: everyCapability,
  },
  /** A peer with the capabilities of its certificate. In a broker, the key of the queues gives it the rest. */
  certified: { ...peerWith({ sends: ['myelin-job-broker'] }), capabilities: everyCapability },
  /**
   * Stores encrypted mail for this agent, or lets this agent store some, without being able to read
   * it.
   */
  relay: { sends: ['relay-*'], receives: ['relay-*'] },
  /** A machine of a colleague, which carries letters and leases of assistants. */
  'assistants-only': {
    sends: colleagueTypes,
    receives: colleagueTypes,
    resources: ['topic/myelin/assistants'],
  },
  /** Calls an agent in a dark domain. */
  guest: peer,
  /** A user of a website. It reaches the handlers of the program, and no queue or other feature. */
  visitor: { sends: ['*'], receives: ['*'], except: [...typesOfMembers, ...typesOfFeatures] },
  /** A dark domain that this agent calls. It only answers. */
  service: { ...peer, sends: [] },
}

function peerWith({ sends = [], receives = [] }: Partial<RoleRules>): RoleRules {
  return { ...peer, sends: [...peer.sends, ...sends], receives: [...peer.receives, ...receives] }
}
