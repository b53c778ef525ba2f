// The cluster of a published script: it runs one command at a time and tells what its nodes send, save, apply and become.

import { utf8Encode } from '@myelin/base'
import { type MembersChange, type Message, nodesOf, type Progress } from '@myelin/consensus'
import { parseChanges } from './decisions.ts'
import { describeEntry, describeMessage } from './describe.ts'
import type { Command } from './script.ts'
import { type Delivery, type NodeSetup, ScriptedNode, type Work } from './scripted-node.ts'

/** The election timeout of all scripts, in ticks. */
const electionTicks = 3

const transitions: Readonly<Record<string, MembersChange['transition']>> = {
  auto: 'auto',
  implicit: 'joint',
  explicit: 'explicit',
}

export class ScriptedCluster {
  readonly #nodes: ScriptedNode[] = []
  /** Election timeouts that the script asks for, by node. */
  readonly #timeouts: ReadonlyMap<string, number>
  /** The nodes without etcd's setting `step-down-on-removal`. */
  readonly #staying: ScriptedNode[] = []
  #onTheWay: Delivery[] = []

  constructor(timeouts: ReadonlyMap<string, number>) {
    this.#timeouts = timeouts
  }

  /** Whether a leader has stepped down that the script wants to go on after its removal. */
  get hasLostLeader(): boolean {
    return this.#staying.some(({ hasSteppedDown }) => hasSteppedDown)
  }

  run(command: Command): readonly string[] {
    const { name, plain, named, input } = command
    const [first = '', second = ''] = plain
    const node = () => this.#node(first)
    switch (name) {
      case 'add-nodes':
        return this.#addNodes(command)
      case 'campaign':
        return quietly(() => node().raft.campaign())
      case 'propose':
        return this.#propose(node(), [{ kind: 'data', data: utf8Encode(second) }])
      case 'propose-conf-change': {
        const transition = transitions[named.get('transition')?.[0] ?? 'auto'] ?? 'auto'
        const change = { changes: parseChanges(input.join(' ')), transition }
        return this.#propose(node(), [{ kind: 'members', change }])
      }
      case 'stabilize':
        return this.#stabilize(this.#chosen(plain))
      case 'process-ready':
        return this.#each(plain, 'handling Ready', (one) => this.#handleReady(one))
      case 'process-append-thread':
        return this.#each(plain, 'processing append thread', (one) => this.#work(one.appendWork))
      case 'process-apply-thread':
        return this.#each(plain, 'processing apply thread', (one) => this.#work(one.applyWork))
      case 'deliver-msgs':
        return this.#deliverOrDrop(command)
      case 'tick-heartbeat':
        return quietly(() => node().raft.tick())
      case 'tick-election':
        return quietly(() => {
          for (let tick = 0; tick < electionTicks; tick += 1) node().raft.tick()
        })
      case 'forget-leader':
        return quietly(() => node().raft.forgetLeader())
      case 'report-unreachable':
        return quietly(() => node().raft.unreachable(second))
      case 'compact':
        node().raft.log.compact(node().snapshot, node().snapshot.index - Number(second))
        return describeLog(node())
      case 'transfer-leadership': {
        const [from = '', to = ''] = [named.get('from')?.[0], named.get('to')?.[0]]
        return quietly(() => this.#node(from).raft.transfer(to))
      }
      case 'send-snapshot':
        return this.#sendSnapshot(node(), second)
      case 'status':
        return this.#status(node())
      case 'raft-state':
        return this.#nodes.map(({ id, raft, state }) => {
          const [lead, role] = state.split(' ')
          const isVoter = [...raft.members.voters, ...raft.members.outgoing].includes(id)
          const kind = isVoter ? '(Voter)' : '(Non-Voter)'
          return `${id}: ${role?.slice('State:'.length)} ${kind} Term:${raft.term} ${lead}`
        })
      case 'raft-log':
        return describeLog(node())
      case 'log-level':
      case 'set-randomized-election-timeout':
      case '_breakpoint':
        return []
      default:
        throw new Error(`the command ${name} is unknown`)
    }
  }

  #node(id: string): ScriptedNode {
    const found = this.#nodes.find((node) => node.id === id)
    if (found === undefined) throw new Error(`the script names a node ${id} that it has not added`)
    return found
  }

  #chosen(ids: readonly string[]): readonly ScriptedNode[] {
    return ids.length === 0 ? this.#nodes : ids.map((id) => this.#node(id))
  }

  #addNodes({ plain, named }: Command): readonly string[] {
    const isSet = (name: string) => named.get(name)?.[0] === 'true'
    const flights = named.get('inflight')?.[0]
    const options = {
      electionTicks,
      preVote: isSet('prevote'),
      checkQuorum: isSet('checkquorum'),
      reads: named.get('read-only')?.[0] === 'lease-based' ? 'lease' : 'quorum',
      ...(flights && { flightsMax: Number(flights) }),
    } as const
    for (let count = Number(plain[0]); count > 0; count -= 1) {
      const id = `${this.#nodes.length + 1}`
      const timeout = this.#timeouts.get(id) ?? electionTicks
      const setup: NodeSetup = {
        voters: named.get('voters') ?? [],
        learners: named.get('learners') ?? [],
        index: Number(named.get('index')?.[0] ?? 0),
        options,
        isAsync: isSet('async-storage-writes'),
        patience: timeout / electionTicks - 1,
      }
      const step = (message: Message) => this.#node(message.to).raft.step(message)
      const node = new ScriptedNode(id, setup, step)
      this.#nodes.push(node)
      if (!isSet('step-down-on-removal')) this.#staying.push(node)
    }
    return []
  }

  #propose(
    { raft }: ScriptedNode,
    contents: Parameters<ScriptedNode['raft']['propose']>[0],
  ): readonly string[] {
    return raft.propose(contents) === undefined ? [] : ['raft proposal dropped']
  }

  /** Lets nodes work and talk to each other until nothing happens any more. */
  #stabilize(nodes: readonly ScriptedNode[]): readonly string[] {
    const lines: string[] = []
    for (let before = -1; before < lines.length; ) {
      before = lines.length
      for (const node of nodes)
        if (node.isBusy) lines.push(`> ${node.id} handling Ready`, ...this.#handleReady(node))
      for (const { id } of nodes) {
        const received = this.#deliver(id)
        if (received.length > 0) lines.push(`> ${id} receiving messages`, ...received)
      }
      for (const [threads, name] of [
        ['appendWork', 'append'] as const,
        ['applyWork', 'apply'] as const,
      ])
        for (const node of nodes) {
          const work = node[threads]
          if (work.length > 0) lines.push(`> ${node.id} processing ${name} thread`)
          while (work.length > 0) lines.push(...this.#work(work))
        }
    }
    return lines
  }

  #each(
    ids: readonly string[],
    title: string,
    act: (node: ScriptedNode) => readonly string[],
  ): readonly string[] {
    const nodes = this.#chosen(ids)
    return nodes.flatMap((node) => [
      ...(nodes.length > 1 ? [`> ${node.id} ${title}`] : []),
      ...act(node),
    ])
  }

  #handleReady(node: ScriptedNode): readonly string[] {
    const { lines, sent } = node.handleReady()
    this.#onTheWay.push(...sent)
    return lines
  }

  #work(queue: Work[]): readonly string[] {
    const work = queue.shift()
    if (work === undefined) return []
    work.run()
    this.#onTheWay.push(...work.answers)
    const answers = work.answers.flatMap(({ lines }) => lines)
    return ['Processing:', ...work.lines, 'Responses:', ...answers]
  }

  #deliverOrDrop({ plain, named }: Command): readonly string[] {
    const type = named.get('type')?.[0]
    const delivered = plain.flatMap((id) => this.#deliver(id, type))
    const dropped = (named.get('drop') ?? []).flatMap((id) =>
      this.#take(id, type, { isDrop: true }).flatMap(({ lines: [first, ...more] }) => [
        `dropped: ${first}`,
        ...more,
      ]),
    )
    const lines = [...delivered, ...dropped]
    return lines.length === 0 ? ['no messages'] : lines
  }

  #deliver(to: string, type?: string): readonly string[] {
    const taken = this.#take(to, type)
    for (const delivery of taken) delivery.deliver()
    return taken.flatMap(({ lines }) => lines)
  }

  #take(to: string, type?: string, { isDrop = false } = {}): readonly Delivery[] {
    const isMeant = (one: Delivery) =>
      one.to === to && !(isDrop && one.isLocal) && (type === undefined || one.type === type)
    const taken = this.#onTheWay.filter(isMeant)
    this.#onTheWay = this.#onTheWay.filter((one) => !isMeant(one))
    return taken
  }

  #sendSnapshot({ id: from, raft, snapshot }: ScriptedNode, to: string): readonly string[] {
    const message: Message = { kind: 'snapshot', from, to, term: raft.term, snapshot }
    const lines = describeMessage(message)
    const deliver = () => this.#node(to).raft.step(message)
    this.#onTheWay.push({ to, type: 'MsgSnap', lines, isLocal: false, deliver })
    return lines
  }

  #status({ id, raft }: ScriptedNode): readonly string[] {
    return nodesOf(raft.members).flatMap((node) => {
      const progress = raft.progressOf(node)
      return progress === undefined ? [] : [`${node}: ${describeProgress(progress, node === id)}`]
    })
  }
}

const progressNames: Record<Progress['state'], string> = {
  probe: 'StateProbe',
  replicate: 'StateReplicate',
  snapshot: 'StateSnapshot',
}

function describeProgress(progress: Progress, isOwn: boolean): string {
  const { state, match, next, isWaiting, isActive, isFull, snapshotIndex, flights } = progress
  const parts = [`${progressNames[state]} match=${match} next=${next}`]
  if (isWaiting) parts.push('paused')
  if (snapshotIndex > 0) parts.push(`pendingSnap=${snapshotIndex}`)
  if (!isActive && !isOwn) parts.push('inactive')
  if (flights > 0) parts.push(`inflight=${flights}${isFull ? '[full]' : ''}`)
  return parts.join(' ')
}

function describeLog({ raft, written }: ScriptedNode): readonly string[] {
  const first = raft.log.firstIndex
  if (written.length > 0) return written.map(describeEntry)
  return [`log is empty: first index=${first}, last index=${first - 1}`]
}

function quietly(act: () => void): readonly string[] {
  act()
  return []
}
