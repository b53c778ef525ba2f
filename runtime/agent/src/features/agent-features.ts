// Runs the features of one agent, all in the same way, and asks them for their duties.

import { describeError, withDeadline } from '@myelin/base'
import type { Agent } from '@myelin/fabric'
import type {
  AnyFeature,
  Attachment,
  DashboardSection,
  Feature,
  FeatureHealth,
  FeatureShape,
  Forgetting,
  GroupMembers,
  RemainingParts,
  RunningMesh,
  Supplied,
} from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { StreamTransport } from '@myelin/transport'
import { isFeatureType, keepTypesForFeatures } from '@myelin/wire'
import { featureFault } from './declaration-check.ts'
import { isBuiltIn, isOffInFipsMode } from './feature-list.ts'
import { typeNamesOf } from './name-conflicts.ts'
import { type SharedHost, Slot } from './slot.ts'

/** The features of an agent: the built-in ones, and those that `createAgent` was given (docs/guides/programs/writing-a-feature.md). */
export interface AgentFeatures {
  /** The names of all features, and whether each is loaded. */
  list(): readonly { readonly name: string; readonly isOpen: boolean }[]
  /** Opens a feature if it is not open yet, and returns what its `open` has returned. */
  open<Running extends object, Settings extends GroupMembers, Shape extends FeatureShape>(
    feature: Feature<Running, Settings, Shape>,
  ): Promise<Running>
  /** What the open features say of themselves, and a fault for each that could not be opened. */
  health(): Promise<readonly FeatureHealth[]>
  /** Ends the part of a removed agent in all features as far as this agent may, as `myelin trust remove` does. */
  forgetPeer(peer: AgentId): Promise<Required<RemainingParts>>
  /** Ends a feature that has an `end`, and deletes its stores. */
  end(feature: AnyFeature): Promise<void>
}

type Route = NonNullable<Attachment['route']>

const forgetMs = 60_000

export class FeatureRunner implements AgentFeatures {
  readonly features: readonly AnyFeature[]
  readonly #host: SharedHost
  readonly #slots: readonly Slot[]
  #meshSlot: Slot | undefined

  constructor(features: readonly AnyFeature[], host: SharedHost) {
    this.features = features
    this.#host = host
    this.#slots = features.map((one) => new Slot(one, host, (other) => this.slotOf(other)))
  }

  list(): readonly { readonly name: string; readonly isOpen: boolean }[] {
    return this.#slots.map(({ feature, running }) => ({
      name: feature.name,
      isOpen: running !== undefined,
    }))
  }

  async open<Running extends object>(feature: AnyFeature): Promise<Running> {
    return (await this.slotOf(feature).openAnew()) as Running
  }

  async health(): Promise<readonly FeatureHealth[]> {
    const reports = this.#slots.map(async (slot) =>
      (await slot.health()).map((line) => ({ ...line, about: slot.feature.name })),
    )
    return (await Promise.all(reports)).flat()
  }

  async end(feature: AnyFeature): Promise<void> {
    await this.slotOf(feature).end()
  }

  /** Converts the stores of a home that has the version `found`. */
  async migrate(found: number): Promise<void> {
    for (const { feature, host } of this.#slots) await feature.migrate?.(host as never, found)
  }

  /** Adds the members of the features to the agent. Throws `NODE_FEATURE` for a name that is taken. */
  async attach(agent: { readonly network: object; readonly topics: object }): Promise<void> {
    const { types, mailbox, hiding } = this.#host.fabric
    for (const feature of this.features) requireFreeTypes(feature, types)
    const names = this.features.flatMap(typeNamesOf)
    keepTypesForFeatures(types, names)
    // Unread mail goes to a handler as soon as there is one, and would open a feature that is half attached.
    for (const type of names) mailbox.limitHandler(type, () => false)
    for (const slot of this.#slots) await slot.attach()
    this.#meshSlot = this.#slots.find((one) => isBuiltIn(one.feature) && one.attached.mesh)
    for (const { attached } of this.#slots)
      if (attached.hides) hiding.sources.push((peer) => attached.hides?.(peer) === true)
    for (const { attached, feature } of this.#slots) {
      addMembers(agent, attached.members ?? {}, feature)
      addMembers(agent.network, attached.network ?? {}, feature)
      addMembers(agent.topics, attached.topics ?? {}, feature)
    }
    for (const type of names) mailbox.limitHandler(type, undefined)
  }

  /** Adds their members to an `AgentFabric`. Those of a subclass stay. */
  adapt(adapter: object): void {
    for (const { attached } of this.#slots)
      for (const [name, value] of Object.entries(attached.adapter ?? {}))
        if (!(name in adapter)) Object.defineProperty(adapter, name, { value, configurable: true })
  }

  get transports(): readonly StreamTransport[] {
    return this.#slots.flatMap(({ attached }) => attached.transports ?? [])
  }

  get datagramTransport(): Attachment['datagramTransport'] {
    return this.#slots.find(({ attached }) => attached.datagramTransport)?.attached
      .datagramTransport
  }

  get isolated(): Attachment['isolated'] {
    return this.#slots.find(({ attached }) => attached.isolated !== undefined)?.attached.isolated
  }

  get mesh(): RunningMesh | undefined {
    return this.#meshSlot?.attached.mesh?.()
  }

  get offers(): NonNullable<Attachment['offers']> {
    return Object.assign({}, ...this.#slots.map(({ attached }) => attached.offers))
  }

  hides(peer: AgentId): boolean {
    return this.#host.fabric.hiding.hides(peer)
  }

  isKeyName(text: string): boolean {
    return this.#slots.some(({ attached }) => attached.isKeyName?.(text))
  }

  async start(): Promise<void> {
    for (const slot of this.#inStartOrder()) await slot.start()
  }

  /** Closes all features, the last one first, even if some of them fail. */
  async close(drainMs: number): Promise<void> {
    await using closing = new AsyncDisposableStack()
    for (const slot of this.#inStartOrder()) closing.defer(() => slot.close(drainMs))
  }

  /** The same for what they have attached. */
  async detach(): Promise<void> {
    await using closing = new AsyncDisposableStack()
    for (const { attached } of this.#slots)
      closing.defer(async () => void (await attached.close?.()))
  }

  vouch(peer: AgentId): ReturnType<NonNullable<Attachment['vouch']>> {
    for (const { attached } of this.#slots) {
      const standing = attached.vouch?.(peer)
      if (standing !== undefined) return standing
    }
    return undefined
  }

  route(...tunnel: Parameters<Route>): ReturnType<Route> {
    for (const { attached } of this.#slots) {
      const next = attached.route?.(...tunnel)
      if (next !== undefined) return next
    }
    return undefined
  }

  /** Never rejects. What cannot be read within `limited` is listed as unchecked. */
  async forgetPeer(
    peer: AgentId,
    limited: <Value>(what: string, work: () => Promise<Value>) => Promise<Value> = (what, work) =>
      withDeadline(work(), { clock: this.#host.clock, timeoutMs: forgetMs, what }),
    options: Forgetting = { mayEnd: true },
  ): Promise<Required<RemainingParts>> {
    const all: RemainingParts[] = []
    for (const slot of this.#slots) {
      const kind = slot.feature.partKind ?? slot.feature.name
      const forget = async () => {
        await slot.attached.forgetPeer?.(peer)
        return await (await slot.openIfUsed())?.forgetPeer?.(peer, options)
      }
      const parts = await limited(`reading the members of the ${kind}`, forget).catch((error) => ({
        remaining: [],
        unchecked: [{ kind, reason: describeError(error) }],
      }))
      if (parts !== undefined) all.push(parts)
    }
    return {
      ended: all.flatMap(({ ended = [] }) => ended),
      remaining: all.flatMap(({ remaining }) => remaining),
      unchecked: all.flatMap(({ unchecked }) => unchecked),
    }
  }

  /** The sections of the open features. One that fails is left out. */
  async dashboard(nameOf: (agent: AgentId) => string): Promise<readonly DashboardSection[]> {
    const sections = this.#slots.map(async ({ feature: { name, dashboard }, running }) => {
      if (dashboard === undefined || running === undefined) return []
      return [{ name, title: dashboard.title, tables: await dashboard.tables(running, nameOf) }]
    })
    const settled = await Promise.allSettled(sections)
    return settled.flatMap((one) => (one.status === 'fulfilled' ? one.value : []))
  }

  async supplied(): Promise<readonly Supplied[]> {
    const { suppliedBy } = await import('./supplied-views.ts')
    return (await Promise.all(this.#slots.map(suppliedBy))).flat()
  }

  /** Passes an answer from the dashboard on. False if the feature takes none. */
  async answer(name: string, question: string, text: string): Promise<boolean> {
    const { feature, running } = this.#slots.find((slot) => slot.feature.name === name) ?? {}
    if (feature?.dashboard?.answer === undefined || running === undefined) return false
    await feature.dashboard.answer(running, question, text)
    return true
  }

  /** Starts what the features run in a daemon. If one fails, none stays. */
  async serve(daemon: object): Promise<AsyncDisposable> {
    await using services = new AsyncDisposableStack()
    for (const slot of this.#slots) {
      const { feature, host } = slot
      if (isOffInFipsMode(feature)) continue
      slot.service = services.use(await feature.serve?.({ host, slot, daemon } as never))
    }
    return services.move()
  }

  slotOf(feature: AnyFeature): Slot {
    const slot = this.#slots.find((one) => one.feature === feature)
    if (slot !== undefined) return slot
    const hint = 'pass it to createAgent in "features"'
    throw featureFault(`this agent does not have the feature "${feature?.name}"; ${hint}`)
  }

  #inStartOrder(): Iterable<Slot> {
    return new Set(this.#meshSlot ? [this.#meshSlot, ...this.#slots] : this.#slots)
  }
}

function requireFreeTypes(feature: AnyFeature, types: Agent['types']): void {
  const isTaken = (type: string) => types.get(type) !== undefined || isFeatureType(types, type)
  const taken = typeNamesOf(feature).find(isTaken)
  if (taken !== undefined)
    throw featureFault(
      `the feature "${feature.name}" has the message type "${taken}", which an agent has already`,
    )
}

function addMembers(to: object, members: object, feature: AnyFeature): void {
  for (const member of Reflect.ownKeys(members)) {
    const added = Object.getOwnPropertyDescriptor(members, member) as PropertyDescriptor
    if (member in to)
      throw featureFault(
        `the feature "${feature.name}" adds the member "${String(member)}", which an agent has already`,
      )
    Object.defineProperty(to, member, added)
  }
}

/** The runner behind `agent.features`, for the table of methods and the daemon. */
export function runnerOf({ features }: { readonly features: AgentFeatures }): FeatureRunner {
  return features as FeatureRunner
}
