// The methods that a program calls at an embedded agent.

import { withDeadline } from '@myelin/base'
import type { Fields } from '@myelin/base/check'
import { systemClock as clock } from '@myelin/base/system'
import type { PeerInfo } from '@myelin/fabric'
import { type CallBasics, checkParams } from '@myelin/feature'
import { groupControl } from '../../../features/groups/src/feature/control.ts'
import { vaultControl } from '../../../features/vault/src/feature/control.ts'
import { forbidden, misuse } from '../../../packages/door/src/protocol/door-faults.ts'
import type { DoorRights } from '../../../packages/door/src/serving/door-rights.ts'
import {
  type AskedCall,
  fitted,
  type PermittedMethod,
  readCall,
} from '../../../packages/door/src/serving/permitted-method.ts'
import { ownMethods } from '../../../runtime/daemon/src/control/own-methods.ts'
import type { AppAgent } from './app-agent.ts'

/** As for a request. */
const usualTimeoutMs = 60_000

type Call = CallBasics & AppAgent
type Method = (params: never, call: Call) => unknown

const ownCalls = {
  status: (_: object, { agent }: Call) => ({
    agent: agent.id,
    name: agent.name,
    addresses: [],
    peers: agent.peers().length,
    traffic: agent.stats().traffic,
  }),
  peers: (_: object, call: Call) => ({ peers: call.agent.peers().map(describePeer) }),
  join: async (
    { token, roles, timeoutMs }: { token: string; roles?: string[]; timeoutMs?: number },
    { agent, names, within }: Call,
  ) => {
    const issuer = await within({ timeoutMs, what: 'joining' }, (signal) =>
      agent.join(token, { signal, ...(roles && { roles }) }),
    )
    const peer = agent.peers().find((one) => one.agent === issuer)
    const name = peer?.name ?? agent.sessions.known(issuer)?.name ?? ''
    await names.keep(issuer, name)
    return { agent: issuer, name, ...(peer && describePeer(peer)) }
  },
  'trust-list': (_: object, { agent, names }: Call) => ({
    entries: agent.trust.list().map((entry) => ({ ...entry, ownName: names.of(entry.agent) })),
  }),
  'trust-remove': async ({ agent: written }: { agent: string }, { agent, names }: Call) => {
    const peer = names.find(written)
    const entry = agent.trust.get(peer)
    await agent.trust.remove(peer)
    return { entry }
  },
} satisfies Partial<Record<keyof typeof ownMethods, Method>>

/** Those that programs have at any agent, and two by which a class that has only `call` sends and hears. */
const groupNames = `create list invite withdraw accept decline remove promote elect leave forget propose vote votes
  send next`
const vaultNames = `list create join decline keys permit consents check prove forget clean open get updates
  set delete add append transaction commit history changes ask conflicts recover owners hand-over sync version has`

const methods = new Map([
  ...Object.entries<Method>(ownCalls).map(
    ([name, run]) =>
      [name, { schema: Reflect.get(ownMethods, name).params as Fields, run }] as const,
  ),
  ...featureMethods('group', groupNames, groupControl, ({ agent }) => agent.groups),
  ...featureMethods('vault', vaultNames, vaultControl, ({ agent }) => agent.vault),
])

function featureMethods(
  kind: string,
  names: string,
  { schemas, calls }: { readonly schemas: object; readonly calls: object },
  runningOf: (call: Call) => object,
) {
  return names.split(/\s+/).map((ending) => {
    const name = `${kind}-${ending}`
    const run: Method = (params, call) => {
      const slot = { open: async () => runningOf(call) }
      return Reflect.get(calls, name)(params, { ...call, slot, host: { fabric: call.agent } })
    }
    return [name, { schema: Reflect.get(schemas, name) as Fields, run }] as const
  })
}

/** Throws if there is no such method, or its parameters cannot be read. */
export function methodFor(
  app: AppAgent,
  rights: DoorRights,
  asked: AskedCall,
  connection: AbortSignal,
): PermittedMethod {
  const { type: name } = asked
  const method = methods.get(name)
  if (method === undefined) {
    const known = [...methods.keys()].join(', ')
    throw misuse(`an embedded agent has no call "${name.slice(0, 80)}"; use one of ${known}`)
  }
  const check = () => {
    if (rights.isNarrowed) throw forbidden(`call "${name}"`)
  }
  check()
  const { params, values, encode } = readCall(asked)
  return {
    check,
    run: async (signal) => {
      const problem = checkParams(name, method.schema, params)
      if (problem !== undefined) throw problem
      return await method.run(params as never, callOf(app, { signal, connection, values }))
    },
    encode: (result) => fitted(asked, encode(result)),
  }
}

function callOf(app: AppAgent, own: Pick<CallBasics, 'signal' | 'connection' | 'values'>): Call {
  const { agent, names } = app
  return {
    ...app,
    ...own,
    isOwner: true,
    timeoutMs: usualTimeoutMs,
    peers: {
      // By its id, a member of a group or vault need not be an agent that this one has joined.
      target: (written) => names.named(written),
      find: async (written) => names.named(written),
      member: (written) =>
        written === agent.id || written === agent.name ? agent.id : names.named(written),
      any: (written) => names.identify(written),
      nameOf: (id) => names.of(id),
    },
    callMethod: (name) => Promise.reject(misuse(`an embedded agent has no method "${name}"`)),
    within: async ({ timeoutMs = usualTimeoutMs, what }, work) => {
      const stop = new AbortController()
      try {
        const running = work(AbortSignal.any([own.signal, stop.signal]))
        return await withDeadline(running, { clock, timeoutMs, signal: own.signal, what })
      } finally {
        stop.abort()
      }
    },
  }
}

function describePeer({ agent, name, roles, direction, transport, security }: PeerInfo): object {
  return { agent, name, roles, direction, transport, security }
}
