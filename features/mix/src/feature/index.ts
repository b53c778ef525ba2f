// Mixes as a feature of an agent.

import type { AllDuties, Feature, HostOf } from '@myelin/feature'
import type { MailRelay, SealedPathParts } from '@myelin/mail'
import { type OnionCore, onionRoutes } from '@myelin/onion/feature'
import type { AgentMix } from './agent-mix.ts'
import { delaysType, listType, noMix, packetType } from './names.ts'
import type { MixMethods } from './protocol.ts'
import { mixSettings } from './settings.ts'

export interface MixNetwork {
  /** Mixes, which hide whose mail arrives where (docs/guides/hiding/mixnet.md). */
  readonly mix: AgentMix | undefined
}

/** What mixes use of the agent's part in relays. */
interface MixRelay {
  readonly service: MailRelay | undefined
  readonly recordOf: SealedPathParts['recordOf']
  readonly quietRefusalOf: SealedPathParts['refusalOf']
  takeMixed(sealed: Uint8Array): Promise<string | undefined>
}

interface Shape {
  readonly attached: {
    readonly network: MixNetwork
    readonly offers: { readonly mix: boolean; readonly isStrict: boolean; readonly sphinx: boolean }
  }
  readonly core: OnionCore & {
    readonly relay: MixRelay | undefined
    checkAnonymousPath(path: string): void
  }
  readonly methods: MixMethods
}

type Settings = { readonly mix: typeof mixSettings }
type Host = HostOf<Settings, Shape>

interface RunningMix {
  readonly mix: AgentMix
  close(): void
}

export const mixes: Feature<RunningMix, Settings, Shape> = {
  name: 'mix',
  needs: [onionRoutes],
  settings: { mix: mixSettings },
  reservedTypes: [packetType, delaysType, listType],
  isConfigured,
  attach: async (host, slot) => {
    const { isOn, mode } = host.settings.mix
    // Without mixes, strict mail has to wait rather than go directly.
    if (host.core.configuration.mesh.isOn || mode === 'strict') await preferMixes(host)
    return {
      network: {
        get mix() {
          return slot.running?.mix
        },
      },
      offers: { mix: isOn, isStrict: isOn && mode === 'strict', sphinx: isOn },
    }
  },
  open,
  control: async () => (await import('./control.ts')).mixControl,
  commandGroups: { mix: 'The mixnet, which hides whose mail arrives where' },
  commands: {
    'mix status': async () => (await import('./commands/status.ts')).mixStatus,
    'mix request': async () => (await import('./commands/request.ts')).mixRequest,
    'mix audit': async () => (await import('./commands/audit.ts')).mixAudit,
  },
}

function isConfigured({ core, settings }: Host): boolean {
  const { isOn, view } = core.configuration.mesh
  return isOn && view === 'full' && settings.mix.isOn
}

/** It holds before the agent listens, so mail that is sent before the feature opens waits for the mixes. */
async function preferMixes(host: Host): Promise<void> {
  const { fabric, core, home, settings } = host
  const { takesMixes } = await import('./mail-choice.ts')
  const choice = { mode: settings.mix.mode, trust: home.trust }
  fabric.mailbox.prefer((to) =>
    takesMixes({ ...choice, agent: { fabric, mesh: core.mesh } }, to) ? 'mix' : undefined,
  )
}

async function open(host: Host): Promise<RunningMix & AllDuties> {
  const { core, home, clock, random, logger } = host
  const { mesh, relay, mailKeys } = core
  if (!isConfigured(host) || mesh === undefined || relay === undefined) throw noMix()
  const { AgentMix, openAgentMix } = await import('./agent-mix.ts')
  const { mixDuties } = await import('./duties.ts')
  const { agent, draw } = await host.use(onionRoutes).open()
  const mix = await openAgentMix({
    ...host.settings.mix,
    agent,
    draw,
    mailKeys,
    clock,
    random,
    logger,
    signer: home.keys,
    recordOf: relay.recordOf,
    refusalOf: relay.quietRefusalOf,
    take: relay.takeMixed,
    onService: () => core.checkAnonymousPath('requests through mixes'),
    relay: relay.service,
    run: { number: mesh.offer.run, isFirst: home.isNew },
  })
  return {
    ...mixDuties(host.settings.mix),
    mix,
    health: () => AgentMix.healthOf(mix),
    close: () => mix[Symbol.dispose](),
  }
}
