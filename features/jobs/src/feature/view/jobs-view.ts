// The view "Jobs" of the dashboard.

import {
  type DashboardView,
  pageOfList,
  type ViewNeeds,
  type ViewPage,
  type ViewRequest,
} from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { jobIdPattern } from '../../job-rules.ts'
import type { Jobs } from '../agent-jobs.ts'
import type { JobsHost } from '../host.ts'
import { PeerSource } from '../peer-source.ts'
import { actOnJobs } from './actions.ts'
import { askingCards, askingMax, needsAt, unknownCard } from './job-needs.ts'
import { absentJobPage, jobPage } from './job-page.ts'
import { type Location, locationNamed, locationsOf } from './locations.ts'
import { queuesPage } from './queues-page.ts'
import { StoreWatch } from './store-watch.ts'

export function jobsView(jobs: Jobs, host: JobsHost): DashboardView {
  const stores = new Map<string, StoreWatch>()
  const storeOf = (location: Location): StoreWatch => {
    const key = `${location.name} ${location.at}`
    const store = stores.get(key) ?? new StoreWatch(location, host.clock)
    stores.set(key, store)
    return store
  }
  return {
    isUsed: async () => {
      const [first, second] = await locationsOf(jobs, host)
      if (second !== undefined || first?.at !== host.fabric.id) return true
      return jobs.workers.all.length > 0 || (await first.queues()).length > 0
    },
    page: async (request) => {
      const locations = await locationsOf(jobs, host)
      const store = storeOf(locationNamed(locations, request.query.at || undefined))
      const [kind, id] = request.path
      if (kind === undefined) {
        const look = { ...request, locations, nowMs: host.clock.wallMs(), keepers: keepersOf(jobs) }
        return await queuesPage(store, look)
      }
      if (kind === 'asking') return await askingPage(store, request)
      if (kind !== 'job' || id === undefined || !jobIdPattern.test(id)) return undefined
      const job = await store.location.find(id)
      return job ? await jobPage(store, job, request) : absentJobPage(store.location, id)
    },
    needs: async ({ nameOf }) => {
      const all = await Promise.all(
        (await locationsOf(jobs, host)).map((location) => latestNeeds(storeOf(location), nameOf)),
      )
      return {
        cards: all.flatMap(({ cards }) => cards),
        more: all.flatMap(({ more = [] }) => more),
        outcomes: Object.assign({}, ...all.map(({ outcomes }) => outcomes)),
        checks: all.flatMap(({ checks = [] }) => checks),
      }
    },
    act: async (name, given) => {
      const store = storeOf(locationNamed(await locationsOf(jobs, host), given.at))
      try {
        return await actOnJobs(jobs, store.location, name, given)
      } finally {
        store.searches.forget()
      }
    },
  }
}

function keepersOf({ workers }: Jobs): readonly AgentId[] {
  const sources = workers.all.flatMap(({ sources }) => [...sources])
  return [...new Set(sources.flatMap((one) => (one instanceof PeerSource && one.keeper) || []))]
}

/** A store that is slow or away holds up no other, and keeps the cards that it had. */
async function latestNeeds(store: StoreWatch, nameOf: ViewRequest['nameOf']): Promise<ViewNeeds> {
  const { value, says, isLate } = await store.readings.of('needs', undefined, () =>
    needsAt(store, nameOf),
  )
  if (value !== undefined && !isLate) return value
  const unknown = unknownCard(store.location, 'does not tell whether jobs wait there', says)
  return { ...value, cards: [unknown, ...(value?.cards ?? [])] }
}

async function askingPage(store: StoreWatch, request: ViewRequest): Promise<ViewPage> {
  const { location } = store
  const { found } = await store.asking(await location.queues())
  const { items, links } = pageOfList(found, { ...request, size: askingMax })
  const cards = await askingCards(store, items, request.nameOf)
  return {
    title: 'Jobs that wait for an answer',
    parents: [{ label: 'Jobs', to: { query: { at: location.name } } }],
    summary: [found.length, ` at ${location.name}.`],
    blocks: [
      {
        kind: 'cards',
        id: 'asking',
        title: 'The oldest first',
        cards,
        ...links,
        empty: 'None waits.',
      },
    ],
  }
}
