// The view "Stages" of the dashboard. Stages are asked only for its page. To learn whether to list the
// view, the agent asks only peers that are connected anyway, and only for their message types.

import type { Clock } from '@myelin/base'
import type { DashboardView, FeatureHost } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { ChatModel, Usage } from '@myelin/shares/feature'
import { listingMs, reportsMs, searchMs } from '../limits.ts'
import { readStageType } from '../stage-report.ts'
import type { Control, Survey } from '../survey.ts'
import { DashboardChat } from './dashboard-chat.ts'
import { stagesPage } from './stages-page.ts'
import { usageBlocks } from './usage-blocks.ts'

export interface StagesDaemon {
  openControl(): Control & Disposable
}

/** The stages of this agent's own commands. */
interface OwnStages {
  readonly usage: { read(): Promise<Usage> }
  chatModels(): readonly ChatModel[]
}

export function stagesView(
  survey: Survey,
  { fabric, clock }: Pick<FeatureHost, 'fabric' | 'clock'>,
  daemon: StagesDaemon | undefined,
  own: () => OwnStages | undefined,
): DashboardView {
  if (daemon === undefined) return { isUsed: () => false, page: async () => undefined }
  const controlled = async <Value>(work: (control: Control) => Promise<Value>) => {
    using control = daemon.openControl()
    return await work(control)
  }
  let hasPeerStages = false
  /** A peer may count a question that its roles refuse against this agent, so it is asked once. */
  const refusing = new WeakSet<object>()
  const searchConnected = refreshed(clock, listingMs, async () => {
    const sessionOf = (peer: AgentId) => fabric.sessionsWith(peer)[0] ?? {}
    const peers = [...fabric.sessionsByPeer().keys()].filter(
      (peer) => !refusing.has(sessionOf(peer)),
    )
    const { stages, unanswered } = await controlled((control) => survey.search(control, peers))
    for (const { agent, reason } of unanswered)
      if (reason !== 'BASE_DEADLINE') refusing.add(sessionOf(agent))
    hasPeerStages = stages.length > 0
  })
  const search = refreshed(clock, searchMs, () => controlled((control) => survey.search(control)))
  const list = refreshed(clock, reportsMs, async () => {
    const found = await search()
    hasPeerStages = found.stages.some(({ agent }) => agent !== fabric.id)
    return await controlled((control) => survey.ask(control, found))
  })
  const chatModels = () => own()?.chatModels() ?? []
  const chat = new DashboardChat(chatModels)
  return {
    isUsed() {
      if (fabric.handledTypes.some(readStageType) || chatModels().length > 0) return true
      // A slow peer must not hold up the navigation.
      searchConnected().catch(() => {})
      return hasPeerStages
    },
    async page(request) {
      if (request.path.length === 0) {
        const page = stagesPage(await list(), request)
        const usage = usageBlocks(await own()?.usage.read(), request)
        return { ...page, blocks: [...chat.listBlocks(), ...page.blocks, ...usage] }
      }
      // It asks no stage, so a lost one does not hold up the text.
      return request.path.join('/') === 'chat' ? chat.page(request.query.model ?? '') : undefined
    },
    act: async (name, given) => chat.act(name, given),
  }
}

/** Returns a function that repeats `look` only when its last outcome is older than `ageMsMax`. */
function refreshed<Value>(
  clock: Clock,
  ageMsMax: number,
  look: () => Promise<Value>,
): () => Promise<Value> {
  let last: Promise<Value> | undefined
  let dueMs = 0
  return () => {
    if (last !== undefined && clock.monotonicMs() < dueMs) return last
    dueMs = Number.POSITIVE_INFINITY
    last = look().finally(() => {
      dueMs = clock.monotonicMs() + ageMsMax
    })
    return last
  }
}
