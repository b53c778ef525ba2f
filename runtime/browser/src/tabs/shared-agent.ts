// The agent of a page with a home, which all tabs of the site share (docs/guides/web-pages.md#several-tabs).

import { exceptionPrinter } from '@myelin/base/exceptions'
import { type CloseOptions, FabricError } from '@myelin/fabric'
import { Drain } from '@myelin/mail/reading'
import { websocketClient } from '@myelin/transport/browser'
import { builtInMessageTypes } from '@myelin/wire'
import { type AgentOptions, addTrust, closeAll, type Platform } from '../assembly.ts'
import { BrowserAgent } from '../browser-agent.ts'
import { BrowserError } from '../errors.ts'
import { openSharedHome } from '../home/home.ts'
import { lockHome } from '../home/locks.ts'
import { pageClock } from '../page-clock.ts'
import type { End, TabFeature, TabParts } from '../page-feature.ts'
import { Election, type ElectionParts } from './election.ts'
import { Hub } from './hub.ts'
import { hurriedClock } from './hurried-clock.ts'
import { Presence } from './presence.ts'
import { Seat } from './seat.ts'
import { tabMembers, tabServices } from './tab-members.ts'

interface SharedOptions extends AgentOptions {
  readonly home: string
  readonly features: readonly TabFeature[]
}

type Tab = Omit<ElectionParts, 'openHub' | 'failed'>

export async function openSharedAgent(
  options: SharedOptions,
  platform: Platform,
): Promise<BrowserAgent> {
  const clock = hurriedClock(pageClock())
  const { home, logger = exceptionPrinter(clock) } = options
  const ends: End[] = [await lockHome(home, 'shared')]
  const [seat, drain, presence] = [new Seat(logger), new Drain(clock), new Presence(home)]
  const tab: Tab = { home, clock, logger, seat, drain, presence, types: builtInMessageTypes() }
  const election = new Election({
    ...tab,
    openHub: (deposed) => openHub(tab, { options: { ...options, logger }, platform, deposed }),
    failed: (error) => {
      seat.close(error)
      void close({ drainMs: 0 }).catch(() => {})
    },
  })
  ends.push((closing) => {
    const message = 'the agent is closed; create another'
    seat.close(new FabricError('FABRIC_CLOSED', message, { kind: 'usage' }))
    return election.close(closing)
  })
  const close = async (closing: CloseOptions): Promise<void> => {
    election.resign()
    const drains = [drain, seat.current?.fabric?.drain]
    await Promise.all(drains.map((one) => one?.run(closing.drainMs)))
    await closeAll(ends, closing)
  }
  try {
    const { fabric } = await seat.use((holder) => holder)
    const members = tabMembers({ ...tab, close })
    if (fabric === undefined) await addTrust(members.trust, options.trust, clock)
    const agent = new BrowserAgent(members)
    const ownFabric: TabParts['ownFabric'] = () => seat.current?.fabric
    const parts = { members, services: tabServices(seat), clock, ends, ownFabric }
    for (const feature of options.features) Object.assign(agent, feature.inEachTab(parts))
    return agent
  } catch (error) {
    await close({ drainMs: 0 })
    throw error
  }
}

function openHub(
  tab: Tab,
  given: { readonly options: SharedOptions; readonly platform: Platform; deposed(): void },
): Promise<Hub> {
  const { home, seat } = tab
  const { options, platform, deposed } = given
  const before = seat.id
  const openHome: Platform['openHome'] = async (_, parts) => {
    const opened = await openSharedHome(home, parts, deposed)
    if (before === undefined || opened.keys.agent === before) return opened
    await opened.close()
    throw new BrowserError('BROWSER_HOME', 'the data of this site was deleted; load the page again')
  }
  const transport = websocketClient({ setTimer: tab.clock.setTimer })
  // A later holder must not trust again an agent that has been removed since.
  const trust = before === undefined ? options.trust : undefined
  return Hub.open({
    ...tab,
    isTakeover: before !== undefined,
    options: { ...options, trust },
    platform: { ...platform, openHome, transport },
  })
}
