// The view "Jobs" of the dashboard.

import {
  type DashboardView,
  pageOfList,
  type ViewNeeds,
  type ViewPage,
  type ViewRequest,
} from '@myelin/feature'
import { hasCode } from '../../errors.ts'
import type { Jobs } from '../agent-jobs.ts'
import type { JobsHost } from '../host.ts'
import { actOnJobs } from './actions.ts'
import { askingCards, askingMax, needsAt, unknownCard } from './job-needs.ts'
import { jobPage } from './job-page.ts'
import { type Place, placeNamed, placesOf } from './places.ts'
import { queuesPage } from './queues-page.ts'
import { StoreWatch } from './store-watch.ts'

export function jobsView(jobs: Jobs, host: JobsHost): DashboardView {
  const stores = new Map<string, StoreWatch>()
  const storeOf = (place: Place): StoreWatch => {
    const key = `${place.name} ${place.at}`
    const store = stores.get(key) ?? new StoreWatch(place, host.clock)
    stores.set(key, store)
    return store
  }
  return {
    isUsed: async () => {
      const [first, second] = await placesOf(jobs, host)
      if (second !== undefined || first?.at !== host.fabric.id) return true
      return jobs.workers.all.length > 0 || (await first.queues()).length > 0
    },
    page: async (request) => {
      const places = await placesOf(jobs, host)
      const store = storeOf(placeNamed(places, request.query.at || undefined))
      const [kind, id] = request.path
      if (kind === undefined)
        return await queuesPage(store, { ...request, places, nowMs: host.clock.wallMs() })
      if (kind === 'asking') return await askingPage(store, request)
      if (kind !== 'job' || id === undefined) return undefined
      const job = await store.place.status(id).catch((error) => {
        if (!hasCode(error, 'JOB_UNKNOWN') && !hasCode(error, 'JOB_INPUT')) throw error
      })
      return job ? await jobPage(store, job, request) : undefined
    },
    needs: async () => {
      const all = await Promise.all(
        (await placesOf(jobs, host)).map((place) => latestNeeds(storeOf(place))),
      )
      return {
        cards: all.flatMap(({ cards }) => cards),
        more: all.flatMap(({ more = [] }) => more),
      }
    },
    act: async (name, given) =>
      await actOnJobs(jobs, placeNamed(await placesOf(jobs, host), given.at), name, given),
  }
}

/** A store that is slow or away holds up no other, and keeps the cards that it had. */
async function latestNeeds(store: StoreWatch): Promise<ViewNeeds> {
  const { value, says, isLate } = await store.readings.of('needs', undefined, () => needsAt(store))
  if (value !== undefined && !isLate) return value
  const unknown = unknownCard(store.place, 'does not tell whether jobs wait there', says)
  return { ...value, cards: [unknown, ...(value?.cards ?? [])] }
}

async function askingPage(store: StoreWatch, request: ViewRequest): Promise<ViewPage> {
  const { place } = store
  const { found } = await store.asking(await place.queues())
  const { items, links } = pageOfList(found, { ...request, size: askingMax })
  const cards = await askingCards(store, items)
  return {
    title: 'Jobs that wait for an answer',
    parents: [{ label: 'Jobs', to: { query: { at: place.name } } }],
    summary: [found.length, ` at ${place.name}.`],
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
