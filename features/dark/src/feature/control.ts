// The implementation of the control methods for dark domains.

import { type MethodCalls, peerFault, quoted } from '@myelin/feature'
import { controlOf } from '@myelin/feature/methods'
import { anonymityHealth } from '@myelin/onion/routes'
import type { AgentDark } from './agent-dark.ts'
import type { DarkDaemons } from './dark-daemons.ts'
import type { DarkDomain, DomainAgent } from './dark-domains.ts'
import type { DarkServiceState } from './dark-service.ts'
import { callersIn, confirmed, heldIn } from './domain-file.ts'
import { type ControlDarkDomain, type DarkMethods, darkMethods } from './protocol.ts'

interface Call {
  readonly slot: {
    readonly attached: { readonly network: { readonly dark: AgentDark } }
  }
  readonly service: DarkDaemons | undefined
}

const calls: MethodCalls<DarkMethods, Call> = {
  'dark-create': async (options, call) =>
    describe(await (call.service ?? darkOf(call)).open(options)),
  'dark-list': (_params, call) => {
    const { domains, unopened } = darkOf(call)
    const closed = [...unopened].map(([name, reason]) => ({ name, reason }))
    return { domains: domains.map(describe), ...(closed.length > 0 && { closed }) }
  },
  'dark-resolve': async ({ address }, call) => await darkOf(call).resolve(address),
  'dark-invite': async ({ name, caller }, call) => ({
    address: await domainOf(call, name).invite(caller),
  }),
  'dark-revoke': async ({ name, caller }, call) => {
    const domain = domainOf(call, name)
    await domain.revoke(caller)
    return describe(domain)
  },
  'dark-confirm': async ({ name, caller }, call) => {
    const file = await darkOf(call).changeCallers(name, (before) => confirmed(before, caller))
    return { callers: callersIn(file), held: heldIn(file) }
  },
  'dark-remove': async ({ name }, call) => {
    const address = darkOf(call).domains.find((one) => one.name === name)?.address ?? name
    await darkOf(call).remove(name)
    return { address }
  },
}

/** A daemon opens its domains after it has started, and would deny them meanwhile. */
const waiting = Object.entries(calls).map(([name, run]) => [
  name,
  async (params: never, call: Call) => {
    await call.service?.ready
    return await run(params, call)
  },
])

export const darkControl = controlOf<typeof darkMethods, Call>(
  darkMethods,
  Object.fromEntries(waiting),
)

function darkOf({ slot }: Call): AgentDark {
  return slot.attached.network.dark
}

function domainOf(call: Call, name: string): DarkDomain<DomainAgent> {
  const found = darkOf(call).domains.find((domain) => domain.name === name)
  if (found !== undefined) return found
  const reason = darkOf(call).unopened.get(name)
  if (reason !== undefined) throw peerFault(`the domain ${quoted(name)} is closed: ${reason}`)
  const mend = 'list the domains of this agent with: myelin dark list'
  throw peerFault(`there is no domain ${quoted(name)}; ${mend}`)
}

function describe(domain: DarkDomain<DomainAgent>): ControlDarkDomain {
  const { name, address, agent, isPrivate, callers, held, state } = domain
  const refused = Object.values(state?.refused ?? {}).reduce((sum, count) => sum + count, 0)
  return {
    name,
    address,
    agent: agent.id,
    home: agent.configuration.home,
    isPrivate,
    callers,
    ...(held.length > 0 && { held }),
    ...reachOf(state),
    answered: state?.answered ?? 0,
    refused,
    workBits: state?.workBits ?? 0,
  }
}

function reachOf(
  state: DarkServiceState | undefined,
): Pick<ControlDarkDomain, 'points' | 'fault' | 'anonymity'> {
  if (state === undefined) return { points: 0 }
  const { points, fault, candidates } = state
  if (fault !== undefined) return { points: 0, fault }
  const line = anonymityHealth('its host', candidates)
  return { points, anonymity: { candidates, isEnough: line.state === 'ok', says: line.says } }
}
