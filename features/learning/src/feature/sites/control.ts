// The implementation of the methods in methods.ts.

import { resolve } from 'node:path'
import { base64urlDecode, base64urlEncode } from '@myelin/base'
import { type CallBasics, parameterFault } from '@myelin/feature'
import { controlOf } from '@myelin/feature/methods'
import { statementBytes } from '@myelin/identity'
import type { SitesHost } from './host.ts'
import { siteMethods } from './methods.ts'
import type { OpenSites } from './open-sites.ts'
import { programFault } from './program.ts'

interface Call extends CallBasics {
  readonly host: SitesHost
  readonly slot: { open(): Promise<OpenSites> }
  /** Undefined unless the agent runs as a daemon. */
  readonly service: object | undefined
}

const done = (): Record<never, never> => ({})

export const siteControl = controlOf<typeof siteMethods, Call>(siteMethods, {
  async 'site-join'({ token, ...setup }, { slot, service, peers, within }) {
    const { site } = await slot.open()
    const limit = { timeoutMs: undefined, what: 'joining' }
    const agent = await within(limit, (signal) => site.join(token, setup, signal))
    if (service !== undefined) await site.start()
    return { agent, name: peers.nameOf(agent) }
  },
  'site-change': async (setup, { slot }) => (await slot.open()).site.change(setup).then(done),
  async 'site-leave'(_params, { slot }) {
    const { site } = await slot.open()
    await site.require()
    return await site.leave().then(done)
  },
  'site-status': async (_params, { slot }) =>
    (await import('./site-status.ts')).statusOf((await slot.open()).site),
  'site-program': async (id, { slot }) =>
    (await (await slot.open()).site.programs.find(id)).program,
  'site-allow': async ({ program }, { slot }) => (await slot.open()).site.allow(program).then(done),
  'site-decide': async ({ state, ...id }, { slot }) =>
    (await slot.open()).site.decide(id, state).then(done),
  'site-identity': (_params, { host }) => ({ agent: host.fabric.id }),
  async 'site-sign'({ purpose, statement }, { host, slot }) {
    await (await slot.open()).site.require()
    const bytes = base64urlDecode(statement)
    if (bytes === undefined) throw parameterFault('statement must be base64url')
    return { signature: base64urlEncode(await host.home.keys.sign(statementBytes(purpose, bytes))) }
  },
  async 'site-find'({ names }, { host, peers }) {
    const sites = []
    for (const name of names) {
      const site = await peers.find(name, { mayBeAway: true, mustBeSole: true })
      if (host.judge.gateOf(site) === undefined && !host.judge.awaitsSession(site))
        throw parameterFault(`${site} has not joined this agent; see: myelin trust list`)
      sites.push(site)
    }
    const { listen, announce } = host.core.configuration
    return { home: host.home.path && resolve(host.home.path), sites, listen, announce }
  },
  async 'site-offer'(terms, { slot, signal }) {
    const fault = programFault(terms.program)
    if (fault !== undefined) throw parameterFault(`the program cannot be used: ${fault}`)
    return (await slot.open()).board.offer(terms, signal)
  },
  async 'site-dismiss'({ run }, { slot }) {
    ;(await slot.open()).board.end(run)
    return {}
  },
})
