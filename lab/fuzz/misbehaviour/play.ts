// Plays one scene: all features are put to use, the liars send their inputs, and then the agent has to
// work and to be unchanged, before and after a restart.

import { setImmediate as turn } from 'node:timers/promises'
import { describeError } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { eventually } from '@myelin/testkit'
import { builtInTypes, isFeatureType } from '@myelin/wire'
import { localControl } from '../../../runtime/daemon/src/control/local-control.ts'
import { messageGenerators } from './messages.ts'
import { type Liar, Scene, type SceneParts } from './scene.ts'
import { type Generator, inTheEnd, type OpenSubject, type Subject, some } from './subject.ts'
import { openAssistants } from './subjects/assistants.ts'
import { openAttested } from './subjects/attested.ts'
import { openBoundedMesh } from './subjects/bounded-mesh.ts'
import { chatType, openChat } from './subjects/chat.ts'
import { openCluster } from './subjects/cluster.ts'
import { openDoor } from './subjects/door.ts'
import { openFabric } from './subjects/fabric.ts'
import { openGroups } from './subjects/groups.ts'
import { openHttp } from './subjects/http.ts'
import { openInference } from './subjects/inference.ts'
import { openJobs } from './subjects/jobs.ts'
import { openNetworks } from './subjects/networks.ts'
import { openScores } from './subjects/scores.ts'
import { openShares } from './subjects/shares.ts'
import { openSites } from './subjects/sites.ts'
import { openStages, stageType } from './subjects/stages.ts'
import { openStandbys } from './subjects/standbys.ts'
import { openThreshold } from './subjects/threshold.ts'
import { openTopics } from './subjects/topics.ts'
import { openTraining } from './subjects/training.ts'
import { openVaults } from './subjects/vaults.ts'
import { openWeights } from './subjects/weights.ts'
import { Targets } from './targets.ts'

export interface PlayParts extends SceneParts {
  /** How many inputs each act has. An act ends with a restart. */
  readonly acts: readonly number[]
  /** Only the targets whose names contain this. */
  readonly only?: string | undefined
  /** Called before each input. */
  sending(target: string): void
}

const openers: readonly OpenSubject[] = [
  openScores,
  openSites,
  ...[openFabric, openNetworks, openCluster, openVaults, openGroups, openThreshold],
  openInference,
  ...[openAssistants, openDoor, openHttp, openTraining, openJobs, openAttested, openShares],
  openWeights,
  openStandbys,
  openStages,
  openTopics,
  openBoundedMesh,
  openChat,
]

const inputsOfTurn = 32
const turnsOfWork = 8
/** The insider gets furthest, and the removed agent nowhere. */
const shares = { insider: 12, outsider: 5, observer: 2, removed: 0.3, service: 0.5 } as const

export async function play(parts: PlayParts): Promise<void> {
  const { acts, only = '' } = parts
  using targets = new Targets()
  await using scene = new Scene(parts)
  await scene.open()
  const subjects: Subject[] = []
  for (const open of openers) subjects.push(await open(scene))
  for (const agent of [scene.agent, scene.cast.ann, scene.cast.ben])
    await localControl({ agent, clock }).call('trust-remove', { agent: scene.cast.removed.id })
  for (const subject of subjects) await subject.start?.()
  const all = () => [...messageGenerators(scene), ...subjects.flatMap((one) => one.generators)]
  await requireGenerators(targets, scene, all)
  const generators = all().filter(({ target }) => target.includes(only))
  if (generators.length === 0) throw new Error(`there is no target "${only}"`)
  for (const inputs of acts) {
    await lie(scene, { generators, subjects, inputs, sending: parts.sending })
    if (!(await holds(scene, subjects, 'after the lies'))) return
    await scene.restart()
    for (const subject of subjects) await subject.start?.()
    if (!(await holds(scene, subjects, 'after a restart'))) return
  }
}

/** Some samples come from work in the background, so this waits for them. */
async function requireGenerators(targets: Targets, scene: Scene, all: () => Generator[]) {
  const types = scene.agent.types.names.filter((name) => name !== 'bridged')
  const wanted = targets.all(types)
  const missing = () => {
    const covered = new Set(all().map(({ target }) => target))
    return wanted.filter((target) => !covered.has(target))
  }
  await eventually(() => missing().length === 0, { withinMs: 5000 }).catch(() => {})
  for (const target of missing())
    scene.find(`"${target}" has no generator in lab/fuzz/misbehaviour`)
  // Clients for encrypted inference in other languages send its type through the door, and stages and chats are programs too.
  const ofPrograms = ['encrypted-inference', stageType, chatType]
  for (const type of types.filter((name) => !ofPrograms.includes(name)))
    if (!Object.hasOwn(builtInTypes, type) && !isFeatureType(scene.agent.types, type))
      scene.find(`programs can use "${type}", because no feature declares it`)
  for (const file of targets.unused) scene.find(`no subject uses the feature of ${file}`)
}

interface Act extends Pick<PlayParts, 'sending'> {
  readonly generators: readonly Generator[]
  readonly subjects: readonly Subject[]
  readonly inputs: number
}

async function lie(scene: Scene, { generators, subjects, inputs, sending }: Act): Promise<void> {
  const generator = chooser(scene, generators, ({ weight }) => weight)
  const liar = chooser(scene, scene.liars, ({ standing }: Liar) => shares[standing])
  const ignoring = async (work: () => unknown) => {
    try {
      await work()
    } catch {}
  }
  scene.wiretap.isLying = true
  for (let sent = 0; sent < inputs; sent++) {
    // Each generator has a turn before chance decides.
    const { target, send } = generators[sent] ?? generator()
    const from = liar()
    sending(target)
    void ignoring(() => send(from))
    if (sent % inputsOfTurn !== 0) continue
    if (sent % (inputsOfTurn * turnsOfWork) === 0)
      for (const { work } of subjects) void ignoring(() => work?.())
    await answers(scene)
    await turn()
  }
  await answers(scene)
  scene.wiretap.isLying = false
}

function answers({ agent, cast }: Scene): Promise<unknown> {
  return inTheEnd('the request of a friend', () => cast.ann.request(agent.id, 'echo', some))
}

/** Returns false if something was found, after which the scene is of no use. */
async function holds(scene: Scene, subjects: readonly Subject[], when: string): Promise<boolean> {
  const outcomes = await Promise.allSettled([
    answers(scene),
    ...subjects.map((one) => one.check?.()),
  ])
  const failures = outcomes.filter((one) => one.status === 'rejected')
  for (const { reason } of failures) scene.find(`${when}: ${describeError(reason)}`)
  return failures.length === 0
}

function chooser<Item>(
  { random }: Scene,
  items: readonly Item[],
  weightOf: (item: Item) => number,
) {
  const total = items.reduce((sum, item) => sum + weightOf(item), 0)
  return (): Item => {
    let left = random.fraction() * total
    for (const item of items) {
      left -= weightOf(item)
      if (left < 0) return item
    }
    return items[0] as Item
  }
}
